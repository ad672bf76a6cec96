"""The parts of a report that need replays of their own: slice, evidence and other readings."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import islice
from typing import Final

from msgspec import structs

from clusckpt.checking.results import CheckedTrace, TraceEvidence
from clusckpt.files.messages import quoted
from clusckpt.files.trace_file import TraceFile
from clusckpt.oracle import WINDOWS_READINGS, JudgementKind, Violation, evidence, judge
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common import Step, resource_of, rulebook_for, with_choice
from clusckpt.oracle.decision import count_checkpoints, ordinary_report
from clusckpt.oracle.following import TraceUnderRules, longest_delay
from clusckpt.oracle.ordering import Semantics, solutions_at
from clusckpt.oracle.preparation import History, WithCaptureDelay, exact_header
from clusckpt_model.names import fold_path, parse_path
from clusckpt_model.rules import Part
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    Died,
    DllOffline,
    Observe,
    RegDeleteTree,
    Stopped,
)
from clusckpt_spec.formats.trace import Trace, TraceLine
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading

FIRST_LINE: Final = 2

SLICEABLE: Final = (JudgementKind.VIOLATES, JudgementKind.UNSPECIFIED)
"""The verdicts for which a slice is computed: no built-in reading allows the trace."""

MAX_SMALL_TRACE: Final = 20
"""If a trace has more lines or checkpoints, the other readings check only its slice."""

QUICK_SLICE_WORK: Final = 3_000
"""The minimization budget, in lines times states, for a slice that is only printed."""


def with_slice(checked: CheckedTrace, progress: Callable[[int, int], None] | None) -> CheckedTrace:
    """Add the slice of the first violation, if the trace has one."""
    violation = checked.judgement.deciding_report.violation
    if checked.judgement.kind not in SLICEABLE or violation is None:
        return checked
    from clusckpt.oracle.explanation import (  # noqa: PLC0415 - for violations only
        MAX_WORK,
        NotViolated,
        minimize_trace,
    )

    header, lines, report = checked.header, checked.lines, checked.judgement.deciding_report
    steps: Sequence[TraceLine] = ()
    quick_work = QUICK_SLICE_WORK
    if report.run:
        found = None if header.missing else _steps_to_slice(checked, report.run, violation)
        if found is None:
            return checked
        steps, violation = found
        if len(steps) <= min(MAX_SMALL_TRACE, report.accepted // 2):
            quick_work //= 4  # The selection has done most of the work.
        header, lines = exact_header(header), _plain_run(steps)
    try:
        minimized = minimize_trace(
            header,
            lines,
            checked.rules,
            violation,
            max_work=MAX_WORK if checked.options.writes_slice else quick_work,
            progress=progress,
            follower=checked.follower,
        )
    except NotViolated:
        # The violation depends on unlogged events, or on a call that is in progress.
        return checked
    if checked.is_strict:
        # The trials do not look ahead, so a slice may show a resource as pending and be ordinary.
        short = minimized.trace
        if (
            ordinary_report(TraceUnderRules(short.header, short.lines, checked.rules)).violation
            is None
        ):
            return checked
    if steps:
        steps = tuple(steps[number - FIRST_LINE] for number in minimized.lines)
        minimized = replace(minimized, lines=tuple(step.number for step in steps), steps=steps)
    return replace(checked, slice=minimized)


def _steps_to_slice(
    checked: CheckedTrace, run: Sequence[TraceLine], violation: Violation
) -> tuple[Sequence[TraceLine], Violation] | None:
    """Return the steps of a history to minimize, and their violation as a plain trace."""
    from clusckpt.oracle.explanation import relevant_steps  # noqa: PLC0415 - for violations only

    header, steps = checked.header, run[: checked.judgement.deciding_report.accepted + 1]
    if isinstance(steps[-1], Step) and steps[-1].overlap:
        return None
    history = checked.findings and checked.findings.run.lines
    has_choices = isinstance(history, History) and history.has_choices
    rules = {violation.rule, violation.or_else and violation.or_else.rule}
    for subset in relevant_steps(header.cluster, steps, violation) if has_choices else ():
        has_bound = header.capture_delay is not None and not checked.is_strict
        timed = [*WithCaptureDelay(subset, longest_delay(header))] if has_bound else subset
        plain = _plain_run(timed)
        own = report_of(
            checked.follower(exact_header(header), checked.rules).follow_all(plain)
        ).violation
        if own and own.line == plain[-1].number and own.rule in rules:
            return timed, own
    last = _plain_run(steps)[-1]
    return steps, replace(violation, line=last.number, event=type(last.event).__name__)


def _plain_run(steps: Sequence[TraceLine]) -> list[TraceLine]:
    """Return steps as a trace of its own, which has only their order."""
    lines = [
        TraceLine(
            number,
            step.event,
            step.returned,
            None if isinstance(step, Step) and step.closes and not step.node else step.observed,
            step.done if step.done is not None and step.event.traits.is_write else step.at,
            extra=step.extra,
        )
        for number, step in enumerate(steps, FIRST_LINE)
    ]
    return [line for line in lines if line.observed or not isinstance(line.event, Observe)] or lines


def crash_after_stop(checked: CheckedTrace) -> list[str]:
    """Return advice if a wrong start is allowed had the previous run crashed while it stopped."""
    report = checked.judgement.deciding_report
    history, start = checked.findings and checked.findings.run.lines, report.violating_step
    if not (isinstance(history, History) and report.run and start and start.node):
        return []
    wrong = report.violations[0].mismatch
    if wrong is None or wrong.part is not Part.REGISTRY:
        return []
    name = resource_of(start.event)
    own = (s for s in reversed(report.run[: report.accepted]) if resource_of(s.event) == name)
    stop = next((step for step in own if not isinstance(step.event, DllOffline)), None)
    if not (isinstance(stop, Step) and stop.source and isinstance(stop.source.event, Stopped)):
        return []
    death = structs.replace(stop, event=Died(name), returned=None)
    other = History(history.header, [death if s.rank == stop.rank else s for s in history.steps])
    semantics = Semantics(checked.rules, longest_delay(checked.header))
    solutions = solutions_at(history, semantics, start, other)
    if not (solutions and all(start.rank in found.placed for found in solutions)):
        return []
    node = stop.source.event.node
    line = f'{{"call": "NodeCrash", "node": {quoted(node)}, "at": TIME}}'
    advice = (
        f"line {start.number} is allowed if {node} crashed after Stopped (line {stop.number}) and "
        f"before the last capture; if it did, log {line}"
    )
    return [advice]


def with_other_readings(checked: CheckedTrace) -> CheckedTrace:
    """Add the results of the other Windows readings to a violation."""
    judgement = checked.judgement
    if judgement.kind is not JudgementKind.VIOLATES:
        return checked
    if (step := judgement.deciding_report.violating_step) and step.overlap:
        return checked  # No reading lets a resource run on two nodes.
    others = [other for other in WINDOWS_READINGS if other.name not in judgement.reports]
    if checked.slice is not None:
        short = checked.slice.trace
        allowing = judge(short.header, short.lines, others, keep_going=False).consistent
        others = [reading for reading in others if reading.name in allowing]
        is_long = next(islice(checked.lines, MAX_SMALL_TRACE, None), None) is not None
        if allowing and (is_long or count_checkpoints(checked.header) > MAX_SMALL_TRACE):
            names = ", ".join(allowing)
            note = f"{names} would allow these lines, but observed Windows behaviour differs"
            return replace(checked, advice=(note, *checked.advice))
    reports = judge(checked.header, checked.lines, others, keep_going=False).reports
    return replace(checked, judgement=replace(judgement, reports={**reports, **judgement.reports}))


def loses_recreated_key(file: TraceFile, checked: CheckedTrace) -> bool:
    """Return whether a trace conforms only because changes to a recreated key are not captured."""
    if WINDOWS_OBSERVED.name not in checked.judgement.consistent or not _may_delete_root(file):
        return False
    followed = [with_choice(WINDOWS_OBSERVED, AmbiguityID.A45, "followed")]
    judgement = judge(checked.header, checked.lines, followed, followed, keep_going=False)
    return judgement.kind is JudgementKind.VIOLATES


def _may_delete_root(file: TraceFile) -> bool:
    """Compare the last name of each deleted key with the roots, whatever the registry view."""
    if not file.has(RegDeleteTree):
        return False
    resources = file.header.cluster.resources
    roots = {root.key for resource in resources for root in resource.registry_checkpoints}
    deleted = set()
    for line in file.lines:
        if isinstance(line.event, RegDeleteTree):
            deleted.add(line.event.key)
        elif isinstance(line.event, ClusterResourceControl):
            if line.event.input is None:
                return True  # The root can be in a raw buffer.
            roots.add(line.event.input)
    aliases = "Wow6432Node\\CurrentControlSet\\ControlSet001"
    names = {name for root in (*roots, aliases) for name in fold_path(parse_path(root))}
    return any(names.issuperset(fold_path(parse_path(key))[-1:]) for key in deleted)


def collect_evidence(checked: CheckedTrace) -> TraceEvidence:
    """Return the ambiguity choices that a trace supports or refutes, relative to a base reading."""
    header = checked.header
    inferred = header.outcome == "inferred"
    base = _base_reading(checked.options.readings, checked.judgement.consistent)
    if base is None:
        return TraceEvidence(inferred=inferred)
    first, *built_in = (
        rulebook_for(header, reading).reading for reading in (base, *READINGS.values())
    )
    found = evidence(Trace(header, tuple(checked.lines)), first, built_in)
    return TraceEvidence(tuple(found), base.name, inferred)


def _base_reading(readings: Sequence[Reading], consistent: Sequence[str]) -> Reading | None:
    """Return a reading that allows the trace, preferring windows-observed, then mscs-page."""
    by_name = {reading.name: reading for reading in readings}
    preferred = [WINDOWS_OBSERVED.name, MSCS_PAGE.name, *consistent]
    return next((by_name[name] for name in preferred if name in consistent), None)
