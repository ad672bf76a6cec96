"""Fold definitions: replace each instance of a definition's body in a term with its symbol.

Matching is purely syntactic, so unfolding returns the original term, and a printed formula means
exactly what was proved.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3

from clusckpt_spec.system.terms import Term, memoized


@dataclass(frozen=True)
class Definition:
    """A defined symbol, with its parameters and its body."""

    symbol: Any
    parameters: tuple[Term, ...]
    body: Term
    purpose: str = ""

    @property
    def name(self) -> str:
        """The name of the symbol."""
        return str(self.symbol.name())

    @property
    def head(self) -> Term:
        """The symbol applied to its parameters."""
        return self.symbol(*self.parameters)

    @property
    def recognisable(self) -> bool:
        """Whether the body can be folded. A bare symbol cannot, since it may stand for itself."""
        named = self.body.decl().kind() == z3.Z3_OP_UNINTERPRETED if z3.is_app(self.body) else True
        return not named and bool(self.body.children())

    def match(self, term: Term) -> tuple[Term, ...] | None:
        """Return the arguments for which the body is exactly `term`, or None."""
        bindings: dict[int, Term] = {}
        if not _matches(
            self.body, term, self._parameter_ids, bindings
        ) or self._parameter_ids != set(bindings):
            return None
        return tuple(bindings[parameter.get_id()] for parameter in self.parameters)

    @cached_property
    def root(self) -> int | None:
        """The ID of the body's outermost symbol, used to reject most terms quickly."""
        return _root(self.body)

    @cached_property
    def _parameter_ids(self) -> frozenset[int]:
        return frozenset(parameter.get_id() for parameter in self.parameters)


def fold_definitions(term: Term, definitions: Sequence[Definition]) -> Term:
    """Replace each instance of a definition in a term with its symbol, outermost first.

    >>> up, down = (z3.Function(name, z3.IntSort(), z3.BoolSort()) for name in ("up", "down"))
    >>> n, m = z3.Ints("n m")
    >>> fold_definitions(z3.Or(up(m), z3.Not(up(m))), [Definition(down, (n,), z3.Not(up(n)))])
    Or(up(m), down(m))
    """
    return Folding(definitions)(term)


class Folding:
    """Folds a fixed list of definitions, and caches the results for shared subterms."""

    def __init__(self, definitions: Sequence[Definition]) -> None:
        """Store the definitions. If several match, the first is used."""
        self._definitions = definitions
        self._known = memoized(self._folded)

    def __call__(self, term: Term) -> Term:
        """Return the folded term."""
        return self._known(term)

    def _folded(self, term: Term) -> Term:
        root = _root(term)
        for definition in self._definitions:
            arguments = definition.match(term) if definition.root == root else None
            if arguments is not None:
                return definition.symbol(*map(self, arguments))
        if z3.is_quantifier(term):
            chosen, body = open_quantifier(term)
            close = z3.ForAll if term.is_forall() else z3.Exists
            return close(list(chosen), self(body))
        children = _children(term)
        return _with_children(term, *map(self, children)) if children else term


@memoized
def _children(term: Term) -> tuple[Term, ...]:
    return tuple(term.children())


@memoized
def _with_children(term: Term, *children: Term) -> Term:
    return term.decl()(*children)


@memoized
def open_quantifier(quantifier: Term) -> tuple[tuple[Term, ...], Term]:
    """Return a quantifier's variables as constants, and its body. Clashing names are renamed.

    >>> n, up = z3.Int("n"), z3.Function("up", z3.IntSort(), z3.BoolSort())
    >>> open_quantifier(z3.ForAll([n], up(n)))
    ((n,), up(n))
    """
    taken = set(_constants(quantifier.body()))
    chosen: list[Term] = []
    for position in range(quantifier.num_vars()):
        name = quantifier.var_name(position)
        while name in taken:
            name += "\N{SUBSCRIPT ONE}"
        taken.add(name)
        chosen.append(z3.Const(name, quantifier.var_sort(position)))
    # de Bruijn indices count from the innermost variable, so the last one comes first
    return tuple(chosen), z3.substitute_vars(quantifier.body(), *reversed(chosen))


@memoized
def _root(term: Term) -> int | None:
    """Return the ID of a term's outermost symbol, or None for a quantifier or a variable."""
    return int(term.decl().get_id()) if z3.is_app(term) else None


def _matches(
    pattern: Term, term: Term, parameters: frozenset[int], bindings: dict[int, Term]
) -> bool:
    if pattern.get_id() in parameters:
        if _has_variable(term):
            return False  # it would leave the scope of its quantifier
        known: Term = bindings.setdefault(pattern.get_id(), term)
        return bool(known.eq(term))
    if z3.is_var(pattern):
        return bool(pattern.eq(term))
    if _root(pattern) != _root(term) or _binder(pattern) != _binder(term):
        return False
    expected = _children(pattern)
    actual = _children(term)
    return len(expected) == len(actual) and all(
        _matches(left, right, parameters, bindings)
        for left, right in zip(expected, actual, strict=True)
    )


def _binder(term: Term) -> tuple[object, ...]:
    """Return the kind of a quantifier and the sorts of its variables, or nothing."""
    if not z3.is_quantifier(term):
        return ()
    return (term.is_forall(), *(term.var_sort(index) for index in range(term.num_vars())))


@memoized
def _has_variable(term: Term) -> bool:
    return z3.is_var(term) or any(map(_has_variable, _children(term)))


def _constants(term: Term) -> Iterator[str]:
    """Yield the names of the constants in a term."""
    if z3.is_const(term):
        yield str(term.decl().name())
    for child in term.children():
        yield from _constants(child)
