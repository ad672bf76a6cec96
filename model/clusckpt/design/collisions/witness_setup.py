"""How a witness starts: who does what in it, and the design with owners and contents chosen."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

import msgspec

from clusckpt.core.containers import container_id
from clusckpt.core.names import fold
from clusckpt.core.state import CheckpointKind
from clusckpt.design.collisions.hosts import (
    hosts_of_groups,
    hosts_of_resources,
    needs_of_resources,
    owners_of_groups,
)
from clusckpt.design.collisions.pairs import Conflict
from clusckpt.design.collisions.roots import (
    CheckpointedRoot,
    canonical_root,
    checkpoint_of,
    roots_of,
)
from clusckpt_spec.formats.cluster import Cluster, Platform, Resource
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.formats.values import WrittenTree


@dataclass(frozen=True, slots=True)
class Roles:
    """The parts that two resources of a conflict play.

    The data of `replaced` at `key` are replaced on `node` by a restore of `replacing`, which comes
    there from `elsewhere`, or for which `elsewhere` is None if it cannot come from another node.
    If `replaced_first`, the replacing resource depends on the other and comes online after it.
    """

    replaced: CheckpointedRoot
    replacing: CheckpointedRoot
    key: CheckpointedRoot
    node: str
    elsewhere: str | None
    replaced_first: bool = False

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes that play a part."""
        return (self.node,) if self.elsewhere is None else (self.node, self.elsewhere)


def cast(cluster: Cluster, conflict: Conflict) -> Roles:
    """Choose the parts: across nodes if the design allows it, else on the one node they share.

    A resource is brought online after those it depends on (MsCS/resource-dependencies), so the
    replacing resource is never one that the replaced resource depends on.
    """
    across = next(_across_nodes(cluster, conflict), None) if conflict.cross_node else None
    if across is not None:
        return across
    one, other = conflict.first, conflict.second
    needs = needs_of_resources(cluster)
    if fold(other.resource) in needs[fold(one.resource)]:
        one, other = other, one
    first = fold(one.resource) in needs[fold(other.resource)]
    node = _owner_or_first(cluster, one, conflict.nodes)
    return Roles(one, other, conflict.key, node, None, first)


def _across_nodes(cluster: Cluster, conflict: Conflict) -> Iterator[Roles]:
    groups, resources = hosts_of_groups(cluster), hosts_of_resources(cluster)
    for one, other in (
        (conflict.first, conflict.second),
        (conflict.second, conflict.first),
    ):
        node = _owner_or_first(cluster, one, conflict.nodes)
        hosts = resources[fold(other.resource)].at_least
        others = [name for name in cluster.nodes if fold(name) in hosts and name != node]
        if others and fold(node) in groups[fold(other.group)].at_least:
            elsewhere = _owner_or_first(cluster, other, others)
            yield Roles(one, other, conflict.key, node, elsewhere)


def _owner_or_first(cluster: Cluster, entry: CheckpointedRoot, nodes: Sequence[str]) -> str:
    """Of some nodes the one that owns the resource's group now, or the first."""
    owner = owners_of_groups(cluster).get(fold(entry.group))
    return next((node for node in nodes if fold(node) == owner), nodes[0])


MOST_NESTED = 6
"""The most overlapping roots that one resource has in a witness besides the root in question.

The model follows every order in which overlapping roots may be restored (A22), and what it has
to follow doubles with each root. The copies of one resource agree where they overlap, so leaving
some of its roots out changes nothing at the key.
"""

VALUE = "LeftBy"
"""The value that each resource leaves at the key, with its own name in it."""


def keys_of(entry: CheckpointedRoot) -> str:
    """What the keys of a resource's own container are called."""
    return f"keys of {entry.resource}"


def left_by(entry: CheckpointedRoot) -> str:
    """What a resource leaves at the key, or in the container."""
    return entry.resource if entry.root.kind is CheckpointKind.REGISTRY else keys_of(entry)


