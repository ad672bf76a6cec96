"""Test that the commands printed for a person to type have the effect of their trace events."""

import pytest

from clusckpt.testkit.systems.command_lines import command_line
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    CreateClusterResource,
    DeleteClusterResource,
    FailClusterResource,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegCloseKey,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegOpenKeyEx,
    RegSetValueEx,
)
from tests.support.model.drive import ADD, ADD_CRYPTO, DELETE, DELETE_CRYPTO, GET
from tests.support.powershell.harness import RunResult
from tests.support.powershell.runspaces import run_in_runspace

KEY, OTHER = r"Software\Acme", r"Software\Other"


def typed(name: str, *events: AnyEvent, wildcards: bool = True) -> RunResult:
    """Run the printed commands for each event on node N1, and return the result."""
    roots = tuple(map(RegistryCheckpoint, (KEY, OTHER)))
    cluster = Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group(f"G {name}", "N1"),),
        (Resource(name, f"G {name}", registry_checkpoints=roots), Resource("S", f"G {name}")),
    )
    lines = [command_line(event) for event in events]
    commands = [line.partition(": ")[2] if line.startswith("on ") else line for line in lines]
    script = "\n".join(["$ErrorActionPreference = 'Stop'", *commands])
    left = run_in_runspace(
        script, cluster, {"N1": {KEY: {"Mode": "old"}}}, wildcards=wildcards, regex=False
    )

    assert (left.status, left.errors, left.asked) == (0, "", [])
    return left


@pytest.mark.long(keep=["[[]R] 'it''s' [*]-False"])
@pytest.mark.parametrize("wildcards", [True, False])
@pytest.mark.parametrize("name", ["R", "[R] 'it''s' *"])
def test_value_follows_its_resource_to_another_node(name: str, *, wildcards: bool) -> None:
    """This holds for any names."""
    left = typed(
        name,
        OnlineClusterResource(name),
        RegSetValueEx("N1", KEY, "Mode", "it's new"),
        FailClusterResource("S"),
        MoveClusterGroup(f"G {name}", "N2"),
        OfflineClusterResource(name),
        DeleteClusterResource("S"),
        CreateClusterResource("T", f"G {name}"),
        wildcards=wildcards,
    )

    assert left.registry["N2"] == {KEY: {"Mode": "it's new"}}
    assert left.groups[f"G {name}"].owner == "N2"
    assert {one: left.resources[one].state for one in left.resources} == {
        name: "Offline",
        "T": "Offline",
    }


@pytest.mark.long(keep=["?R?-*"])
@pytest.mark.parametrize("wildcards", [True, False])
@pytest.mark.parametrize("name", ["R", "[R]"])
def test_only_an_unambiguous_checkpoint_is_removed(name: str, *, wildcards: bool) -> None:
    """Only the named checkpoint is removed. Of two ambiguous containers, neither is."""
    left = typed(
        name,
        ClusterResourceControl(name, DELETE, OTHER),
        ClusterResourceControl(name, ADD, rf"{KEY}\Sub"),
        ClusterResourceControl(name, GET),
        *(
            ClusterResourceControl(name, ADD_CRYPTO, rf"1\{box}")
            for box in (r"P\A", r"P\B", r"Q\C")
        ),
        ClusterResourceControl(name, DELETE_CRYPTO, r"1\P\A"),
        ClusterResourceControl(name, DELETE_CRYPTO, r"1\Q\C"),
        wildcards=wildcards,
    )

    assert left.resources[name].checkpoints == [KEY, rf"{KEY}\Sub", r"1\P\A", r"1\P\B"]
    assert (
        "Send the control code from your own program: "
        "the cmdlet could remove other checkpoints." in left.output
    )


def test_registry_commands_use_the_requested_view() -> None:
    left = typed(
        "R",
        RegCreateKeyEx("N1", OTHER, "32"),
        RegSetValueEx("N1", OTHER, "", 7),
        RegSetValueEx("N1", OTHER, "Empty", ""),
        RegDeleteValue("N1", KEY, "Mode"),
        RegOpenKeyEx("N1", KEY),
        RegCloseKey("N1", KEY),
    )

    assert left.registry["N1"] == {
        r"Software\WOW6432Node\Other": {},
        OTHER: {"": 7, "Empty": ""},
        KEY: {},
    }
    assert KEY not in typed("R", RegDeleteTree("N1", KEY)).registry["N1"]
