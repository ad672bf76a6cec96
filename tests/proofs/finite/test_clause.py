"""The straight-line form of a clause is equivalent to the clause."""

import pytest
import z3

from clusckpt_proofs.finite.clause import Clause, function_names, straight_line
from clusckpt_proofs.mutation.equivalence import expanded
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import mutable_symbols, unbounded, variables
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

SYSTEM = TransitionSystem(CHECKPOINTS, MSCS_PAGE, unbounded())
ACTIONS = {entry.name: entry for entry in CHECKPOINTS.actions_under(MSCS_PAGE)}


def _final(clause: Clause, symbol: str) -> Term:
    """What a symbol becomes, of the state before alone, for the variables that name it."""
    name = clause.final[symbol]
    if name in clause.by_name:
        return expanded(clause, clause.by_name[name].body)
    entry = next(one for one in mutable_symbols(type(SYSTEM.before)) if one.name == symbol)
    return getattr(SYSTEM.before, name)(*variables(SYSTEM.sorts, entry))


def _differ(one: Term, other: Term) -> bool:
    """Whether z3 does not simplify away the question if two terms are equal."""
    solver = z3.Solver()
    solver.add(one != other)
    return bool(solver.check() != z3.unsat)


@pytest.mark.parametrize("name", ["write", "add_checkpoint", "restore", "crash", "backup"])
def test_inlined_updates_equal_the_clause(name: str) -> None:
    """With every update inlined, each symbol has the value that the clause gives it."""
    action = ACTIONS[name]
    clause = straight_line(SYSTEM, action)
    step = action.clause(SYSTEM.before, *action.arguments(SYSTEM.sorts))
    wrong = [
        entry.name
        for entry in mutable_symbols(type(SYSTEM.before))
        if _differ(
            getattr(step.after, entry.name)(*variables(SYSTEM.sorts, entry)),
            _final(clause, entry.name),
        )
    ]

    assert clause.guard.eq(step.guard)
    assert wrong == []


def test_changed_update_is_detected() -> None:
    """The comparison above finds an update that was changed."""
    clause = straight_line(SYSTEM, ACTIONS["join"])
    entry = clause.by_name["up.1"]
    changed = clause.redefined(entry, z3.Not(entry.body))

    assert _differ(_final(clause, "up"), _final(changed, "up"))


def test_later_updates_refer_to_earlier_ones_by_name() -> None:
    """The last update of a symbol defines its value in the next state."""
    clause = straight_line(SYSTEM, ACTIONS["write"])

    assert "registry.1" in clause.by_name["copy.1"].reads
    assert clause.final["copy"] == "copy.1"
    assert clause.final["owner"] == "owner"


def test_overwritten_update_is_not_live() -> None:
    """An update that nothing depends on does not affect the action."""
    clause = straight_line(SYSTEM, ACTIONS["restore_database"])
    dead = {entry.name for entry in clause.definitions} - clause.live

    assert "inconsistent.1" in dead
    assert "inconsistent.2" in clause.live


def test_update_dependencies_are_transitive() -> None:
    """An update inherits the dependencies of the updates that it reads."""
    clause = straight_line(SYSTEM, ACTIONS["write"])
    entry = clause.by_name["unchanged.1"]

    assert "status" not in function_names(entry.body)
    assert "status" in clause.depends(entry)
