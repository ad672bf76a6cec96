"""Reject a query in which Python evaluates what the user meant as a formula.

`s.status(r) in {ONLINE}` is Python's `False`. Z3 accepts that as a constant, so another formula
would be proved. The value cannot be told from a deliberate constant, so the operation that makes it
is rejected. A trace function sees these operations in helper functions and lambdas of any module.
"""

import ast
import dis
import linecache
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache
from types import CodeType, FrameType
from typing import Any, Final, NoReturn, cast

import z3

from clusckpt_proofs.queries.mistakes import QueryError, error_at, reject
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.terms import Term

SYNTAX_TREE: Final = "__syntax_tree__"
"""The global variable in which a loaded query file keeps its syntax tree."""

_TRUSTED: Final = frozenset({"z3", "clusckpt_spec", "clusckpt_proofs"})
_LOADS: Final = frozenset({"LOAD_FAST", "LOAD_FAST_BORROW", "LOAD_DEREF", "LOAD_GLOBAL"})
_KEYED: Final = frozenset({"BUILD_MAP", "MAP_ADD", "STORE_SUBSCR", "BINARY_SUBSCR"})
_TEXT: Final = frozenset({"__str__", "__repr__", "sexpr", "decl", "get_id", "hash"})
_IS: Final = frozenset({"is_", "is_not"})
_Problem = tuple[str, str]
_TRUTH: Final = (
    "a formula is used with Python's and, or, not, in, if, any or all",
    "use z3's And, Or, Not or If",
)
_LOOKUP: Final = (
    "a term is used in a Python set, or tested as a dictionary key",
    "use a list and z3's Or or If, as in Or(s.status(r) == ONLINE, s.status(r) == FAILED)",
)
_IDENTITY: Final = ("a term is compared with Python's is", "use == or != with another term")
_NO_SOURCE: Final = (
    "Python's is cannot be checked here, because the source is not available",
    "use == or !=, or define the function in a file",
)


class Opaque:
    """Something that is not a term, and that Python must not compare or test in place of one."""

    def _refuse(self) -> NoReturn:
        raise NotImplementedError

    def __eq__(self, other: object) -> bool:
        return self._refuse()

    def __hash__(self) -> int:
        return self._refuse()

    def __bool__(self) -> bool:
        return self._refuse()


def evaluate(build: Callable[[], Term]) -> Term:
    """Return the formula that a user's function builds.

    Raises:
        QueryError: at the first operation that Python evaluated in place of Z3.
    """
    tracer, previous = _Tracer(), sys.gettrace()
    # Python 3.12 reports instructions only if some frame asked for them before `settrace`.
    sys._getframe().f_trace_opcodes = True  # noqa: SLF001
    sys.settrace(tracer.on_call)
    try:
        build()
    finally:
        sys.settrace(previous)
        # Raised here and not in the tracer, so that the user's `except` cannot hide it.
        if tracer.errors:
            raise tracer.errors[0]
    # The tracer evaluates some operands twice, so the traced result is not used.
    return build()


class _Tracer:
    """Collects the mistakes of one call."""

    def __init__(self) -> None:
        self.errors: list[QueryError] = []
        self._has_symbolic_keys = False

    def on_call(self, frame: FrameType, _event: str, _argument: object) -> Any:  # noqa: ANN401 - a trace function
        if frame.f_code is reject.__code__:
            self._record(frame, (frame.f_locals["problem"], frame.f_locals["advice"]))
        elif _is_users(frame):
            frame.f_trace = self._on_instruction
            frame.f_trace_opcodes = True
            return self._on_instruction
        elif _package(frame) == "z3" and frame.f_back and _package(frame.f_back) not in _TRUSTED:
            is_hashed = frame.f_code.co_name == "__hash__"
            self._record(frame, self._misused_key(frame) if is_hashed else _misuse_of_z3(frame))
        return None

    def _misused_key(self, frame: FrameType) -> _Problem | None:
        """Allow `table[term]`, which finds the same term or raises, but no test that can miss."""
        is_symbolic = _is_symbolic(frame.f_locals.get("self"))
        if _needs_no_equality(cast("FrameType", frame.f_back)):
            self._has_symbolic_keys |= is_symbolic
            return None
        return _LOOKUP if is_symbolic or self._has_symbolic_keys else None

    def _on_instruction(self, frame: FrameType, event: str, _argument: object) -> Any:  # noqa: ANN401 - a trace function
        if event == "opcode" and not self.errors:
            self._record(frame, _misused_comparison(frame) or _misused_name(frame))
        return self._on_instruction

    def _record(self, frame: FrameType | None, problem: _Problem | None) -> None:
        while problem and frame and frame.f_code is not evaluate.__code__:
            if _is_users(frame):
                self.errors.append(error_at(frame.f_code.co_filename, frame.f_lineno, *problem))
                return
            frame = frame.f_back


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__", "")).partition(".")[0]


