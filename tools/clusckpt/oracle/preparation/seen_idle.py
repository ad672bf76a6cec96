"""Find the nodes on which a trace shows an alternative to be idle, although it could run there.

The address of another site is idle even if every node is its possible owner. A line shows that if
the alternative is offline, or fails to start, while a resource that depends on it is online.
"""

from collections.abc import Iterator

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import call_failed, may_be_pending, resource_of
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import FAILED, OFFLINE, ONLINE, PARTLY_ONLINE
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups, reachable
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class SeenIdle:
    """Follows the owners and the states that the lines of a trace give, in file order."""

    def __init__(self, header: Header) -> None:
        """Take a header that still has its dependency sets."""
        state = initial_state(header)
        self._nodes = frozenset(state.nodes)
        self._owners = {name: frozenset({group.owner}) for name, group in state.groups.items()}
        self._groups = {name: resource.group for name, resource in state.resources.items()}
        self._needs: dict[Folded, set[Folded]] = {}  # the alternatives of each other resource
        for group in place_groups(header.cluster).values():
            for name in group.members.keys() - group.optional if group.optional else ():
                self._needs[name] = reachable([name], group.providers) & group.optional
        self._online: set[Folded] = set()

    def read(self, line: TraceLine) -> Iterator[tuple[Folded, frozenset[Folded]]]:
        """Yield each alternative that a line shows as idle, with the nodes that may own it."""
        seen = line.observed or Observation()
        if line.at is not None:  # It may lie within a stop or a move that another line has.
            self._online.clear()
        self._follow_call(line)
        self._follow_poll(seen)
        stopped = {fold(name) for name, state in seen.states.items() if state in {OFFLINE, FAILED}}
        if isinstance(line.event, events.OnlineClusterResource) and call_failed(line):
            stopped.add(resource_of(line.event))
        for name in stopped:
            if any(name in self._needs.get(dependent, ()) for dependent in self._online):
                yield name, self._owners[self._groups[name]]

    def _follow_call(self, line: TraceLine) -> None:
        event = line.event
        if call_failed(line) or event.traits.is_write:
            return
        name = resource_of(event)
        node = fold(getattr(event, "node", None) or "")
        group = fold(getattr(event, "group", "")) or self._groups.get(name)
        is_finished = not may_be_pending(line)
        if isinstance(event, events.OnlineClusterResource) and is_finished:
            self._online.add(name)
        elif event.traits.can_change("states"):
            has_moved = isinstance(event, events.MoveClusterGroup) and is_finished
            hit = {other for other in self._online if group in {None, self._groups.get(other)}}
            self._online -= set() if has_moved else hit
        if group and node and has_succeeded(line):
            self._owners[group] = frozenset({node})
        elif event.traits.can_change("owners") or isinstance(event, events.FailClusterResource):
            self._owners |= dict.fromkeys([group] if group else self._owners, self._nodes)

    def _follow_poll(self, seen: Observation) -> None:
        for group, node in seen.owners.items():
            self._owners[fold(group)] = frozenset({fold(node)})
        for group, state in seen.groups.items():
            if state not in {ONLINE, PARTLY_ONLINE}:
                self._online -= {name for name in self._needs if self._groups[name] == fold(group)}
        for name, state in seen.states.items():
            (self._online.add if state == ONLINE else self._online.discard)(fold(name))
