"""Decide which collisions depend on the group in a damaged row of resources.

For example, the row of a disk with two possible owners is damaged. If that disk is in the group of
one resource of a pair, it may keep the two apart.
"""

import re
from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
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

    names = sorted([*resources, *(fold(row.name) for row in rows if row.shows == "owners")])
    starts: dict[str, set[str]] = {}
    for row in rows:
        if row.shows == "group":
            name = fold(row.name) if fold(row.name) in resources else NAMELESS
            # Otherwise it may be two rows, and show the group of only one.
            is_one_row = name or _begins_a_name(row.name, names)
            starts.setdefault(name, set()).add(_visible_group(row) if is_one_row else "")
    found = {name: frozenset[str]().union(*map(beginning_with, starts[name])) for name in starts}
    of_any = found.get(NAMELESS, frozenset())
    lost = (r.name for r in cluster.resources if r.group.startswith(UNKNOWN_GROUP))
    possible = {name: found.get(fold(name), of_any) for name in lost}
    if any(_may_limit(row, cluster) and fold(row.name) not in resources for row in rows):
        possible[NAMELESS] = of_any
    return {name: candidates for name, candidates in possible.items() if candidates}


def _begins_a_name(cell: str, names: Sequence[str]) -> bool:
    """Return whether a cell is a cut form of one of some sorted names."""
    start, *lost = re.split(ELLIPSIS, fold(cell))
    index = bisect_left(names, start)
    return bool(lost) and any(name.startswith(start) for name in names[index : index + 1])


def _without_spaces(name: str) -> str:
    """A wrapped cell may have gained a space."""
    return fold(name).replace(" ", "")


def _visible_group(row: DamagedRow) -> str:
    """Return the beginning of the group's name."""
    cell = row.cells[0].partition(NEXT_COLUMN)[2]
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
