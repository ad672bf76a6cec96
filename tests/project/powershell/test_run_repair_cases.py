"""Situations in which a helpful repair script would lose data or report a false success."""

import pytest
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
from tests.support.powershell.repairs import (
    APART,
    BOX,
    OWN,
    REGISTRY,
    SHARED,
    TOGETHER,
    design,
    ran,
    with_keys,
)

WOW = r"Software\WOW6432Node\X"


ALIASED = with_keys(TOGETHER, A=(RegistryCheckpoint(SHARED, "32"),), B=(RegistryCheckpoint(WOW),))


def test_nothing_is_started_after_a_move_to_the_other_node():
    """A start there would restore B over A."""
    move = "Set-Fault 'reg copy' { Move-ClusterGroup -Name GB -Node N3 }"
    result = ran(APART, move, "& $repair -Apply")

    assert (result.status, result.resources["B"].state) == (1, "Offline")
    assert result.registry["N3"] == REGISTRY["N3"]
    assert "Where-Object Name -eq 'GB' | Move-ClusterGroup -Node 'N1'" in result.output


@pytest.mark.long(keep=["container"])
@pytest.mark.parametrize(
    ("cluster", "options"),
    [
        (TOGETHER, {}),
        (ALIASED, {"registry": {"N1": {WOW: {"Account": "data-of-A"}}}}),
        (design("N3", crypto_checkpoints=(BOX,)), {}),
        (design("N1", ("N1", "N2", "N3", "N4")), {"strategy": RepairStrategy.OWNERS}),
        (TOGETHER, {"reviewed": design(None)}),
        (APART, {"online": ["A"]}),
    ],
    ids=["same node", "32-bit alias", "container", "owners", "node not known", "offline"],
)
def test_a_backup_is_required_where_no_export_reaches_the_data(cluster, options):
    """The dry run shows the step, and without it nothing changes."""
    result = ran(cluster, "& $repair", "& $repair -Apply", answers=("no",), **options)

    assert (result.status, result.done) == (1, [])
    assert result.asked == ["    Is there a current backup of the cluster database? (yes/no)"]
    assert result.output.count("MANUAL STEP: back up the cluster database") >= 2


def test_a_move_exports_the_key_on_every_node():
    """The move overwrites the key on its target."""
    cluster = design("N1", ("N1", "N2", "N3", "N4"))
    result = ran(cluster, "& $repair -Apply", strategy=RepairStrategy.OWNERS)

    assert result.status == 0
    assert all(f"exported HKLM\\{SHARED} on {node} to" in result.output for node in REGISTRY)


@pytest.mark.long(keep=["Start-*"])
@pytest.mark.parametrize("by_hand", ["", "Start-ClusterGroup -Name GB"])
def test_a_rerun_keeps_the_key_that_the_application_uses(by_hand):
    """After Ctrl-C at the manual step, the new key has newer data than the old one."""
    write = f"reg.exe add 'HKLM\\{OWN}' /v Account /d newer /f"
    interrupt = "Set-Fault 'Is this done' { exit 130 }"
    result = ran(APART, interrupt, "Invoke-Ignoring", by_hand, write, "& $repair -Apply")

    assert (result.status, result.resources["B"].checkpoints) == (0, [OWN])
    assert result.registry["N1"][OWN] == {"Account": "newer"}


def test_the_undo_asks_to_point_the_application_back():
    """No checkpoint has changed yet, but the application may use the new key."""
    undo = "& (Join-Path $PSScriptRoot 'way-back.ps1') -Apply"
    result = ran(APART, "Set-Fault 'Is this done' { exit 130 }", "Invoke-Ignoring", undo)

    assert (result.status, result.resources["Web"].state) == (0, "Online")
    assert f"Configure the application of 'B' to use 'HKLM\\{SHARED}'." in result.output


def test_a_failed_resource_is_not_a_complete_repair():
    """The checkpoints are right, but the service does not run."""
    fail = "$global:StandIn.Resources[1].State = 'Failed'"
    result = ran(APART, "& $repair -Apply", fail, "& $repair -Apply", answers=("yes", "yes", "no"))

    assert result.status == 1
    assert "B is not online" in result.output


def test_a_finding_without_a_repair_fails_the_script():
    """Windows expects this key, so it cannot be renamed."""
    key = (RegistryCheckpoint(r"SYSTEM\CurrentControlSet\Services\Acme\Parameters"),)
    result = ran(with_keys(APART, A=key, B=key), "& $repair -Apply")

    assert (result.status, result.done) == (1, [])
    assert "NOT REPAIRED: finding" in result.output


def test_a_resource_is_not_stopped_if_a_dependent_could_not_restart():
    """Since the review, Web and a new resource on its node have got nested keys."""
    other = Resource("Other", "GA", registry_checkpoints=(RegistryCheckpoint(r"Software\W\Sub"),))
    cluster = with_keys(TOGETHER, Web=(RegistryCheckpoint(r"SOFTWARE\w"),))
    cluster = replace(cluster, resources=(*cluster.resources, other))
    result = ran(cluster, "& $repair -Apply", reviewed=TOGETHER)

    assert (result.status, result.done, result.asked) == (1, [], [])
    assert "starting Web on N1 would overwrite the data of Other" in result.errors


def test_the_undo_sees_a_resource_that_lists_the_key_in_the_32_bit_view():
    """The cluster lists it under another name."""
    registry = {"N1": {WOW: {"Account": "data"}}}
    result = ran(ALIASED, "& $repair -Apply", "& $repair -Apply -Back", registry=registry)

    assert result.status == 1
    assert "would overwrite the data of" in result.errors


def test_two_renamed_resources_of_a_group_are_offline_together():
    """Otherwise the dependent would start with its old checkpoint, over the key of A."""
    second = RegistryCheckpoint(r"Software\Y")
    cluster = with_keys(TOGETHER, A=(RegistryCheckpoint(SHARED), second), Web=(second,))
    registry = {"N1": {SHARED: {"v": "x"}, second.key: {"v": "y"}}}
    result = ran(cluster, "& $repair -Apply", registry=registry)

    assert result.status == 0, result.errors
    assert sum(done.startswith("Stop-ClusterResource") for done in result.done) == 1
    assert result.resources["Web"].checkpoints == [r"Software\Y (Web)"]
