"""No action depends on a history variable, and every clause has a rule and a description."""

import pytest

from clusckpt_spec.readings import MSCS_PAGE, READINGS, Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Role, Symbols, declarations, declare, unbounded, variables
from clusckpt_spec.system.terms import Term, mentioned

CLAUSES = (
    *CHECKPOINTS.actions,
    *CALLS.actions,
    *CHECKPOINTS.invariants,
    *CALLS.invariants,
    *CHECKPOINTS.theorems,
    *CHECKPOINTS.step_theorems,
    *LISTS.actions,
    *LISTS.invariants,
    *LISTS.theorems,
    *LISTS.step_theorems,
    *CONTAINERS.actions,
    *CONTAINERS.invariants,
    *CONTAINERS.theorems,
    *CONTAINERS.step_theorems,
)


def _history() -> set[str]:
    return {entry.name for entry in declarations(State) if entry.role is Role.HISTORY}


def _terms_after(action: Action, state: Symbols) -> dict[str, Term]:
    """Return the value of each symbol after an action, by name. `guard` is the guard."""
    step = action.clause(state, *action.arguments(state.sorts))
    terms = {"guard": step.guard}
    for entry in declarations(type(state)):
        terms[entry.name] = getattr(step.after, entry.name)(*variables(state.sorts, entry))
    return terms


@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
def test_guards_and_state_do_not_depend_on_history(reading: Reading) -> None:
    state = declare(State, unbounded(), reading)
    steered = {
        (action.name, name)
        for action in CHECKPOINTS.actions
        for name, term in _terms_after(action, state).items()
        if name not in _history() and mentioned(term) & _history()
    }

    assert steered == set()


def test_write_updates_history_variables() -> None:
    """The new value of the history variable `mine` depends on its old value."""
    write = next(one for one in CHECKPOINTS.actions if one.name == "write")
    terms = _terms_after(write, declare(State, unbounded(), MSCS_PAGE))

    assert "mine" in mentioned(terms["mine"])


def test_every_clause_cites_a_rule() -> None:
    uncited = [
        c.name for c in CLAUSES if not c.rules or not all(isinstance(r, RuleID) for r in c.rules)
    ]

    assert uncited == []
    assert [clause.name for clause in CLAUSES if not clause.purpose.endswith((".", ")"))] == []


def test_action_leaves_unmentioned_symbols_unchanged() -> None:
    """Joining changes which nodes are up, and nothing else."""
    join = next(one for one in CHECKPOINTS.actions if one.name == "join")
    state = declare(State, unbounded(), MSCS_PAGE)
    after = join.clause(state, *join.arguments(state.sorts)).after
    history = _history()
    changed = {
        entry.name
        for entry in declarations(State)
        if entry.name not in history
        and getattr(after, entry.name) is not getattr(state, entry.name)
    }

    assert changed == {"up"}


def test_symbol_arguments_have_distinct_names() -> None:
    """No symbol has two arguments of one name, so none is captured by another."""
    sorts = unbounded()
    state_types: list[type[Symbols]] = [
        one.state_type for one in (CHECKPOINTS, CALLS, LISTS, CONTAINERS)
    ]
    for state_type in state_types:
        for entry in declarations(state_type):
            names = [str(one) for one in variables(sorts, entry)]

            assert len(names) == len(set(names)) == len(entry.domain)
