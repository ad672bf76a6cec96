"""runner.mjs passes an adapter with few calls or observations only if a written value can move."""

import subprocess
from pathlib import Path

import pytest

from clusckpt.testkit.vectors.bundled import folder
from tests.support.suite.programs import program
from tests.support.testkit.conformance.adapters import adapter_command

VECTORS = Path(str(folder()))


def run_vectors(adapter):
    runner = VECTORS.parent / "runners" / "runner.mjs"
    command = [program("node"), runner, VECTORS / "capture.json", "windows-observed"]
    return subprocess.run(  # noqa: S603 - our runner
        [*command, *adapter_command(adapter)], capture_output=True, text=True, check=False
    )


@pytest.mark.parametrize(("adapter", "status"), [("no-stored", 0), ("no-stored no-capture", 1)])
def test_a_missing_capture_fails_without_a_look_at_the_stored_copies(adapter, status):
    assert run_vectors(adapter).returncode == status


def test_an_adapter_that_cannot_move_is_undecided_although_cases_pass():
    ended = run_vectors("no-move")

    assert ended.returncode == 3
    assert "pass" in [line.split()[0] for line in ended.stdout.splitlines()]
    assert "lacks or refuses MoveClusterGroup and NodeCrash" in ended.stderr
