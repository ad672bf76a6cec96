"""Compute which nodes can host each resource and group.

A group moves as a unit (MsCS/groups), so it can only move to a node that is a possible owner of all
its resources. A resource can also be online on its group's current owner, if that node is a
possible owner of the resource and all its dependencies.

Unknown possible owners may be any nodes, but the other resources of the group still bound the
result. A group without a known owner is assumed to be on a node that it could move to. If there is
no such node, its location is unknown.

If the reading replicates copies (A31), they reach every possible owner of the resource itself, also
those that its group cannot move to.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import reduce

from msgspec.structs import replace

from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import cluster as written
from clusckpt_spec.formats.cluster import Cluster


def dependency_closures(cluster: Cluster) -> Mapping[Folded, frozenset[Folded]]:
    """Map each resource to itself and its transitive dependencies (MsCS/resource-dependencies)."""
    direct = {
        fold(resource.name): [*map(fold, resource.dependencies)] for resource in cluster.resources
    }

    def needed(name: Folded) -> frozenset[Folded]:
        closure = {name}
        pending = [name]
        while pending:
            further = {
                dependency for dependency in direct[pending.pop()] if dependency in direct
            } - closure
            closure |= further
            pending += further
        return frozenset(closure)

    return {name: needed(name) for name in direct}


NO_NODES: frozenset[Folded] = frozenset()


@dataclass(frozen=True, slots=True)
class Hosts:
    """Lower and upper bounds on the set of nodes that can host a resource or group.

    `at_most` is None if there is no upper bound.
    """

    at_least: frozenset[Folded]
    at_most: frozenset[Folded] | None

    @property
    def known(self) -> bool:
        """Whether the set is known exactly."""
        return self.at_least == self.at_most

    @property
    def nowhere(self) -> bool:
        """Whether the set is certainly empty."""
        return self.at_most is not None and not self.at_most

    def may_include(self, node: Folded) -> bool:
        """Return whether the node can be in the set."""
        return self.at_most is None or node in self.at_most


def common_hosts(first: Hosts, second: Hosts) -> Hosts:
    """Return the intersection of two sets of hosts.

    >>> n1, n2 = (Hosts(nodes, nodes) for nodes in (frozenset({"N1"}), frozenset({"N2"})))
    >>> common_hosts(n1, n2).nowhere, common_hosts(n1, Hosts(NO_NODES, None)).nowhere
    (True, False)
    """
    bounds = [hosts.at_most for hosts in (first, second) if hosts.at_most is not None]
    at_most = frozenset.intersection(*bounds) if bounds else None
    return Hosts(first.at_least & second.at_least, at_most)


def all_hosts(sets: Iterable[Hosts]) -> Hosts:
    """Return the union of sets of hosts."""
    distinct = set(sets)
    bounds = [hosts.at_most for hosts in distinct if hosts.at_most is not None]
    at_most = NO_NODES.union(*bounds) if len(bounds) == len(distinct) else None
    return Hosts(NO_NODES.union(*(hosts.at_least for hosts in distinct)), at_most)


@dataclass(frozen=True, slots=True)
class Reach:
    """The nodes that can host a resource, and those on which its copies can be written."""

    hosts: Hosts
    written: Hosts

    def shared_with(self, other: "Reach") -> Hosts:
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
    hosts = hosts_of_resources(cluster)
    return {
        name: Reach(hosts[name], possible_owners(resource) if replicates else hosts[name])
        for resource in cluster.resources
        for name in (fold(resource.name),)
    }


def possible_owners(resource: written.Resource) -> Hosts:
    """Return the possible owners of a resource, ignoring the rest of its group."""
    if resource.possible_owners is None:
        return Hosts(NO_NODES, None)
    owners = frozenset(map(fold, resource.possible_owners))
    return Hosts(owners, None if "possible_owners" in resource.not_known else owners)


def hosts_of_groups(cluster: written.Cluster) -> Mapping[Folded, Hosts]:
    """Map each non-empty group to the nodes that it can move to."""
    return _hosts_of_groups(
        (fold(resource.group), possible_owners(resource)) for resource in cluster.resources
    )


def hosts_of_resources(cluster: written.Cluster) -> Mapping[Folded, Hosts]:
    """Map each resource to the nodes that can host it."""
    alone = {fold(resource.name): possible_owners(resource) for resource in cluster.resources}
    needs = dependency_closures(cluster)
    groups = hosts_of_groups(cluster)
    owners = owners_of_groups(cluster)
    return {
        fold(resource.name): _resource_hosts(
            groups[fold(resource.group)],
            owners.get(fold(resource.group)),
            reduce(common_hosts, (alone[needed] for needed in needs[fold(resource.name)])),
        )
        for resource in cluster.resources
    }


def _hosts_of_groups(members: Iterable[tuple[Folded, Hosts]]) -> dict[Folded, Hosts]:
    groups: dict[Folded, list[Hosts]] = {}
    for group, hosts in members:
        groups.setdefault(group, []).append(hosts)
    return {group: reduce(common_hosts, hosts) for group, hosts in groups.items()}


def _resource_hosts(group: Hosts, owner: Folded | None, own: Hosts) -> Hosts:
    """Combine the hosts of a group with its current owner, if `own` allows that node."""
    if owner is None:
        return Hosts(NO_NODES, own.at_most) if group.nowhere else group
    here = frozenset({owner})
    at_least = group.at_least | (here & own.at_least)
    if group.at_most is None or not own.may_include(owner):
        return Hosts(at_least, group.at_most)
    return Hosts(at_least, group.at_most | here)


def owners_of_groups(cluster: written.Cluster) -> Mapping[Folded, Folded]:
    """Map each group with a known owner to that node."""
    return {
        fold(group.name): fold(group.owner) for group in cluster.groups if group.owner is not None
    }


def stranded_resources(cluster: Cluster) -> Iterator[tuple[written.Resource, str]]:
    """Yield each resource whose group is on a node that it cannot run on, with that node."""
    owners = {fold(group.name): group.owner for group in cluster.groups}
    for resource in cluster.resources:
        owner = owners.get(fold(resource.group))
        if owner is not None and not possible_owners(resource).may_include(fold(owner)):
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
