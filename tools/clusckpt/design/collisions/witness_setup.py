"""Set up a witness: assign roles to the two resources and build the initial state."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

import msgspec

from clusckpt.design.collisions.hosts import (
    dependency_closures,
    hosts_of_groups,
    hosts_of_resources,
    owners_of_groups,
)
from clusckpt.design.collisions.pairs import Conflict
from clusckpt.design.collisions.roots import (
    CheckpointedRoot,
    canonical_root,
    checkpoint_of,
    roots_of,
)
from clusckpt_model.containers import container_id
from clusckpt_model.names import fold
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, Platform, Resource
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.formats.values import WrittenTree


@dataclass(frozen=True, slots=True)
class Roles:
    """The roles of two conflicting resources in a witness.

    A restore for `replacing` overwrites the data of `replaced` at `key` on `node`. `replacing`
    starts on the node `elsewhere`, which is None if it cannot come from another node. If
    `replaced_first` is true, `replacing` depends on `replaced` and comes online after it.
    """

    replaced: CheckpointedRoot
    replacing: CheckpointedRoot
    key: CheckpointedRoot
    node: str
    elsewhere: str | None
    replaced_first: bool = False

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes involved."""
        return (self.node,) if self.elsewhere is None else (self.node, self.elsewhere)

    @property
    def starts(self) -> tuple[tuple[CheckpointedRoot, str], ...]:
        """Each of the two resources with the node on which its group starts."""
        return (self.replacing, self.elsewhere or self.node), (self.replaced, self.node)


def assign_roles(cluster: Cluster, conflict: Conflict) -> Roles:
    """Assign the roles that leave most groups on their current owners, preferably on two nodes."""
    # From another node, replication would overwrite the data before the restore does.
    can_arrive = conflict.cross_node and not conflict.replicated
    across = _across_nodes(cluster, conflict) if can_arrive else ()
    owners = owners_of_groups(cluster)
    candidates: list[Roles] = [*across, _on_one_node(cluster, conflict)]
    return min(
        candidates,
        key=lambda roles: sum(
            owners.get(fold(entry.group), fold(node)) != fold(node) for entry, node in roles.starts
        ),
    )


def _on_one_node(cluster: Cluster, conflict: Conflict) -> Roles:
    """Assign roles on one shared node.

    A resource comes online after its dependencies (MsCS/resource-dependencies), so the overwriting
    resource is never a dependency of the overwritten one.
    """
    replaced = conflict.first
    replacing = conflict.second
    needs = dependency_closures(cluster)
    if fold(replacing.resource) in needs[fold(replaced.resource)]:
        replaced, replacing = replacing, replaced
    replaced_first = fold(replaced.resource) in needs[fold(replacing.resource)]
    fallback = _owner_or_first(cluster, replacing, conflict.nodes)
    node = _owner_or_first(cluster, replaced, (fallback, *conflict.nodes))
    return Roles(replaced, replacing, conflict.key, node, None, replaced_first)


def _across_nodes(cluster: Cluster, conflict: Conflict) -> Iterator[Roles]:
    groups = hosts_of_groups(cluster)
    resources = hosts_of_resources(cluster)
    for replaced, replacing in (
        (conflict.first, conflict.second),
        (conflict.second, conflict.first),
    ):
        node = _owner_or_first(cluster, replaced, conflict.nodes)
        hosts = resources[fold(replacing.resource)].at_least
        others = [name for name in cluster.nodes if fold(name) in hosts and name != node]
        if others and fold(node) in groups[fold(replacing.group)].at_least:
            elsewhere = _owner_or_first(cluster, replacing, others)
            yield Roles(replaced, replacing, conflict.key, node, elsewhere)


def _owner_or_first(cluster: Cluster, entry: CheckpointedRoot, nodes: Sequence[str]) -> str:
    """Return the group's current owner if it is among the nodes, otherwise the first node."""
    owner = owners_of_groups(cluster).get(fold(entry.group))
    return next((node for node in nodes if fold(node) == owner), nodes[0])


MAX_NESTED_ROOTS = 6
"""Limit on the other roots of a resource that overlap the contested root in a witness.

The model explores every order in which overlapping roots can be restored (A22), so the work doubles
with each root. The stored copies of one resource agree where they overlap, so omitting some of its
roots does not affect the contested key.
"""

MARKER_VALUE = "LeftBy"
"""The registry value in which each resource writes its own name at the contested key."""


def keys_of(entry: CheckpointedRoot) -> str:
    """Return the label for the keys that a resource puts in its container."""
    return f"keys of {entry.resource}"


