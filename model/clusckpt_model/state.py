"""The state of the reference model: nodes, groups, resources, stored copies and backups.

All types are immutable and compared by value. A checkpoint has two parts: an entry in its
resource's checkpoint list (in the cluster database) and a stored copy (on the quorum).
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import StrEnum
from functools import cache
from operator import attrgetter

from msgspec import Struct
from rpds import HashTrieMap

from clusckpt_model.names import Folded, FoldedPath, Path, fold, fold_path
from clusckpt_model.registry import RegistryKey
from clusckpt_model.registry.serialization import written_tree
from clusckpt_spec.api.states import GroupState, ResourceState, state_label
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.values import WrittenTree

PENDING = (ResourceState.PENDING, ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)
"""The states in which a request is still under way."""

STOPPED = (ResourceState.OFFLINE, ResourceState.FAILED)
"""The states in which a resource can be brought online, moved or deleted."""


PROGRESS_FIELDS = ("restored", "failed", "saved", "dirty", "doubtful", "uncaptured", "severed")
"""The fields of `Resource` that hold sets of checkpoint names, to track captures and restores."""

_getter = cache(attrgetter)


class CachedHash:
    """A base class for frozen dataclasses that computes the hash only once.

    A subclass must set `__hash__ = CachedHash.__hash__`, or `@dataclass` generates an uncached one.

    >>> from dataclasses import dataclass
    >>> @dataclass(frozen=True, slots=True)
    ... class Pair(CachedHash):
    ...     left: int
    ...     right: int
    ...     __hash__ = CachedHash.__hash__
    >>> hash(Pair(1, 2)) == hash(Pair(1, 2)), {Pair(1, 2), Pair(1, 2)}
    (True, {Pair(left=1, right=2)})
    """

    __slots__ = ("_hash",)
    __match_args__: tuple[str, ...] = ()
    _hash: int

    def __hash__(self) -> int:
        """Return the hash of all fields."""
        cached: int | None = getattr(self, "_hash", None)
        if cached is None:
            cached = hash(_getter(*self.__match_args__)(self))
            object.__setattr__(self, "_hash", cached)
        return cached


class CheckpointKind(StrEnum):
    """Whether a checkpoint covers a registry tree or a key container."""

    REGISTRY = "registry"
    CRYPTO = "crypto"


class CheckpointName(Struct, frozen=True, order=True, cache_hash=True):
    """The identity of a checkpoint within its resource: its kind and folded name.

    `alternate` is true for a root in the alternate (32-bit) registry, but only under readings that
    give each view its own namespace (A10).
    """

    kind: CheckpointKind
    folded: Folded
    alternate: bool = False


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """An entry in a resource's checkpoint list.

    Attributes:
        name: the identity of the checkpoint.
        given: the string as it was added, which the GET control codes return.
        root: the canonical path of the registry key; empty for a crypto checkpoint.
        view: the view of the control code that added it; `native` for the plain code.
        place: its position in the order of addition if the reading keeps that order (A15), else 0.
    """

    name: CheckpointName
    given: str
    root: Path = ()
    view: View = "native"
    place: int = 0

    @property
    def folded_root(self) -> FoldedPath:
        """The root, normalized for comparison."""
        return fold_path(self.root)


@dataclass(frozen=True, slots=True)
class Container:
    """A machine key container: a label for its keys, and whether they are exportable."""

    keys: str
    exportable: bool = True


@dataclass(frozen=True, slots=True)
class NoTree:
    """The stored copy of a root that did not exist when the checkpoint was added (A6)."""


Copy = RegistryKey | Container | NoTree
"""A stored copy: a registry tree, the keys of a container, or the absence of a tree."""


@dataclass(frozen=True, slots=True)
class Node(CachedHash):
    """A cluster node with its registry and key containers.

    Attributes:
        up: whether the node is an active member of the cluster.
        opened: the keys to which a process holds a handle.
        denied: the keys that the Cluster service has no permission to write.
        locked: the containers that the Cluster service has no permission to write.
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
    """The availability of the quorum resource."""

    ONLINE = "online"
    FULL = "full"
    """The quorum can be read but not written."""
    LOST = "lost"
    """The Cluster service is stopped on every node until the quorum returns."""


@dataclass(frozen=True, slots=True)
class Group:
    """A group with its owner and its preferred owners, most preferred first.

    `target` is the destination of a move that has begun but has not yet changed the owner.
    """

    name: str
    owner: Folded
    preferred: tuple[Folded, ...] = ()
    target: Folded | None = None


