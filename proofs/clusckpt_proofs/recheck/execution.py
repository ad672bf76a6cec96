"""Execute a recorded run on the compiled clauses, and check that it demonstrates its claim."""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any, Protocol

import msgspec
import z3

from clusckpt_proofs.recheck.expectation import SPECIFICATIONS
from clusckpt_proofs.recheck.records import (
    Applies,
    Breaks,
    Happens,
    Met,
    Run,
    RunClaim,
    RunStep,
    Stuck,
)
from clusckpt_spec.readings import MSCS_PAGE, READINGS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table
from clusckpt_spec.system.symbols import Declaration, Role, Scope, declarations, declare, enumerated
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term


class InvalidRun(ValueError):
    """Raised for a run that cannot be executed. The message gives the reason."""


def scope_of(run: Run) -> Scope:
    """Return the finite scope of a run."""
    sizes = run.sizes
    return Scope(node=sizes.node, resource=sizes.resource, key=sizes.key, data=sizes.data)


def tables(run: Run, specification: Specification) -> tuple[dict[str, Table], dict[str, Table]]:
    """Return the tables of the rigid symbols and of the first state, by symbol name.

    Raises:
        InvalidRun: if a table is missing, unknown, or has the wrong shape.
    """
    symbols = declarations(specification.state_type)
    rigid = [entry for entry in symbols if entry.role is Role.RIGID]
    others = [entry for entry in symbols if entry.role is not Role.RIGID]
    return _validate_tables(run, run.rigid, rigid), _validate_tables(run, run.state, others)


def _validate_tables(
    run: Run, given: Mapping[str, Any], symbols: Iterable[Declaration]
) -> dict[str, Table]:
    declared = {entry.name: entry for entry in symbols}
    for name in sorted(declared.keys() ^ given.keys()):
        message = f"the table of {name!r} is {'missing' if name in declared else 'unexpected'}"
        raise InvalidRun(message)
    return {
        name: _validate_table(run, entry, entry.domain, given[name])
        for name, entry in declared.items()
    }


def _validate_table(run: Run, entry: Declaration, domain: tuple[str, ...], given: object) -> Table:
    if domain and isinstance(given, list) and len(given) == size(run, domain[0]):
        return tuple(_validate_table(run, entry, domain[1:], part) for part in given)
    if not domain and is_element(run, entry.range, given):
        return given
    message = f"the table of {entry.name!r} has the wrong shape"
    raise InvalidRun(message)


def is_element(run: Run, sort: str, given: object) -> bool:
    """Return whether a value is a valid element of a sort: a Boolean or an element number."""
    if sort == "bool":
        return isinstance(given, bool)
    return isinstance(given, int) and not isinstance(given, bool) and 0 <= given < size(run, sort)


def size(run: Run, sort: str) -> int:
    """Return the number of elements of a sort in the run's scope."""
    return int(enumerated(scope_of(run)).named(sort).num_constructors())


class Named(Protocol):
    """An action or a claim."""

    @property
    def name(self) -> str: ...  # noqa: D102 - the name


class Execution:
    """An executed run: its compiled system, its schedule and all its states."""

    def __init__(self, run: Run) -> None:
        """Execute a run.

        Raises:
            InvalidRun: if a table, an element or the first state is invalid, or a step is disabled.
        """
        if run.specification not in SPECIFICATIONS or run.reading not in READINGS:
            message = "unknown specification or reading"
            raise InvalidRun(message)
        specification = SPECIFICATIONS[run.specification]
        rigid, state = tables(run, specification)
        reading = READINGS[run.reading]
        self.run = run
        self.program = Program(specification, reading, scope_of(run), rigid, history=True)
        self.schedule = [self.instance(step) for step in run.steps]
        self.states = [self.program.concrete(**state)]
        self._check_first_state()
        for number, instance in enumerate(self.schedule, start=1):
            self.states.append(self._step(number, instance))

    def instance(self, step: RunStep | Stuck) -> Instance:
        """Validate a recorded step and return it as an action instance."""
        return step.action, self.elements(self.action(step.action).parameters, step.elements)

    def action(self, name: str) -> Action:
        """Return the named action of the run's reading."""
        specification = self.program.specification
        reading = self.program.reading
        return find_named(name, specification.actions_under(reading))

    def elements(
        self, parameters: tuple[tuple[str, str], ...], given: tuple[int, ...]
    ) -> tuple[int, ...]:
        """Return `given` after checking that it has one valid element for each parameter."""
        sorts = [sort for _, sort in parameters]
        pairs = zip(sorts, given, strict=False)
        if len(sorts) != len(given) or not all(is_element(self.run, *pair) for pair in pairs):
            message = f"{list(given)} are not elements of {sorts}"
            raise InvalidRun(message)
        return given

    def holds(self, formula: Term, state: Concrete) -> bool:
        """Return whether a closed formula holds in a state."""
        return self.program.predicate(formula)(state)

    def _check_first_state(self) -> None:
        """Raise unless the first state meets the axioms and the run's start condition."""
        specification = self.program.specification
        symbols = self.program.state
        claimed = specification.invariants_under(self.program.reading)
        initial = specification.initial(symbols)
        invariants = {invariant.name: invariant.formula(symbols) for invariant in claimed}
        conditions = initial if self.run.start == "initial" else invariants
        for name, formula in {**specification.axioms(symbols), **conditions}.items():
            if not self.holds(formula, self.states[0]):
                message = f"invalid first state: {name!r} does not hold"
                raise InvalidRun(message)

    def _step(self, number: int, instance: Instance) -> Concrete:
        state = self.program.step(self.states[-1], instance)
        if state is None:
            message = f"step {number}, {instance[0]}{instance[1]}, is not enabled"
            raise InvalidRun(message)
        return state


