"""When many resources share a key, a subset of pairs still classifies each one correctly."""

import pytest
from hypothesis import example, given

from clusckpt.design.collisions import Analysis, find_conflicts, overlaps
from clusckpt.design.collisions.failures import failures_until_live
from clusckpt.design.collisions.hosts import owners_of_groups
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.design.designs import clusters


def as_a_crowd(cluster: Cluster) -> Analysis:
    """Run the analysis as if every shared root were shared by a large group of resources."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(overlaps, "MAX_PAIRS", 0)
        return find_conflicts(cluster)


@given(clusters())
def test_pair_subset_classifies_resources_like_all_pairs(cluster: Cluster) -> None:
    few, every = as_a_crowd(cluster), find_conflicts(cluster)

    assert {name for one in few.conflicts for name in one.resources} == {
        name for one in every.conflicts for name in one.resources
    }
    assert few.free == every.free


def bound_to_n2(*owners: str | None) -> Cluster:
    """Instances with one key that only N2 can host, whose groups are on these nodes."""
    root = (RegistryCheckpoint(r"Software\X"),)
    groups = tuple(Group(f"G{place}", owner) for place, owner in enumerate(owners))
    crowd = tuple(Resource(f"R{one.name}", one.name, "", "", ("N2",), (), root) for one in groups)
    return Cluster("clusckpt-cluster/1", ("N1", "N2", "N3"), groups, crowd)


@given(clusters(known=True))
@example(bound_to_n2("N1", None, None))
@example(bound_to_n2("N1", "N3", "N3"))
def test_pair_subset_includes_the_nearest_conflict(cluster: Cluster) -> None:
    """No skipped conflict is closer to being live than the nearest analyzed one."""
    owners = owners_of_groups(cluster)
    few, every = (
        min((failures_until_live(one, owners) for one in found.conflicts), default=None)
        for found in (as_a_crowd(cluster), find_conflicts(cluster))
    )

    assert few == every


def test_key_shared_by_1000_resources_needs_few_pairs() -> None:
    """The analysis examines a few thousand pairs instead of half a million."""
    root = (RegistryCheckpoint(r"Software\X"),)
    nodes = ("N1", "N2")
    crowd = [Resource(f"R{place}", f"G{place}", "", "", nodes, (), root) for place in range(1_000)]
    groups = tuple(Group(one.group) for one in crowd)
    found = find_conflicts(Cluster("clusckpt-cluster/1", nodes, groups, tuple(crowd)))

    assert [len(cause.resources) for cause in found.causes] == [1_000]
    assert len(found.conflicts) < 3_000


def test_pair_subset_has_each_pair_once():
    """Every node suggests pairs, and resources on one root can meet in either order."""
    found = as_a_crowd(bound_to_n2("N2", "N2", "N2"))
    pairs = [frozenset(conflict.resources) for conflict in found.conflicts]

    assert pairs
    assert len(pairs) == len(set(pairs))
