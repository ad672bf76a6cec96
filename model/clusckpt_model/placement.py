"""Where a group and its members can run. Reviews, repairs, queries and the model all ask here.

A group moves as a unit (MsCS/groups), so a node must be a possible owner of every member that the
group needs. Of alternatives, as in `[IP 1] or [IP 2]`, it needs only one, so they allow the union
of their nodes. No source states that rule. We infer it from two pages about addresses: SQL Server
multi-subnet clustering; Azure Premium Storage with SQL Server.

The result has a lower and an upper bound, which differ for four reasons:

- The possible owners of a member are unknown.
- The group has several addresses, and the design does not say whether it needs one or all.
- The dependencies of a member are not known, and the group has several members of one type.
- SQL Server rewrites the list of an availability group (SQL Server manages possible owners).
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property, reduce
from itertools import chain
from typing import Final

from msgspec.structs import replace

from clusckpt_model.hosts import NO_NODES, Hosts, all_hosts, common_hosts, possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Resource

_ADDRESS: Final = re.compile(
    r"""(?<![a-z])v?ip(?:v[46])?(?![a-z]) | (?-i:[a-z]IP) | address | _[0-9]{1,3}(?:\.[0-9]+){3}""",
    re.IGNORECASE | re.VERBOSE,
)
"""Matches "IPv6 Tunnel Address", a translation such as "IP-Adresse", "PayIP2" and "AG_10.0.0.5"."""

_IP_NUMBER: Final = re.compile(
    r"[0-9]{1,3}(?:\.[0-9]{1,3}){3} | [0-9a-f]{1,4}(?::[0-9a-f]{0,4}){2}",
    re.IGNORECASE | re.VERBOSE,
)
"""Matches an IPv4 number, and the start of an IPv6 number such as "fd00::5"."""


def is_address(resource: Resource) -> bool:
    """Return whether a resource is an IP address. Without a type, its name may show that.

    Addresses rarely have checkpoints. So "IP Camera Service" with a checkpoint is none, and only a
    number, as in "IP Address 10.0.1.5", shows that such a resource is one.
    """
    if resource.type:
        return _ADDRESS.search(resource.type) is not None
    if resource.registry_checkpoints and not _IP_NUMBER.search(resource.name):
        return False
    return _ADDRESS.search(resource.name) is not None


def is_network_name(resource_type: str) -> bool:
    """Return whether a type is that of a network name, which may be a distributed one."""
    return "network name" in resource_type.lower()


def is_availability_group(resource: Resource) -> bool:
    """Return whether SQL Server manages the possible owners and the moves of a resource."""
    return "availability group" in resource.type.lower()


def sets_of_alternatives(resource: Resource) -> list[list[Folded]]:
    """Return the stated dependency sets of a resource that have several names."""
    return [[*map(fold, names)] for names in resource.dependency_sets or () if len(names) > 1]


def reachable(names: Iterable[Folded], edges: Mapping[Folded, Iterable[Folded]]) -> set[Folded]:
    """Return some names and all to which a path of edges leads from them."""
    found = set(names)
    pending = [*found]
    while pending:
        further = set(edges[pending.pop()]) - found
        found |= further
        pending += further
    return found


class GroupPlacement:
    """The nodes of one group. All names are folded.

    Attributes:
        members: the resources of the group.
        owner: the node that the group is on, if that is known.
        owners: the possible owners of each member, regardless of the others.
        addresses: the members that are IP addresses.
        providers: the direct dependencies of each member, including all alternatives.
    """

    def __init__(
        self, members: Iterable[Resource], owner: Folded | None, nodes: frozenset[Folded] | None
    ) -> None:
        """Index a group. `nodes` are all nodes of the cluster, or None if they are unknown."""
        self.members = {fold(member.name): member for member in members}
        self.owner = owner
        self.owners: dict[Folded, Hosts] = {}
        self.providers: dict[Folded, set[Folded]] = {}
        for name, member in self.members.items():
            listed = possible_owners(member)
            is_rewritten = is_availability_group(member)
            self.owners[name] = Hosts(listed.at_least, nodes) if is_rewritten else listed
            self.providers[name] = self.members.keys() & map(fold, member.dependencies)
        self.addresses = {name for name, member in self.members.items() if is_address(member)}
        for name, member in self.members.items():
            if is_network_name(member.type):
                # What a name depends on is probably an address, whatever it is called.
                untyped = (other for other in self.providers[name] if not self.members[other].type)
                self.addresses.update(untyped)

    @cached_property
    def has_availability_group(self) -> bool:
        """Whether only SQL Server should move the group or change its possible owners."""
        return any(map(is_availability_group, self.members.values()))

    @cached_property
    def has_differing_addresses(self) -> bool:
        """Whether "and" and "or" between the addresses can allow different nodes."""
        return len({self.owners[name] for name in self.addresses}) > 1

    @cached_property
    def unused_addresses(self) -> set[Folded]:
        """The addresses on which no member is known to depend."""
        return self.addresses.difference(*self.providers.values())

    @cached_property
    def unclear_addresses(self) -> set[Folded]:
        """The addresses that may be alternatives, although no set says so."""
        unclear: set[Folded] = set()
        if not self.has_differing_addresses:
            return unclear
        for name in self.members:
            listed = self._unstated(name) & self.addresses
            if len(listed) > 1:
                unclear |= listed
        others = (self.members[name] for name in self.members.keys() - self.addresses)
        if any(member.dependency_sets is None for member in others):
            unclear |= self.unused_addresses
        return unclear

    @cached_property
    def unclear_members(self) -> dict[Folded, set[Folded]]:
        """The members that an unknown expression may have as alternatives, each with the others.

        They have one type, and can start on different nodes. All addresses count as one type, and
        a member without a type may have any. Two disks with the owners {A} and {A, B} may thus let
        their group run on B.
        """
        if not any("dependencies" in member.not_known for member in self.members.values()):
            return {}
        by_type = defaultdict[str | None, set[Folded]](set)
        for name, member in self.members.items():
            by_type[None if name in self.addresses else fold(member.type)].add(name)
            if name in self.addresses and not member.type:  # Only its name suggests that.
                by_type[""].add(name)
        used = set[Folded]().union(*self.providers.values())
        unclear = defaultdict[Folded, set[Folded]](set)
        for typed in by_type.values():
            names = typed | by_type.get("", set())
            if len({self._starts[name] for name in names}) > 1:
                for name in names - used:
                    unclear[name] |= names
        return dict(unclear)

    @property
    def has_unclear_alternatives(self) -> bool:
        """Whether an "or" that the design does not state could give the group further nodes."""
        return bool(self.unclear_addresses or self.unclear_members)

    @property
    def may_exceed_lists(self) -> bool:
        """Whether complete lists of possible owners can still leave the group's nodes open."""
        return self.has_availability_group or self.has_unclear_alternatives

    @cached_property
    def optional(self) -> set[Folded]:
        """The members that the group needs only as stated alternatives, or for their sake."""
        sets = chain.from_iterable(map(sets_of_alternatives, self.members.values()))
        candidates = reachable(chain.from_iterable(sets), self.providers)
        if not candidates:
            return candidates
        needed_outright = {
            name: [names[0] for names in self.dependency_sets(name) if len(names) == 1]
            for name in self.members
        }
        return candidates - reachable(self.members.keys() - candidates, needed_outright)

    @cached_property
    def maybe_optional(self) -> set[Folded]:
        """The optional members, and those that are optional if the unclear ones are."""
        unclear = (*self.unclear_addresses, *self.unclear_members)
        return self.optional | reachable(unclear, self.providers)

    def dependency_sets(self, name: Folded) -> list[list[Folded]]:
        """Return the sets of which a member needs one name each. A flat list counts as "and"."""
        return [*self._stated(name), *([provider] for provider in self._unstated(name))]

    def _stated(self, name: Folded) -> list[list[Folded]]:
        return [[*map(fold, names)] for names in self.members[name].dependency_sets or ()]

    def _unstated(self, name: Folded) -> set[Folded]:
        return self.providers[name].difference(*self._stated(name))

    @cached_property
    def _starts(self) -> Mapping[Folded, Hosts]:
        """The nodes on which each member could start with its dependencies, were the group there.

        The sets only shrink, so this also ends if contradicting files give a cycle.
        """
        dependents = defaultdict(list)
        for name, providers in self.providers.items():
            for provider in providers:
                dependents[provider].append(name)
        starts = dict(self.owners)
        pending = {name for name, providers in self.providers.items() if providers}
        while pending:
            name = pending.pop()
            hosts = reduce(common_hosts, self._requirements(name, starts), starts[name])
            if hosts != starts[name]:
                starts[name] = hosts
                pending.update(dependents[name])
        return starts

    def _requirements(self, name: Folded, starts: Mapping[Folded, Hosts]) -> Iterator[Hosts]:
        """Yield the nodes that each part of a member's dependency expression allows."""
        for names in self._stated(name):
            yield all_hosts(starts[provider] for provider in names)
        unstated = self._unstated(name)
        unclear = unstated & self.unclear_addresses
        yield from (starts[provider] for provider in unstated - unclear)
        union = all_hosts(starts[address] for address in unclear)
        yield from (Hosts(starts[address].at_least, union.at_most) for address in unclear)

    @cached_property
    def targets(self) -> Hosts:
        """The nodes to which the group can move."""
        indirect = self.maybe_optional
        is_cycle = indirect == self.members.keys() and not self.unclear_members
        if not indirect or is_cycle:
            return reduce(common_hosts, set(self.owners.values()))
        # The `indirect` members limit the group only through those that depend on them.
        limits = [self._starts[name] for name in self.members.keys() - indirect]
        union = all_hosts(self._starts[address] for address in self.addresses)
        unused = (
            self._starts[address] for address in self.unused_addresses - self.unclear_members.keys()
        )
        limits += (Hosts(hosts.at_least, union.at_most) for hosts in unused)
        for name, others in self.unclear_members.items():
            either = all_hosts(self._starts[other] for other in others)
            limits.append(Hosts(self._starts[name].at_least, either.at_most))
        return reduce(common_hosts, limits)

    def hosts(self, name: Folded) -> Hosts:
        """Return the nodes on which a member can be online: some targets, and perhaps the owner.

        A group without a known owner is assumed to be on a target. If there is no target, the
        group may be anywhere.
        """
        places = self.targets
        if self.owner is not None:
            here = frozenset({self.owner})
            places = all_hosts((places, Hosts(here, here)))
        elif places.nowhere:
            places = Hosts(NO_NODES, None)
        return common_hosts(places, self._starts[name])

    @property
    def able_to_run_now(self) -> set[Folded]:
        """The members that can certainly be online on the current owner."""
        return {name for name in self.members if self.owner in self.hosts(name).at_least}

    def limit(self, name: Folded) -> Hosts:
        """Return the nodes from which a member does not keep its group away."""
        return all_hosts((self.owners[name], self.targets))

    def idle_nodes(self, name: Folded) -> frozenset[Folded]:
        """Return the nodes on which the model starts an optional member that may stay offline.

        It may lack the node as a possible owner, or one of its own dependencies may.
        """
        if name not in self.optional:
            return NO_NODES
        return self.nodes_in_model(name) - self.hosts(name).at_least

    def nodes_in_model(self, name: Folded) -> frozenset[Folded]:
        """Return the possible owners that the model gives an optional member."""
        nodes = self.limit(name).at_least
        return nodes | {self.owner} if self.owner and name in self._needed_on_owner else nodes

    @cached_property
    def _needed_on_owner(self) -> set[Folded]:
        """Some members may run on an owner that is no target. They need their providers there."""
        return reachable(self.able_to_run_now, self.providers)


