"""The repair of a whole design, cause by cause, analysed again, with what it costs."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

import msgspec

from clusckpt.core.components import connected
from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.design.collisions import Analysis, Cause, ModelBug, find_conflicts
from clusckpt.design.collisions.hosts import hosts_of_groups, needs_of_resources, owners_of_groups
from clusckpt.design.plans import Plan
from clusckpt.design.repairs.alternatives import choices, named
from clusckpt.design.repairs.changes import (
    NODES_LEFT,
    NarrowedOwners,
    RenamedRoot,
    changed_cluster,
    narrower_owners,
)
from clusckpt.design.repairs.new_names import FixedName, NewNames, renames
from clusckpt.design.repairs.planning import Layout, narrowing_plan, renaming_plan
from clusckpt.design.repairs.verification import violation
from clusckpt_spec.formats.cluster import Cluster

NO_OWNERS = (
    "no restriction of possible owners separates the resources and leaves each group "
    f"{NODES_LEFT} nodes"
)
OWNERS_NOT_KNOWN = "the possible owners cannot be restricted, because they are unknown"

MOST_TRIED = 50
"""The most causes that are tried one by one, if no choice of owners ends all of them."""


class Means(StrEnum):
    """What a repair may change first; the other is tried where that cannot help."""

    NAMES = "names"
    """The names of checkpointed keys and containers."""
    OWNERS = "owners"
    """The possible owners of resources."""


@dataclass(frozen=True, slots=True)
class Repair:
    """What ends every conflict of one cause, or in `refusal` why nothing does.

    `fewest` tells whether fewer changes of this kind are proved not to do. `choices` say what else
    can be done where a key has to keep its name. `plan` carries the changes out, and is verified by
    replay.
    """

    renamed: tuple[RenamedRoot, ...] = ()
    narrowed: tuple[NarrowedOwners, ...] = ()
    refusal: str = ""
    fewest: bool = True
    choices: tuple[str, ...] = ()
    plan: Plan = field(default=(), compare=False)


def repair_design(
    cluster: Cluster, analysis: Analysis, means: Means = Means.NAMES
) -> tuple[Repair, ...]:
    """A repair for each cause, in their order; each repairs its cause by itself.

    A new name costs 1, whatever the length of the path; so does a node less for a group, or 3 if
    the group is there now and has to move first. The cheapest repair of the chosen means is taken.

    Raises:
        ModelBug: the analysis of the repaired design finds a conflict of a repaired cause.
    """
    first, second = (_by_names, _by_owners) if means is Means.NAMES else (_by_owners, _by_names)
    if not analysis.causes:
        return ()
    repairs = _with_plans(cluster, analysis.causes, first(cluster, analysis.causes))
    refused = [place for place, one in enumerate(repairs) if one.refusal]
    causes = [analysis.causes[place] for place in refused]
    others = _with_plans(cluster, causes, second(cluster, causes)) if causes else []
    for place, other in zip(refused, others, strict=True):
        both = f"{repairs[place].refusal}; {other.refusal}" if other.refusal else ""
        instead = () if other.renamed else choices(analysis.causes[place], parted=not both)
        repairs[place] = replace(other, refusal=both, choices=tuple(instead))
    _check(cluster, analysis.causes, repairs)
    return tuple(repairs)


def repaired_cluster(cluster: Cluster, repairs: Iterable[Repair]) -> Cluster:
    """The design with everything that some repairs change."""
    chosen = list(repairs)
    return changed_cluster(
        cluster,
        (renamed for one in chosen for renamed in one.renamed),
        (narrowed for one in chosen for narrowed in one.narrowed),
    )


def _with_plans(
    cluster: Cluster, causes: Sequence[Cause], repairs: Sequence[Repair]
) -> list[Repair]:
    """Give each repair its plan, or refuse it if the replay of the plan fails."""
    layout = Layout(cluster)

    def planned(cause: Cause, repair: Repair) -> Repair:
        if repair.refusal:
            return repair
        if repair.renamed:
            steps = list(renaming_plan(layout, repair.renamed, cause.conflicts))
        else:
            steps = list(narrowing_plan(layout, repair.narrowed, cause.conflicts))
        if violated := violation(layout, steps, cause.conflicts, repair.renamed):
            what = "new names" if repair.renamed else "restricted possible owners"
            return Repair(refusal=f"with {what}, replay on the model does not show that {violated}")
        return replace(repair, plan=tuple(step for _, step in steps))

    return list(map(planned, causes, repairs))


def _by_names(cluster: Cluster, causes: Iterable[Cause]) -> list[Repair]:
    names = NewNames(cluster)
    resources = {fold(one.name): one for one in cluster.resources}
    repairs = []
    for cause in causes:
        try:
            renamed, proved = renames(cause, resources, names, cluster.platform)
        except FixedName as refusal:
            repairs.append(Repair(refusal=str(refusal)))
        else:
            repairs.append(Repair(renamed, fewest=proved))
    return repairs


def _by_owners(cluster: Cluster, causes: Iterable[Cause]) -> list[Repair]:
    """One choice of owners for all causes that groups connect: one list may part several."""
    causes = list(causes)
    groups = [_groups(one) for one in causes]
    repairs = [Repair(refusal=NO_OWNERS)] * len(causes)
    for part in connected((every[0], group) for every in groups for group in every):
        own = [place for place, every in enumerate(groups) if every[0] in part]
        members = tuple(one for one in cluster.resources if fold(one.group) in part)
        alone = msgspec.structs.replace(cluster, resources=members)
        for place, repair in zip(own, _parted(alone, [causes[one] for one in own]), strict=True):
            repairs[place] = repair
    return repairs


def _groups(cause: Cause) -> list[Folded]:
    return [fold(entry.group) for one in cause.conflicts for entry in (one.first, one.second)]


def _parted(cluster: Cluster, causes: list[Cause]) -> Iterator[Repair]:
    """Part the resources of all causes or, if that cannot be, of as many as can be in turn."""
    parted, narrowed = causes, _narrowed(cluster, causes)
    if narrowed is None:
        parted, narrowed = [], ()
        for cause in causes if 1 < len(causes) <= MOST_TRIED else ():
            more = _narrowed(cluster, [*parted, cause])
            if more is not None:
                parted, narrowed = [*parted, cause], more
    hosts = hosts_of_groups(cluster)
    for cause in causes:
        if cause in parted:
            own = tuple(one for one in narrowed if one.resource in cause.resources)
            yield Repair(narrowed=own)
        else:
            known = all(hosts[group].known for group in _groups(cause))
            yield Repair(refusal=NO_OWNERS if known else OWNERS_NOT_KNOWN)


def _narrowed(cluster: Cluster, causes: Iterable[Cause]) -> tuple[NarrowedOwners, ...] | None:
    return narrower_owners(cluster, (one for cause in causes for one in cause.conflicts))


def _check(cluster: Cluster, causes: Iterable[Cause], repairs: Iterable[Repair]) -> None:
    """Analyse the repaired design again: only what was refused may be left."""
    refused = [
        frozenset(cause.resources)
        for cause, one in zip(causes, repairs, strict=True)
        if one.refusal
    ]
    for left in find_conflicts(repaired_cluster(cluster, repairs)).conflicts:
        if not any(names.issuperset(left.resources) for names in refused):
            message = f"{left.resources} still conflict at {left.key.text} after the repair"
            raise ModelBug(message)


_BY_HAND: Final = {
    CheckpointKind.REGISTRY: (
        "You must configure {} to use the new names. If there is no setting for that, this repair "
        "does not work: see --repair owners."
    ),
    CheckpointKind.CRYPTO: (
        "You must configure {} to create new containers with exportable keys, and re-encrypt the "
        "data that was encrypted with the old keys."
    ),
}
"""What no script can do."""


def costs(cluster: Cluster, repair: Repair) -> Iterator[str]:
    """The costs of a repair as sentences, for whoever decides when it is made."""
    down = {fold(one.resource): one.resource for one in repair.renamed}
    if down:
        yield _offline(cluster, down)
    for kind, told in _BY_HAND.items():
        changed = dict.fromkeys(one.resource for one in repair.renamed if one.kind is kind)
        if changed:
            what = "application" if len(changed) == 1 else "applications"
            yield told.format(f"the {what} of {named(changed, 'resources')}")
    owners = owners_of_groups(cluster)
    for group, left in {one.group: one.after for one in repair.narrowed}.items():
        if (owner := owners.get(fold(group))) and owner not in map(fold, left):
            yield f"{group} must move first, and is offline during the move."
        yield f"{group} has fewer nodes to fail over to: {named(left, 'nodes')}."


def _offline(cluster: Cluster, down: dict[Folded, str]) -> str:
    """What goes offline, with all that the design says to need it."""
    needs = needs_of_resources(cluster)
    needing = [
        one.name
        for one in cluster.resources
        if fold(one.name) not in down and not needs[fold(one.name)].isdisjoint(down)
    ]
    told = f", and as a result {named(needing, 'dependent resources')}" if needing else ""
    return f"Offline during the repair: {named(down.values(), 'resources')}{told}."
