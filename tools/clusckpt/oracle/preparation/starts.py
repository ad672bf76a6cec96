"""Find how long before its `Started` line a resource may have begun to start.

The tree is restored somewhere in that interval, so a write inside it may survive. That must not
excuse an offline change. The interval therefore includes a write only for one of three reasons:

- the write overlaps the `Started` line itself;
- an earlier line shows the resource as starting;
- another resource that covers the key is running on the node.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from typing import Final, NamedTuple

from clusckpt.oracle.preparation.intervals import ROUNDING, Call, begin_of
from clusckpt.oracle.preparation.lifetimes import Lifetime, Lifetimes, start_time
from clusckpt.oracle.preparation.polls import (
    MAX_PENDING_SECONDS,
    ONLINE,
    PENDING,
    STARTING,
    STOPPING,
    Poll,
)
from clusckpt_model.names import fold
from clusckpt_spec.formats import events

SIMULTANEOUS_SECONDS: Final = 1
"""Instances whose `Started` lines are closer than this may have been restored in either order."""

_MAX_WRITERS: Final = 64
"""A write that overlaps a start is among so many that began last."""


class SlowStart(NamedTuple):
    """Times before a `Started` line, on its clock.

    Attributes:
        moved: when the group most likely arrived on the node.
        earliest, likely: when the resource became online pending.
        is_polled: whether a line shows the group on its way.
    """

    moved: float
    earliest: float
    likely: float
    is_polled: bool


def slow_start(log: Lifetimes, lifetime: Lifetime, free_at: float) -> SlowStart | None:
    """Return the times of a start, or None if nothing can tell it from a single step.

    `free_at` is when the group's earlier lifetimes had ended, as far as they had to.
    """
    start, name, node = lifetime.start, lifetime.resource, fold(lifetime.node)
    joins = log.joins[node]
    count = bisect_left(joins, start.begin, key=begin_of)
    free_at = max([free_at, *(join.middle for join in joins[max(count - 1, 0) : count])])
    polls = log.polls_between(log.groups[name], free_at, start.end)
    polls = [(call, poll) for call, poll in polls if call is not start]
    moved, waiting, begun = _read_polls(lifetime, polls)
    requests = [
        c for c in lifetime.causes if isinstance(c.line.event, events.OnlineClusterResource)
    ]
    skew = log.margin - ROUNDING
    shown = min([start.begin, *(call.begin - skew for call in (*begun, *requests))])
    earliest = min(shown, max(_limits(log, lifetime))) if log.sharers(name) else shown
    earliest = max([earliest - 4 * ROUNDING, free_at - skew, *(c.begin - skew for c in waiting)])
    writes, has_writes = log.writes[name, node], False
    first = max(0, bisect_left(writes, earliest, key=begin_of) - _MAX_WRITERS)
    for write in writes[first : bisect_right(writes, start.end, key=begin_of)]:
        end = write.begin if write.is_open else write.end
        if end > shown or (end > earliest and log.may_be_of_another(write, lifetime)):
            has_writes |= not log.is_before(start, write)
        else:
            earliest = max(earliest, end + ROUNDING / 2)
    is_early = any(request.end < start.begin for request in requests)
    if not (polls or has_writes or is_early or log.sharers(name)):
        return None
    arrived = max([free_at, *(call.middle for call in moved)]) + 3 * ROUNDING
    likely = max([earliest, arrived, *(call.middle + 3 * ROUNDING for call in waiting)])
    likely = min(
        likely if log.sharers(name) else max(likely, min(shown + skew, start.begin) - 4 * ROUNDING),
        start.end,
    )
    has_arrived = any(poll.owner == node for _, poll in polls) or bool(log.providers(name))
    arrived = min(arrived, likely) if polls and has_arrived else likely
    return SlowStart(arrived, min(earliest, start.begin), likely, bool(polls))


def _read_polls(
    lifetime: Lifetime, polls: list[tuple[Call, Poll]]
) -> tuple[list[Call], list[Call], list[Call]]:
    """Return the polls from before the move, from before the start, and from during the start."""
    node, old = fold(lifetime.node), lifetime.previous
    moved, waiting, begun = list[Call](), list[Call](), list[Call]()
    # Until the previous lifetime is over, Online and Pending may describe that one.
    is_over = old is None or bool(lifetime.outage)
    for call, poll in polls:
        label, is_elsewhere = poll.state_of(lifetime.resource), poll.owner not in {None, node}
        is_over |= label not in {None, ONLINE, STOPPING, PENDING}
        is_over |= bool(old and poll.owner and poll.owner != fold(old.node))
        if is_over and not is_elsewhere and label in {STARTING, ONLINE, PENDING}:
            begun.append(call)
        elif label or poll.label or is_elsewhere:
            waiting.append(call)
            begun.clear()
            moved += [call] if is_elsewhere or not is_over else []
    return moved, waiting, begun


def _limits(log: Lifetimes, lifetime: Lifetime) -> Iterator[float]:
    """Yield times before which the restore of a shared key cannot be.

    A restore that another instance's restore overwrites leaves no trace. To assume one freely would
    excuse a start without a restore.
    """
    start = lifetime.start
    yield start.begin - MAX_PENDING_SECONDS
    causes = [*filter(None, (*lifetime.causes, lifetime.outage))]
    yield from (cause.begin - log.margin for cause in causes)
    for name in () if causes else log.sharers(lifetime.resource):
        others = log.of_resource[name]
        count = bisect_right(others, start.begin - SIMULTANEOUS_SECONDS, key=start_time)
        for other in others[max(count - 2, 0) : count]:
            if fold(other.node) == fold(lifetime.node):
                yield other.start.end + 5 * ROUNDING
