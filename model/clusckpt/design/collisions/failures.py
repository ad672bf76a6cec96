"""What has to fail until a conflict is live, and where groups go when nodes fail.

A group goes to the first of its preferred owners that is up and can host all of it; the service
selects "based on preferences and limitations on where the resources in the group can be owned"
([MS-CMRP] 3.1.4.1.52). Where no preference decides, it may go to any node that can host it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from clusckpt.core.names import Folded, fold
from clusckpt.design.collisions.hosts import hosts_of_groups
from clusckpt.design.collisions.pairs import Conflict
from clusckpt_spec.formats.cluster import Cluster, Group


def failures_until_live(conflict: Conflict, owners: Mapping[Folded, Folded]) -> int:
    """How many nodes have to fail until both resources can be online on one node: 0, 1 or 2.

    Args:
        conflict: the conflict.
        owners: the node that owns each group now; a group that is left out may be anywhere.
    """
    groups = [fold(entry.group) for entry in (conflict.first, conflict.second)]
    there = {owners[group] for group in groups if group in owners}
    return min(len(there - {fold(node)}) for node in conflict.nodes)


@dataclass(frozen=True, slots=True)
class Failover:
    """Where a group goes from a node that fails: to one of these nodes, or nowhere."""

    group: str
    owner: str
    nodes: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class LiveConflict:
    """A conflict whose resources are on one node after a failure, or may be (`certain` false)."""

    conflict: Conflict
    nodes: tuple[str, ...]
    certain: bool


@dataclass(frozen=True, slots=True)
class Failure:
    """What comes of the failure of some nodes at once."""

    failed: tuple[str, ...]
    moved: tuple[Failover, ...]
    live: tuple[LiveConflict, ...]


class Failures:
    """Says of any nodes what comes of their failure, as far as some conflicts are concerned."""

    def __init__(self, cluster: Cluster, conflicts: Iterable[Conflict]) -> None:
        """Take the conflicts, and what the design says of their groups."""
        self._conflicts = list(conflicts)
        concerned = {
            fold(entry.group) for one in self._conflicts for entry in (one.first, one.second)
        }
        self._nodes = {fold(node): node for node in cluster.nodes}
        self._hosts = hosts_of_groups(cluster)
        self._groups = [
            group
            for group in cluster.groups
            if group.owner is not None and fold(group.name) in concerned
        ]

    def after(self, failed: Iterable[str]) -> Failure:
        """What comes of the failure of some nodes, which may be spelled in any case."""
        down = {fold(node) for node in failed}
        places = {fold(group.name): self._places(group, down) for group in self._groups}
        return Failure(
            failed=tuple(node for folded, node in self._nodes.items() if folded in down),
            moved=tuple(
                Failover(group.name, group.owner or "", places[fold(group.name)])
                for group in self._groups
                if fold(group.owner or "") in down
            ),
            live=tuple(live for one in self._conflicts for live in _live(one, places)),
        )

    def _places(self, group: Group, down: set[Folded]) -> tuple[str, ...]:
        """Where a group is after a failure: where it was, or where it may have gone."""
        owner = fold(group.owner or "")
        if owner not in down:
            return (self._nodes[owner],)
        hosts = self._hosts[fold(group.name)].at_least
        able = {folded: node for folded, node in self._nodes.items() if folded in hosts - down}
        preferred = [able[fold(node)] for node in group.preferred_owners if fold(node) in able]
        return tuple(preferred[:1] or able.values())


def _live(conflict: Conflict, places: Mapping[Folded, tuple[str, ...]]) -> Iterator[LiveConflict]:
    groups = fold(conflict.first.group), fold(conflict.second.group)
    first, second = (places.get(group, ()) for group in groups)
    met = tuple(node for node in first if node in second and node in conflict.nodes)
    if met:
        certain = groups[0] == groups[1] or len(first) == len(second) == 1
        yield LiveConflict(conflict, met, certain)
