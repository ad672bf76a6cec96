"""Counterexamples to the published rules, for readings that do not guarantee them.

Each rule of Microsoft's "Checkpointing" page is an invariant that is proved under `mscs-page`.
Another reading may guarantee it only with more premises, or not at all. In that case one of the
runs here is possible under that reading and ends in a state that violates the rule as published.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial

from clusckpt_proofs.agreement import FiniteScope, retold
from clusckpt_proofs.examples.witness_run import Schedule, run
from clusckpt_proofs.proving.decode import instance_name
from clusckpt_proofs.proving.obligation import CLAUSE_ERRORS, Answer, Kind, Obligation, Result
from clusckpt_proofs.proving.runs import record_run
from clusckpt_proofs.recheck.records import Breaks
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import MSCS_PAGE, Reading
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Invariant
from clusckpt_spec.system.compiler import Concrete, Program
from clusckpt_spec.system.invariants.published_rules import PUBLISHED_RULES
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import declare
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term

N1, N2 = range(2)
(R1,) = range(1)
(A,) = range(1)
EMPTY, OLD, NEW = 1, 2, 3
"""Data values. The value 0 means that the key is absent."""

_SET_UP: Schedule = (
    ("write", (N1, A, EMPTY)),
    ("write", (N1, A, OLD)),
    ("add_checkpoint", (R1, A)),
)
_RESTORED: Schedule = (("begin_online", (R1,)), ("restore", (R1, A)))
_ONLINE: Schedule = (*_RESTORED, ("complete_online", (R1,)))
_CHANGED: Schedule = (*_SET_UP, *_ONLINE, ("write", (N1, A, NEW)))
_CRASHED: Schedule = (*_CHANGED, ("crash", (N1,)), ("failover", (R1, N2)), *_RESTORED)
_FAILED_RESTORE: Schedule = (
    *_SET_UP,
    ("write", (N1, A, NEW)),
    ("block", (N1, A)),
    ("begin_online", (R1,)),
    ("fail_restore", (R1, A, A)),
)

_SAVING: Schedule = (*_CHANGED, ("begin_offline", (R1,)))

RUNS: Mapping[str, Schedule] = {
    "a change not yet captured": _CHANGED,
    "a backup before the capture": (*_CHANGED, ("backup", ())),
    "a crash before the capture": _CRASHED,
    "a change after the restore": (*_SET_UP, *_RESTORED, ("write", (N1, A, NEW))),
    "a failed restore": _FAILED_RESTORE,
    "online after a failed restore": (*_FAILED_RESTORE, ("complete_online", (R1,))),
    "online again after a crash": (*_CRASHED, ("complete_online", (R1,))),
    "offline before the capture": (*_SAVING, ("complete_offline", (R1,))),
    "online without a restore": (*_SET_UP, ("write", (N1, A, NEW)), *_ONLINE),
}
"""The candidate counterexamples, by a description of what happens."""


@dataclass(frozen=True)
class Violation:
    """A run that violates a published rule under a reading that does not guarantee the rule."""

    invariant: Invariant
    reading: Reading
    cause: str
    schedule: Schedule

    @cached_property
    def states(self) -> list[Concrete]:
        """The states of the run, including the initial state."""
        program = counterexample_program(self.reading)
        return run(program, first_state(program), self.schedule)


def counterexample_cluster(reading: Reading) -> FiniteScope:
    """Return the cluster that the runs use: two nodes, one resource and one key."""
    return FiniteScope(f"counterexamples, {reading.name}", 2, 1, ("A",), 3, reading)


@cache
def counterexample_program(reading: Reading) -> Program:
    """Return the compiled system for that cluster, with history variables and no conflict."""
    program = counterexample_cluster(reading).program
    return replace(program, rigid={**program.rigid, "alone": (True,)}, history=True)


def first_state(program: Program) -> Concrete:
    """Return the state in which both nodes are up and empty, and the resource is offline on N1."""
    tables = {
        entry.name: program.uniform(entry.name, False if entry.range == "bool" else 0)
        for entry in program.symbols
    }
    return program.concrete(**{**tables, "up": (True, True)})


def published_formula(invariant: Invariant, program: Program) -> Term:
    """Return the invariant as stated for `mscs-page`, over the state symbols of a program."""
    return invariant.formula(declare(State, program.state.sorts, MSCS_PAGE))


def is_guaranteed(invariant: Invariant, reading: Reading) -> bool:
    """Return whether a reading claims an invariant with exactly the premises of `mscs-page`."""
    if not invariant.when(reading):
        return False
    program = counterexample_program(reading)
    return bool(invariant.formula(program.state).eq(published_formula(invariant, program)))


def is_applicable(invariant: Invariant, reading: Reading) -> bool:
    """Return false for an invariant about restores under a reading that never restores."""
    is_about_restores = (
        "restored" in invariant.claim(counterexample_program(reading).state).premises
    )
    return restores(reading) or not is_about_restores


def find_violation(invariant: Invariant, reading: Reading) -> Violation | None:
    """Return the first run that violates a published rule under a reading, or None."""
    program = counterexample_program(reading)
    holds = program.predicate(published_formula(invariant, program))
    for cause in RUNS:
        candidate = Violation(invariant, reading, cause, schedule_for(cause, reading))
        if _is_executable(candidate) and not holds(candidate.states[-1]):
            return candidate
    return None


def schedule_for(cause: str, reading: Reading) -> Schedule:
    """Return a run. Under continuous replication, its restores are replaced by replication."""
    if restores(reading):
        return RUNS[cause]
    replicated = {"add_checkpoint": (("replicate", (R1, A, N2)),)}
    return tuple(
        step
        for instance in RUNS[cause]
        if instance[0] != "restore"
        for step in (instance, *replicated.get(instance[0], ()))
    )


def counterexample_obligations(
    specification: Specification, reading: Reading
) -> Iterator[Obligation]:
    """Yield an obligation for each published rule that a reading does not guarantee as stated."""
    if specification is CHECKPOINTS:
        for invariant in PUBLISHED_RULES:
            if not is_guaranteed(invariant, reading) and is_applicable(invariant, reading):
                name = f"{reading.name}/{specification.name}/counterexample/{invariant.name}"
                yield Obligation(
                    name,
                    Kind.COUNTEREXAMPLE,
                    invariant.rules,
                    partial(_discharge, invariant, reading),
                )


def _discharge(invariant: Invariant, reading: Reading) -> Answer:
    """Find the counterexample, and return an answer that lists its steps."""
    violation = find_violation(invariant, reading)
    if violation is None:
        message = (
            f"the invariant is not proved under {reading.name}, and no counterexample is known"
        )
        return Answer(Result.FAILS, (message,))
    _trace(violation)  # fails the obligation if `--counterexamples` could not write the run
    program = counterexample_program(reading)
    step_names = (instance_name(program, instance) for instance in violation.schedule)
    shows = Breaks(invariant=invariant.name)
    record = record_run(program, violation.states[0], violation.schedule, shows)
    return Answer(Result.HOLDS, (f"counterexample: {violation.cause}", *step_names), record)


def _is_executable(violation: Violation) -> bool:
    existing = {action.name for action in CHECKPOINTS.actions_under(violation.reading)}
    if not existing.issuperset(name for name, _ in violation.schedule):
        return False
    try:
        return bool(violation.states)
    except ValueError:
        return False


def _trace(violation: Violation) -> Trace:
    """Return the run as a trace. Raise ValueError if the reference model does not allow it."""
    name = violation.invariant.name
    reading = violation.reading
    title = f"{name} is not guaranteed by {reading.name}: {violation.cause}"
    return retold(counterexample_cluster(reading), violation.schedule, title)


def counterexample_traces(reading: Reading) -> Iterator[tuple[Violation, Trace]]:
    """Yield each counterexample of a reading, with its run as a trace of the reference model.

    There is none for a `counterexample` obligation that fails.
    """
    for invariant in PUBLISHED_RULES:
        with suppress(*CLAUSE_ERRORS):
            if not is_guaranteed(invariant, reading) and is_applicable(invariant, reading):
                violation = find_violation(invariant, reading)
                if violation is not None:
                    yield violation, _trace(violation)
