"""A user's property: how it is declared and turned into a checked formula."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from types import FunctionType
from typing import Any, NoReturn, cast

import z3

from clusckpt_proofs.queries.building import (
    SYMBOLS,
    Arguments,
    Definition,
    Evaluation,
    build,
    name_of,
    sort_named,
    source_of,
)
from clusckpt_proofs.queries.mistakes import error_at, located, reject
from clusckpt_proofs.queries.names import names_in
from clusckpt_spec.system.solver import using_main_context
from clusckpt_spec.system.step_property import DECLARED, StepProperty
from clusckpt_spec.system.symbols import Symbols
from clusckpt_spec.system.terms import Term, memoized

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
    definition: Definition | None = field(default=None, compare=False, repr=False)

    def __post_init__(self) -> None:
        if source_of(self.function) is None:
            message = (
                f"a query needs a Python function, not a {type(self.function).__name__}; "
                'use one decorator, as in @invariant(r="resource")'
            )
            raise TypeError(message)

    @property
    def name(self) -> str:
        """The label, or else the function's name."""
        return self.label or name_of(self.function)

    def formula(self, state: Symbols) -> Term:
        """Return the closed formula to prove. For a reachability query: that no state matches.

        Raises:
            UnusableInput: for an unknown symbol, a wrong sort, an exception in the function, or a
                function that describes no single formula.
        """
        return self.evaluate(state)[0]

    def reject(self, problem: str, advice: str) -> NoReturn:
        """Report a mistake at the first line of the function."""
        code = cast("FunctionType", source_of(self.function)).__code__
        raise error_at(code.co_filename, code.co_firstlineno, problem, advice)

    @using_main_context()
    def evaluate(self, state: Symbols) -> tuple[Term, Evaluation]:
        """Return `formula`, and what the function did to build it."""
        code = cast("FunctionType", source_of(self.function)).__code__
        with located(code.co_filename, code.co_firstlineno):
            arguments = Arguments.of(state, self.variables, is_step=self.is_step)
            evaluation = build(self.function, arguments, self.definition)
            body = z3.Not(evaluation.term) if self.asks_reachable else evaluation.term
            bound = list(arguments.variables.values())
            formula = z3.ForAll(bound, body) if bound else body
            known = {getattr(each, name).get_id() for each in arguments.states for name in SYMBOLS}
            known |= {name.term.decl().get_id() for name in names_in(formula)}
            for symbol, name in sorted(_uninterpreted(formula)):
                if symbol not in known:
                    reject(
                        f"{name} is not a state symbol or a bound variable",
                        "declare it in the decorator, or bind it with for_all or there_exists",
                    )
        return formula, evaluation


@dataclass(frozen=True)
class _StepQuery(StepProperty):
    """A step property that a user declared."""

    query: Query

    @property
    def name(self) -> str:
        return self.query.name


def as_query(given: Query | StepProperty | Property) -> Query:
    """Return the query for a decorated function. A plain function is an invariant."""
    if isinstance(given, _StepQuery):
        return given.query
    if isinstance(given, StepProperty):
        return Query(given.function, given.variables, is_step=True)
    return given if isinstance(given, Query) else Query(given)


def invariant(function: Property | None = None, /, **variables: str) -> Any:  # noqa: ANN401
    """Declare that a formula holds in every reachable state, for all values of the variables.

    Args:
        function: the decorated function. It takes a state and the variables.
        variables: the sort of each: "node", "resource", "key", "data" or "status".

    Returns:
        A query for `check_invariant` and `clusckpt prove --invariant`, or else its decorator.

    Examples:
        >>> from z3 import Implies, Not
        >>> from clusckpt_proofs.queries import DELETED, check_invariant, invariant
        >>> @invariant(r="resource", p="key")
        ... def deleted_has_no_copy(s, r, p):
        ...     return Implies(s.status(r) == DELETED, Not(s.stored(r, p)))
        >>> print(check_invariant(deleted_has_no_copy).verdict)
        proved
    """
    return _declare(function, variables)