def place_groups(cluster: Cluster) -> dict[Folded, GroupPlacement]:
    """Return where each non-empty group can run, by its folded name.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Group
    >>> resources = (
    ...     Resource("IP 1", "G", possible_owners=("A",)),
    ...     Resource("IP 2", "G", possible_owners=("B",)),
    ...     Resource("Name", "G", possible_owners=("A", "B"), dependency_sets=(("IP 1", "IP 2"),)),
    ... )
    >>> cluster = Cluster(CLUSTER_FORMAT, ("A", "B"), (Group("G"),), resources)
    >>> sorted(place_groups(cluster)["G"].targets.at_least)
    ['A', 'B']
    """
    nodes = None if "nodes" in cluster.not_known else frozenset(map(fold, cluster.nodes))
    owners = {fold(group.name): fold(group.owner) for group in cluster.groups if group.owner}
    members = defaultdict(list)
    for resource in cluster.resources:
        members[fold(resource.group)].append(resource)
    return {group: GroupPlacement(members[group], owners.get(group), nodes) for group in members}


def _placed_by_model(cluster: Cluster) -> Iterable[GroupPlacement]:
    completed = tuple(
        replace(resource, possible_owners=resource.possible_owners or cluster.nodes)
        for resource in cluster.resources
    )
    return place_groups(replace(cluster, resources=completed)).values()


