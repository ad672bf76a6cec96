"""Lay out formulas as lines of text, with few parentheses and with line breaks at operators.

Mixed conjunctions and disjunctions are always parenthesized, so the reader does not need to know
their precedence.
"""

from typing import Final

from clusckpt_spec.prose.formula import (
    AND,
    AT_LEAST,
    AT_MOST,
    EQUAL,
    IFF,
    IMPLIES,
    NOT,
    OR,
    UNEQUAL,
    Atom,
    Binder,
    Cases,
    Formula,
    Junction,
    Negation,
    Relation,
)

WIDTH: Final = 90
"""The maximum length of a line."""

_INDENT: Final = 4
_PRECEDENCE: Final = {
    IFF: 1,
    IMPLIES: 2,
    **dict.fromkeys((AND, OR), 3),
    **dict.fromkeys((EQUAL, UNEQUAL, "<", ">", AT_MOST, AT_LEAST), 5),
    **dict.fromkeys("+-*", 6),
}
_NEGATION_PRECEDENCE: Final = 4
_ATOM_PRECEDENCE: Final = 7


def flat(formula: Formula) -> str:
    """Format a formula on one line.

    >>> p, q = Atom("p"), Atom("q")
    >>> flat(Relation(EQUAL, p, q))
    'p = q'
    """
    match formula:
        case Atom(name, arguments):
            return f"{name}({', '.join(map(flat, arguments))})" if arguments else name
        case Negation(part):
            return NOT + _flat_operand(part, _ATOM_PRECEDENCE)
        case Junction(sign, parts):
            return f" {sign} ".join(_flat_operand(part, _PRECEDENCE[sign] + 1) for part in parts)
        case Relation(sign, left, right):
            precedence = _PRECEDENCE[sign] + 1
            return f"{_flat_operand(left, precedence)} {sign} {_flat_operand(right, precedence)}"
        case Binder(sign, variables, body):
            return f"{sign} {variables}. {flat(body)}"
        case Cases(cases, otherwise):
            listed = [f"{flat(value)} if {flat(condition)}" for value, condition in cases]
            return "; ".join([*listed, f"{flat(otherwise)} otherwise"])


def lines(formula: Formula, width: int = WIDTH) -> list[str]:
    """Format a formula on one line if it fits, or else break it at its outermost operators."""
    if isinstance(formula, Cases):
        return _cases(formula, width)
    whole = flat(formula)
    return [whole] if len(whole) <= width else _wrap(formula, width)


def equation(left: str, sign: str, right: Formula, width: int = WIDTH) -> list[str]:
    """Format `left sign right`, with `right` on the following lines if it does not fit."""
    if not isinstance(right, Cases) and len(f"{left} {sign} {flat(right)}") <= width:
        return [f"{left} {sign} {flat(right)}"]
    return [f"{left} {sign}", *indented(lines(right, width - _INDENT))]


def indented(texts: list[str], by: int = _INDENT) -> list[str]:
    """Indent each line."""
    return [" " * by + text for text in texts]


def _wrap(formula: Formula, width: int) -> list[str]:
    """Break a formula that is too long for one line. Atoms are never broken."""
    match formula:
        case Junction(sign, parts):
            operands = [_operand_lines(part, _PRECEDENCE[sign] + 1, width - 2) for part in parts]
            return _fill(sign, operands, width)
        case Relation(sign, left, right):
            precedence = _PRECEDENCE[sign] + 1
            beside = _operand_lines(right, precedence, width - 2)
            return [*_operand_lines(left, precedence, width), *_prefixed(f"{sign} ", beside)]
        case Negation(part):
            return _prefixed(NOT, _operand_lines(part, _ATOM_PRECEDENCE, width - 1))
        case Binder(sign, variables, body):
            return [f"{sign} {variables}.", *indented(lines(body, width - _INDENT))]
    return [flat(formula)]


def _precedence(formula: Formula) -> int:
    match formula:
        case Atom():
            return _ATOM_PRECEDENCE
        case Negation():
            return _NEGATION_PRECEDENCE
        case Junction(sign) | Relation(sign):
            return _PRECEDENCE[sign]
        case Binder() | Cases():
            return 0


def _flat_operand(formula: Formula, precedence: int) -> str:
    return flat(formula) if _precedence(formula) >= precedence else f"({flat(formula)})"


def _operand_lines(formula: Formula, precedence: int, width: int) -> list[str]:
    """Format an operand, in parentheses if its precedence is too low."""
    if _precedence(formula) >= precedence:
        return lines(formula, width)
    return _prefixed("(", [*lines(formula, width - 2)], close=")")


def _prefixed(mark: str, texts: list[str], close: str = "") -> list[str]:
    first, *others = texts
    marked = [mark + first, *indented(others, len(mark))]
    return [*marked[:-1], marked[-1] + close]


def _fill(sign: str, parts: list[list[str]], width: int) -> list[str]:
    """Join operands, as many per line as fit. A multi-line operand gets its own lines."""
    result = list(parts[0])
    can_append = len(parts[0]) == 1
    for part in parts[1:]:
        if can_append and len(part) == 1 and len(f"{result[-1]} {sign} {part[0]}") <= width:
            result[-1] = f"{result[-1]} {sign} {part[0]}"
        else:
            result += _prefixed(f"{sign} ", part)
            can_append = len(part) == 1
    return result


def _cases(formula: Cases, width: int) -> list[str]:
    """Format one case per line, with the conditions aligned."""
    values = [flat(value) for value, _ in formula.cases]
    column = max(map(len, [*values, flat(formula.otherwise)])) + 2
    result = []
    for value, (_, condition) in zip(values, formula.cases, strict=True):
        beside = lines(condition, width - column - 3)
        result += _prefixed(f"{value:<{column}}if ", beside)
    return [*result, f"{flat(formula.otherwise):<{column}}otherwise"]
