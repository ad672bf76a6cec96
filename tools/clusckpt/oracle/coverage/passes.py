"""Find what a pass has tested, without credit for the lines that only an assumption explains."""

from collections import defaultdict
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import replace
from typing import Final

from clusckpt.oracle.coverage.basis import VerdictBasis, verdict_basis
from clusckpt.oracle.coverage.refutable import REFUTABLE_BY
from clusckpt.oracle.decision import Findings, ordinary_violations
from clusckpt_model.rules import Rulebook
from clusckpt_spec.register import RuleID

_ABOUT_DATA: Final = frozenset(
    rule for rule, results in REFUTABLE_BY.items() if {"registry", "stored"} & {*results}
)


def basis_of(
    found: Findings,
    budget: Callable[[], AbstractContextManager[object]],
    required: frozenset[RuleID],
) -> VerdictBasis | None:
    """Return what a trace tested, or None if it violates a rule. Each search gets a `budget`.

    A line earns nothing for a rule that it would violate without an assumption. Nor does it earn
    anything for data that only a harmless capture explains, because no rule requires one.
    """
    trace = found.trace
    excused = defaultdict[int, frozenset[RuleID]](frozenset)
    if found.ordinary.violation and not found.report.violation:
        with budget():
            violations = (found.ordinary.violation, *ordinary_violations(trace))
        for wrong in violations:
            excused[wrong.line] |= wrong.rules

    def basis_under(rules: Rulebook) -> VerdictBasis | None:
        with budget():
            return verdict_basis(
                trace.header,
                found.lines,
                rules,
                found.follower,
                required,
                excused=excused,
            )

    plain = replace(trace.rules, harmless_captures=False)
    if (basis := basis_under(plain)) or found.report.violation:
        return basis
    with budget():
        for wrong in ordinary_violations(trace.under(plain)):
            excused[wrong.line] |= _ABOUT_DATA
    return basis_under(trace.rules)
