"""A user's property: how it is declared and turned into a checked formula."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final, NoReturn

import z3

from clusckpt.files.messages import did_you_mean
from clusckpt_proofs.queries.evaluation import Opaque, evaluate
from clusckpt_proofs.queries.mistakes import located, reject
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import DECLARED, StepProperty
from clusckpt_spec.system.symbols import Declaration, Symbols, declarations, declare
from clusckpt_spec.system.terms import Term, memoized

SORTS: Final = ("node", "resource", "key", "data", "status")
SYMBOLS: Final = {symbol.name: symbol for symbol in declarations(State)}
NEXT: Final = "_next"
"""The suffix of a symbol in the successor state."""

Property = Callable[..., Term]


@dataclass(frozen=True)
class Query:
    """A function from a state and some variables to a z3 formula."""

    function: Property
    variables: Mapping[str, str] = field(default_factory=dict)
    asks_reachable: bool = False
    is_step: bool = False
    """Whether the function takes a state and its successor."""
    label: str = ""
    """A name that tells it from other queries of the same function name."""
    undecorated_at: str = ""
    """The file and line of a function that has no decorator, and so cannot be checked."""

    def __post_init__(self) -> None:
        if not hasattr(self.function, "__code__"):
            message = (
                f"a query needs a def or a lambda, not a {type(self.function).__name__}; "
                'use one decorator, as in @invariant(r="resource")'
            )
            raise TypeError(message)

    @property
    def name(self) -> str:
        """The label, or else the function's name."""
        return self.label or self.function.__name__

    def formula(self, state: Symbols) -> Term:
        """Return the closed formula to prove. For a reachability query: that no state matches.

        Raises:
            UnusableInput: for an unknown symbol, a wrong sort, or an exception in the function.
        """
        code = self.function.__code__
        with located(code.co_filename, code.co_firstlineno):
            for sort in self.variables.values():
                if sort not in SORTS:
                    reject(
                        f"unknown sort {sort!r}",
                        did_you_mean(str(sort), SORTS, f"use {', '.join(SORTS)}"),
                    )
            # Fresh names cannot be captured by a quantifier or clash with a symbol.
            bound = {
                name: z3.FreshConst(state.sorts.named(sort), name)
                for name, sort in self.variables.items()
            }
            states = [state]
            if self.is_step:
                states.append(declare(State, state.sorts, state.reading, NEXT))
            body = evaluate(partial(self.function, *map(_CheckedState, states), **bound))
            if not z3.is_bool(body):
                reject(
                    f"{self.name} returned {body!r}",
                    "return a Boolean z3 formula; a constant is called too, as in s.absent()",
                )
            body = z3.Not(body) if self.asks_reachable else body
            formula = z3.ForAll(list(bound.values()), body) if bound else body
            known = {getattr(each, name).get_id() for each in states for name in SYMBOLS}
            for symbol, name in sorted(_uninterpreted(formula)):
                if symbol not in known:
                    reject(
                        f"{name} is not a state symbol or a bound variable",
                        "declare it in the decorator, or bind it with ForAll or Exists",
                    )
        return formula


def as_query(given: Query | StepProperty | Property) -> Query:
    """Return the query for a decorated function. A plain function is an invariant."""
    if isinstance(given, StepProperty):
        return Query(given.function, given.variables, is_step=True)
    return given if isinstance(given, Query) else Query(given)


def invariant(function: Property | None = None, /, **variables: str) -> Any:  # noqa: ANN401
    """Declare that a formula holds in every reachable state, for all values of the variables.

    Each keyword names a parameter of the function and gives its sort, as in `r="resource"`.
    """
    return _declare(function, variables, asks_reachable=False)


def reachable(function: Property | None = None, /, **variables: str) -> Any:  # noqa: ANN401
    """Ask whether a formula holds in some reachable state, for some values of the variables."""
    return _declare(function, variables, asks_reachable=True)


def _declare(
    function: Property | None, variables: Mapping[str, str], *, asks_reachable: bool
) -> Any:  # noqa: ANN401
    if function is None:
        return partial(_declare, variables=variables, asks_reachable=asks_reachable)
    query = Query(function, variables, asks_reachable)
    DECLARED.get([]).append(query)
    return query


class _CheckedState(Opaque):
    """A state whose symbols explain wrong names and arguments."""

    def __init__(self, state: Symbols) -> None:
        self._state, self.sorts, self.reading = state, state.sorts, state.reading

    def __getattr__(self, name: str) -> Property:
        if name not in SYMBOLS:
            reject(
                f"unknown symbol {name!r}", did_you_mean(name, SYMBOLS, f"use {', '.join(SYMBOLS)}")
            )
        return _CheckedSymbol(SYMBOLS[name], self._state)

    def _refuse(self) -> NoReturn:
        reject("a whole state is used as a value", "compare its symbols, as in t.up(n) == s.up(n)")

    # A state may be the key of a cache.
    __hash__ = object.__hash__


class _CheckedSymbol(Opaque):
    """A symbol that can only be called, with arguments of the right sorts."""

    def __init__(self, symbol: Declaration, state: Symbols) -> None:
        self._symbol, self._state = symbol, state

    def __repr__(self) -> str:
        return f"s.{self._symbol.name}"

    def _refuse(self) -> NoReturn:
        reject(f"{self} is not called", f"write {self}({', '.join(self._symbol.domain)})")

    def __call__(self, *arguments: Term) -> Term:
        symbol = self._symbol
        given = tuple(
            str(term.sort()).lower() if z3.is_expr(term) else repr(term) for term in arguments
        )
        if given != symbol.domain:
            reject(
                f"wrong sorts in {symbol.name}({', '.join(given)})",
                f"write {symbol.name}({', '.join(symbol.domain)})",
            )
        return getattr(self._state, symbol.name)(*arguments)


@memoized
def _uninterpreted(term: Term) -> frozenset[tuple[int, str]]:
    is_symbol = z3.is_app_of(term, z3.Z3_OP_UNINTERPRETED)
    own = frozenset([(term.decl().get_id(), term.decl().name())] if is_symbol else [])
    return own.union(*map(_uninterpreted, term.children()))
