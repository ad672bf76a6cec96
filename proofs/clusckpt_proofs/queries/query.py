"""A user's property: how it is declared, loaded and turned into a checked formula."""

import ast
import codecs
import sys
import traceback
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final, NoReturn

import z3

from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import did_you_mean, escaped
from clusckpt.files.source_text import read_source
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import StepProperty
from clusckpt_spec.system.symbols import Declaration, Symbols, declarations, declare
from clusckpt_spec.system.terms import Term, memoized

SORTS: Final = ("node", "resource", "key", "data", "status")
SYMBOLS: Final = {symbol.name: symbol for symbol in declarations(State)}
NEXT: Final = "_next"
"""The suffix of a symbol in the successor state."""

Property = Callable[..., Term]


class QueryError(UnusableInput):
    """A mistake in a query, with its file and line."""

    def __str__(self) -> str:
        return escaped(f"{self.place}: {self.came}" + (self.advice and f"; {self.advice}"))


class _Mistake(Exception):
    """A problem and a suggestion, before the place is known."""


def _reject(problem: str, advice: str) -> NoReturn:
    raise _Mistake(problem, advice)


@dataclass(frozen=True)
class Query:
    """A function from a state and some variables to a z3 formula."""

    function: Property
    variables: Mapping[str, str] = field(default_factory=dict)
    asks_reachable: bool = False
    is_step: bool = False
    """Whether the function takes a state and its successor."""

    @property
    def name(self) -> str:
        """The function's name."""
        return self.function.__name__

    def formula(self, state: Symbols) -> Term:
        """Return the closed formula to prove. For a reachability query: that no state matches.

        Raises:
            UnusableInput: for an unknown symbol, a wrong sort, or an exception in the function.
        """
        code = self.function.__code__
        with _located(code.co_filename, code.co_firstlineno):
            for sort in self.variables.values():
                if sort not in SORTS:
                    _reject(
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
            with _without_truth_values():
                body = self.function(*map(_CheckedState, states), **bound)
            if not z3.is_bool(body):
                _reject(
                    f"{self.name} returned {body!r}",
                    "return a Boolean z3 formula; a constant is called too, as in s.absent()",
                )
            body = z3.Not(body) if self.asks_reachable else body
            formula = z3.ForAll(list(bound.values()), body) if bound else body
            known = {getattr(each, name).get_id() for each in states for name in SYMBOLS}
            for symbol, name in sorted(_uninterpreted(formula)):
                if symbol not in known:
                    _reject(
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
    declare = partial(Query, variables=variables)
    return declare(function) if function else declare


def reachable(function: Property | None = None, /, **variables: str) -> Any:  # noqa: ANN401
    """Ask whether a formula holds in some reachable state, for some values of the variables."""
    declare = partial(Query, variables=variables, asks_reachable=True)
    return declare(function) if function else declare


def load_queries(path: str | Path) -> list[Query]:
    """Execute a Python file and return its queries.

    Raises:
        UnusableInput: if it cannot be read, raises an exception, or has no query.
    """
    names: dict[str, object] = {"__name__": "__query__", "__file__": str(path)}
    source = read_source(path)
    with _located(str(path), None):
        is_utf16 = source.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        tree = ast.parse(source.decode("utf-16") if is_utf16 else source, str(path))
        defined = Counter(node.name for node in tree.body if isinstance(node, ast.FunctionDef))
        if twice := [name for name, count in defined.items() if count > 1]:
            _reject(f"{twice[0]} is defined twice", "rename one, or only the last would be checked")
        exec(compile(tree, str(path), "exec"), names)  # noqa: S102 - as documented
        queries = [
            as_query(value) for value in names.values() if isinstance(value, Query | StepProperty)
        ]
        if not queries:
            _reject(
                "no query found",
                "decorate a function with @invariant or @reachable from clusckpt_proofs.queries",
            )
    return queries


class _CheckedState:
    """A state whose symbols explain wrong names and arguments."""

    def __init__(self, state: Symbols) -> None:
        self._state, self.sorts, self.reading = state, state.sorts, state.reading

    def __getattr__(self, name: str) -> Property:
        if name not in SYMBOLS:
            _reject(
                f"unknown symbol {name!r}", did_you_mean(name, SYMBOLS, f"use {', '.join(SYMBOLS)}")
            )
        return partial(self._apply, SYMBOLS[name])

    def _apply(self, symbol: Declaration, *arguments: Term) -> Term:
        given = tuple(
            str(term.sort()).lower() if z3.is_expr(term) else repr(term) for term in arguments
        )
        if given != symbol.domain:
            _reject(
                f"wrong sorts in {symbol.name}({', '.join(given)})",
                f"write {symbol.name}({', '.join(symbol.domain)})",
            )
        return getattr(self._state, symbol.name)(*arguments)


@contextmanager
def _without_truth_values() -> Iterator[None]:
    """z3py evaluates `a == b and c` to `a == b`, so another formula would be checked."""
    original = z3.AstRef.__bool__

    def refuse(term: Term) -> bool:
        caller = sys._getframe(1).f_globals.get("__name__", "")  # noqa: SLF001
        if not caller.startswith(("z3", "clusckpt_spec")):
            _reject(
                "a formula is used with Python's and, or, not, in or if",
                "use z3's And, Or, Not or If",
            )
        return bool(original(term))

    z3.AstRef.__bool__ = refuse
    try:
        yield
    finally:
        z3.AstRef.__bool__ = original


@memoized
def _uninterpreted(term: Term) -> frozenset[tuple[int, str]]:
    is_symbol = z3.is_app_of(term, z3.Z3_OP_UNINTERPRETED)
    own = frozenset([(term.decl().get_id(), term.decl().name())] if is_symbol else [])
    return own.union(*map(_uninterpreted, term.children()))


@contextmanager
def _located(path: str, line: int | None) -> Iterator[None]:
    """Report any exception at the innermost line of the user's file."""
    try:
        yield
    except (Exception, SystemExit) as error:
        lines = [
            frame.lineno
            for frame in traceback.extract_tb(error.__traceback__)
            if frame.filename == path
        ]
        line = lines[-1] if lines else getattr(error, "lineno", line)
        problem, advice = f"{type(error).__name__}: {error}", ""
        if isinstance(error, _Mistake):
            problem, advice = error.args
        elif isinstance(error, z3.Z3Exception):
            advice = (
                "compare terms of one sort, as in s.status(r) == ONLINE or s.registry(n, k) "
                "== s.absent()"
            )
        elif isinstance(error, NameError) and error.name:
            advice = did_you_mean(
                f"s.{error.name}", [f"s.{name}" for name in SYMBOLS], "import or declare it"
            )
        raise QueryError(path, line, problem, "a valid query", advice) from error
