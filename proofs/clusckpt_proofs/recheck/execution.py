"""Execute a recorded run on the compiled clauses, and check that it demonstrates its claim."""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any, Protocol, TypeVar

import msgspec
import z3

from clusckpt_proofs.recheck.expectation import SPECIFICATIONS
from clusckpt_proofs.recheck.records import Applies, Breaks, Happens, Met, Run, Shown, Step, Stuck
from clusckpt_spec.readings import MSCS_PAGE, READINGS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table
from clusckpt_spec.system.symbols import Declaration, Role, Scope, declarations, declare, enumerated
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term


class NotARun(ValueError):
    """Raised for a run that cannot be executed. The message gives the reason."""


def scope_of(run: Run) -> Scope:
    """Return the finite scope of a run."""
    sizes = run.sizes
    return Scope(node=sizes.node, resource=sizes.resource, key=sizes.key, data=sizes.data)


def tables(run: Run, specification: Specification) -> tuple[dict[str, Table], dict[str, Table]]:
    """Return the tables of the rigid symbols and of the first state, by symbol name.

    Raises:
        NotARun: if a table is missing, unknown, or has the wrong shape.
    """
    every = declarations(specification.state_type)
    rigid = [entry for entry in every if entry.role is Role.RIGID]
    others = [entry for entry in every if entry.role is not Role.RIGID]
    return _all_of(run, run.rigid, rigid), _all_of(run, run.state, others)


def _all_of(run: Run, given: Mapping[str, Any], wanted: Iterable[Declaration]) -> dict[str, Table]:
    declared = {entry.name: entry for entry in wanted}
    for name in sorted(declared.keys() ^ given.keys()):
        message = f"the table of {name!r} is {'missing' if name in declared else 'unexpected'}"
        raise NotARun(message)
    return {name: _table(run, entry, entry.domain, given[name]) for name, entry in declared.items()}


def _table(run: Run, entry: Declaration, domain: tuple[str, ...], given: object) -> Table:
    if domain and isinstance(given, list) and len(given) == size(run, domain[0]):
        return tuple(_table(run, entry, domain[1:], part) for part in given)
    if not domain and is_element(run, entry.range, given):
        return given
    message = f"the table of {entry.name!r} has the wrong shape"
    raise NotARun(message)


def is_element(run: Run, sort: str, given: object) -> bool:
    """Return whether a value is a valid element of a sort: a Boolean or an element number."""
    if sort == "bool":
        return isinstance(given, bool)
    return isinstance(given, int) and not isinstance(given, bool) and 0 <= given < size(run, sort)


def size(run: Run, sort: str) -> int:
    """Return the number of elements of a sort in the run's scope."""
    return int(enumerated(scope_of(run)).named(sort).num_constructors())


class Entry(Protocol):
    """An action or a claim."""

    @property
    def name(self) -> str: ...  # noqa: D102 - the name


Found = TypeVar("Found", bound=Entry)


class Executed:
    """An executed run: its compiled system, its schedule and all its states."""

    def __init__(self, run: Run) -> None:
        """Execute a run.

        Raises:
            NotARun: if a table, an element or the first state is invalid, or a step is not enabled.
        """
        if run.specification not in SPECIFICATIONS or run.reading not in READINGS:
            message = "unknown specification or reading"
            raise NotARun(message)
        specification = SPECIFICATIONS[run.specification]
        rigid, state = tables(run, specification)
        reading = READINGS[run.reading]
        self.run = run
        self.program = Program(specification, reading, scope_of(run), rigid, history=True)
        self.schedule = [self.instance(step) for step in run.steps]
        self.states = [self.program.concrete(**state)]
        self._begun()
        for number, instance in enumerate(self.schedule, start=1):
            self.states.append(self._after(number, instance))

    def instance(self, step: Step | Stuck) -> Instance:
        """Validate a recorded step and return it as an action instance."""
        return step.action, self.elements(self.action(step.action).parameters, step.elements)

    def action(self, name: str) -> Action:
        """Return the named action of the run's reading."""
        specification, reading = self.program.specification, self.program.reading
        return named(name, specification.actions_under(reading))

    def elements(
        self, wanted: tuple[tuple[str, str], ...], given: tuple[int, ...]
    ) -> tuple[int, ...]:
        """Return `given` after checking that it has one valid element for each parameter."""
        sorts = [sort for _, sort in wanted]
        fitting = zip(sorts, given, strict=False)
        if len(sorts) != len(given) or not all(is_element(self.run, *one) for one in fitting):
            message = f"{list(given)} are not elements of {sorts}"
            raise NotARun(message)
        return given

    def holds(self, formula: Term, state: Concrete) -> bool:
        """Return whether a closed formula holds in a state."""
        return self.program.predicate(formula)(state)

    def _begun(self) -> None:
        """Raise unless the first state meets the axioms and the run's start condition."""
        specification, symbols = self.program.specification, self.program.state
        promised = specification.invariants_under(self.program.reading)
        initial = specification.initial(symbols)
        invariants = {one.name: one.formula(symbols) for one in promised}
        kind = initial if self.run.start == "initial" else invariants
        for name, formula in {**specification.axioms(symbols), **kind}.items():
            if not self.holds(formula, self.states[0]):
                message = f"invalid first state: {name!r} does not hold"
                raise NotARun(message)

    def _after(self, number: int, instance: Instance) -> Concrete:
        state = self.program.step(self.states[-1], instance)
        if state is None:
            message = f"step {number}, {instance[0]}{instance[1]}, is not enabled"
            raise NotARun(message)
        return state


