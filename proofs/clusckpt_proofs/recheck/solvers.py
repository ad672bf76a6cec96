"""Run Z3 and cvc5 on SMT-LIB text.

Some SMT-LIB commands write files, so `unsafe_reason` must accept a text before a solver sees it.
"""

import math
import re
from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache

import cvc5
import z3

from clusckpt_spec.system.solver import check_interruptibly, new_context

SolverResult = str
"""`sat`, `unsat`, or the reason why the solver gave neither."""


def z3_answer(text: str, milliseconds: int) -> SolverResult:
    """Return the result of Z3, using a fresh context.

    >>> z3_answer("(declare-fun a () Bool)(assert (not (= a a)))(check-sat)", 1000)
    'unsat'
    """
    # Quantifier instantiation is usually fast or does not end. In the second case it helps to
    # expand the equations that define the next state as macros.
    for has_macros, share in ((False, 0.1), (True, 0.9)):
        context = new_context()
        solver = z3.Solver(ctx=context)
        solver.set("macro_finder", has_macros)
        try:
            solver.add(z3.parse_smt2_string(text, ctx=context))
        except z3.Z3Exception as error:
            return f"parse error: {_first_line(error)}"
        if (answer := check_interruptibly(solver, math.ceil(milliseconds * share))) != z3.unknown:
            break
    return f"unknown: {solver.reason_unknown()}" if answer == z3.unknown else str(answer)


def cvc5_answer(text: str, milliseconds: int) -> SolverResult:
    """Return the result of cvc5.

    >>> cvc5_answer("(set-logic ALL)(declare-fun a () Bool)(assert a)(check-sat)", 1000)
    'sat'
    """
    solver = cvc5.Solver(cvc5.TermManager())
    solver.setOption("tlimit-per", str(milliseconds))
    solver.setOption("fresh-binders", "true")
    # When E-matching runs out of instances, enumerate more. This is complete for stratified sorts.
    solver.setOption("full-saturate-quant", "true")
    parser = cvc5.InputParser(solver)
    parser.setStringInput(cvc5.InputLanguage.SMT_LIB_2_6, text, "certificate")
    symbols = parser.getSymbolManager()
    outputs = []
    try:
        while not (command := parser.nextCommand()).isNull():
            outputs.append(command.invoke(solver, symbols).strip())
    except (RuntimeError, ValueError) as error:
        return f"parse error: {_first_line(error)}"
    # Declarations print nothing and errors print a message, so expect exactly one output.
    answers = [answer for answer in outputs if answer]
    return answers[0] if len(answers) == 1 else f"parse error: {' '.join(answers) or 'no output'}"


SOLVERS: Mapping[str, Callable[[str, int], SolverResult]] = {"z3": z3_answer, "cvc5": cvc5_answer}
"""Both solvers, by name."""


def versions() -> Mapping[str, str]:
    """Return the version of each solver."""
    return {"z3": z3.get_version_string(), "cvc5": cvc5.__version__}


def _first_line(error: Exception) -> str:
    return (str(error).strip() or type(error).__name__).splitlines()[0]


_ALLOWED = re.compile(r"\((set-logic ALL|declare-(sort|fun|datatypes) |assert |check-sat)")
_CHARACTERS = re.compile(r"[A-Za-z0-9_=>() \-]*")
_HEADER_COMMENT = "; clusckpt: the answer is "
_CHECK_SAT = "(check-sat)"
_END = f"{_CHECK_SAT}\n"


def unsafe_reason(text: str) -> str | None:
    r"""Return the reason why a text must not be passed to a solver, or None if it is safe.

    >>> unsafe_reason("(set-logic ALL)\n(assert true)\n(check-sat)\n") is None
    True
    >>> unsafe_reason('(set-option :diagnostic-output-channel "x")\n(check-sat)\n')
    'line 1 is not a declaration, an assertion or the final (check-sat)'
    """
    lines = text.splitlines()
    if not lines or lines[-1] != _CHECK_SAT or lines.count(_CHECK_SAT) != 1:
        return "the file must have exactly one (check-sat), on its last line"
    for number, line in enumerate(lines, start=1):
        is_header = number == 1 and line in (_HEADER_COMMENT + "unsat", _HEADER_COMMENT + "sat")
        if not is_header and not _is_allowed_command(line):
            return f"line {number} is not a declaration, an assertion or the final (check-sat)"
    return None


@lru_cache(maxsize=256)  # most lines are in hundreds of files
def _is_allowed_command(line: str) -> bool:
    """Return whether a line is exactly one allowed command."""
    if not _ALLOWED.match(line) or not _CHARACTERS.fullmatch(line):
        return False
    depth = 0
    for position, character in enumerate(line, start=1):
        depth += (character == "(") - (character == ")")
        if depth == 0:
            return position == len(line)
    return False


def with_assertions(text: str, terms: Iterable[str]) -> str:
    """Return the text with more assertions inserted before its `(check-sat)`."""
    asserted = "".join(f"(assert {term})\n" for term in terms)
    return text.removesuffix(_END) + asserted + _END


def declares(text: str, name: str) -> bool:
    """Return whether the text declares a function with the given name."""
    return f"\n(declare-fun {name} (" in text
