"""Test how the kind of an object is inferred from its properties."""

import pytest

from clusckpt.importers.powershell.objects import kind_of


@pytest.mark.parametrize(
    ("header", "kind"),
    [
        ("ClusterObject OwnerNodes", "owners"),
        ("Resource DependencyExpression", "dependencies"),
        ("Resource Name", "checkpoint"),
        ("Resource Name Type Key", "checkpoint"),
        ("Name State OwnerGroup ResourceType", "resource"),
        ("Name State Group ResourceType", "resource"),
        ("Name OwnerGroup", "resource"),
        ("Name RegistryCheckpoints", "resource"),
        ("Name CryptoCheckpoints", "resource"),
        ("Name OwnerNode State", "group"),
        ("PSComputerName Name OwnerNode State RunspaceId", "group"),
        ("Name OwnerNode AutoFailbackType", "group"),
        ("Name NodeWeight", "node"),
        ("Name OwnerNode", None),
        ("T Resource Name Value", None),
        ("Name State OwnerNode", None),
        ("Name State", None),
        ("Ressource Name", None),
        ("", None),
    ],
)
def test_kind_is_inferred_only_when_unambiguous(header: str, kind: str | None) -> None:
    """An object with only an owner and a state may be a group or a resource."""
    assert kind_of(dict.fromkeys(header.lower().split(), "Online")) == kind


@pytest.mark.parametrize("header", ["Name State", "Name ID State", "Name State Type"])
def test_nodes_are_known_by_their_state(header: str) -> None:
    names = header.lower().split()

    assert kind_of(dict.fromkeys(names, "Paused")) == "node"
    assert kind_of(dict.fromkeys(names, "Offline")) is None
    assert kind_of(dict.fromkeys(names, 0)) is None
