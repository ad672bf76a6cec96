"""Benchmark the start-up time of commands against a program that only imports Typer.

The commands run alternately, each in a subprocess. The result is the ratio of their CPU times.
"""

import argparse
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from statistics import median
from time import perf_counter

from rich.console import Console
from rich.table import Table

import clusckpt

DATA = Path(clusckpt.__file__).parent / "data"
PEER = ("-c", "import typer")
COMMANDS = (
    ("--help",),
    ("review", "clusters/page-example.yaml"),
    ("check", "incidents/kb912397-setting-comes-back.jsonl"),
)


def seconds(arguments: Sequence[str]) -> float:
    """Return the time that Python takes to run with these arguments."""
    began = _clock()
    done = subprocess.run(  # noqa: S603 - the commands are our own
        [sys.executable, *arguments],
        cwd=DATA,
        env=os.environ | {"PYTHONDONTWRITEBYTECODE": ""},  # installed code has cached bytecode
        capture_output=True,
        check=False,
    )
    assert not done.stderr, done.stderr
    return _clock() - began


def _clock() -> float:
    """Return the CPU time of child processes, or wall-clock time on Windows, which lacks it."""
    if sys.platform == "win32":
        return perf_counter()
    from resource import RUSAGE_CHILDREN, getrusage  # noqa: PLC0415 - not on Windows

    return sum(getrusage(RUSAGE_CHILDREN)[:2])


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. The exit status is always 0."""
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.start", description=__doc__)
    parser.add_argument("--rounds", type=int, default=9, help="number of rounds after one warm-up")
    rounds = parser.parse_args(arguments).rounds
    table = Table("clusckpt", "median", "min", "max", title="`import typer` = 1")
    for command in COMMANDS:
        ours = ("-m", "clusckpt", *command)
        _, *ratios = (seconds(ours) / seconds(PEER) for _ in range(rounds + 1))
        table.add_row(command[0], *(f"{one(ratios):.1f}" for one in (median, min, max)))
    Console(highlight=False).print(table)
    return 0


if __name__ == "__main__":
    sys.exit(main())