def named(name: str, entries: Iterable[Found]) -> Found:
    """Return the action or claim with the given name.

    Raises:
        NotARun: if there is none.
    """
    for entry in entries:
        if entry.name == name:
            return entry
    message = f"the specification has no {name!r} under this reading"
    raise NotARun(message)


def execution_fault(run: Run) -> str | None:
    """Return the reason why a run is not valid evidence, or None if it is valid."""
    try:
        done = executed(run)
        return None if _is_shown(done, run.shows) else "the run does not demonstrate its claim"
    except NotARun as fault:
        return str(fault)


def executed(run: Run) -> Executed:
    """Execute a run, reusing a recent execution of the same steps.

    Raises:
        NotARun: if the run cannot be executed.
    """
    return _executed(msgspec.json.encode(msgspec.structs.replace(run, shows=_ANYTHING)))


_ANYTHING = Happens(action="anything", step=0)
"""Replaces `shows` in the cache key, so a run that supports many claims executes once."""


@lru_cache(maxsize=4)
def _executed(encoded: bytes) -> Executed:
    return Executed(msgspec.json.decode(encoded, type=Run))


def _is_shown(done: Executed, shown: Shown) -> bool:
    match shown:
        case Happens():
            return _happens(done, shown)
        case Met():
            return _met(done, shown)
        case Applies():
            return _applies(done, shown)
        case Breaks():
            return _breaks(done, shown)
        case Stuck():
            return done.program.step(done.states[-1], done.instance(shown)) is None


def _happens(done: Executed, shown: Happens) -> bool:
    return 0 < shown.step <= len(done.schedule) and done.schedule[shown.step - 1][0] == shown.action


def _met(done: Executed, shown: Met) -> bool:
    specification, reading = done.program.specification, done.program.reading
    claim = named(shown.invariant, specification.invariants_under(reading))
    chosen = done.elements(claim.variables, shown.elements)
    premises = z3.And(*claim.claim(done.program.state).premises.values())
    met = done.program.predicate(premises, *(name for name, _ in claim.variables))
    return shown.step < len(done.states) and met(done.states[shown.step], *chosen)


def _applies(done: Executed, shown: Applies) -> bool:
    program = done.program
    specification, reading = program.specification, program.reading
    every: tuple[ActionTheorem | StepTheorem, ...] = (
        *specification.theorems_under(reading),
        *specification.step_theorems_under(reading),
    )
    claim = named(shown.theorem, every)
    chosen = done.elements(claim.variables, shown.elements)
    if not 0 < shown.step <= len(done.schedule):
        return False
    action, arguments = done.schedule[shown.step - 1]
    given = dict(zip(_parameters(done, action), arguments, strict=True))
    if not _speaks_of(claim, action):
        return False
    given |= zip((name for name, _ in claim.variables), chosen, strict=True)
    premises = z3.And(*claim.claim(program.state, program.next_state).premises.values())
    met = program.step_predicate(premises, *given)
    return met(*done.states[shown.step - 1 : shown.step + 1], *given.values())


def _parameters(done: Executed, action: str) -> list[str]:
    return [name for name, _ in done.action(action).parameters]


def _speaks_of(claim: ActionTheorem | StepTheorem, action: str) -> bool:
    """Return whether a theorem applies to the named action."""
    if isinstance(claim, ActionTheorem):
        return claim.action.name == action
    return action not in {one.name for one in claim.except_for}


def _breaks(done: Executed, shown: Breaks) -> bool:
    claim = named(shown.invariant, done.program.specification.invariants)
    if shown.without is None:
        return done.run.start == "initial" and _breaks_promise(done, claim)
    if shown.without not in claim.claim(done.program.state).premises:
        return False
    weakened = claim.formula(done.program.state, without=shown.without)
    *before, last = done.states
    begun = done.run.start == "initial"
    held = begun or (bool(before) and done.holds(weakened, before[-1]))
    return held and not done.holds(weakened, last)


def _breaks_promise(done: Executed, claim: Invariant) -> bool:
    """Return whether the final state violates an invariant as stated for `mscs-page`."""
    specification, sorts = done.program.specification, done.program.state.sorts
    page = declare(specification.state_type, sorts, MSCS_PAGE)
    return claim.when(MSCS_PAGE) and not done.holds(claim.formula(page), done.states[-1])
