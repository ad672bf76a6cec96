"""Bounded model checking: the transition system in a finite scope, as a SAT problem."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache, cached_property, lru_cache, partial
from itertools import combinations, count, islice
from typing import Final, cast

import z3

from clusckpt_proofs.finite.conditions import Logic, TermAlgebra
from clusckpt_proofs.finite.evaluation import Value
from clusckpt_proofs.finite.instance import CONSTANTS, sizes
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.effort import BOOLEAN, Effort
from clusckpt_proofs.queries.without import FAULTS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, equalities
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Role, Scope, bound, mutable_symbols
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, mentioned

MAX_SIZE: Final = 4
_NEXT: Final = "_next"
_RIGID: Final = {name for name, symbol in SYMBOLS.items() if symbol.role is Role.RIGID}

_COSTS: Final = {
    **dict.fromkeys(("remove_checkpoint", "recreate", "delete", "delete_tree", "backup"), 1),
    **dict.fromkeys(FAULTS, 44),
    "crash": 40,
    "lose_copy": 48,
}
"""The cost of each unusual action. Of the shortest runs, the cheapest is reported.

The costs make the number of faults count most, and then their kind.
"""


@dataclass(frozen=True, slots=True)
class Bounds:
    """Where counterexamples are searched. A key is absent, empty, or has one of two values.

    Args:
        nodes: the number of nodes, from 1 to 4.
        resources: the number of resources, from 1 to 4.
        keys: the number of keys, from 1 to 4.
        steps: the length of the longest run.

    Examples:
        >>> from clusckpt_proofs.queries import Bounds, check_invariant, there_exists
        >>> def some_node_is_up(s):
        ...     return there_exists(lambda n: s.up(n), n="node")
        >>> check_invariant(some_node_is_up, bounds=Bounds(nodes=2, resources=1, keys=1)).steps
        ('crash', 'crash')
    """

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


class Encoding:
    """One Boolean variable for each value of each table entry, and a copy of them for each step.

    History symbols are left out unless `symbols` depend on them.
    """

    def __init__(self, system: TransitionSystem, scope: Scope, symbols: Iterable[str]) -> None:
        """Prepare an encoding. Terms are translated when they are first needed."""
        self.constants = {**CONSTANTS}
        self.system = system
        self._scope = scope
        self._sizes = sizes(scope)
        self._symbols = {
            *symbols,
            *(name for name, symbol in SYMBOLS.items() if symbol.role is not Role.HISTORY),
        }
        self.actions = system.specification.actions_under(system.reading)
        self._terms = Interpretation(Logic(TermAlgebra()), self._sizes, self._leaf)
        self._bits: list[tuple[str, str]] = []
        self.one_hot: list[Term] = []

    @cached_property
    def transition(self) -> Term:
        """One step of any action."""
        before = self.system.before
        after = self.system.after
        names = [symbol.name for symbol in mutable_symbols(State)]
        steps = {
            action.name: action.clause(before, *action.arguments(before.sorts))
            for action in self.actions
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
                self.encode(
                    step.guard,
                    *(term for symbol, term in updates[name].items() if symbol in needed),
                ),
            )
            for name, step in steps.items()
        ]
        return z3.And(_exactly_one([_bit(name, "!") for name in steps]), *effects)

    def encode(self, *terms: Term) -> Term:
        """Return the conjunction of some terms over the Boolean variables of the first step."""
        return z3.And([self._terms.formula(term) for term in terms])

    def _leaf(self, name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        if name in self.constants:
            return self.constants[name]
        entries = [(name, f"{arguments}{value}") for value in range(self._sizes.get(sort, 1))]
        self._bits += entries
        bits = [_bit(*entry) for entry in entries]
        if sort == "Bool":
            return bits[0]
        self.one_hot.append(_exactly_one(bits))
        return tuple(bits)

    def at_depth(self, term: Term, depth: int) -> Term:
        """Return an encoded term over the variables of a later step."""
        # `z3.substitute` compares the sorts of each pair in Python, which dominates a search.
        size = len(self._bits)
        context = term.ctx
        old = (z3.Ast * size)(*(_bit(*entry).ast for entry in self._bits))
        new = (z3.Ast * size)(*(_bit(*entry, depth).ast for entry in self._bits))
        return z3.BoolRef(z3.Z3_substitute(context.ref(), term.ast, size, old, new), context)

    def decode(
        self, model: z3.ModelRef, actions: Iterable[Action], given: Constraints
    ) -> FiniteRun:
        """Return the run of a model."""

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
        } | CONSTANTS
        rigid = {name: tables[name] for name in _RIGID}
        program = Program(CHECKPOINTS, self.system.reading, self._scope, rigid, history=True)
        steps = tuple(
            (
                action.name,
                tuple(table(name, (sort,), depth=depth) for name, sort in action.parameters),
            )
            for depth, action in enumerate(actions)
        )
        predicates = {
            name: table(name, (*sorts, "bool")) for name, sorts in given.predicates.items()
        }
        return FiniteRun(
            program,
            program.concrete(**tables),
            steps,
            {**predicates, **given.constants},
        )


encoding_for = lru_cache(maxsize=16)(Encoding)
"""An encoding takes longer to build than most searches, and does not depend on the design."""


class Search:
    """The search for a run to one goal. Runs of up to `searched` steps have been ruled out."""

    def __init__(
        self, encoding: Encoding, given: Constraints, goal: Term, effort: Effort, *, is_step: bool
    ) -> None:
        """If `is_step`, the goal is about the last step of the run, and not its last state."""
        encoding.constants |= given.constants
        self._encoding = encoding
        self._given = given
        self._effort = effort
        self._is_satisfiable = partial(effort.is_satisfiable, speed=BOOLEAN)
        self._goal = goal
        self._is_step = is_step
        self.searched = -1

    def _paths(self) -> Iterator[list[Term]]:
        """Yield the conditions on a run of no steps, then on a run of one step, and so on."""
        encoding = self._encoding
        given = self._given
        system = self._encoding.system
        target = encoding.encode(self._goal)
        always = encoding.encode(*given.always)
        at_end = encoding.encode(*given.at_end)
        first = *system.axioms.values(), *given.axioms, system.initial, *given.at_start
        path = [encoding.encode(*first), always, *encoding.one_hot]
        yield [*path, at_end, z3.BoolVal(val=False) if self._is_step else target]
        step = z3.And(encoding.transition, encoding.encode(*given.each_step), *encoding.one_hot)
        for depth in count(1):
            path += encoding.at_depth(step, depth - 1), encoding.at_depth(always, depth)
            last = encoding.at_depth(target, depth - self._is_step)
            yield [*path, last, encoding.at_depth(at_end, depth)]

    def shortest(self, steps: int, deadline: float) -> tuple[z3.Solver, list[Term]] | None:
        """Return a solver that has found a run of the least length, and its conditions.

        Raises:
            TimeoutError: at the deadline.
        """
        for terms in islice(self._paths(), self.searched + 1, steps + 1):
            if self._is_satisfiable(solver := _solver(*terms), deadline):
                return solver, terms
            self.searched += 1
        return None

    def shortest_runs(self, steps: int, deadline: float) -> Iterator[FiniteRun]:
        """Yield runs from an initial state to the goal, all of the least length.

        Raises:
            TimeoutError: at the deadline.
        """
        if not (found := self.shortest(steps, deadline)):
            return
        (solver, terms) = found
        state = cast("State", self._encoding.system.before)
        (r,) = bound(state, "resource", "r")
        (n,) = bound(state, "node", "n")
        # A run with few faults, and without restrictions on owners, is easier to read.
        plain = self._encoding.encode(z3.ForAll([r, n], state.possible(r, n)))
        usual = self._least_unusual(solver.model(), terms, deadline)
        for candidate in (_solver(*terms, usual, plain), _solver(*terms, usual), solver):
            while self._is_satisfiable(candidate, deadline):
                chosen = self._chosen(model := candidate.model())
                yield self._encoding.decode(model, chosen, self._given)
                taken = (_bit(action.name, "!", index) for index, action in enumerate(chosen))
                candidate.add(z3.Or([*map(z3.Not, taken)]))

    def _chosen(self, model: z3.ModelRef) -> list[Action]:
        return [
            next(a for a in self._encoding.actions if _is_set(model, a.name, "!", index))
            for index in range(self.searched + 1)
        ]

    def _least_unusual(self, model: z3.ModelRef, terms: Sequence[Term], deadline: float) -> Term:
        """Return a constraint that admits only runs as cheap as the cheapest one found.

        The search for cheaper runs uses at most a third of the remaining time.
        """
        depths = range(self.searched + 1)
        costs = [(_bit(name, "!", n), cost) for name, cost in _COSTS.items() for n in depths]
        deadline = (2 * self._effort.now() + deadline) / 3
        with suppress(TimeoutError):
            while total := sum(_COSTS.get(action.name, 0) for action in self._chosen(model)):
                solver = _solver(*terms, z3.PbLe(costs, total - 1))
                if not self._is_satisfiable(solver, deadline):
                    break
                model = solver.model()
        return z3.PbLe(costs, total) if costs else z3.BoolVal(val=True)

    def single_step(self, action: Action, deadline: float) -> FiniteRun | None:
        """Return any state and instance of an action in which the goal holds, if there is one."""
        encoding = self._encoding
        given = self._given
        encoded = encoding.encode(self._goal, *given.always, *given.axioms)
        if self._is_satisfiable(solver := _solver(encoded, *encoding.one_hot), deadline):
            return encoding.decode(solver.model(), [action], given)
        return None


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
