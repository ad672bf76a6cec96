"""Benchmark the review of a fleet: 10,000 clusters of 2 to 20 resources, with some bad input.

`python -m tests.benchmarks.fleet` writes the fleet to a temporary folder and reviews it
twice in a subprocess: once with all files new, and once with none changed. On a shared machine, CPU
time is more reliable than elapsed time.
"""

import argparse
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from resource import RUSAGE_CHILDREN, getrusage
from tempfile import TemporaryDirectory
from time import perf_counter

from rich.console import Console
from rich.table import Table

from tests.support.design.fleets import write_fleet

COMMAND = [sys.executable, "-c", "from clusckpt.cli import main; main()", "review", "--fleet"]


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. The exit status is always 0."""
    parser = argparse.ArgumentParser(description="Benchmark the review of a fleet.")
    parser.add_argument("--clusters", type=int, default=10_000)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    chosen = parser.parse_args(arguments)
    table = Table("run", "clusters", "processes", "seconds", "CPU time", "peak memory per process")
    with TemporaryDirectory() as folder:
        fleet, results = Path(folder) / "fleet", Path(folder) / "results"
        write_fleet(fleet, chosen.clusters)
        command = [*COMMAND, str(fleet), "--output", str(results), "--jobs", str(chosen.jobs)]
        for run in ("all new", "nothing new"):
            seconds, processor, memory = measured(command)
            cells = run, str(chosen.clusters), str(chosen.jobs), f"{seconds:.1f} s"
            table.add_row(*cells, f"{processor:.1f} s", f"{memory} MiB")
    Console(highlight=False).print(table)
    return 0


def measured(command: Sequence[str]) -> tuple[float, float, int]:
    """Run a command, and return its elapsed seconds, CPU seconds and peak memory in MiB.

    The peak is that of the largest process of any command run so far.
    """
    before, began = getrusage(RUSAGE_CHILDREN), perf_counter()
    subprocess.run(command, stdout=subprocess.DEVNULL, check=False)  # noqa: S603 - our own
    seconds, after = perf_counter() - began, getrusage(RUSAGE_CHILDREN)
    processor = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    return seconds, processor, after.ru_maxrss // 1024


if __name__ == "__main__":
    sys.exit(main())
