"""Decide which collisions depend on the group in a damaged row of resources.

For example, the row of a disk with two possible owners is damaged. If that disk is in the group of
one resource of a pair, it may keep the two apart.
"""

import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from itertools import takewhile

from msgspec.structs import replace

from clusckpt.design.collisions import Conflict, Undecided, find_conflicts
from clusckpt.design.collisions.hosts import hosts_of_resources
from clusckpt.design.review.inputs.dependency_edits import with_open_owners
from clusckpt.importers.checkpoint_list import NEXT_COLUMN
from clusckpt.importers.facts import DamagedRow
from clusckpt.importers.pasted_text import ELLIPSIS
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster, Resource

NAMELESS = ""
"""A resource whose name is lost in its own row, and in that of its possible owners, if any."""


def possible_groups(cluster: Cluster, rows: Sequence[DamagedRow]) -> dict[str, frozenset[str]]:
    """Return the groups that some damaged rows leave possible, for each resource without one."""
    cells = _GroupCells(cluster, rows)
    resources = {fold(resource.name) for resource in cluster.resources}
    owner_rows = [row for row in rows if row.shows == "owners"]
    limiting = {fold(row.name) for row in owner_rows if _may_limit(row, cluster)}
    owner_cells = _CellsByName((row.name, "") for row in owner_rows if _visible(row.name))

    def matters(resource: Resource) -> bool:
        """A damaged row of owners with another name shows every node, or counts as nameless."""
        has_checkpoints = resource.registry_checkpoints or resource.crypto_checkpoints
        if has_checkpoints or resource.possible_owners or fold(resource.name) in limiting:
            return True
        return not owner_cells.about(resource.name)

    lost = (r for r in cluster.resources if r.group.startswith(UNKNOWN_GROUP) and matters(r))
    possible = {resource.name: cells.groups_of(resource.name) for resource in lost}
    possible[NAMELESS] = cells.groups_of_new_resources().union(
        *map(cells.groups_of, limiting - resources)
    )
    return {name: candidates for name, candidates in possible.items() if candidates}


class _GroupCells:
    """What the damaged rows of resources still show of their groups.

    For example, the row `Disk 1   SQL...` leaves each group possible whose name begins with SQL.
    """

    def __init__(self, cluster: Cluster, rows: Sequence[DamagedRow]) -> None:
        self._groups = {group.name: _without_spaces(group.name) for group in cluster.groups}
        self._beginning_with = cache(self._find_groups)
        resources = {fold(resource.name) for resource in cluster.resources}
        with_owners = (row.name for row in rows if row.shows == "owners")
        known = _CellsByName((name, "") for name in filter(_visible, [*resources, *with_owners]))
        self._by_whole_name = defaultdict[Folded, set[str]](set)
        self._of_new_resources = set[str]()
        with_cut_name = []
        for row in (row for row in rows if row.shows == "group"):
            group = _visible(row.cells[0].partition(NEXT_COLUMN)[2])
            if fold(row.name) in resources:
                self._by_whole_name[fold(row.name)].add(group)
            elif known.about(row.name):
                with_cut_name.append((row.name, group))
            else:  # It may be two rows, and show the group of only one.
                with_cut_name.append(("", ""))
                self._of_new_resources |= {group} if _is_cut(row.name) else set()
        whole = ((name, cell) for name, own in self._by_whole_name.items() for cell in own)
        self._by_any_name = _CellsByName([*with_cut_name, *whole])
        self._of_any_resource = {group for _, group in with_cut_name}

    def groups_of(self, name: str) -> frozenset[str]:
        """Return the groups that a resource may be in, by the rows that fit its name best."""
        cells = self._by_whole_name.get(fold(name)) or self._by_any_name.about(name)
        return frozenset[str]().union(*map(self._beginning_with, cells or self._of_any_resource))

    def groups_of_new_resources(self) -> frozenset[str]:
        """Return the groups of the rows whose cut name fits no known resource."""
        return frozenset[str]().union(*map(self._beginning_with, self._of_new_resources))

    def _find_groups(self, cell: str) -> frozenset[str]:
        matching = [name for name, text in self._groups.items() if text.startswith(cell)]
        return frozenset(matching or self._groups)


