"""Simulate node failures: where groups move, and which conflicts become live.

A conflict is live when both of its resources are on the same node or, if copies are replicated,
when one is on a node that receives those of the other.

The sources disagree on where a group goes, so every node that one of them allows is a target.
Console help says that the most preferred owner wins. KB299631 says that it is the next available
node in a circular list: the preferred owners, then the other nodes by ID. A design does not show
the IDs. Without preferred owners, the target is random. KB299631 exempts the Cluster Group from
its list, so that group may go to any possible owner.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from clusckpt.design.collisions.hosts import ANYWHERE, hosts_of_groups
from clusckpt.design.collisions.pairs import Conflict
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Group

_CLUSTER_GROUP = fold("Cluster Group")
_CORE_RESOURCES = frozenset(
    map(fold, ("Cluster Name", "Cluster IP Address", "File Share Witness", "Cloud Witness"))
)
"""The names and types of resources that identify the Cluster Group if it has another name."""


def failures_until_live(conflict: Conflict, owners: Mapping[Folded, Folded]) -> int:
    """Return how many nodes (0, 1 or 2) must fail before a conflict can be live.

    Args:
        conflict: the conflict.
        owners: the current owner of each group; an omitted group may be on any node.
    """
    groups = [fold(entry.group) for entry in (conflict.first, conflict.second)]
    if conflict.replicated:
        nodes = set(map(fold, conflict.nodes))
        return int(all(group in owners and owners[group] not in nodes for group in groups))
    current_owners = {owners[group] for group in groups if group in owners}
    return min(len(current_owners - {fold(node)}) for node in conflict.nodes)


@dataclass(frozen=True, slots=True)
class Failover:
    """A group whose owner failed, and the nodes that it may move to (possibly none)."""

    group: str
    owner: str
    nodes: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class LiveConflict:
    """A conflict whose resources share a node after a failure, or may do so if not `certain`."""

    conflict: Conflict
    nodes: tuple[str, ...]
    certain: bool


@dataclass(frozen=True, slots=True)
class Failure:
    """The result of a simultaneous failure. Only preferred owners prevent `avoided` conflicts."""

    failed: tuple[str, ...]
    moved: tuple[Failover, ...]
    live: tuple[LiveConflict, ...]
    avoided: tuple[LiveConflict, ...] = ()


class FailureSimulator:
    """Computes the effect of node failures on a given set of conflicts."""

    def __init__(self, cluster: Cluster, conflicts: Iterable[Conflict]) -> None:
        """Index the groups involved in the conflicts."""
        self._conflicts = list(conflicts)
        involved = {
            fold(entry.group)
            for conflict in self._conflicts
            for entry in (conflict.first, conflict.second)
        }
        self._nodes = {fold(node): node for node in cluster.nodes}
        self._hosts = hosts_of_groups(cluster)
        self._groups = cluster.groups
        self._involved = [group for group in cluster.groups if fold(group.name) in involved]
        self._core_groups = {_CLUSTER_GROUP} | {
            fold(resource.group)
            for resource in cluster.resources
            if not _CORE_RESOURCES.isdisjoint((fold(resource.name), fold(resource.type)))
        }

    def after(self, failed: Iterable[str], *, every_group: bool = True) -> Failure:
        """Return the result of a failure. Without `every_group`, only groups in conflict move."""
        down = {fold(node) for node in failed}
        live = self._live(self._involved, down)
        avoided: Iterable[LiveConflict] = ()
        if any(group.preferred_owners for group in self._involved):
            plain = (Group(group.name, group.owner) for group in self._involved)
            known = {entry.conflict for entry in live}
            avoided = (entry for entry in self._live(plain, down) if entry.conflict not in known)
        return Failure(
            failed=tuple(node for folded, node in self._nodes.items() if folded in down),
            moved=tuple(
                Failover(group.name, group.owner, self._nodes_after(group, down))
                for group in (self._groups if every_group else self._involved)
                if group.owner and fold(group.owner) in down
            ),
            live=live,
            avoided=tuple(avoided),
        )

    def _live(self, groups: Iterable[Group], down: set[Folded]) -> tuple[LiveConflict, ...]:
        places = {fold(group.name): self._nodes_after(group, down) for group in groups}
        return tuple(live for pair in self._conflicts for live in _live_conflicts(pair, places))

    def _nodes_after(self, group: Group, down: set[Folded]) -> tuple[str, ...]:
        """Return the current owner of a group if it is up, otherwise the possible targets."""
        owner = fold(group.owner or "")
        if owner and owner not in down:
            return (self._nodes[owner],)
        hosts = self._hosts.get(fold(group.name), ANYWHERE.hosts)
        targets = [node for node in self._nodes if node not in down and hosts.may_include(node)]
        if owner and hosts.known and fold(group.name) not in self._core_groups:
            listed = [*map(fold, group.preferred_owners)]
            later = listed[listed.index(owner) :] if owner in listed else []
            best, following = ([n for n in part if n in targets][:1] for part in (listed, later))
            allowed = {*best, *(following or (node for node in targets if node not in listed))}
            targets = [node for node in targets if node in allowed]
        return tuple(self._nodes[node] for node in targets)


def _live_conflicts(
    conflict: Conflict, locations: Mapping[Folded, tuple[str, ...]]
) -> Iterator[LiveConflict]:
    groups = fold(conflict.first.group), fold(conflict.second.group)
    first, second = (locations.get(group, ()) for group in groups)
    shared = tuple(node for node in first if node in second and node in conflict.nodes)
    certain = groups[0] == groups[1] or len(first) == len(second) == 1
    if conflict.replicated and first and second:
        shared = tuple(node for node in conflict.nodes if node in first or node in second)
        certain = {*first} <= {*shared} or {*second} <= {*shared}
    if shared:
        yield LiveConflict(conflict, shared, certain)
