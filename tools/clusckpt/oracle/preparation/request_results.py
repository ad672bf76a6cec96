"""What the other lines of a log show of a request that has returned an error."""

from bisect import bisect_left
from collections.abc import Hashable, Iterator
from itertools import chain, takewhile

from clusckpt_model.logs.cluster import (
    FAILED,
    OFFLINE,
    ONLINE,
    STARTING,
    STOPPING,
    Group,
    Log,
    Poll,
)
from clusckpt_model.logs.moments import Moment, by_end, first_not_before, precedes
from clusckpt_model.logs.requests import REQUESTS, is_polled_as_failed, later_lines
from clusckpt_model.logs.statuses import ACCEPTED, status_of
from clusckpt_model.names import Folded
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events


def polled_result(log: Log, request: Moment, group: Group) -> tuple[Moment | None, bool]:
    """Return the poll that shows a request carried out, and whether one shows that it was not.

    Only the next poll counts, those within the pending time, and those during a move.

    After `1 move G N2 1722`, `2 poll G N1`, a third line `3 poll G N2` gives that poll and False.
    With `900 poll G N2` instead, the result is None and True: it is too late to be that move.
    """
    is_move = _is_move(log, request, group)
    if is_move:
        for poll in _lines_during(log, request):
            if _shows_result(log, request, group, poll):
                return poll, False
    without_result = False
    for later in later_lines(log, request, group):
        is_crash = isinstance(later.line.event, events.NodeCrash)
        is_repeated = is_move and _is_move(log, later, group)
        # That status can mean that the first move is still in progress.
        is_repeated &= status_of(later.line) != Status.ERROR_INVALID_STATE
        # From here on, something other than the request could explain the result.
        if is_crash or (without_result and (is_repeated or not log.is_near(request, later))):
            break
        has_result = _shows_result(log, request, group, later)
        if has_result:
            # A start or a stop begins within the pending time, but a move may also be a later one.
            return later if is_move or log.is_near(request, later) else None, False
        without_result |= has_result is not None
    return None, without_result


def _is_move(log: Log, moment: Moment, group: Group) -> bool:
    event = moment.line.event
    return isinstance(event, events.MoveClusterGroup) and log.group_of(event) is group


def _lines_during(log: Log, request: Moment) -> Iterator[Moment]:
    """Yield the lines that begin after a request by their own times, but need not follow it."""
    lines = log.other_lines
    rest = (lines[index] for index in range(first_not_before(lines, request), len(lines)))
    overlapping = takewhile(lambda line: not precedes(request, line), rest)
    return (line for line in overlapping if log.is_timed and line.first > request.first)


def _shows_result(log: Log, request: Moment, group: Group, line: Moment) -> bool | None:
    """Return whether a line polls what a request asks for, or None if it does not say."""
    event = request.line.event
    poll = Poll.of(line.line.observed, group)
    if resource := log.resource_of(event):
        label = poll.label_of(resource)
        unchanged = OFFLINE if isinstance(event, events.OnlineClusterResource) else ONLINE
        return None if label is None else label != unchanged
    if poll.owner is None:
        return None
    last_move = log.last(request, events.MoveClusterGroup, group)
    if request.node and last_move is not request and last_move:
        return poll.owner == request.node
    if request.node not in {"", poll.owner}:
        return False
    return poll.owner != _last_owner(log, request, group)


def _last_owner(log: Log, move: Moment, group: Group) -> Folded:
    """Return the owner before a move, by the last poll, start or successful move."""
    lines = log.other_lines
    for index in reversed(range(bisect_left(lines, by_end(move), key=by_end))):
        earlier = lines[index]
        event = earlier.line.event
        owner = Poll.of(earlier.line.observed, group).owner
        is_start = isinstance(event, events.Started) and log.group_of(event) is group
        is_done = status_of(earlier.line) == Status.ERROR_SUCCESS
        if is_start or (is_done and _is_move(log, earlier, group)):
            owner = owner or earlier.node
        if owner and earlier.first < move.first:
            return owner
    return log.first_owner(group)


def failure_on_target(log: Log, move: Moment, group: Group) -> Moment | None:
    """Return the poll of Failed that is the result of a move, if polls show the target with it.

    In a group with a log, `Stopped` says whether a save was due, so the polls need not.
    """
    arrival, _ = polled_result(log, move, group)
    if arrival is None or group.is_logging:
        return None
    on_target = Poll.of(arrival.line.observed, group)
    later = later_lines(log, move, group) if is_polled_as_failed(log, move) else ()
    for line in chain(_lines_during(log, move), later):
        poll = Poll.of(line.line.observed, group)
        if poll.shows(FAILED):
            # The owner can be on a line of its own, just after that of the state.
            is_one_poll = poll.owner is None and not (on_target.label or on_target.states)
            is_there = poll.owner == on_target.owner or arrival.first <= line.first
            return line if is_there or is_one_poll else None
    return None


def is_followed_by_change(log: Log, request: Moment, group: Group) -> bool:
    """Return whether a line shows what may be a request's work, before another one can cause it.

    Only the wording of a report depends on that.
    """
    is_start = isinstance(request.line.event, events.OnlineClusterResource)
    if _is_move(log, request, group):
        kinds: list[Hashable] = [events.Stopped, events.Started, STOPPING, STARTING]
    elif is_start:
        kinds = [events.Started, STARTING]
    else:
        kinds = [events.Stopped, STOPPING, OFFLINE]
    resource = log.resource_of(request.line.event)
    members = group.members
    if resource:
        members = [resource, *(resource.providers if is_start else resource.dependents)]
    changes = (log.next(request, kind, member) for kind in kinds for member in members)
    change = min(filter(None, changes), key=by_end, default=None)
    if change is None:
        return False
    for kind in (*REQUESTS, events.FailClusterResource, events.Died):
        lines = log.lines(kind, group)
        later = (lines[index] for index in range(first_not_before(lines, request), len(lines)))
        between = takewhile(lambda line: line.first < change.first, later)
        if any(status_of(line.line) in ACCEPTED for line in between):
            return False
    # A slow start or stop may outlast the pending time, unless a poll shows that nothing happened.
    _, without_result = polled_result(log, request, group)
    return log.is_near(request, change) or not without_result
