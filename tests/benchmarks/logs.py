"""Benchmark the throughput and peak memory of the log readers.

The logs repeat published lines: a cluster log in which every line belongs to a failed save, and
event exports in which nearly every event is about a checkpoint. The baseline, measured in the same
run, is counting the lines of the same file.
"""

import argparse
import resource
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from time import process_time
from typing import BinaryIO

from rich.console import Console
from rich.table import Table

from clusckpt.importers.logs.cluster_log import read_log
from clusckpt.importers.logs.event_csv import read_event_csv
from clusckpt.importers.logs.event_xml import read_event_xml
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/exports/logs"
MEGABYTE = 1024 * 1024
WIDTH = 110

Read = Callable[[BinaryIO, str], object]
LOGS: tuple[tuple[str, str, Read], ...] = (
    ("cluster log", "clusterlog-2003-kb897666.txt", read_log),
    ("events as XML", "events.xml", read_event_xml),
    ("events as CSV", "events-printed.csv", read_event_csv),
)
"""The benchmark cases: a label, the file of published lines, and the reader."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. The exit status is always 0."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--megabytes", type=int, default=100, help="size of each log")
    chosen = parser.parse_args(arguments)
    table = Table("log", "megabytes", "MB/min", "counting lines, MB/min", "peak memory")
    with TemporaryDirectory() as folder:
        for kind, name, read in LOGS:
            path = Path(folder) / name
            write_log(path, name, chosen.megabytes)
            speeds = [f"{rate(path, one):,.0f}" for one in (read, counted)]
            peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024
            table.add_row(kind, str(chosen.megabytes), *speeds, f"{peak} MiB")
    Console(highlight=False, width=None if sys.stdout.isatty() else WIDTH).print(table)
    return 0


def write_log(path: Path, name: str, megabytes: int) -> None:
    """Write a log that has the header of a published one and repeats its other lines."""
    header, _, rest = (DATA / name).read_bytes().partition(b"\n")
    entries = [line for line in rest.splitlines(keepends=True) if b"::" in line] or [rest]
    block = b"".join(entries).rstrip() + b"\n"
    with path.open("wb") as stream:
        stream.write(header + b"\n")
        while stream.tell() < megabytes * MEGABYTE:
            stream.write(block * 1000)


def rate(path: Path, read: Read) -> float:
    """Return a reader's throughput in megabytes per minute of CPU time."""
    begun = process_time()
    with path.open("rb") as stream:
        read(stream, str(path))
    return path.stat().st_size / MEGABYTE / (process_time() - begun) * 60


def counted(stream: BinaryIO, _: str) -> int:
    """Count the lines of a file."""
    return sum(1 for _ in stream)


if __name__ == "__main__":
    sys.exit(main())
