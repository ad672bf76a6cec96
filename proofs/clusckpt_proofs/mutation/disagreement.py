"""Detect mutants by comparing them with the reference model in the agreement scopes.

This does the check of `agreement.compare` without a new search for each mutant: the model does not
change, so its state graph is computed once for each scope. A mutant disagrees if it disables or
changes a step of the model, or allows a step that the model does not take.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property, lru_cache
from itertools import product

from clusckpt_proofs.agreement import ALL_SCOPES, FiniteScope, Reached, Step, reached
from clusckpt_proofs.finite.clause import Clause, straight_line
from clusckpt_proofs.finite.conditions import Condition
from clusckpt_proofs.finite.evaluation import Reader, Value
from clusckpt_proofs.finite.instance import Case, argument_tuples, rows, sizes
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_proofs.mutation.harness import same_entry
from clusckpt_spec.system.compiler import Concrete, Table
from clusckpt_spec.system.symbols import Declaration, Role, declarations, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem

_reached = lru_cache(maxsize=None)(reached)


@dataclass(frozen=True)
class ScopeCheck:
    """One action in one scope: every reachable state with every choice of arguments."""

    scope: FiniteScope
    clause: Clause

    def disagrees(self, mutant: Clause) -> bool:
        """Return whether the mutant makes the system disagree with the model in this scope.

        The scope has no history variables, so a mutant that reads one never disagrees.
        """
        original = self._rows
        world = original.mutated(mutant)
        try:
            allowed = self._row(world.formula(mutant.guard))
            refused = self._row(original.formula(self.clause.guard)) & ~allowed
            changed = self._row(self._post_state_differs(original, world)) & allowed
        except KeyError:
            return False
        newly_enabled = allowed & ~self._row(original.formula(self.clause.guard))
        if self._done & refused or any(
            self._after(world, index) != self._after(original, index)
            for index in _set_bits(self._last & changed)
        ):
            return True
        if self.scope.only_forward or self.clause.action.name in self.scope.missing_actions:
            return False
        return any(
            not self._reached.allows(*self._steps[index], self._after(world, index))
            for index in _set_bits(newly_enabled | changed)
            if self._steps[index][0] in self._reached.successors
        )

    @cached_property
    def _reached(self) -> Reached:
        return _reached(self.scope)

    @cached_property
    def _steps(self) -> list[Step]:
        name = self.clause.action.name
        instances = [instance for instance in self.scope.program.instances if instance[0] == name]
        reachable = self._reached.successors
        within_events = (step for step in self._reached.done if step[0] not in reachable)
        return [
            *product(reachable, instances),
            *sorted(step for step in within_events if step[1][0] == name),
        ]

    @cached_property
    def _done(self) -> int:
        """The bit row of the steps that the model executes as this action."""
        return self._row_of(self._reached.done)

    @cached_property
    def _last(self) -> int:
        """The bit row of the steps whose post-state is compared with the model."""
        return self._row_of(self._reached.last)

    def _row_of(self, steps: set[Step]) -> int:
        return sum(1 << index for index, step in enumerate(self._steps) if step in steps)

    @cached_property
    def _rows(self) -> Interpretation:
        program = self.scope.program
        symbols = [entry.name for entry in program.symbols]
        parameters = [name for name, _ in self.clause.action.parameters]
        cases = [
            Case(
                {**program.rigid, **dict(zip(symbols, state, strict=True))},
                dict(zip(parameters, elements, strict=True)),
                program.scope,
            )
            for state, (_, elements) in self._steps
        ]
        return rows(cases, sizes(program.scope), Reader()).mutated(self.clause)

    def _row(self, condition: Condition) -> int:
        if isinstance(condition, bool):
            return (1 << len(self._steps)) - 1 if condition else 0
        return int(condition)

    def _post_state_differs(self, original: Interpretation, world: Interpretation) -> Condition:
        """Return the cases in which the post-state differs, ignoring history variables."""
        return world.logic.some(
            world.logic.no(same_entry(original, world, entry.name + "_next", _sort(entry), place))
            for entry in self.scope.program.symbols
            if entry.name + "_next" in world.changed
            for place in argument_tuples(entry.domain, self.scope.program.scope)
        )

    def _after(self, world: Interpretation, index: int) -> Concrete:
        """Return the post-state in one case."""
        after = tuple(self._table(world, entry, index) for entry in self.scope.program.symbols)
        return self._reached.abstraction.canonical(after)

    def _table(
        self, world: Interpretation, entry: Declaration, index: int, chosen: tuple[int, ...] = ()
    ) -> Table:
        if len(chosen) == len(entry.domain):
            return _in_case(
                world.cell(entry.name + "_next", _sort(entry), chosen), _sort(entry), index
            )
        size = world.sizes[entry.domain[len(chosen)].capitalize()]
        return tuple(
            self._table(world, entry, index, (*chosen, element)) for element in range(size)
        )


@dataclass(frozen=True)
class AgreementCheck:
    """The scopes whose reading has the same clause for the action as the mutated reading."""

    specification: Specification
    clause: Clause

    def disagreement(self, mutant: Clause) -> str | None:
        """Return the name of a scope in which the model disagrees with the mutant, or None."""
        if not self._is_observable(mutant):
            return None
        names = (check.scope.name for check in self._checks if check.disagrees(mutant))
        return next(names, None)

    def _is_observable(self, mutant: Clause) -> bool:
        """Return whether the mutant changes the guard or anything but history variables."""
        pairs = zip(self.clause.definitions, mutant.definitions, strict=True)
        changed = {old.name for old, new in pairs if old is not new}
        symbols = declarations(self.specification.state_type)
        history = {entry.name for entry in symbols if entry.role is Role.HISTORY}
        return mutant.guard is not self.clause.guard or any(
            name != self.clause.final[symbol] or not changed.isdisjoint(mutant.needed(name))
            for symbol, name in mutant.final.items()
            if symbol not in history
        )

    @cached_property
    def _checks(self) -> tuple[ScopeCheck, ...]:
        action = self.clause.action
        text = self.clause.text
        scopes = [scope for scope in ALL_SCOPES if scope.specification is self.specification]
        has_same_clause = {}
        for reading in {scope.reading.name: scope.reading for scope in scopes}.values():
            system = TransitionSystem(self.specification, reading, unbounded())
            exists = action.when(reading)
            has_same_clause[reading.name] = exists and straight_line(system, action).text == text
        chosen = (scope for scope in scopes if has_same_clause[scope.reading.name])
        return tuple(ScopeCheck(scope, self.clause) for scope in chosen)


def _sort(entry: Declaration) -> str:
    return entry.range.capitalize()


def _set_bits(row: int) -> Iterator[int]:
    """Yield the indices of the bits that are set."""
    return (index for index, bit in enumerate(reversed(f"{row:b}")) if bit == "1")


def _in_case(value: Value, sort: str, index: int) -> Table:
    """Return the concrete value in one case."""
    if sort != "Bool":
        if not isinstance(value, tuple):
            return value
        return next(
            number for number, condition in enumerate(value) if _in_case(condition, "Bool", index)
        )
    return value if isinstance(value, bool) else bool(value >> index & 1)
