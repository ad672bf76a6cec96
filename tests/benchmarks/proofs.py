"""Benchmark the unbounded proofs against the same obligations in finite scopes.

An unbounded proof is one solver query for all cluster sizes. The grounded obligation covers only
one size, and its formula grows with that size.
"""

import argparse
import os
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from time import perf_counter

import z3
from rich.console import Console
from rich.table import Table

from clusckpt_proofs import PROVED_READINGS, Kind, Obligation, Verdict, prove
from clusckpt_proofs.proving.unbounded import unbounded_obligations
from clusckpt_spec.readings import READINGS, Reading
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import Scope, Sorts, enumerated, unbounded
from clusckpt_spec.system.terms import ground

EXECUTED = (Kind.WITNESS, Kind.NEEDED)
"""The kinds of obligations that are executed or searched in a finite scope instead of proved."""

WIDTH = 120
"""The table width when the output is not a terminal."""

SLOWEST = 5
"""The number of slowest proofs to list."""


@dataclass(frozen=True)
class Timings:
    """The time taken by each of some obligations, and the number that were proved."""

    seconds: tuple[float, ...]
    proved: int

    @property
    def cells(self) -> tuple[str, str, str, str]:
        """The columns of the table: obligations, proved, total and slowest."""
        total, slowest = sum(self.seconds), max(self.seconds, default=0.0)
        return str(len(self.seconds)), str(self.proved), f"{total:.2f} s", f"{slowest:.3f} s"


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure, print the tables, and return the exit status: 0 unless something was not proved."""
    chosen = _parser().parse_args(arguments)
    console = Console(highlight=False, width=None if sys.stdout.isatty() else WIDTH)
    readings = [READINGS[name] for name in chosen.reading or READINGS]
    status = _every_proof(console, readings, chosen.jobs)
    _finite_sizes(console, readings[0], chosen)
    return status


def _every_proof(console: Console, readings: Sequence[Reading], jobs: int) -> int:
    began = perf_counter()
    proofs = [one for one in prove(readings, jobs=jobs) if one.kind not in EXECUTED]
    everything = perf_counter() - began
    console.print(proof_table(proofs, f"unbounded proofs, {jobs} jobs, {len(readings)} readings"))
    console.print(f"total, including witnesses and counterexamples: {everything:.1f} s")
    return 0 if all(one.result == "holds" for one in proofs) else 1


def proof_table(proofs: Sequence[Verdict], title: str) -> Table:
    """Return a table of the total time and the slowest proofs."""
    table = Table("what", "seconds", title=title, min_width=WIDTH - 20)
    total = sum(one.seconds for one in proofs)
    shared = sum(bool(one.story) for one in proofs)
    table.add_row(f"all {len(proofs)}, on one core", f"{total:.2f}")
    table.add_row(f"of which {shared} reuse the proof of an identical formula", "")
    for one in sorted(proofs, key=lambda one: one.seconds, reverse=True)[:SLOWEST]:
        table.add_row(one.name, f"{one.seconds:.3f}")
    return table


def _finite_sizes(console: Console, reading: Reading, chosen: argparse.Namespace) -> None:
    title = f"{chosen.sample} sampled obligations per scope, {reading.name}, solved separately"
    table = Table(
        "nodes x resources x keys", "obligations", "proved", "total", "slowest", title=title
    )
    limit = round(chosen.limit * 1000)
    table.add_row(
        "any number", *measured(sampled(reading, unbounded(), chosen.sample), limit).cells
    )
    for size in chosen.size or (2, 3, 4):
        sorts = enumerated(Scope(node=size, resource=size, key=size, data=size + 1))
        row = measured(sampled(reading, sorts, chosen.sample), limit, grounded=True)
        table.add_row(f"{size} x {size} x {size}", *row.cells)
    console.print(table)
    console.print(f"not proved means that the solver timed out after {chosen.limit:g} s")


def sampled(reading: Reading, sorts: Sorts, number: int) -> list[Obligation]:
    """Return an evenly spaced sample of a reading's obligations, the same for any sorts."""
    every = list(unbounded_obligations(CHECKPOINTS, reading, sorts))
    return every[:: max(1, len(every) // number)][:number]


def measured(
    obligations: Iterable[Obligation], milliseconds: int, *, grounded: bool = False
) -> Timings:
    """Solve each obligation with a fresh solver. The time includes grounding."""
    seconds, proved = [], 0
    for obligation in obligations:
        if obligation.refutation is None:
            continue
        began = perf_counter()
        solver = z3.Solver()
        solver.set("timeout", milliseconds)
        terms = obligation.refutation()
        solver.add(*(ground(term) if grounded else term for term in terms))
        proved += solver.check() == z3.unsat
        seconds.append(perf_counter() - began)
    return Timings(tuple(seconds), proved)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.proofs", description=__doc__)
    names = [reading.name for reading in PROVED_READINGS]
    parser.add_argument("--reading", action="append", choices=names, help="default: all readings")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="default: all cores")
    parser.add_argument(
        "--size", type=int, action="append", help="size of a finite scope; default: 2 3 4"
    )
    parser.add_argument("--sample", type=int, default=20, help="default: %(default)s obligations")
    parser.add_argument(
        "--limit", type=float, default=60.0, help="timeout in seconds; default: %(default)s"
    )
    return parser


if __name__ == "__main__":
    sys.exit(main())
