"""Time `clusckpt check` on what applications log, beside two direct checkers.

    python -m tests.benchmarks.histories [--lines 100000] [--rounds 5] [--direct FILE]

All run as programs, so the times include the start-up of Python. `--direct` names another checker
for the recorded runs, in place of `every_version.py`.
"""

import argparse
import os
import subprocess
import sys
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from rich.console import Console
from rich.table import Table

from tests.support.oracle.histories.model_logs import Setup, Simulation
from tests.support.oracle.histories.threads import Workload, one_thread, simulate
from tests.support.samples import TEST_DATA, matching

CHECK = sys.executable, "-m", "clusckpt", "check"
FLOOR = sys.executable, str(Path(__file__).with_name("survives.py"))
RECORDED = TEST_DATA / "traces/several-writers/recorded"


def seconds(command, path, status):
    """Return the CPU time of a command, which must exit with this status."""
    before = os.times()
    done = subprocess.run([*command, str(path)], capture_output=True, check=False)  # noqa: S603 - our own programs
    after = os.times()
    if done.returncode != status:
        message = f"{command} exited with {done.returncode} instead of {status}"
        raise SystemExit(message)
    return sum(after[2:4]) - sum(before[2:4])


def written(path, lines, writes, fault=None):
    """Write a history of about so many lines from one thread. A fault begins near its end."""
    runs = max(4, round(lines / (writes + 1.7)))  # 7 of 10 runs end with `Stopped`
    workload = one_thread(runs=runs, calls=writes, deletions=0.15, fault=fault, fault_from=runs - 4)
    path.write_text(simulate(1, workload).text(), encoding="utf-8")
    return path


def compared(first, second, rounds):
    """Run two commands in turn. Return the ratio with its range, and the median seconds."""
    times = [(seconds(*first), seconds(*second)) for _ in range(rounds)]
    ratios = [one / other for one, other in times]
    medians = " / ".join(f"{median(column):.1f}" for column in zip(*times, strict=True))
    return f"{median(ratios):.1f} ({min(ratios):.1f} to {max(ratios):.1f})", medians


def recorded_runs(direct, rounds):
    table = Table("run", "direct", "check", "--strict", "/ (1 + 10 x direct)", title="CPU seconds")
    for path in matching(RECORDED, "*.jsonl"):
        status = int(not path.stem.endswith(".ok") or path.stem == "crash-after-stopped.ok")
        # Only the direct checker takes `exact` to include the subkeys, so `check` is undecided.
        own = 3 if path.stem == "prune.bad" else status
        commands = ((sys.executable, direct), status), (CHECK, own), ((*CHECK, "--strict"), own)
        times = [
            [seconds(command, path, code) for command, code in commands] for _ in range(rounds)
        ]
        floor, *ours = map(median, zip(*times, strict=True))
        table.add_row(
            path.stem, *(f"{n:.2f}" for n in (floor, *ours, max(ours) / (1 + 10 * floor)))
        )
    return table


def with_threads(path, lines, fault=None):
    runs = max(4, lines // 200)
    workload = Workload(threads=4, runs=runs, calls=200, fault=fault, fault_from=runs - 4)
    path.write_text(simulate(1, workload).text(), encoding="utf-8")
    return CHECK, path, int(bool(fault))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lines", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--direct", default=str(Path(__file__).with_name("every_version.py")))
    chosen = parser.parse_args()
    lines, rounds = chosen.lines, chosen.rounds
    Console().print(recorded_runs(chosen.direct, rounds))
    table = Table("comparison", "ratio: median (min to max)", "seconds", title="CPU time")
    with TemporaryDirectory() as folder:
        one, other = Path(folder) / "one.jsonl", Path(folder) / "other.jsonl"
        for writes in (1000, 100, 10):
            written(one, lines, writes)
            measured = compared((CHECK, one, 0), (FLOOR, one, 0), rounds)
            table.add_row(f"{writes} writes in a run / survives.py", *measured)
        written(one, lines, 100, "no save")
        written(other, lines, 100)
        measured = compared((CHECK, one, 1), (CHECK, other, 0), rounds)
        table.add_row("a violation near the end / none", *measured)
        measured = compared(with_threads(one, lines), with_threads(other, lines // 10), rounds)
        table.add_row(f"four threads, {lines:,} / {lines // 10:,} lines", *measured)
        for size in (lines // 100, lines):
            measured = compared(
                with_threads(one, size, "cached"), with_threads(other, size), rounds
            )
            table.add_row(f"four threads, {size:,} lines, faulty / correct", *measured)
        for path, layout in ((one, "shared"), (other, "separate")):
            log = Simulation(Setup(layout, "move", 3, rounds=max(2, lines // 2000)))
            path.write_text(log.text("application", polls=False), encoding="utf-8")
        table.add_row(
            "a shared key / separate keys", *compared((CHECK, one, 0), (CHECK, other, 0), rounds)
        )
    text = CHECK, RECORDED / "8-threads.ok.jsonl", 0
    for form in ("json", "junit", "html"):
        table.add_row(
            f"{form} / text", *compared(((*CHECK, "--format", form), *text[1:]), text, rounds)
        )
    Console().print(table)


if __name__ == "__main__":
    main()
