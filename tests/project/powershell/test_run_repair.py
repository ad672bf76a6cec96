"""Test that the repair script loses no data, even if the cluster differs or it is interrupted.

The cluster is `tests/data/designs/repairs/production.yaml`. The script runs on NODE4, where
both billing services are online and share a key. The repair gives the second service its own key.
"""

from collections.abc import Sequence

import pytest
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import read_design
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint
from tests.support.powershell.harness import FinalResource, RunResult
from tests.support.powershell.repairs import (
    PRODUCTION,
    PRODUCTION_KEY,
    PRODUCTION_REGISTRY,
    production_cluster,
    script_for,
)
from tests.support.powershell.runspaces import run_in_runspace

GROUP, SERVICE, FIRST = "Billing [2]", "Billing service [2]", "Billing service [1]"
OWN = f"{PRODUCTION_KEY} ({SERVICE})"
CONTAINER = r"1\Microsoft Strong Cryptographic Provider\Billing"
COPY = {OWN: {"Account": "two"}, rf"{OWN}\Rates": {"Tax": 19}}
YES = ("yes",) * 3
"""The answers to three prompts: confirm the backup, take the resources offline, the manual step."""


def ran(
    *steps: str,
    on: Cluster | None = None,
    answers: Sequence[str] = YES,
    wildcards: bool = True,
    strategy: RepairStrategy = RepairStrategy.NAMES,
) -> RunResult:
    """Run some steps, in which `& $repair` is the repair script and `& $back` the undo script."""
    there = on or production_cluster()
    text = "\n".join(
        (
            "$repair = Join-Path $PSScriptRoot 'repair.ps1'",
            "$back = Join-Path $PSScriptRoot 'way-back.ps1'",
            "[IO.File]::WriteAllText($repair, @'",
            script_for(read_design([PRODUCTION]).cluster, strategy),
            "'@)",
            *steps,
        )
    )
    online = [one.name for one in there.resources]
    return run_in_runspace(
        text, there, PRODUCTION_REGISTRY, online=online, answers=answers, wildcards=wildcards
    )


def service(result: RunResult) -> FinalResource:
    """Return the final state of the service that gets its own key."""
    return result.resources[SERVICE]


def cmdlets(result: RunResult) -> list[str]:
    """Return the cmdlets that changed something, in order."""
    return [one.split(" ", 1)[0] for one in result.done]


def states(result: RunResult) -> set[str]:
    """Return the states of all resources."""
    return {resource.state for resource in result.resources.values()}


@pytest.mark.long(keep=["False"])
@pytest.mark.parametrize("wildcards", [True, False])
def test_the_repair_gives_the_service_its_own_key(*, wildcards: bool) -> None:
    """The other service is untouched, and the new key follows the group."""
    move = f"Get-ClusterGroup | Where-Object Name -eq '{GROUP}' | Move-ClusterGroup -Node NODE3"
    result = ran("& $repair -Apply", move, wildcards=wildcards)

    assert (result.status, result.errors, states(result)) == (0, "", {"Online"})
    assert len(result.asked) == len(YES)
    assert service(result).checkpoints == [CONTAINER, OWN]
    assert result.resources[FIRST].checkpoints == [PRODUCTION_KEY]
    assert result.registry["NODE4"] == {**PRODUCTION_REGISTRY["NODE4"], **COPY}
    assert result.registry["NODE3"] == {**PRODUCTION_REGISTRY["NODE3"], **COPY}
    assert list(dict.fromkeys(cmdlets(result))) == [
        "Stop-ClusterResource",
        "Add-ClusterCheckpoint",
        "Remove-ClusterCheckpoint",
        "Start-ClusterResource",
        "Set-ClusterOwnerNode",
        "Move-ClusterGroup",
    ]


def test_the_dry_run_prints_the_steps_and_changes_nothing() -> None:
    """The backup comes first."""
    result = ran("& $repair", "(Get-ChildItem $PSScriptRoot -Filter 'repair-*') | Write-Error")
    steps = ("back up the cluster database", f"take {SERVICE} and", "copy HKLM", "add the check")

    assert (result.status, result.errors, result.done, result.asked) == (0, "", [], [])
    assert result.registry["NODE4"] == PRODUCTION_REGISTRY["NODE4"]
    assert sorted(steps, key=result.output.index) == list(steps)
    assert "would stop" not in result.output


@pytest.mark.long
def test_a_cluster_that_differs_from_the_design_is_not_changed() -> None:
    """The error names the difference."""
    before = production_cluster()
    added = RegistryCheckpoint(r"Software\New")
    more = tuple(
        replace(resource, registry_checkpoints=(*resource.registry_checkpoints, added))
        if resource.name == SERVICE
        else resource
        for resource in before.resources
    )
    result = ran("& $repair -Apply", on=replace(before, resources=more))

    assert result.status == 1
    assert f"the checkpoint list of {SERVICE} also has {added.key}" in result.errors
    assert (result.done, result.registry["NODE4"]) == ([], PRODUCTION_REGISTRY["NODE4"])


@pytest.mark.long
def test_on_another_node_the_script_names_the_node_and_fails() -> None:
    """It restricts the owners, which needs no registry, but the repair is not complete."""
    nodes = ("NODE1", "NODE2", "NODE3", "NODE4")
    result = ran("& $repair -Apply", on=replace(production_cluster(), nodes=nodes), answers=())

    assert (result.status, cmdlets(result)) == (1, ["Set-ClusterOwnerNode"] * 2)
    assert "Next, on NODE4: powershell.exe" in result.output


def test_the_undo_copies_recent_values_back() -> None:
    """The other service is moved away first, and the overwritten key is exported."""
    write = f'reg.exe add "HKLM\\{OWN.replace("$", "`$")}" /v Account /d three /f'
    away = "Get-ClusterGroup | Where-Object Name -eq 'Billing [1]' | Move-ClusterGroup -Node NODE3"
    result = ran("& $repair -Apply", write, away, "& $back -Apply", answers=("yes",) * 7)

    assert (result.status, states(result)) == (0, {"Online"})
    assert sorted(service(result).checkpoints) == sorted((PRODUCTION_KEY, CONTAINER))
    assert result.registry["NODE4"][PRODUCTION_KEY] == {"Account": "three"}
    assert len(result.resources["SQL Server (ERP)"].owners) == len(production_cluster().nodes)


def test_the_undo_does_not_overwrite_an_online_resource() -> None:
    """No answer to a prompt can override this."""
    result = ran("& $repair -Apply", "& $back -Apply", answers=("yes",) * 7)

    assert (result.status, states(result)) == (1, {"Online"})
    assert f"would overwrite the data of {FIRST}" in result.errors
    assert service(result).checkpoints == [CONTAINER, OWN]