def _is_users(frame: FrameType) -> bool:
    return _package(frame) not in _TRUSTED and _package(frame) not in sys.stdlib_module_names


def _is_symbolic(value: object) -> bool:
    """Return whether a value depends on the state or a variable, unlike `ONLINE`."""
    if not isinstance(value, z3.ExprRef):
        return isinstance(value, Opaque)
    literals = (z3.Z3_OP_DT_CONSTRUCTOR, z3.Z3_OP_TRUE, z3.Z3_OP_FALSE)
    return not any(z3.is_app_of(value, kind) for kind in literals)


def _misuse_of_z3(frame: FrameType) -> _Problem | None:
    """Check a call from the user's code into z3py, as it starts."""
    code, problem = frame.f_code, None
    arguments: list[Term] = [
        frame.f_locals.get(name) for name in code.co_varnames[: code.co_argcount]
    ]
    match code.co_name, arguments:
        case "__bool__" | "__nonzero__", [term] if _is_symbolic(term):
            problem = None if _is_decided_equality(term) else _TRUTH
        case name, [term] if name in _TEXT and _is_symbolic(term) and _is_compared(frame.f_back):
            problem = ("the text of a term is compared", "use == with another term")
        case "BoolVal", [value, _] if callable(value):
            problem = ("the argument of BoolVal is not called", "call it, and leave out BoolVal")
        case "__eq__" | "__ne__", [left, right]:
            problem = _mismatch(left, right)
        case "eq" | "is_true" | "is_false" | "BoolVal", _ if any(map(_is_symbolic, arguments)):
            problem = (
                f"{code.co_name} looks at how a term is written, not at its value",
                "use the formula itself, or == with another term",
            )
        case _ if isinstance(frame.f_locals.get("ctx"), z3.ExprRef | bool):
            problem = (f"{code.co_name} has too many arguments", "combine them with And or Or")
    return problem


def _is_decided_equality(term: Term) -> bool:
    """Return whether Python's truth value of a term is right in every state."""
    if not z3.is_eq(term):
        return False
    left, right = term.children()
    return left.eq(right) or not (_is_symbolic(left) or _is_symbolic(right))


def _remaining(frame: FrameType) -> list[dis.Instruction]:
    """Return the running instruction and those after it."""
    instructions = _instructions(frame.f_code, frame.f_code.co_filename)
    running = max(at for at in instructions if at <= frame.f_lasti)
    return [instruction for at, instruction in instructions.items() if at >= running]


def _needs_no_equality(frame: FrameType) -> bool:
    """Return whether a key is hashed to fill or index a dictionary, or to loop over a set."""
    running, following, *_ = _remaining(frame)
    if running.opname == "BUILD_SET":
        return following.opname == "GET_ITER"
    return running.opname in _KEYED or running.argrepr == "[]"


def _is_compared(frame: FrameType | None) -> bool:
    """Return whether the running instruction is part of an operand of a comparison."""
    if frame is None:
        return False
    span = _remaining(frame)[0].positions
    start = (frame.f_lineno, (span and span.col_offset) or 0)
    return any(
        (side.lineno, side.col_offset) <= start < (side.end_lineno, side.end_col_offset)
        for left, _, right in _comparisons(_syntax_tree(frame), frame.f_lineno, frame.f_lineno)
        for side in (left, right)
    )


def _mismatch(left: object, right: object) -> _Problem | None:
    if z3.is_expr(left) == z3.is_expr(right):
        return None
    term, other = (left, right) if z3.is_expr(left) else (right, left)
    if isinstance(other, int | float) and isinstance(term, z3.BoolRef | z3.ArithRef | z3.BitVecRef):
        return None
    return (
        f"a term is compared with the Python object {other!r}",
        "compare terms of one sort, as in s.status(r) == ONLINE or s.registry(n, k) == s.absent()",
    )


@lru_cache(maxsize=256)
def _instructions(code: CodeType, _path: str) -> dict[int, dis.Instruction]:
    found, start = {}, None
    for instruction in dis.get_instructions(code):
        # An instruction with a prefix is traced at the offset of the prefix.
        start = instruction.offset if start is None else start
        if instruction.opname != "EXTENDED_ARG":
            found[start], start = instruction, None
    return found


def _misused_comparison(frame: FrameType) -> _Problem | None:
    """Check `is` and `function == True`, which call no method. Operands are evaluated again."""
    instruction = _instructions(frame.f_code, frame.f_code.co_filename).get(frame.f_lasti)
    if instruction is None:
        return None
    is_identity = instruction.opname == "IS_OP" or instruction.opname.endswith("_NONE")
    if not is_identity and instruction.opname != "COMPARE_OP":
        return None
    tree = _syntax_tree(frame)
    if is_identity and not tree.body:
        return None if _has_plain_operands(frame, instruction) else _NO_SOURCE
    span = instruction.positions or dis.Positions()
    first = span.lineno or frame.f_lineno
    for left, operator, right in _comparisons(tree, first, span.end_lineno or first):
        tests_identity = is_identity and isinstance(operator, ast.Is | ast.IsNot)
        for operand, other in ((left, right), (right, left)):
            if problem := _misused_operand(operand, other, frame, tests_identity=tests_identity):
                return problem
    return None


