"""Conformance testing: generate programs, run them on a system and check them with the oracle.

Start with `run`, which drives the search. `walk` generates half of the programs, and `programs`
(Hypothesis), `swarm` and `awkward_data` the others. `quick` runs a fixed suite, `execution` runs
one program, and `report` and `text` present the result. `__all__` lists the package API.

>>> from clusckpt.testkit.systems.model import ModelSystem
>>> from clusckpt_spec.readings import MSCS_PAGE
>>> system = ModelSystem(MSCS_PAGE)
>>> result = run(system, system.initialize(), Plan((MSCS_PAGE,), Budget(programs=4)))
>>> result.verdict.value, result.consistent
('conforms', ('mscs-page',))
"""

from clusckpt.testkit.conformance.checked_run import Execution
from clusckpt.testkit.conformance.execution import execute
from clusckpt.testkit.conformance.program import Program
from clusckpt.testkit.conformance.report import Difference, compare_reports, load_report, report
from clusckpt.testkit.conformance.result import Finding, Plan, Result
from clusckpt.testkit.conformance.run import run
from clusckpt.testkit.conformance.search import BadBudget, Budget, budget
from clusckpt_spec.formats.conformance import ConformanceReport

__all__ = [
    "BadBudget",
    "Budget",
    "ConformanceReport",
    "Difference",
    "Execution",
    "Finding",
    "Plan",
    "Program",
    "Result",
    "budget",
    "compare_reports",
    "execute",
    "load_report",
    "report",
    "run",
]
