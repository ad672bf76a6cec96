"""The benchmarks of large input still run. Each checks its verdicts, so a new rule can break it."""

import subprocess
import sys

import pytest

from tests.support.selection import REPOSITORY


@pytest.mark.repeated
@pytest.mark.parametrize(
    ("arguments", "last_row"),
    [
        ("lost_write 20", "violation"),
        ("watch --rounds 1 --writes 30", "faulty"),
        ("histories --rounds 1 --lines 2000", "html / text"),
    ],
)
def test_a_benchmark_runs_to_its_last_row(arguments, last_row):
    name, *options = arguments.split()
    command = [sys.executable, "-m", f"tests.support.benchmarks.{name}", *options]

    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=False)  # noqa: S603 - our own program

    assert done.returncode == 0, done.stderr
    assert last_row in done.stdout
