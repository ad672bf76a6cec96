"""A transition system: axioms, initial states, actions and invariants, under one reading."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.symbols import Sorts, Symbols, declare
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class Specification:
    """The parts of a transition system, independent of reading and sorts."""

    name: str
    state_type: type[Symbols]
    axioms: Callable[[Any], Mapping[str, Term]]
    initial: Callable[[Any], Mapping[str, Term]]
    actions: tuple[Action, ...]
    invariants: tuple[Invariant, ...]
    theorems: tuple[ActionTheorem, ...] = ()
    step_theorems: tuple[StepTheorem, ...] = ()

    def actions_under(self, reading: Reading) -> tuple[Action, ...]:
        """The actions that exist under a reading."""
        return tuple(action for action in self.actions if action.when(reading))

    def invariants_under(self, reading: Reading) -> tuple[Invariant, ...]:
        """The invariants claimed under a reading. Their conjunction is inductive."""
        return tuple(entry for entry in self.invariants if entry.when(reading))

    def theorems_under(self, reading: Reading) -> tuple[ActionTheorem, ...]:
        """The single-action theorems claimed under a reading."""
        return tuple(entry for entry in self.theorems if entry.when(reading))

    def step_theorems_under(self, reading: Reading) -> tuple[StepTheorem, ...]:
        """The step theorems claimed under a reading."""
        return tuple(entry for entry in self.step_theorems if entry.when(reading))

    def actions_for(self, theorem: StepTheorem, reading: Reading) -> tuple[Action, ...]:
        """The actions that a step theorem applies to under a reading."""
        actions = self.actions_under(reading)
        return tuple(action for action in actions if action not in theorem.except_for)


@dataclass(frozen=True)
class TransitionSystem:
    """A specification under one reading, over uninterpreted or enumerated sorts."""

    specification: Specification
    reading: Reading
    sorts: Sorts

    @cached_property
    def before(self) -> Symbols:
        """The pre-state symbols, also used for single-state formulas."""
        return declare(self.specification.state_type, self.sorts, self.reading)

    @cached_property
    def after(self) -> Symbols:
        """The post-state symbols."""
        return declare(self.specification.state_type, self.sorts, self.reading, "_next")

    @cached_property
    def axioms(self) -> Mapping[str, Term]:
        """The axioms, by name."""
        return self.specification.axioms(self.before)

    @cached_property
    def initial(self) -> Term:
        """The initial condition, over `before`."""
        return z3.And(*self.specification.initial(self.before).values())

    @cached_property
    def invariant(self) -> Term:
        """The conjunction of all invariants, over `before`."""
        invariants = self.specification.invariants_under(self.reading)
        return z3.And(*(entry.formula(self.before) for entry in invariants))

    @cached_property
    def invariants_after(self) -> Mapping[str, Term]:
        """Each invariant over `after`, by name."""
        invariants = self.specification.invariants_under(self.reading)
        return {entry.name: entry.formula(self.after) for entry in invariants}

    @cached_property
    def relations(self) -> Mapping[str, Term]:
        """The transition relation of each action, over `before` and `after`."""
        actions = self.specification.actions_under(self.reading)
        return {action.name: action.relation(self.before, self.after) for action in actions}
