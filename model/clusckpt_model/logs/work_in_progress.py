"""Until when the work of a request or a failure may last, as the later lines of a log show it."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import chain, takewhile
from typing import Final

from clusckpt_model.logs.cluster import (
    FAILED,
    OFFLINE,
    ONLINE,
    PENDING,
    STARTING,
    STOPPING,
    Group,
    Log,
    Poll,
    container_path,
)
from clusckpt_model.logs.moments import FLOAT_TOLERANCE, LinePart, Moment, precedes
from clusckpt_model.logs.requests import REQUESTS, later_lines
from clusckpt_model.logs.statuses import (
    status_of,
)
from clusckpt_model.names import FoldedPath
from clusckpt_model.registry import key_path
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events

_JUST_BEFORE_LINE: Final = -0.1

_JUST_AFTER_LINE: Final = 0.9
"""Offsets from the rank of a line, whose parts lie from 0 to 0.8. The next line lies at 1."""


def settled_by(log: Log, moment: Moment, group: Group) -> Moment:
    """Return when the work that a line gives a group is over.

    That is when the line ends, or else the last line that shows the work unfinished. Slow work may
    also last until the next poll, if that is within the pending time. Whoever reads the registry
    before that poll has waited for the work. A failover is slow, and so is a call that returns 997.

    So `1 online A`, `200 poll A OnlinePending`, `300 set N1 5`, `301 poll A Online`,
    `302 read N1 1` conforms: the polls show that the restore may have come after the write.
    """
    work = _Work(log, moment, group)
    for later in later_lines(log, moment, group, with_batch=True):
        poll = Poll.of(later.line.observed, group)
        if work.may_show_other_work(later, poll):
            break
        work.follow(later, poll)
        if work.is_late_crash(later):
            break
    return work.end()


class _Work:
    """The work that one line, its cause, gives a group, as far as the later lines show it.

    Attributes:
        _end: the moment at which the work is over, by the lines so far.
        _unfinished: the last line that shows the work in progress, or else the cause.
        _awaits_poll: whether the work is slow, and no poll has shown its result yet.
        _looks_finished: whether a poll since `_unfinished` has shown the group at rest.
        _requests: the next start, stop and move of the group after the cause.
    """

    def __init__(self, log: Log, cause: Moment, group: Group) -> None:
        self._log = log
        self._cause = cause
        self._group = group
        self._end = cause.as_part(LinePart.SETTLED)
        self._unfinished = cause
        is_request = isinstance(cause.line.event, REQUESTS)
        self._awaits_poll = not is_request or status_of(cause.line) == Status.ERROR_IO_PENDING
        self._looks_finished = False
        nearby = (log.next(cause, kind, group) for kind in REQUESTS)
        self._requests = [request for request in nearby if request and precedes(cause, request)]

    def may_show_other_work(self, later: Moment, poll: Poll) -> bool:
        """Return whether the work looks finished, and a line may be about newer work.

        In `1 online A`, `2 poll A Online`, `3 offline A`, `3 poll A OfflinePending`, the last poll
        may show the work of the stop.
        """
        if not self._looks_finished:
            return False
        may_follow_request = any(not precedes(later, request) for request in self._requests)
        return may_follow_request or _may_fail_back(self._log, self._cause, later, poll)

    def is_late_crash(self, later: Moment) -> bool:
        """Return whether a line is a crash that comes too late to have interrupted the work."""
        return self._is_crash(later) and later is not self._unfinished and not self._is_soon(later)

    def follow(self, later: Moment, poll: Poll) -> None:
        """Move the end of the work to a later line, if that line is about the work.

        It may show the work unfinished, be a crash that interrupts it, or poll its result first.
        """
        if _shows_unfinished(self._log, self._cause, later, poll, self._group):
            self._unfinished = later
            self._end = _until(self._log, self._cause, later)
            self._awaits_poll = True
            self._looks_finished = False
            return
        self._looks_finished |= any(poll) and later is not self._cause
        if self._is_crash(later):
            may_cut_work_short = self._was_seen_unfinished and self._is_soon(later)
            if may_cut_work_short:
                self._end = _until(self._log, self._cause, later)
        elif self._shows_result(later, poll):
            self._end_at_result(later)

    def end(self) -> Moment:
        """Return when the work is over. Work that was last seen pending lasts until a failure."""
        failure = self._log.next(self._unfinished, events.FailClusterResource, self._group)
        is_still_pending = self._was_seen_unfinished and not self._looks_finished
        if failure and is_still_pending and self._log.is_near(self._unfinished, failure):
            return _until(self._log, self._cause, failure)
        return self._end

    @property
    def _was_seen_unfinished(self) -> bool:
        return self._unfinished is not self._cause

    def _is_crash(self, later: Moment) -> bool:
        return later is not self._cause and isinstance(later.line.event, events.NodeCrash)

    def _may_end_work(self, later: Moment) -> bool:
        """Only one poll can end slow work: the first that certainly follows `_unfinished`."""
        return self._awaits_poll and (later is self._cause or precedes(self._unfinished, later))

    def _is_soon(self, later: Moment) -> bool:
        log = self._log
        return self._may_end_work(later) and log.is_timed and log.is_near(self._unfinished, later)

    def _shows_result(self, later: Moment, poll: Poll) -> bool:
        if isinstance(self._cause.line.event, events.FailClusterResource):
            # A failed resource can wait long for its restart, so its poll need not come soon.
            return self._may_end_work(later) and poll.shows(ONLINE)
        return self._is_soon(later) and any(poll)

    def _end_at_result(self, poll: Moment) -> None:
        """End the work at the poll that shows its result, or at a read of the data before that."""
        self._awaits_poll = False
        is_polled = self._was_seen_unfinished
        read = _first_read(self._log, self._group, self._unfinished, poll, is_polled=is_polled)
        if read is not self._cause:  # A line that reads the data itself has waited for its work.
            self._end = _until(self._log, self._cause, read or poll, is_read=bool(read))


def _may_fail_back(log: Log, crash: Moment, later: Moment, poll: Poll) -> bool:
    """Return whether a poll shows a stop after a crashed node has joined. No crash causes that."""
    if not (isinstance(crash.line.event, events.NodeCrash) and poll.shows(STOPPING)):
        return False
    join = log.next(crash, events.NodeJoin, crash.node)
    return join is not None and precedes(join, later)


def _first_read(
    log: Log, group: Group, begin: Moment, end: Moment, *, is_polled: bool
) -> Moment | None:
    """Return the first read of a group's data between slow work and the poll that shows it over.

    Whoever reads has waited for the work, so it ends before that read. `begin` is the request or,
    with `is_polled`, the last poll of a pending state. Whoever polls is then still waiting, so a
    read of a shared key is that of another instance.
    """
    between = takewhile(lambda moment: not precedes(end, moment), log.lines_after(begin))
    for moment in chain([] if is_polled else [begin], between):
        for path in _paths_read(moment):
            groups = {checkpoint.resource.group for checkpoint in log.covering(path)}
            if groups <= {group} or (group in groups and not is_polled):
                return moment
    return None


def _paths_read(moment: Moment) -> Iterator[FoldedPath]:
    if seen := moment.line.observed:
        for tree in seen.registry.values():
            yield from map(key_path, tree)
        for containers in seen.containers.values():
            yield from map(container_path, containers)


def _until(log: Log, moment: Moment, end: Moment, *, is_read: bool = False) -> Moment:
    """Return a part of a line that can last until just after another, or just before a read."""
    part = moment.as_part(LinePart.SETTLED_LATER)
    if end is moment:
        return part
    section, time, rank = end.first if is_read else end.last
    last = section, time, rank + (_JUST_BEFORE_LINE if is_read else _JUST_AFTER_LINE)
    late = section, time + (log.skew + FLOAT_TOLERANCE), end.late[2]
    early = moment.early[0], moment.early[1] - log.skew, -1
    return replace(part, clock=end.clock, first=early, early=early, last=last, late=late)


def _shows_unfinished(log: Log, cause: Moment, later: Moment, poll: Poll, group: Group) -> bool:
    """Return whether a later line shows that the work which `cause` gave a group is not over.

    A pending state always does, and so does status 5023. After a failure or a crash, so does the
    old owner or a resource that is still down. After a move that did not return 0, so does any
    owner but its target.
    """
    event = cause.line.event
    is_behind = False
    if log.group_of(later.line.event) is group:
        is_behind = status_of(later.line) == Status.ERROR_INVALID_STATE
        traits = later.line.event.traits
        # A capture can be the save of a stop, but it is no part of a start.
        is_start = isinstance(event, events.OnlineClusterResource)
        is_behind |= traits.origin == "service" and (traits.can_change("states") or not is_start)
    if isinstance(event, events.NodeCrash | events.FailClusterResource):
        is_behind |= poll.owner == cause.node or poll.shows(FAILED, OFFLINE)
    elif isinstance(event, events.Observe):  # It has shown a restart or a failover.
        is_behind |= poll.shows(OFFLINE) and log.is_near(cause, later)
    elif (
        isinstance(event, events.MoveClusterGroup) and status_of(cause.line) != Status.ERROR_SUCCESS
    ):
        is_behind |= bool(poll.owner and cause.node and poll.owner != cause.node)
        is_behind |= poll.shows(OFFLINE) and log.is_near(cause, later)
    return is_behind or poll.shows(STARTING, STOPPING, PENDING)
