"""Repairs never rename a key that advice says to keep."""

from importlib import resources

import pytest
from msgspec.structs import replace

from clusckpt.design.advice import ALL_ADVICE, Advice
from clusckpt.design.advice.definitions import example_design
from clusckpt.design.collisions import find_conflicts
from clusckpt.design.repairs import RenamedRoot, repair_design
from clusckpt.design.repairs.new_names import FIXED_KEYS, FixedKey
from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt_spec.formats.cluster import Cluster, Group

RENAMED = {"idle-alternative", "long-path", "two-names"}
"""Advice about keys that belong to no product: who has them, their length, or their two names."""


def new_names(cluster: Cluster) -> list[RenamedRoot]:
    """Return the new names that a repair would give the registry keys of a design."""
    repairs = repair_design(cluster, find_conflicts(cluster))
    return [one for repair in repairs for one in repair.renamed if one.kind == "registry"]


def twice(cluster: Cluster) -> Cluster:
    """The same design with a second resource of each kind, in a group of its own."""
    again = tuple(
        replace(
            one, name=f"{one.name} 2", group=f"{one.group} 2", dependencies=(), dependency_sets=None
        )
        for one in cluster.resources
    )
    groups = tuple(dict.fromkeys(Group(one.group, "N2") for one in again))
    return replace(
        cluster, resources=(*cluster.resources, *again), groups=(*cluster.groups, *groups)
    )


@pytest.mark.parametrize("advice", ALL_ADVICE, ids=lambda one: one.id)
def test_keys_with_advice_are_not_renamed(advice: Advice) -> None:
    """The product looks up such a key by name, so no repair suggests renaming it."""
    assert bool(new_names(twice(advice.example))) is (advice.id in RENAMED)


@pytest.mark.parametrize("fixed", FIXED_KEYS, ids=lambda one: one.key)
def test_fixed_keys_and_their_subkeys_are_not_renamed(fixed: FixedKey) -> None:
    """A sibling of a fixed key can be renamed."""
    beside = example_design(r"SOFTWARE\Contoso", instances=("A", "B"))

    for key in (fixed.key, rf"{fixed.key}\Settings"):
        assert new_names(example_design(key, instances=("A", "B"))) == []
    assert new_names(beside) == [
        RenamedRoot("B", r"SOFTWARE\Contoso", r"SOFTWARE\Contoso (B)"),
    ]


def test_bundled_key_provider_key_is_not_renamed() -> None:
    """The key that Microsoft's guide has an instance checkpoint keeps its name."""
    path = resources.files("clusckpt").joinpath("data", "clusters", "sql-key-management.yaml")

    assert new_names(load_cluster(str(path))) == []
