"""Decide which edits of dependencies can bring two resources with the same key together.

An edit can give a group further nodes only if the group has alternatives or addresses with
different owners, or if the edit may add alternatives. Each member then still keeps to its own
possible owners. So the edit matters only if those lists alone do not keep a pair apart.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from collections.abc import Set as AbstractSet

from msgspec.structs import replace

from clusckpt.design.collisions import TooManyOverlaps, find_conflicts
from clusckpt.design.collisions.corrections import possible_collisions
from clusckpt.design.collisions.overlaps import has_32bit_keys
from clusckpt.files.keys.doubtful_keys import SourceDoubt
from clusckpt.importers.facts import DependencyEdit, Unread
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups, sets_of_alternatives
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster, Group, Resource

_NOT_SHOWN = (DependencyEdit("", may_add_or=True),)


def may_join_a_pair(
    cluster: Cluster, widened: Sequence[set[Folded]], doubts: Sequence[SourceDoubt]
) -> list[bool]:
    """Return for each entry of `widened_groups` whether it may end the separation of a pair."""
    group_of = {fold(resource.name): fold(resource.group) for resource in cluster.resources}
    if not (every := set[Folded]().union(*widened)):
        return [False] * len(widened)
    at_risk = {group_of[fold(name)] for name in _newly_paired(cluster, every, doubts)}
    return [bool(groups & at_risk) for groups in widened]


def widened_groups(cluster: Cluster, lines: Sequence[Unread]) -> list[set[Folded]]:
    """Return for each line the groups to which its edits may give further nodes."""
    placements = place_groups(cluster)
    open_groups = {name for name, group in placements.items() if _depends_on_expressions(group)}
    group_of = {fold(resource.name): fold(resource.group) for resource in cluster.resources}

    def widened_by(edit: DependencyEdit) -> AbstractSet[Folded]:
        groups = placements.keys() if edit.may_add_or else open_groups
        group = group_of.get(fold(edit.resource))
        is_known = group is not None and not group.startswith(fold(UNKNOWN_GROUP))
        return groups & {group} if is_known else groups

    return [
        set[Folded]().union(*map(widened_by, line.dependency_edits or _NOT_SHOWN)) for line in lines
    ]


def with_open_owners(resource: Resource) -> Resource:
    """Return a resource that may have more possible owners than it lists."""
    if "possible_owners" in resource.not_known:
        return resource
    return replace(resource, not_known=(*resource.not_known, "possible_owners"))


def with_open_alternatives(cluster: Cluster, groups: AbstractSet[Folded]) -> Cluster:
    """Return a cluster in which no member that may be an alternative limits one of some groups.

    A design cannot say that an expression is unknown, so it says that such a list is incomplete.
    If the review can pass, a resource that shares a key keeps its list. That list keeps the pair
    apart, so without it the review of the export would be undecided.
    """
    if not groups:
        return cluster
    can_pass = "resources" not in cluster.not_known
    kept = _kept_apart(cluster) if can_pass else set[str]()
    lists: defaultdict[Folded, set[frozenset[Folded] | None]] = defaultdict(set)
    for resource in cluster.resources:
        owners = resource.possible_owners
        lists[fold(resource.group)].add(frozenset(map(fold, owners)) if owners else None)

    def opened(resource: Resource) -> Resource:
        group = fold(resource.group)
        is_limit = group in groups and resource.possible_owners and len(lists[group]) > 1
        return with_open_owners(resource) if is_limit and resource.name not in kept else resource

    return replace(cluster, resources=tuple(map(opened, cluster.resources)))


def _kept_apart(cluster: Cluster) -> set[str]:
    """Return the resources that share a key with one that has no node in common with them."""
    try:
        analysis = find_conflicts(cluster)
    except TooManyOverlaps:
        return set()
    causes = (*analysis.causes, *analysis.latent)
    return {*pair.resources for cause in causes for pair in cause.apart}


def _depends_on_expressions(group: GroupPlacement) -> bool:
    return group.has_differing_addresses or any(map(sets_of_alternatives, group.members.values()))


def _newly_paired(
    cluster: Cluster, groups: AbstractSet[Folded], doubts: Sequence[SourceDoubt]
) -> Iterable[str]:
    """Return the resources that may collide only if the members of some groups run separately."""
    resources = tuple(
        replace(resource, group=f"\0{resource.name}", dependencies=(), dependency_sets=None)
        if fold(resource.group) in groups
        else resource
        for resource in cluster.resources
    )
    new_groups = (Group(entry.group) for entry in resources if entry.group.startswith("\0"))
    widened = replace(cluster, groups=(*cluster.groups, *new_groups), resources=resources)
    every = [resource.name for resource in resources]
    if has_32bit_keys(cluster) and any("view" in entry.not_known for entry in resources):
        return every  # Another view could give other pairs.
    try:
        return set[str]().union(*(_pairs(widened, doubts) - _pairs(cluster, doubts)))
    except TooManyOverlaps:
        return every


def _pairs(cluster: Cluster, doubts: Sequence[SourceDoubt]) -> set[frozenset[str]]:
    analysis = find_conflicts(cluster)
    pairs = {frozenset(pair.resources) for pair in (*analysis.conflicts, *analysis.undecided)}
    if_corrected = possible_collisions(cluster, doubts)
    return pairs | {frozenset((*doubt.resources, *doubt.others)) for doubt in if_corrected}
