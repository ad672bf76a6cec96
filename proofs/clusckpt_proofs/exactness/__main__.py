"""The command line of `python -m clusckpt_proofs.exactness`."""

import argparse
import os
import sys
from collections.abc import Sequence

from rich.console import Console
from rich.progress import Progress
from rich.table import Table

from clusckpt_proofs.exactness import EXACT_READINGS, DesignComparison
from clusckpt_proofs.exactness.comparison import compare_batch, plan_batches
from clusckpt_spec.system.workers import in_parallel

DESCRIPTION = """Check that the collision analysis is exact on small designs. For every design with
two nodes, two resources and up to two keys, compare the resources that the networkx analysis flags,
those that lose data in a reachable state of the transition system, and those that lose data when
the reference model executes a schedule."""
STATUSES = "Exit status: 0 all three agree on every design, 1 they disagree, 2 invalid usage."

NAMES = [reading.name for reading in EXACT_READINGS]


def main(arguments: Sequence[str] | None = None) -> int:
    """Compare all designs, print a table and return the exit status."""
    options = _parser().parse_args(arguments)
    console = Console()
    terminal = Console(stderr=True)
    batches = plan_batches(options.reading)
    results: list[DesignComparison] = []
    with Progress(console=terminal, transient=True, disable=not terminal.is_terminal) as progress:
        task = progress.add_task("designs", total=len(batches))
        for _, batch_results in in_parallel(compare_batch, batches, options.jobs):
            results += batch_results
            progress.advance(task)
    console.print(table(options.reading, results))
    for result in results:
        if not result.agrees:
            console.print(f"disagreement under {result.reading}: {result}", markup=False)
    return 0 if all(result.agrees for result in results) else 1


def table(names: Sequence[str], results: Sequence[DesignComparison]) -> Table:
    """Return a table of the designs, data losses, states and disagreements for each reading."""
    summary = Table("reading", "designs", "flagged", "reachable", "executed", "states", "disagree")
    for name in names:
        own = [result for result in results if result.reading == name]
        summary.add_row(
            name,
            str(len(own)),
            str(sum(bool(result.flagged) for result in own)),
            str(sum(bool(result.lost) for result in own)),
            str(sum(bool(result.executed) for result in own)),
            str(sum(result.states for result in own)),
            str(sum(not result.agrees for result in own)),
        )
    return summary


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        "python -m clusckpt_proofs.exactness", description=DESCRIPTION, epilog=STATUSES
    )
    parser.add_argument(
        "--reading",
        nargs="+",
        choices=NAMES,
        default=NAMES,
        metavar="NAME",
        help=f"readings to check (default: {', '.join(NAMES)})",
    )
    parser.add_argument(
        "--jobs",
        type=int,
        default=os.cpu_count() or 1,
        metavar="N",
        help="number of worker processes (default: one per CPU core)",
    )
    return parser


if __name__ == "__main__":
    sys.exit(main())