@dataclass(frozen=True, slots=True)
class Resource(CachedHash):
    """A resource, its checkpoint list, and the progress of its captures and restores.

    Attributes:
        persistent_online: whether the Cluster service tries to keep the resource online.
        restored: checkpoints restored since the resource began to come online.
        failed: checkpoints whose restore failed and whose stored copy is now protected (A28).
        saved: checkpoints saved since the resource began to go offline.
        dirty: changed checkpoints that are waiting for a capture.
        doubtful: changed checkpoints that may or may not be captured.
        uncaptured: added checkpoints that are waiting for their first capture (A4, A5).
        severed: checkpoints whose root was deleted while the resource was online (A45).
        id: the GUID of the resource, or empty if unknown.
        left: the node where it last went offline, for products that skip the restore there.
        snapshots: contents that a capture has read but not yet stored (A1). These checkpoints
            remain dirty or doubtful.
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


type Table[K, V] = HashTrieMap[K, V]
"""For public annotations, which `inspect` evaluates: the class is not generic at run time."""

type Copies = HashTrieMap[tuple[Folded, CheckpointName], Copy]
"""The stored copies on the quorum, by resource and checkpoint."""


@dataclass(frozen=True, slots=True)
class Backup:
    """A backup of the cluster database: the resources and their stored copies."""

    resources: HashTrieMap[Folded, Resource]
    copies: Copies


@dataclass(frozen=True, slots=True)
class ClusterState(CachedHash):
    """The whole cluster at one moment. The maps are keyed by folded name.

    The accessors `registry`, `stored_copy`, `resource_state` and `owner` are public. They ignore
    letter case, and raise KeyError for an unknown name.

    Arguments of the methods:
        node, resource: a name in the cluster.
        root: a checkpointed key of the resource.
    """

    nodes: Table[Folded, Node]
    groups: Table[Folded, Group]
    resources: Table[Folded, Resource]
    copies: Copies = field(default_factory=HashTrieMap)
    backups: Table[str, Backup] = field(default_factory=HashTrieMap)
    quorum: Quorum = Quorum.ONLINE
    platform: Platform = "x64"

    __hash__ = CachedHash.__hash__

    def __deepcopy__(self, _: object) -> ClusterState:
        """Return the state itself: it is immutable, and shares its trees with other states."""
        return self

    @property
    def is_served(self) -> bool:
        """Whether at least one node is up. Otherwise every cluster API call fails."""
        return any(node.up for node in self.nodes.values())

    def registry(self, node: str) -> WrittenTree:
        """Return the keys of a node by path, each with its values."""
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
        """Return the folded name of a resource's owner, given the resource's folded name."""
        return self.groups[self.resources[resource].group].owner

    def is_moving(self, resource: Folded) -> bool:
        """Return whether a resource's group is leaving its owner, given the folded name."""
        return self.groups[self.resources[resource].group].target is not None

    def members(self, group: Folded) -> list[Folded]:
        """Return the resources of a group, sorted by name."""
        return sorted(name for name, entry in self.resources.items() if entry.group == group)

    def hosted_on(self, node: Folded) -> Iterator[tuple[Folded, Resource]]:
        """Yield the resources that a node owns, sorted by name."""
        for name in sorted(self.resources):
            if self.owner_of(name) == node:
                yield name, self.resources[name]

    def with_node(self, name: Folded, node: Node) -> ClusterState:
        """Return a copy of the state with a node replaced."""
        return self._with(self.nodes.insert(name, node), self.resources)

    def with_resource(self, name: Folded, resource: Resource) -> ClusterState:
        """Return a copy of the state with a resource added or replaced."""
        return self._with(self.nodes, self.resources.insert(name, resource))

    def with_target(self, group: Folded, target: Folded | None) -> ClusterState:
        """Return a copy of the state in which a group's move has begun, or has been abandoned."""
        entry = replace(self.groups[group], target=target)
        return replace(self, groups=self.groups.insert(group, entry))

    def _with(
        self, nodes: HashTrieMap[Folded, Node], resources: HashTrieMap[Folded, Resource]
    ) -> ClusterState:
        # Nearly every step calls this, and `dataclasses.replace` is much slower.
        rest = self.copies, self.backups, self.quorum, self.platform
        return ClusterState(nodes, self.groups, resources, *rest)

    def with_registry(self, node: Folded, registry: RegistryKey) -> ClusterState:
        """Return a copy of the state with a node's registry replaced."""
        return self.with_node(node, replace(self.nodes[node], registry=registry))


def group_state(state: ClusterState, group: Folded) -> GroupState:
    """Return the state of a group, as GetClusterGroupState reports it.

    [MS-CMRP] 3.1.4.2.46: a group is failed if any resource is failed, otherwise pending if any is
    pending, otherwise partly online if some but not all are online. An empty group is offline.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.names import fold
    >>> group_state(two_nodes(), fold("GA"))
    <GroupState.OFFLINE: 1>
    """
    states = {state.resources[name].state for name in state.members(group)}
    if ResourceState.FAILED in states:
        return GroupState.FAILED
    if not states.isdisjoint(PENDING):
        return GroupState.PENDING
    if ResourceState.ONLINE not in states:
        return GroupState.OFFLINE
    return GroupState.ONLINE if states == {ResourceState.ONLINE} else GroupState.PARTIAL_ONLINE
