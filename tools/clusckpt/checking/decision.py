"""Get the oracle's decision for a report, with what a pass assumes and what it has tested."""

from collections import defaultdict
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import replace
from typing import Final, cast, get_args

from msgspec import structs

from clusckpt.checking.options import CheckOptions
from clusckpt.oracle import with_open_choices
from clusckpt.oracle.common import incomplete_settings
from clusckpt.oracle.conclusion import assumptions_of
from clusckpt.oracle.coverage import REFUTABLE_BY, VerdictBasis, verdict_basis
from clusckpt.oracle.decision import (
    BudgetedLines,
    Decision,
    Findings,
    decide,
    ordinary_violations,
)
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.trace import Header, OwnChoice
from clusckpt_spec.register import RuleID

_ABOUT_DATA: Final = frozenset(
    rule for rule, results in REFUTABLE_BY.items() if {"registry", "stored"} & {*results}
)


def decision_for(header: Header, lines: BudgetedLines, options: CheckOptions) -> Decision:
    """Return the verdict under the options of `check`, with its assumptions."""
    return with_assumptions(decide(header, lines, options.policy(header)))


def with_assumptions(done: Decision) -> Decision:
    """Add what a pass needs beyond the ordinary run."""
    if not done.has_passed:
        return done
    found = (*done.assumptions, *assumptions_of(done))
    return replace(done, assumptions=tuple(sorted(found, key=lambda record: record.line)))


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


def with_missed_choices(
    header: Header, lines: BudgetedLines, done: Decision, options: CheckOptions
) -> Header:
    """Add the choices that explain a trace to an incomplete list in its header."""
    saved = incomplete_settings(header)
    if done.has_passed or options.reading or not saved:
        return header
    readings = [reading for reading in options.deciding if reading.name in saved.own_choices]
    with lines.budget():
        found = with_open_choices(done.judgement, header, lines, readings).open_choices
    choices = {name: [*own] for name, own in saved.own_choices.items()}
    for entry in found:
        if (choice := f"{entry.ambiguity} {entry.choice}") in get_args(OwnChoice):
            choices[entry.reading].append(cast("OwnChoice", choice))
    completed = {name: tuple(own) for name, own in choices.items()}
    return structs.replace(header, conform=structs.replace(saved, own_choices=completed))
