"""Map the states and moves of the reference model to states and actions of the transition system.

The abstraction replaces names with numbers. It drops a resource's persistent state and its group
(the group's owner becomes the resource's owner), the reason why a key is blocked, and whether a
pending capture is required or optional.
"""

from collections.abc import Callable
from functools import lru_cache

from rpds import HashTrieMap

from clusckpt_model.blocking import is_blocked
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find
from clusckpt_model.rules import Move
from clusckpt_model.state import (
    Backup,
    CheckpointKind,
    CheckpointName,
    ClusterState,
    Copies,
    Resource,
)
from clusckpt_model.steps import Outcome
from clusckpt_proofs.agreement.scope import BACKUP_PATH, FiniteScope
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.system.compiler import Concrete, Instance, Table

_STATUS = {
    ResourceState.OFFLINE: 0,
    ResourceState.ONLINE_PENDING: 1,
    ResourceState.ONLINE: 2,
    ResourceState.FAILED: 3,
    ResourceState.OFFLINE_PENDING: 5,
}
_DELETED = 4

_MAX_CACHED_STATES = 4096
"""Larger than the state space of any scope. Each state is abstracted dozens of times."""


class Abstraction:
    """The abstraction function of `checkpoints` in a finite scope. Other systems override it."""

    def __init__(self, scope: FiniteScope) -> None:
        """Number the scope's names and key contents as the transition system does."""
        self.scope = scope
        self._data = {content: number for number, content in enumerate(scope.data)}
        self._resources = [fold(name) for name in scope.resource_names]
        self._names = [CheckpointName(CheckpointKind.REGISTRY, fold(key)) for key in scope.keys]
        self._cached_tables = lru_cache(_MAX_CACHED_STATES)(self._tables)

    def state(self, state: ClusterState) -> Concrete:
        """Return the system state that corresponds to a model state."""
        return self._cached_tables(state)

    def canonical(self, concrete: Concrete) -> Concrete:
        """Return a system state with 0 in the entries that have no meaning in that state."""
        return concrete

    def steps(self, before: ClusterState, event: AnyEvent | None, end: Outcome) -> list[Instance]:  # noqa: ARG002
        """Return the system actions that correspond to an outcome of an event, in order."""
        return [*self.instances(move) for move in end.moves]

    def returns(self, before: Concrete, instance: Instance, end: Outcome) -> bool:  # noqa: ARG002
        """Return whether a system action returns the same names as the outcome."""
        return True

    def _named(self, concrete: Concrete) -> dict[str, Table]:
        names = (entry.name for entry in self.scope.program.symbols)
        return dict(zip(names, concrete, strict=True))

    def _tables(self, state: ClusterState) -> Concrete:
        backup = state.backups.get(fold(BACKUP_PATH))
        backup = backup or Backup(HashTrieMap(), HashTrieMap())
        snapshots = {
            (name, root): tree
            for name, resource in state.resources.items()
            for root, tree in resource.snapshots.items()
        }
        return self.scope.program.concrete(
            up=tuple(state.nodes[node].up for node in self.scope.folded_nodes),
            registry=tuple(
                self._tree(state.nodes[node].registry) for node in self.scope.folded_nodes
            ),
            status=tuple(self._status(state.resources.get(name)) for name in self._resources),
            owner=tuple(self._owner(state, name) for name in self._resources),
            checkpoint=self._lists(state.resources),
            stored=self._stored(state.copies),
            copy=self._copies(state.copies),
            blocked=tuple(
                tuple(is_blocked(state.nodes[node], path) for path in self.scope.paths)
                for node in self.scope.folded_nodes
            ),
            restored=self._root_flags(state, lambda resource: resource.restored),
            saved=self._root_flags(state, lambda resource: resource.saved),
            dirty=self._root_flags(state, lambda resource: resource.dirty | resource.doubtful),
            snapshot=self._copies(HashTrieMap(snapshots)),
            severed=self._root_flags(state, lambda resource: resource.severed),
            backed_up=fold(BACKUP_PATH) in state.backups,
            backup_exists=tuple(name in backup.resources for name in self._resources),
            backup_checkpoint=self._lists(backup.resources),
            backup_stored=self._stored(backup.copies),
            backup_copy=self._copies(backup.copies),
        )

    def instances(self, move: Move) -> list[Instance]:
        """Return the system actions that correspond to a move of the model, in order.

        Moving a group becomes one move for each of its resources, including deleted ones.
        """
        if move.action not in _GROUP_MOVES:
            return [(move.action, tuple(self._number(argument) for argument in move.arguments))]
        group, node = move.arguments
        return [
            (move.action, (resource, self._number(node)))
            for resource in self.scope.members(Folded(str(group)))
        ]

    def _number(self, argument: object) -> int:
        if isinstance(argument, CheckpointName):
            return self._names.index(argument)
        if isinstance(argument, RegistryKey):
            return self._data[argument]
        if isinstance(argument, tuple):
            return self.scope.paths.index(argument)
        if argument in self.scope.folded_nodes:
            return self.scope.folded_nodes.index(Folded(str(argument)))
        return self._resources.index(Folded(str(argument)))

    def _tree(self, registry: RegistryKey) -> Table:
        return tuple(self._content(registry, path) for path in self.scope.paths)

    def _content(self, tree: RegistryKey, path: FoldedPath) -> int:
        key = find(tree, path)
        return self._data[None if key is None else EMPTY_KEY.with_values_of(key)]

    def _status(self, resource: Resource | None) -> int:
        return _DELETED if resource is None else _STATUS[resource.state]

    def _owner(self, state: ClusterState, resource: Folded) -> int:
        group = self.scope.groups[self._resources.index(resource)]
        return self.scope.folded_nodes.index(state.groups[fold(group)].owner)

    def _lists(self, resources: HashTrieMap[Folded, Resource]) -> Table:
        def listed(name: Folded, key: CheckpointName) -> bool:
            return name in resources and key in resources[name].checkpoints

        return tuple(tuple(listed(name, key) for key in self._names) for name in self._resources)

    def _stored(self, copies: Copies) -> Table:
        return tuple(
            tuple((name, key) in copies for key in self._names) for name in self._resources
        )

    def _copies(self, copies: Copies) -> Table:
        return tuple(
            tuple(
                tuple(self._copy_content(copies, name, root, path) for path in self.scope.paths)
                for root in range(len(self._names))
            )
            for name in self._resources
        )

    def _copy_content(self, copies: Copies, name: Folded, root: int, path: FoldedPath) -> int:
        copy = copies.get((name, self._names[root]))
        top = self.scope.paths[root]
        if not isinstance(copy, RegistryKey) or path[: len(top)] != top:
            return self._data[None]
        return self._content(copy, path[len(top) :])

    def _root_flags(
        self, state: ClusterState, names: Callable[[Resource], frozenset[CheckpointName]]
    ) -> Table:
        """Return a table of whether each root is in `names(resource)`, for each resource."""
        resources = (state.resources.get(name) for name in self._resources)
        flagged = [frozenset() if resource is None else names(resource) for resource in resources]
        return tuple(tuple(key in listed for key in self._names) for listed in flagged)


_GROUP_MOVES = frozenset({"move", "failover"})
