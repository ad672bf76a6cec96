"""Test the exit status of the repair script, and the instructions that it gives the operator."""

import os
import signal
import subprocess
import sys

import pytest
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
from tests.support.powershell.harness import ENVIRONMENT, HERE, SHORT_RUN, prepare, run
from tests.support.powershell.repairs import (
    APART,
    NODES,
    OWN,
    REGISTRY,
    SHARED,
    design,
    ran,
    script_for,
    with_keys,
)

APPLY = "& $repair -Apply"
INTERRUPTED = "Set-Fault 'Is this done' { exit 130 }; Invoke-Ignoring"
"""A run that ends after the copy, with B offline."""


def run_as_file(folder, cluster, hook=""):
    """Run the script itself with -File, which determines the exit status after Ctrl-C."""
    online = [resource.name for resource in cluster.resources]
    command = prepare(folder, "", cluster, REGISTRY, online=online, answers=("yes",) * 9)
    mock = f"""
        . '{HERE}/cluster.ps1'; . '{HERE}/machine.ps1'; . "$PSScriptRoot/cmdlets.ps1"
        New-StandIn (ConvertFrom-Json ([IO.File]::ReadAllText("$PSScriptRoot/start.json")))
        $env:COMPUTERNAME, $global:StandIn.Hook = 'N1', {{ param($Name) {hook} }}
        Set-StrictMode"""
    script = folder / "repair.ps1"
    script.write_text(script_for(cluster).replace("Set-StrictMode", mock), encoding="utf-8")
    return subprocess.run(  # noqa: S603
        [*command[:-2], str(script), "-Apply"],
        env=os.environ | ENVIRONMENT | SHORT_RUN,
        # A background job inherits an ignored SIGINT.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        capture_output=True,
        encoding="utf-8",
        timeout=300,
        check=False,
    )


@pytest.mark.long
@pytest.mark.skipif(sys.platform == "win32", reason="sends SIGINT")
@pytest.mark.parametrize(
    ("action", "status", "printed"),
    [
        ('sh -c "kill -INT $PID"; while ($true) { }', 1, "NOT FINISHED"),
        ("throw 'injected'", 1, "reg.exe copy failed"),
        ("", 0, "every step as complete"),
    ],
    ids=["Ctrl-C", "error", "success"],
)
def test_the_exit_status_of_a_script_file(tmp_path, action, status, printed):
    """PowerShell exits with 0 after Ctrl-C, unless the script sets a status."""
    done = run_as_file(tmp_path, APART, f"if ($Name -eq 'reg copy') {{ {action} }}")

    assert done.returncode == status
    assert printed in done.stdout + done.stderr


@pytest.mark.long
def test_a_failure_does_not_end_the_calling_session():
    """SetShouldExit would close the window that shows the next command."""
    result = ran(APART, INTERRUPTED, runner=run)

    assert (result.status, result.resources["B"].state) == (0, "Offline")


@pytest.mark.long(keep=["False"])
@pytest.mark.parametrize("has_finding", [False, True])
def test_an_incomplete_review_is_not_a_complete_repair(has_finding):
    """The script names what is missing, and still repairs the known collisions."""
    known = APART if has_finding else with_keys(APART, A=())
    unknown = Resource("Other", "GA", possible_owners=NODES, not_known=("registry_checkpoints",))
    result = ran(replace(known, resources=(*known.resources, unknown)), APPLY, runner=run)

    assert (result.status, result.errors) == (3, "")
    assert "checkpoints" in result.output.partition("NOT KNOWN: ")[2].splitlines()[0]
    assert result.resources["B"].checkpoints == [OWN if has_finding else SHARED]


def test_the_manual_steps_name_the_nodes():
    """The application's setting is not checkpointed."""
    assert "on every node that can run it (N1, N2, N3)" in ran(APART, "& $repair").output


def test_the_manual_steps_include_the_permissions():
    """The operator confirms them before the new key is checkpointed."""
    result = ran(APART, APPLY, answers=("yes", "no"))

    assert f"Give HKLM\\{OWN} and its subkeys the permissions of HKLM\\{SHARED}." in result.output
    assert result.resources["B"].checkpoints == [SHARED]


def test_the_manual_steps_print_an_apostrophe_once():
    """They are sentences, not commands."""
    key = (RegistryCheckpoint(r"Software\O'Brien"),)
    output = ran(with_keys(APART, A=key, B=key), "& $repair").output

    assert r"to use 'HKLM\Software\O'Brien (B)'" in output
    assert "O''Brien" not in output


