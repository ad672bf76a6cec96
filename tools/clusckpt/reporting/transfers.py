"""Find the captures and restores that every allowed run has made by each step of a trace.

The oracle keeps states and not runs, so a transfer is deduced from the states:

- If every run had one stored copy and now has another, each has captured the new one. It came
  from an owner that had those contents before the copy did.
- If no run had restored a root on a node and now all have, each has restored it there.

A transfer that the states do not prove gets no arrow. For example, a save of an unchanged tree
leaves no trace in them.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.oracle.common import source_of
from clusckpt.reporting.diagram import DataMove, MoveKind
from clusckpt.reporting.snapshots import NOWHERE, Place, Root
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.rules.restore import find_blocker
from clusckpt_model.state import ClusterState, Copy
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import AnyEvent, RestoreClusterDatabase
from clusckpt_spec.formats.trace import TraceLine

_STOPPED = (ResourceState.OFFLINE, ResourceState.FAILED)


@dataclass(slots=True)
class _AwaitedRestore:
    """What the runs may have restored on one node.

    Attributes:
        copies: the stored copies that they may have used. None is a root without a copy.
        is_unproved: whether the states can no longer show what was restored, if anything was.
    """

    copies: set[Copy | None] = field(default_factory=set)
    is_unproved: bool = False


class Transfers:
    """Follows one root through the possible states after each step.

    Attributes:
        _before: the states before the present step. It is empty if they are not known.
        _known: the last stored copy that all runs had, as a list of one, or an empty list.
        _owners: the nodes that may have owned the resource since then.
        _holders: by contents, the nodes that had them since then while the copy did not.
        _awaited: the nodes on which some run has not restored the root yet.
    """

    def __init__(self, root: Root, before: Sequence[ClusterState]) -> None:
        """Start with some states, which no arrow leads to."""
        self._root = root
        self._known: list[Copy | None] = []
        self._owners: set[Folded] = set()
        self._holders = defaultdict[Copy | None, set[Folded]](set)
        self._awaited: dict[Folded, _AwaitedRestore] = {}
        self._before: Sequence[ClusterState] = ()
        self._remember(before)

    def follow(self, line: TraceLine, states: Sequence[ClusterState]) -> list[DataMove]:
        """Return the transfers that become certain in a step."""
        event = line.event
        if isinstance(event, RestoreClusterDatabase) or not states:
            self._known = []  # The copy can now change without a capture.
        if not states:
            self._awaited = {}
        elif isinstance(event, RestoreClusterDatabase) and has_succeeded(source_of(line)):
            # Every run has stopped the resource, although some have already started it again.
            self._awaited = {node: _AwaitedRestore() for node in states[0].nodes}
        self._owners.update(map(self._owner, states))
        if event.traits.is_write:
            node = fold(getattr(event, "node", ""))
            for state in states:
                self._holders[self._tree(state, node)].add(node)
        captures = [*self._capture(states)]
        restores = [*self._restore(event, states, captures)]
        self._remember(states)
        return [*captures, *restores]

    def _capture(self, states: Sequence[ClusterState]) -> Iterator[DataMove]:
        copies = [*{*map(self._copy, states)}]
        if len(copies) != 1 or not self._known or copies == self._known or copies[0] is None:
            return
        copy = copies[0]
        # Without an earlier holder, another resource's restore has changed the owner's tree.
        owners = {self._owner(s) for s in states if self._tree(s, self._owner(s)) == copy}
        sources = self._holders[copy] & self._owners or owners
        if len(sources) == 1:
            place = Place("copy", NOWHERE, self._root)
            yield DataMove(MoveKind.CAPTURE, self._root, min(sources), copy, place)

    def _restore(
        self, event: AnyEvent, states: Sequence[ClusterState], captures: Sequence[DataMove]
    ) -> Iterator[DataMove]:
        """Yield the restore that all states have made. Until then, note the copies it may use."""
        for node, awaited in [*self._awaited.items()]:
            done = [state for state in states if self._has_restored(state, node)]
            awaited.is_unproved |= any(self._may_have_failed(state, node) for state in done)
            if not awaited.copies and done:
                # A capture on this node follows the restore, and one on another precedes it.
                is_captured = any(move.node == node for move in captures)
                copy_may_have_changed = is_captured or event.traits.is_write
                sources = self._before if copy_may_have_changed else done
                awaited.copies.update(map(self._copy, sources))
            if done and len(done) == len(states):
                del self._awaited[node]
                if not awaited.is_unproved:
                    yield from self._certain_restore(event, node, awaited.copies, states)
                return  # One step shows at most one restore.
            if len(awaited.copies) > 1 and event.traits.is_write:
                awaited.is_unproved = True  # The tree no longer shows which copy was restored.
            if awaited.copies:
                waiting = (s for s in states if self._owner(s) == node and s not in done)
                awaited.copies.update(map(self._copy, waiting))
        if not event.traits.is_write:
            yield from self._restart(states)

    def _certain_restore(
        self,
        event: AnyEvent,
        node: Folded,
        copies: set[Copy | None],
        states: Sequence[ClusterState],
    ) -> Iterator[DataMove]:
        """Yield the restore that every state has made on a node, if only one copy fits it."""
        is_changed = None in copies or event.traits.is_write
        if len(copies) > 1 and not (is_changed or any(map(self._is_shared, states))):
            copies = copies & {self._tree(state, node) for state in states}  # A read has decided.
        if len(copies) == 1 and (copy := next(iter(copies))) is not None:
            yield self._restored(node, copy)

    def _restart(self, states: Sequence[ClusterState]) -> Iterator[DataMove]:
        """Yield the restore of a resource that stopped and started again within one step."""
        both = (*self._before, *states)
        places = {(self._owner(state), self._copy(state)) for state in both}
        if len(places) != 1 or not (self._before and states) or any(map(self._is_shared, both)):
            return
        ((node, copy),) = places
        was_other = all(self._tree(state, node) != copy for state in self._before)
        is_restored = all(self._tree(state, node) == copy for state in states)
        if copy is not None and was_other and is_restored:
            yield self._restored(node, copy)

    def _restored(self, node: Folded, copy: Copy) -> DataMove:
        return DataMove(MoveKind.RESTORE, self._root, node, copy, Place("tree", node, self._root))

    def _remember(self, states: Sequence[ClusterState]) -> None:
        copies = [*{*map(self._copy, states)}]
        if len(copies) == 1:
            self._known = copies
            self._owners = {*map(self._owner, states)}
            self._holders.clear()
        if states:
            for node in states[0].nodes:
                if not any(self._has_restored(state, node) for state in states):
                    self._awaited[node] = _AwaitedRestore()
                for state in states:
                    if (tree := self._tree(state, node)) != self._copy(state):
                        self._holders[tree].add(node)
        self._before = states

    def _owner(self, state: ClusterState) -> Folded:
        name = self._root.resource
        return state.owner_of(name) if name in state.resources else NOWHERE

    def _copy(self, state: ClusterState) -> Copy | None:
        return state.copies.get((self._root.resource, self._root.name))

    def _tree(self, state: ClusterState, node: Folded) -> Copy | None:
        resource = state.resources.get(self._root.resource)
        checkpoint = resource.checkpoints.get(self._root.name) if resource else None
        return local_copy(state, node, checkpoint) if checkpoint and node in state.nodes else None

    def _has_restored(self, state: ClusterState, node: Folded) -> bool:
        if self._owner(state) != node:
            return False
        resource = state.resources[self._root.resource]
        return (
            resource.state not in _STOPPED
            and self._root.name in resource.restored - resource.failed
        )

    def _may_have_failed(self, state: ClusterState, node: Folded) -> bool:
        """Return whether a restore was blocked, unless the tree shows that it has happened."""
        name = self._root.resource
        checkpoint = state.resources[name].checkpoints.get(self._root.name)
        if checkpoint is None or find_blocker(state, name, node, checkpoint) is None:
            return False
        copy = self._copy(state)
        was_same = any(self._tree(earlier, node) == copy for earlier in self._before)
        return was_same or self._tree(state, node) != copy

    def _is_shared(self, state: ClusterState) -> bool:
        """Return whether the restore of another resource can change the tree."""
        resource = state.resources.get(self._root.resource)
        own = resource.checkpoints.get(self._root.name) if resource else None
        return own is None or any(
            entry.name == own.name
            or (entry.root and own.root and overlap(entry.folded_root, own.folded_root))
            for other in state.resources.values()
            if other is not resource
            for entry in other.checkpoints.values()
        )