def reachable(function: Property | None = None, /, **variables: str) -> Any:  # noqa: ANN401
    """Ask whether a formula holds in some reachable state, for some values of the variables.

    Args:
        function: the decorated function. It takes a state and the variables.
        variables: the sort of each: "node", "resource", "key", "data" or "status".

    Returns:
        A query for `check_invariant` and `clusckpt prove --invariant`, or else its decorator.

    Examples:
        >>> from z3 import And, Not
        >>> from clusckpt_proofs.queries import check_invariant, reachable
        >>> @reachable(r="resource", p="key")
        ... def checkpoint_without_a_copy(s, r, p):
        ...     return And(s.checkpoint(r, p), Not(s.stored(r, p)))
        >>> print(check_invariant(checkpoint_without_a_copy).verdict)
        reachable
    """
    return _declare(function, variables, asks_reachable=True)


def step_property(function: Property | None = None, /, **variables: str) -> Any:  # noqa: ANN401
    """Declare that a formula over a state and its successor holds in every step of every run.

    Args:
        function: the decorated function. It takes both states and the variables.
        variables: the sort of each: "node", "resource", "key", "data" or "status".

    Returns:
        A query for `check_invariant` and `clusckpt prove --invariant`, or else its decorator.

    Examples:
        >>> from z3 import Or
        >>> from clusckpt_proofs.queries import ONLINE, check_invariant, step_property
        >>> @step_property(r="resource")
        ... def only_a_stopped_resource_moves(s, t, r):
        ...     return Or(t.owner(r) == s.owner(r), s.status(r) != ONLINE)
        >>> print(check_invariant(only_a_stopped_resource_moves).verdict)
        proved
    """
    return _declare(function, variables, is_step=True)


@using_main_context()
def _declare(
    function: Property | None,
    variables: Mapping[str, str],
    *,
    asks_reachable: bool = False,
    is_step: bool = False,
) -> Any:  # noqa: ANN401
    if function is None:
        return partial(
            _declare, variables=variables, asks_reachable=asks_reachable, is_step=is_step
        )
    query = Query(function, variables, asks_reachable, is_step)
    query = replace(query, definition=Definition(function, variables, is_step=is_step))
    declared = _StepQuery(function, variables, query) if is_step else query
    DECLARED.get([]).append(declared)
    return declared


def for_all(body: Property, /, **variables: str) -> Term:
    """Return the formula that `body` holds for all values of new variables.

    Args:
        body: a function from the variables to a formula.
        variables: the sort of each. They cannot capture the variables of a caller.

    Examples:
        >>> from clusckpt_proofs.queries import check_invariant, for_all
        >>> def every_node_is_up(s):
        ...     return for_all(lambda n: s.up(n), n="node")
        >>> check_invariant(every_node_is_up).steps
        ('crash',)
    """
    return _quantified(z3.ForAll, body, variables)


def there_exists(body: Property, /, **variables: str) -> Term:
    """Return the formula that `body` holds for some values of new variables.

    Args:
        body: a function from the variables to a formula.
        variables: the sort of each. They cannot capture the variables of a caller.

    Examples:
        >>> from clusckpt_proofs.queries import check_invariant, there_exists
        >>> def some_node_is_up(s):
        ...     return there_exists(lambda n: s.up(n), n="node")
        >>> print(check_invariant(some_node_is_up).verdict)
        violated
    """
    return _quantified(z3.Exists, body, variables)


def _quantified(quantifier: Property, body: Property, variables: Mapping[str, str]) -> Term:
    if not variables:
        reject("the quantifier has no variable", 'name each with its sort, as in k="key"')
    fresh = {name: z3.FreshConst(sort_named(sort), name) for name, sort in variables.items()}
    if not z3.is_bool(formula := body(**fresh)):
        reject(f"the body of the quantifier returned {formula!r}", "return a Boolean z3 formula")
    return quantifier(list(fresh.values()), formula)


@memoized
def _uninterpreted(term: Term) -> frozenset[tuple[int, str]]:
    is_symbol = z3.is_app_of(term, z3.Z3_OP_UNINTERPRETED)
    own = frozenset([(term.decl().get_id(), term.decl().name())] if is_symbol else [])
    return own.union(*map(_uninterpreted, term.children()))
