"""The finite interpretation of a clause agrees with the compiled clauses and the solver."""

from typing import Any

import pytest
import z3

from clusckpt_proofs.examples.witness_run import (
    SCOPE,
    checkpoint_program,
    checkpoint_witness_run,
    run,
)
from clusckpt_proofs.finite.evaluation import Reader
from clusckpt_proofs.finite.instance import argument_tuples
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_proofs.mutation.tasks import Task, classifier_for, plan_tasks
from clusckpt_spec.readings import READINGS
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.symbols import Declaration
from tests.support.proofs.mutation.toy import harness


def _after(world: Interpretation, entry: Declaration, place: tuple[int, ...], moment: int) -> int:
    """An entry of the table of a symbol in the state after one of the known cases."""
    value = world.cell(entry.name + "_next", entry.range.capitalize(), place)
    if entry.range == "bool":
        return int(_holds(value, moment))
    if isinstance(value, int):
        return value
    return next(at for at, one in enumerate(value) if _holds(one, moment))


def _holds(condition: int, moment: int) -> bool:
    return condition if isinstance(condition, bool) else bool(condition >> moment & 1)


@pytest.mark.long(keep=["mscs-page"])
@pytest.mark.parametrize("name", ["mscs-page", "windows-observed"])
def test_interpreted_clauses_reproduce_the_witness_run(name: str) -> None:
    """At each step the clause is enabled and gives the recorded state."""
    reading = READINGS[name]
    program, start = checkpoint_program(reading)
    schedule = checkpoint_witness_run(reading)
    states = run(program, start, schedule)
    wrong, checked = [], 0
    for task in plan_tasks([reading]):
        if task.specification == CALLS.name:
            continue
        harness = classifier_for(task).harness
        if harness.rows.formula(harness.clause.guard) is not True:
            wrong.append((task.action, "may not happen"))
        moments = [at for at, instance in enumerate(schedule) if instance[0] == task.action]
        for moment, at in enumerate(moments):
            for entry, table in zip(program.symbols, states[at + 1], strict=True):
                for place in argument_tuples(entry.domain, SCOPE):
                    value = table
                    for element in place:
                        value = value[element]
                    checked += 1
                    if _after(harness.rows, entry, place, moment) != int(value):
                        wrong.append((task.action, f"{entry.name}{place}"))

    assert checked
    assert wrong == []


@pytest.mark.long
@pytest.mark.parametrize("action", ["delete", "move", "remove_checkpoint"])
def test_original_actions_violate_no_claim(action: str) -> None:
    """This holds in every valid state of the small instance."""
    harness = classifier_for(Task(("mscs-page",), "checkpoints", action)).harness
    # A guard of its own has every claim evaluated, as for a mutant.
    clause = harness.clause.__class__(
        harness.action,
        z3.And(harness.clause.guard),
        harness.clause.definitions,
        harness.clause.final,
    )
    broken = harness.broken(harness.terms, clause)

    assert broken
    assert harness.example(broken) is None


@pytest.mark.long
def test_solver_state_satisfies_axioms_and_invariants() -> None:
    """A state that the solver finds satisfies the axioms and invariants when it is evaluated."""
    harness = classifier_for(Task(("mscs-page",), "checkpoints", "delete")).harness
    system = harness.instance.system
    before: Any = system.before
    entry = harness.clause.by_name["checkpoint.1"]
    dropped = harness.clause.redefined(entry, before.checkpoint(*entry.variables))
    example = harness.example(harness.broken(harness.terms, dropped))
    invariants = system.specification.invariants_under(system.reading)
    lawful = [*system.axioms.values(), *(one.formula(system.before) for one in invariants)]

    assert example is not None
    assert example.holding == (
        "deleted_leaves_no_checkpoint",
        "checkpoint_is_deleted_with_resource",
        "list_otherwise_stays",
    )
    assert all(harness.rows.formula(term) is True for term in lawful)


def test_evaluation_confirms_solver_violations() -> None:
    """Evaluating the solver's case violates the claims that the solver reported."""
    lamps = harness("dim")
    entry = lamps.clause.by_name["lit.1"]
    mutant = lamps.clause.redefined(entry, z3.Not(entry.body))
    example = lamps.example(lamps.broken(lamps.terms, mutant))

    assert example is not None
    assert lamps.known_broken(mutant) == example.holding == ("lit_is_known",)


def test_unsupported_operators_are_rejected() -> None:
    """A term that cannot appear in a clause is not evaluated."""
    with pytest.raises(ValueError, match=r"^unsupported operator in a clause: \+$"):
        Reader().read(z3.Int("a") + z3.Int("b"))
