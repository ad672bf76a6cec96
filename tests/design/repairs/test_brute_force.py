"""The planner offers a repair whenever a search of all repairs finds one, and only valid ones."""

from collections import Counter
from collections.abc import Iterator
from random import Random

import pytest
from msgspec.structs import replace

from clusckpt.design.collisions import find_conflicts
from clusckpt.design.repairs import Repair, RepairStrategy, repair_design, repaired_cluster
from clusckpt.files.designs.cluster_checks import cluster_faults
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import MoveClusterGroup
from tests.support.design.repairs import brute_force
from tests.support.design.repairs.brute_force import Collision

CASES = {
    "renamed",
    "fixed key, separated",
    "no repair",
    "a member excludes a node that the rival keeps",
    "a dependency excludes the current owner",
    "moved",
    "unknown owner",
}


def applied(cluster: Cluster, repairs: list[Repair]) -> Cluster:
    """The design after the changes and the moves of some repairs."""
    actions = [step.action for repair in repairs for step in repair.plan]
    moves = {move.group: move.node for move in actions if isinstance(move, MoveClusterGroup)}
    groups = tuple(
        replace(group, owner=group.owner and moves.get(group.name, group.owner))
        for group in cluster.groups
    )
    return replace(repaired_cluster(cluster, repairs), groups=groups)


def check_valid(
    cluster: Cluster, repairs: list[Repair], removed: set[Collision], *, replicates: bool
) -> None:
    """The repairs remove these collisions, add none, and keep fixed keys and failover."""
    after = applied(cluster, repairs)
    before = brute_force.collisions(cluster, replicates=replicates)

    assert brute_force.collisions(after, replicates=replicates) <= before - removed
    assert list(cluster_faults(after)) == []
    for repair in repairs:
        assert not any(change.before.startswith(brute_force.FIXED) for change in repair.renamed)
        for change in repair.narrowed:
            assert set(change.after) < set(change.before)
            assert brute_force.can_fail_over(cluster, after, change.group)


def compare(cluster: Cluster, strategy: RepairStrategy, *, replicates: bool) -> Iterator[str]:
    """Compare the planner with the search, and yield the cases that the design reaches."""
    analysis = find_conflicts(cluster, replicates=replicates)
    repairs = repair_design(cluster, analysis, strategy)
    findings = [
        {
            Collision(c.first.resource, c.first.given, c.second.resource, c.second.given)
            for c in cause.conflicts
        }
        for cause in analysis.causes
    ]
    pairs = list(zip(findings, repairs, strict=True))
    assert set().union(*findings) == brute_force.collisions(cluster, replicates=replicates)

    def can_separate(*parts: set[Collision]) -> bool:
        return brute_force.can_separate(cluster, set().union(*parts), replicates=replicates)

    separated = [finding for finding, repair in pairs if repair.narrowed]
    without_fallback = [finding for finding in separated if not brute_force.can_rename(finding)]
    for finding, repair in pairs:
        if repair.refusal:
            assert not brute_force.can_rename(finding), repair.refusal
            assert not can_separate(finding, *without_fallback), repair.refusal
            yield "no repair"
            continue
        check_valid(cluster, [repair], finding, replicates=replicates)
        if repair.renamed:
            assert strategy is RepairStrategy.NAMES or not can_separate(finding, *separated)
            yield "renamed"
        else:
            assert strategy is RepairStrategy.OWNERS or finding in without_fallback
            yield from cases_of_owners(cluster, finding, repair)
    removed = set().union(*(finding for finding, repair in pairs if not repair.refusal))
    check_valid(cluster, list(repairs), removed, replicates=replicates)


def cases_of_owners(cluster: Cluster, finding: set[Collision], repair: Repair) -> Iterator[str]:
    """Yield the cases that a repair by possible owners reaches."""
    after = applied(cluster, [repair])
    resources = {resource.name: resource for resource in after.resources}
    if not brute_force.can_rename(finding):
        yield "fixed key, separated"
    if after.groups != cluster.groups:
        yield "moved"
    for first, _, second, _ in finding:
        for own, rival in ((first, second), (second, first)):
            resource = resources[own]
            owner = brute_force.owner(cluster, resource.group)
            if brute_force.runs_on(after, resources[rival]) & set(resource.possible_owners):
                yield "a member excludes a node that the rival keeps"
            if owner is None:
                yield "unknown owner"
            elif any(owner not in resources[n].possible_owners for n in resource.dependencies):
                yield "a dependency excludes the current owner"


def compare_many(seed: int, designs: int) -> Counter[str]:
    """Compare on random designs, and count the designs that reach each case."""
    random, reached = Random(seed), Counter[str]()  # noqa: S311 - repeatable
    for _ in range(designs):
        cluster = brute_force.random_design(random)
        strategy, replicates = random.choice([*RepairStrategy]), random.random() < 0.2
        try:
            reached.update({*compare(cluster, strategy, replicates=replicates)})
        except AssertionError as error:
            error.add_note(f"{strategy=}, {replicates=}, {cluster}")
            raise
    return reached


@pytest.mark.long(keep=["3-50"])
@pytest.mark.rule("CKPT-INSTANCES")
@pytest.mark.parametrize(("seed", "designs"), [(3, 50), (1, 60)])
def test_a_repair_is_offered_whenever_one_exists(seed: int, designs: int) -> None:
    assert set(compare_many(seed, designs)) == CASES
