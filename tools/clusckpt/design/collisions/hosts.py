"""Look up the hosts of all resources and groups of a design, by `clusckpt_model.placement`.

If the reading replicates copies (A31), they reach every possible owner of the resource itself, also
those that its group cannot move to.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from msgspec.structs import replace

from clusckpt_model.hosts import NO_NODES, Hosts, all_hosts, common_hosts
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups, reachable
from clusckpt_spec.formats import cluster as written
from clusckpt_spec.formats.cluster import Cluster


def dependency_closures(cluster: Cluster) -> Mapping[Folded, frozenset[Folded]]:
    """Map each resource to itself and its transitive dependencies (MsCS/resource-dependencies)."""
    resources = {fold(resource.name): resource for resource in cluster.resources}
    direct = {
        name: resources.keys() & map(fold, resource.dependencies)
        for name, resource in resources.items()
    }
    return {name: frozenset(reachable([name], direct)) for name in direct}


@dataclass(frozen=True, slots=True)
class Reach:
    """The nodes that can host a resource, and those on which its copies can be written."""

    hosts: Hosts
    written: Hosts

    def shared_with(self, other: Reach) -> Hosts:
        """Return the nodes on which one resource can be online and receive the other's copies."""
        return all_hosts(
            (common_hosts(self.hosts, other.written), common_hosts(self.written, other.hosts))
        )


ANYWHERE = Reach(Hosts(NO_NODES, None), Hosts(NO_NODES, None))
"""The reach of a resource about which nothing is known."""


def combined_reach(reaches: Iterable[Reach]) -> Reach:
    """Return the reach of several resources together."""
    distinct = set(reaches)
    return Reach(
        all_hosts(reach.hosts for reach in distinct), all_hosts(reach.written for reach in distinct)
    )


def reach_of_resources(cluster: Cluster, *, replicates: bool) -> Mapping[Folded, Reach]:
    """Map each resource to its reach, under a reading that replicates copies or does not."""
    return {
        name: reach_of(group, name, replicates=replicates)
        for group in place_groups(cluster).values()
        for name in group.members
    }


def reach_of(group: GroupPlacement, name: Folded, *, replicates: bool) -> Reach:
    """Return the reach of one member of a group."""
    hosts = group.hosts(name)
    return Reach(hosts, group.owners[name] if replicates else hosts)


def hosts_of_groups(cluster: written.Cluster) -> Mapping[Folded, Hosts]:
    """Map each non-empty group to the nodes that it can move to."""
    return {name: group.targets for name, group in place_groups(cluster).items()}


def hosts_of_resources(cluster: written.Cluster) -> Mapping[Folded, Hosts]:
    """Map each resource to the nodes that can host it."""
    groups = place_groups(cluster).values()
    return {name: group.hosts(name) for group in groups for name in group.members}


def owners_of_groups(cluster: written.Cluster) -> Mapping[Folded, Folded]:
    """Map each group with a known owner to that node."""
    return {
        fold(group.name): fold(group.owner) for group in cluster.groups if group.owner is not None
    }


def stranded_resources(cluster: Cluster) -> Iterator[tuple[written.Resource, str]]:
    """Yield each resource whose group is on a node that it does not allow, with that node."""
    groups = place_groups(cluster)
    owners = {fold(group.name): group.owner for group in cluster.groups}
    for resource in cluster.resources:
        owner = owners.get(fold(resource.group))
        limit = groups[fold(resource.group)].limit(fold(resource.name))
        if owner is not None and not limit.may_include(fold(owner)):
            yield resource, owner


def with_current_owners(cluster: Cluster) -> Cluster:
    """Return the design in which every resource can also run where its group is now."""
    widened = {
        resource.name: replace(resource, possible_owners=(*(resource.possible_owners or ()), owner))
        for resource, owner in stranded_resources(cluster)
    }
    if not widened:
        return cluster
    return replace(cluster, resources=tuple(widened.get(r.name, r) for r in cluster.resources))
