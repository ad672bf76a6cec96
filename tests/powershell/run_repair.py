"""Test that the repair script loses no data, even if the cluster differs or it is interrupted.

The cluster is `tests/data/repairs/production.yaml`. The script runs on NODE4, where both billing
services are online and share a key. The repair gives the second service its own key.
"""

from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec
import pytest
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import ReviewOptions, document_of, read_design, review_design
from clusckpt.design.review.formats.powershell import powershell
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint
from clusckpt_spec.formats.review import ReviewDocument
from tests.powershell.harness import FinalResource, Registry, RunResult, run

PRODUCTION = Path(__file__).parents[1] / "data" / "repairs" / "production.yaml"
GROUP, SERVICE, FIRST = "Billing [2]", "Billing service [2]", "Billing service [1]"
SHARED = r"Software\Contoso\Bob's $Billing"
OWN = f"{SHARED} ({SERVICE})"
CONTAINER = r"1\Microsoft Strong Cryptographic Provider\Billing"
REGISTRY: Registry = {
    "NODE4": {SHARED: {"Account": "two"}, rf"{SHARED}\Rates": {"Tax": 19}},
    "NODE3": {SHARED: {"Account": "old"}},
}
COPY = {OWN: {"Account": "two"}, rf"{OWN}\Rates": {"Tax": 19}}
YES = ("yes", "yes")
"""The answers to two prompts: take the resources offline, and confirm the manual step."""


def cluster() -> Cluster:
    """Return the reviewed cluster. The script runs on its first node."""
    reviewed = read_design([PRODUCTION]).cluster
    return replace(reviewed, nodes=("NODE4", "NODE3", "NODE2", "NODE1"))


def review_of(design: Cluster, means: RepairStrategy) -> ReviewDocument:
    """Return the review of a design, read from a file."""
    with TemporaryDirectory() as folder:
        path = Path(folder, "design.json")
        path.write_bytes(msgspec.json.encode(design))
        return document_of(review_design(read_design([path]), ReviewOptions(means=means)))


def script_for(design: Cluster, means: RepairStrategy = RepairStrategy.NAMES) -> str:
    """Return the repair script, with its Windows-only administrator check and type replaced."""
    text = powershell(review_of(design, means), design)
    assert text.count("(Test-Administrator)") == 1
    return text.replace("(Test-Administrator)", "$true").replace(
        "[Microsoft.Win32.RegistryKey]", "$StandInKey"
    )


def ran(
    *steps: str,
    on: Cluster | None = None,
    answers: Sequence[str] = YES,
    wildcards: bool = True,
    means: RepairStrategy = RepairStrategy.NAMES,
) -> RunResult:
    """Run some steps, in which `& $repair` is the repair script and `& $back` the undo script."""
    there = on or cluster()
    text = "\n".join(
        (
            "$repair = Join-Path $PSScriptRoot 'repair.ps1'",
            "$back = Join-Path $PSScriptRoot 'way-back.ps1'",
            "[IO.File]::WriteAllText($repair, @'",
            script_for(read_design([PRODUCTION]).cluster, means),
            "'@)",
            *steps,
        )
    )
    online = [one.name for one in there.resources]
    return run(text, there, REGISTRY, online=online, answers=answers, wildcards=wildcards)


def service(result: RunResult) -> FinalResource:
    """Return the final state of the service that gets its own key."""
    return result.resources[SERVICE]


def cmdlets(result: RunResult) -> list[str]:
    """Return the cmdlets that changed something, in order."""
    return [one.split(" ", 1)[0] for one in result.done]


def assert_as_before(result: RunResult) -> None:
    """Assert that everything is online and has its original checkpoints."""
    assert {one.state for one in result.resources.values()} == {"Online"}
    assert service(result).checkpoints == [SHARED, CONTAINER]
    assert result.registry["NODE4"].items() >= REGISTRY["NODE4"].items()


@pytest.mark.parametrize("wildcards", [True, False])
def test_repair(*, wildcards: bool) -> None:
    """The service has its data under the new name, and the other one goes on as it was."""
    result = ran("& $repair -Apply", wildcards=wildcards)

    assert (result.status, result.errors) == (0, "")
    assert result.asked == ["    Take them offline now? (yes/no)", "    Is this done? (yes/no)"]
    assert {one.state for one in result.resources.values()} == {"Online"}
    assert service(result).checkpoints == [CONTAINER, OWN]
    assert result.resources[FIRST].checkpoints == [SHARED]
    assert result.registry["NODE4"] == {**REGISTRY["NODE4"], **COPY}
    assert list(dict.fromkeys(cmdlets(result))) == [
        "Stop-ClusterResource",
        "Add-ClusterCheckpoint",
        "Remove-ClusterCheckpoint",
        "Start-ClusterResource",
    ]


def test_data_follow_the_group() -> None:
    """After a move the new key is on the other node, and the shared one there is untouched."""
    move = f"Get-ClusterGroup | Where-Object Name -eq '{GROUP}' | Move-ClusterGroup -Node NODE3"
    result = ran("& $repair -Apply", move)

    assert result.registry["NODE3"] == {**REGISTRY["NODE3"], **COPY}


