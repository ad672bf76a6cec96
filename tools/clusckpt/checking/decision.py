"""Get the oracle's decision for a report, and describe what a pass assumes."""

from dataclasses import replace
from typing import cast, get_args

from msgspec import structs

from clusckpt.checking.options import CheckOptions
from clusckpt.oracle import VerdictKind, with_open_choices
from clusckpt.oracle.common import incomplete_settings
from clusckpt.oracle.decision import BudgetedLines, Decision, causes, decide
from clusckpt.pages.descriptions import log_assumptions
from clusckpt_spec.formats.check import AssumptionRecord
from clusckpt_spec.formats.trace import Header, OwnChoice


def decision_for(header: Header, lines: BudgetedLines, options: CheckOptions) -> Decision:
    """Return the verdict under the options of `check`, with its assumptions."""
    return with_assumptions(decide(header, lines, options.policy(header)))


def with_assumptions(done: Decision) -> Decision:
    """Add what a pass needs beyond the ordinary run."""
    if not done.has_passed:
        return done
    found = (*done.assumptions, *_assumptions(done))
    return replace(done, assumptions=tuple(sorted(found, key=lambda record: record.line)))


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


def _assumptions(done: Decision) -> list[AssumptionRecord]:
    """Return nothing if the ordinary run explains a trace under some reading that passes it."""
    if any(found.ordinary.kind is VerdictKind.CONFORMS for found in done.findings.values()):
        return []
    reports = [done.judgement.reports[name] for name in done.judgement.deciding]
    accepted = min(
        (report for report in reports if report.kind is VerdictKind.CONFORMS),
        key=lambda report: len(report.assumed) + len(report.order),
    )
    found = done.findings[accepted.reading]
    return causes.assumptions(found.trace, found.ordinary, accepted, [*log_assumptions(accepted)])
