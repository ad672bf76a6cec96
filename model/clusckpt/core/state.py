"""The state of the reference model: nodes, groups, resources, the quorum store, backups.

Everything is immutable and compared by content. A checkpoint has two halves: an entry in the
list of its resource (kept in the cluster database) and a stored copy (kept on the quorum).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import TypeAlias

from msgspec import Struct
from rpds import HashTrieMap

from clusckpt.core.cached_hash import CachedHash
from clusckpt.core.names import Folded, FoldedPath, Path, fold, fold_path
from clusckpt.core.registry import RegistryKey
from clusckpt.core.registry.serialization import written_tree
from clusckpt_spec.api.states import GroupState, ResourceState, state_label
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.values import WrittenTree

RESTING = (ResourceState.OFFLINE, ResourceState.FAILED)
"""The states in which a resource may be brought online, moved and deleted."""


UNDER_WAY = ("restored", "failed", "saved", "dirty", "doubtful", "uncaptured", "severed")
"""The fields of a resource that name checkpoints with which something is under way."""


class CheckpointKind(StrEnum):
    """The two kinds of checkpoint."""

    REGISTRY = "registry"
    CRYPTO = "crypto"


class CheckpointName(Struct, frozen=True, order=True, cache_hash=True):
    """What identifies a checkpoint within a resource: its kind and its folded name.

    `alternate` tells a root of the alternate registry from one of the native registry, under a
    reading that gives each a namespace of its own (A10); elsewhere it is False.
    """

    kind: CheckpointKind
    folded: Folded
    alternate: bool = False


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """An entry of a resource's checkpoint list.

    `given` is the string as it was added, which GET returns; `root` is the registry key that it
    denotes on every node (empty for a crypto checkpoint, whose container is `given`). `view` is
    that of the control code that added it, `native` for the plain one; `place` counts the adds of
    the resource, under a reading that lists them in order (A15), and is 0 elsewhere.
    """

    name: CheckpointName
    given: str
    root: Path = ()
    view: View = "native"
    place: int = 0

    @property
    def folded_root(self) -> FoldedPath:
        """The root as it is compared."""
        return fold_path(self.root)


@dataclass(frozen=True, slots=True)
class Container:
    """A machine key container: what its keys are, and whether they can be exported."""

    keys: str
    exportable: bool = True


@dataclass(frozen=True, slots=True)
class NoTree:
    """The copy of a tree that was not there when its root was added (A6)."""


Copy = RegistryKey | Container | NoTree
"""A stored copy: the tree under a root, that there was none, or the keys of a container."""


@dataclass(frozen=True, slots=True)
class Node(CachedHash):
    """A node: whether it takes part in the cluster, its registry, its key containers.

    `opened` are the keys to which some process holds a handle; `denied` are the keys, and
    `locked` the containers, that the cluster service may not write.
    """

    name: str
    up: bool
    registry: RegistryKey
    containers: HashTrieMap[Folded, Container]
    opened: frozenset[FoldedPath] = frozenset()
    denied: frozenset[FoldedPath] = frozenset()
    locked: frozenset[Folded] = frozenset()

    __hash__ = CachedHash.__hash__


class Quorum(StrEnum):
    """What can be done with the quorum resource."""

    ONLINE = "online"
    FULL = "full"
    """The quorum can be read but not written."""
    LOST = "lost"
    """The Cluster service is stopped on every node until the quorum returns."""


@dataclass(frozen=True, slots=True)
class Group:
    """A group, the node that owns it, and the nodes it prefers, the most preferred first."""

    name: str
    owner: Folded
    preferred: tuple[Folded, ...] = ()


@dataclass(frozen=True, slots=True)
class Resource(CachedHash):
    """A resource with its checkpoints.

    `restored` names the checkpoints restored since it began to come online, `failed` those whose
    restore failed and keeps the good copy from then on (A28), and `saved` those saved since it
    began to go offline. Of the checkpoints that changed since they were captured, `dirty` names
    those that are still to be captured, and `doubtful` those that may or may not be. `uncaptured`
    names those that an add put on the list and nothing has captured so far (A4, A5), and `severed`
    those whose root was deleted while the resource was online (A45). `left` is the node on which
    it was last offline, for products that treat that node differently. `snapshots` has the trees
    that a capture has read and not yet stored; their checkpoints stay dirty or doubtful (A1).
    """

    name: str
    group: Folded
    possible_owners: frozenset[Folded]
    dependencies: frozenset[Folded] = frozenset()
    state: ResourceState = ResourceState.OFFLINE
    persistent_online: bool = False
    checkpoints: HashTrieMap[CheckpointName, Checkpoint] = field(default_factory=HashTrieMap)
    restored: frozenset[CheckpointName] = frozenset()
    failed: frozenset[CheckpointName] = frozenset()
    saved: frozenset[CheckpointName] = frozenset()
    dirty: frozenset[CheckpointName] = frozenset()
    doubtful: frozenset[CheckpointName] = frozenset()
    uncaptured: frozenset[CheckpointName] = frozenset()
    severed: frozenset[CheckpointName] = frozenset()
    id: str = ""
    left: Folded | None = None
    snapshots: HashTrieMap[CheckpointName, Copy] = field(default_factory=HashTrieMap)

    __hash__ = CachedHash.__hash__


Copies: TypeAlias = "HashTrieMap[tuple[Folded, CheckpointName], Copy]"
"""The quorum store: the stored copy of each checkpoint of each resource."""


@dataclass(frozen=True, slots=True)
class Backup:
    """What a backup of the cluster database holds."""

    resources: HashTrieMap[Folded, Resource]
    copies: Copies


@dataclass(frozen=True, slots=True)
class ClusterState(CachedHash):
    """The whole cluster at one moment; objects by their folded names."""

    nodes: HashTrieMap[Folded, Node]
    groups: HashTrieMap[Folded, Group]
    resources: HashTrieMap[Folded, Resource]
    copies: Copies = field(default_factory=HashTrieMap)
    backups: HashTrieMap[str, Backup] = field(default_factory=HashTrieMap)
    quorum: Quorum = Quorum.ONLINE
    platform: Platform = "x64"

    __hash__ = CachedHash.__hash__

    @property
    def is_served(self) -> bool:
        """Whether a node is active: without one, nobody answers a request about the cluster."""
        return any(node.up for node in self.nodes.values())

    def registry(self, node: str) -> WrittenTree:
        """Return the keys of a node by path, each with its values.

        The public accessors ignore letter case, and raise KeyError for an unknown name.
        """
        return written_tree(self.nodes[fold(node)].registry)

    def stored_copy(self, resource: str, root: str) -> WrittenTree | None:
        """Return the keys in the quorum's copy of a root, or None if there is no copy."""
        for name, checkpoint in sorted(self.resources[fold(resource)].checkpoints.items()):
            copy = self.copies.get((fold(resource), name))
            if fold(checkpoint.given) == fold(root) and isinstance(copy, RegistryKey):
                return written_tree(copy, checkpoint.root)
        return None

    def resource_state(self, resource: str) -> str:
        """Return Online, Offline, Failed, OnlinePending or OfflinePending."""
        return state_label(self.resources[fold(resource)].state)

    def owner(self, resource: str) -> str:
        """Return the name of the node that owns a resource."""
        return self.nodes[self.owner_of(fold(resource))].name

    def owner_of(self, resource: Folded) -> Folded:
        """The node that owns the group of a resource."""
        return self.groups[self.resources[resource].group].owner

    def members(self, group: Folded) -> list[Folded]:
        """The resources of a group, in order of name."""
        return sorted(name for name, entry in self.resources.items() if entry.group == group)

    def hosted_on(self, node: Folded) -> Iterator[tuple[Folded, Resource]]:
        """The resources whose group a node owns, in order of name."""
        for name in sorted(self.resources):
            if self.owner_of(name) == node:
                yield name, self.resources[name]

    def with_node(self, name: Folded, node: Node) -> ClusterState:
        """The state with a node changed."""
        return self._with(self.nodes.insert(name, node), self.resources)

    def with_resource(self, name: Folded, resource: Resource) -> ClusterState:
        """The state with a resource changed."""
        return self._with(self.nodes, self.resources.insert(name, resource))

    def _with(
        self, nodes: HashTrieMap[Folded, Node], resources: HashTrieMap[Folded, Resource]
    ) -> ClusterState:
        # Nearly every step calls this, and `dataclasses.replace` is much slower.
        rest = self.copies, self.backups, self.quorum, self.platform
        return ClusterState(nodes, self.groups, resources, *rest)

    def with_registry(self, node: Folded, registry: RegistryKey) -> ClusterState:
        """The state with another registry on a node."""
        return self.with_node(node, replace(self.nodes[node], registry=registry))


_PENDING = {ResourceState.PENDING, ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING}


def group_state(state: ClusterState, group: Folded) -> GroupState:
    """GetClusterGroupState: failed before pending before partly online.

    [MS-CMRP] 3.1.4.2.46: any failed resource makes the group failed; else any pending one makes it
    pending; else it is partly online if some are online and not all. An empty group is offline.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt.core.names import fold
    >>> group_state(two_nodes(), fold("GA"))
    <GroupState.OFFLINE: 1>
    """
    states = {state.resources[name].state for name in state.members(group)}
    if ResourceState.FAILED in states:
        return GroupState.FAILED
    if states & _PENDING:
        return GroupState.PENDING
    if ResourceState.ONLINE not in states:
        return GroupState.OFFLINE
    return GroupState.ONLINE if states == {ResourceState.ONLINE} else GroupState.PARTIAL_ONLINE
