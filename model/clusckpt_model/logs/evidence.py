"""What the lines around a moment show, before any search: how a run ends, and how long work takes.

These are conventions of ours. A start or a stop lasts at most `Log.pending_time`, unless polls of
a pending state, or a request that has not yet returned, show that it took longer.
"""

from collections.abc import Hashable, Iterator
from itertools import takewhile
from typing import Final

from clusckpt_model.logs.cluster import (
    FAILED,
    OFFLINE,
    ONLINE,
    STARTING,
    STARTS,
    STOPPING,
    Log,
    Resource,
    status_of,
)
from clusckpt_model.logs.moments import Moment, by_end, first_not_before, precedes
from clusckpt_model.names import Folded
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN

_CARRIED_OUT: Final = frozenset(
    {None, Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING, Status.ERROR_RESOURCE_FAILED}
)
"""The statuses of a request on which the cluster has worked."""


def logged_ends(log: Log, moment: Moment, resource: Resource, node: Folded) -> list[Moment]:
    """Return the first line of each kind that would end a run on a node after a moment."""
    ends = [log.next(moment, kind, resource) for kind in (events.Died, events.FailClusterResource)]
    ends += (
        log.next(moment, events.NodeCrash, node),
        log.next(moment, events.Stopped, (resource, node)),
    )
    return [end for end in ends if end and precedes(moment, end)]


def polled_ends(log: Log, moment: Moment, resource: Resource) -> list[Moment]:
    """Return the first poll of each kind that shows a resource to have failed after a moment.

    Any state but Failed could also be the result of a request, so it counts only before one.
    """
    online = _after(log, moment, ONLINE, resource)
    others = [
        _after(log, moment, OFFLINE, resource),
        online and _after(log, online, STARTING, resource),
    ]
    elsewhere = (node for node in log.nodes if moment.node and node != moment.node)
    others += (_after(log, moment, node, (resource.group, "owner")) for node in elsewhere)
    kinds = events.MoveClusterGroup, events.OfflineClusterResource
    requests = [*filter(None, (_after(log, moment, kind, resource.group) for kind in kinds))]
    ends = [end for end in others if end and all(precedes(end, request) for request in requests)]
    return [
        end for end in (_after(log, moment, FAILED, resource), *ends) if end and log.allows_failures
    ]


def shows_restart(log: Log, moment: Moment, resource: Resource) -> bool:
    """Return whether a pending poll follows one of Online, and no line can have caused a start.

    In a group without a log, only a failure explains such a poll.
    """
    online = log.last(moment, ONLINE, resource)
    causes = filter(None, (log.last(moment, STARTS, group) for group in (resource.group, None)))
    return bool(
        online
        and not resource.group.is_logging
        and all(precedes(cause, online) for cause in causes)
    )


def _lines_after(log: Log, moment: Moment, kind: Hashable, subject: Hashable) -> Iterator[Moment]:
    """Yield the lines of one kind that certainly follow a moment."""
    lines = log.lines(kind, subject)
    later = (lines[index] for index in range(first_not_before(lines, moment), len(lines)))
    return (line for line in later if precedes(moment, line))


def _after(log: Log, moment: Moment, kind: Hashable, subject: Hashable) -> Moment | None:
    return next(_lines_after(log, moment, kind, subject), None)


def may_die(log: Log, moment: Moment, resource: Resource) -> bool:
    """Return whether the lifetime that a `Started` line begins may end without a line.

    It may if a later line needs it to have ended, and no `Stopped`, `Died`, failure or crash ends
    it before that line.
    """
    ends = logged_ends(log, moment, resource, moment.node)
    restart = log.next(moment, events.Started, (resource, moment.node))
    for end in ends:
        if isinstance(end.line.event, events.Stopped) and (not restart or precedes(end, restart)):
            return False
    needs = [restart, *(log.next(moment, events.Stopped, other) for other in resource.providers)]
    needs += polled_ends(log, moment, resource)
    for other in resource.group.members:
        needs += (
            log.next(moment, events.Started, (other, n)) for n in log.nodes if n != moment.node
        )
    return any(need and not any(precedes(end, need) for end in ends) for need in needs)


