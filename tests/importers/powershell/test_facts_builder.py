"""Objects become facts one by one, and what contradicts the rest is reported."""

from collections.abc import Iterable

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import EVERY_KIND, Facts, GroupFacts, ResourceFacts
from clusckpt.importers.powershell.facts_builder import gathered
from clusckpt.importers.powershell.objects import Given, Lost, given_of
from clusckpt.importers.powershell.outputs import Output
from clusckpt_spec.formats.cluster import RegistryCheckpoint


def read(objects: Iterable[Given]) -> Facts:
    """What the objects say, of which no command is shown."""
    return gathered("a", [Output([*objects])])


def test_checkpoints_of_one_resource() -> None:
    """Checkpoints are listed by resource, each once, whatever the case."""
    rows = [("R", r"Software\A"), ("S", r"Software\A"), ("r", r"software\a"), ("r", r"Software\B")]
    facts = read(given_of({"Resource": one, "Name": name}) for one, name in rows)

    assert facts.resources == tuple(
        ResourceFacts(name, registry_checkpoints=keys, views_known=False, whole=EVERY_KIND)
        for name, keys in [
            ("R", (RegistryCheckpoint(r"Software\A"), RegistryCheckpoint(r"Software\B"))),
            ("S", (RegistryCheckpoint(r"Software\A"),)),
        ]
    )


def test_objects_of_two_clusters() -> None:
    """An object of a second cluster is not mixed with those of the first."""
    rows = [("C1", "G"), ("c1", "H"), ("", "I"), ("C2", "G")]
    objects = [
        given_of({"Cluster": cluster, "Name": name, "GroupType": "Unknown"})
        for cluster, name in rows
    ]
    facts = read(objects)

    assert facts.cluster == "C1"
    assert [group.name for group in facts.groups] == ["G", "H", "I"]
    assert [one.reason for one in facts.unread] == [
        'the object belongs to another cluster: "C2" instead of "C1"'
    ]


def test_nodes() -> None:
    """Each node counts once; a network, which may also be Up, has no name that a node can have."""
    every = read(given_of({"Name": name, "State": "Up"}) for name in ("N1", "N2", "n1"))

    assert every.nodes == ("N1", "N2")
    with pytest.raises(
        UnusableInput, match='"Cluster Network 1" in the Name is not a single node name'
    ):
        read([given_of({"Name": "Cluster Network 1", "State": "Up"})])


def test_what_decides() -> None:
    """Only a checkpoint, or what lists some, decides whether the others collide."""
    cut = Lost("is truncated")
    objects = [
        Given({"name": "A", "resourcetype": "T", "ownergroup": cut}),
        Given({"name": cut, "ownernode": "N1", "state": "Online"}),
        Given({"name": "B", "registrycheckpoints": cut}),
        Given({"resource": "B", "name": cut}),
    ]

    assert [one.decides for one in read(objects).unread] == [False, False, True, True]


def test_missing_names() -> None:
    """An object without the property that names it is reported."""
    objects = [
        given_of({"Name": "", "OwnerGroup": "G"}),
        given_of({"ClusterObject": "R", "OwnerNodes": None}),
        given_of({"ClusterObject": "", "OwnerNodes": []}),
        given_of({"Name": "G", "GroupType": "Unknown"}),
        Given({}, 7, "of another cmdlet"),
    ]
    facts = read(objects)

    assert Facts(platform="x64", groups=(GroupFacts("G"),), unread=facts.unread) == facts
    assert [one.reason for one in facts.unread] == [
        "the object has no Name",
        "the object has no OwnerNodes",
        "the object has no ClusterObject",
    ]