def test_without_apply() -> None:
    """As it is, the script tells its steps and what needs the service, and changes nothing."""
    result = ran("& $repair", answers=())

    assert (result.status, result.errors, result.done, result.asked) == (0, "", [], [])
    assert result.registry["NODE4"] == REGISTRY["NODE4"]
    assert (
        f"take offline: {SERVICE}; dependents: Billing queue reader, Billing web\n" in result.output
    )
    assert "The cluster differs from the reviewed design" not in result.output
    assert f"WARNING: {FIRST} is also online on this node" in result.output


def test_not_as_reviewed() -> None:
    """Whatever differs is told, and stops the script before its first change."""
    before = cluster()
    more = tuple(
        replace(one, registry_checkpoints=(*one.registry_checkpoints, RegistryCheckpoint("S\\New")))
        if one.name == SERVICE
        else one
        for one in before.resources
    )
    result = ran("& $repair -Apply", on=replace(before, resources=more), answers=())

    assert result.status == 1
    assert result.errors == "nothing was changed: export and review the cluster again\n"
    assert f"the list of checkpoints of {SERVICE} now has S\\New\n" in result.output
    assert (result.done, result.registry["NODE4"]) == ([], REGISTRY["NODE4"])


def test_not_this_time() -> None:
    """If the application cannot be changed, all runs as before; the next time goes through."""
    refused = 'try { & $repair -Apply } catch { Write-Host "refused: $_" }'
    result = ran(refused, answers=("yes", "no"))
    again = ran(refused, "& $repair -Apply", answers=("yes", "no", *YES))

    assert_as_before(result)
    assert (
        "refused: stopped: the answer was not yes. All earlier steps are complete." in result.output
    )
    assert again.status == 0
    assert service(again).checkpoints == [CONTAINER, OWN]


BUSY = """$works = $global:StandInWork['Add-ClusterCheckpoint']
$global:StandInWork['Add-ClusterCheckpoint'] = { throw 'the cluster is busy' }
try { & $repair -Apply } catch { Write-Host "$_" }
$global:StandInWork['Add-ClusterCheckpoint'] = $works"""
"""A fault: adding the new checkpoint fails after the application has switched to the new key."""


def test_stopped_half_way() -> None:
    """Run again, the script goes on with the checkpoint, and asks nothing a second time."""
    stopped, result = ran(BUSY), ran(BUSY, "& $repair -Apply")

    assert "stopped: the cluster is busy. All earlier steps are complete." in stopped.output
    assert service(stopped).state == "Offline"
    assert service(result).checkpoints == [CONTAINER, OWN]
    assert {one.state for one in result.resources.values()} == {"Online"}
    assert len(result.asked) == 2


def test_way_back_from_half_way() -> None:
    """From there the way back leads to where it began as well."""
    late = "Does this node have the latest version of its keys?"
    result = ran(BUSY, "& $back -Apply", answers=(*YES, "yes", *YES, "yes"))

    assert result.status == 0
    assert result.asked[2] == f"    {SERVICE} is not online. {late} (yes/no)"
    assert sorted(service(result).checkpoints) == sorted((SHARED, CONTAINER))
    assert {one.state for one in result.resources.values()} == {"Online"}


def test_way_back() -> None:
    """What the service wrote since is under the old name again, and its checkpoint is of that."""
    write = f'reg.exe add "HKLM\\{OWN.replace("$", "`$")}" /v Account /d three /f'
    result = ran("& $repair -Apply", write, "& $back -Apply", answers=(*YES, *YES, "yes"))
    loses = f"{FIRST} is online on this node and will lose its data in {SHARED}. Continue?"

    assert result.status == 0
    assert result.asked[3] == f"    {loses} (yes/no)"
    assert sorted(service(result).checkpoints) == sorted((SHARED, CONTAINER))
    assert result.registry["NODE4"][SHARED] == {"Account": "three"}
    assert {one.state for one in result.resources.values()} == {"Online"}


def test_way_back_over_the_data_of_another() -> None:
    """Whoever does not want that says no, and everything stays as it was repaired."""
    result = ran("& $repair -Apply", "& $back -Apply", answers=(*YES, "yes", "no"))

    assert result.status != 0
    assert sorted(service(result).checkpoints) == sorted((OWN, CONTAINER))
    assert result.registry["NODE4"][SHARED] == {"Account": "two"}
    assert {one.state for one in result.resources.values()} == {"Online"}


def test_owners() -> None:
    """Possible owners become fewer without anything going offline, and come back."""
    there = replace(cluster(), nodes=("NODE1", "NODE2", "NODE3", "NODE4"))
    result = ran("& $repair -Apply", on=there, answers=())
    again = ran("& $repair -Apply", "& $back -Apply", on=there, answers=())

    assert (result.status, cmdlets(result)) == (0, ["Set-ClusterOwnerNode"])
    assert len(result.resources["SQL Server (ERP)"].owners) == 2
    assert result.groups["SQL Server (ERP)"].owner in result.resources["SQL Server (ERP)"].owners
    assert again.resources["SQL Server (ERP)"].owners == list(there.nodes)