def _misused_name(frame: FrameType) -> _Problem | None:
    """Check `not function` and `operator.is_`, which also call no method."""
    instruction = _instructions(frame.f_code, frame.f_code.co_filename).get(frame.f_lasti)
    if instruction is None or not instruction.opname.startswith("LOAD_"):
        return None
    name = instruction.argval
    if instruction.opname in {"LOAD_ATTR", "LOAD_METHOD", "LOAD_GLOBAL"} and name in _IS:
        return _IDENTITY
    if instruction.opname != "LOAD_GLOBAL" or not callable(frame.f_globals.get(name)):
        return None
    following = _remaining(frame)[1].opname
    is_tested = following in {"UNARY_NOT", "TO_BOOL"} or "_IF_" in following
    if is_tested and not following.endswith("_NONE"):
        return f"{name} is not called", f"write {name}(...)"
    return None


def _misused_operand(
    operand: ast.expr, other: ast.expr, frame: FrameType, *, tests_identity: bool
) -> _Problem | None:
    constant, text = other.value if isinstance(other, ast.Constant) else ..., ast.unparse(operand)
    if isinstance(constant, bool) and callable(_value(operand, frame)):
        return f"{text} is not called", f"write {text}(...)"
    if isinstance(constant, str) and isinstance(_value(operand, frame), Reading):
        return "a reading is compared with a string", "compare s.reading.name"
    if not tests_identity or (constant is None and text in _optional_names(_syntax_tree(frame))):
        return None
    return _IDENTITY if _is_symbolic(_value(operand, frame)) else None


def _syntax_tree(frame: FrameType) -> ast.Module:
    path, names = frame.f_code.co_filename, frame.f_globals
    if SYNTAX_TREE in names and path == names["__file__"]:
        return cast("ast.Module", names[SYNTAX_TREE])
    return _parsed("".join(linecache.getlines(path)))


def _has_plain_operands(frame: FrameType, test: dis.Instruction) -> bool:
    """Return whether `is` compares only constants and variables that hold no term."""
    earlier = [each for each in dis.get_instructions(frame.f_code) if each.offset < test.offset]
    loads = [each for each in earlier if each.opname != "NOP"][
        -2 if test.opname == "IS_OP" else -1 :
    ]
    names = {**frame.f_globals, **frame.f_locals}
    return not any(each.is_jump_target for each in (*loads[1:], test)) and all(
        each.opname == "LOAD_CONST"
        or (each.opname in _LOADS and not _is_symbolic(names.get(each.argval)))
        for each in loads
    )


@lru_cache(maxsize=16)
def _parsed(source: str) -> ast.Module:
    try:
        return ast.parse(source)
    except SyntaxError:
        return ast.parse("")


@lru_cache(maxsize=1024)
def _comparisons(
    tree: ast.Module, first: int, last: int
) -> list[tuple[ast.expr, ast.cmpop, ast.expr]]:
    return [
        comparison
        for node in ast.walk(tree)
        if isinstance(node, ast.Compare) and node.lineno <= last and first <= (node.end_lineno or 0)
        for comparison in zip(
            [node.left, *node.comparators], node.ops, node.comparators, strict=False
        )
    ]


@lru_cache(maxsize=16)
def _optional_names(tree: ast.Module) -> frozenset[str]:
    """Return the names that default to None or are set to it. `name is None` is meant as Python."""

    def bindings(node: ast.AST) -> Iterator[tuple[str, ast.expr | None]]:
        match node:
            case ast.Assign(targets=[ast.Name(name)]) | ast.AnnAssign(target=ast.Name(name)):
                yield name, node.value
            case ast.arguments():
                names = [each.arg for each in (*node.posonlyargs, *node.args, *node.kwonlyargs)]
                defaults = [*node.defaults, *node.kw_defaults]
                yield from zip(reversed(names), reversed(defaults), strict=False)

    return frozenset(
        name
        for node in ast.walk(tree)
        for name, value in bindings(node)
        if isinstance(value, ast.Constant) and value.value is None
    )


def _value(operand: ast.expr, frame: FrameType) -> object:
    # An operand of another comparison on the line may have no value yet. It has one in its turn.
    with suppress(Exception):
        code = compile(ast.Expression(operand), frame.f_code.co_filename, "eval")
        return eval(code, {**frame.f_globals, **frame.f_locals})  # noqa: S307 - the user's own code
    return None
