"""`clusckpt review --fleet`: result tables, HTML report and exit status."""

import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from clusckpt.cli import review_fleet as module
from clusckpt.cli.app import app
from clusckpt.design.fleet.discovery import DATABASE_NAME
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.schemas import committed_schema
from tests.support.design.fleet.cases import colliding, sound, written
from tests.support.design.fleets import ODD, write_fleet
from tests.support.project.schemas import validator_for
from tests.support.suite.programs import python_package

WRITTEN = ["clusters.jsonl", "clusters.parquet", "findings.jsonl", "findings.parquet"]


def run(*arguments: object) -> Result:
    """Run the command in this process."""
    return CliRunner().invoke(app, ["review", *map(str, arguments)])


def refused(*arguments: object) -> str:
    """Return the error message for invalid arguments, as one line."""
    result = run(*arguments)
    assert result.exit_code == 2
    return " ".join(re.sub("[^ -~]", " ", result.stderr).split())


def ends(group: int) -> bool:
    """Return whether a process group exits within 30 seconds. Python's helper exits last."""
    for _ in range(3_000):
        try:
            os.killpg(group, 0)
        except ProcessLookupError:
            return True
        time.sleep(0.01)
    return False


@pytest.fixture(scope="module")
def odd(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A fleet with every kind of unusual input, a cluster with a collision and one without."""
    folder = written(tmp_path_factory.mktemp("odd") / "fleet", a=colliding("SQL"), z=sound())
    for name, write in ODD.items():
        write(folder / name)
    return folder


def test_fleet_review_reports_bad_inputs_and_resumes(odd: Path, tmp_path: Path) -> None:
    """Bad inputs do not stop the run, and the second run has nothing left to review."""
    python_package("pyarrow")
    output = tmp_path / "results"
    options = "--fleet", odd, "--output", output, "--jobs", 1
    first = run(*options, "--parquet")
    rows = [json.loads(line) for line in (output / "clusters.jsonl").read_text().splitlines()]
    page = (output / "summary.html").read_text()
    both = sorted(path.name for path in output.iterdir())
    again = run(*options, "--format", "json")
    open_ones = dict.fromkeys(sorted(ODD), 3) | {"markup": 0}

    for told in (*rows, json.loads(again.stdout)):
        validator_for(committed_schema("fleet-1.schema.json")).validate(told)
    assert first.exit_code == again.exit_code == 1
    assert "10 clusters: 1 failed, 7 undecided (6 could not be read), 2 passed" in page
    assert "can lose data after one node fails" in first.stdout
    assert {row["cluster"]: row["status"] for row in rows} == {"a": 1, **open_ones, "z": 0}
    assert both == [*WRITTEN, DATABASE_NAME, "summary.html"]
    assert not (output / "clusters.parquet").exists()
    assert json.loads(again.stdout)["listed"][0] == rows[0]
    assert run(*options, "--format", "html").stdout == page


@pytest.mark.long
def test_unreadable_file_gives_status_3(tmp_path: Path) -> None:
    """The same fleet without that file gives status 0."""
    fleet = written(tmp_path / "fleet", good=sound(), bad=b"")
    output = "--output", tmp_path / "results"

    assert run("--fleet", fleet, *output).exit_code == 3
    assert run("--fleet", fleet, *output, "--glob", "g*").exit_code == 0


def test_ctrl_c_ends_every_process(tmp_path: Path) -> None:
    """An interrupted run prints how to resume, and leaves no process behind."""
    write_fleet(tmp_path / "fleet", 400)
    results = tmp_path / "results" / DATABASE_NAME
    # In the background a shell has Ctrl-C ignored, which whoever it starts inherits.
    heard = "from signal import *; signal(SIGINT, default_int_handler)"
    program = f"{heard}; from clusckpt.cli import main; main()"
    command = [sys.executable, "-c", program, "review", "--fleet"]
    with subprocess.Popen(  # noqa: S603 - our own
        [*command, tmp_path / "fleet", "--output", results.parent],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as process:
        while not results.exists():
            assert process.poll() is None
            time.sleep(0.01)
        os.killpg(process.pid, signal.SIGINT)
        told = process.communicate()

    assert told == ("", "clusckpt: interrupted; rerun the command to resume\n")
    assert process.returncode == 130
    assert ends(process.pid)


@pytest.mark.parametrize(
    ("arguments", "told"),
    [
        ([], "pass the files of one cluster, or a folder of clusters with --fleet"),
        (["a", "--jobs", 2], "--jobs can only be used with --fleet"),
        (
            ["--fleet", "a", "b", "--witness"],
            "FILE and --witness cannot be used with --fleet",
        ),
        (["--fleet", "a", "--parquet"], "no output folder; specify one with --output"),
        (
            ["--fleet", "a", "--format", "sarif"],
            "sarif is not available with --fleet; choose from text, json, html",
        ),
    ],
)
def test_incompatible_options_are_rejected(arguments: list[object], told: str) -> None:
    """Single-cluster options are rejected with `--fleet`, and fleet options without it."""
    assert told in refused(*arguments)


@pytest.mark.parametrize(
    ("option", "package"), [("--parquet", "pyarrow"), ("--scheduler", "distributed")]
)
def test_missing_extra_error_names_the_package_to_install(
    odd: Path, monkeypatch: pytest.MonkeyPatch, option: str, package: str
) -> None:
    """The error is reported before anything is reviewed."""
    monkeypatch.setattr(module, "find_spec", lambda name: None if name == package else name)
    given = [option, "tcp://127.0.0.1:9"] if option == "--scheduler" else [option, "--output", "a"]
    result = run("--fleet", odd, *given)

    assert isinstance(result.exception, UnusableInput)
    assert str(result.exception) == (
        f"{option}: got missing Python package {package}; "
        'allowed: the optional "fleet" dependencies; '
        f"next: run: pip install {package}"
    )
