"""Decide the verdict on one trace, and collect what the report says about it."""

from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from dataclasses import dataclass, replace
from itertools import islice
from typing import Final

from clusckpt.checking import additions
from clusckpt.checking.options import CheckOptions
from clusckpt.checking.results import CheckedTrace
from clusckpt.explain.diagnosis import Incident
from clusckpt.explain.traces import LossWatcher, incident_in_run
from clusckpt.files.errors import UnusableInput
from clusckpt.files.secondary_output import secondary_output
from clusckpt.files.trace_file import TraceFile
from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind, with_open_choices
from clusckpt.oracle.accepted_run import accepted_lines, exact_header, is_exact
from clusckpt.oracle.conditions import MAX_CONDITION_LINES, conditions
from clusckpt.oracle.followers import Watcher, follow_watched, follower_for
from clusckpt.oracle.initial_values import header_hint
from clusckpt.oracle.resource_failures import WithImpliedFailures, assumed_failures
from clusckpt.oracle.rule_coverage import BasisWatcher, verdict_basis
from clusckpt.oracle.saved_by_conform import judge_as_saved, rulebook_for, tolerance_notes
from clusckpt.pages.descriptions import RECREATED_KEY_ADVICE, log_assumptions
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED

MAX_SEARCHED_LINES: Final = 100
"""If a trace has no slice, only this many lines are searched for a lost setting."""

_LONG_TRACE_NOTE: Final = (
    f"only the first {MAX_CONDITION_LINES} lines were searched for an assumed pending resource or "
    "failed restore"
)


@dataclass(frozen=True, slots=True)
class _Pass:
    """The result of one pass over a trace, with what was collected on the way."""

    lines: Iterable[TraceLine]
    judgement: Judgement
    basis: BasisWatcher | None = None
    losses: LossWatcher | None = None


def check_trace(
    trace: TraceFile,
    options: CheckOptions,
    progress: Callable[[int, int], None] | None = None,
) -> CheckedTrace:
    """Check one trace and return its verdict with assumptions, advice, rule coverage and slice.

    Args:
        trace: The trace.
        options: The readings to use, and what to assume.
        progress: Called for each trial of the minimizer.

    Raises:
        UnusableInput: A line of the trace is invalid.
    """
    done, checked = _decide(trace, options)
    if options.evidence:
        with _addition("collect the evidence", trace, requested=True):
            checked = replace(checked, weighed=additions.collect_evidence(checked))
    if checked.judgement.kind in {JudgementKind.CONFORMS, JudgementKind.ALLOWED_ONLY_UNDER}:
        with _addition("list the assumptions", trace):
            checked = _with_assumptions(checked)
    if checked.judgement.kind is JudgementKind.CONFORMS:
        with _addition("list the tested rules", trace):
            checked = _with_basis(checked, done.basis)
    with _addition("look for a recreated key", trace):
        if additions.loses_recreated_key(trace, checked):
            checked = replace(checked, advice=(*checked.advice, RECREATED_KEY_ADVICE))
    if violation := checked.judgement.deciding_report.violation:
        with _addition("look for a value that the header lacks", trace):
            if hint := header_hint(trace.header, trace.lines, violation):
                checked = replace(checked, advice=(*checked.advice, hint))
    with _addition("build the slice", trace, requested=options.writes_slice):
        checked = additions.with_slice(checked, progress)
    checked = _with_open_choices(checked)
    if len(checked.judgement.reports) == 1 and options.reading is None:
        with secondary_output(f"check {trace.path} under other readings", requested=False):
            checked = additions.with_other_readings(checked)
    if options.deciding == (WINDOWS_OBSERVED,):
        with _addition("look for a lost setting", trace):
            checked = replace(checked, incident=_lost_setting(checked, done.losses))
    return checked


def _addition(
    action: str, trace: TraceFile, *, requested: bool = False
) -> AbstractContextManager[object]:
    """Guard a part of the report other than the verdict. An invalid line is still an error."""
    return secondary_output(
        f"{action} for {trace.path}", requested=requested, reraise=(UnusableInput,)
    )


def _decide(trace: TraceFile, options: CheckOptions) -> tuple[_Pass, CheckedTrace]:
    """Return the verdict. A resource failure is assumed only if the trace needs it."""
    header, implied = trace.header, WithImpliedFailures(trace.lines)
    is_assumed = options.assumes_failures(header)
    done = _follow(header, implied if is_assumed else trace.lines, options)
    failures, advice = [], []
    if implied.failures:
        strict = _follow(header, trace.lines, options)
        if _progress(strict.judgement) >= _progress(done.judgement):
            done = strict
        else:
            failures = assumed_failures(implied, strict.judgement.deciding_report)
            reports = done.judgement.reports.items()
            recounted = {name: implied.recounted(report) for name, report in reports}
            done = replace(done, judgement=replace(done.judgement, reports=recounted))
    elif not is_assumed and (violation := _rejected_failure(trace, done.judgement, options)):
        advice.append(
            f"line {violation} is allowed if the resource failed for a reason of its own; log "
            "FailClusterResource, or use --assume-failures"
        )
    advice += tolerance_notes(header, done.judgement.deciding_report.reading)
    checked = CheckedTrace(
        trace.path,
        header,
        done.lines,
        done.judgement,
        options,
        assumptions=tuple(failures),
        advice=tuple(advice),
    )
    return done, checked


