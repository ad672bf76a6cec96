"""Get the slice for a report. A history is first reduced to a plain trace in one order."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.steps import Step, is_planned
from clusckpt.oracle.decision.passes import ordinary_report
from clusckpt.oracle.following.factory import follower_for
from clusckpt.oracle.following.ordinary.follower import (
    OrdinaryFollower,
)
from clusckpt.oracle.minimization.minimize import (
    FIRST_LINE,
    NotViolated,
    minimize_trace,
)
from clusckpt.oracle.minimization.relevant_steps import relevant_steps
from clusckpt.oracle.minimization.trials import MAX_WORK
from clusckpt.oracle.preparation.capture_delay import with_capture_delay
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, exact_header
from clusckpt.oracle.verdict import Report, Slice, Violation
from clusckpt_spec.formats.events import (
    Observe,
)
from clusckpt_spec.formats.trace import TraceLine

QUICK_SLICE_WORK: Final = 3_000
"""The minimization budget, in lines times states, for a slice that is only printed."""

_FEW_STEPS: Final = 20


def slice_of(
    trace: PreparedTrace,
    report: Report,
    *,
    is_strict: bool,
    is_saved: bool,
    progress: Callable[[int, int], None] | None = None,
) -> Slice | None:
    """Return the slice of a report's first violation, or None if no plain trace reproduces it.

    Args:
        trace: the lines as they were checked, with the rulebook of the report.
        report: a report with a violation.
        is_strict: whether only the ordinary run may explain a trace.
        is_saved: whether the slice will be written to a file, which justifies more work.
        progress: as for `minimize_trace`.
    """
    header = trace.header
    lines = trace.lines
    violation = report.violations[0]
    steps: Sequence[TraceLine] = ()
    quick_work = QUICK_SLICE_WORK
    needed = violation.cause.lines if violation.cause else []
    if report.run:
        found = (
            None
            if header.missing
            else _steps_to_slice(
                trace, report.run[: report.accepted + 1], violation, is_strict=is_strict
            )
        )
        if found is None:
            return None
        steps, violation = found
        if len(steps) <= min(_FEW_STEPS, report.accepted // 2):
            quick_work //= 4  # The selection has done most of the work.
        header = exact_header(header)
        lines = _plain_run(steps)
        needed = [line for line in lines if _is_among(steps[line.number - FIRST_LINE], needed)]
    try:
        minimized = minimize_trace(
            header,
            lines,
            trace.rules,
            violation,
            max_work=MAX_WORK if is_saved else quick_work,
            progress=progress,
            follower=OrdinaryFollower if is_strict else follower_for,
            needed=tuple(needed),
        )
    except NotViolated:
        # The violation depends on unlogged events, or on a call that is in progress.
        return None
    if is_strict:
        # The trials do not look ahead, so a slice may show a resource as pending and be ordinary.
        short = minimized.trace
        if ordinary_report(PreparedTrace(short.header, short.lines, trace.rules)).violation is None:
            return None
    if steps:
        steps = tuple(steps[number - FIRST_LINE] for number in minimized.lines)
        minimized = replace(minimized, lines=tuple(step.number for step in steps), steps=steps)
    return minimized


def _steps_to_slice(
    trace: PreparedTrace, steps: Sequence[TraceLine], violation: Violation, *, is_strict: bool
) -> tuple[Sequence[TraceLine], Violation] | None:
    """Choose the steps of a history from which minimization starts.

    If the history has several orders, these are the first subset from `relevant_steps` that
    violates the same rule at its last line. Otherwise, or if no subset does, they are all the
    steps. The violation that is returned with them has the line numbers of `_plain_run`. The result
    is None if only a guard rejects the last step, because no plain trace can show that.
    """
    header = trace.header
    history = trace.history
    follower = OrdinaryFollower if is_strict else follower_for
    if isinstance(steps[-1], Step) and steps[-1].broken:
        return None
    # A plain trace has no plan, so it needs the capture delay to repeat what the plan has done.
    has_choices = (history and history.has_choices) or any(map(is_planned, steps))
    needed = violation.cause.lines if violation.cause else []
    kept = [step for step in steps[:-1] if _is_among(step, needed)]
    if has_choices:
        for subset in relevant_steps(header.cluster, steps, violation, kept):
            timed = [*with_capture_delay(trace, subset, is_ordinary=is_strict)]
            plain = _plain_run(timed)
            reproduced = report_of(
                follower(exact_header(header), trace.rules).follow_all(plain)
            ).violation
            if (
                reproduced
                and reproduced.line == plain[-1].number
                and reproduced.rule in violation.rules
            ):
                return timed, reproduced
    last = _plain_run(steps)[-1]
    return steps, replace(violation, line=last.number, event=type(last.event).__name__)


def _is_among(step: TraceLine, lines: Sequence[TraceLine]) -> bool:
    """Compare by line and event, because a step of a slice can lack its results."""
    return any((step.number, step.event) == (line.number, line.event) for line in lines)


def _plain_run(steps: Sequence[TraceLine]) -> list[TraceLine]:
    """Convert steps to consecutively numbered lines, which are checked in exactly this order."""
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
