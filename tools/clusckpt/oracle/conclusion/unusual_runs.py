"""The rows for a pass that needs a slow cluster, an unseen event or an improbable failure."""

from collections.abc import Iterator

from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy, Spelling
from clusckpt.oracle.conclusion.case import Case
from clusckpt.oracle.conclusion.writes import Writes
from clusckpt.oracle.decision import Decision, causes
from clusckpt.oracle.decision.advice import Gaps
from clusckpt_model.logs.cluster import DETECTION_SECONDS, PENDING_SECONDS, capture_seconds
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine


def unusual_run(case: Case) -> Reason | None:
    """Apply if the ordinary run does not explain the trace, or its search has reached a limit."""
    found = case.decision.passing
    wrong = found.ordinary.violation
    if wrong is None or not case.decision.has_passed:
        return found.ordinary.reason if case.decision.has_passed else None
    gaps = Gaps(found.trace)

    def remedy(spelling: Spelling) -> str:
        if lacking := causes.to_record(gaps, found.ordinary, spelling):
            return f"to decide, record {lacking}"
        return f"if the log is complete, use {spelling.strict}"

    problem = (
        f"line {wrong.line} shows {wrong.got}, which violates {wrong.rule} unless the cluster was "
        "slow or did something that no line shows"
    )
    return Reason(ReasonCode.UNUSUAL_RUN, problem, Remedy.spelled(remedy))


def improbable_loss(case: Case) -> Reason | None:
    """Apply if a write was lost at a failure that would have stayed unnoticed for too long."""
    return next(improbable_losses(case.decision, case.writes), None) if case.writes else None


def improbable_losses(done: Decision, writes: Writes) -> Iterator[Reason]:
    """Describe each lost write that is allowed only if a failure went unnoticed for too long.

    For example, a write at second 3 is lost, and a poll at second 3,600 shows a failover. The
    resource would have had to fail within the capture delay, and stay unnoticed for an hour.
    """
    trace = done.passing.trace
    header = trace.header
    reading = trace.rules.reading
    has_unseen_failures = done.inferred or (trace.history and trace.history.has_lifetimes)
    may_leave_out = reading.product.exclude_keys or reading.product.ignore_subkeys
    if writes.has_faults or reading.may_skip_capture or may_leave_out or not has_unseen_failures:
        return
    pending = header.pending_timeout or PENDING_SECONDS
    detection = min(pending, DETECTION_SECONDS)  # A long timeout is usually that of a slow start.
    limit = capture_seconds(header) + detection + pending + (header.skew or 0)
    for change, read in writes.losses:
        write = change.line
        end = min(change.run.last or read, read, key=lambda line: line.at or 0)
        is_early = change.may_be_early and _seconds_between(change.run.first, write) <= pending
        is_captured = isinstance(write.event, events.RegistryWrite)  # Only a stop saves keys.
        if is_captured and not is_early and (age := _seconds_between(write, end)) > limit:
            problem = (
                f"line {read.number} shows that the write of line {write.number} was lost, "
                f"although it was {causes.duration(age)} old at line {end.number}, the "
                "first sign of a failure"
            )
            advice = (
                "to decide, log when the resource failed (FailClusterResource), or poll its state "
                "and owner, or read its key, once the capture delay after a write is over"
            )
            yield Reason(ReasonCode.IMPROBABLE_LOSS, problem, Remedy.everywhere(advice))


def _seconds_between(first: TraceLine, second: TraceLine) -> float:
    return (second.at or 0) - (first.done or first.at or 0)