def outlives_failure(log: Log, moment: Moment, resource: Resource) -> bool:
    """Return whether the application that runs at a failure logs `Stopped` soon after it."""
    stop, start = (log.next(moment, kind, resource) for kind in (events.Stopped, events.Started))
    last = log.last(moment, events.Started, resource)
    is_between = stop and precedes(moment, stop) and (not last or precedes(last, moment))
    is_logged = isinstance(moment.line.event, events.FailClusterResource)
    if not (stop and (is_between or is_logged)):
        return False  # The poll may show an earlier failure, or one after the save was due.
    # A later poll of Online shows that the failure is over, unless it lags behind a logged one.
    polls = takewhile(
        lambda poll: precedes(poll, stop), _lines_after(log, moment, ONLINE, resource)
    )
    if any(not (is_logged and log.is_near(moment, poll, log.detection_time)) for poll in polls):
        return False
    return log.is_near(moment, stop) and not (start and precedes(start, stop))


def _open_until(log: Log, moment: Moment, resource: Resource, kind: type) -> Iterator[Moment]:
    """Yield the requests on which the cluster is working at a moment.

    One that never returns shows nothing, and nor does a refused one. An error is taken as a refusal
    unless a poll of Failed follows it.
    """
    found = (log.next(moment, own, resource.group) for own in (events.MoveClusterGroup, kind))
    for request in filter(None, found):
        status = status_of(request.line)
        failures = (log.next(request, FAILED, member) for member in resource.group.members)
        has_failed = status not in {UNKNOWN, Status.ERROR_INVALID_STATE} and any(
            log.is_near(request, poll) for poll in failures
        )
        if (status in _CARRIED_OUT or has_failed) and log.is_near(moment, request, 0):
            yield request


def stop_limit(log: Log, moment: Moment, resource: Resource) -> float:
    """Return the time by which a stop that is in progress at a moment has ended."""
    poll = log.last(log.next(moment, events.Started, resource), STOPPING, resource)
    limit = max(moment.end, poll.end if poll else 0) + log.pending_time
    requests = _open_until(log, moment, resource, events.OfflineClusterResource)
    return max([limit, *(request.end for request in requests)]) + log.skew


def may_be_starting(log: Log, moment: Moment, resource: Resource, start: Moment) -> bool:
    """Return whether the start that a `Started` line ends may be in progress at a moment."""
    if log.is_near(moment, start):
        return True
    requests = _open_until(log, moment, resource, events.OnlineClusterResource)
    poll, online = (log.next(moment, state, resource) for state in (STARTING, ONLINE))
    is_polled = poll and log.is_near(moment, poll) and not (online and precedes(online, poll))
    return bool(is_polled) or any(log.is_near(request, start) for request in requests)


def asks_for_restart(log: Log, moment: Moment, resource: Resource) -> bool:
    """Return whether a request to come online is about the next `Started`, and not the last one.

    Only then does it show a death, because it can also be made for a resource that is running.
    """
    start = log.next(moment, events.Started, resource)
    return start is None or (
        precedes(moment, start) and may_be_starting(log, moment, resource, start)
    )


def may_precede_start(log: Log, moment: Moment, resource: Resource, node: Folded | None) -> bool:
    """Return whether a poll of Online may be about the next `Started`, on `node` if given."""
    start = log.next(moment, events.Started, (resource, node) if node else resource)
    others = filter(
        None, (_after(log, moment, state, resource) for state in (FAILED, OFFLINE, STARTING))
    )
    return bool(
        start and log.is_near(moment, start) and not any(precedes(poll, start) for poll in others)
    )


def may_lag_behind_start(log: Log, moment: Moment, resource: Resource) -> bool:
    """Return whether a pending poll may be about the last `Started`, and not about the next one."""
    if (last := log.last(moment, events.Started, resource)) is None:
        return False
    first, online = (log.next(last, state, resource) for state in (STARTING, ONLINE))
    if not log.is_near(last, first) or (online and precedes(online, moment)):
        return False
    start = log.next(last, events.Started, resource)
    return not (start and log.is_near(moment, start)) or bool(online and precedes(online, start))


def may_show_stop(log: Log, moment: Moment, resource: Resource, owner: Folded | None) -> bool:
    """Return whether a poll of Pending may be about the last `Stopped`, and not the next start."""
    stop, start = (
        log.last(moment, events.Stopped, resource),
        log.next(moment, events.Started, resource),
    )
    if stop is None or owner not in {None, stop.node}:
        return False
    ends = [_after(log, stop, state, resource) for state in (OFFLINE, FAILED, ONLINE)]
    end = min(
        filter(None, (*ends, log.next(stop, events.Started, resource))), key=by_end, default=None
    )
    return not (end and precedes(end, moment)) and not (end is start and log.is_near(moment, start))
