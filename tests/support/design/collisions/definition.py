"""The definition of a conflict, written directly. `find_conflicts` is tested against it.

`covers(r, k)`: key k lies under one of r's roots. `conflict(r, q, k, n)`: r and q are different,
both cover k, and both can be hosted by n. The collision theorem is about this relation.
"""

from clusckpt.design.collisions.hosts import dependency_closures
from clusckpt.design.collisions.roots import Root, roots_of
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster, Platform, Resource


def covers(resource: Resource, key: Root, platform: Platform = "x64") -> bool:
    """Return whether a key or container is at or under a root of the resource."""
    return any(entry.root.covers(key) for entry in roots_of(resource, platform))


def can_be_hosted(cluster: Cluster, resource: Resource, node: str) -> bool:
    """Return whether a node is known to be a possible owner of every resource in the group.

    The group's current owner only has to be a possible owner of the resource and its dependencies.
    """
    group = fold(resource.group)
    owned = any(
        fold(other.name) == group and _same_node(other.owner, node) for other in cluster.groups
    )
    members = [resource for resource in cluster.resources if fold(resource.group) == group]
    needs = dependency_closures(cluster)[fold(resource.name)]
    needed = (
        [resource for resource in members if fold(resource.name) in needs] if owned else members
    )
    return all(
        any(_same_node(owner, node) for owner in resource.possible_owners or ())
        for resource in needed
    )


def conflict(cluster: Cluster, r: Resource, q: Resource, key: Root, node: str) -> bool:
    """Return whether two resources conflict over a key on a node (CKPT-INSTANCES)."""
    return (
        fold(r.name) != fold(q.name)
        and covers(r, key, cluster.platform)
        and covers(q, key, cluster.platform)
        and can_be_hosted(cluster, r, node)
        and can_be_hosted(cluster, q, node)
    )


def _same_node(owner: str | None, node: str) -> bool:
    return owner is not None and fold(owner) == fold(node)
