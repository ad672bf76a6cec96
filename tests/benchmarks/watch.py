"""Benchmark the pytest oracle on a test that makes many writes before one move.

A test with ten times the writes should cost at most 15 times as much. It should also cost at most
three times as much as `check` on the same calls, plus the time of the class itself.
"""

import argparse
import sys
import tracemalloc
from contextlib import suppress
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from rich.console import Console
from rich.table import Table

from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.benchmarks.oracle import WIDTH, checked, timed
from tests.support.stateful.many_writes import SHAPES, Correct, KeepsFirstCopy, run_calls


def as_pytest_does(record):
    """Record a test, and do what the plugin does at its end. Return the oracle."""
    oracle = CheckpointOracle()
    with suppress(RuleBroken):
        record(oracle)
        oracle.check()
        assert oracle.assumptions == ()
        oracle.warn(fail=True)
    oracle.verdicts()
    oracle.close()
    return oracle


def watched(system, calls):
    """Make the calls under `watch`."""
    return as_pytest_does(lambda oracle: run_calls(oracle.watch(system), calls))


def seen(trace):
    """Report the lines of a trace with `saw`, without the promise that calls finish."""

    def record(oracle):
        oracle.begin(SmallCluster())
        for line in trace.lines:
            oracle.saw(line.event, returned=0, observed=line.observed)

    return as_pytest_does(record)


def _peak(work):
    tracemalloc.start()
    work()
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return peak


def _row(shape, system, writes, rounds, path):
    def seconds(work):
        return median(timed(work)[0] for _ in range(rounds))

    calls, few = shape(writes), shape(writes // 10)
    oracle, small = watched(system, calls), watched(system, few)
    if oracle.is_broken != (system is not Correct):
        message = f"{system.__name__}: {oracle.judgement.kind.value}"
        raise RuntimeError(message)
    path.write_text(oracle.text(), encoding="utf-8")
    checked(path, WINDOWS_OBSERVED)  # imports the command
    own = seconds(lambda: run_calls(system(*SmallCluster().initial), calls))
    check = seconds(partial(checked, path, WINDOWS_OBSERVED))
    watch, saw = seconds(partial(watched, system, calls)), seconds(partial(seen, oracle.trace))
    ratios = (
        watch / seconds(partial(watched, system, few)),
        _peak(partial(watched, system, calls)) / _peak(partial(watched, system, few)),
        watch / (check + own),
        saw / seconds(partial(seen, small.trace)),
        saw / check,
    )
    return [f"{watch:.2f}", *(f"{ratio:.1f}" for ratio in ratios)]


def main(arguments=None):
    """Run the benchmark and print the results."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--writes", type=int, default=1000, help="default: %(default)s")
    chosen = parser.parse_args(arguments)
    tenth = "/ a tenth of the writes"
    columns = f"time {tenth}", f"memory {tenth}", "/ check and class", f"saw {tenth}", "saw / check"
    title = f"`watch` on {chosen.writes:,} writes; medians of CPU time"
    table = Table("writes to", "class", "seconds", *columns, title=title)
    with TemporaryDirectory() as folder:
        for name, shape in SHAPES.items():
            for label, system in (("correct", Correct), ("faulty", KeepsFirstCopy)):
                path = Path(folder) / "trace.jsonl"
                table.add_row(name, label, *_row(shape, system, chosen.writes, chosen.rounds, path))
    Console(highlight=False, width=None if sys.stdout.isatty() else WIDTH).print(table)
    return 0


if __name__ == "__main__":
    sys.exit(main())
