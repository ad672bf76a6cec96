"""Time `clusckpt check` on what applications log, beside `survives.py`.

    python -m tests.benchmarks.histories [--lines 100000] [--rounds 5]

Both run as programs, so the times include the start-up of Python.
"""

import argparse
import os
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from rich.console import Console
from rich.table import Table

from tests.support.oracle.histories.recorder import Shape, record

CHECK = sys.executable, "-m", "clusckpt", "check"
FLOOR = sys.executable, str(Path(__file__).with_name("survives.py"))


def seconds(command, path, status):
    """Return the CPU time of a command, which must exit with this status."""
    before = os.times()
    done = subprocess.run([*command, str(path)], capture_output=True, check=False)  # noqa: S603 - our own programs
    after = os.times()
    if done.returncode != status:
        message = f"{command} exited with {done.returncode} instead of {status}"
        raise SystemExit(message)
    return sum(after[2:4]) - sum(before[2:4])


def written(path, lines, shape):
    """Write a history of about so many lines. A bug begins near its end."""
    runs = max(4, lines // (shape.writes + 1))
    path.write_text(
        record(1, replace(shape, runs=runs, bug_from=runs - 4)).text(), encoding="utf-8"
    )
    return path


def compared(first, second, rounds):
    """Run two commands in turn. Return the ratio with its range, and the median seconds."""
    times = [(seconds(*first), seconds(*second)) for _ in range(rounds)]
    ratios = [one / other for one, other in times]
    medians = " / ".join(f"{median(column):.1f}" for column in zip(*times, strict=True))
    return f"{median(ratios):.1f} ({min(ratios):.1f} to {max(ratios):.1f})", medians


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lines", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=5)
    chosen = parser.parse_args()
    lines, rounds = chosen.lines, chosen.rounds
    table = Table("comparison", "ratio: median (min to max)", "seconds", title="CPU time")
    with TemporaryDirectory() as folder:
        one, other = Path(folder) / "one.jsonl", Path(folder) / "other.jsonl"
        for writes in (1000, 100, 10):
            written(one, lines, Shape(writes=writes))
            measured = compared((CHECK, one, 0), (FLOOR, one, 0), rounds)
            table.add_row(f"{writes} writes in a run / survives.py", *measured)
        written(one, lines, Shape(writes=100, bug="stale copy"))
        written(other, lines, Shape(writes=100))
        measured = compared((CHECK, one, 1), (CHECK, other, 0), rounds)
        table.add_row("a violation near the end / none", *measured)
        written(one, lines // 2, Shape(writes=100, writers=4))
        written(other, lines // 20, Shape(writes=100, writers=4))
        measured = compared((CHECK, one, 0), (CHECK, other, 0), rounds)
        table.add_row(f"four writers, {lines // 2:,} / {lines // 20:,} lines", *measured)
    Console().print(table)


if __name__ == "__main__":
    main()
