"""Guarded actions over a state of variables.

Guards and effects are data, so that a search can find out why an action is not possible.
"""

from collections.abc import Callable, Container, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final, NamedTuple, Self

from rpds import HashTrieMap

from clusckpt_spec.formats.events import AnyEvent, Observe

type Table = Mapping[Any, Any]

type State = Mapping[Hashable, Table]
"""The values by table and name. A variable that is absent has the value None. It never changes."""

EMPTY: Final[Table] = {}

_MAX_COPIED: Final = 32


def _with(table: Table, name: Hashable, value: object) -> Table:
    """Return a table with one entry changed. A small one is copied, and a large one is shared."""
    if len(table) > _MAX_COPIED:
        shared = table if isinstance(table, HashTrieMap) else HashTrieMap(table)
        return shared.discard(name) if value is None else shared.insert(name, value)
    changed = {**table, name: value}
    if value is None:
        del changed[name]
    return changed


@dataclass(frozen=True, slots=True)
class Below:
    """The numbers that are less than a limit."""

    limit: float

    def __contains__(self, value: Any) -> bool:  # noqa: ANN401
        return value is not None and value < self.limit


@dataclass(frozen=True, slots=True)
class AtMost:
    """As the value of an effect: this number, unless the variable has a smaller one."""

    limit: float


class Var(NamedTuple):
    """A variable: one entry of a table. Without a name it stands for the whole table."""

    table: Hashable
    name: Hashable = None

    def value(self, state: State) -> Any:  # noqa: ANN401
        """Return its value in a state."""
        return state.get(self.table, EMPTY).get(self.name)

    def is_(self, *values: object) -> Test:
        """Test for one of some values."""
        return Test(self, values, expected=True)

    def is_not(self, *values: object) -> Test:
        """Test for any other value."""
        return Test(self, values, expected=False)

    def is_below(self, limit: float) -> Test:
        """Test for a number that is less than a limit."""
        return Test(self, Below(limit), expected=True)

    @property
    def is_set(self) -> Test:
        """The test for any value but None."""
        return self.is_not(None)

    @property
    def is_unset(self) -> Test:
        """The test for None."""
        return self.is_(None)


class Test(NamedTuple):
    """Whether a variable has one of some values. `~test` is the negation."""

    var: Var
    values: Container[object]
    expected: bool

    def __invert__(self) -> Test:
        return Test(self.var, self.values, not self.expected)


class Effect(NamedTuple):
    """A conditional assignment."""

    var: Var
    value: Any
    when: tuple[Test, ...] = ()


def all_hold(tests: Iterable[Test], state: State) -> bool:
    """Return whether a state passes every test."""
    for (table, name), values, expected in tests:
        if (state.get(table, EMPTY).get(name) in values) is not expected:
            return False
    return True


class Guard(NamedTuple):
    """A named condition. It holds if all the tests of at least one option do."""

    name: str
    options: tuple[tuple[Test, ...], ...]

    def holds(self, state: State) -> bool:
        """Return whether the condition is met."""
        for option in self.options:  # A search spends most of its time here.
            for (table, name), values, expected in option:
                if (state.get(table, EMPTY).get(name) in values) is not expected:
                    break
            else:
                return True
        return False


class NoneOf(NamedTuple):
    """A named condition on a whole table: no entry may be forbidden."""

    name: str
    table: Hashable
    is_forbidden: Callable[[Any], bool]

    def holds(self, state: State) -> bool:
        """Return whether the condition is met."""
        return not any(map(self.is_forbidden, state.get(self.table, EMPTY)))


class InTime(NamedTuple):
    """A named condition on a table of deadlines: none is earlier than a time."""

    name: str
    table: Hashable
    time: float

    def holds(self, state: State) -> bool:
        """Return whether the condition is met."""
        deadlines = state.get(self.table)
        return deadlines is None or min(deadlines.values()) >= self.time


type Condition = Guard | NoneOf | InTime


type Option = Test | bool | Sequence[object]
"""A test, something that the log alone decides, or a flat list of both that must all hold."""


def _tests(option: Option) -> tuple[Test, ...] | None:
    """Return the tests of an option, or None if the log rules it out."""
    if isinstance(option, Test):
        return (option,)
    parts = [option] if isinstance(option, bool) else option
    return tuple(part for part in parts if isinstance(part, Test)) if all(parts) else None


NO_ENTRIES: Final = Var("an empty table")


@dataclass(eq=False, slots=True)
class Action:
    """One way to take a line, or a hidden step.

    Attributes:
        event: the corresponding event of the reference model.
        guards: the conditions that must all hold for the action to be possible.
        effects: the assignments that it makes.
        subject: the group whose work this action ends. For the late effect of a call that never
            returned, it is the moment of that call.
        is_inferred: whether it is a failure or a failover that no line states.
    """

    event: AnyEvent = field(default_factory=Observe)
    guards: list[Condition] = field(default_factory=list)
    effects: list[Effect] = field(default_factory=list)
    subject: object = None
    is_inferred: bool = False

    def needs(self, guard: str, *options: Option) -> Self:
        """Add a named guard, which holds if one of the options does."""
        possible = (tests for tests in map(_tests, options) if tests is not None)
        self.guards.append(Guard(guard, tuple(possible)))
        return self

    def sets(self, var: Var, value: object = True, when: Option = ()) -> Self:  # noqa: FBT002
        """Add an assignment of a constant, of an `AtMost` or of another variable's value."""
        if (tests := _tests(when)) is not None:
            self.effects.append(Effect(var, value, tests))
        return self

    def clears(self, *variables: Var, when: Option = ()) -> Self:
        """Add assignments of None."""
        if (tests := _tests(when)) is not None:
            self.effects += [Effect(var, None, tests) for var in variables]
        return self

    def includes(self, other: Action, when: Option = ()) -> Self:
        """Add the guards of another action, and its effects under a condition."""
        self.guards += other.guards
        if (tests := _tests(when)) is not None:
            self.effects += [
                Effect(var, value, tests + condition) for var, value, condition in other.effects
            ]
        return self

    def without(self, guard: str) -> Action:
        """Return a copy that lacks the guards with one name."""
        return replace(self, guards=[other for other in self.guards if other.name != guard])

    def is_enabled(self, state: State) -> bool:
        """Return whether every guard holds."""
        for condition in self.guards:  # noqa: SIM110 - `all` is slower
            if not condition.holds(state):
                return False
        return True

    def after(self, before: State) -> State:
        """Return the next state. All effects read the old one, and a later effect wins."""
        state = before
        for (table, name), given, when in self.effects:
            if when and not all_hold(when, before):
                continue
            value = given
            entries = state.get(table, EMPTY)
            if type(given) is Var:
                source = before.get(given.table, EMPTY)
                value = source if name is None else source.get(given.name)
            elif type(given) is AtMost:
                old = before.get(table, EMPTY).get(name)
                value = given.limit if old is None else min(old, given.limit)
            if name is None:
                state = _with(state, table, value or None)
            elif entries.get(name) != value:
                state = _with(state, table, _with(entries, name, value) or None)
        return state
