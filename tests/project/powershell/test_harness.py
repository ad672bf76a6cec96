"""Test that the mock cluster is valid PowerShell, and that a missing `pwsh` is reported."""

import shutil

import pytest

from tests.support.powershell.__main__ import main
from tests.support.powershell.check import faults
from tests.support.powershell.harness import HERE, mock_functions, mocked_cmdlets, run
from tests.support.powershell.repairs import APART, ran


def syntax_errors(source: str) -> list[str]:
    """Return the syntax errors in PowerShell code."""
    return [one for one in faults(source) if one.endswith("a syntax error")]


@pytest.mark.parametrize("name", ["cluster.ps1", "deserialized.ps1", "machine.ps1", "run.ps1"])
def test_mock_cluster_has_no_syntax_error(name: str) -> None:
    """The mock parses, and the check would detect a syntax error."""
    source = (HERE / name).read_text(encoding="utf-8")

    assert syntax_errors(source) == []
    assert syntax_errors(source.replace("}", "", 1)) != []


def test_mock_cmdlets_have_the_published_parameters() -> None:
    source = mock_functions()

    assert syntax_errors(source) == []
    assert source.count("\nfunction ") == len(mocked_cmdlets()) - 1 > 20
    assert "[Parameter()] [switch] $RegistryCheckpoint" in source
    assert "[Parameter()] [string] $RegistryCheckpoint" in source


@pytest.mark.long
def test_a_runspace_gives_the_result_of_a_process_whatever_ran_before() -> None:
    steps = (
        'Write-Host "é $global:Left $env:COMPUTERNAME"',
        "(Get-ClusterResource B).State",
        "exit 3",
    )
    ran(APART, "$global:Left = $env:COMPUTERNAME = 'N2'", "Stop-ClusterResource B")
    result = ran(APART, *steps)

    assert (result.status, result.output.split()) == (3, ["é", "N1", "Online"])
    assert result == ran(APART, *steps, runner=run)


def test_missing_powershell_is_reported_as_a_failure(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(shutil, "which", lambda _: None)

    assert main() == 2
    assert capsys.readouterr().err == "no script ran: pwsh is not on the path\n"
