"""The test harness for the mutants of one action under one reading."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property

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
from clusckpt_proofs.mutation.obligations import step_claims
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import mutable_symbols
from clusckpt_spec.system.terms import Term

_REBUILD_AFTER_CASES = 6
"""The number of new cases after which the bit rows are rebuilt."""


@dataclass
class Harness:
    """An action in a finite scope, with its claims and the cases known so far.

    `cases` starts with the executions of the action in the witness run.
    """

    instance: FiniteInstance
    action: Action
    cases: list[Case] = field(default_factory=list)
    _found: int = 0
    _fresh: int = 0

    @cached_property
    def clause(self) -> Clause:
        """The clause of the action."""
        return straight_line(self.instance.system, self.action)

    @cached_property
    def claims(self) -> Mapping[str, Term]:
        """The claims that are proved about a step of the action, by invariant or theorem."""
        claims = step_claims(self.instance.system, self.action)
        suffix = f"/{self.action.name}"
        return {name.split("/", 3)[3].removesuffix(suffix): term for name, term in claims.items()}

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

    def example(self, wanted: Mapping[str, Condition]) -> Example | None:
        """Find a case in which one of the conditions holds, and remember it.

        Raises:
            TimeoutError: if the solver gives up.
        """
        example = self.instance.example(wanted, self.action, representatives(self.action))
        if example is not None:
            self.cases.append(example.case)
            self._found += 1
            self._fresh += 1
            if self._fresh >= min(_REBUILD_AFTER_CASES, self._found):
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
        world = base.mutated(mutant)
        logic = base.logic
        guard = base.formula(self.clause.guard)
        mutated = world.formula(mutant.guard)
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
