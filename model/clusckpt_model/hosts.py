"""A set of nodes that may be known only in part."""

from collections.abc import Iterable
from dataclasses import dataclass

from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Resource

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


def possible_owners(resource: Resource) -> Hosts:
    """Return the possible owners of a resource, ignoring the rest of its group."""
    if resource.possible_owners is None:
        return Hosts(NO_NODES, None)
    owners = frozenset(map(fold, resource.possible_owners))
    return Hosts(owners, None if "possible_owners" in resource.not_known else owners)
