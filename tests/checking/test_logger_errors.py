"""The shipped loggers log no `Stopped` after an error, and refuse arguments of the wrong shape."""

import json
import subprocess

import pytest

from clusckpt.logger import Logger
from tests.support.checking.logging_application import KEY, export_logger
from tests.support.programs import program

LOAD = ". ./ClusterLog.ps1 -Node N1 -Log N1.jsonl -Groups "
SET_UP = LOAD + "@{ FAX = @{ Fax = @() } }"


def run_powershell(folder, *lines):
    """Return the finished process of a script, and the calls in its log."""
    export_logger(folder / "ClusterLog.ps1")
    (folder / "app.ps1").write_text("\n".join(lines))
    command = [program("pwsh"), "-NoProfile", "-NonInteractive", "-File", "app.ps1"]
    ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)  # noqa: S603 - our own code
    logged = [line for log in folder.glob("*.jsonl") for line in log.read_text().splitlines()]
    return ended, [json.loads(line)["call"] for line in logged]


@pytest.mark.parametrize("earlier", ["", "$global:LASTEXITCODE = 0"], ids=["no status", "status 0"])
@pytest.mark.parametrize(("divisor", "status"), [(0, 1), (1, 0)], ids=["an error", "no error"])
def test_an_error_that_ends_the_block_is_a_death(earlier, divisor, status, tmp_path):
    """Only the block has the preference to stop, so the error does not end the whole script."""
    block = f"{{ $ErrorActionPreference = 'Stop'; 1 / {divisor} }}"

    ended, calls = run_powershell(tmp_path, SET_UP, earlier, f"Invoke-TracedResource Fax {block}")

    assert (ended.returncode, calls) == (status, ["Started", *["Stopped"] * (status == 0)])


def test_a_block_on_the_next_line_is_refused_before_a_start_is_logged(tmp_path):
    ended, calls = run_powershell(tmp_path, SET_UP, "Invoke-TracedResource Fax", "{ 'serving' }")

    assert (ended.returncode, calls) == (1, [])
    assert "needs a block" in ended.stderr


@pytest.mark.parametrize("resources", [f"'{KEY}'", "$null"], ids=["a key", "null"])
def test_powershell_refuses_groups_without_resources(resources, tmp_path):
    ended, _ = run_powershell(tmp_path, f"{LOAD}@{{ Fax = {resources} }}")

    assert ended.returncode == 1
    assert "must have the form" in ended.stderr


@pytest.mark.parametrize("keys", [KEY, [KEY]], ids=["a key", "a list"])
def test_python_refuses_groups_without_resources(keys, tmp_path):
    with pytest.raises(TypeError, match=r"must have the form \{group: \{resource:"):
        Logger("N1", tmp_path / "N1.jsonl", {"Fax": keys})
