"""Build the initial state of a trace or witness from its header."""

from collections.abc import Mapping
from dataclasses import replace

from rpds import HashTrieMap

from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, parse_path
from clusckpt_model.placement import without_dependency_sets
from clusckpt_model.registry import EMPTY_KEY, canonical, tree_from_written
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.state import (
    Checkpoint,
    CheckpointKind,
    CheckpointName,
    ClusterState,
    Container,
    Group,
    Node,
    Resource,
)
from clusckpt_spec.formats import cluster as written
from clusckpt_spec.formats.trace import Header


def initial_state(header: Header) -> ClusterState:
    """Return the state that a header describes, with all nodes up and all resources offline.

    Each stored copy equals the tree on the owner. If the owner lacks the root, the checkpoint has
    no stored copy yet.

    Args:
        header: the first line of a trace. Its references to nodes, groups and resources must
            be valid; the file readers check that.

    Raises:
        InvalidPath: if a key path is malformed.
        ValueError: if a value does not fit its type.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
    >>> from clusckpt_spec.formats.trace import TRACE_FORMAT
    >>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("SQL", group="G"),))
    >>> state = initial_state(Header(TRACE_FORMAT, cluster))
    >>> state.nodes["N1"].up, state.resources["SQL"].state.name
    (True, 'OFFLINE')
    """
    cluster = without_dependency_sets(header.cluster)
    all_nodes = frozenset(fold(node) for node in cluster.nodes)
    nodes = {fold(node): _initial_node(header, node) for node in cluster.nodes}
    platform = cluster.platform
    resources = {
        fold(entry.name): _initial_resource(entry, all_nodes, platform)
        for entry in cluster.resources
    }
    groups = {
        fold(group.name): Group(
            group.name,
            _initial_owner(group, cluster.nodes, resources),
            tuple(fold(node) for node in group.preferred_owners),
        )
        for group in cluster.groups
    }
    maps = HashTrieMap(nodes), HashTrieMap(groups), HashTrieMap(resources)
    state = ClusterState(*maps, platform=platform)
    copies = {
        (name, checkpoint.name): copy
        for name, resource in resources.items()
        for checkpoint in resource.checkpoints.values()
        if (copy := local_copy(state, state.owner_of(name), checkpoint)) is not None
    }
    return replace(state, copies=HashTrieMap(copies))


def registry_checkpoint(
    entry: written.RegistryCheckpoint, platform: written.Platform = "x64"
) -> Checkpoint:
    r"""Convert a registry checkpoint from a cluster file to a checkpoint list entry.

    Raises:
        InvalidPath: if a key path is malformed.

    >>> registry_checkpoint(written.RegistryCheckpoint("Software\\Acme", "32")).root
    ('Software', 'Wow6432Node', 'Acme')
    """
    root = canonical(parse_path(entry.key), entry.view, platform=platform)
    name = CheckpointName(CheckpointKind.REGISTRY, fold(entry.key))
    return Checkpoint(name, entry.key, root, entry.view)


def crypto_checkpoint(given: str) -> Checkpoint:
    r"""Return the checkpoint list entry for the key container `Type\Name\Key`.

    >>> crypto_checkpoint("1\\\\Box").name.kind.name
    'CRYPTO'
    """
    return Checkpoint(CheckpointName(CheckpointKind.CRYPTO, fold(given)), given)


def _initial_node(header: Header, name: str) -> Node:
    trees = {fold(node): tree for node, tree in header.registry.items()}
    declared = {fold(node): entries for node, entries in header.containers.items()}
    registry = tree_from_written(trees[fold(name)]) if fold(name) in trees else EMPTY_KEY
    texts = declared.get(fold(name), {})
    containers = {container_id(text): Container(keys) for text, keys in texts.items()}
    return Node(name, up=True, registry=registry, containers=HashTrieMap(containers))


def _initial_resource(
    declared: written.Resource, all_nodes: frozenset[Folded], platform: written.Platform
) -> Resource:
    checkpoints = [registry_checkpoint(entry, platform) for entry in declared.registry_checkpoints]
    checkpoints += [crypto_checkpoint(given) for given in declared.crypto_checkpoints]
    owners = declared.possible_owners
    return Resource(
        name=declared.name,
        group=fold(declared.group),
        possible_owners=all_nodes if owners is None else frozenset(map(fold, owners)),
        id=declared.id,
        dependencies=frozenset(map(fold, declared.dependencies)),
        checkpoints=HashTrieMap({entry.name: entry for entry in checkpoints}),
    )


def _initial_owner(
    group: written.Group, nodes: tuple[str, ...], resources: Mapping[Folded, Resource]
) -> Folded:
    """Return the declared owner, or else the first node that can host the whole group."""
    if group.owner is not None:
        return fold(group.owner)
    members = [entry for entry in resources.values() if entry.group == fold(group.name)]
    hosts = [fold(node) for node in nodes]
    eligible = [node for node in hosts if all(node in member.possible_owners for member in members)]
    return (eligible or hosts)[0]
