"""Test the conversion of cmdlet objects to facts, and the reports of inconsistent objects."""

from collections.abc import Iterable

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import ALL_KINDS, Facts, GroupFacts, ResourceFacts
from clusckpt.importers.powershell.facts_builder import build_facts
from clusckpt.importers.powershell.objects import CmdletObject, LostValue, make_object
from clusckpt.importers.powershell.outputs import CommandOutput
from clusckpt_spec.formats.cluster import RegistryCheckpoint


def read(objects: Iterable[CmdletObject]) -> Facts:
    """Return the facts from objects whose command is not shown."""
    return build_facts("a", [CommandOutput([*objects])])


def test_checkpoints_are_deduplicated_per_resource() -> None:
    rows = [("R", r"Software\A"), ("S", r"Software\A"), ("r", r"software\a"), ("r", r"Software\B")]
    facts = read(make_object({"Resource": one, "Name": name}) for one, name in rows)

    assert facts.resources == tuple(
        ResourceFacts(name, registry_checkpoints=keys, views_known=False, whole=ALL_KINDS)
        for name, keys in [
            ("R", (RegistryCheckpoint(r"Software\A"), RegistryCheckpoint(r"Software\B"))),
            ("S", (RegistryCheckpoint(r"Software\A"),)),
        ]
    )


def test_objects_of_two_clusters_are_not_mixed() -> None:
    rows = [("C1", "G"), ("c1", "H"), ("", "I"), ("C2", "G")]
    objects = [
        make_object({"Cluster": cluster, "Name": name, "GroupType": "Unknown"})
        for cluster, name in rows
    ]
    facts = read(objects)

    assert facts.cluster == "C1"
    assert [group.name for group in facts.groups] == ["G", "H", "I"]
    assert [one.reason for one in facts.unread] == [
        'the object belongs to another cluster: "C2" instead of "C1"'
    ]


def test_nodes_are_deduplicated_and_exclude_networks() -> None:
    """A network can also be Up, but its name is not a valid node name."""
    every = read(make_object({"Name": name, "State": "Up"}) for name in ("N1", "N2", "n1"))

    assert every.nodes == ("N1", "N2")
    with pytest.raises(
        UnusableInput, match='"Cluster Network 1" in the Name is not a single node name'
    ):
        read([make_object({"Name": "Cluster Network 1", "State": "Up"})])


def test_only_unreadable_checkpoints_block_the_verdict() -> None:
    """An unreadable object blocks the verdict only if it is or lists a checkpoint."""
    cut = LostValue("is truncated")
    objects = [
        CmdletObject({"name": "A", "resourcetype": "T", "ownergroup": cut}),
        CmdletObject({"name": cut, "ownernode": "N1", "state": "Online"}),
        CmdletObject({"name": "B", "registrycheckpoints": cut}),
        CmdletObject({"resource": "B", "name": cut}),
    ]

    assert [one.decides for one in read(objects).unread] == [False, False, True, True]


def test_object_without_name_is_reported() -> None:
    objects = [
        make_object({"Name": "", "OwnerGroup": "G"}),
        make_object({"ClusterObject": "R", "OwnerNodes": None}),
        make_object({"ClusterObject": "", "OwnerNodes": []}),
        make_object({"Name": "G", "GroupType": "Unknown"}),
        CmdletObject({}, 7, "of another cmdlet"),
    ]
    facts = read(objects)

    assert Facts(platform="x64", groups=(GroupFacts("G"),), unread=facts.unread) == facts
    assert [one.reason for one in facts.unread] == [
        "the object has no Name",
        "the object has no OwnerNodes",
        "the object has no ClusterObject",
    ]
