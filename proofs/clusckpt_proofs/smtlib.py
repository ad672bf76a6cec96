"""Print Z3 terms as deterministic SMT-LIB 2 text.

Z3's own printer shares and names subterms depending on what else is in memory. This one writes one
command per line and abbreviates nothing.
"""

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from clusckpt_spec.system.terms import Sort, Term, memoized

_OPERATORS = {
    z3.Z3_OP_TRUE: "true",
    z3.Z3_OP_FALSE: "false",
    z3.Z3_OP_NOT: "not",
    z3.Z3_OP_AND: "and",
    z3.Z3_OP_OR: "or",
    z3.Z3_OP_IMPLIES: "=>",
    z3.Z3_OP_EQ: "=",
    z3.Z3_OP_IFF: "=",
    z3.Z3_OP_DISTINCT: "distinct",
    z3.Z3_OP_ITE: "ite",
}
_NAMED = (z3.Z3_OP_UNINTERPRETED, z3.Z3_OP_DT_CONSTRUCTOR)


def text(terms: Sequence[Term], expected: str) -> str:
    """Return a script that declares the symbols, asserts the terms and checks satisfiability.

    Raises:
        ValueError: for an operator that the specification does not use.

    >>> flag = z3.Bool("flag")
    >>> print(text([flag, z3.Not(flag)], "unsat"), end="")
    ; clusckpt: the answer is unsat
    (set-logic ALL)
    (declare-fun flag () Bool)
    (assert flag)
    (assert (not flag))
    (check-sat)
    """
    fragments = [_term(term, ()) for term in terms]
    combined = _combine("", fragments)
    head = [f"; clusckpt: the answer is {expected}", "(set-logic ALL)"]
    asserted = [f"(assert {fragment.text})" for fragment in fragments]
    return "\n".join([*head, *combined.sorts, *combined.functions, *asserted, "(check-sat)"]) + "\n"


@dataclass(frozen=True)
class _Fragment:
    """A piece of SMT-LIB text and the declarations that it needs."""

    text: str
    sorts: tuple[str, ...] = ()
    functions: tuple[str, ...] = ()


def _combine(source: str, parts: Sequence[_Fragment]) -> _Fragment:
    """Return `source` with the declarations of its parts, in order of first use."""
    sorts = {line: None for part in parts for line in part.sorts}
    functions = {line: None for part in parts for line in part.functions}
    return _Fragment(source, tuple(sorts), tuple(functions))


@memoized
def _term(term: Term, enclosing: tuple[str, ...]) -> _Fragment:
    if z3.is_quantifier(term):
        return _quantified(term, enclosing)
    if z3.is_var(term):
        return _Fragment(enclosing[-1 - z3.get_var_index(term)])
    parts = [_head(term.decl()), *(_term(part, enclosing) for part in term.children())]
    if len(parts) == 1:
        return parts[0]
    return _combine(f"({' '.join(fragment.text for fragment in parts)})", parts)


@memoized
def _head(declaration: z3.FuncDeclRef) -> _Fragment:
    kind = declaration.kind()
    name = str(declaration.name())
    if kind in _OPERATORS:
        return _Fragment(_OPERATORS[kind])
    if kind not in _NAMED:
        message = f"operator {name!r} is not supported in certificates"
        raise ValueError(message)
    domain = [_sort(declaration.domain(index)) for index in range(declaration.arity())]
    target = _sort(declaration.range())
    head = _combine(name, [*domain, target])
    if kind == z3.Z3_OP_DT_CONSTRUCTOR:
        return head
    declared = f"(declare-fun {name} ({' '.join(sort.text for sort in domain)}) {target.text})"
    return _Fragment(name, head.sorts, (declared,))


def _quantified(term: Term, enclosing: tuple[str, ...]) -> _Fragment:
    names: tuple[str, ...] = ()
    for index in range(term.num_vars()):
        names += (_fresh_name((*enclosing, *names), term.var_name(index)),)
    sorts = [_sort(term.var_sort(index)) for index in range(term.num_vars())]
    bound = " ".join(f"({name} {sort.text})" for name, sort in zip(names, sorts, strict=True))
    quantifier = "forall" if term.is_forall() else "exists"
    body = _term(term.body(), (*enclosing, *names))
    return _combine(f"({quantifier} ({bound}) {body.text})", [*sorts, body])


@memoized
def _sort(sort: Sort) -> _Fragment:
    name = str(sort.name())
    if sort.kind() == z3.Z3_DATATYPE_SORT:
        elements = (sort.constructor(index).name() for index in range(sort.num_constructors()))
        listed = " ".join(f"({element})" for element in elements)
        return _Fragment(name, (f"(declare-datatypes (({name} 0)) (({listed})))",))
    if sort.kind() == z3.Z3_UNINTERPRETED_SORT:
        return _Fragment(name, (f"(declare-sort {name} 0)",))
    return _Fragment(name)


def _fresh_name(taken: Sequence[str], name: str) -> str:
    """Return `name`, with underscores appended until it is not in `taken`."""
    return name if name not in taken else _fresh_name(taken, f"{name}_")