def opening(cluster: Cluster, roles: Roles) -> Header:
    """The header of a witness: each group on its node, and something at the key for both.

    The keys of a container are what makes the first copies differ: on one node they are those of
    the replacing resource, across nodes each node has those of the resource that starts there.
    """
    title = f"{roles.replacing.resource} overwrites the data of {roles.replaced.resource}"
    start = _start(cluster, roles)
    header = Header("clusckpt-trace/1", start, title, "witness of a conflict (CKPT-INSTANCES)")
    needs = needs_of_resources(start)
    needed = {
        name for entry in (roles.replaced, roles.replacing) for name in needs[fold(entry.resource)]
    }
    theirs = [one for one in start.resources if fold(one.name) in needed]
    return msgspec.structs.replace(
        header,
        registry=_registry(roles, theirs, cluster.platform),
        containers=_containers(roles, theirs),
    )


def _registry(
    roles: Roles, players: Iterable[Resource], platform: Platform
) -> dict[str, WrittenTree]:
    """Every root is there: without its copy, a resource may not come online (A27)."""
    entries = [entry for one in players for entry in roots_of(one, platform)]
    registry = [entry for entry in entries if entry.root.kind is CheckpointKind.REGISTRY]
    roots = {entry.root: entry.text for entry in registry}
    return {node: {text: {} for text in roots.values()} for node in roles.nodes if roots}


def _containers(roles: Roles, players: Iterable[Resource]) -> dict[str, dict[str, str]]:
    """The keys of the container in question, and of any other container of the two."""
    others = {container_id(given): given for one in players for given in one.crypto_checkpoints}
    contested = _contested(roles) if roles.key.root.kind is CheckpointKind.CRYPTO else {}
    for given in (given for held in contested.values() for given in held):
        others.pop(container_id(given), None)
    beside = dict.fromkeys(others.values(), "keys")
    found = {node: {**contested.get(node, {}), **beside} for node in roles.nodes}
    return {node: held for node, held in found.items() if held}


def _contested(roles: Roles) -> dict[str, dict[str, str]]:
    if roles.elsewhere is None:
        return {roles.node: {roles.replacing.given: keys_of(roles.replacing)}}
    return {
        roles.node: {roles.replaced.given: keys_of(roles.replaced)},
        roles.elsewhere: {roles.replacing.given: keys_of(roles.replacing)},
    }


def _start(cluster: Cluster, roles: Roles) -> Cluster:
    owners = {
        fold(roles.replacing.group): roles.elsewhere or roles.node,
        fold(roles.replaced.group): roles.node,
    }
    entries = {fold(entry.resource): entry for entry in (roles.replaced, roles.replacing)}
    return msgspec.structs.replace(
        cluster,
        groups=tuple(
            msgspec.structs.replace(group, owner=owners.get(fold(group.name), group.owner))
            for group in cluster.groups
        ),
        resources=tuple(
            _playing(one, entries[fold(one.name)], cluster.platform)
            if fold(one.name) in entries
            else one
            for one in cluster.resources
        ),
    )


def _playing(resource: Resource, entry: CheckpointedRoot, platform: Platform) -> Resource:
    """The resource as it plays its part: with few roots beside the one in question."""
    if entry.root.kind is CheckpointKind.CRYPTO:
        return _with_one_name(resource, entry)
    return _with_few_nested(resource, entry, platform)


def _with_one_name(resource: Resource, entry: CheckpointedRoot) -> Resource:
    """The resource without other names of the container, whose copies could be of other keys."""
    kept = tuple(
        given
        for given in resource.crypto_checkpoints
        if given == entry.given or container_id(given) not in entry.root.folded
    )
    return msgspec.structs.replace(resource, crypto_checkpoints=kept)


def _with_few_nested(resource: Resource, entry: CheckpointedRoot, platform: Platform) -> Resource:
    """The resource without those of its roots that overlap the one in question, if many do."""
    roots = [
        (one, canonical_root(checkpoint_of(one, platform))) for one in resource.registry_checkpoints
    ]
    nested = {
        root
        for _, root in roots
        if root != entry.root and (root.covers(entry.root) or entry.root.covers(root))
    }
    if len(nested) <= MOST_NESTED:
        return resource
    kept = tuple(one for one, root in roots if root not in nested)
    return msgspec.structs.replace(resource, registry_checkpoints=kept)
