"""Simulate node failures: where groups move, and which conflicts become live.

A conflict is live when both of its resources are on the same node or, if copies are replicated,
when one is on a node that receives those of the other. A group moves to its first
preferred owner that is up and can host the whole group; the service selects "based on preferences
and limitations on where the resources in the group can be owned" ([MS-CMRP] 3.1.4.1.52). Without
such an owner, it may move to any node that can host it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from clusckpt.design.collisions.hosts import hosts_of_groups
from clusckpt.design.collisions.pairs import Conflict
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Group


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
    """The result of a simultaneous failure of some nodes."""

    failed: tuple[str, ...]
    moved: tuple[Failover, ...]
    live: tuple[LiveConflict, ...]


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
        self._groups = [
            group
            for group in cluster.groups
            if group.owner is not None and fold(group.name) in involved
        ]

    def after(self, failed: Iterable[str]) -> Failure:
        """Return the result of a failure of these nodes. Names are case-insensitive."""
        down = {fold(node) for node in failed}
        locations = {fold(group.name): self._nodes_after(group, down) for group in self._groups}
        return Failure(
            failed=tuple(node for folded, node in self._nodes.items() if folded in down),
            moved=tuple(
                Failover(group.name, group.owner or "", locations[fold(group.name)])
                for group in self._groups
                if fold(group.owner or "") in down
            ),
            live=tuple(
                live
                for conflict in self._conflicts
                for live in _live_conflicts(conflict, locations)
            ),
        )

    def _nodes_after(self, group: Group, down: set[Folded]) -> tuple[str, ...]:
        """Return the current owner of a group if it is up, otherwise the possible targets."""
        owner = fold(group.owner or "")
        if owner not in down:
            return (self._nodes[owner],)
        hosts = self._hosts[fold(group.name)].at_least
        available = {folded: node for folded, node in self._nodes.items() if folded in hosts - down}
        preferred = [
            available[fold(node)] for node in group.preferred_owners if fold(node) in available
        ]
        return tuple(preferred[:1] or available.values())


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
