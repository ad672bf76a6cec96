"""Decode a solver's model into a counterexample with readable names such as `N1`, `R1` and `K1`.

The solver is not trusted: only the pre-state and the action's arguments come from its model. The
post-state is computed by executing the compiled clauses.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

import z3

from clusckpt_proofs.proving.runs import record_run
from clusckpt_proofs.recheck.records import Breaks, Run
from clusckpt_spec.system.clause import Action, Invariant
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table, element_number
from clusckpt_spec.system.symbols import STATUS, Declaration, Role, Symbols, declarations
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, elements

_PREFIXES = {"node": "N", "resource": "R", "key": "K"}
_STATUS_NAMES: tuple[str, ...] = tuple(
    STATUS.constructor(index).name().replace("_", " ") for index in range(STATUS.num_constructors())
)


def element_name(sort: str, number: Table, rigid: Mapping[str, Table]) -> str:
    """Return the display name of an element, given its number in its sort."""
    if sort == "bool":
        return "true" if number else "false"
    if sort == "status":
        return _STATUS_NAMES[number]
    if sort == "data":
        constants = {rigid[name]: name for name in ("absent", "empty") if name in rigid}
        return constants.get(number, f"D{number}")
    return f"{_PREFIXES[sort]}{number + 1}"


def argument_names(program: Program, instance: Instance) -> dict[str, str]:
    """Return the display name of each argument of an action, by parameter."""
    name, arguments = instance
    action = next(entry for entry in program.specification.actions if entry.name == name)
    return {
        parameter: element_name(sort, number, program.rigid)
        for (parameter, sort), number in zip(action.parameters, arguments, strict=True)
    }


def instance_name(program: Program, instance: Instance) -> str:
    """Format an action with its arguments, such as `move(R1, N2)`."""
    return f"{instance[0]}({', '.join(argument_names(program, instance).values())})"


def differences(program: Program, before: Concrete, after: Concrete) -> Iterator[str]:
    """Yield one line `symbol(elements): old -> new` for each changed table entry."""
    for entry, old, new in zip(program.symbols, before, after, strict=True):
        yield from _differences(program, entry, (), old, new)


def _differences(
    program: Program, entry: Declaration, indices: tuple[int, ...], old: Table, new: Table
) -> Iterator[str]:
    if old == new:
        return
    if len(indices) < len(entry.domain):
        for number, (old_part, new_part) in enumerate(zip(old, new, strict=True)):
            yield from _differences(program, entry, (*indices, number), old_part, new_part)
        return
    elements = ", ".join(
        element_name(sort, number, program.rigid)
        for sort, number in zip(entry.domain, indices, strict=True)
    )
    was, now = (element_name(entry.range, value, program.rigid) for value in (old, new))
    yield f"{entry.name}({elements}): {was} -> {now}"


@dataclass(frozen=True)
class Counterexample:
    """A pre-state, an action instance and a post-state.

    If `instance` is None, the counterexample is an initial state. `satisfied` holds the terms that
    the solver's model satisfies.
    """

    program: Program
    before: Concrete
    instance: Instance | None
    after: Concrete
    satisfied: tuple[Term, ...] = ()

    def violates(self, invariant: Invariant, premise: str) -> bool:
        """Return whether the invariant without `premise` holds before the step but not after it."""
        weakened = invariant.formula(self.program.state, without=premise)
        holds = self.program.predicate(weakened)
        return not holds(self.after) and (self.instance is None or holds(self.before))

    @property
    def description(self) -> tuple[str, ...]:
        """The lines that describe the action and its changes."""
        if self.instance is None:
            return ("counterexample: an initial state",)
        changes = differences(self.program, self.before, self.after)
        return (f"counterexample: {instance_name(self.program, self.instance)}", *changes)

    def run(self, invariant: Invariant, premise: str) -> Run:
        """Return the step as a recorded run that violates the invariant without `premise`."""
        return record_run(
            self.program,
            self.before,
            () if self.instance is None else (self.instance,),
            Breaks(invariant=invariant.name, without=premise),
            start="initial" if self.instance is None else "promised",
        )


def decode(system: TransitionSystem, action: Action | None, model: z3.ModelRef) -> Counterexample:
    """Return the counterexample that a solver's model describes.

    Raises:
        ValueError: if the compiled clauses do not allow the step that the solver found.
    """
    scope = system.sorts.scope
    if scope is None:
        message = "only a system over enumerated sorts can be decoded"
        raise ValueError(message)
    tables = _tables(system.before, model)
    rigid = {
        entry.name
        for entry in declarations(system.specification.state_type)
        if entry.role is Role.RIGID
    }
    program = Program(
        system.specification,
        system.reading,
        scope,
        {name: table for name, table in tables.items() if name in rigid},
        history=True,
    )
    before = program.concrete(**tables)
    if action is None:
        return Counterexample(program, before, None, before)
    arguments = tuple(_evaluate(model, constant) for constant in action.arguments(system.sorts))
    after = program.step(before, (action.name, arguments))
    if after is None:
        message = f"the solver's step {action.name}{arguments} is not enabled when executed"
        raise ValueError(message)
    return Counterexample(program, before, (action.name, arguments), after)


def _tables(state: Symbols, model: z3.ModelRef) -> Mapping[str, Table]:
    return {entry.name: _table(state, entry, model, ()) for entry in declarations(type(state))}


def _table(
    state: Symbols, entry: Declaration, model: z3.ModelRef, chosen: tuple[Term, ...]
) -> Table:
    if len(chosen) == len(entry.domain):
        return _evaluate(model, getattr(state, entry.name)(*chosen))
    sort = state.sorts.named(entry.domain[len(chosen)])
    return tuple(_table(state, entry, model, (*chosen, element)) for element in elements(sort))


def _evaluate(model: z3.ModelRef, term: Term) -> Table:
    value = model.eval(term, model_completion=True)
    return z3.is_true(value) if z3.is_bool(value) else element_number(value)
