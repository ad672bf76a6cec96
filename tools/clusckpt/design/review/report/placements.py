"""Describe the nodes on which a resource can run, and the members of its group that limit them.

A collision is decided by these nodes, not by the resource's own possible owners, so a report that
showed only the latter would seem to contradict its verdict.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from clusckpt.design.collisions.hosts import ANYWHERE
from clusckpt.design.review.report.descriptions import abbreviated_list
from clusckpt_model.hosts import Hosts
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups
from clusckpt_spec.formats.cluster import Cluster


class Placement(NamedTuple):
    """The nodes of a resource or group, and the members that limit them, with their own nodes.

    `copies` has the nodes to which a reading replicates the resource's data, if they differ.
    """

    nodes: str
    limits: tuple[str, ...]
    copies: str = ""

    @property
    def reasons(self) -> str:
        """The clause that follows the nodes in a sentence, such as ", limited by ...", if any."""
        limits = f", limited by {'; '.join(self.limits)}" if self.limits else ""
        return limits + (f"; its copies reach {self.copies}" if self.copies else "")


class Placements:
    """The placements of the resources and groups of a design."""

    def __init__(self, cluster: Cluster, *, replicates: bool = False) -> None:
        """Index a design, for a reading that replicates copies to possible owners or does not."""
        self._cluster = cluster
        self._replicates = replicates
        self._nodes = {fold(node): node for node in cluster.nodes}
        self._resources = {resource.name: resource for resource in cluster.resources}
        self._groups = place_groups(cluster)
        self._members: dict[Folded, dict[tuple[Hosts, Hosts], list[str]]] = defaultdict(dict)
        """The members of each group, by their possible owners and the nodes that they allow it."""
        for group_name, group in self._groups.items():
            for name, member in group.members.items():
                nodes = group.owners[name], group.limit(name)
                self._members[group_name].setdefault(nodes, []).append(member.name)

    def of_resource(self, name: str) -> Placement:
        """Return where a resource can run, with the members that exclude one of its own nodes."""
        resource = self._resources[name]
        group = self._groups[fold(resource.group)]
        hosts = group.hosts(fold(name))
        own = group.owners[fold(name)]
        allowed = {node for node in self._nodes if own.may_include(node)}
        limits = [*self._limits(resource.group, allowed)]
        if own.known and len(allowed) < len(self._nodes):
            limits.insert(0, "its own possible owners")
        nodes = self._text(hosts)
        if here := [node for node in hosts.at_least if not group.targets.may_include(node)]:
            nodes += f" ({self._nodes.get(here[0], here[0])} only until its group moves)"
        copies = self._text(own) if self._replicates and own != hosts else ""
        return Placement(nodes, tuple(limits), copies)

    def sentences(self, resources: Iterable[str]) -> Iterator[str]:
        """Yield a sentence on where each of some resources can run."""
        for name in resources:
            placement = self.of_resource(name)
            yield f"{name} can run on {placement.nodes}{placement.reasons}"

    def of_groups(self) -> Iterator[tuple[str, str, Placement]]:
        """Yield each group with its current owner and the nodes that it can move to."""
        for group in self._cluster.groups:
            placed = self._groups.get(fold(group.name))
            nodes = self._text(placed.targets if placed else ANYWHERE.hosts)
            limits = tuple(self._limits(group.name, set(self._nodes)))
            yield group.name, group.owner or "not known", Placement(nodes, limits)

    def _limits(self, group: str, allowed: set[Folded]) -> Iterator[str]:
        """Yield the members of a group that exclude one of some nodes, or may do so."""
        for (owners, limit), names in self._members[fold(group)].items():
            if not allowed <= limit.at_least:
                nodes = self._text(owners, "not known", "none")
                yield f"{abbreviated_list(names)} (possible owners {nodes})"

    def _text(self, hosts: Hosts, unknown: str = "unknown nodes", empty: str = "no node") -> str:
        """List the certain nodes in the cluster's order, and then the uncertain ones."""
        certain, uncertain = (
            ", ".join(name for node, name in self._nodes.items() if node in nodes)
            for nodes in (hosts.at_least, (hosts.at_most or frozenset()) - hosts.at_least)
        )
        if hosts.at_most is None:
            return f"{certain}, perhaps others" if certain else unknown
        return ", ".join(filter(None, (certain, uncertain and f"perhaps {uncertain}"))) or empty