def idle_members(cluster: Cluster) -> dict[Resource, frozenset[Folded]]:
    """Return each resource that the model starts where it is idle, and those nodes."""
    if all(resource.dependency_sets is None for resource in cluster.resources):
        return {}
    return {
        resource: nodes
        for group in _placed_by_model(cluster)
        for name, resource in group.members.items()
        if (nodes := group.idle_nodes(name))
    }


def without_dependency_sets(cluster: Cluster) -> Cluster:
    """Return a design with the same placement for the model's steps, which know only "and".

    Each alternative gets the nodes on which its group can do without it. With `[IP 1] or [IP 2]`,
    both addresses then start in both sites. As always in the model, a resource without possible
    owners can run anywhere, and a flat list means "and".
    """
    if all(resource.dependency_sets is None for resource in cluster.resources):
        return cluster
    widened: dict[Folded, tuple[str, ...]] = {}
    for group in _placed_by_model(cluster):
        for name in group.optional:
            allowed = group.nodes_in_model(name)
            widened[name] = tuple(node for node in cluster.nodes if fold(node) in allowed)
    resources = tuple(
        replace(
            resource,
            possible_owners=widened.get(fold(resource.name), resource.possible_owners),
            dependency_sets=None,
        )
        for resource in cluster.resources
    )
    return replace(cluster, resources=resources)
