"""Convert Z3 terms to simplified syntax trees for printing.

Nested conjunctions are flattened, neutral constants are dropped, a negated equation becomes an
inequation, and nested if-then-else terms become one list of cases in which the first match applies.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

import z3

from clusckpt_spec.prose.folding import open_quantifier
from clusckpt_spec.system.terms import Term, memoized

AND: Final = "\N{LOGICAL AND}"
OR: Final = "\N{LOGICAL OR}"
NOT: Final = "\N{NOT SIGN}"
IMPLIES: Final = "\N{RIGHTWARDS ARROW}"
IFF: Final = "\N{LEFT RIGHT ARROW}"
EQUAL: Final = "="
UNEQUAL: Final = "\N{NOT EQUAL TO}"
AT_MOST: Final = "\N{LESS-THAN OR EQUAL TO}"
AT_LEAST: Final = "\N{GREATER-THAN OR EQUAL TO}"
FOR_ALL: Final = "\N{FOR ALL}"
EXISTS: Final = "\N{THERE EXISTS}"


@dataclass(frozen=True, slots=True)
class Atom:
    """A name, alone or applied to arguments."""

    name: str
    arguments: tuple[Formula, ...] = ()


@dataclass(frozen=True, slots=True)
class Negation:
    """A negated formula."""

    part: Formula


@dataclass(frozen=True, slots=True)
class Junction:
    """Two or more parts, joined by a logical or arithmetic operator."""

    sign: str
    parts: tuple[Formula, ...]


@dataclass(frozen=True, slots=True)
class Relation:
    """An equation, inequation, inequality, equivalence or implication."""

    sign: str
    left: Formula
    right: Formula


@dataclass(frozen=True, slots=True)
class Binder:
    """A quantifier, with its variable declarations as text, and its body."""

    sign: str
    variables: str
    body: Formula


@dataclass(frozen=True, slots=True)
class Cases:
    """Values with conditions. The first true condition selects the value, or else `otherwise`."""

    cases: tuple[tuple[Formula, Formula], ...]
    otherwise: Formula


Formula = Atom | Negation | Junction | Relation | Binder | Cases

TRUE: Final = Atom("true")
FALSE: Final = Atom("false")
_JUNCTIONS: Final = {z3.Z3_OP_AND: AND, z3.Z3_OP_OR: OR}
_RELATIONS: Final = {
    z3.Z3_OP_EQ: EQUAL,
    z3.Z3_OP_IFF: IFF,
    z3.Z3_OP_IMPLIES: IMPLIES,
    z3.Z3_OP_DISTINCT: UNEQUAL,
    z3.Z3_OP_LT: "<",
    z3.Z3_OP_GT: ">",
    z3.Z3_OP_LE: AT_MOST,
    z3.Z3_OP_GE: AT_LEAST,
}
_ARITHMETIC: Final = {z3.Z3_OP_ADD: "+", z3.Z3_OP_SUB: "-", z3.Z3_OP_MUL: "*"}


@memoized
def formula(term: Term) -> Formula:
    """Return the syntax tree of a term.

    >>> a, b, c = z3.Bools("a b c")
    >>> formula(z3.And(z3.And(a, b), z3.BoolVal(True), c)) == formula(z3.And(a, b, c))
    True
    """
    if z3.is_quantifier(term):
        chosen, body = open_quantifier(term)
        sign = FOR_ALL if term.is_forall() else EXISTS
        return Binder(
            sign,
            format_variables((str(variable), str(variable.sort())) for variable in chosen),
            formula(body),
        )
    kind = term.decl().kind()
    parts = tuple(formula(part) for part in term.children())
    if kind in _RELATIONS and len(parts) == len(("left", "right")):
        equivalence = kind == z3.Z3_OP_EQ and z3.is_bool(term.arg(0))
        return Relation(IFF if equivalence else _RELATIONS[kind], *parts)
    if kind in _JUNCTIONS:
        return junction(_JUNCTIONS[kind], parts)
    if kind in _ARITHMETIC and len(parts) > 1:
        return Junction(_ARITHMETIC[kind], parts)
    if kind in {z3.Z3_OP_NOT, z3.Z3_OP_ITE}:
        return negation(*parts) if kind == z3.Z3_OP_NOT else cases(*parts)
    return application(term, parts)


def format_variables(variables: Iterable[tuple[str, str]]) -> str:
    """Format variable declarations, grouping consecutive variables of the same sort.

    >>> format_variables([("r", "Resource"), ("p", "Key"), ("k", "Key")])
    'r : Resource, p, k : Key'
    """
    groups: list[tuple[str, list[str]]] = []
    for name, sort in variables:
        if groups and groups[-1][0] == sort:
            groups[-1][1].append(name)
        else:
            groups.append((sort, [name]))
    return ", ".join(f"{', '.join(names)} : {sort}" for sort, names in groups)


def junction(sign: str, parts: Iterable[Formula]) -> Formula:
    """Return a flattened conjunction or disjunction, without neutral constants."""
    neutral, absorbing = (TRUE, FALSE) if sign == AND else (FALSE, TRUE)
    kept: list[Formula] = []
    for part in parts:
        if part == absorbing:
            return absorbing
        if isinstance(part, Junction) and part.sign == sign:
            kept.extend(part.parts)
        elif part != neutral:
            kept.append(part)
    if not kept:
        return neutral
    return kept[0] if len(kept) == 1 else Junction(sign, tuple(kept))


def negation(part: Formula) -> Formula:
    """Negate a formula, simplifying double negations and negated equations."""
    match part:
        case Negation(inner):
            return inner
        case Relation("=", left, right):
            return Relation(UNEQUAL, left, right)
        case Relation("\N{NOT EQUAL TO}", left, right):
            return Relation(EQUAL, left, right)
    return Negation(part)


def cases(condition: Formula, then: Formula, otherwise: Formula) -> Formula:
    """Return an if-then-else as one list of cases, flattening nested ones."""
    branches: list[tuple[Formula, Formula]] = []
    if isinstance(then, Cases):
        branches += [(value, junction(AND, (condition, inner))) for value, inner in then.cases]
        then = then.otherwise
    branches.append((then, condition))
    if isinstance(otherwise, Cases):
        return Cases((*branches, *otherwise.cases), otherwise.otherwise)
    if len(branches) == 1 and isinstance(condition, Negation):
        return Cases(((otherwise, condition.part),), then)
    if len(branches) > 1 and _in_case(condition, otherwise) == then:
        return Cases(tuple(branches[:-1]), otherwise)
    return Cases(tuple(branches), otherwise)


def _in_case(condition: Formula, value: Formula) -> Formula:
    """Rewrite a value under the assumption that the condition, if it is an equation, holds."""
    match condition, value:
        case Relation("=", left, right), _ if value == left:
            return right
        case _, Atom(name, arguments):
            return Atom(name, tuple(_in_case(condition, argument) for argument in arguments))
    return value


def application(term: Term, arguments: tuple[Formula, ...]) -> Formula:
    """Return a name applied to arguments. Resource states are printed with spaces for `_`."""
    is_literal = z3.is_int_value(term) or z3.is_rational_value(term) or z3.is_bv_value(term)
    name = str(term if is_literal or z3.is_string_value(term) else term.decl().name())
    if arguments and (indices := term.decl().params()):
        name += f"[{', '.join(map(str, indices))}]"
    if term.decl().kind() == z3.Z3_OP_DT_CONSTRUCTOR:
        name = name.replace("_", " ")
    return Atom(name, arguments)
