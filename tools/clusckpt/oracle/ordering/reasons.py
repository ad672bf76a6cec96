"""Find out why a guard fails, and which actions could change that.

The search in `linearizability` explains each failure by *facts*: tests of one variable that the
state passes. `failing_tests` finds the facts that make a guard fail. `Writers` lists the actions
that could falsify a fact. `facts_before` carries a fact backwards over an action, like a weakest
precondition, but only for the case that applies in the given state.

For example, a line needs Port = 1 in the stored copy, and fails because of the fact "the copy is
not 1". A capture could change that. It cannot while the tree on N1 is not 1 either:

>>> tree, copy = Var("N1", "Port"), Var("copy", "Port")
>>> capture = Action().sets(copy, tree)
>>> state = {"N1": {"Port": 2}, "copy": {"Port": 0}}
>>> facts_before(capture, state, copy.is_not(1)) == [tree.is_not(1)]
True

So the search does not try the capture, and looks next for a write of Port = 1 on N1. In the state
after such a write, the capture does falsify the fact, and has to be tried:

>>> facts_before(capture, state | {"N1": {"Port": 1}}, copy.is_not(1)) is None
True
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Final

from clusckpt_model.logs.actions import (
    Action,
    AtMost,
    Below,
    Condition,
    Effect,
    Guard,
    InTime,
    NoneOf,
    State,
    Test,
    Var,
    all_hold,
)

_MAX_LISTS: Final = 8
"""For a variable with more values, one list of all its writers is cheaper than one for each."""


def failing_tests(condition: Condition, state: State) -> list[list[Test]]:
    """Return, for each option of a guard that fails, the tests that fail."""
    if not isinstance(condition, NoneOf | InTime):
        return [[t for t in option if not all_hold((t,), state)] for option in condition.options]
    table = condition.table
    entries = state[condition.table]
    if isinstance(condition, NoneOf):
        names = sorted(filter(condition.is_forbidden, entries), key=str)
        return [[Var(table, name).is_(None) for name in names]]
    late = sorted((time, name) for name, time in entries.items() if time < condition.time)
    return [[~Var(table, name).is_below(condition.time) for _, name in late]]


def required_values(action: Action) -> dict[Var, tuple[object, ...]]:
    """Return the variables that an action's guards restrict to a few values, with those values."""
    guards = (
        guard for guard in action.guards if isinstance(guard, Guard) and len(guard.options) == 1
    )
    return {
        var: values
        for guard in guards
        for var, values, expected in guard.options[0]
        if expected and isinstance(values, tuple)
    }


def is_implied(fact: Test, required: Mapping[Var, tuple[object, ...]]) -> bool:
    """Return whether a fact holds wherever variables have their `required_values`."""
    values = required.get(fact.var)
    return values is not None and all((value in fact.values) is fact.expected for value in values)


def facts_before(action: Action, state: State, fact: Test) -> list[Test] | None:
    """Return facts about `state` which guarantee that `fact` holds after an action.

    Return None if the action leaves the fact false. If the fact holds already, the result includes
    it where that avoids facts about the conditions of the effects.
    """
    var = fact.var
    whole = (fact.var.table, None)
    effects = [effect for effect in action.effects if effect[0] == var or effect[0] == whole]
    holds = all_hold((fact,), state)
    if holds and (facts := _before(effects, state, fact, relies_on_effect=False)) is not None:
        return facts
    return _before(effects, state, fact, relies_on_effect=True)


def _before(
    effects: Sequence[Effect], state: State, fact: Test, *, relies_on_effect: bool
) -> list[Test] | None:
    """Examine the effects on the fact's variable from last to first, because the last one wins.

    An unconditional effect that makes the fact true is enough. With `relies_on_effect`, so is one
    whose condition holds. Otherwise the fact must hold already, and no effect may falsify it.
    """
    facts: list[Test] = []
    for (_, name), value, when in reversed(effects):
        source: tuple[Test, ...] = ()
        if type(value) is Var:
            copied = Var(value.table, fact.var.name) if name is None else value
            source = (Test(copied, fact.values, fact.expected),)
            keeps_fact = all_hold(source, state)
        elif type(value) is not AtMost:
            keeps_fact = (value in fact.values) is fact.expected
        elif isinstance(fact.values, Below) and value.limit not in fact.values:
            continue
        else:
            keeps_fact = (value.limit in fact.values) is fact.expected
        blocker = next((test for test in when if not all_hold((test,), state)), None)
        if keeps_fact and blocker is None and (relies_on_effect or not when):
            return [*facts, *when, *source]
        if keeps_fact:
            facts += source
        elif blocker is None:
            return None
        else:
            facts.append(~blocker)
    return [*facts, fact] if all_hold((fact,), state) else None


class Writers:
    """An index of numbered actions by what they assign."""

    def __init__(self, actions: Iterable[tuple[int, Sequence[Action]]]) -> None:
        """The numbers must ascend."""
        self._constants: dict[Var, dict[object, list[int]]] = defaultdict(dict)
        self._merged: dict[Var, list[int]] = {}
        self._copies: dict[Var, list[int]] = defaultdict(list)
        self._limits: dict[Var, list[int]] = defaultdict(list)
        for number, ways in actions:
            for action in ways:
                for var, value, _ in action.effects:
                    if type(value) is Var:
                        numbers = self._copies[var]
                    elif type(value) is AtMost:
                        numbers = self._limits[var]
                    else:
                        numbers = self._constants[var].setdefault(value, [])
                    if not numbers or numbers[-1] != number:
                        numbers.append(number)

    def against(self, fact: Test) -> Iterator[list[int]]:
        """Yield lists with the numbers of all actions that could make a fact false."""
        var, values, expected = fact
        constants = self._constants.get(var, {})
        if not expected and isinstance(values, tuple):
            yield from filter(None, map(constants.get, values))
        elif len(constants) > _MAX_LISTS:
            if var not in self._merged:
                self._merged[var] = sorted({*chain.from_iterable(constants.values())})
            yield self._merged[var]
        else:
            yield from (
                numbers for value, numbers in constants.items() if (value in values) is not expected
            )
        yield from filter(None, map(self._copies.get, (var, Var(var.table))))
        # `AtMost` gives an unset variable a number, and can lower one that is set. That cannot
        # falsify "is below x", but it can falsify the opposite, and any test for certain values.
        if var in self._limits and (isinstance(values, Below) is not expected):
            yield self._limits[var]
