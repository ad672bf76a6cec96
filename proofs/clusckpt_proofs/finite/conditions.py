"""Boolean conditions with two representations: bit vectors and solver terms.

A constant condition is a Python bool. Any other is either a row of bits, one for each known case,
or a propositional Z3 term. The same evaluator works on both.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, Protocol

import z3
from z3 import z3core

Condition = Any
"""True, False, or a value of the algebra."""

Choice = Any
"""An element of a finite sort: its number, or a one-hot tuple of conditions."""


class Algebra(Protocol):
    """The Boolean operations on conditions. No operand is a Python bool."""

    def negation(self, part: Condition) -> Condition:
        """Return the negation of a condition."""

    def conjunction(self, parts: list[Condition]) -> Condition:
        """Return the conjunction of two or more conditions."""

    def disjunction(self, parts: list[Condition]) -> Condition:
        """Return the disjunction of two or more conditions."""


@dataclass(frozen=True)
class BitAlgebra:
    """Conditions as rows of bits, where bit `i` is the value in case `i`."""

    every: int
    """The row with the bit of every case set."""

    def negation(self, part: Condition) -> Condition:
        """Return the cases in which the condition is false."""
        return self.every ^ part

    def conjunction(self, parts: list[Condition]) -> Condition:
        """Return the cases in which all conditions are true."""
        row = self.every
        for part in parts:
            row &= part
        return self._simplify(row)

    def disjunction(self, parts: list[Condition]) -> Condition:
        """Return the cases in which some condition is true."""
        row = 0
        for part in parts:
            row |= part
        return self._simplify(row)

    def _simplify(self, row: int) -> Condition:
        """Convert a constant row to a bool, so that evaluation can short-circuit."""
        if row == self.every:
            return True
        return row or False


@dataclass(frozen=True)
class TermAlgebra:
    """Conditions as propositional Z3 terms.

    The terms are built with Z3's C API. `z3.And` checks the sort of every operand, which takes ten
    times as long, and there are millions of terms.
    """

    def negation(self, part: Condition) -> Condition:
        """Return the negated term."""
        context = part.ctx
        return z3.BoolRef(z3core.Z3_mk_not(context.ref(), part.as_ast()), context)

    def conjunction(self, parts: list[Condition]) -> Condition:
        """Return the conjunction of the terms."""
        return _joined(z3core.Z3_mk_and, parts)

    def disjunction(self, parts: list[Condition]) -> Condition:
        """Return the disjunction of the terms."""
        return _joined(z3core.Z3_mk_or, parts)


def _joined(make: Callable[..., Any], parts: list[Condition]) -> Condition:
    context = parts[0].ctx
    arguments = (z3.Ast * len(parts))(*(part.as_ast() for part in parts))
    return z3.BoolRef(make(context.ref(), len(parts), arguments), context)


@dataclass(frozen=True)
class Logic:
    """Boolean operations and element comparisons over any algebra, with constant folding."""

    algebra: Algebra

    def no(self, part: Condition) -> Condition:
        """Return the negation of a condition."""
        return (not part) if isinstance(part, bool) else self.algebra.negation(part)

    def every(self, parts: Iterable[Condition]) -> Condition:
        """Return the conjunction, without consuming the parts after a false one."""
        kept = []
        for part in parts:
            if part is False:
                return False
            if part is not True:
                kept.append(part)
        if len(kept) < 2:  # noqa: PLR2004 - the algebra combines two conditions or more
            return kept[0] if kept else True
        return self.algebra.conjunction(kept)

    def some(self, parts: Iterable[Condition]) -> Condition:
        """Return the disjunction, without consuming the parts after a true one."""
        kept = []
        for part in parts:
            if part is True:
                return True
            if part is not False:
                kept.append(part)
        if len(kept) < 2:  # noqa: PLR2004 - the algebra combines two conditions or more
            return kept[0] if kept else False
        return self.algebra.disjunction(kept)

    def same(self, left: Condition, right: Condition) -> Condition:
        """Return the condition that two conditions are equivalent."""
        if isinstance(left, bool):
            return right if left else self.no(right)
        if isinstance(right, bool):
            return left if right else self.no(left)
        both = self.every((left, right))
        return self.some((both, self.no(self.some((left, right)))))

    def equal(self, left: Choice, right: Choice) -> Condition:
        """Return the condition that two elements are equal."""
        if isinstance(left, int):
            return left == right if isinstance(right, int) else right[left]
        if isinstance(right, int):
            return left[right]
        return self.some(self.every(pair) for pair in zip(left, right, strict=True))

    def either(self, test: Condition, chosen: Condition, other: Condition) -> Condition:
        """Return if-then-else for conditions."""
        if isinstance(test, bool):
            return chosen if test else other
        return self.some((self.every((test, chosen)), self.every((self.no(test), other))))

    def one_of(self, test: Condition, chosen: Choice, other: Choice, size: int) -> Choice:
        """Return if-then-else for elements of a sort of the given size."""
        if isinstance(test, bool):
            return chosen if test else other
        if isinstance(chosen, int) and chosen == other:
            return chosen
        pairs = zip(one_hot(chosen, size), one_hot(other, size), strict=True)
        return tuple(self.either(test, left, right) for left, right in pairs)


def one_hot(choice: Choice, size: int) -> tuple[Condition, ...]:
    """Return an element as a one-hot tuple of conditions.

    >>> one_hot(1, 3)
    (False, True, False)
    """
    if isinstance(choice, int):
        return tuple(number == choice for number in range(size))
    return tuple(choice)
