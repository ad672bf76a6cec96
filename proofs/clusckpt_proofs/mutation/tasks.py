"""Tasks: picklable descriptions of the mutants of one action.

Z3 terms cannot be sent between processes, so a task holds names and a worker rebuilds the terms.
"""

import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from hashlib import sha256

from clusckpt_proofs.examples.witnesses import WitnessRun
from clusckpt_proofs.finite.instance import Case, FiniteInstance
from clusckpt_proofs.mutation.classification import Classifier
from clusckpt_proofs.mutation.harness import Harness
from clusckpt_proofs.mutation.mutants import Mutant, mutants
from clusckpt_proofs.mutation.obligations import Prover
from clusckpt_proofs.recheck.expectation import SPECIFICATIONS
from clusckpt_spec.readings import READINGS, Reading
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import Scope, declarations, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem

_DATA_VALUES = 3
"""The number of data values in the solver's scope: absent, empty and one more."""

WIDE = Scope(node=3, resource=3, key=3, data=4)
"""The larger scope, for mutants that are not killed in the default one."""


@dataclass(frozen=True)
class Task:
    """An action, the readings that share its clause, and the number of mutants to sample.

    A sample of 0 means all mutants. A `quick` task checks the claims about one step in the small
    scope only, and does not look for a failing claim when the mutant is already killed.
    """

    readings: tuple[str, ...]
    specification: str
    action: str
    sample: int = 0
    seed: int = 0
    quick: bool = False


def plan_tasks(
    readings: Sequence[Reading],
    actions: Sequence[str] = (),
    *,
    sample: int = 0,
    seed: int = 0,
    quick: bool = False,
) -> list[Task]:
    """Return one task for each reading and action, optionally limited to the named actions."""
    return [
        Task((reading.name,), specification.name, action.name, sample, seed, quick)
        for reading in readings
        for specification in SPECIFICATIONS.values()
        for action in specification.actions_under(reading)
        if not actions or action.name in actions
    ]


def classifier_for(task: Task) -> Classifier:
    """Build the classifier for the mutants of a task."""
    specification = SPECIFICATIONS[task.specification]
    action = next(entry for entry in specification.actions if entry.name == task.action)
    readings = [READINGS[name] for name in task.readings]
    runs = [WitnessRun(specification, reading) for reading in readings]
    scope = runs[0].program.scope
    small, large = (_instance(task, size) for size in (_narrowed(specification, scope), WIDE))
    harness = Harness(small, action, [*_cases(run, action) for run in runs])
    return Classifier(
        harness,
        None if task.quick else Harness(large, action),
        thorough=not task.quick,
        provers=[Prover(specification, entry, harness.clause, task.quick) for entry in readings],
    )


def select_mutants(task: Task, harness: Harness) -> list[Mutant]:
    """Return all mutants of a task, or a random sample drawn with its seed."""
    candidates = list(mutants(harness.instance.system, harness.clause))
    if not 0 < task.sample < len(candidates):
        return candidates
    generator = random.Random(f"{task.seed}/{task.action}")  # noqa: S311 - a sample, no secret
    return generator.sample(candidates, task.sample)


def fingerprint(task: Task) -> str:
    """Return a hash that is equal for tasks with the same clause, claims and options."""
    harness = classifier_for(task).harness
    system = harness.instance.system
    clause = harness.clause
    invariants = system.specification.invariants_under(system.reading)
    parts = [
        *(term.sexpr() for term in system.axioms.values()),
        *(entry.formula(system.before).sexpr() for entry in invariants),
        *(f"{name} {term.sexpr()}" for name, term in harness.claims.items()),
        clause.text,
        repr(replace(task, readings=())),
    ]
    return sha256("\n".join(parts).encode()).hexdigest()


def _narrowed(specification: Specification, scope: Scope) -> Scope:
    """Limit the number of data values, unless a symbol takes data as an argument."""
    if any("data" in entry.domain for entry in declarations(specification.state_type)):
        return scope
    return replace(scope, data=min(scope.data, _DATA_VALUES))


def _cases(witness_run: WitnessRun, action: Action) -> Iterator[Case]:
    """Yield the executions of an action in a witness run, as cases."""
    program = witness_run.program
    names = [entry.name for entry in program.symbols]
    parameters = [name for name, _ in action.parameters]
    for _, state, (_, elements) in witness_run.steps(action):
        tables = {**program.rigid, **dict(zip(names, state, strict=True))}
        yield Case(tables, dict(zip(parameters, elements, strict=True)), program.scope)


def _instance(task: Task, scope: Scope) -> FiniteInstance:
    return _cached_instance(task.readings[0], task.specification, scope)


@lru_cache(maxsize=4)
def _cached_instance(reading: str, specification: str, scope: Scope) -> FiniteInstance:
    system = TransitionSystem(SPECIFICATIONS[specification], READINGS[reading], unbounded())
    return FiniteInstance(system, scope)
