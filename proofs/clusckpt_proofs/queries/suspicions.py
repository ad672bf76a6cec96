"""Signs that a formula is not the one which its author meant. Valid code can have them too."""

import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Final

import z3

from clusckpt_proofs.queries.building import Evaluation, constants
from clusckpt_spec.signatures import signature
from clusckpt_spec.system.terms import Term, memoized

_TIMES: Final = {
    **dict.fromkeys(("before", "old", "pre", "prev", "previous"), -2),
    **dict.fromkeys(("s", "state"), -1),
    **dict.fromkeys(("after", "new", "next", "nxt", "post", "prime", "succ", "successor"), 2),
}
"""The words in the name of a state that suggest an earlier or a later one."""


def evident_mistake(formula: Term, evaluation: Evaluation, *, asks_reachable: bool) -> str:
    """Return why the truth of a formula says nothing about what its author meant, or ""."""
    if asks_reachable and _is_implication(evaluation.term):
        return (
            "An implication is true wherever its premise is false. To reach both parts, use And. "
            "If either is enough, use Or and Not."
        )
    if evaluation.dropped and (values := constants(formula)):
        return (
            f"The formula has the constant {' and '.join(sorted(values))} in place of "
            f"{', '.join(evaluation.dropped)}. A Python test, such as `is not None`, cannot see a "
            "term's value. Use the term itself, or compare it with ==."
        )
    return ""


def formula_warnings(formula: Term, evaluation: Evaluation) -> Iterator[str]:
    """Yield a warning for each sign."""
    if len(evaluation.arguments.states) > 1:
        yield from _swapped_states(evaluation.function)
    for name in sorted(_rebound(formula, frozenset())):
        yield (
            f"a quantifier binds {name} again, so it may capture the outer {name}; "
            "use for_all or there_exists, which make new variables"
        )
    if _compares_with_itself(formula):
        yield "the formula compares a term with itself"
    if evaluation.unused:
        yield f"the function uses {', '.join(evaluation.unused)}, but the formula does not"
    if tested := evaluation.tested_in_python([*evaluation.calls, *evaluation.arguments.variables]):
        yield (
            f"the formula may depend on a Python test of {tested}, such as is, in or a dictionary "
            "lookup, which cannot see a term's value"
        )
    if values := constants(formula):
        yield (
            f"the formula has the constant {' and '.join(sorted(values))}; check that Python did "
            "not compute it from a term, as with is or in, or from a list that is empty by mistake"
        )


def _is_implication(term: Term) -> bool:
    if z3.is_or(term) or z3.is_and(term) or (z3.is_quantifier(term) and term.is_exists()):
        return any(map(_is_implication, term.children()))
    return bool(z3.is_implies(term))


def _swapped_states(function: Callable[..., Term]) -> Iterator[str]:
    with suppress(ValueError):  # The states are passed as `*arguments`.
        first, second, *_ = signature(function).parameters
        if _time(first) > _time(second):
            yield (
                f"the parameters are ({first}, {second}), so {first} is the state before the step "
                f"and {second} is the state after it; swap them if you meant the opposite"
            )


def _time(name: str) -> tuple[int, list[int]]:
    """Return a key that sorts the names of states from earlier to later.

    >>> sorted(["s_next", "t", "s2", "s", "oldState"], key=_time)
    ['oldState', 's', 's2', 't', 's_next']
    """
    words = re.findall("[A-Z]?[a-z]+|[A-Z]+", name)
    numbers = [int(number) for number in re.findall("[0-9]+", name)]
    return sum(_TIMES.get(word.lower(), 0) for word in words), numbers


@memoized
def _rebound(formula: Term, outer: frozenset[tuple[str, str]]) -> frozenset[str]:
    """Return the variables that a quantifier binds inside another that binds the same one."""
    own = frozenset(
        (formula.var_name(index), formula.var_sort(index).name())
        for index in range(formula.num_vars() if z3.is_quantifier(formula) else 0)
    )
    again = frozenset(name.partition("!")[0] for name, _ in own & outer)
    return again.union(*(_rebound(part, outer | own) for part in formula.children()))


@memoized
def _compares_with_itself(formula: Term) -> bool:
    parts = formula.children()
    is_comparison = z3.is_eq(formula) or z3.is_distinct(formula)
    # A loop over pairs of variables or statuses validly compares each with itself.
    if is_comparison and len(parts) > 1 and parts[0].eq(parts[1]) and parts[0].children():
        return True
    return any(map(_compares_with_itself, parts))
