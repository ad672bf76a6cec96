"""The witness runs of `lists` and `containers` execute and meet the premises of every claim."""

from collections.abc import Callable
from itertools import product

import pytest
import z3

from clusckpt_proofs.examples.small_witness_runs import (
    container_program,
    container_witness_run,
    list_program,
    list_witness_run,
)
from clusckpt_proofs.examples.witness_run import Schedule, run
from clusckpt_spec.readings import READINGS, Reading
from clusckpt_spec.system.compiler import Concrete, Program
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.lists.state import ListState
from clusckpt_spec.system.symbols import declare
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term

WitnessRun = tuple[Program, list[Concrete], Schedule]
Moments = tuple[tuple[Concrete, tuple[int, ...]], ...]
NOTHING: tuple[int, ...] = ()


def _state_of(program: Program) -> ListState:
    """The symbols of a program about lists."""
    assert isinstance(program.state, ListState)
    return program.state


def _list_witness_run(reading: Reading) -> WitnessRun:
    """The witness run of the lists."""
    program, start = list_program(reading)
    schedule = list_witness_run(reading)
    return program, run(program, start, schedule), schedule


def _container_witness_run(reading: Reading) -> WitnessRun:
    """The witness run of the key containers."""
    program, start = container_program(reading)
    schedule = container_witness_run(reading)
    return program, run(program, start, schedule), schedule


BOTH = pytest.mark.parametrize(
    ("specification", "made"),
    [(LISTS, _list_witness_run), (CONTAINERS, _container_witness_run)],
    ids=("lists", "containers"),
)
BY_READING = pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)


@BOTH
@BY_READING
def test_witness_runs_cover_every_action(
    specification: Specification, made: Callable[[Reading], WitnessRun], reading: Reading
) -> None:
    _, _, schedule = made(reading)

    assert {name for name, _ in schedule} == {
        action.name for action in specification.actions_under(reading)
    }


@BOTH
@BY_READING
def test_witness_runs_satisfy_initial_condition_and_invariants(
    specification: Specification, made: Callable[[Reading], WitnessRun], reading: Reading
) -> None:
    program, states, _ = made(reading)
    given = [*specification.axioms(program.state).values()]
    first = [*given, *specification.initial(program.state).values()]
    always = [one.formula(program.state) for one in specification.invariants_under(reading)]

    assert [str(term) for term in first if not program.predicate(term)(states[0])] == []
    assert [str(term) for term in always if not all(map(program.predicate(term), states))] == []


@BOTH
@BY_READING
def test_witness_runs_meet_every_premise(
    specification: Specification, made: Callable[[Reading], WitnessRun], reading: Reading
) -> None:
    program, states, schedule = made(reading)
    after = declare(specification.state_type, program.state.sorts, reading, "_next")
    unmet = []
    for one in specification.invariants_under(reading):
        premises = list(one.claim(program.state).premises.values())
        anywhere = tuple((state, NOTHING) for state in states)
        if not _met(program, premises, (), one.variables, anywhere):
            unmet.append(one.name)
    for claim in specification.theorems_under(reading):
        premises = list(claim.claim(program.state, after).premises.values())
        moments = tuple(
            (state, elements)
            for state, (name, elements) in zip(states, schedule, strict=False)
            if name == claim.action.name
        )
        if not _met(program, premises, claim.action.parameters, claim.variables, moments):
            unmet.append(claim.name)

    assert unmet == []


def _met(
    program: Program,
    premises: list[Term],
    parameters: tuple[tuple[str, str], ...],
    variables: tuple[tuple[str, str], ...],
    moments: Moments,
) -> bool:
    """Whether the premises hold at one of the moments for some elements."""
    names = [name for name, _ in (*parameters, *variables)]
    holds = program.predicate(z3.And(*premises), *names)
    sizes = [range(program.size(sort)) for _, sort in variables]
    return any(
        holds(state, *elements, *chosen)
        for state, elements in moments
        for chosen in product(*sizes)
    )


def test_unsatisfiable_premise_is_detected() -> None:
    """No state of the witness run has a resource that both exists and does not."""
    program, states, _ = _list_witness_run(READINGS["mscs-page"])
    r = z3.Const("r", program.state.sorts.resource)
    there = _state_of(program).present(r)
    moments = tuple((state, NOTHING) for state in states)

    assert _met(program, [there], (), (("r", "resource"),), moments)
    assert not _met(program, [there, z3.Not(there)], (), (("r", "resource"),), moments)
