"""The states of a finite scope that satisfy the invariants, as a formula or as a list of cases.

The formula is propositional. An element is encoded with one variable for each element except the
first, and the last true variable wins, so every assignment is valid without side constraints.

The cases of an action are its executions in the witness run, plus every counterexample that the
solver has found for its mutants. Most mutants fail in a case that is already known.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import product

import z3

from clusckpt_proofs.finite.clause import FREE
from clusckpt_proofs.finite.conditions import BitAlgebra, Condition, Logic, TermAlgebra
from clusckpt_proofs.finite.evaluation import Reader, Value
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.compiler import Table
from clusckpt_spec.system.symbols import STATUS, Scope, declarations
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class Case:
    """A state that satisfies the invariants, as a table per symbol, and the action's arguments."""

    tables: Mapping[str, Table]
    arguments: Mapping[str, int]
    scope: Scope

    def value(self, name: str, arguments: tuple[int, ...]) -> Table:
        """Return the value of a parameter, or of a symbol for the given arguments."""
        if name in self.arguments:
            return self.arguments[name]
        table = self.tables[name]
        for argument in arguments:
            table = table[argument]
        return table


def rows(cases: Sequence[Case], sizes: Mapping[str, int], reader: Reader) -> Interpretation:
    """Return the interpretation in which bit `i` of each condition describes case `i`.

    Terms that `reader` has already converted are reused.
    """
    logic = Logic(BitAlgebra((1 << len(cases)) - 1))

    def leaf(name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        if name.endswith(FREE):
            return other(leaf(name.removesuffix(FREE), sort, arguments), sort)
        values = [case.value(name, arguments) for case in cases]
        if sort == "Bool":
            return logic.some((row(values, wanted=True),))
        return tuple(row(values, wanted=element) for element in range(sizes[sort]))

    def row(values: Sequence[Table], *, wanted: Table) -> Value:
        bits = int("".join("1" if value == wanted else "0" for value in reversed(values)), 2)
        return logic.algebra.disjunction([bits, 0])

    def other(value: Value, sort: str) -> Value:
        # Give an unconstrained symbol a value that differs from its old one.
        return logic.no(value) if sort == "Bool" else (*value[1:], value[0])

    return Interpretation(logic, sizes, leaf, reader=reader)


CONSTANTS = {"absent": 0, "empty": 1}
"""The element numbers of the constants, fixed without loss of generality."""


def sizes(scope: Scope) -> dict[str, int]:
    """Return the number of elements in each sort, by sort name."""
    return {
        "Node": scope.node,
        "Resource": scope.resource,
        "Key": scope.key,
        "Data": scope.data,
        "Status": STATUS.num_constructors(),
    }


@dataclass(frozen=True)
class Example:
    """A case that the solver found, and the names of the requested conditions that hold in it."""

    case: Case
    holding: tuple[str, ...]


@dataclass
class FiniteInstance:
    """The states of a system in one scope that satisfy its axioms and invariants."""

    system: TransitionSystem
    scope: Scope
    timeout_milliseconds: int = 20_000
    _bits: dict[tuple[str, tuple[int, ...], int], Term] = field(default_factory=dict)

    @cached_property
    def terms(self) -> Interpretation:
        """The interpretation of the pre-state as solver variables."""
        return Interpretation(Logic(TermAlgebra()), sizes(self.scope), self._leaf)

    @cached_property
    def solver(self) -> z3.Solver:
        """A solver that asserts the axioms and invariants of the pre-state."""
        solver = z3.SimpleSolver()
        solver.set("timeout", self.timeout_milliseconds)
        invariants = self.system.specification.invariants_under(self.system.reading)
        assumptions = [*self.system.axioms.values()]
        assumptions += [entry.formula(self.system.before) for entry in invariants]
        for term in assumptions:
            solver.add(self.terms.formula(term))
        return solver

    def example(
        self, wanted: Mapping[str, Condition], action: Action, fixed: Mapping[str, int]
    ) -> Example | None:
        """Return a state and arguments in which some `wanted` condition holds, or None.

        Raises:
            TimeoutError: if the solver gives up.
        """
        some = self.terms.logic.some(wanted.values())
        if some is False:
            return None
        model = self._model_of(some)
        if model is None:
            return None
        holding = tuple(name for name, condition in wanted.items() if _holds(model, condition))
        return Example(self._decode(model, action, fixed), holding)

    def _model_of(self, condition: Condition) -> z3.ModelRef | None:
        """Return a model of the assumptions and a condition, or None if there is none."""
        # A solver that gave up must not be used again (see `check_interruptibly`), so it
        # returns to the cache only after an answer.
        solver = self.solver
        del self.solver
        solver.push()
        solver.add(condition)
        answer = solver.check()
        if answer == z3.unknown:
            raise TimeoutError(solver.reason_unknown())
        model = solver.model() if answer == z3.sat else None
        solver.pop()
        self.solver = solver
        return model

    def _leaf(self, name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        if name in CONSTANTS:
            return CONSTANTS[name]
        if sort == "Bool":
            return self._bit(name, arguments, 0)
        return self._chain(name, arguments, sizes(self.scope)[sort])

    def _chain(self, name: str, arguments: tuple[int, ...], size: int) -> tuple[Condition, ...]:
        logic = self.terms.logic
        passed: list[Term] = []
        conditions: list[Condition] = []
        for element in range(size - 1, 0, -1):
            bit = self._bit(name, arguments, element)
            conditions.append(logic.every((*passed, bit)))
            passed.append(z3.Not(bit))
        return (logic.every(passed), *reversed(conditions))

    def _bit(self, name: str, arguments: tuple[int, ...], element: int) -> Term:
        key = name, arguments, element
        if key not in self._bits:
            self._bits[key] = z3.Bool(f"{name}{arguments}{element}")
        return self._bits[key]

    def _decode(self, model: z3.ModelRef, action: Action, fixed: Mapping[str, int]) -> Case:
        def number(name: str, sort: str, arguments: tuple[int, ...]) -> Table:
            if name in CONSTANTS or name in fixed:
                return {**CONSTANTS, **fixed}[name]
            if sort == "bool":
                return self._is_set(model, name, arguments, 0)
            chain = range(sizes(self.scope)[sort.capitalize()] - 1, 0, -1)
            return next(
                (element for element in chain if self._is_set(model, name, arguments, element)), 0
            )

        tables = {
            entry.name: self._table(entry.name, entry.range, entry.domain, number)
            for entry in declarations(self.system.specification.state_type)
        }
        arguments = {name: number(name, sort, ()) for name, sort in action.parameters}
        return Case(tables, arguments, self.scope)

    def _is_set(
        self, model: z3.ModelRef, name: str, arguments: tuple[int, ...], element: int
    ) -> bool:
        bit = self._bits.get((name, arguments, element))
        return bit is not None and _holds(model, bit)

    def _table(
        self,
        name: str,
        sort: str,
        domain: tuple[str, ...],
        number: Callable[[str, str, tuple[int, ...]], Table],
        chosen: tuple[int, ...] = (),
    ) -> Table:
        if len(chosen) == len(domain):
            return number(name, sort, chosen)
        size = sizes(self.scope)[domain[len(chosen)].capitalize()]
        return tuple(
            self._table(name, sort, domain, number, (*chosen, element)) for element in range(size)
        )


def _holds(model: z3.ModelRef, condition: Condition) -> bool:
    if isinstance(condition, bool):
        return condition
    return bool(z3.is_true(model.eval(condition, model_completion=True)))


def representatives(action: Action) -> dict[str, int]:
    """Fix the first parameter of each sort to element 0, which symmetry allows.

    Data parameters are not fixed, because two data values are constants.

    >>> from clusckpt_spec.system.actions.registry import write
    >>> representatives(write)
    {'node': 0, 'key': 0}
    """
    chosen: dict[str, int] = {}
    sorts: set[str] = set()
    for name, sort in action.parameters:
        if sort not in sorts and sort != "data":
            chosen[name] = 0
        sorts.add(sort)
    return chosen


def argument_tuples(domain: tuple[str, ...], scope: Scope) -> Iterator[tuple[int, ...]]:
    """Yield every tuple of arguments for a symbol's domain."""
    return product(*(range(sizes(scope)[sort.capitalize()]) for sort in domain))
