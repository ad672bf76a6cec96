"""Disagreement: does the reference model notice a mutant, on every state of the small carriers?

What `agreement.compare` finds of a mutated clause, without exploring anything anew: the model does
not change, so what it does on a carrier is worked out once. A mutant disagrees if it does otherwise
where the model does the action, or if it comes to a state that no event of the model leads to.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property, lru_cache

from clusckpt_proofs.agreement import CARRIERS, Carrier, Reached, reached
from clusckpt_proofs.mutation.clause import FREE, Clause, straight
from clusckpt_proofs.mutation.conditions import Condition
from clusckpt_proofs.mutation.evaluation import Reader, Value
from clusckpt_proofs.mutation.finite import Case, places, rows, sizes
from clusckpt_proofs.mutation.harness import same
from clusckpt_proofs.mutation.interpretation import Interpretation
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.compiler import Concrete, Instance, Table
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Declaration, Role, declarations, unbounded
from clusckpt_spec.system.system import TransitionSystem

_HISTORY = {one.name for one in declarations(State) if one.role is Role.HISTORY}

_reached = lru_cache(maxsize=None)(reached)


@dataclass(frozen=True)
class Ground:
    """An action on a carrier: every state that is reached there, with every choice of elements."""

    carrier: Carrier
    clause: Clause

    def disagrees(self, mutant: Clause) -> bool:
        """Whether model and system would not agree on this carrier if the mutant were the clause.

        The carrier knows no history, so a mutant that reads one is not judged.
        """
        original = self._rows
        world = original.mutated(mutant)
        try:
            allowed = self._row(world.formula(mutant.guard))
            refused = self._row(original.formula(self.clause.guard)) & ~allowed
            otherwise = self._row(self._otherwise(original, world)) & allowed
        except KeyError:
            return False
        more = allowed & ~self._row(original.formula(self.clause.guard))
        is_free = any(name.endswith(FREE) for name in mutant.final.values())
        if self._done & (refused | (0 if is_free else otherwise)):
            return True
        if self.carrier.only_forward or self.clause.action.name in self.carrier.missing_actions:
            return False
        return any(
            self._after(world, at) not in self._reached.successors[self._steps[at][0]]
            for at in _numbers(more | otherwise)
        )

    @cached_property
    def _reached(self) -> Reached:
        return _reached(self.carrier)

    @cached_property
    def _steps(self) -> list[tuple[Concrete, Instance]]:
        name = self.clause.action.name
        instances = [one for one in self.carrier.program.instances if one[0] == name]
        return [(state, one) for state in self._reached.successors for one in instances]

    @cached_property
    def _done(self) -> int:
        """The row of the steps that the model does, and gives this name."""
        done = self._reached.done
        return sum(1 << at for at, one in enumerate(self._steps) if one in done)

    @cached_property
    def _rows(self) -> Interpretation:
        program = self.carrier.program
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

    def _otherwise(self, original: Interpretation, world: Interpretation) -> Condition:
        """Where the state after the mutant is another one, as far as the model has it."""
        return world.logic.some(
            world.logic.no(same(original, world, entry.name + "_next", _sort(entry), place))
            for entry in self.carrier.program.symbols
            if entry.name + "_next" in world.changed
            for place in places(entry.domain, self.carrier.program.scope)
        )

    def _after(self, world: Interpretation, at: int) -> Concrete:
        """The state that a mutant comes to in one of the steps."""
        return tuple(self._table(world, entry, at) for entry in self.carrier.program.symbols)

    def _table(
        self, world: Interpretation, entry: Declaration, at: int, chosen: tuple[int, ...] = ()
    ) -> Table:
        if len(chosen) == len(entry.domain):
            return _in_case(
                world.cell(entry.name + "_next", _sort(entry), chosen), _sort(entry), at
            )
        size = world.sizes[entry.domain[len(chosen)].capitalize()]
        return tuple(self._table(world, entry, at, (*chosen, one)) for one in range(size))


@dataclass(frozen=True)
class Grounds:
    """Every carrier on which the clause of an action is what it is under the mutated reading."""

    clause: Clause

    def disagreement(self, mutant: Clause) -> str | None:
        """The name of a carrier on which the model notices the mutant; None if there is none."""
        if not self._is_seen(mutant):
            return None
        found = (one.carrier.name for one in self._grounds if one.disagrees(mutant))
        return next(found, None)

    def _is_seen(self, mutant: Clause) -> bool:
        """Whether the mutant is another clause as far as the model knows: it knows no history."""
        pairs = zip(self.clause.definitions, mutant.definitions, strict=True)
        changed = {old.name for old, new in pairs if old is not new}
        return mutant.guard is not self.clause.guard or any(
            name != self.clause.final[symbol] or not changed.isdisjoint(mutant.needed(name))
            for symbol, name in mutant.final.items()
            if symbol not in _HISTORY
        )

    @cached_property
    def _grounds(self) -> tuple[Ground, ...]:
        action, said = self.clause.action, self.clause.text
        if action not in CHECKPOINTS.actions:
            return ()
        same_there = {}
        for reading in {one.reading.name: one.reading for one in CARRIERS}.values():
            system = TransitionSystem(CHECKPOINTS, reading, unbounded())
            exists = action.when(reading)
            same_there[reading.name] = exists and straight(system, action).text == said
        chosen = (one for one in CARRIERS if same_there[one.reading.name])
        return tuple(Ground(one, self.clause) for one in chosen)


def _sort(entry: Declaration) -> str:
    return entry.range.capitalize()


def _numbers(row: int) -> Iterator[int]:
    """The numbers of the bits that are set."""
    return (at for at, bit in enumerate(reversed(f"{row:b}")) if bit == "1")


def _in_case(value: Value, sort: str, at: int) -> Table:
    """What a value is in one case."""
    if sort != "Bool":
        if not isinstance(value, tuple):
            return value
        return next(number for number, one in enumerate(value) if _in_case(one, "Bool", at))
    return value if isinstance(value, bool) else bool(value >> at & 1)
