"""Stage 6: find the rules that a trace has tested.

A pass needs that: a trace that has tested nothing is undecided. Start with `basis_of` in `passes`.
It calls `basis`, which feeds the lines to `rule_coverage`. `refutable` lists the results that can
refute each rule.

The search errs towards "not tested". For example, a long timed log with shared keys may get no
credit for rule 1.
"""

from clusckpt.oracle.coverage.arrivals import NEED_AN_ARRIVAL
from clusckpt.oracle.coverage.basis import VerdictBasis, verdict_basis
from clusckpt.oracle.coverage.named_roots import added_root, named_root
from clusckpt.oracle.coverage.passes import basis_of
from clusckpt.oracle.coverage.refutable import NUMBERED, REFUTABLE_BY, STATE_RULES, STATUS
from clusckpt.oracle.coverage.rule_coverage import RuleCoverage, rules_tested
from clusckpt.oracle.coverage.written_data import has_existed

__all__ = [
    "NEED_AN_ARRIVAL",
    "NUMBERED",
    "REFUTABLE_BY",
    "STATE_RULES",
    "STATUS",
    "RuleCoverage",
    "VerdictBasis",
    "added_root",
    "basis_of",
    "has_existed",
    "named_root",
    "rules_tested",
    "verdict_basis",
]
