"""Add the diagnosis of a lost setting to checked traces.

This is the only module of the package that imports `explain`. It runs after the verdict, and only
for the outputs that show a diagnosis.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final

from clusckpt.checking.results import CheckedTrace
from clusckpt.checking.trace_check import ADDITION_SHARE
from clusckpt.explain.diagnosis import Incident
from clusckpt.explain.traces import MAX_LINES, incident_in_run, with_verdict
from clusckpt.messages.secondary_output import failed_outputs, secondary_output
from clusckpt.oracle import JudgementKind
from clusckpt.oracle.common import OutOfWork, default_budget, work_budget
from clusckpt.oracle.preparation import with_capture_delay
from clusckpt_spec.readings import WINDOWS_OBSERVED
lazy from clusckpt.explain.answer import explain
lazy from clusckpt.explain.output import format_answer

MAX_SEARCHED_LINES: Final = 100
"""If a trace has no slice, only this many lines are searched, unless `--diagnose` asks for more."""


def with_diagnoses(
    checked: Sequence[CheckedTrace], *, is_requested: bool = False
) -> list[CheckedTrace]:
    """Add each trace's last lost setting. A single trace also gets the recovery steps."""
    return [
        _diagnosed(trace, with_recovery=len(checked) == 1, is_requested=is_requested)
        for trace in checked
    ]


def _diagnosed(checked: CheckedTrace, *, with_recovery: bool, is_requested: bool) -> CheckedTrace:
    incident = None
    recovery = ""
    limit = MAX_LINES if is_requested else MAX_SEARCHED_LINES
    share = 1 if is_requested else ADDITION_SHARE
    with failed_outputs() as errors:
        with (
            secondary_output(f"look for a lost setting for {checked.path}", requested=False),
            suppress(OutOfWork),
            work_budget(default_budget(limit, share * checked.options.budget)),
        ):
            incident = _lost_setting(checked, limit)
        if incident and with_recovery:
            with secondary_output(f"build recovery steps for {checked.path}", requested=False):
                recovery = format_answer(explain(with_verdict(incident, checked.judgement)))
    return replace(
        checked,
        lost_setting=incident.observed.steps if incident and incident.observed else (),
        recovery=tuple(recovery.splitlines()),
        errors=(*checked.errors, *errors),
    )


def _lost_setting(checked: CheckedTrace, limit: int) -> Incident | None:
    """Return the last lost setting of the run that the verdict is about.

    For example, `Port = 2` is written on N1, N1 crashes, and N2 reads `Port = 1`. That may conform
    or violate, and `--diagnose` explains the loss in both cases. Its causes are those of Windows,
    so another reading gets none. Of a long trace, only the lines of its slice are searched.
    """
    found = checked.findings
    judgement = checked.judgement.by_the_rules
    report = judgement.deciding_report
    if found is None or checked.options.deciding != (WINDOWS_OBSERVED,):
        return None
    if judgement.kind not in {JudgementKind.CONFORMS, JudgementKind.VIOLATES}:
        return None
    if checked.slice is not None and report.explained > MAX_SEARCHED_LINES:
        lines = checked.numbered_slice()
        return incident_in_run(checked.header, lines, checked.rules, report, MAX_SEARCHED_LINES)
    run = with_capture_delay(found.trace, found.trace.lines, is_ordinary=found.full is None)
    return incident_in_run(checked.header, run, checked.rules, report, limit, found.follower)