def find_named[NamedType: Named](name: str, entries: Iterable[NamedType]) -> NamedType:
    """Return the action or claim with the given name.

    Raises:
        InvalidRun: if there is none.
    """
    for entry in entries:
        if entry.name == name:
            return entry
    message = f"the specification has no {name!r} under this reading"
    raise InvalidRun(message)


def execution_fault(run: Run) -> str | None:
    """Return the reason why a run is not valid evidence, or None if it is valid."""
    try:
        execution = execute(run)
        return (
            None
            if _demonstrates(execution, run.shows)
            else "the run does not demonstrate its claim"
        )
    except InvalidRun as fault:
        return str(fault)


def execute(run: Run) -> Execution:
    """Execute a run, reusing a recent execution of the same steps.

    Raises:
        InvalidRun: if the run cannot be executed.
    """
    return _execute_cached(
        msgspec.json.encode(msgspec.structs.replace(run, shows=_PLACEHOLDER_CLAIM))
    )


_PLACEHOLDER_CLAIM = Happens(action="anything", step=0)
"""Replaces `shows` in the cache key, so a run that supports many claims executes once."""


@lru_cache(maxsize=4)
def _execute_cached(encoded: bytes) -> Execution:
    return Execution(msgspec.json.decode(encoded, type=Run))


def _demonstrates(execution: Execution, shown: RunClaim) -> bool:
    match shown:
        case Happens():
            return _executes_action(execution, shown)
        case Met():
            return _meets_invariant_premises(execution, shown)
        case Applies():
            return _meets_theorem_premises(execution, shown)
        case Breaks():
            return _violates_invariant(execution, shown)
        case Stuck():
            return execution.program.step(execution.states[-1], execution.instance(shown)) is None


def _executes_action(execution: Execution, shown: Happens) -> bool:
    return (
        0 < shown.step <= len(execution.schedule)
        and execution.schedule[shown.step - 1][0] == shown.action
    )


def _meets_invariant_premises(execution: Execution, shown: Met) -> bool:
    specification = execution.program.specification
    reading = execution.program.reading
    claim = find_named(shown.invariant, specification.invariants_under(reading))
    chosen = execution.elements(claim.variables, shown.elements)
    premises = z3.And(*claim.claim(execution.program.state).premises.values())
    met = execution.program.predicate(premises, *(name for name, _ in claim.variables))
    return shown.step < len(execution.states) and met(execution.states[shown.step], *chosen)


def _meets_theorem_premises(execution: Execution, shown: Applies) -> bool:
    program = execution.program
    specification = program.specification
    reading = program.reading
    theorems: tuple[ActionTheorem | StepTheorem, ...] = (
        *specification.theorems_under(reading),
        *specification.step_theorems_under(reading),
    )
    claim = find_named(shown.theorem, theorems)
    chosen = execution.elements(claim.variables, shown.elements)
    if not 0 < shown.step <= len(execution.schedule):
        return False
    action, arguments = execution.schedule[shown.step - 1]
    given = dict(zip(_parameters(execution, action), arguments, strict=True))
    if not _applies_to(claim, action):
        return False
    given |= zip((name for name, _ in claim.variables), chosen, strict=True)
    premises = claim.claim(program.state, program.next_state).witnessed
    met = program.step_predicate(premises, *given)
    return met(*execution.states[shown.step - 1 : shown.step + 1], *given.values())


def _parameters(execution: Execution, action: str) -> list[str]:
    return [name for name, _ in execution.action(action).parameters]


def _applies_to(claim: ActionTheorem | StepTheorem, action: str) -> bool:
    """Return whether a theorem applies to the named action."""
    if isinstance(claim, ActionTheorem):
        return claim.action.name == action
    return action not in {excluded.name for excluded in claim.except_for}


def _violates_invariant(execution: Execution, shown: Breaks) -> bool:
    claim = find_named(shown.invariant, execution.program.specification.invariants)
    if shown.without is None:
        return execution.run.start == "initial" and _violates_published_rule(execution, claim)
    if shown.without not in claim.claim(execution.program.state).premises:
        return False
    weakened = claim.formula(execution.program.state, without=shown.without)
    *before, last = execution.states
    starts_initially = execution.run.start == "initial"
    held = starts_initially or (bool(before) and execution.holds(weakened, before[-1]))
    return held and not execution.holds(weakened, last)


def _violates_published_rule(execution: Execution, claim: Invariant) -> bool:
    """Return whether the final state violates an invariant as stated for `mscs-page`."""
    specification = execution.program.specification
    sorts = execution.program.state.sorts
    page = declare(specification.state_type, sorts, MSCS_PAGE)
    return claim.when(MSCS_PAGE) and not execution.holds(claim.formula(page), execution.states[-1])