def _progress(judgement: Judgement) -> tuple[int, int]:
    """Return a key that is greater for a judgement that explains more of a trace."""
    if not set(judgement.consistent).isdisjoint(judgement.deciding):
        return 2, 0
    violation = judgement.deciding_report.violation
    return (1, 0) if violation is None else (0, violation.line)


def _rejected_failure(trace: TraceFile, judgement: Judgement, options: CheckOptions) -> int | None:
    """Return the violating line, if an assumed resource failure would explain it."""
    violation = judgement.deciding_report.violation
    if judgement.kind is not JudgementKind.VIOLATES or violation is None:
        return None
    if trace.header.conform is not None or "Failed" not in violation.got:
        return None
    implied, deciding = WithImpliedFailures(trace.lines), options.deciding
    lenient = judge_as_saved(trace.header, implied, deciding, deciding, goes_on=False)
    return violation.line if _progress(lenient) > _progress(judgement) else None


def _follow(header: Header, lines: Iterable[TraceLine], options: CheckOptions) -> _Pass:
    """Replay a trace. The pass of a single deciding reading also serves coverage and advice."""
    readings, deciding = options.readings, options.deciding
    if len(deciding) > 1 or not is_exact(header):
        return _Pass(lines, judge_as_saved(header, lines, readings, deciding))
    (reading,) = deciding
    rules = rulebook_for(header, reading)
    follower, basis = follower_for(header, rules, goes_on=True), BasisWatcher()
    losses = LossWatcher(header, rules, MAX_SEARCHED_LINES) if reading == WINDOWS_OBSERVED else None
    watchers: list[Watcher] = [basis] if losses is None else [basis, losses]
    report = follow_watched(follower, lines, watchers)
    if report.kind is VerdictKind.UNDECIDED:
        # Looking at the states applies deferred writes early, which can cost precision.
        return _Pass(lines, judge_as_saved(header, lines, readings, deciding))
    others = [other for other in readings if other != reading]
    found = {reading.name: report, **judge_as_saved(header, lines, others).reports}
    reports = {other.name: found[other.name] for other in readings}
    return _Pass(lines, Judgement(reports, (reading.name,)), basis, losses)


def _with_assumptions(checked: CheckedTrace) -> CheckedTrace:
    report = _accepting_report(checked.judgement)
    rules = rulebook_for(checked.header, checked.options.named(report.reading))
    run = list(islice(accepted_lines(checked.lines, report), MAX_CONDITION_LINES + 1))
    found = [
        *checked.assumptions,
        *log_assumptions(report),
        *conditions(exact_header(checked.header), run[:MAX_CONDITION_LINES], rules),
    ]
    note = (_LONG_TRACE_NOTE,) if len(run) > MAX_CONDITION_LINES else ()
    ordered = tuple(sorted(found, key=lambda assumption: assumption.line))
    return replace(checked, assumptions=ordered, advice=(*checked.advice, *note))


def _accepting_report(judgement: Judgement) -> Report:
    """Return the deciding report that conforms with the fewest unlogged events."""
    reports = [judgement.reports[name] for name in judgement.deciding]
    conforming = [report for report in reports if report.kind is VerdictKind.CONFORMS]
    return min(conforming, key=lambda report: len(report.assumed) + len(report.order))


def _with_basis(checked: CheckedTrace, watcher: BasisWatcher | None) -> CheckedTrace:
    if watcher is not None:
        return replace(checked, grounds=watcher.basis(checked.lines))
    basis = verdict_basis(exact_header(checked.header), checked.run, checked.rules)
    return replace(checked, grounds=basis)


def _with_open_choices(checked: CheckedTrace) -> CheckedTrace:
    options, header = checked.options, checked.header
    if options.reading is not None or header.conform is not None:
        return checked
    # Choices that field reports have settled are not varied, even if the documents leave them open.
    settled = () if options.by_all else WINDOWS_OBSERVED.reasons
    # Not the slice itself: it lacks events that matter only under another choice.
    minimized = checked.slice.related if checked.slice else None
    judgement = with_open_choices(
        checked.judgement, header, checked.lines, options.deciding, settled, minimized
    )
    return replace(checked, judgement=judgement)


def _lost_setting(checked: CheckedTrace, watcher: LossWatcher | None) -> Incident | None:
    """Return the last lost setting of the run that the verdict is about."""
    if checked.judgement.kind not in {JudgementKind.CONFORMS, JudgementKind.VIOLATES}:
        return None
    report = checked.judgement.deciding_report
    if checked.slice is not None and report.explained > MAX_SEARCHED_LINES:
        lines = checked.numbered_slice()
        return incident_in_run(checked.header, lines, checked.rules, report, MAX_SEARCHED_LINES)
    if watcher is not None:
        return watcher.incident()
    return incident_in_run(checked.header, checked.lines, checked.rules, report, MAX_SEARCHED_LINES)
