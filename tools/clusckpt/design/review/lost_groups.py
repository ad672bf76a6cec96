"""Decide which collisions depend on the group in a damaged row of resources.

For example, the row of a disk with two possible owners is damaged. If that disk is in the group of
one resource of a pair, it may keep the two apart.
"""

import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache

from msgspec.structs import replace

from clusckpt.design.collisions import Conflict, Undecided, find_conflicts
from clusckpt.design.collisions.hosts import hosts_of_resources
from clusckpt.importers.checkpoint_list import NEXT_COLUMN
from clusckpt.importers.facts import DamagedRow
from clusckpt.importers.pasted_text import ELLIPSIS
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster

NAMELESS = ""
"""A resource whose name is lost both in its own row and in that of its possible owners."""


def possible_groups(cluster: Cluster, rows: Sequence[DamagedRow]) -> dict[str, frozenset[str]]:
    """Return the groups that some damaged rows leave possible, for each resource without one."""
    groups = {group.name: _without_spaces(group.name) for group in cluster.groups}
    resources = {fold(resource.name) for resource in cluster.resources}

    @cache
    def beginning_with(start: str) -> frozenset[str]:
        matching = [name for name, text in groups.items() if text.startswith(start)]
        return frozenset(matching or groups)

    owner_rows = [row for row in rows if row.shows == "owners"]
    shown = _ShownGroups([*resources, *(row.name for row in owner_rows)], rows)
    for row in rows:
        if row.shows == "group":
            shown.add(row, is_whole=fold(row.name) in resources)

    def groups_of(name: str) -> frozenset[str]:
        return frozenset[str]().union(*map(beginning_with, shown.of(name)))

    lost = (r.name for r in cluster.resources if r.group.startswith(UNKNOWN_GROUP))
    possible = {name: groups_of(name) for name in lost}
    limits = (row for row in owner_rows if fold(row.name) not in resources)
    nameless = {row.name for row in limits if _may_limit(row, cluster)}
    possible[NAMELESS] = frozenset[str]().union(*map(groups_of, nameless))
    return {name: candidates for name, candidates in possible.items() if candidates}


class _ShownGroups:
    """The beginnings of the groups in damaged rows, by the resources that a row may be about.

    Two cut names may be the same if they agree as far as the shortest one is visible.
    """

    def __init__(self, names: Iterable[str], rows: Iterable[DamagedRow]) -> None:
        self._names = sorted(map(_without_spaces, names))
        cut = (row.name for row in rows if row.shows in {"group", "owners"} and _is_cut(row.name))
        self._length = min(filter(None, map(len, map(_visible, cut))), default=None)
        self._by_name = defaultdict[Folded, set[str]](set)
        self._by_start = defaultdict[str, set[str]](set)
        self._of_any: set[str] = set()  # in rows that may be about any resource
        self._of_unnamed: set[str] = set()  # in all rows without a whole name

    def add(self, row: DamagedRow, *, is_whole: bool) -> None:
        """Record a row. `is_whole` is true if it has the whole name of a resource."""
        group = _visible(row.cells[0].partition(NEXT_COLUMN)[2])
        if is_whole:
            self._by_name[fold(row.name)].add(group)
            return
        if not self._fits_a_name(row.name):
            group = ""  # It may be two rows, and show the group of only one.
            self._of_any.add(group)
        elif start := _visible(row.name)[: self._length]:
            self._by_start[start].add(group)
        else:
            self._of_any.add(group)
        self._of_unnamed.add(group)

    def of(self, name: str) -> set[str]:
        """Return the groups in the rows that may be about a resource. Its name may be cut too."""
        if own := self._by_name.get(fold(name)):
            return own
        similar = self._by_start.get(_visible(name)[: self._length])
        return similar | self._of_any if similar else self._of_unnamed

    def _fits_a_name(self, cell: str) -> bool:
        """Return whether a cell is a cut or wrapped form of a known name."""
        start = _visible(cell)
        index = bisect_left(self._names, start)
        following = self._names[index : index + 1]
        if _is_cut(cell):
            return any(name.startswith(start) for name in following)
        return bool(start) and following == [start]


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
    if row.shows != "owners":
        return False
    words = set(re.findall(r"[\w-]+", fold(" ".join(row.cells))))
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
    limits: dict[str, set[frozenset[Folded]]] = {}
    for name, groups in lost.items():
        for group in groups:
            limit = frozenset() if name == NAMELESS else hosts[fold(name)].at_least
            limits.setdefault(group, set()).add(limit)

    def may_be_apart(pair: Conflict) -> bool:
        nodes = frozenset(map(fold, pair.nodes))
        for name in pair.resources:
            for group in lost.get(name, [group_of[name]]):
                nodes = nodes.intersection(*limits.get(group, ()))
        # A resource of the pair whose own group is lost may be limited by that group.
        own = (group for name in pair.resources for group in lost.get(name, ()))
        return not nodes or any(nodes.isdisjoint(limit_of_group.get(group, nodes)) for group in own)

    reason = "a row with the group of a resource is damaged, and that group may keep them apart"
    for pair in conflicts:
        if pair.cross_node and may_be_apart(pair):
            yield Undecided(pair.first, pair.second, reason)


def without_doubted_owners(cluster: Cluster, lost: Mapping[str, frozenset[str]]) -> Cluster:
    """Return a cluster without the possible owners of the pairs that a lost group may separate."""
    if not lost:
        return cluster
    pairs = group_dependent_pairs(cluster, lost, find_conflicts(cluster).conflicts)
    doubted = {name for pair in pairs for name in pair.resources}
    resources = (
        replace(resource, possible_owners=None) if resource.name in doubted else resource
        for resource in cluster.resources
    )
    return replace(cluster, resources=tuple(resources))
