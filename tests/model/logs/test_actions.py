"""Effects read the state before an action, and apply only under their condition."""

import pytest

from clusckpt_model.logs.actions import Action, AtMost, Var

X, Y = Var("table", "x"), Var("table", "y")


def test_effects_are_simultaneous():
    swap = Action().sets(X, Y).sets(Y, X)

    assert swap.after({"table": {"x": 1, "y": 2}}) == {"table": {"x": 2, "y": 1}}


@pytest.mark.parametrize(("old", "new"), [(None, 5), (3, 3), (9, 5)])
def test_limit_keeps_the_earlier_deadline(old, new):
    state = Action().sets(X, old).after({})

    assert X.value(Action().sets(X, AtMost(5)).after(state)) == new


@pytest.mark.parametrize(("when", "value"), [(True, 1), (False, None), (Y.is_set, None)])
def test_included_guards_always_apply_and_included_effects_under_a_condition(when, value):
    action = Action().includes(Action().needs("name", Y.is_unset).sets(X, 1), when=when)

    assert X.value(action.after({})) == value
    assert not action.is_enabled({"table": {"y": 1}})
