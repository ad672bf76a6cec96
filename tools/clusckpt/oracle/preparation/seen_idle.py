"""Find the nodes on which a trace shows an alternative to be idle, although it could run there.

The address of another site is idle even if every node is its possible owner. A line shows that if
the alternative is offline, or fails to start, while a resource that depends on it is online.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import accumulate
from operator import attrgetter
from typing import Final

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import call_failed, may_be_pending, resource_of
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import FAILED, OFFLINE, ONLINE, PARTLY_ONLINE
from clusckpt_model.logs.moments import orders_by_time
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups, reachable
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

_Owners = frozenset[Folded]
"""The nodes that may own a group."""

_FAILURES: Final = events.FailClusterResource, events.NodeCrash


class _BusyTimes:
    """The times at which some calls are in progress."""

    def __init__(self, calls: Iterable[TraceLine], skew: float) -> None:
        spans = sorted(map(_span, calls))
        self._begins = [begin - skew for begin, _ in spans]
        self._latest_ends = [*accumulate((end + skew for _, end in spans), max)]

    def overlaps(self, line: TraceLine) -> bool:
        """Return whether a line may have come within one of the calls."""
        begin, end = _span(line)
        count = bisect_right(self._begins, end)
        return count > 0 and self._latest_ends[count - 1] >= begin


class SeenIdle:
    """Follows the owners and the states that the lines of a trace give."""

    def __init__(self, header: Header) -> None:
        """Take a header that still has its dependency sets."""
        self._start = state = initial_state(header)
        self._skew = header.skew or 0
        self._groups = {name: resource.group for name, resource in state.resources.items()}
        self._needs: dict[Folded, set[Folded]] = {}  # the alternatives of each other resource
        for group in place_groups(header.cluster).values():
            for name in group.members.keys() - group.optional if group.optional else ():
                self._needs[name] = reachable([name], group.providers) & group.optional
        # By alternative: where it was seen stopped, and where it was certainly seen online.
        self._sightings = defaultdict[Folded, set[_Owners]](set)
        self._works_on = defaultdict[Folded, set[Folded]](set)
        # The sightings since the last move that a later poll can still withdraw.
        self._recent = defaultdict[Folded, set[_Owners]](set)
        self._owners = {name: frozenset({group.owner}) for name, group in state.groups.items()}
        self._online: set[Folded] = set()
        self._waiting: list[TraceLine] = []  # the latest lines with a time, not yet followed
        self._is_timed = False

    def read(self, line: TraceLine) -> None:
        """Take the next line of the file."""
        self._is_timed |= orders_by_time(line)
        seen = line.observed or Observation()
        if line.at is None:
            self._follow_waiting()
            self._follow(line, seen)
        elif seen.states or seen.owners or seen.groups or _is_call(line):
            self._waiting.append(line)

    def sightings(self) -> Iterator[tuple[Folded, _Owners]]:
        """Yield each idle alternative, with the nodes that may have owned it then."""
        self._follow_waiting()
        found = {
            (name, owners if len(owners) == 1 else owners - self._works_on[name] or owners)
            for name in {*self._sightings, *self._recent}
            for owners in self._sightings[name] | self._recent[name]
        }
        # A smaller set of owners first, because it makes a larger one that contains it needless.
        yield from sorted(found, key=lambda pair: (len(pair[1]), pair[0], sorted(pair[1])))

    def _follow_waiting(self) -> None:
        """Follow a timed log by its times: it can be concatenated, or log a call at its return."""
        lines = self._waiting
        self._waiting = []
        calls = defaultdict[Folded, list[TraceLine]](list)
        if self._is_timed:
            lines.sort(key=attrgetter("at"))
            for line in filter(_is_call, lines):
                for group in self._groups_of(line.event):
                    calls[group].append(line)
        times = {group: _BusyTimes(own, self._skew) for group, own in calls.items()}
        for line in lines:
            seen = line.observed or Observation()
            if isinstance(line.event, events.Observe):
                busy = {group for group, own in times.items() if own.overlaps(line)}
                seen = self._without_busy_groups(seen, busy)
            self._follow(line, seen)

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

    def _follow(self, line: TraceLine, seen: Observation) -> None:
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
                sightings[name].add(self._owners[self._groups[name]])

    def _dependents(self, alternative: Folded, names: Iterable[Folded]) -> set[Folded]:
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
        if call_failed(line):
            if isinstance(event, events.MoveClusterGroup):  # It may have taken place nevertheless.
                self._owners[groups[0]] = frozenset(self._start.nodes)
            return
        if isinstance(event, events.NodeCrash):
            groups = [group for group in groups if node in self._owners[group]]
        is_finished = not may_be_pending(line)
        if isinstance(event, events.OnlineClusterResource):
            self._online |= {resource_of(event)} if is_finished else set()
        elif not (isinstance(event, events.MoveClusterGroup) and is_finished):
            self._online = {own for own in self._online if self._groups.get(own) not in groups}
        if self._named_group(event) and node and is_finished and has_succeeded(line):
            self._move(groups, frozenset({node}))
        elif event.traits.can_change("owners") or isinstance(event, _FAILURES):
            self._move(groups, frozenset(self._start.nodes))

    def _move(self, groups: list[Folded], owners: _Owners) -> None:
        self._owners |= dict.fromkeys(groups, owners)
        for name in [name for name in self._recent if self._groups[name] in groups]:
            self._sightings[name] |= self._recent.pop(name)

    def _follow_poll(self, seen: Observation) -> None:
        for group, node in seen.owners.items():
            self._owners[fold(group)] = frozenset({fold(node)})
        for group, state in seen.groups.items():
            if state not in {ONLINE, PARTLY_ONLINE}:
                self._online -= {name for name in self._needs if self._groups[name] == fold(group)}
        for given, state in seen.states.items():
            name = fold(given)
            (self._online.add if state == ONLINE else self._online.discard)(name)
            if state == ONLINE and name in self._groups:
                owners = self._owners[self._groups[name]]
                self._works_on[name] |= owners if len(owners) == 1 else set()
                # It came online by itself, so it was on its way there when it was seen offline.
                self._recent[name] -= {old for old in self._recent[name] if owners <= old}


def _is_call(line: TraceLine) -> bool:
    return line.event.traits.can_change("states", "owners")


def _stopped(seen: Observation) -> set[Folded]:
    return {fold(name) for name, state in seen.states.items() if state in {OFFLINE, FAILED}}


def _span(line: TraceLine) -> tuple[float, float]:
    begin = line.at or 0
    return begin, line.done or begin
