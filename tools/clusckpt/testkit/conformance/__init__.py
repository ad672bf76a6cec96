"""Conformance testing: generate programs, run them on a system and check them with the oracle.

Start with `suites.search_loop`, which drives the search. Each package imports only those before it:
`programs`, `execution`, `generators`, `suites` and `reports`. `__all__` lists the package API.

>>> from clusckpt.testkit.systems.model import ModelSystem
>>> from clusckpt_spec.readings import MSCS_PAGE
>>> system = ModelSystem(MSCS_PAGE)
>>> result = run(system, system.initialize(), Plan((MSCS_PAGE,), Budget(programs=4)))
>>> result.verdict.value, result.consistent
('conforms', ('mscs-page',))
"""

from clusckpt.testkit.conformance.execution.calls import execute
from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.generators.search import BadBudget, Budget, budget
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.reports.report import (
    Difference,
    compare_reports,
    load_report,
    report,
)
from clusckpt.testkit.conformance.suites.result import Finding, Plan, Result
from clusckpt.testkit.conformance.suites.run import run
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
