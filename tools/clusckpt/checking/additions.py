"""The parts of a report that need replays of their own: slice, evidence and other readings."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import islice
from typing import Final

from clusckpt.checking.results import CheckedTrace, TraceEvidence
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.oracle import WINDOWS_READINGS, JudgementKind, evidence, judge
from clusckpt.oracle.common import rulebook_for, with_choice
from clusckpt.oracle.decision import count_checkpoints, judge_prepared
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt_model.names import fold, fold_path, parse_path
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    RegDeleteTree,
)
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
lazy from clusckpt.oracle.minimization import slice_of

SLICEABLE: Final = (JudgementKind.VIOLATES, JudgementKind.UNSPECIFIED)
"""The verdicts for which a slice is computed: no built-in reading allows the trace."""

MAX_SMALL_TRACE: Final = 20
"""If a trace has more lines or checkpoints, the other readings check only its slice."""


def _prepared(checked: CheckedTrace) -> PreparedTrace:
    """Return the trace with the lines that the verdict is about."""
    if checked.findings and checked.findings.trace.history:
        return checked.findings.trace
    return PreparedTrace(checked.header, checked.lines, checked.rules)


def with_slice(checked: CheckedTrace, progress: Callable[[int, int], None] | None) -> CheckedTrace:
    """Add the slice of the first violation, if the trace has one."""
    report = checked.judgement.deciding_report
    if checked.judgement.kind not in SLICEABLE or report.violation is None:
        return checked
    found = slice_of(
        _prepared(checked),
        report,
        is_strict=checked.is_strict,
        is_saved=checked.options.writes_slice,
        progress=progress,
    )
    return replace(checked, slice=found)


def with_other_readings(checked: CheckedTrace) -> CheckedTrace:
    """Add the results of the other Windows readings to a violation."""
    judgement = checked.judgement
    if judgement.kind is not JudgementKind.VIOLATES:
        return checked
    if (step := judgement.deciding_report.violating_step) and step.broken:
        return checked  # The guards of a log are the same under every reading.
    others = [other for other in WINDOWS_READINGS if other.name not in judgement.reports]
    if checked.slice is not None:
        short = checked.slice.trace
        allowing = judge(short.header, short.lines, others, keep_going=False).consistent
        others = [reading for reading in others if reading.name in allowing]
        is_long = next(islice(checked.lines, MAX_SMALL_TRACE, None), None) is not None
        if allowing and (is_long or count_checkpoints(checked.header) > MAX_SMALL_TRACE):
            names = ", ".join(allowing)
            note = f"{names} would allow these lines, but the default reading does not"
            return replace(checked, advice=(note, *checked.advice))
    reports = judge_prepared(_prepared(checked), others).reports
    return replace(checked, judgement=replace(judgement, reports={**reports, **judgement.reports}))


def loses_recreated_key(file: TraceFile, checked: CheckedTrace) -> bool:
    """Return whether a trace conforms only because changes to a recreated key are not captured."""
    if WINDOWS_OBSERVED.name not in checked.judgement.consistent or not _may_delete_root(file):
        return False
    followed = [with_choice(WINDOWS_OBSERVED, AmbiguityID.A45, "followed")]
    judgement = judge_prepared(_prepared(checked), followed, followed)
    return judgement.kind is JudgementKind.VIOLATES


def needs_other_watch(file: TraceFile, checked: CheckedTrace) -> bool:
    """Return whether a trace violates a reading file only because that has A45 `followed`."""
    reading = checked.options.reading
    if not (reading and checked.judgement.kind is JudgementKind.VIOLATES):
        return False
    if (
        reading.name in READINGS
        or not reading.monitors_recreated_root
        or not _may_delete_root(file)
    ):
        return False
    other = [with_choice(reading, AmbiguityID.A45, "not-followed")]
    return bool(judge_prepared(_prepared(checked), other, other).consistent)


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
    # The input of a control code may be a container or malformed, so it is split, not parsed.
    names = {fold(name) for root in (*roots, aliases) for name in root.split("\\")}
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
