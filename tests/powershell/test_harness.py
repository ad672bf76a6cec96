"""Test that the mock cluster is valid PowerShell, and that a missing `pwsh` is reported."""

import shutil

import pytest

from tests.powershell.__main__ import main
from tests.powershell.check import faults
from tests.powershell.harness import HERE, mock_functions, mocked_cmdlets


def syntax_errors(source: str) -> list[str]:
    """What PowerShell could not even read."""
    return [one for one in faults(source) if one.endswith("a syntax error")]


@pytest.mark.parametrize("name", ["cluster.ps1", "deserialized.ps1", "machine.ps1", "run.ps1"])
def test_the_stand_in_can_be_read(name: str) -> None:
    """The cluster in memory has no syntax error, and one would be found."""
    source = (HERE / name).read_text(encoding="utf-8")

    assert syntax_errors(source) == []
    assert syntax_errors(source.replace("}", "", 1)) != []


def test_cmdlets_are_declared_as_published() -> None:
    """Each cmdlet that is stood in for is a function with the types of its parameters."""
    source = mock_functions()

    assert syntax_errors(source) == []
    assert source.count("\nfunction ") == len(mocked_cmdlets()) - 1 > 20
    assert "[Parameter()] [switch] $RegistryCheckpoint" in source
    assert "[Parameter()] [string] $RegistryCheckpoint" in source


def test_without_powershell(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Where there is no PowerShell, the command says that nothing ran, and has no success."""
    monkeypatch.setattr(shutil, "which", lambda _: None)

    assert main() == 2
    assert capsys.readouterr().err == "no script ran: pwsh is not on the path\n"
