"""The two versions of a cluster whose design differs from its output, and what they show.

The review analyses one merged cluster, which has every collision of both versions. Each version is
that cluster without the other side of the differences. They show whether a finding is in the
cluster today, or would only come with the design.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from operator import attrgetter

from msgspec.structs import replace

from clusckpt.design.collisions.hosts import Hosts, all_hosts, hosts_of_groups, possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Group, Resource
from clusckpt_spec.formats.review import Difference

_Side = Callable[[Difference], tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class Versions:
    """A cluster as its design has it, and as its output does. Each side fills the other's gaps."""

    designed: Cluster
    reported: Cluster


def versions_of(merged: Cluster, differences: Sequence[Difference]) -> Versions:
    """Split a merged cluster again."""
    return Versions(
        _version(merged, differences, attrgetter("in_design")),
        _version(merged, differences, attrgetter("in_output")),
    )


def by_subject(differences: Iterable[Difference]) -> dict[Folded, list[Difference]]:
    """Return the differences of each resource."""
    found: dict[Folded, list[Difference]] = defaultdict(list)
    for difference in differences:
        if difference.kind not in {"nodes", "preferred owners"}:
            found[fold(difference.subject)].append(difference)
    return found


def _version(merged: Cluster, differences: Sequence[Difference], side: _Side) -> Cluster:
    of_resource = by_subject(differences)
    resources = [
        _with_side(resource, of_resource[fold(resource.name)], side)
        for resource in merged.resources
        if all(d.kind != "resource" or side(d) for d in of_resource[fold(resource.name)])
    ]
    groups = {fold(group.name): group for group in merged.groups}
    for resource in resources:
        groups.setdefault(fold(resource.group), Group(resource.group))
    return replace(merged, resources=tuple(resources), groups=tuple(groups.values()))


def _with_side(resource: Resource, differences: Iterable[Difference], side: _Side) -> Resource:
    """Return a resource as one side of its differences has it."""
    absent_keys: set[tuple[Folded, bool]] = set()
    absent_containers: set[Folded] = set()
    for difference in differences:
        values = side(difference)
        name = fold((*difference.in_design, *difference.in_output, "")[0])
        match difference.kind:
            case "registry checkpoint" if not values:
                absent_keys.add((name, difference.view == "32"))
            case "crypto checkpoint" if not values:
                absent_containers.add(name)
            case "possible owners" if _has_both_lists(resource, difference):
                resource = replace(resource, possible_owners=values)
            case "group":
                resource = replace(resource, group=values[0])
            case "dependencies":
                resource = replace(resource, dependencies=values)
    keys = (
        entry
        for entry in resource.registry_checkpoints
        if (fold(entry.key), entry.view == "32") not in absent_keys
    )
    containers = (c for c in resource.crypto_checkpoints if fold(c) not in absent_containers)
    return replace(resource, registry_checkpoints=tuple(keys), crypto_checkpoints=tuple(containers))


def _has_both_lists(resource: Resource, difference: Difference) -> bool:
    """Return whether the possible owners are those of the two files, which a script can change."""
    both = {*map(fold, (*difference.in_design, *difference.in_output))}
    return {*map(fold, resource.possible_owners or ())} == both


def with_hosts_of_both(merged: Cluster, versions: Versions) -> Cluster:
    """Let each group run wherever one of its members can in either version.

    A group runs only where all its members can. So a disk that only the design has, with two
    possible owners, would otherwise hide a collision that the cluster has on a third node.
    """
    group_of = {fold(resource.name): fold(resource.group) for resource in merged.resources}
    hosts: dict[Folded, set[Hosts]] = defaultdict(set)
    for version in versions.designed, versions.reported:
        of_group = hosts_of_groups(version)
        for resource in version.resources:
            hosts[group_of[fold(resource.name)]].add(of_group[fold(resource.group)])
    resources = (
        _widened(resource, all_hosts(hosts[fold(resource.group)]), merged.nodes)
        for resource in merged.resources
    )
    return replace(merged, resources=tuple(resources))


def _widened(resource: Resource, hosts: Hosts, nodes: Sequence[str]) -> Resource:
    """Return a resource whose possible owners do not keep its group from any of `hosts`."""
    own = possible_owners(resource)
    # An incomplete list gets only the nodes that are certain, so it shows no new collision.
    upper_bound = None if own.at_most is None else hosts.at_most
    lacking = (hosts.at_least if upper_bound is None else upper_bound) - own.at_least
    owners = (*(resource.possible_owners or ()), *(n for n in nodes if fold(n) in lacking))
    if not owners:
        return resource
    not_known = resource.not_known
    if upper_bound is None and "possible_owners" not in not_known:
        not_known = (*not_known, "possible_owners")
    return replace(resource, possible_owners=owners, not_known=not_known)
