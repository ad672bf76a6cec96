"""Print the formula of a query in the notation of the specification."""

import sys
from typing import Final

import z3

from clusckpt_proofs.queries.building import NEXT, SYMBOLS
from clusckpt_proofs.queries.names import names_in
from clusckpt_spec.prose.formula import (
    AND,
    AT_LEAST,
    AT_MOST,
    EXISTS,
    FOR_ALL,
    IFF,
    IMPLIES,
    NOT,
    OR,
    UNEQUAL,
    formula,
)
from clusckpt_spec.prose.layout import lines
from clusckpt_spec.prose.predicates import PRIME
from clusckpt_spec.system.terms import Term

MAX_SUBTERMS: Final = 200
"""How many subterms are printed. The rest of a longer formula becomes an ellipsis."""

ELLIPSIS: Final = "\N{HORIZONTAL ELLIPSIS}"
_SUBSCRIPT: Final = "\N{SUBSCRIPT ONE}"
_ASCII: Final = str.maketrans(
    {FOR_ALL: "forall", EXISTS: "exists", AND: "&", OR: "|", NOT: "!", IMPLIES: "->", IFF: "<->"}
    | {UNEQUAL: "!=", PRIME: "'", ELLIPSIS: "...", _SUBSCRIPT: "_1", AT_MOST: "<=", AT_LEAST: ">="}
)
_COUNTS: Final = {
    **dict.fromkeys((z3.Z3_OP_PB_AT_MOST, z3.Z3_OP_PB_LE), z3.ArithRef.__le__),
    **dict.fromkeys((z3.Z3_OP_PB_AT_LEAST, z3.Z3_OP_PB_GE), z3.ArithRef.__ge__),
    z3.Z3_OP_PB_EQ: z3.ArithRef.__eq__,
}
"""`AtMost` and its relatives, which are printed as comparisons of a sum."""


def formula_text(term: Term, *, asks_reachable: bool = False) -> str:
    """Return the formula that was proved, or for a reachability query the one that it negates."""
    if asks_reachable:
        term = _question(term)
    return "\n".join(lines(formula(_Renamer().renamed(term, ()))))


def printable(text: str) -> str:
    """Return a formula in ASCII notation if standard output cannot encode it, as in a code page."""
    try:
        text.encode(getattr(sys.stdout, "encoding", None) or "utf-8")
    except UnicodeEncodeError:
        return text.translate(_ASCII)
    return text


def _question(denial: Term) -> Term:
    """Turn `ForAll(x, Not(body))` back into `Exists(x, body)`."""
    if not z3.is_quantifier(denial):
        return denial.arg(0)
    bound = [z3.Const(denial.var_name(at), denial.var_sort(at)) for at in range(denial.num_vars())]
    return z3.Exists(bound, z3.substitute_vars(denial.body().arg(0), *reversed(bound)))


def _without_mark(constant: Term) -> Term:
    """Return a variable that is free in a part of a formula under its user's name."""
    name, mark, _ = constant.decl().name().partition("!")
    return z3.Const(name, constant.sort()) if mark and not names_in(constant) else constant


class _Renamer:
    """Gives symbols their primes and variables distinct plain names, and shortens the formula."""

    def __init__(self) -> None:
        self._remaining = MAX_SUBTERMS

    def renamed(self, term: Term, scope: tuple[Term, ...]) -> Term:
        if z3.is_var(term):
            return scope[-1 - z3.get_var_index(term)]
        if self._remaining <= 0 and term.children():
            return z3.Const(ELLIPSIS, term.sort())
        self._remaining -= 1
        if z3.is_quantifier(term):
            return self._quantified(term, scope)
        parts: list[Term] = []
        for child in term.children():
            # A long premise must not hide the conclusion.
            reserved = self._remaining // 2 if z3.is_implies(term) and not parts else 0
            self._remaining -= reserved
            parts.append(self.renamed(child, scope))
            self._remaining += reserved
            if (z3.is_and(term) or z3.is_or(term)) and parts[-1].eq(z3.Bool(ELLIPSIS)):
                break
        if parts and (compare := _COUNTS.get(term.decl().kind())):
            limit, *weights = term.decl().params()
            pairs = zip(parts, weights or [1] * len(parts), strict=True)
            return compare(z3.Sum([z3.If(part, weight, 0) for part, weight in pairs]), limit)
        name = term.decl().name()
        if name.endswith(NEXT):
            sorts = [part.sort() for part in (*parts, term)]
            return z3.Function(name.removesuffix(NEXT) + PRIME, *sorts)(*parts)
        return term.decl()(*parts) if parts else _without_mark(term)

    def _quantified(self, term: Term, scope: tuple[Term, ...]) -> Term:
        if term.is_lambda():
            return z3.Const(ELLIPSIS, term.sort())
        inner = scope
        for index in range(term.num_vars()):
            name = term.var_name(index).partition("!")[0]
            while name in SYMBOLS or any(name == other.decl().name() for other in inner):
                name += _SUBSCRIPT
            inner += (z3.Const(name, term.var_sort(index)),)
        close = z3.ForAll if term.is_forall() else z3.Exists
        return close(list(inner[len(scope) :]), self.renamed(term.body(), inner))
