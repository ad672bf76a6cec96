"""Bounded model checking: the transition system in a finite scope, as a SAT problem."""

import time
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache, cached_property
from itertools import combinations
from typing import Final, cast

import z3

from clusckpt_proofs.finite.conditions import Logic, TermAlgebra
from clusckpt_proofs.finite.evaluation import Value
from clusckpt_proofs.finite.instance import sizes
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.without import FAULTS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, equalities
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table
from clusckpt_spec.system.solver import check_interruptibly
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Role, Scope, bound, mutable_symbols
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, mentioned

MAX_SIZE: Final = 4
_NEXT: Final = "_next"
_CONSTANTS: Final = {"absent": 0, "empty": 1}
_RIGID: Final = {name for name, symbol in SYMBOLS.items() if symbol.role is Role.RIGID}

_COSTS: Final = {
    **dict.fromkeys(("remove_checkpoint", "recreate", "delete", "delete_tree", "backup"), 1),
    **dict.fromkeys(FAULTS, 44),
    "crash": 40,
    "lose_copy": 48,
}
"""How unusual an action is. The number of faults counts most, and then their kind."""


@dataclass(frozen=True, slots=True)
class Bounds:
    """Where counterexamples are searched. A key is absent, empty, or has one of two values."""

    nodes: int = 2
    resources: int = 2
    keys: int = 2
    steps: int = 10

    def __post_init__(self) -> None:
        if self.steps < 0 or not all(
            1 <= size <= MAX_SIZE for size in (self.nodes, self.resources, self.keys)
        ):
            message = (
                f"nodes, resources and keys must be from 1 to {MAX_SIZE}, and steps at least 0"
            )
            raise ValueError(message)

    def __str__(self) -> str:
        return (
            f"nodes {self.nodes}, resources {self.resources}, keys {self.keys}, values 2, "
            f"steps {self.steps}"
        )

    @property
    def scope(self) -> Scope:
        """The size of each sort."""
        return Scope(self.nodes, self.resources, self.keys, data=4)


class DesignBounds(Bounds):
    """The bounds of a search in a design, which sets the sizes: no node can be left out."""

    def __post_init__(self) -> None:
        """Accept any size."""


@dataclass(frozen=True)
class Constraints:
    """The element that each named constant denotes, and conditions on the searched runs.

    `predicates` has the argument sorts of further rigid symbols. Their names start with `design_`.
    """

    constants: Mapping[str, int] = field(default_factory=dict)
    always: tuple[Term, ...] = ()
    at_end: tuple[Term, ...] = ()
    each_step: tuple[Term, ...] = ()
    at_start: tuple[Term, ...] = ()
    axioms: tuple[Term, ...] = ()
    predicates: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


@dataclass(frozen=True)
class FiniteRun:
    """A state and some actions, on a program that has the rigid symbols of the solver's model."""

    program: Program
    start: Concrete
    steps: tuple[Instance, ...]
    predicates: Mapping[str, Table] = field(default_factory=dict)

    def tables(self, state: Concrete) -> dict[str, Table]:
        """Return the table of every symbol in a state."""
        names = (symbol.name for symbol in self.program.symbols)
        return {**self.program.rigid, **self.predicates, **dict(zip(names, state, strict=True))}


def is_satisfiable(solver: z3.Solver, deadline: float) -> bool:
    """Run a solver until a time of `time.monotonic`.

    Raises:
        TimeoutError: if it has no answer by then.
    """
    milliseconds = int(min(deadline - time.monotonic(), 1e6) * 1000)
    if milliseconds > 0:
        solver.set("timeout", milliseconds)
        if (answer := check_interruptibly(solver)) != z3.unknown:
            return bool(answer == z3.sat)
    raise TimeoutError