def marker_of(entry: CheckpointedRoot) -> str:
    """Return the data that a resource writes to the contested key or container."""
    return entry.resource if entry.root.kind is CheckpointKind.REGISTRY else keys_of(entry)


def initial_header(cluster: Cluster, roles: Roles) -> Header:
    """Return the trace header of a witness, with each group on its node and the roots created.

    For a container, the initial keys make the first stored copies differ. On one node they belong
    to the overwriting resource. Across nodes, each node has the keys of the resource that starts
    there.
    """
    title = f"{roles.replacing.resource} overwrites the data of {roles.replaced.resource}"
    start = _initial_cluster(cluster, roles)
    header = Header("clusckpt-trace/1", start, title, "witness of a collision (CKPT-INSTANCES)")
    needs = dependency_closures(start)
    needed = {*needs[fold(entry.resource)] for entry in (roles.replaced, roles.replacing)}
    involved = [resource for resource in start.resources if fold(resource.name) in needed]
    return msgspec.structs.replace(
        header,
        registry=_initial_registry(roles, involved, cluster.platform),
        containers=_initial_containers(roles, involved),
    )


def _initial_registry(
    roles: Roles, resources: Iterable[Resource], platform: Platform
) -> dict[str, WrittenTree]:
    """Create every root, because a resource without a stored copy may not come online (A27)."""
    entries = [*roots_of(resource, platform) for resource in resources]
    registry = [entry for entry in entries if entry.root.kind is CheckpointKind.REGISTRY]
    roots = {entry.root: entry.text for entry in registry}
    return {node: {text: {} for text in roots.values()} for node in roles.nodes if roots}


def _initial_containers(roles: Roles, resources: Iterable[Resource]) -> dict[str, dict[str, str]]:
    """Return the keys of the contested container and all other needed containers, by node."""
    others = {
        container_id(given): given
        for resource in resources
        for given in resource.crypto_checkpoints
    }
    contested = _contested_containers(roles) if roles.key.root.kind is CheckpointKind.CRYPTO else {}
    for given in (*containers for containers in contested.values()):
        others.pop(container_id(given), None)
    uncontested = dict.fromkeys(others.values(), "keys")
    by_node = {node: {**contested.get(node, {}), **uncontested} for node in roles.nodes}
    return {node: containers for node, containers in by_node.items() if containers}


def _contested_containers(roles: Roles) -> dict[str, dict[str, str]]:
    if roles.elsewhere is None:
        return {roles.node: {roles.replacing.given: keys_of(roles.replacing)}}
    return {
        roles.node: {roles.replaced.given: keys_of(roles.replaced)},
        roles.elsewhere: {roles.replacing.given: keys_of(roles.replacing)},
    }


def _initial_cluster(cluster: Cluster, roles: Roles) -> Cluster:
    owners = {fold(entry.group): node for entry, node in roles.starts}
    entries = {fold(entry.resource): entry for entry in (roles.replaced, roles.replacing)}
    return msgspec.structs.replace(
        cluster,
        groups=tuple(
            msgspec.structs.replace(group, owner=owners.get(fold(group.name), group.owner))
            for group in cluster.groups
        ),
        resources=tuple(
            _simplified(resource, entries[fold(resource.name)], cluster.platform)
            if fold(resource.name) in entries
            else resource
            for resource in cluster.resources
        ),
    )


def _simplified(resource: Resource, entry: CheckpointedRoot, platform: Platform) -> Resource:
    """Return the resource without the checkpoints that would complicate the witness."""
    if entry.root.kind is CheckpointKind.CRYPTO:
        return _without_aliases(resource, entry)
    return _without_excess_nested(resource, entry, platform)


def _without_aliases(resource: Resource, entry: CheckpointedRoot) -> Resource:
    """Drop other names for the contested container, whose copies could hold other keys."""
    kept = tuple(
        given
        for given in resource.crypto_checkpoints
        if given == entry.given or container_id(given) not in entry.root.folded
    )
    return msgspec.structs.replace(resource, crypto_checkpoints=kept)


def _without_excess_nested(
    resource: Resource, entry: CheckpointedRoot, platform: Platform
) -> Resource:
    """Drop the resource's other overlapping roots if there are more than `MAX_NESTED_ROOTS`."""
    roots = [
        (entry, canonical_root(checkpoint_of(entry, platform)))
        for entry in resource.registry_checkpoints
    ]
    nested = {
        root
        for _, root in roots
        if root != entry.root and (root.covers(entry.root) or entry.root.covers(root))
    }
    if len(nested) <= MAX_NESTED_ROOTS:
        return resource
    kept = tuple(checkpoint for checkpoint, root in roots if root not in nested)
    return msgspec.structs.replace(resource, registry_checkpoints=kept)
