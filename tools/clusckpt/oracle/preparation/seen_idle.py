"""Find the nodes on which a trace shows an alternative to be idle, although it could run there.

The address of another site is idle even if every node is its possible owner. A line shows that if
the alternative is offline, or fails to start, while a resource that depends on it is online.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import call_failed, may_be_pending, resource_of
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import FAILED, OFFLINE, ONLINE, PARTLY_ONLINE
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups, reachable
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class _Sighting(NamedTuple):
    """A stopped alternative, with the nodes that may have owned it.

    `times` are those of a poll that shows no dependent, and so may have come within a request.
    """

    name: Folded
    owners: frozenset[Folded]
    times: tuple[float, float] | None = None


class SeenIdle:
    """Follows the owners and the states that the lines of a trace give, in the order of times."""

    def __init__(self, header: Header) -> None:
        """Take a header that still has its dependency sets."""
        self._start = state = initial_state(header)
        self._skew = header.skew or 0
        self._groups = {name: resource.group for name, resource in state.resources.items()}
        self._needs: dict[Folded, set[Folded]] = {}  # the alternatives of each other resource
        for group in place_groups(header.cluster).values():
            for name in group.members.keys() - group.optional if group.optional else ():
                self._needs[name] = reachable([name], group.providers) & group.optional
        self._sightings: set[_Sighting] = set()
        # By alternative, the polls since the last request that a later poll can still withdraw.
        self._recent = defaultdict[Folded, set[_Sighting]](set)
        # Those that a poll without the owner has withdrawn. An unexplained new owner undoes that.
        self._withdrawn = defaultdict[Folded, set[_Sighting]](set)
        self._requests = defaultdict[Folded, set[tuple[float, float]]](set)  # by group
        self._owners = {name: frozenset({group.owner}) for name, group in state.groups.items()}
        self._online: set[Folded] = set()
        self._unsorted: list[TraceLine] = []  # the latest lines with a time, not yet followed

    def read(self, line: TraceLine) -> None:
        """Take the next line of the file."""
        seen = line.observed or Observation()
        is_poll = seen.states or seen.owners or seen.groups
        if line.at is None:
            self._follow_unsorted()
            self._follow(line)
        elif is_poll or line.event.traits.can_change("states", "owners"):
            self._unsorted.append(line)

    def _follow_unsorted(self) -> None:
        """Logs can be concatenated, and a call can be logged when it returns."""
        for line in sorted(self._unsorted, key=_time):
            self._follow(line)
        self._unsorted.clear()

    def _follow(self, line: TraceLine) -> None:
        """Record each alternative that a line shows as stopped while a dependent is online."""
        seen = line.observed or Observation()
        self._follow_call(line)
        self._follow_poll(seen)
        stopped = {fold(name) for name, state in seen.states.items() if state in {OFFLINE, FAILED}}
        if isinstance(line.event, events.OnlineClusterResource) and call_failed(line):
            stopped.add(resource_of(line.event))
        shown = {*map(fold, seen.states)}
        for name in stopped:
            if dependents := {own for own in self._online if name in self._needs.get(own, ())}:
                owners = self._owners[self._groups[name]]
                if isinstance(line.event, events.Observe) and dependents.isdisjoint(shown):
                    times = None if line.at is None else (line.at, line.done or line.at)
                    self._recent[name].add(_Sighting(name, owners, times))
                else:
                    self._sightings.add(_Sighting(name, owners))

    def sightings(self) -> Iterator[tuple[Folded, frozenset[Folded]]]:
        """Yield each idle alternative, with the nodes that may have owned it then.

        Within a start, a stop or a move, an alternative that works is offline too.
        """
        self._follow_unsorted()
        found = set()
        for name, owners, times in self._sightings.union(*self._recent.values()):
            if (name, owners) in found:
                continue
            requests = self._requests[self._groups[name]]
            if not (
                times and any(begin <= times[1] and times[0] <= end for begin, end in requests)
            ):
                found.add((name, owners))
        # A smaller set of owners first, because it makes a larger one that contains it needless.
        yield from sorted(found, key=lambda pair: (len(pair[1]), pair[0], sorted(pair[1])))

    def _follow_call(self, line: TraceLine) -> None:
        event = line.event
        if not event.traits.can_change("states", "owners"):
            return
        node = fold(getattr(event, "node", None) or "")
        named = fold(getattr(event, "group", "")) or self._groups.get(resource_of(event))
        groups = [named] if named else [*self._owners]
        if isinstance(event, events.NodeCrash):
            groups = [group for group in groups if node in self._owners[group]]
        # A move may have taken place despite its error.
        if not call_failed(line) or isinstance(event, events.MoveClusterGroup):
            for group in groups:
                self._sightings |= self._take(self._recent, group)
                self._take(self._withdrawn, group)
        if not call_failed(line):
            self._follow_effect(line, groups, node if named else None)

    def _follow_effect(self, line: TraceLine, groups: list[Folded], node: Folded | None) -> None:
        """Follow a call that has not failed. `node` is where it puts its one group, if anywhere."""
        event = line.event
        name = resource_of(event)
        is_finished = not may_be_pending(line)
        if isinstance(event, events.OnlineClusterResource):
            self._online |= {name} if is_finished else set()
        elif not (isinstance(event, events.MoveClusterGroup) and is_finished):
            self._online = {own for own in self._online if self._groups.get(own) not in groups}
        for group in groups:
            if line.at is not None and line.done is not None:
                self._requests[group].add((line.at - self._skew, line.done + self._skew))
            if node and has_succeeded(line):
                self._owners[group] = frozenset({node})
            elif event.traits.can_change("owners") or isinstance(event, events.FailClusterResource):
                self._owners[group] = frozenset(self._start.nodes)

    def _follow_poll(self, seen: Observation) -> None:
        for group, node in seen.owners.items():
            withdrawn = self._take(self._withdrawn, fold(group))
            self._sightings |= {old for old in withdrawn if fold(node) not in old.owners}
            self._owners[fold(group)] = frozenset({fold(node)})
        for group, state in seen.groups.items():
            if state not in {ONLINE, PARTLY_ONLINE}:
                self._online -= {name for name in self._needs if self._groups[name] == fold(group)}
        for name, state in seen.states.items():
            (self._online.add if state == ONLINE else self._online.discard)(fold(name))
            if state == ONLINE and (recent := self._recent.get(fold(name))):
                # It came online by itself, so it was on its way there when it was seen offline.
                group = self._groups[fold(name)]
                withdrawn = {old for old in recent if self._owners[group] <= old.owners}
                recent -= withdrawn
                if group not in map(fold, seen.owners):
                    self._withdrawn[fold(name)] |= withdrawn

    def _take(self, sightings: dict[Folded, set[_Sighting]], group: Folded) -> set[_Sighting]:
        """Remove and return the sightings of a group's alternatives."""
        names = [name for name in sightings if self._groups[name] == group]
        return set[_Sighting]().union(*map(sightings.pop, names))


def _time(line: TraceLine) -> float:
    """A poll of states alone comes after each request that it overlaps, whose work it may show."""
    is_poll = isinstance(line.event, events.Observe) and line.observed and not line.observed.owners
    return (line.done if is_poll else None) or line.at or 0
