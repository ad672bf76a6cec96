"""Read what a line shows of one group, and find how long a request stays in progress."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain
from typing import Final, NamedTuple

from clusckpt.files.trace_line import has_status, has_succeeded
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.preparation.intervals import Call
from clusckpt_model.names import Folded, fold
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Observation, TraceLine

MAX_PENDING_SECONDS: Final = 180
"""How long a start or a stop may last if no line shows it: the default PendingTimeout."""

ONLINE, OFFLINE, FAILED = "Online", "Offline", "Failed"
STARTING, STOPPING, PENDING = "OnlinePending", "OfflinePending", "Pending"

Request = events.MoveClusterGroup | events.OnlineClusterResource | events.OfflineClusterResource
"""The requests that pass through states which another line can see."""

Outage = events.NodeCrash | events.RestoreClusterDatabase


class Poll(NamedTuple):
    """The owner and the state of a group, and the states of its resources, where they were seen."""

    owner: Folded | None
    label: str | None
    states: dict[Folded, str]

    def state_of(self, resource: Folded) -> str | None:
        """Return a resource's state. If the group is pending, any of its resources may be."""
        return self.states.get(resource) or (
            self.label if self.label in {ONLINE, OFFLINE, PENDING} else None
        )

    @property
    def is_pending(self) -> bool:
        """Whether something in the group is starting or stopping."""
        return not {STARTING, STOPPING, PENDING}.isdisjoint((self.label, *self.states.values()))


def polls_in(seen: Observation | None, groups: Mapping[Folded, Folded]) -> dict[Folded, Poll]:
    """Split an observation by group. `groups` has the group of each resource."""
    if seen is None or not (seen.states or seen.owners or seen.groups):
        return {}
    owners = {fold(group): fold(node) for group, node in seen.owners.items()}
    labels = {fold(group): label for group, label in seen.groups.items()}
    states: dict[Folded, dict[Folded, str]] = defaultdict(dict)
    for name, label in seen.states.items():
        states[groups.get(fold(name), fold(name))][fold(name)] = label
    return {
        group: Poll(owners.get(group), labels.get(group), states[group])
        for group in (*owners, *labels, *states)
    }


def group_of(event: events.Event, groups: Mapping[Folded, Folded]) -> Folded | None:
    """Return the group that an event is about, or None if it is about no single group."""
    return fold(getattr(event, "group", "")) or groups.get(resource_of(event))


def is_accepted(line: TraceLine) -> bool:
    """Return whether a call is known not to have been refused."""
    return line.returned != UNKNOWN and has_succeeded(line)


def is_pending(line: TraceLine) -> bool:
    """Return whether a call returned before its work was done."""
    return has_status(line, Status.ERROR_IO_PENDING)


def prolonged_calls(
    calls: Sequence[Call], groups: Mapping[Folded, Folded]
) -> Iterator[tuple[Call, Folded, Call]]:
    """Yield each call whose work goes on after it, with a group and the poll that shows it done.

    Those are failures, requests that returned 997, and requests after which a poll shows a pending
    state. Whoever reads the registry has waited for the work, unless a poll then shows otherwise.
    The calls must be in the order of their times.
    """
    waiting: dict[Folded, list[_Work]] = defaultdict(list)
    started: list[tuple[Folded, _Work]] = []
    for position, call in enumerate(calls):
        event = call.line.event
        if isinstance(event, Request | Outage | events.FailClusterResource):
            own = group_of(event, groups)
            concerned = [own] if own else sorted({*groups.values()})
            for group in concerned if is_accepted(call.line) else ():
                # The crash of another node does not end a group's work.
                going_on = [] if own else [work for work in waiting[group] if not work.is_done]
                waiting[group] = [*going_on[:1], _Work(call, position)]
                started.append((group, waiting[group][-1]))
        if call.line.observed and call.line.observed.registry and not event.traits.is_write:
            for work in chain(*waiting.values()):
                work.read = work.read or call
        for group, poll in polls_in(call.line.observed, groups).items():
            for work in waiting[group]:
                work.add(poll, call, position)
    for group, work in started:
        if work.is_done and work.is_slow and work.last.end > work.call.end and work.has_others:
            yield work.call, group, work.last


class _Work:
    """The polls of one group after a call. `last` is the latest one that showed something new."""

    def __init__(self, call: Call, position: int) -> None:
        self.call = self.last = call
        self.read: Call | None = None
        self.is_slow = is_pending(call.line) or not isinstance(call.line.event, Request)
        self.is_done = self.has_others = False
        self._position, self._known, self._busy_at = position, Poll(None, None, {}), call.end

    def add(self, poll: Poll, call: Call, position: int) -> None:
        old, event = self._known, self.call.line.event
        known = Poll(poll.owner or old.owner, poll.label or old.label, old.states | poll.states)
        if poll.is_pending:
            self.is_slow, self._busy_at = self.is_slow or call.end > self.call.end, call.end
        if call.begin > self._busy_at + MAX_PENDING_SECONDS or (known == old and self.is_done):
            return
        self._known, self.last = known, self.read or call
        self.has_others = position > self._position + 1 or self.call.line.done is not None
        wanted = OFFLINE if isinstance(event, events.OfflineClusterResource) else ONLINE
        self.is_done = not known.is_pending and wanted in {known.label, *known.states.values()}
        if isinstance(event, events.MoveClusterGroup) and event.node:
            self.is_done &= known.owner in {None, fold(event.node)}
        self.read = self.read if self.is_done else None
