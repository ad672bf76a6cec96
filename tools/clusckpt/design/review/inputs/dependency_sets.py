"""Keep the dependency sets of a merged design valid, and only where they say more than a list."""

from collections.abc import Iterable

from msgspec.structs import replace

from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups, sets_of_alternatives
from clusckpt_spec.formats.cluster import Cluster, DependencySets


def restricted_to(sets: DependencySets | None, names: Iterable[str]) -> DependencySets | None:
    """Return dependency sets without the resources that are not among some names."""
    if not sets:
        return sets
    kept = set(map(fold, names))
    remaining = (tuple(name for name in members if fold(name) in kept) for members in sets)
    return tuple(filter(None, remaining))


def without_redundant_sets(cluster: Cluster) -> Cluster:
    """Drop the sets that a flat list implies, so that an ordinary export does not have them."""
    if all(resource.dependency_sets is None for resource in cluster.resources):
        return cluster
    groups = place_groups(cluster)
    resources = tuple(
        resource
        if _needs_sets(groups[fold(resource.group)], fold(resource.name))
        else replace(resource, dependency_sets=None)
        for resource in cluster.resources
    )
    return replace(cluster, resources=resources)


def _needs_sets(group: GroupPlacement, name: Folded) -> bool:
    if sets_of_alternatives(group.members[name]):
        return True
    if len(group.providers[name] & group.addresses) > 1:
        return True
    # Only the sets of all other members show that such an address is nobody's alternative.
    return group.has_differing_addresses and bool(group.unused_addresses)