@pytest.mark.long
def test_an_outdated_copy_is_shown_before_the_outage():
    """The service was started by hand after an interrupted run, and changed its old key."""
    write = f"reg.exe add 'HKLM\\{SHARED}' /v Account /d newer /f"
    restart = "Start-ClusterGroup -Name GB; $global:StandIn.Done = @()"
    result = ran(APART, INTERRUPTED, restart, write, APPLY, answers=("yes", "no"))

    assert (result.status, result.done, result.resources["B"].state) == (1, [], "Online")
    assert f'only in HKLM\\{SHARED}: [] Account = "newer"' in result.output
    assert f'only in HKLM\\{OWN}: [] Account = "data-of-B"' in result.output
    export = result.output.partition("earlier export: ")[2].splitlines()[0]
    assert f"exported HKLM\\{SHARED} on N1 to {export}" in result.output


@pytest.mark.long
def test_an_unfinished_copy_is_completed():
    """The operator is asked once."""
    rates = {"Tax": 19, "tax ": "19"}
    registry = {"N1": {**REGISTRY["N1"], rf"{SHARED}\Rates": rates}}
    lose = f"reg.exe delete 'HKLM\\{OWN}\\Rates' /f"
    result = ran(APART, INTERRUPTED, lose, APPLY, registry=registry)

    assert (result.status, result.registry["N1"].get(rf"{OWN}\Rates")) == (0, rates)
    assert sum("unfinished copy" in question for question in result.asked) == 1


@pytest.mark.long(keep=["True"])
@pytest.mark.parametrize("regex", [True, False])
def test_a_checkpoint_is_removed_by_its_exact_name(regex):
    """As a regular expression, the old name does not match itself. The undo works too."""
    result = ran(APART, APPLY, f"{APPLY} -Back", regex=regex)

    assert (result.status, result.resources["B"].checkpoints) == (0, [SHARED]), result.errors
    assert sum(done.startswith("Remove-ClusterCheckpoint") for done in result.done) == 2


@pytest.mark.long
@pytest.mark.parametrize("option", ["", "-Back"])
def test_the_service_can_run_without_the_node_of_the_repair(option):
    """N3 is not offered, because A is online there. The printed commands start the service."""
    result = ran(
        APART,
        "Set-Fault 'Remove-ClusterCheckpoint' { exit 130 }; Invoke-Ignoring",
        "Stop-StandInNode $global:StandIn.Nodes[0]; Update-StandInCluster",
        "$env:COMPUTERNAME = $global:StandIn.Here = 'N2'; $lines = @()",
        f'try {{ {APPLY} {option} 6>&1 | ForEach-Object {{ $lines += "$_" }} }} catch {{ }}',
        "$lines; $lines -match '^  3\\. ' -replace '^  3\\. ' | Invoke-Expression | Out-Null",
    )

    assert "Move-ClusterGroup" not in result.output
    assert "shares its keys (now: N2)" in result.output
    assert {resource.state for resource in result.resources.values()} == {"Online"}
    assert result.registry["N2"][OWN] == {"Account": "data-of-B"}


@pytest.mark.long
def test_a_dependent_can_stay_offline():
    """The same answer completes a later run on another node."""
    elsewhere = "$env:COMPUTERNAME = $global:StandIn.Here = 'N3'"
    answers = ("yes", "yes", "no", "no")
    result = ran(APART, APPLY, elsewhere, APPLY, online=["A", "B"], answers=answers, regex=False)

    assert (result.status, result.errors, result.resources["B"].checkpoints) == (0, "", [OWN])
    assert (result.resources["B"].state, result.resources["Web"].state) == ("Online", "Offline")


@pytest.mark.long
def test_the_address_of_another_subnet_can_stay_offline():
    """Each group has an address in the subnet of N1, which one of them leaves."""
    cluster = design("N1", (*NODES, "N4"))
    addresses = [Resource(f"IP {n}", f"G{n}", possible_owners=cluster.nodes) for n in "AB"]
    users = [replace(r, dependencies=(f"IP {r.name}",)) for r in cluster.resources[:2]]
    subnets = "$global:StandIn.Resources[0, 1] | ForEach-Object { $_.StandInSubnet = 'N1' }"
    cluster = replace(cluster, resources=(*addresses, *users))
    result = ran(cluster, subnets, APPLY, strategy=RepairStrategy.OWNERS)

    assert (result.status, result.errors) == (0, "")
    assert "Offline" in {result.resources[address.name].state for address in addresses}


@pytest.mark.long(keep=["no-1"])
@pytest.mark.parametrize(("answer", "status"), [("yes", 0), ("no", 1)])
def test_a_missing_parent_key_is_a_manual_step(answer, status):
    """It comes before the outage."""
    nested = rf"{SHARED}\Sub"
    cluster = with_keys(APART, B=(RegistryCheckpoint(nested),))
    registry = {**REGISTRY, "N1": {nested: {"Account": "data-of-B"}}}
    result = ran(cluster, APPLY, registry=registry, answers=(answer,) * 3)

    assert f"MANUAL STEP: Create the key HKLM\\{OWN} on every node." in result.output
    assert (result.status, bool(result.done)) == (status, answer == "yes")
