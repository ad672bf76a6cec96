"""The test harness for the mutants of one action under one reading."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property

import z3

from clusckpt_proofs.finite.clause import Clause, straight_line
from clusckpt_proofs.finite.conditions import Condition
from clusckpt_proofs.finite.instance import (
    Case,
    Example,
    FiniteInstance,
    argument_tuples,
    representatives,
    rows,
    sizes,
)
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_spec.system.clause import Action, ActionTheorem, StepTheorem
from clusckpt_spec.system.events import in_step_of
from clusckpt_spec.system.symbols import bound, mutable_symbols
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

_REBUILD_AFTER_CASES = 6
"""The number of new cases after which the bit rows are rebuilt."""


def claims(system: TransitionSystem, action: Action) -> dict[str, Term]:
    """Return the post-state invariants and the theorems that apply to an action, by name."""
    specification, after = system.specification, system.after
    invariants = specification.invariants_under(system.reading)
    formulas = {entry.name: entry.formula(after) for entry in invariants}
    about: list[ActionTheorem | StepTheorem] = [
        entry
        for entry in specification.theorems_under(system.reading)
        if entry.action.name == action.name
    ]
    about += [
        entry
        for entry in specification.step_theorems_under(system.reading)
        if action in specification.actions_for(entry, system.reading)
    ]
    for entry in about:
        if isinstance(entry, StepTheorem):
            formula = in_step_of(action, system.before, entry.goal(system.before, after))
        else:
            formula = entry.claim(system.before, after).formula()
        elements = [bound(system.before, sort, name)[0] for name, sort in entry.variables]
        formulas[entry.name] = z3.ForAll(elements, formula) if elements else formula
    return formulas


@dataclass
class Harness:
    """An action in a finite scope, with its claims and the cases known so far.

    `witness_runs` holds the executions of the action in each reading's witness run.
    """

    instance: FiniteInstance
    action: Action
    witness_runs: Mapping[str, tuple[Case, ...]] = field(default_factory=dict)
    found: list[Case] = field(default_factory=list)
    _fresh: int = 0

    @cached_property
    def clause(self) -> Clause:
        """The clause of the action."""
        return straight_line(self.instance.system, self.action)

    @cached_property
    def claims(self) -> Mapping[str, Term]:
        """The claims that are proved about the action."""
        return claims(self.instance.system, self.action)

    @cached_property
    def terms(self) -> Interpretation:
        """The action over all states that satisfy the invariants, for the solver."""
        return self.instance.terms.mutated(self.clause, representatives(self.action))

    @cached_property
    def rows(self) -> Interpretation:
        """The action over the known cases. The newest cases may not be included yet."""
        widest = max((case.scope for case in self.cases), key=lambda scope: scope.data)
        reader = self.instance.terms.reader
        return rows(self.cases, sizes(widest), reader).mutated(self.clause)

    @property
    def cases(self) -> tuple[Case, ...]:
        """The known cases, starting with those of the witness runs in order."""
        return (
            *(case for witness_run in self.witness_runs.values() for case in witness_run),
            *self.found,
        )

    def example(self, wanted: Mapping[str, Condition]) -> Example | None:
        """Find a case in which one of the conditions holds, and remember it.

        Raises:
            TimeoutError: if the solver gives up.
        """
        example = self.instance.example(wanted, self.action, representatives(self.action))
        if example is not None:
            self.found.append(example.case)
            self._fresh += 1
            if self._fresh >= min(_REBUILD_AFTER_CASES, len(self.found)):
                self._fresh = 0
                self.__dict__.pop("rows", None)
        return example

    def broken(self, base: Interpretation, mutant: Clause) -> dict[str, Condition]:
        """Return, for each claim that the mutant may violate, the condition under which it does."""
        world = base.mutated(mutant)
        guard = world.formula(mutant.guard)
        failures = {}
        for name, term in self.claims.items():
            untouched = world.changed.isdisjoint(world.reader.read(term).names)
            if untouched and mutant.guard is self.clause.guard:
                continue
            failed = world.logic.every((guard, world.logic.no(world.formula(term))))
            if failed is not False:
                failures[name] = failed
        return failures

    def differs(self, base: Interpretation, mutant: Clause) -> Condition:
        """Return the condition under which the mutant's guard or effect differs."""
        world, logic = base.mutated(mutant), base.logic
        guard, mutated = base.formula(self.clause.guard), world.formula(mutant.guard)
        effect_differs = logic.some(
            logic.no(same_entry(base, world, *cell))
            for cell in self._post_state_cells()
            if cell[0] in world.changed
        )
        return logic.some(
            (logic.no(logic.same(guard, mutated)), logic.every((guard, effect_differs)))
        )

    def known_broken(self, mutant: Clause) -> tuple[str, ...]:
        """Return the claims that the mutant violates in some known case."""
        return tuple(self.broken(self.rows, mutant)) if self.cases else ()

    def known_differences(self, mutant: Clause) -> list[int]:
        """Return the indices of the known cases in which the mutant differs from the original."""
        if not self.cases:
            return []
        return self._case_indices(self.differs(self.rows, mutant))

    def _case_indices(self, condition: Condition) -> list[int]:
        """Return the indices of the known cases in which a condition holds."""
        return [
            index
            for index in range(len(self.cases))
            if condition is True or (condition is not False and condition >> index & 1)
        ]

    def disabled_witness_steps(self, mutant: Clause) -> dict[str, int]:
        """Return, by reading, the first execution in the witness run that the mutant disables.

        Only guards are checked. A changed post-state is not followed into later steps.
        """
        if not self.cases or mutant.guard is self.clause.guard:
            return {}
        world = self.rows.mutated(mutant)
        differing = self._case_indices(world.logic.no(world.formula(mutant.guard)))
        first_disabled = {}
        start = 0
        for reading, witness_run in self.witness_runs.items():
            moments = [
                index - start for index in differing if start <= index < start + len(witness_run)
            ]
            if moments:
                first_disabled[reading] = moments[0]
            start += len(witness_run)
        return first_disabled

    def _post_state_cells(self) -> Iterator[tuple[str, str, tuple[int, ...]]]:
        for entry in mutable_symbols(self.instance.system.specification.state_type):
            for place in argument_tuples(entry.domain, self.instance.scope):
                yield entry.name + "_next", entry.range.capitalize(), place


def same_entry(
    first: Interpretation, second: Interpretation, name: str, sort: str, place: tuple[int, ...]
) -> Condition:
    """Return the condition that two interpretations agree on one table entry."""
    compared = first.logic.same if sort == "Bool" else first.logic.equal
    return compared(first.cell(name, sort, place), second.cell(name, sort, place))