class _CellsByName:
    """Cells of damaged rows, by the visible beginning of the row's name."""

    def __init__(self, rows: Iterable[tuple[str, str]]) -> None:
        self._cells = defaultdict[str, set[str]](set)
        self._cut_lengths = {0}  # A wrapped name is whole, so it begins no other.
        for name, cell in rows:
            self._cells[_visible(name)].add(cell)
            if _is_cut(name):
                self._cut_lengths.add(len(_visible(name)))
        self._starts = sorted(self._cells)

    def about(self, name: str) -> set[str]:
        """Return the cells of the rows that may be about a resource. Its name may be cut too."""
        visible = _visible(name)
        starts = {visible, *(visible[:length] for length in self._cut_lengths)}
        if _is_cut(name):
            following = self._starts[bisect_left(self._starts, visible) :]
            starts.update(takewhile(lambda start: start.startswith(visible), following))
        return set[str]().union(*(self._cells.get(start, ()) for start in starts))


def _without_spaces(name: str) -> str:
    """A wrapped cell may have gained a space."""
    return fold(name).replace(" ", "")


def _is_cut(cell: str) -> bool:
    return re.search(ELLIPSIS, cell) is not None


def _visible(cell: str) -> str:
    """Return the beginning of a name that a cell shows."""
    return _without_spaces(re.split(ELLIPSIS, cell)[0])


def _may_limit(row: DamagedRow, cluster: Cluster) -> bool:
    """Return whether a row of possible owners fails to show some node."""
    owners = (cell.rpartition(NEXT_COLUMN)[2] for cell in row.cells)
    words = set(re.findall(r"[\w-]+", fold(" ".join(owners))))
    return any(fold(node).partition(".")[0] not in words for node in cluster.nodes)


def group_dependent_pairs(
    cluster: Cluster, lost: Mapping[str, frozenset[str]], conflicts: Sequence[Conflict]
) -> Iterator[Undecided]:
    """Yield the conflicts that the result of `possible_groups` could rule out."""
    if not lost:
        return
    hosts = hosts_of_resources(cluster)
    group_of = {resource.name: resource.group for resource in cluster.resources}
    limit_of_group = {group: hosts[fold(name)].at_least for name, group in group_of.items()}
    owner_of = {group.name: {fold(group.owner)} for group in cluster.groups if group.owner}
    limits: dict[str, set[frozenset[Folded]]] = {}
    for name, groups in lost.items():
        for group in groups:
            limit = frozenset() if name == NAMELESS else hosts[fold(name)].at_least
            # No member takes away the node on which its group is now.
            limits.setdefault(group, set()).add(limit.union(owner_of.get(group, ())))

    def may_be_apart(pair: Conflict) -> bool:
        nodes = frozenset(map(fold, pair.nodes))
        for name in pair.resources:
            for group in lost.get(name, [group_of[name]]):
                nodes = nodes.intersection(*limits.get(group, ()))
        # A resource of the pair whose own group is lost may be limited by that group.
        own = (*lost.get(name, ()) for name in pair.resources)
        return not nodes or any(nodes.isdisjoint(limit_of_group.get(group, nodes)) for group in own)

    reason = "a row with the group of a resource is damaged, and that group may keep them apart"
    for pair in conflicts:
        if pair.cross_node and may_be_apart(pair):
            yield Undecided(pair.first, pair.second, reason)


def without_doubted_owners(cluster: Cluster, lost: Mapping[str, frozenset[str]]) -> Cluster:
    """Return `with_lost_limits`, without the owners of the pairs that a lost group may separate."""
    if not lost:
        return cluster
    conflicts = find_conflicts(cluster).conflicts
    pairs = group_dependent_pairs(cluster, lost, conflicts)
    doubted = {*pair.resources for pair in pairs}
    resources = (
        replace(resource, possible_owners=None) if resource.name in doubted else resource
        for resource in with_lost_limits(cluster, lost, conflicts).resources
    )
    return replace(cluster, resources=tuple(resources))


def with_lost_limits(
    cluster: Cluster, lost: Mapping[str, frozenset[str]], conflicts: Sequence[Conflict]
) -> Cluster:
    """Mark the owners in each colliding group as incomplete, if a lost member may limit them.

    No repair narrows such a list. It could choose the nodes on which a lost member cannot run.
    """
    if not lost:
        return cluster
    hosts = hosts_of_resources(cluster)
    nodes = {*map(fold, cluster.nodes)}
    limiting = (name for name in lost if name == NAMELESS or hosts[fold(name)].at_least < nodes)
    groups = set[str]().union(*(lost[name] for name in limiting))
    groups.update(resource.group for resource in cluster.resources if resource.name in lost)
    groups &= {entry.group for pair in conflicts for entry in (pair.first, pair.second)}
    resources = (with_open_owners(r) if r.group in groups else r for r in cluster.resources)
    return replace(cluster, resources=tuple(resources))
