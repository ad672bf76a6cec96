"""Collect the obligations of all specifications and discharge them, optionally in parallel."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache, partial
from itertools import product

from clusckpt_proofs.examples.container_checks import container_checks
from clusckpt_proofs.examples.counterexamples import counterexample_obligations
from clusckpt_proofs.examples.premises import needed_obligations
from clusckpt_proofs.examples.rule_checks import rule_checks
from clusckpt_proofs.examples.witnesses import witness_obligations
from clusckpt_proofs.proving.batches import discharge_all, plan_batches
from clusckpt_proofs.proving.liveness import progress_obligations
from clusckpt_proofs.proving.obligation import CLAUSE_ERRORS, Kind, Obligation, Verdict, failure
from clusckpt_proofs.proving.schedules import schedule_obligations
from clusckpt_proofs.proving.unbounded import step_theorem_obligations, unbounded_obligations
from clusckpt_spec.readings import READINGS, Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.solver import using_main_context
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.workers import in_parallel

PROVED_READINGS: tuple[Reading, ...] = tuple(READINGS.values())
"""The readings that the transition system covers, which are all the built-in ones."""

Generator = Callable[[Specification, Reading], Iterator[Obligation]]

GENERATORS: tuple[Generator, ...] = (
    unbounded_obligations,
    step_theorem_obligations,
    progress_obligations,
    schedule_obligations,
    counterexample_obligations,
    witness_obligations,
    needed_obligations,
)
"""The functions that generate the obligations of a specification under a reading."""


ProgressCallback = Callable[[int, int], None]
"""Called with the number of newly discharged obligations and the total number."""


@using_main_context()
def obligations(
    readings: Sequence[Reading] = PROVED_READINGS, only: RuleID | None = None
) -> list[Obligation]:
    """Return all obligations, or only those of one rule."""
    generated = (
        *generate_obligations(generate, specification, reading)
        for reading in readings
        for specification in (CHECKPOINTS, CALLS, LISTS, CONTAINERS)
        for generate in GENERATORS
    )
    return _of_rule(generated, only)


def generate_obligations(
    generate: Generator, specification: Specification, reading: Reading
) -> Iterator[Obligation]:
    """Yield the obligations of a generator. If a wrong clause stops it, the last one fails."""
    try:
        yield from generate(specification, reading)
    except CLAUSE_ERRORS as error:
        answer = failure(error)
        # As a step obligation, it also withdraws the theorems that assume the system's invariants.
        name = f"{reading.name}/{specification.name}/{Kind.STEP}/{generate.__name__}"
        yield Obligation(name, Kind.STEP, (), lambda: answer)


def page_checks(specification: Specification, reading: Reading) -> Iterator[Obligation]:
    """Yield the runs of `rule_checks` or `container_checks`, as a generator for their system."""
    if specification is CHECKPOINTS:
        yield from rule_checks(reading)
    elif specification is CONTAINERS:
        yield from container_checks(reading)


def _of_rule(generated: Iterable[Obligation], only: RuleID | None) -> list[Obligation]:
    """Select the obligations of a rule. One without rules replaces some that could not be built."""
    return [entry for entry in generated if not entry.rules or only in {None, *entry.rules}]


def prove(
    readings: Sequence[Reading] = PROVED_READINGS,
    only: RuleID | None = None,
    *,
    jobs: int = 1,
    done: ProgressCallback = lambda *_: None,
) -> Iterator[Verdict]:
    """Discharge all obligations, or those of one rule, and yield the verdicts in order.

    With more than one job, worker processes do the work; the verdicts and their order are the same.
    `done` is called with the number of newly discharged obligations and the total number.

    Raises:
        WorkerCrashed: if a worker process exits unexpectedly.
    """
    yield from map_batches(_verdicts, readings, only, jobs=jobs, done=done)


def prove_safety(reading: Reading, done: ProgressCallback) -> Iterator[Verdict]:
    """Discharge only the obligations of the invariants and the theorems, in this process.

    This leaves out liveness, the collision schedules and the runs that show that no claim is
    vacuous.
    """
    kinds = {Kind.INITIAL, Kind.STEP, Kind.THEOREM}
    selected = [obligation for obligation in obligations([reading]) if obligation.kind in kinds]
    for positions in plan_batches(selected):
        yield from _verdicts([selected[position] for position in positions])
        done(len(positions), len(selected))


def check_rule_formulas(
    readings: Sequence[Reading] = PROVED_READINGS, only: RuleID | None = None
) -> Iterator[Verdict]:
    """Execute the runs that test the page and the main theorems. They have no certificates."""
    for reading, specification in product(readings, (CHECKPOINTS, CONTAINERS)):
        checks = generate_obligations(page_checks, specification, reading)
        yield from (check.verdict() for check in _of_rule(checks, only))


def map_batches[Outcome](
    work: Callable[[Sequence[Obligation]], list[Outcome]],
    readings: Sequence[Reading],
    only: RuleID | None,
    *,
    jobs: int,
    done: ProgressCallback,
) -> Iterator[Outcome]:
    """Apply `work` to each batch of obligations, and yield the outcomes in obligation order.

    Workers receive readings by name, so custom readings are proved in the current process.
    """
    selected = obligations(readings, only)
    batches = plan_batches(selected)
    if jobs > 1 and all(reading in PROVED_READINGS for reading in readings):
        names = tuple(reading.name for reading in readings)
        requests = [_BatchRequest(names, only, tuple(positions)) for positions in batches]
        outcomes = in_parallel(partial(_run_batch, work), requests, jobs)
    else:
        tasks = [[selected[position] for position in positions] for positions in batches]
        outcomes = in_parallel(work, tasks, 1)
    ready: dict[int, Outcome] = {}
    next_position = 0
    for number, results in outcomes:
        ready.update(zip(batches[number], results, strict=True))
        done(len(results), len(selected))
        while next_position in ready:
            yield ready.pop(next_position)
            next_position += 1


@dataclass(frozen=True)
class _BatchRequest:
    """Identifies a batch. Z3 terms cannot be pickled, so a worker rebuilds the obligations."""

    readings: tuple[str, ...]
    only: RuleID | None
    positions: tuple[int, ...]


def _run_batch[Outcome](
    work: Callable[[Sequence[Obligation]], list[Outcome]], request: _BatchRequest
) -> list[Outcome]:
    selected = _cached_obligations(request.readings, request.only)
    return work([selected[position] for position in request.positions])


@lru_cache(maxsize=1)
def _cached_obligations(readings: tuple[str, ...], only: RuleID | None) -> list[Obligation]:
    return obligations([READINGS[name] for name in readings], only)


@using_main_context()
def _verdicts(batch: Sequence[Obligation]) -> list[Verdict]:
    return list(discharge_all(batch))
