"""`clusckpt explain` with a description, options, files and invalid input."""

import json
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli.app import app
from clusckpt.importers.hives.reg_text import read_reg
from tests.support.samples import TEST_DATA

KEYS = TEST_DATA / "cluster-output/exports/sql-key-management"
SAVED = KEYS / "3d0208ae-e09d-56b8-83e6-e4fb7dc93cd0/00000006.CPT"
KEY = "SOFTWARE\\Microsoft\\SQL Server Cryptographic Provider"


def ran(*arguments: str | Path, typed: str = "") -> Result:
    """Run the command."""
    return CliRunner().invoke(app, ["explain", *map(str, arguments)], input=typed)


def test_help_begins_with_an_example() -> None:
    text = " ".join(ran("--help").stdout.split())

    assert text.startswith(
        "Usage: clusckpt explain [OPTIONS] [DESCRIPTION] Diagnose why a setting of a clustered "
        "service reverted or disappeared. Example: clusckpt explain --setting Port"
    )


def test_description_exits_0_for_one_cause_and_3_for_several() -> None:
    """The problem is described in free text."""
    one = ran("I changed the port while the service was stopped. After the start it was back.")
    several = ran("the port is gone")

    assert (one.exit_code, several.exit_code) == (0, 3)
    assert "wrote its stored copy over the change" in " ".join(one.stdout.split())


def test_description_is_read_from_standard_input() -> None:
    """Standard input is used when neither a question nor options are given."""
    asked = "Our Kubernetes pods lose their settings."

    assert ran(typed=asked).stdout == ran(asked).stdout


def test_option_values_appear_in_the_diagnosis_and_commands() -> None:
    """Options can replace the free-text description."""
    result = ran(
        *("--setting", "Port", "--key", "HKLM:\\SOFTWARE\\Acme", "--service", "Acme"),
        *("--changed-on", "N1", "--then", "failover", "--should-be", "2"),
        *("--now", "N1=2", "--now", "N2=1", "--on-list", "no"),
    )

    assert result.exit_code == 0
    assert "In the registry of N1" in result.stdout
    assert "Add-ClusterCheckpoint -ResourceName 'Acme' -RegistryCheckpoint 'SOFTWARE\\Acme'" in (
        result.stdout
    )


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ("--online no --then start --now N1=1", "changed while stopped"),
        ("--online no --then start --now N1=1 --now N2=1", "changed while stopped"),
        ("--running-on N2 --now N1=2 --now N2=1", "changed elsewhere"),
        ("--running-on N2 --then failover --now N1=1 --now N2=1", "changed elsewhere"),
    ],
)
def test_cause_is_found_without_the_should_be_option(options: str, cause: str) -> None:
    """A value that every node has is taken to be the wrong one."""
    result = ran("--changed-on", "N1", *options.split(), "--format", "json")

    assert json.loads(result.stdout)["causes"] == [cause]


def test_saved_copy_is_compared_and_written_as_a_reg_file(tmp_path: Path) -> None:
    """The copy is compared with the node's registry and written for reg import."""
    written = tmp_path / "saved.reg"
    asked = "After the start the provider has the old vault."
    result = ran(asked, "--file", KEYS, "--reg", written)
    found = read_reg(written.read_bytes(), "saved.reg")

    assert f"{KEY}  Vault" in result.stdout
    assert "https://vault-a.example/" in result.stdout
    assert found.exported == (("HKEY_LOCAL_MACHINE", *KEY.split("\\")),)
    assert found.unread == ()


def test_saved_copy_alone_requires_the_key_option(tmp_path: Path) -> None:
    """A saved copy does not record the path of its key."""
    written = tmp_path / "saved.reg"
    unknown = ran("old vault after the start", "--file", SAVED, "--reg", written)
    known = ran("old vault after the start", "--file", SAVED, "--key", KEY, "--reg", written)

    assert "pass the key with --key, as Get-ClusterCheckpoint lists it" in str(unknown.exception)
    assert known.exit_code == 3
    assert written.exists()


def test_trace_is_explained_without_a_description() -> None:
    trace = Path(__file__).parents[3] / "tools/clusckpt/data/incidents/rc01-service-root-key.jsonl"
    result = ran("--file", trace)

    assert result.exit_code == 0
    assert "The affected setting is Start." in result.stdout


def test_a_header_with_its_log_is_sent_to_check(tmp_path: Path) -> None:
    header, *lines = (TEST_DATA / "traces/timelines/two-lost-writes.jsonl").read_text().splitlines()
    (tmp_path / "header.jsonl").write_text(header)
    (tmp_path / "N1.jsonl").write_text("\n".join(lines))

    result = ran("--file", tmp_path / "header.jsonl", "--file", tmp_path / "N1.jsonl")

    assert "clusckpt check --diagnose" in str(result.exception)


def test_a_key_is_not_called_a_setting() -> None:
    """Without a setting, the answer names the key and says that it is one."""
    found = json.loads(ran("it is gone", "--key", r"Software\Acme", "--format", "json").stdout)

    assert found["understood"][0] == r"The affected key is Software\Acme."


def test_json_has_the_verdict_and_commands() -> None:
    """Each part of the diagnosis is a named field."""
    found = json.loads(ran("the port is gone", "--format", "json").stdout)

    assert found["verdict"] == "open"
    assert found["now"][0]["commands"][0].startswith("reg export ")
    assert found["compared"] == []


def test_markup_and_control_characters_in_input_are_escaped() -> None:
    """User input is never parsed as markup or sent to the terminal as control characters."""
    result = ran("The value is gone after a failover", "--setting", "\x1b[31m[red]Port[/red]")

    assert "The affected setting is \\u001b[31m[red]Port[/red]." in result.stdout


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ([], "no lost setting"),
        (["--now", "N1", "--then", "start"], "NODE=VALUE"),
        (["--key", "a\\\\b", "--then", "start"], "doubled backslash"),
        (["gone", "--reg", "a.reg"], "requires a stored copy"),
    ],
)
def test_invalid_input_exits_2_with_a_message(arguments: list[str], message: str) -> None:
    """The message names the problem or the expected form."""
    result = ran(*arguments)

    assert result.exit_code == 2
    assert message in " ".join(result.stderr.replace("│", " ").split())
