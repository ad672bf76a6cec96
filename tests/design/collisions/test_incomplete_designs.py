"""A resource is free of collisions only if it and its possible neighbours are fully described."""

import pytest
from msgspec.structs import replace

from clusckpt.design.collisions import find_conflicts
from clusckpt_spec.formats.cluster import (
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
    UnknownOfCluster,
    UnknownOfResource,
)

NODES = ("N1", "N2")
OPEN: tuple[UnknownOfResource, ...] = ("registry_checkpoints", "crypto_checkpoints")


def resource(
    name: str, *keys: str, owners: tuple[str, ...] | None = NODES, lacks: bool = False
) -> Resource:
    """A resource in a group of its own; its lists may lack something."""
    return Resource(
        name,
        f"G{name}",
        possible_owners=owners,
        registry_checkpoints=tuple(map(RegistryCheckpoint, keys)),
        not_known=OPEN if lacks else (),
    )


def free(*resources: Resource, every_resource: bool = True) -> tuple[str, ...]:
    """The resources of a design that are proved to have no key collision."""
    groups = tuple(Group(one.group) for one in resources)
    not_known: tuple[UnknownOfCluster, ...] = () if every_resource else ("resources",)
    design = Cluster("clusckpt-cluster/1", NODES, groups, resources, not_known=not_known)
    found = find_conflicts(design)
    assert {*found.free, *found.not_known} == {one.name for one in resources}
    return found.free


@pytest.mark.rule("CKPT-INSTANCES")
def test_complete_design_without_overlap_is_collision_free() -> None:
    assert free(resource("A", "Software\\A"), resource("B", "Software\\B")) == ("A", "B")


def test_partial_checkpoint_list_prevents_a_proof() -> None:
    """Neither the resource nor any that may share a node with it is proved collision-free."""
    assert free(resource("A", "Software\\A"), resource("B", lacks=True)) == ()


@pytest.mark.parametrize("unknown", OPEN)
def test_one_partial_kind_of_checkpoint_prevents_a_proof(unknown: UnknownOfResource) -> None:
    both = replace(resource("A", "Software\\A"), crypto_checkpoints=("1\\Provider\\Seal",))

    assert free(both, replace(resource("B"), not_known=(unknown,))) == ()


def test_partial_list_is_irrelevant_without_common_node() -> None:
    one = resource("A", "Software\\A", owners=("N1",))

    assert free(one, resource("B", lacks=True, owners=("N2",))) == ("A",)
    assert free(one, resource("B", lacks=True, owners=None)) == ()


def test_resource_without_checkpoints_is_collision_free() -> None:
    assert free(resource("A"), resource("B", lacks=True), every_resource=False) == ("A",)


def test_partial_resource_list_prevents_a_proof() -> None:
    """If resources may be missing, only those without checkpoints are collision-free."""
    assert free(resource("A", "Software\\A"), resource("B"), every_resource=False) == ("B",)


def test_partial_owner_lists_can_show_a_conflict() -> None:
    """One known common node is enough, even if there may be more."""
    known: tuple[UnknownOfResource, ...] = ("possible_owners",)
    pair = tuple(
        Resource(
            name,
            f"G{name}",
            possible_owners=("N1",),
            registry_checkpoints=(RegistryCheckpoint("Software\\X"),),
            not_known=known,
        )
        for name in "AB"
    )
    groups = Group("GA"), Group("GB")
    design = Cluster("clusckpt-cluster/1", NODES, groups, pair)
    apart = Cluster(
        "clusckpt-cluster/1", NODES, groups, (pair[0], resource("B", "Software\\X", owners=("N2",)))
    )

    assert [one.nodes for one in find_conflicts(design).conflicts] == [("N1",)]
    assert [one.reason for one in find_conflicts(apart).undecided] == [
        'the possible owners of "A" are unknown'
    ]
