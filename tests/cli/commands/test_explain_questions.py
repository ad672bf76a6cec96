"""The questions that `clusckpt explain` asks in a terminal."""

import json

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from tests.support.explain.confirmed_keys import BIRCH, BOUND, LEDGER, STOPPED, UNLISTED, changes


@pytest.fixture
def interview(monkeypatch):
    """Return a function that types the lines, and returns the JSON answer and the prompts."""
    monkeypatch.setattr("clusckpt.cli.explain.at_terminal", lambda: True)

    def run(options, lines, *more):
        arguments = ["explain", *options.split(), *map(str, more), "--format", "json"]
        result = CliRunner().invoke(app, arguments, input="\n".join(lines))
        return json.loads(result.stdout), result.stderr

    return run


def test_answers_fill_every_placeholder(interview):
    """An invalid key, and a checkpoint that does not cover the key, are asked again."""
    names = ["Port", r"HKCU\Software\A", r'"HKLM:\Software\A\B"', "SQL"]
    rest = ["yes", "1433", "Net", r"Software\Other", r"Software\A"]
    answer, prompts = interview(STOPPED, [*names, *rest])

    assert "in another hive" in prompts
    assert "nor a key above it" in prompts
    assert changes(answer) == [
        (
            "Get-ClusterCheckpoint -ResourceName 'Net' -RegistryCheckpoint | "
            r"Where-Object Name -eq 'Software\A' | Remove-ClusterCheckpoint -Force"
        ),
        r"Set-ItemProperty -LiteralPath 'HKLM:\Software\A\B' -Name 'Port' -Value '1433'",
        r"Remove-ItemProperty -LiteralPath 'HKLM:\Software\A\B' -Name <NAME OF THE ADDED VALUE>",
        r"Add-ClusterCheckpoint -ResourceName 'Net' -RegistryCheckpoint 'Software\A'",
        "Start-ClusterResource -Name 'SQL'",
    ]


def test_group_and_node_are_requested_for_a_move(interview):
    """They are asked for only because the repair needs them."""
    answer, _ = interview(UNLISTED, ["Port", r"Software\A", "SQL", "yes", "G", "N1"])

    assert changes(answer) == [
        "Move-ClusterGroup -Name 'G' -Node 'N1'",
        r"Add-ClusterCheckpoint -ResourceName 'SQL' -RegistryCheckpoint 'Software\A'",
    ]


def test_the_typed_key_is_looked_up_in_the_files(interview):
    """A resource that the design lacks is asked again."""
    answer, prompts = interview(BOUND, ["pw", LEDGER, "Ledgr", "ledger"], "--file", BIRCH)

    assert 'no resource "Ledgr"' in prompts
    assert changes(answer)[0].startswith("Get-ClusterCheckpoint -ResourceName 'Ledger'")


def test_empty_answers_mean_unknown(interview):
    """Nothing is filled in from the design."""
    answer, _ = interview(BOUND, [""] * 9, "--file", BIRCH)

    assert changes(answer) == []


def test_reboot_is_an_answer(interview):
    """It covers both a start on the same node and a failover."""
    answer, prompts = interview("", ["", "", "", "reboot", "no", "yes", "yes", "yes"])

    assert "not a valid answer" not in prompts
    assert answer["causes"] == ["changed while stopped"]
