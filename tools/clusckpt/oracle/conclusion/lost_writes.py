"""The row for a lost write that had to be saved or captured, if the lines are taken at face value.

That is in the order of their times, with polls that are up to date, and without the requests whose
outcome is unknown. The accepted run may have made an offline change of such a write. For example, a
poll of Online just after a logged failure may be out of date, and so allows any later loss.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from typing import Final

from clusckpt.oracle.common.reasons import Reason, ReasonCode, Remedy
from clusckpt.oracle.conclusion.case import TraceCase
from clusckpt.oracle.conclusion.writes import Loss, Writes
from clusckpt.oracle.decision import Decision
from clusckpt_model.logs.cluster import FAILED
from clusckpt_model.logs.moments import Moment
from clusckpt_model.logs.times import (
    DETECTION_SECONDS,
    PENDING_SECONDS,
    capture_seconds,
)
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Observation, TraceLine

_FAILURES: Final = (
    events.Died,
    events.FailClusterResource,
    events.NodeCrash,
    events.RestoreClusterDatabase,
)


def lost_write(case: TraceCase) -> Reason | None:
    """Apply if, in the order of the times, a write is lost after a stop or its capture delay."""
    loss = loss_at_face_value(case.decision)
    if loss is None or (end := loss.change.run.last) is None:
        return None
    was_due = f"its capture was due before line {end.number}"
    if loss.change.run.ending == "stop":
        was_due = f"line {end.number} then stopped its resource"
    problem = (
        f"line {loss.read.number} shows that the write of line {loss.change.line.number} was lost, "
        f"although {was_due}; that is allowed only if a line is out of date or out of order"
    )
    advice = (
        "to decide, log each read at a start in its Started line, and poll the state and the owner "
        "after the write"
    )
    return Reason(ReasonCode.LOST_WRITE, problem, Remedy.everywhere(advice))


def loss_at_face_value(done: Decision) -> Loss | None:
    """Return the first such loss of a timed log that the rules allow."""
    trace = done.passing.trace
    reading = trace.rules.reading
    may_leave_out = reading.product.exclude_keys or reading.product.ignore_subkeys
    if not (trace.history and trace.history.is_timed) or reading.may_skip_capture or may_leave_out:
        return None
    if not (reading.saves_at_offline or reading.captures_immediately):
        return None
    log = _InOrder(trace.history.moments)
    writes = Writes(trace.header, is_timed=True).follow_all(log.lines)
    header = trace.header
    detection = min(header.pending_timeout or DETECTION_SECONDS, DETECTION_SECONDS)
    delay = capture_seconds(header) + (header.skew or 0) + detection
    for loss in () if writes.has_faults else writes.losses:
        is_captured = isinstance(loss.change.line.event, events.RegistryWrite)
        if (reading.saves_at_offline or is_captured) and log.had_to_be_saved(loss):
            return loss
        if is_captured and log.had_to_be_captured(loss, delay):
            return loss
    return None


class _InOrder:
    """The lines of a log, in the order of their times."""

    def __init__(self, moments: Sequence[Moment]) -> None:
        known = (
            moment
            for moment in moments
            if moment.line.returned != UNKNOWN or moment.line.event.traits.is_write
        )
        by_time = sorted(known, key=lambda moment: moment.first)
        self._moments, self._moved = _with_reads_after_starts(by_time)
        self.lines = [moment.line for moment in self._moments]

    @cached_property
    def _places(self) -> dict[int, int]:
        return {line.number: place for place, line in enumerate(self.lines)}

    @cached_property
    def _failures(self) -> list[int]:
        return [place for place, line in enumerate(self.lines) if _shows_failure(line)]

    @cached_property
    def _racing(self) -> set[int]:
        """The numbers of the writes that overlap another on their node. Either may come last."""
        racing = set[int]()
        longest: dict[Folded, Moment] = {}
        for write in (moment for moment in self._moments if moment.line.event.traits.is_write):
            other = longest.get(write.node)
            if other and write.begin <= _end_of(other) and other.begin < _end_of(other):
                racing |= {write.line.number, other.line.number}
            if other is None or _end_of(write) >= _end_of(other):
                longest[write.node] = write
        return racing

    def had_to_be_saved(self, loss: Loss) -> bool:
        """Return whether a write had ended before an orderly stop, and no failure came after it."""
        change = loss.change
        stop = change.run.last
        if change.run.ending != "stop" or change.may_be_early or stop is None:
            return False
        written = self._places[change.line.number]
        stopped = self._moments[self._places[stop.number]]
        failure = bisect_left(self._failures, written)
        if any(
            place <= self._places[loss.read.number]
            for place in self._failures[failure : failure + 1]
        ):
            return False
        has_ended = _end_of(self._moments[written]) <= stopped.begin
        return has_ended and change.line.number not in self._racing

    def had_to_be_captured(self, loss: Loss, delay: float) -> bool:
        """Return whether a read before `Started` lacks a write that was old at a death.

        The usual run judges every other read, but can put this one before the restore.
        """
        change = loss.change
        run = change.run
        if run.ending != "failure" or run.last is None or loss.read.number not in self._moved:
            return False
        written = self._moments[self._places[change.line.number]]
        sign = self._moments[self._places[run.last.number]]
        is_certain = not change.may_be_early and change.line.number not in self._racing
        return is_certain and _end_of(written) + delay < min(sign.begin, run.next_beat)


def _end_of(moment: Moment) -> float:
    return moment.end + (PENDING_SECONDS if moment.is_open else 0)


def _shows_failure(line: TraceLine) -> bool:
    seen = line.observed or Observation()
    return isinstance(line.event, _FAILURES) or FAILED in (
        *seen.states.values(),
        *seen.groups.values(),
    )


def _with_reads_after_starts(moments: list[Moment]) -> tuple[list[Moment], set[int]]:
    """Move a read behind the `Started` that soon follows on its node, if that start has no other.

    An application often reads its settings first, and only then logs that it has started. The set
    has the numbers of the reads that were moved.
    """
    result = list[Moment]()  # in reverse
    unread: dict[Folded, Moment] = {}
    has_read = set[Folded]()
    moved = defaultdict[Moment, list[Moment]](list)
    for moment in reversed(moments):
        line = moment.line
        nodes = {*map(fold, line.observed.registry)} if line.observed else set()
        if isinstance(line.event, events.Started):
            unread.pop(moment.node, None)
            if moment.node not in has_read | nodes:
                unread[moment.node] = moment
            has_read.discard(moment.node)
        elif isinstance(line.event, (*_FAILURES, events.Stopped)):
            unread.clear()  # An earlier read may be one of a passive node.
        elif moment.node in unread:  # A write lies between the read and the start.
            del unread[moment.node]
        elif nodes:
            start = next(filter(None, (unread.pop(node, None) for node in sorted(nodes))), None)
            has_read |= nodes
            if start and start.begin - moment.end <= PENDING_SECONDS:
                moved[start].append(moment)
                continue
        result.append(moment)
    ordered = [part for moment in reversed(result) for part in (moment, *moved.get(moment, ()))]
    return ordered, {read.line.number for reads in moved.values() for read in reads}