class Encoding:
    """One Boolean variable for each value of each table entry, and a copy of them for each step.

    History symbols are left out unless `symbols` depend on them.
    """

    def __init__(
        self,
        system: TransitionSystem,
        scope: Scope,
        symbols: Iterable[str],
        constraints: Constraints,
    ) -> None:
        """Encode nothing yet."""
        self._constraints, self._constants = constraints, {**_CONSTANTS, **constraints.constants}
        self._system, self._scope, self._sizes = system, scope, sizes(scope)
        self._symbols = {
            *symbols,
            *(name for name, symbol in SYMBOLS.items() if symbol.role is not Role.HISTORY),
        }
        self._actions = system.specification.actions_under(system.reading)
        self._terms = Interpretation(Logic(TermAlgebra()), self._sizes, self._leaf)
        self._bits: list[tuple[str, str]] = []
        self._one_hot: list[Term] = []
        self._searched: dict[int, tuple[Term, int]] = {}

    def searched(self, goal: Term) -> int:
        """Return the length up to which no run reaches a goal, or -1 before any search."""
        return self._searched.get(goal.get_id(), (goal, -1))[1]

    def shortest_runs(
        self, goal: Term, steps: int, deadline: float, *, is_step: bool = False
    ) -> Iterator[FiniteRun]:
        """Yield runs from an initial state to a goal, all of the least length.

        If `is_step`, the goal is about the last step of the run, and not its last state.

        Raises:
            TimeoutError: at the deadline.
        """
        state = self._system.before
        resource, node = bound(state, "resource", "r")[0], bound(state, "node", "n")[0]
        plain = self._encode(
            z3.ForAll([resource, node], cast("State", state).possible(resource, node))
        )
        target, step = self._encode(goal), self._transition
        always = self._encode(*self._constraints.always)
        at_end = self._encode(*self._constraints.at_end)
        given = (*self._system.axioms.values(), *self._constraints.axioms)
        first = self._encode(self._system.initial, *given, *self._constraints.at_start)
        path = [first, *self._one_hot]
        step = z3.And(step, self._encode(*self._constraints.each_step), *self._one_hot)
        for depth in range(steps + 1):
            path.append(self._at_depth(always, depth))
            start = depth - 1 if is_step else depth
            terms = [*path, self._at_depth(target, start) if start >= 0 else z3.BoolVal(val=False)]
            terms.append(self._at_depth(at_end, depth))
            if depth > self.searched(goal) and is_satisfiable(solver := _solver(*terms), deadline):
                # A run with few faults, and without restrictions on owners, is easier to read.
                usual = self._least_unusual(solver.model(), terms, depth, deadline)
                for candidate in (_solver(*terms, usual, plain), _solver(*terms, usual), solver):
                    while is_satisfiable(candidate, deadline):
                        chosen = self._chosen(model := candidate.model(), depth)
                        yield self._decode(model, chosen)
                        taken = (_bit(action.name, "!", n) for n, action in enumerate(chosen))
                        candidate.add(z3.Or([*map(z3.Not, taken)]))
                return
            # The goal is kept, so that Z3 does not reuse its ID.
            self._searched[goal.get_id()] = goal, max(depth, self.searched(goal))
            path.append(self._at_depth(step, depth))

    def _chosen(self, model: z3.ModelRef, depth: int) -> list[Action]:
        return [
            next(action for action in self._actions if _is_set(model, action.name, "!", index))
            for index in range(depth)
        ]

    def _least_unusual(
        self, model: z3.ModelRef, terms: Sequence[Term], depth: int, deadline: float
    ) -> Term:
        """Return the lowest bound on a run's cost that is found in a part of the remaining time."""
        costs = [(_bit(name, "!", n), cost) for name, cost in _COSTS.items() for n in range(depth)]
        deadline = (2 * time.monotonic() + deadline) / 3
        with suppress(TimeoutError):
            while total := sum(_COSTS.get(action.name, 0) for action in self._chosen(model, depth)):
                if not is_satisfiable(
                    solver := _solver(*terms, z3.PbLe(costs, total - 1)), deadline
                ):
                    break
                model = solver.model()
        return z3.PbLe(costs, total) if costs else z3.BoolVal(val=True)

    def step_satisfying(
        self, terms: Iterable[Term], action: Action, deadline: float
    ) -> FiniteRun | None:
        """Return a state and an instance of the action in which all the terms hold, if any."""
        given = (*self._constraints.always, *self._constraints.axioms)
        solver = _solver(self._encode(*terms, *given), *self._one_hot)
        return self._decode(solver.model(), [action]) if is_satisfiable(solver, deadline) else None

    @cached_property
    def _transition(self) -> Term:
        before, after = self._system.before, self._system.after
        names = [symbol.name for symbol in mutable_symbols(State)]
        steps = {
            action.name: action.clause(before, *action.arguments(before.sorts))
            for action in self._actions
        }
        updates = {
            name: dict(zip(names, equalities(step.after, after), strict=True))
            for name, step in steps.items()
        }
        needed = _with_dependencies(self._symbols, updates.values())
        self._bits += [(name, "!") for name in steps]
        effects = [
            z3.Implies(
                _bit(name, "!"),
                self._encode(
                    step.guard,
                    *(term for symbol, term in updates[name].items() if symbol in needed),
                ),
            )
            for name, step in steps.items()
        ]
        return z3.And(_exactly_one([_bit(name, "!") for name in steps]), *effects)

    def _encode(self, *terms: Term) -> Term:
        return z3.And([self._terms.formula(term) for term in terms])

    def _leaf(self, name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        if name in self._constants:
            return self._constants[name]
        entries = [(name, f"{arguments}{value}") for value in range(self._sizes.get(sort, 1))]
        self._bits += entries
        bits = [_bit(*entry) for entry in entries]
        if sort == "Bool":
            return bits[0]
        self._one_hot.append(_exactly_one(bits))
        return tuple(bits)

    def _at_depth(self, term: Term, depth: int) -> Term:
        # `z3.substitute` compares the sorts of each pair in Python, which dominates a search.
        count, context = len(self._bits), term.ctx
        old = (z3.Ast * count)(*(_bit(*entry).ast for entry in self._bits))
        new = (z3.Ast * count)(*(_bit(*entry, depth).ast for entry in self._bits))
        return z3.BoolRef(z3.Z3_substitute(context.ref(), term.ast, count, old, new), context)

    def _decode(self, model: z3.ModelRef, actions: Iterable[Action]) -> FiniteRun:
        def table(
            name: str, sorts: tuple[str, ...], index: tuple[int, ...] = (), depth: int = 0
        ) -> Table:
            values = range(self._sizes.get(sorts[0].capitalize(), 1))
            if sorts[1:]:
                return tuple(table(name, sorts[1:], (*index, value)) for value in values)
            chosen = [value for value in values if _is_set(model, name, f"{index}{value}", depth)]
            return bool(chosen) if sorts[0] == "bool" else min(chosen, default=0)

        tables = {
            name: table(name, (*symbol.domain, symbol.range)) for name, symbol in SYMBOLS.items()
        } | _CONSTANTS
        rigid = {name: tables[name] for name in _RIGID}
        program = Program(CHECKPOINTS, self._system.reading, self._scope, rigid, history=True)
        steps = tuple(
            (
                action.name,
                tuple(table(name, (sort,), depth=depth) for name, sort in action.parameters),
            )
            for depth, action in enumerate(actions)
        )
        predicates = {
            name: table(name, (*sorts, "bool"))
            for name, sorts in self._constraints.predicates.items()
        }
        return FiniteRun(
            program,
            program.concrete(**tables),
            steps,
            {**predicates, **self._constraints.constants},
        )


def _with_dependencies(symbols: set[str], updates: Collection[Mapping[str, Term]]) -> set[str]:
    more = symbols.union(
        *(mentioned(term) for update in updates for name, term in update.items() if name in symbols)
    )
    return symbols if more == symbols else _with_dependencies(more, updates)


@cache
def _bit(name: str, entry: str, depth: int = 0) -> Term:
    moment = 0 if name in _RIGID or name.startswith("design_") else depth + name.endswith(_NEXT)
    return z3.Bool(f"{name.removesuffix(_NEXT)}{entry}@{moment}")


def _is_set(model: z3.ModelRef, name: str, entry: str, depth: int) -> bool:
    return bool(z3.is_true(model.eval(_bit(name, entry, depth), model_completion=True)))


def _exactly_one(bits: list[Term]) -> Term:
    logic = Logic(TermAlgebra())
    return logic.every(
        [logic.some(bits), *(logic.no(logic.every(pair)) for pair in combinations(bits, 2))]
    )


def _solver(*terms: Term) -> z3.Solver:
    solver = z3.SolverFor("QF_FD")
    solver.add(*terms)
    return solver
