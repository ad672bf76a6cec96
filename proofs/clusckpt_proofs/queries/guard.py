"""Turn what z3py would silently misread into errors, while a user's function runs.

z3py gives `a == b` the truth value False if the terms are written differently, and takes a surplus
argument, as in `Implies(a, b, c)`, for a context that it ignores. Neither shows in the formula.
"""

import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any, Final

import z3

from clusckpt_proofs.queries.mistakes import is_trusted, reject, reporting_caught_errors
from clusckpt_proofs.queries.names import as_term
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.terms import Term

_CONTEXT_OF: Final = "_ctx_from_ast_arg_list"

_LITERALS: Final = (z3.Z3_OP_DT_CONSTRUCTOR, z3.Z3_OP_TRUE, z3.Z3_OP_FALSE)


def _check_truth_value(term: Term) -> None:
    caller = sys._getframe(2)  # noqa: SLF001
    if (not is_trusted(caller) or caller.f_code is z3.BoolVal.__code__) and _is_undecided(term):
        reject(
            "a formula is used with Python's and, or, not, in, if, any or all",
            "use z3's And, Or, Not or If",
        )


def _check_context(_terms: Iterable[Term], context: object = None) -> None:
    if not isinstance(context, z3.Context | None):
        name = sys._getframe(2).f_code.co_name  # noqa: SLF001
        reject(f"{name} has too many arguments", "combine them with And or Or")


def _check_reading(_reading: Reading, other: object) -> None:
    if isinstance(other, str):
        reject("a reading is compared with a string", "compare s.reading.name")


def _is_undecided(term: Term) -> bool:
    """Return whether Python's truth value of a term can be wrong in some state."""
    parts = term.children() if z3.is_eq(term) else [term]
    if not z3.is_expr(term) or (z3.is_eq(term) and parts[0].eq(parts[1])):
        return False
    return not all(any(z3.is_app_of(part, kind) for kind in _LITERALS) for part in parts)


@contextmanager
def _checked(owner: object, name: str, check: Callable[..., None]) -> Iterator[None]:
    """Run a check before each call of a function, with the same arguments."""
    original = getattr(owner, name)

    def checked(*arguments: object) -> Any:  # noqa: ANN401 - as the original
        check(*arguments)
        return original(*arguments)

    setattr(owner, name, checked)
    try:
        yield
    finally:
        setattr(owner, name, original)


@contextmanager
def _comparing_names(operator: str) -> Iterator[None]:
    """Let a node, resource or key be compared with its name in a design."""
    original = getattr(z3.ExprRef, operator)

    def compare(term: Term, other: object) -> Term:
        return original(
            term, as_term(other, term.sort().name().lower()) if isinstance(other, str) else other
        )

    setattr(z3.ExprRef, operator, compare)
    try:
        yield
    finally:
        setattr(z3.ExprRef, operator, original)


@contextmanager
def guarded() -> Iterator[None]:
    """Raise a `QueryError` if Python evaluates a formula, or z3py ignores an argument."""
    with (
        reporting_caught_errors(),
        _checked(z3.AstRef, "__bool__", _check_truth_value),
        # The name is private. Without it, queries still work, and a test reports the lost check.
        _checked(z3.z3, _CONTEXT_OF, _check_context)
        if hasattr(z3.z3, _CONTEXT_OF)
        else nullcontext(),
        _checked(Reading, "__eq__", _check_reading),
        _comparing_names("__eq__"),
        _comparing_names("__ne__"),
    ):
        yield
