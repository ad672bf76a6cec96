"""Utilities for Z3 terms: memoization and grounding.

Actions, readings and obligations share most of their terms, and inspecting a term from Python takes
several calls into Z3. Without memoization, those calls take longer than solving.
"""

from collections.abc import Callable
from functools import wraps
from itertools import product
from typing import Any, Final

import z3

Term = Any
"""A z3 expression. The z3 package carries no type information."""

Sort = Any
"""A z3 sort."""


MAX_MEMOIZED: Final = 50_000
"""The maximum number of cached results per function. A full cache is cleared."""


def memoized[*Arguments, Answer](
    function: Callable[[*Arguments], Answer],
) -> Callable[[*Arguments], Answer]:
    """Like `functools.cache`, for arguments that are terms, where `==` builds an equation.

    >>> children = memoized(z3.ExprRef.children)
    >>> children(z3.Not(z3.Bool("a"))) is children(z3.Not(z3.Bool("a")))
    True
    >>> children(z3.Not(z3.Bool("b")))
    [b]
    """
    cache: dict[object, tuple[Answer, object]] = {}

    @wraps(function)
    def wrapper(*arguments: *Arguments) -> Answer:
        # Equal Z3 terms share an address. The cache keeps them alive, so it is not reused.
        key = tuple(
            [
                argument.ast.value if isinstance(argument, z3.AstRef) else (argument,)
                for argument in arguments
            ]
        )
        entry = cache.get(key)
        if entry is None:
            if len(cache) >= MAX_MEMOIZED:
                cache.clear()
            entry = cache[key] = function(*arguments), arguments
        return entry[0]

    return wrapper


@memoized
def elements(sort: Sort) -> tuple[Term, ...]:
    """Return the elements of an enumerated sort, in order."""
    return tuple(sort.constructor(position)() for position in range(sort.num_constructors()))


@memoized
def ground(term: Term) -> Term:
    """Expand the quantifiers of a formula. Every quantified sort must be enumerated.

    >>> from clusckpt_spec.system.symbols import Scope, enumerated
    >>> node = enumerated(Scope(node=2, resource=1, key=1, data=2)).node
    >>> n, up = z3.Const("n", node), z3.Function("up", node, z3.BoolSort())
    >>> ground(z3.ForAll([n], up(n)))
    And(up(n0of2), up(n1of2))
    """
    if not has_quantifier(term):
        return term
    if not z3.is_quantifier(term):
        return term.decl()(*map(ground, term.children()))
    body = term.body()
    choices = product(*(elements(term.var_sort(index)) for index in range(term.num_vars())))
    # De Bruijn indices count from the innermost variable, so the last one comes first.
    instances = [z3.substitute_vars(body, *reversed(choice)) for choice in choices]
    if has_quantifier(body):
        instances = [ground(instance) for instance in instances]
    return z3.And(*instances) if term.is_forall() else z3.Or(*instances)


@memoized
def has_quantifier(term: Term) -> bool:
    """Whether a term contains a quantifier."""
    return z3.is_quantifier(term) or any(map(has_quantifier, term.children()))


@memoized
def mentioned(term: Term) -> frozenset[str]:
    """The names of all symbols and operators in a term."""
    own = frozenset([term.decl().name()] if z3.is_app(term) else [])
    return own.union(*map(mentioned, term.children()))


def same_structure(term: Term, other: Term) -> bool:
    """Return whether two terms, possibly from different contexts, are equal up to bound names.

    >>> from clusckpt_spec.system.solver import new_context
    >>> flag = z3.Bool("flag")
    >>> same_structure(z3.Not(flag), z3.Not(flag).translate(new_context()))
    True
    >>> same_structure(flag, z3.Not(flag))
    False
    """
    return _same_structure(term, other, set())


def _same_structure(term: Term, other: Term, known: set[tuple[int, int]]) -> bool:
    key = term.get_id(), other.get_id()
    if key in known:
        return True
    alike = _same_head(term, other)
    parts = zip(term.children(), other.children(), strict=False)
    if alike and all(_same_structure(part, other_part, known) for part, other_part in parts):
        known.add(key)
        return True
    return False


def _same_head(term: Term, other: Term) -> bool:
    """Return whether two terms are equal at the top level, ignoring their children."""
    if z3.is_app(term) and z3.is_app(other):
        return _head(term) == _head(other)
    if z3.is_quantifier(term) and z3.is_quantifier(other):
        return term.is_forall() == other.is_forall() and _variables(term) == _variables(other)
    if z3.is_var(term) and z3.is_var(other):
        return bool(z3.get_var_index(term) == z3.get_var_index(other))
    return False


def _head(term: Term) -> tuple[int, str, str, int]:
    declaration = term.decl()
    return declaration.kind(), str(declaration.name()), _name(term.sort()), term.num_args()


def _variables(term: Term) -> list[str]:
    return [_name(term.var_sort(index)) for index in range(term.num_vars())]


def _name(sort: Sort) -> str:
    return str(sort.name())
