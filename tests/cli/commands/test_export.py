"""`clusckpt export` writes designs and traces that the other commands accept."""

from datetime import datetime, timedelta
from importlib.resources import files
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli.app import app
from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

LOGS = TEST_DATA / "cluster-output/exports/logs"
CLUSTER = LOGS / "exchange.yaml"
PUBLISHED = LOGS / "clusterlog-2003-kb897666.txt"
STAMP = "2005/04/27-09:54:13.085"


def _run(*arguments: str | Path) -> Result:
    return CliRunner().invoke(app, [str(argument) for argument in arguments])


def _exported(tmp_path: Path, *inputs: Path) -> Path:
    trace = tmp_path / "trace.jsonl"
    result = _run("export", *inputs, "--to", "trace", "--output", trace)

    assert result.exit_code == 0, result.exception
    return trace


def _every_three_seconds(path: Path, times: int) -> Path:
    """Write an extended version of the published log, whose lines repeat every three seconds."""
    lines = [line for line in PUBLISHED.read_text().splitlines() if STAMP in line]
    begun = datetime(2005, 4, 27, 9, 54, 13)  # noqa: DTZ001 - as the log writes it
    with path.open("w") as log:
        for number in range(times):
            moment = begun + timedelta(seconds=3 * number)
            for line in lines:
                log.write(line.replace(STAMP, f"{moment:%Y/%m/%d-%H:%M:%S}.085") + "\n")
    return path


@pytest.mark.parametrize("reading", ["windows-observed", "all"])
def test_published_log_needs_a_missing_event(tmp_path: Path, reading: str) -> None:
    """RC09: a root was deleted while online, and a timer triggered the saves."""
    log = _every_three_seconds(tmp_path / "cluster.log", 20)
    trace = _exported(tmp_path, CLUSTER, log)
    result = _run("check", trace, "--reading", reading)

    assert result.exit_code == 3
    assert result.stdout.startswith(
        f"undecided {trace}: missing-events\n  cause    line 2 needs an event"
    )


def test_skipped_log_lines_are_listed_on_stderr() -> None:
    """The list has unparsed lines and entries that belong to no checkpoint."""
    result = _run("export", CLUSTER, PUBLISHED, "--to", "trace")

    assert result.exit_code == 0
    unread, skipped, missing = result.stderr.splitlines()
    assert_facts(unread, f"{PUBLISHED}:1:", "not read", "not part of a log entry", "1 more")
    assert_facts(skipped, f"{PUBLISHED}:3:", "skipped", '"not saved"', "no key")
    assert_facts(missing, "omit", "undecided")


def test_design_round_trips_through_the_cluster_format(tmp_path: Path) -> None:
    """A design that `review` can read can be written in clusckpt's own format."""
    written = tmp_path / "cluster.json"
    result = _run("export", CLUSTER, "--to", "cluster", "--output", written)

    assert result.exit_code == 0
    assert load_cluster(written) == load_cluster(CLUSTER)


def test_event_log_is_exported_without_a_design(tmp_path: Path) -> None:
    """The cluster is inferred from events that name the resource, key and node."""
    trace = _exported(tmp_path, LOGS / "events.xml")

    assert _run("check", trace).stdout.startswith(
        f"undecided {trace}: missing-events\n  cause    line 2 needs an event"
    )


@pytest.mark.parametrize("inputs", [[PUBLISHED], [CLUSTER], [CLUSTER, LOGS / "events-german.csv"]])
def test_an_empty_trace_is_never_written(inputs: list[Path]) -> None:
    """A trace without a line would conform to every rule, so there is an error instead."""
    result = _run("export", *inputs, "--to", "trace")

    assert isinstance(result.exception, UnusableInput)
    assert result.exception.came == ("no log entries about this cluster's checkpoints")
    assert result.stdout == ""


def test_export_script_is_written_without_input_files(tmp_path: Path) -> None:
    """The PowerShell script exports the design of a cluster."""
    path = tmp_path / "Export-ClusterDesign.ps1"

    assert _run("export", "--to", "script", "--output", path).exit_code == 0
    assert path.read_text(encoding="utf-8").startswith("<#\n.SYNOPSIS\n")


@pytest.mark.parametrize(
    ("name", "source"),
    [
        ("cluster_log.py", "logger.py"),
        ("ClusterLog.ps1", "data/powershell/ClusterLog.ps1"),
        ("LOG.PS1", "data/powershell/ClusterLog.ps1"),
    ],
)
def test_the_extension_selects_the_logger(tmp_path: Path, name: str, source: str) -> None:
    """Windows PowerShell reads a file without a byte order mark in a code page, so it is ASCII."""
    result = _run("export", "--to", "logger", "--output", tmp_path / name)

    assert (result.exit_code, result.output) == (0, "")
    assert (tmp_path / name).read_text("ascii") == files("clusckpt").joinpath(source).read_text()


@pytest.mark.parametrize("name", [None, "logger", "logger.txt", "ClusterLog.psm1"])
def test_a_logger_needs_an_output_with_a_known_extension(tmp_path: Path, name: str | None) -> None:
    result = _run("export", "--to", "logger", *(("--output", tmp_path / name) if name else ()))

    assert (result.exit_code, result.stdout) == (2, "")
    assert_facts(result.stderr, "--output", ".py", ".ps1")
    assert [*tmp_path.iterdir()] == []


def test_export_to_cluster_requires_an_input_file() -> None:
    result = _run("export", "--to", "cluster")

    assert result.exit_code == 2
    assert "FILE: --to cluster needs at least one file" in result.stderr


def test_assumptions_are_listed_on_stderr(tmp_path: Path) -> None:
    """A table that shows no command is assumed to be complete."""
    table = tmp_path / "checkpoints.csv"
    table.write_text("Resource,Name,Type,Key\nA,software\\x,,\nB,software\\y,,\n")
    result = _run("export", table, "--to", "cluster")

    (assumed,) = result.stderr.splitlines()
    assert_facts(assumed, f"assumed: {table}:2:", "no command", "complete")
    assert assumed.endswith(": checkpoints")
