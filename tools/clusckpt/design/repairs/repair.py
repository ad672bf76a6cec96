"""Repair each cause of a design, check the result by a second analysis, and describe the impact."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

import msgspec

from clusckpt.design.collisions import Analysis, Cause, ModelBug, find_conflicts
from clusckpt.design.collisions.hosts import dependency_closures
from clusckpt.design.plans import Plan
from clusckpt.design.repairs.alternatives import choices, names_or_count, one_checkpoint
from clusckpt.design.repairs.changes import (
    MIN_NODES,
    NarrowedOwners,
    RenamedRoot,
    changed_cluster,
    has_known_owners,
    narrower_owners,
    too_few_nodes,
    why_owners_are_fixed,
)
from clusckpt.design.repairs.new_names import CannotRename, NameAllocator, renames
from clusckpt.design.repairs.planning import (
    BACKUP,
    DO_NOT_APPLY,
    DesignIndex,
    narrowing_plan,
    network_name_caution,
    renaming_plan,
)
from clusckpt.design.repairs.verification import violation
from clusckpt_model.components import connected_components
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster

NO_OWNERS = (
    "the resources cannot be kept on separate nodes while each group keeps at least "
    f"{MIN_NODES} possible owners for failover"
)
OWNERS_REFUSED = "Changing possible owners is not an alternative"
OWNERS_NOT_KNOWN = "the possible owners cannot be restricted, because they are unknown"
EXPRESSION_NOT_KNOWN = (
    "the possible owners cannot be restricted, because the input does not show whether a group "
    "needs one of its addresses or all"
)
NOT_WITH_OTHERS = (
    "no restriction of possible owners was found that also fits the other findings of these groups"
)

MAX_REMOVALS_TRIED = 200
"""Limit on the (conflict, node) pairs for which owners are tried as an alternative to new names.

