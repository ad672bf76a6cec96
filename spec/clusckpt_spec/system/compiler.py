"""Compile the Z3 terms of an action to a Python function, for execution in a finite scope.

The executed term is the same term that is proved. A concrete state is a tuple with one table per
mutable symbol. A table is nested tuples indexed by element number, or a single element for a symbol
without arguments. History symbols can be omitted, because no other symbol depends on them.

An element compiles to its number, a symbol application to a table lookup, and a quantifier to `all`
or `any` over the elements of its sort.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache, cached_property
from itertools import product
from types import CodeType
from typing import Any, Final

import z3

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import (
    Declaration,
    Role,
    Scope,
    Symbols,
    declarations,
    declare,
    enumerated,
    variables,
)
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Sort, Term, memoized

_INFIX = {
    z3.Z3_OP_AND: " and ",
    z3.Z3_OP_OR: " or ",
    z3.Z3_OP_EQ: " == ",
    z3.Z3_OP_IFF: " == ",
    z3.Z3_OP_DISTINCT: " != ",
}
# An empty conjunction or disjunction has no operands to join.
_PATTERNS = {
    z3.Z3_OP_TRUE: "True",
    z3.Z3_OP_FALSE: "False",
    z3.Z3_OP_NOT: "(not {0})",
    z3.Z3_OP_IMPLIES: "(not {0} or {1})",
    z3.Z3_OP_ITE: "({1} if {0} else {2})",
    z3.Z3_OP_AND: "True",
    z3.Z3_OP_OR: "False",
}


def source(term: Term) -> str:
    """Python source text for a term.

    >>> up = z3.Function("up", z3.BoolSort(), z3.BoolSort())
    >>> source(z3.Not(up(z3.Bool("flag"))))
    '(not up[flag])'
    """
    return _source(term, ())


@memoized
def _source(term: Term, enclosing: tuple[str, ...]) -> str:
    """Python source text for a term inside quantifiers that bind the variables `enclosing`."""
    if z3.is_quantifier(term):
        return _quantified(term, enclosing)
    if z3.is_var(term):
        index: int = z3.get_var_index(term)
        return enclosing[-1 - index]
    parts = [_source(part, enclosing) for part in term.children()]
    kind = term.decl().kind()
    if kind in _INFIX and parts:
        return f"({_INFIX[kind].join(parts)})"
    if kind in _PATTERNS:
        return _PATTERNS[kind].format(*parts)
    if kind == z3.Z3_OP_DT_CONSTRUCTOR:
        return str(element_number(term))
    return str(term.decl().name()) + "".join(f"[{part}]" for part in parts)


@memoized
def element_number(term: Term) -> int:
    """The position of an element in its enumerated sort."""
    sort = term.sort()
    names = [sort.constructor(index).name() for index in range(sort.num_constructors())]
    return names.index(term.decl().name())


def _quantified(term: Term, enclosing: tuple[str, ...]) -> str:
    inner = tuple(
        f"{term.var_name(index)}_{len(enclosing) + index}" for index in range(term.num_vars())
    )
    body = _source(term.body(), enclosing + inner)
    for index, name in reversed(list(enumerate(inner))):
        body = _for_each("all" if term.is_forall() else "any", name, term.var_sort(index), body)
    return body


MAX_UNROLLED_LENGTH: Final = 1_000
"""The maximum characters in an unrolled loop, which runs faster but compiles more slowly."""

_UNROLLED = {"all": (" and ", ""), "any": (" or ", ""), "tuple": (", ", ",")}


def _for_each(function: str, variable: str, sort: Sort, body: str) -> str:
    """Source text for `all`, `any` or `tuple` of a body over the elements of a sort."""
    size = sort.num_constructors()
    if size > 1 and size * len(body) > MAX_UNROLLED_LENGTH:
        return f"{function}({body} for {variable} in range({size}))"
    around = re.split(rf"\b{variable}\b", body)
    between, end = _UNROLLED[function]
    return f"({between.join(str(element).join(around) for element in range(size))}{end})"


Table = Any
"""An element number, a truth value, or a tuple of tables."""

Concrete = tuple[Table, ...]
"""A state: one table per symbol of `Program.symbols`."""

_NEXT = "_next"

Instance = tuple[str, tuple[int, ...]]
"""A ground action: its name and the element numbers of its arguments."""


@dataclass(frozen=True)
class Program:
    """The actions, compiled for one scope and one interpretation of the rigid symbols.

    `rigid` maps each rigid symbol's name to its table. If `history` is true, states also include
    the tables of the history symbols.
    """

    specification: Specification
    reading: Reading
    scope: Scope
    rigid: Mapping[str, Table]
    history: bool = False

    @cached_property
    def compilation(self) -> Compilation:
        """The compiled clauses, shared by programs that differ only in their rigid symbols."""
        return compilation(self.specification, self.reading, self.scope, self.history)

    @property
    def symbols(self) -> tuple[Declaration, ...]:
        """The symbols that a concrete state has tables for, in order."""
        return self.compilation.symbols

    @property
    def state(self) -> Symbols:
        """The Z3 symbols that correspond to the tables of a concrete state."""
        return self.compilation.state

    @cached_property
    def instances(self) -> tuple[Instance, ...]:
        """Every action with every choice of parameters."""
        return tuple(
            (action.name, chosen)
            for action in self.specification.actions_under(self.reading)
            for chosen in product(*(range(self.size(sort)) for _, sort in action.parameters))
        )

    def size(self, sort: str) -> int:
        """Return the number of elements in the named sort."""
        return int(self.compilation.sorts.named(sort).num_constructors())

    def concrete(self, **tables: Table) -> Concrete:
        """Build a state from its tables. Every symbol must be given."""
        return tuple(tables[entry.name] for entry in self.symbols)

    def uniform(self, name: str, element: Table) -> Table:
        """Return a constant table for the named symbol."""
        entry = next(entry for entry in self.symbols if entry.name == name)
        for sort in reversed(entry.domain):
            element = (element,) * self.size(sort)
        return element

    def step(self, concrete: Concrete, instance: Instance) -> Concrete | None:
        """Return the post-state of an action, or None if its guard is false."""
        name, arguments = instance
        return self._function(name)(concrete, *arguments)

    def steps(self, concrete: Concrete) -> Iterator[tuple[Instance, Concrete]]:
        """Yield every enabled action with its post-state."""
        for instance, function in self._instance_functions:
            after = function(concrete, *instance[1])
            if after is not None:
                yield instance, after

    def predicate(self, formula: Term, *names: str) -> Callable[..., bool]:
        """Compile a formula over the symbols of `state` and the constants in `names`."""
        return self._load(self.compilation.code(names, source(formula)))

    @property
    def next_state(self) -> Symbols:
        """The Z3 symbols that correspond to the tables of the post-state."""
        state = self.state
        return declare(type(state), state.sorts, self.reading, _NEXT)

    def step_predicate(self, formula: Term, *names: str) -> Callable[..., bool]:
        """Compile a formula over `state`, `next_state` and the constants in `names`."""
        return self._load(self.compilation.code(names, source(formula), ("", _NEXT)))

    @cached_property
    def _function(self) -> Callable[[str], Callable[..., Concrete | None]]:
        return cache(lambda name: self._load(self.compilation.action(name)))

    @cached_property
    def _instance_functions(self) -> list[tuple[Instance, Callable[..., Concrete | None]]]:
        return [(instance, self._function(instance[0])) for instance in self.instances]

    def _load(self, code: CodeType) -> Callable[..., Any]:
        names = dict(self.rigid)
        exec(code, names)  # noqa: S102 - compiled from clauses, never from input data
        function: Callable[..., Any] = names["clause"]
        return function


class Compilation:
    """A specification's clauses as Python code, for any interpretation of the rigid symbols."""

    def __init__(self, specification: Specification, state: Symbols, *, history: bool) -> None:
        """Prepare the clauses over the symbols of `state`. Each is compiled on first use."""
        left_out = {Role.RIGID} if history else {Role.RIGID, Role.HISTORY}
        every = declarations(specification.state_type)
        self.symbols = tuple(entry for entry in every if entry.role not in left_out)
        self.state = state
        self.sorts = state.sorts
        self._actions = {action.name: action for action in specification.actions}
        self._compiled: dict[str, tuple[object, CodeType]] = {}

    def action(self, name: str) -> CodeType:
        """Return code that computes an action's post-state, or None if its guard is false."""
        action = self._actions[name]
        if name not in self._compiled or self._compiled[name][0] is not action.clause:
            self._compiled[name] = action.clause, self._compile_action(action)
        return self._compiled[name][1]

    def code(self, names: tuple[str, ...], body: str, marks: tuple[str, ...] = ("",)) -> CodeType:
        """Compile a function of one concrete state per suffix in `marks`, and of `names`."""
        head = f"def clause({', '.join((*(f'state{mark}' for mark in marks), *names))}):"
        unpacked = [
            f"[{', '.join(entry.name + mark for entry in self.symbols)}] = state{mark}"
            for mark in marks
        ]
        return compile("\n  ".join([head, *unpacked, f"return {body}"]), "<clause>", "exec")

    def _compile_action(self, action: Action) -> CodeType:
        step = action.clause(self.state, *action.arguments(self.sorts))
        names = tuple(name for name, _ in action.parameters)
        tables = [self._table(step.after, entry) for entry in self.symbols]
        return self.code(names, f"({', '.join(tables)},) if {source(step.guard)} else None")

    def _table(self, after: Symbols, entry: Declaration) -> str:
        """Source text for the post-state table of one symbol."""
        symbol = getattr(after, entry.name)
        if symbol is getattr(self.state, entry.name):
            return entry.name
        bound = variables(self.sorts, entry)
        text = source(symbol(*bound))
        for variable in reversed(bound):
            text = _for_each("tuple", variable.decl().name(), variable.sort(), text)
        return text


@cache
def compilation(
    specification: Specification,
    reading: Reading,
    scope: Scope,
    history: bool,  # noqa: FBT001 - part of the cache's key
) -> Compilation:
    """Return the compiled clauses of a specification, cached."""
    state = declare(specification.state_type, enumerated(scope), reading)
    return Compilation(specification, state, history=history)
