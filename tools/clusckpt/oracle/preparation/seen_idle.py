"""Find the nodes on which a trace shows an alternative to be idle, although it could run there.

The address of another site is idle even if every node is its possible owner. A line shows that if
the alternative is offline, or fails to start, while a resource that depends on it is online.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from copy import deepcopy
from functools import partial
from itertools import accumulate
from operator import attrgetter
from typing import Final

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import call_failed, may_be_pending, resource_of
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import FAILED, OFFLINE, ONLINE, PARTLY_ONLINE
from clusckpt_model.logs.moments import (
    Moment,
    by_end,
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

_FAILURES: Final = events.FailClusterResource, events.NodeCrash

_MAX_WAITING: Final = 64
"""Limit on the lines that are followed again for each verdict of a test that is still running."""

_TIMED: Final = TraceLine(0, events.Observe(), done=0)
"""A line that shows nothing, and makes a part of a timed log count as timed."""


class SeenIdle:
    """Takes the lines of a trace in file order, and follows them in the order of their times."""

    def __init__(self, header: Header) -> None:
        """Take a header that still has its dependency sets."""
        self._header = header
        self._follower = _Follower(header)
        self._waiting: list[TraceLine] = []  # the latest lines with a time, not yet followed
        self._is_timed = False

    def read(self, line: TraceLine) -> None:
        """Take the next line. Logs can be concatenated, and a call can be logged at its return."""
        self._is_timed |= orders_by_time(line)
        seen = line.observed or Observation()
        if line.at is None:
            self._follow_waiting()
            self._follower.follow(line, seen)
        elif seen.states or seen.owners or seen.groups or _is_call(line):
            self._waiting.append(line)

    def sightings(self) -> list[tuple[Folded, _Owners]]:
        """Return each idle alternative, with the nodes that may have owned it then."""
        if len(self._waiting) > _MAX_WAITING:
            self._follow_waiting()
        follower = deepcopy(self._follower)  # A later line may yet come before the waiting ones.
        follower.follow_all(self._moments())
        return follower.sightings()

    def _follow_waiting(self) -> None:
        if self._waiting:
            self._follower.follow_all(self._moments())
            self._waiting = []

    def _moments(self) -> list[Moment]:
        return moments_of(self._header, [_TIMED] * self._is_timed + self._waiting)


class _Calls:
    """The calls for one group, which a poll may overlap."""

    def __init__(self, moments: Iterable[Moment]) -> None:
        self._moments = sorted(moments, key=by_end)
        # For each index, the call from there on that begins first. A long one may end much later.
        backwards = accumulate(reversed(self._moments), partial(min, key=attrgetter("early")))
        self._earliest = [*backwards][::-1]

    def overlap(self, poll: Moment) -> bool:
        """Return whether a poll may have come within one of the calls."""
        index = first_not_before(self._moments, poll)
        calls = (*self._moments[index : index + 1], *self._earliest[index : index + 1])
        return any(not (precedes(poll, call) or precedes(call, poll)) for call in calls)


class _Follower:
    """The owners and the states that the lines have shown so far."""

    def __init__(self, header: Header) -> None:
        state = initial_state(header)
        self._nodes = frozenset(state.nodes)
        self._groups = {name: resource.group for name, resource in state.resources.items()}
        self._needs: dict[Folded, set[Folded]] = {}  # what each resource but an alternative needs
        self._alternatives: set[Folded] = set()
        for group in place_groups(header.cluster).values():
            self._alternatives |= group.optional
            for name in group.members.keys() - group.optional if group.optional else ():
                self._needs[name] = {name, *reachable([name], group.providers)}
        self._owners = {name: frozenset({group.owner}) for name, group in state.groups.items()}
        self._uncertain: set[Folded] = set()  # the groups whose owner no line has shown yet
        self._leaving: dict[Folded, _Owners] = {}  # what a poll may still show during a move
        self._online: set[Folded] = set()
        # By alternative, with a certain owner: where it was seen stopped, and where online.
        self._sightings = defaultdict[Folded, set[_Owners]](set)
        self._works_on = defaultdict[Folded, set[Folded]](set)
        # The sightings since the last move that a later poll can still withdraw.
        self._recent = defaultdict[Folded, set[_Owners]](set)
        # With an uncertain owner: each alternative that was seen since the last move, with whether
        # it was online. The next poll of the owner says where that was.
        self._unplaced: set[tuple[Folded, bool]] = set()
        self._possible = defaultdict[Folded, set[_Owners]](set)

    def sightings(self) -> list[tuple[Folded, _Owners]]:
        """Return the sightings, those with fewer owners first. This ends the log."""
        for group, owners in self._owners.items():
            self._place(group, owners)
        found = {
            (name, owners)
            for name in {*self._sightings, *self._recent}
            for owners in self._sightings[name] | self._recent[name]
        }
        found.update(
            (name, owners - self._works_on[name])
            for name, possible in self._possible.items()
            for owners in possible
        )
        return sorted(found, key=lambda pair: (len(pair[1]), pair[0], sorted(pair[1])))

    def follow_all(self, moments: Sequence[Moment]) -> None:
        """Follow some lines in a possible order."""
        by_group = defaultdict[Folded, list[Moment]](list)
        for moment in moments:
            for group in self._groups_of(moment.line.event) if _is_call(moment.line) else ():
                by_group[group].append(moment)
        calls = {group: _Calls(own) for group, own in by_group.items()}
        for moment in sorted(moments, key=by_end):
            seen = moment.line.observed or Observation()
            if isinstance(moment.line.event, events.Observe):
                busy = {group for group, own in calls.items() if own.overlap(moment)}
                seen = self._without_busy_groups(seen, busy)
            self.follow(moment.line, seen)

    def _without_busy_groups(self, seen: Observation, busy: set[Folded]) -> Observation:
        """Within a call, the owner is uncertain, and an alternative that works is offline too.

        Such a poll counts only if it shows the owner, the alternative and its dependent at once.
        """
        states = {fold(name): state for name, state in seen.states.items()}
        online = {name for name, state in states.items() if state == ONLINE}
        for group, node in seen.owners.items():
            if fold(group) in busy:
                for name in _stopped(seen):
                    if self._groups.get(name) == fold(group) and self._dependents(name, online):
                        self._sightings[name].add(frozenset({fold(node)}))
        return Observation(
            {name: state for name, state in states.items() if self._groups.get(name) not in busy},
            {group: node for group, node in seen.owners.items() if fold(group) not in busy},
            groups={name: state for name, state in seen.groups.items() if fold(name) not in busy},
        )

    def follow(self, line: TraceLine, seen: Observation) -> None:
        """Record each alternative that a line shows as stopped while a dependent is online."""
        if _is_call(line):
            self._follow_call(line)
        self._follow_poll(seen)
        stopped = _stopped(seen)
        if isinstance(line.event, events.OnlineClusterResource) and call_failed(line):
            stopped.add(resource_of(line.event))
        shown = {*map(fold, seen.states)}
        for name in stopped:
            if dependents := self._dependents(name, self._online):
                is_alone = isinstance(line.event, events.Observe) and dependents.isdisjoint(shown)
                sightings = self._recent if is_alone else self._sightings
                # During a move, a dependent that an earlier line has shown may have stopped since.
                if owner := self._certain_owner(name, Observation() if is_alone else seen):
                    sightings[name].add(owner)
                else:
                    self._unplaced.discard((name, True))  # That was on the earlier owner.
                    self._unplaced.add((name, False))

    def _certain_owner(self, name: Folded, seen: Observation) -> _Owners | None:
        """Return where a line shows a resource, if the line itself or the earlier ones say so."""
        group = self._groups[name]
        polled = frozenset(fold(node) for own, node in seen.owners.items() if fold(own) == group)
        return polled or (None if group in self._uncertain else self._owners[group])

    def _dependents(self, alternative: Folded, names: Iterable[Folded]) -> set[Folded]:
        if alternative not in self._alternatives:
            return set()
        return {name for name in names if alternative in self._needs.get(name, ())}

    def _named_group(self, event: events.Event) -> Folded | None:
        return fold(getattr(event, "group", "")) or self._groups.get(resource_of(event))

    def _groups_of(self, event: events.Event) -> list[Folded]:
        named = self._named_group(event)
        return [named] if named else [*self._owners]

    def _follow_call(self, line: TraceLine) -> None:
        event = line.event
        node = fold(getattr(event, "node", None) or "")
        groups = self._groups_of(event)
        is_move = isinstance(event, events.MoveClusterGroup)
        if call_failed(line):
            if is_move:  # A poll of the owner may yet show that it took place.
                self._uncertain.update(groups)
            return
        if isinstance(event, events.NodeCrash):
            groups = [group for group in groups if node in self._owners[group]]
        is_finished = not may_be_pending(line)
        name = resource_of(event)
        if isinstance(event, events.OnlineClusterResource):
            self._online |= {name} if is_finished else set()
        elif isinstance(event, events.OfflineClusterResource):
            self._online = {own for own in self._online if name not in self._needs.get(own, ())}
        elif not (is_move and is_finished):
            self._online = {own for own in self._online if self._groups.get(own) not in groups}
        if self._named_group(event) and node:
            is_certain = is_finished and has_succeeded(line)
            owners = frozenset({node, *(() if is_certain else self._owners[groups[0]])})
            self._move(groups, owners, is_certain=is_certain)
        elif event.traits.can_change("owners") or isinstance(event, _FAILURES):
            down = {node} if isinstance(event, events.NodeCrash) else set()
            self._move(groups, self._nodes - down, is_certain=False)

    def _move(self, groups: list[Folded], owners: _Owners, *, is_certain: bool) -> None:
        for group in groups:
            self._place(group, self._owners[group])
            self._leaving[group] = frozenset() if is_certain else self._owners[group]
            self._owners[group] = owners
            (self._uncertain.discard if is_certain else self._uncertain.add)(group)
        for name in [name for name in self._recent if self._groups[name] in groups]:
            self._sightings[name] |= self._recent.pop(name)

    def _place(self, group: Folded, owners: _Owners) -> None:
        """Take the nodes on which a group may have been while its owner was uncertain."""
        placed = {pair for pair in self._unplaced if self._groups[pair[0]] == group}
        self._unplaced -= placed
        for name, is_online in placed:
            if not is_online:
                self._possible[name].add(owners)
            elif len(owners) == 1:
                self._works_on[name] |= owners

    def _follow_poll(self, seen: Observation) -> None:
        for group, node in seen.owners.items():
            self._follow_owner(fold(group), frozenset({fold(node)}))
        for group, state in seen.groups.items():
            if state not in {ONLINE, PARTLY_ONLINE}:
                self._online -= {name for name in self._needs if self._groups[name] == fold(group)}
        for given, state in seen.states.items():
            name = fold(given)
            (self._online.add if state == ONLINE else self._online.discard)(name)
            if state == ONLINE and name in self._alternatives:
                self._follow_online(name, self._certain_owner(name, seen))

    def _follow_owner(self, group: Folded, owner: _Owners) -> None:
        """A poll of the earlier owner does not show where an unfinished move will end."""
        if owner == self._leaving.get(group):
            return
        self._leaving.pop(group, None)
        self._owners[group] = owner
        self._place(group, owner)
        self._uncertain.discard(group)

    def _follow_online(self, alternative: Folded, owner: _Owners | None) -> None:
        """One that comes online by itself was on its way there when it was seen offline."""
        if owner:
            self._works_on[alternative] |= owner
            self._recent[alternative].discard(owner)
        else:
            self._unplaced.discard((alternative, False))
            self._unplaced.add((alternative, True))


def _is_call(line: TraceLine) -> bool:
    return line.event.traits.can_change("states", "owners")


def _stopped(seen: Observation) -> set[Folded]:
    return {fold(name) for name, state in seen.states.items() if state in {OFFLINE, FAILED}}