The search needs the solver, which would slow down the review of a large design.
"""

MAX_CAUSES_TRIED = 50
"""Limit on the causes tried one at a time when no choice of owners repairs all of them."""


class RepairStrategy(StrEnum):
    """The kind of change to try first. The other kind is the fallback."""

    NAMES = "names"
    """Rename checkpointed keys and containers."""
    OWNERS = "owners"
    """Restrict the possible owners of resources."""


@dataclass(frozen=True, slots=True)
class Repair:
    """The changes that remove all conflicts of one cause, or the `refusal` that says why none do.

    `fewest` is true if the changes are proved minimal for their kind. `choices` lists alternatives.
    `plan` carries out the changes and is verified by replay.
    Beside new names, `by_owners` is the result of the other strategy, if that was tried.
    """

    renamed: tuple[RenamedRoot, ...] = ()
    narrowed: tuple[NarrowedOwners, ...] = ()
    refusal: str = ""
    fewest: bool = True
    choices: tuple[str, ...] = ()
    plan: Plan = field(default=(), compare=False)
    by_owners: Repair | None = field(default=None, compare=False)


def repair_design(
    cluster: Cluster, analysis: Analysis, strategy: RepairStrategy = RepairStrategy.NAMES
) -> tuple[Repair, ...]:
    """Return one repair per cause, in order. Each repair works independently of the others.

    The cheapest repair of the chosen strategy is used. A rename costs 1. Removing a node from a
    group costs 1, or 3 if the group is on that node and has to move first. If that strategy is
    refused for a cause, the other is tried. A rename needs a change to the application, so it comes
    with the alternatives that do not: other possible owners, or a single checkpoint.

    Raises:
        ModelBug: a repaired cause still has a conflict in the second analysis.
    """
    first, second = (
        (_by_names, _by_owners) if strategy is RepairStrategy.NAMES else (_by_owners, _by_names)
    )
    if not analysis.causes:
        return ()
    design = DesignIndex(cluster, analysis.conflicts)
    repairs = _with_plans(design, analysis.causes, first(cluster, analysis.causes))
    by_owners = (
        list(repairs)
        if strategy is RepairStrategy.OWNERS
        else _owners_as_alternative(design, analysis, repairs)
    )
    refused = [index for index, repair in enumerate(repairs) if repair.refusal]
    causes = [analysis.causes[index] for index in refused]
    fallbacks = _with_plans(design, causes, second(cluster, causes)) if causes else []
    for index, fallback in zip(refused, fallbacks, strict=True):
        refusal = f"{repairs[index].refusal}; {fallback.refusal}" if fallback.refusal else ""
        # Without a rename the key stays shared, so list the ways to live with that.
        cause = analysis.causes[index]
        omits_owners = not refusal or bool(_why_fixed(cause, design.groups))
        options = () if fallback.renamed else choices(cause, parted=omits_owners)
        repairs[index] = replace(fallback, refusal=refusal, choices=tuple(options))
    _check_repaired(cluster, analysis, repairs)
    return tuple(
        replace(repair, by_owners=alternative, choices=(*one_checkpoint(cause),))
        if repair.renamed
        else repair
        for repair, alternative, cause in zip(repairs, by_owners, analysis.causes, strict=True)
    )


def _owners_as_alternative(
    design: DesignIndex, analysis: Analysis, repairs: Iterable[Repair]
) -> Sequence[Repair | None]:
    """Return what the strategy `OWNERS` gives for each cause, or None if it is not tried."""
    removals = sum(len(conflict.nodes) for conflict in analysis.conflicts)
    if removals > MAX_REMOVALS_TRIED or not any(repair.renamed for repair in repairs):
        return [None] * len(analysis.causes)
    return _with_plans(design, analysis.causes, _by_owners(design.cluster, analysis.causes))


def repaired_cluster(cluster: Cluster, repairs: Iterable[Repair]) -> Cluster:
    """Return the design with the repairs applied."""
    chosen = list(repairs)
    return changed_cluster(
        cluster,
        (renamed for repair in chosen for renamed in repair.renamed),
        (narrowed for repair in chosen for narrowed in repair.narrowed),
    )


def _with_plans(
    design: DesignIndex, causes: Sequence[Cause], repairs: Sequence[Repair]
) -> list[Repair]:
    """Attach a plan to each repair, or reject the repair if the replay of its plan fails."""

    def planned(cause: Cause, repair: Repair) -> Repair:
        if repair.refusal:
            return repair
        if repair.renamed:
            steps = list(renaming_plan(design, repair.renamed, cause.conflicts))
        else:
            steps = list(narrowing_plan(design, repair.narrowed, cause.conflicts))
        if violated := violation(design, steps, cause.conflicts, repair.renamed):
            what = "new names" if repair.renamed else "restricted possible owners"
            return Repair(refusal=f"with {what}, replay on the model does not show that {violated}")
        return replace(repair, plan=tuple(step for _, step in steps))

    return list(map(planned, causes, repairs, strict=True))


def _by_names(cluster: Cluster, causes: Iterable[Cause]) -> list[Repair]:
    names = NameAllocator(cluster)
    resources = {fold(resource.name): resource for resource in cluster.resources}
    repairs = []
    for cause in causes:
        try:
            renamed, proved = renames(cause, resources, names, cluster.platform)
        except CannotRename as refusal:
            repairs.append(Repair(refusal=str(refusal)))
        else:
            repairs.append(Repair(renamed, fewest=proved))
    return repairs


def _by_owners(cluster: Cluster, causes: Iterable[Cause]) -> list[Repair]:
    """Solve causes that share groups together, because one restriction can repair several."""
    causes = list(causes)
    groups = [_groups(cause) for cause in causes]
    repairs = [Repair(refusal=NO_OWNERS)] * len(causes)
    for part in connected_components(
        (cause_groups[0], group) for cause_groups in groups for group in cause_groups
    ):
        own = [place for place, cause_groups in enumerate(groups) if cause_groups[0] in part]
        members = tuple(resource for resource in cluster.resources if fold(resource.group) in part)
        alone = msgspec.structs.replace(cluster, resources=members)
        for place, repair in zip(
            own, _separate(alone, [causes[index] for index in own]), strict=True
        ):
            repairs[place] = repair
    return repairs


def _groups(cause: Cause) -> list[Folded]:
    return [
        fold(entry.group)
        for conflict in cause.conflicts
        for entry in (conflict.first, conflict.second)
    ]


def _separate(cluster: Cluster, causes: list[Cause]) -> Iterator[Repair]:
    """Separate the resources of all causes at once or, failing that, of as many as possible."""
    groups = place_groups(cluster)
    separated = causes
    narrowed = _narrowed(cluster, groups, causes)
    if narrowed is None:
        separated = []
        narrowed = ()
        tried = causes if 1 < len(causes) <= MAX_CAUSES_TRIED else []
        # Causes that new names cannot repair get the nodes first, because they have no fallback.
        with_names = zip(tried, _by_names(cluster, tried), strict=True)
        for cause, _ in sorted(with_names, key=lambda pair: not pair[1].refusal):
            more = _narrowed(cluster, groups, [*separated, cause])
            if more is not None:
                separated = [*separated, cause]
                narrowed = more
    for cause in causes:
        if cause in separated:
            own = tuple(change for change in narrowed if change.resource in cause.resources)
            yield Repair(narrowed=own)
        else:
            yield Repair(refusal=_why_inseparable(cause, groups, alone=len(causes) == 1))


def _why_inseparable(cause: Cause, groups: Mapping[Folded, GroupPlacement], *, alone: bool) -> str:
    for conflict in cause.conflicts:
        if not conflict.cross_node:
            names = " and ".join(conflict.resources)
            return f"{names} are in the same group, so possible owners cannot separate them"
    involved = [groups[name] for name in _groups(cause)]
    if fixed := _why_fixed(cause, groups):
        return f"{fixed}, and no other change of possible owners was found"
    if not all(map(has_known_owners, involved)):
        return OWNERS_NOT_KNOWN
    if any(group.has_unclear_alternatives for group in involved):
        return EXPRESSION_NOT_KNOWN
    if alone or any(too_few_nodes(groups, conflict) for conflict in cause.conflicts):
        return NO_OWNERS
    return NOT_WITH_OTHERS


def _why_fixed(cause: Cause, groups: Mapping[Folded, GroupPlacement]) -> str:
    entries = (entry for pair in cause.conflicts for entry in (pair.first, pair.second))
    reasons = (why_owners_are_fixed(groups[fold(entry.group)], entry) for entry in entries)
    return next(filter(None, reasons), "")


def _narrowed(
    cluster: Cluster, groups: Mapping[Folded, GroupPlacement], causes: Iterable[Cause]
) -> tuple[NarrowedOwners, ...] | None:
    conflicts = (*cause.conflicts for cause in causes)
    return narrower_owners(cluster, groups, conflicts)


def _check_repaired(cluster: Cluster, analysis: Analysis, repairs: Iterable[Repair]) -> None:
    """Analyse the repaired design again. Only causes without a repair may still have conflicts."""
    refused = [
        frozenset(cause.resources)
        for cause, repair in zip(analysis.causes, repairs, strict=True)
        if repair.refusal
    ]
    repaired = repaired_cluster(cluster, repairs)
    left = [
        conflict
        for conflict in find_conflicts(repaired, replicates=analysis.replicates).conflicts
        if not any(names.issuperset(conflict.resources) for names in refused)
    ]
    if not left:
        return
    # A review takes the pairs that a damaged row puts in doubt out of the analysis.
    before = find_conflicts(cluster, replicates=analysis.replicates).conflicts
    doubted = {pair.resources for pair in before} - {pair.resources for pair in analysis.conflicts}
    for conflict in left:
        if conflict.resources not in doubted:
            message = f"{conflict.resources} still collide at {conflict.key.text} after the repair"
            raise ModelBug(message)


BACKUP_FIRST: Final = (
    "First back up the cluster database: the only good data may be in a stored copy or a container."
)

_MANUAL_WORK: Final = {
    CheckpointKind.REGISTRY: (
        "You must configure {} to use the new names. If there is no setting for that, this repair "
        "does not work."
    ),
    CheckpointKind.CRYPTO: (
        "You must configure {} to create new containers with exportable keys, and re-encrypt the "
        "data that was encrypted with the old keys."
    ),
}
"""The work that a script cannot do, by checkpoint kind."""


def cautions(sentences: Iterable[str]) -> list[str]:
    """Return those costs of a repair that even a short report has to show."""
    return [cost for cost in sentences if cost == BACKUP_FIRST or cost.startswith(DO_NOT_APPLY)]


def costs(cluster: Cluster, repair: Repair) -> Iterator[str]:
    """Yield sentences that describe the impact of a repair, for planning the maintenance."""
    rekeyed = {change.resource for change in repair.renamed if change.kind is CheckpointKind.CRYPTO}
    changed_resources = (resource for resource in cluster.resources if resource.name in rekeyed)
    yield from filter(None, map(network_name_caution, changed_resources))
    if any(step.manual == BACKUP for step in repair.plan):
        yield BACKUP_FIRST
    offline = {fold(change.resource): change.resource for change in repair.renamed}
    if offline:
        yield _describe_downtime(cluster, offline)
    for kind, template in _MANUAL_WORK.items():
        changed = dict.fromkeys(change.resource for change in repair.renamed if change.kind is kind)
        if changed:
            what = "application" if len(changed) == 1 else "applications"
            yield template.format(f"the {what} of {names_or_count(changed, 'resources')}")
    if repair.by_owners is not None:
        refusal = repair.by_owners.refusal
        yield (
            f"{OWNERS_REFUSED}: {refusal}."
            if refusal
            else "To restrict possible owners instead, use --repair owners."
        )
    if repair.narrowed:
        index = DesignIndex(cluster)
        for group, kept in index.kept_hosts(repair.narrowed).items():
            if (owner := index.owners.get(fold(group))) and owner not in map(fold, kept):
                yield f"{group} must move first, and is offline during the move."
            yield f"{group} has fewer nodes to fail over to: {names_or_count(kept, 'nodes')}."


def _describe_downtime(cluster: Cluster, offline: dict[Folded, str]) -> str:
    """Describe which resources go offline, including their dependents."""
    # This runs once per finding, so leave out the resources that cannot be on a path to these.
    names = set(offline.values())
    related = tuple(
        resource
        for resource in cluster.resources
        if resource.dependencies or resource.name in names
    )
    needs = dependency_closures(msgspec.structs.replace(cluster, resources=related))
    dependents = [
        resource.name
        for resource in related
        if fold(resource.name) not in offline and not needs[fold(resource.name)].isdisjoint(offline)
    ]
    suffix = (
        f", and as a result {names_or_count(dependents, 'dependent resources')}"
        if dependents
        else ""
    )
    return f"Offline during the repair: {names_or_count(offline.values(), 'resources')}{suffix}."
