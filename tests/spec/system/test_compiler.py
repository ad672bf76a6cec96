"""The compiled clauses agree with the Z3 terms that are proved."""

import random
from itertools import product

import pytest
import z3

from clusckpt_proofs.examples.witness_run import (
    N1,
    NEW,
    OLD,
    R1,
    TREE,
    checkpoint_program,
    checkpoint_witness_run,
    run,
)
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.compiler import MAX_UNROLLED_LENGTH, Concrete, Program, Table, source
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Scope, Sorts, Symbols, declare, enumerated
from clusckpt_spec.system.terms import Term, elements, ground

REGISTRY, COPY = "registry", "copy"


def _table(program: Program, concrete: Concrete, name: str) -> Table:
    at = [entry.name for entry in program.symbols].index(name)
    return concrete[at]


def test_online_write_is_captured() -> None:
    """After the online write in the witness run, the stored copy has the written data."""
    program, start = checkpoint_program(MSCS_PAGE)
    witness_run = checkpoint_witness_run(MSCS_PAGE)
    states = run(program, start, witness_run)
    after = states[witness_run.index(("write", (N1, TREE, NEW))) + 1]
    registry, copy = (_table(program, after, name) for name in (REGISTRY, COPY))

    assert registry[N1][TREE] == copy[R1][TREE][TREE] == NEW


def test_delayed_capture_updates_the_copy_later() -> None:
    """With delayed capture, the copy has the written data only after the capture step."""
    program, start = checkpoint_program(WINDOWS_OBSERVED)
    witness_run = checkpoint_witness_run(WINDOWS_OBSERVED)
    states = run(program, start, witness_run)
    at = witness_run.index(("capture", (R1, TREE)))
    copies = [_table(program, states[number], COPY)[R1][TREE][TREE] for number in (at, at + 1)]

    assert copies == [OLD, NEW]


def test_disabled_action_returns_none() -> None:
    """A resource that was never brought online cannot begin to go offline."""
    program, start = checkpoint_program(MSCS_PAGE)

    assert program.step(start, ("begin_offline", (0,))) is None


def _constraint(sorts: Sorts, symbols: Symbols, program: Program, concrete: Concrete) -> list[Term]:
    """Return the constraint that the symbols have the values of a concrete state."""

    def equal(term: Term, number: Table, sort: str) -> Term:
        value = z3.BoolVal(number) if sort == "bool" else elements(sorts.named(sort))[number]
        return term == value

    def walk(
        name: str, domain: tuple[str, ...], chosen: tuple[Term, ...], table: Table
    ) -> list[Term]:
        entry = next(one for one in program.symbols if one.name == name)
        if not domain:
            return [equal(getattr(symbols, name)(*chosen), table, entry.range)]
        members = elements(sorts.named(domain[0]))
        parts = zip(members, table, strict=True)
        return [
            term for one, part in parts for term in walk(name, domain[1:], (*chosen, one), part)
        ]

    return [
        term
        for entry, table in zip(program.symbols, concrete, strict=True)
        for term in walk(entry.name, entry.domain, (), table)
    ]


@pytest.mark.long(keep=["windows-observed", "mscs-page", "live-pair"])
@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
def test_compiled_step_agrees_with_the_solver(reading: Reading) -> None:
    """For random steps of random runs, the executed successor is the only one the solver finds."""
    program, state = checkpoint_program(reading)
    sorts = program.state.sorts
    before = declare(State, sorts, reading)
    after = declare(State, sorts, reading, "_next")
    rigid = [before.absent() == elements(sorts.data)[0], before.empty() == elements(sorts.data)[1]]
    for name in ("under", "possible", "claims", "covers", "alone"):
        rigid += _rigid(before, name, program.rigid[name])
    chooser = random.Random(7)  # noqa: S311 - a fixed choice of runs, not a secret
    for _ in range(12):
        instance, successor = chooser.choice(list(program.steps(state)))
        action = next(one for one in CHECKPOINTS.actions if one.name == instance[0])
        numbers = zip(action.parameters, action.arguments(sorts), instance[1], strict=True)
        chosen = [term == elements(sorts.named(sort))[at] for (_, sort), term, at in numbers]
        solver = z3.Solver()
        solver.add(*rigid, *chosen, *_constraint(sorts, before, program, state))
        solver.add(ground(action.relation(before, after)))
        same = z3.And(*_constraint(sorts, after, program, successor))

        assert solver.check() == z3.sat
        assert solver.check(z3.Not(same)) == z3.unsat
        state = successor


def _rigid(symbols: Symbols, name: str, table: Table) -> list[Term]:
    symbol = getattr(symbols, name)
    domain = [elements(symbol.domain(at)) for at in range(symbol.arity())]
    if len(domain) == 1:
        return [symbol(one) == z3.BoolVal(table[at]) for at, one in enumerate(domain[0])]
    return [
        symbol(one, other) == z3.BoolVal(table[at][to])
        for at, one in enumerate(domain[0])
        for to, other in enumerate(domain[1])
    ]


def test_conjunction_of_nothing_is_true() -> None:
    """An empty conjunction is true and an empty disjunction false, in execution and in proofs."""
    assert (source(z3.And()), source(z3.Or())) == ("True", "False")


@pytest.mark.parametrize(
    "name", ["k_0_edge", "edge" * MAX_UNROLLED_LENGTH], ids=["unrolled", "loop"]
)
def test_equivalent_quantifier_forms_evaluate_equally(name: str) -> None:
    """The test covers every relation on two keys; a name that starts like a variable is kept."""
    key = enumerated(Scope(node=1, resource=1, key=2, data=2)).key
    edge, (k, j) = z3.Function(name, key, key, z3.BoolSort()), z3.Consts("k j", key)
    text = source(z3.ForAll([k], z3.Exists([j], edge(k, j))))

    assert (" for " in text) == (len(name) > MAX_UNROLLED_LENGTH)
    for table in product(product((False, True), repeat=2), repeat=2):
        assert eval(text, {name: table}) == all(map(any, table))  # noqa: S307 - made above
