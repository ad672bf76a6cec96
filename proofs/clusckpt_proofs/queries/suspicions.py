"""Signs in a finished formula that it is not the one which its author meant."""

from collections.abc import Callable, Iterator

import z3

from clusckpt_proofs.queries.evaluation import Evaluation
from clusckpt_proofs.queries.formulas import state_symbols
from clusckpt_proofs.queries.mistakes import error_at
from clusckpt_spec.prose.folding import open_quantifier
from clusckpt_spec.system.terms import Term, memoized


def reject_computed_constants(
    formula: Term, evaluation: Evaluation, is_proved: Callable[[Term], bool]
) -> None:
    """Reject a formula with a suspect constant, unless it is proved whatever was meant there."""
    present = [suspect for suspect in evaluation.suspects if _contains(formula, suspect[0])]
    constants = (constant for constant, _ in present)
    if present and not is_proved(_at_worst(formula, True, *constants)):  # noqa: FBT003
        constant, place = present[0]
        value = "true" if z3.is_true(z3.simplify(constant)) else "false"
        raise error_at(
            *place,
            f"Python computed the constant {value} here, and the verdict depends on it",
            "is, in and isinstance cannot see the value of a term, and a function must be called; "
            "compare terms with ==, as in s.registry(n, k) == s.absent()",
        )


def doubts(formula: Term, evaluation: Evaluation) -> Iterator[str]:
    """Yield a warning for each sign that valid code can also have."""
    for name in sorted(_rebound(formula, frozenset())):
        yield (
            f"a quantifier binds {name} again, so it may capture the outer {name}; "
            "use for_all or there_exists, which make new variables"
        )
    if _compares_with_itself(formula):
        yield "the formula compares a term with itself"
    if unused := sorted(evaluation.calls.keys() - state_symbols(formula)):
        yield f"the function uses {', '.join(unused)}, but the formula does not"


@memoized
def _contains(formula: Term, *parts: Term) -> bool:
    """Return whether one of some constants occurs in a formula."""
    return any(formula.eq(part) for part in parts) or any(
        _contains(child, *parts) for child in formula.children()
    )


@memoized
def _at_worst(formula: Term, is_positive: bool, *constants: Term) -> Term:  # noqa: FBT001 - memoized
    """Return a formula that implies this one, whatever formulas replace some of its constants.

    Each occurrence gets the value that makes the whole hardest to prove.

    >>> a, true = z3.Bool("a"), z3.BoolVal(True)
    >>> _at_worst(z3.Implies(z3.And(a, true), true), True, true)
    Implies(And(a, True), False)
    """
    if not _contains(formula, *constants):
        return formula
    if z3.is_quantifier(formula):
        variables, body = open_quantifier(formula)
        close = z3.ForAll if formula.is_forall() else z3.Exists
        return close(list(variables), _at_worst(body, is_positive, *constants))
    parts = formula.children()
    if z3.is_not(formula) or z3.is_implies(formula):
        signs = [not is_positive, is_positive]
    elif parts and (z3.is_and(formula) or z3.is_or(formula)):
        signs = [is_positive] * len(parts)
    else:
        return z3.BoolVal(not is_positive)
    return formula.decl()(
        *(_at_worst(*pair, *constants) for pair in zip(parts, signs, strict=False))
    )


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
