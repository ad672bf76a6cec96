"""Find the nodes on which a trace shows an alternative to be idle, although it could run there.

The address of another site is idle even if every node is its possible owner. A line shows that if
the alternative is offline, or fails to start, while a resource that depends on it is online.

A line that has the alternative, the dependent and the owner is certain. For other lines, `_Group`
infers the rest. One node too many can make a verdict undecided. One too few leaves the model's
verdict, which may be wrong.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from itertools import product
from typing import Final

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import call_failed, may_be_pending, resource_of
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import FAILED, OFFLINE, ONLINE, PARTLY_ONLINE
from clusckpt_model.logs.moments import (
    Moment,
    by_end,
    earliest_from,
    first_not_before,
    moments_of,
    orders_by_time,
    precedes,
)
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups, reachable
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_Owners = frozenset[Folded]
"""The nodes that may own a group."""

_Sighting = tuple[Folded, _Owners]
"""An idle alternative, and the nodes that may have owned it then."""

_MAX_WAITING: Final = 64
"""Limit on the lines that are followed again for each verdict of a test that is still running."""

_TIMED: Final = TraceLine(0, events.Observe(), done=0)
"""A line that shows nothing, and makes a part of a timed log count as timed."""


@dataclass
class _Poll:
    """What one line shows of one group."""

    states: dict[Folded, str] = field(default_factory=dict)
    owner: Folded | None = None
    is_group_stopped: bool = False


@dataclass
class _Group:
    """Follows the calls and the polls of one group that has alternatives.

    Attributes:
        needs: for each member, that member and all that it depends on.
        owners: where the group is, or is going.
        leaving: the owners at a call that may be unfinished. A poll can still show the time before.
        online: the members that were last seen online, or started.
        unplaced: the alternatives that were seen idle since the last call or poll of the owner.
        certain: the sightings that one line has shown in full.
        inferred: the sightings that count only for nodes outside `works_on`.
        works_on: each alternative with a node on which it was seen online.
    """

    nodes: _Owners
    alternatives: Collection[Folded]
    needs: dict[Folded, set[Folded]]
    owners: _Owners
    leaving: _Owners = frozenset()
    online: set[Folded] = field(default_factory=set)
    unplaced: set[Folded] = field(default_factory=set)
    certain: set[_Sighting] = field(default_factory=set)
    inferred: set[_Sighting] = field(default_factory=set)
    works_on: set[tuple[Folded, Folded]] = field(default_factory=set)

    def sightings(self) -> Iterator[_Sighting]:
        """End the log, and yield what it has shown."""
        self._place(self.owners)
        yield from self.certain
        for name, owners in self.inferred:
            yield name, frozenset(node for node in owners if (name, node) not in self.works_on)

    def follow_call(self, line: TraceLine) -> None:
        """Follow a call that can change the states or the owner of the group."""
        event = line.event
        if isinstance(event, events.NodeCrash) and fold(event.node) not in self.owners:
            return
        self._place(self.owners)
        if call_failed(line):
            if isinstance(event, events.MoveClusterGroup):  # It may have taken place all the same.
                self.leaving = self.owners
            return
        is_failure = isinstance(event, events.FailClusterResource | events.NodeCrash)
        is_finished = not may_be_pending(line)
        self._follow_states(event, is_finished=is_finished)
        if is_finished and not is_failure:
            self.leaving = frozenset()
        elif not isinstance(event, events.OnlineClusterResource):
            self.leaving = self.owners
        node = fold(getattr(event, "node", None) or "")
        if is_failure:
            self.owners = self.nodes - {node}
        elif event.traits.can_change("owners") or isinstance(event, events.RestoreClusterDatabase):
            targets = frozenset({node}) if node else self._other_nodes()
            self.owners = targets if has_succeeded(line) else targets | self.owners

    def _other_nodes(self) -> _Owners:
        return self.nodes - self.owners if len(self.owners) == 1 else self.nodes

    def _follow_states(self, event: events.Event, *, is_finished: bool) -> None:
        name = resource_of(event)
        if isinstance(event, events.OnlineClusterResource):
            if is_finished:
                self.online.add(name)
        elif isinstance(event, events.OfflineClusterResource):
            self.online = {own for own in self.online if name not in self.needs.get(own, ())}
        elif not (is_finished and isinstance(event, events.MoveClusterGroup)):
            self.online.clear()

    def follow_poll(self, poll: _Poll, *, is_within_call: bool) -> None:
        """Follow a poll. Within a call, only what it shows by itself counts."""
        online = {name for name, state in poll.states.items() if state == ONLINE}
        stopped = {name for name, state in poll.states.items() if state in {OFFLINE, FAILED}}
        working = online.intersection(self.alternatives)
        if poll.owner:
            idle = stopped & self._needed_by(online)
            self.certain.update((name, frozenset({poll.owner})) for name in idle)
            self.works_on.update((name, poll.owner) for name in working)
        if is_within_call:
            return
        if poll.owner:
            self._follow_owner(poll.owner)
        self.online -= self.needs.keys() if poll.is_group_stopped else poll.states.keys()
        self.online |= online
        self.unplaced |= stopped & self._needed_by(self.online)
        self.unplaced -= working  # It was on its way online, or on the earlier owner.
        if poll.owner:
            self._place(frozenset({poll.owner}))
        elif len(self.owners) == 1 and not self.leaving:
            self.works_on.update(product(working, self.owners))

    def _needed_by(self, names: set[Folded]) -> set[Folded]:
        needed = (self.needs.get(name, ()) for name in names)
        return set[Folded]().union(*needed).intersection(self.alternatives)

    def _follow_owner(self, owner: Folded) -> None:
        polled = frozenset({owner})
        self._place(polled)
        if owner in self.leaving:  # The group may still leave.
            self.owners |= polled
            return
        if owner not in self.owners:
            self.online.clear()
        self.owners = polled
        self.leaving = frozenset()

    def _place(self, owners: _Owners) -> None:
        """Take the nodes on which the alternatives in `unplaced` were seen."""
        self.inferred.update((name, owners) for name in self.unplaced)
        self.unplaced.clear()


class _Calls:
    """The calls for one group, which a poll may overlap."""

    def __init__(self, moments: Sequence[Moment]) -> None:
        """Take moments that are sorted `by_end`."""
        self._moments = moments
        self._earliest = earliest_from(moments)

    def overlap(self, poll: Moment) -> bool:
        """Return whether a poll may have come within one of the calls."""
        index = first_not_before(self._moments, poll)
        calls = (*self._moments[index : index + 1], *self._earliest[index : index + 1])
        return any(not (precedes(poll, call) or precedes(call, poll)) for call in calls)


class SeenIdle:
    """Takes the lines of a trace in file order, and follows them in the order of their times."""

    def __init__(self, header: Header) -> None:
        """Take a header that still has its dependency sets."""
        self._header = header
        state = initial_state(header)
        self._group_of = {name: resource.group for name, resource in state.resources.items()}
        self._groups: dict[Folded, _Group] = {}
        for name, group in place_groups(header.cluster).items():
            if group.optional:
                needs = {own: {own, *reachable([own], group.providers)} for own in group.members}
                owners = frozenset({state.groups[name].owner})
                self._groups[name] = _Group(frozenset(state.nodes), group.optional, needs, owners)
        self._waiting: list[TraceLine] = []  # the latest lines with a time, not yet followed
        self._is_timed = False

    def read(self, line: TraceLine) -> None:
        """Take the next line. Logs can be concatenated, and a call can be logged at its return."""
        self._is_timed |= orders_by_time(line)
        seen = line.observed or Observation()
        if line.at is None:
            self._follow_waiting()
            self._follow(self._groups, line, busy=())
        elif seen.states or seen.owners or seen.groups or self._called_groups(line):
            self._waiting.append(line)

    def sightings(self) -> list[_Sighting]:
        """Return what the lines so far have shown, the sightings with fewer owners first."""
        if len(self._waiting) > _MAX_WAITING:
            self._follow_waiting()
        groups = deepcopy(self._groups)  # A later line may yet come before the waiting ones.
        self._follow_by_time(groups)
        found = {sighting for group in groups.values() for sighting in group.sightings()}
        return sorted(found, key=lambda pair: (len(pair[1]), pair[0], sorted(pair[1])))

    def _follow_waiting(self) -> None:
        if self._waiting:
            self._follow_by_time(self._groups)
            self._waiting = []

    def _follow_by_time(self, groups: dict[Folded, _Group]) -> None:
        moments = moments_of(self._header, [_TIMED] * self._is_timed + self._waiting)
        moments.sort(key=by_end)
        by_group = defaultdict[tuple[Folded, bool], list[Moment]](list)
        for moment in moments:
            for name in self._called_groups(moment.line):
                by_group[name, isinstance(moment.line.event, events.NodeCrash)].append(moment)
        calls = {key: _Calls(own) for key, own in by_group.items()}
        for moment in moments:
            line = moment.line
            busy = set[Folded]()
            if isinstance(line.event, events.Observe) and line.observed:
                # A crash is logged with a long time span, which often includes the polls after it.
                with_owner = {*map(fold, line.observed.owners)}
                busy.update(
                    name
                    for (name, is_crash), own in calls.items()
                    if not (is_crash and name in with_owner) and own.overlap(moment)
                )
            self._follow(groups, line, busy)

    def _follow(
        self, groups: dict[Folded, _Group], line: TraceLine, busy: Collection[Folded]
    ) -> None:
        for name in self._called_groups(line):
            groups[name].follow_call(line)
        for polled, poll in self._polls(line).items():
            if polled in groups:
                groups[polled].follow_poll(poll, is_within_call=polled in busy)

    def _called_groups(self, line: TraceLine) -> list[Folded]:
        """Return the groups with alternatives whose states or owner a line's call can change."""
        event = line.event
        if not event.traits.can_change("states", "owners"):
            return []
        named = fold(getattr(event, "group", "")) or self._group_of.get(resource_of(event))
        return [name for name in ([named] if named else self._groups) if name in self._groups]

    def _polls(self, line: TraceLine) -> dict[Folded | None, _Poll]:
        """Return what a line shows, by group. A failed start counts as a poll of its resource."""
        seen = line.observed or Observation()
        states = {fold(name): state for name, state in seen.states.items()}
        if isinstance(line.event, events.OnlineClusterResource) and call_failed(line):
            states.setdefault(resource_of(line.event), FAILED)
        polls = defaultdict[Folded | None, _Poll](_Poll)
        for name, state in states.items():
            polls[self._group_of.get(name)].states[name] = state
        for group, node in seen.owners.items():
            polls[fold(group)].owner = fold(node)
        for group, state in seen.groups.items():
            polls[fold(group)].is_group_stopped = state not in {ONLINE, PARTLY_ONLINE}
        return polls
