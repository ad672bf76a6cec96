"""Run a campaign: many long random runs of the reference model under each reading.

Every monitor checks each run, and additional runs are compared with the transition system. The exit
status is 1 if any run fails. Run it with `python -m tests.support.model.campaign`.
"""

import argparse
import os
import random
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ProcessPoolExecutor, as_completed
from dataclasses import dataclass
from itertools import count

from hypothesis import HealthCheck, Phase, settings
from rich.console import Console
from rich.progress import Progress
from rich.table import Table

from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_proofs.agreement import FiniteScope
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import READINGS
from tests.support.model.machines import RuleBroken, check_agreement, check_model
from tests.support.monitors.run import Run, shrink_run, start_run

_BATCH_SIZE = 200
"""The number of runs in one batch."""

_KEYS = ("A", "A\\B", "A\\B\\C", "D")


@dataclass(frozen=True)
class Batch:
    """A batch of runs for one process. With `agreement`, the transition system runs alongside."""

    reading: str
    runs: int
    steps: int
    seed: int
    agreement: bool = False


@dataclass(frozen=True)
class BatchResult:
    """The result of a batch: events checked, seconds taken, and the failure, if any."""

    batch: Batch
    events: int
    seconds: float
    found: str = ""


def run_batch(batch: Batch) -> BatchResult:
    """Execute a batch of runs."""
    began, events = time.perf_counter(), count()
    check = _agreement if batch.agreement else _model
    found = ""
    try:
        check(batch, events)
    except RuleBroken as broken:
        run, violation = shrink_run(broken.begun, broken.run.program)
        found = str(RuleBroken(violation, broken.begun, run))
    except Exception as error:  # noqa: BLE001 - a crash of the model is also a failure
        notes = "\n".join(getattr(error, "__notes__", ()))
        found = f"{type(error).__name__}: {error}\n{notes}"
    return BatchResult(batch, next(events), time.perf_counter() - began, found)


def _model(batch: Batch, events: Iterator[int]) -> None:
    rules = rulebook(READINGS[batch.reading])

    def counted(state: ClusterState, event: AnyEvent, rules: Rulebook) -> frozenset[Outcome]:
        next(events)
        return step(state, event, rules)

    def begin(state: ClusterState) -> Run:
        return start_run(rules, state, behaviour=counted)

    check_model(begin, _settings(batch), batch.seed)


def _agreement(batch: Batch, _events: Iterator[int]) -> None:
    reading = READINGS[batch.reading]
    impossible = frozenset({(0, 2), (1, 0)})
    scope = FiniteScope("campaign", 3, 3, _KEYS, 3, reading=reading, impossible=impossible)
    check_agreement(scope, _settings(batch), first=batch.seed)


def _settings(batch: Batch) -> settings:
    """Return settings that turn off Hypothesis's shrinking, because ours is much faster."""
    return settings(
        max_examples=batch.runs,
        stateful_step_count=batch.steps,
        database=None,
        deadline=None,
        phases=(Phase.generate,),
        suppress_health_check=list(HealthCheck),
    )


def portions(names: Sequence[str], runs: int, steps: int, agreement: int, seed: int) -> list[Batch]:
    """Return the batches of a campaign, with the readings interleaved to find failures early."""
    sizes = [min(_BATCH_SIZE, runs - done) for done in range(0, runs, _BATCH_SIZE)]
    numbers = count(seed)
    together = [Batch(name, agreement, steps, next(numbers), agreement=True) for name in names]
    alone = [Batch(name, size, steps, next(numbers)) for size in sizes for name in names]
    return [*(together if agreement else ()), *alone]


def campaign(
    planned: Sequence[Batch], jobs: int, done: Callable[[BatchResult], None]
) -> list[BatchResult]:
    """Run the batches and return their reports. A reading is skipped after its first failure."""
    reports: list[BatchResult] = []
    if jobs == 1:
        for batch in planned:
            if batch.reading not in {report.batch.reading for report in reports if report.found}:
                reports.append(run_batch(batch))
                done(reports[-1])
        return reports
    with ProcessPoolExecutor(jobs) as pool:
        futures: dict[Future[BatchResult], Batch] = {
            pool.submit(run_batch, batch): batch for batch in planned
        }
        for future in as_completed(futures):
            if not future.cancelled():
                reports.append(future.result())
                done(reports[-1])
                _cancel(futures, reports[-1])
    return reports


def _cancel(futures: dict[Future[BatchResult], Batch], report: BatchResult) -> None:
    for future, batch in futures.items():
        if report.found and batch.reading == report.batch.reading:
            future.cancel()


def table(names: Sequence[str], reports: Sequence[BatchResult]) -> Table:
    """Return a table of the totals for each reading."""
    shown = Table("reading", "runs", "steps", "judged events", "seconds", "events/s", "violations")
    for name in names:
        own = [report for report in reports if report.batch.reading == name]
        alone = [report for report in own if not report.batch.agreement]
        seconds = sum(report.seconds for report in alone)
        events = sum(report.events for report in alone)
        shown.add_row(
            name,
            str(sum(report.batch.runs for report in own)),
            str(sum(report.batch.runs * report.batch.steps for report in own)),
            str(events),
            f"{sum(report.seconds for report in own):.0f}",
            f"{events / seconds:.0f}" if seconds else "-",
            str(sum(bool(report.found) for report in own)),
        )
    return shown


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a campaign, printing failures as they occur and a summary table at the end."""
    chosen = _parse_arguments(arguments)
    names = chosen.reading or list(READINGS)
    first = chosen.seed if chosen.seed is not None else random.SystemRandom().randrange(2**32)
    planned = portions(names, chosen.runs, chosen.steps, chosen.agreement, first)
    console = Console()
    console.print(f"seed {first}")
    with Progress(console=Console(stderr=True), disable=not sys.stderr.isatty()) as progress:
        task = progress.add_task("runs", total=sum(batch.runs for batch in planned))

        def done(report: BatchResult) -> None:
            progress.advance(task, report.batch.runs)
            if report.found:
                console.print(f"\n{report.batch.reading}:", style="bold")
                console.print(report.found, markup=False, highlight=False)

        reports = campaign(planned, chosen.jobs, done)
    console.print(table(names, reports))
    return 1 if any(report.found for report in reports) else 0


def _parse_arguments(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tests.support.model.campaign", description=__doc__)
    parser.add_argument("--reading", nargs="+", choices=list(READINGS), metavar="NAME")
    parser.add_argument("--runs", type=int, default=10_000, help="number of runs per reading")
    parser.add_argument("--steps", type=int, default=50, help="number of steps per run")
    parser.add_argument(
        "--agreement", type=int, default=200, help="runs compared with the transition system"
    )
    parser.add_argument("--seed", type=int, help="repeat the campaign with this seed")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="number of processes")
    return parser.parse_args(arguments)


if __name__ == "__main__":
    sys.exit(main())
