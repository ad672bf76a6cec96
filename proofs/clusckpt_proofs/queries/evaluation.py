"""Call a user's function, and record where Python looked at a term while it ran.

A formula does not show where its constants came from: `Implies(a, False)` is the same term whether
the user wrote `False` or `s.status(r) is ONLINE`. So the call is traced. An *inspection* is an
operation that gives a Python value for a term, such as `is`, `in`, `isinstance` or `str`.
Inspections are valid Python, as in a cache or an optional argument, and none is rejected here. They
make a constant *suspect* if their result can have reached it. Every other constant is innocent.
"""

import dis
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import compress, count, islice, takewhile
from types import CodeType, FrameType
from typing import Any, Final, NoReturn

import z3

from clusckpt_proofs.queries.mistakes import QueryError, error_at, reject
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.terms import Term

Place = tuple[str, int]
"""A file and a line."""

_TRUSTED: Final = frozenset({"z3", "clusckpt_spec", "clusckpt_proofs"})
_OPERATORS: Final = frozenset({"IS_OP", "CONTAINS_OP", "COMPARE_OP", "UNARY_NOT"})
_PREDICATES: Final = (all, any, bool, callable, hasattr, isinstance, issubclass, type, id)
"""The built-in functions that describe an object without calling it. `operator` has the others."""

_Problem = tuple[str, str]


class Opaque:
    """Something that is not a term, and that Python must not compare or test in place of one."""

    def _refuse(self) -> NoReturn:
        raise NotImplementedError

    def __eq__(self, other: object) -> bool:
        return self._refuse()

    def __bool__(self) -> bool:
        return self._refuse()

    __hash__ = object.__hash__  # it may be the key of a cache


@dataclass
class Evaluation:
    """What a call returned, its suspect constants with their origins, and all inspections."""

    term: Term = None
    suspects: list[tuple[Term, Place]] = field(default_factory=list)
    inspections: list[Place] = field(default_factory=list)
    calls: Counter[str] = field(default_factory=Counter)
    """How often the function used each state symbol, whether or not it is in the term."""


def evaluate(build: Callable[[], Term]) -> Evaluation:
    """Call a user's function.

    Raises:
        QueryError: if Python takes the truth value of a formula, or z3py would ignore an argument.
    """
    tracer, previous = _Tracer(), sys.gettrace()
    # Python 3.12 reports instructions only if some frame asked for them before `settrace`.
    sys._getframe().f_trace_opcodes = True  # noqa: SLF001
    sys.settrace(tracer.on_call)
    try:
        tracer.result.term = build()
    finally:
        sys.settrace(previous)
        # Raised here and not in the tracer, so that the user's `except` cannot hide it.
        if tracer.errors:
            raise tracer.errors[0]
    return tracer.result


@dataclass
class _Call:
    """A running call of the user's code. The dictionaries go by the offset of an instruction."""

    frame: FrameType
    running: int = -1
    gave_term: bool = False
    """Whether a function that the running instruction called has returned a term."""
    inspection: Place | None = None
    """An inspection whose result the running instruction has."""
    terms: set[int] = field(default_factory=set)
    """The instructions that have had a term from a function."""
    kept: dict[int, Place] = field(default_factory=dict)
    """The inspections whose result was kept as a value."""
    tested: list[Place] = field(default_factory=list)
    """The inspections that only chose a branch. They can leave a list empty, but give no value."""
    branch: Place | None = None
    """The inspection that chose the branch which has just begun."""
    texts: set[Place] = field(default_factory=set)
    """The inspections that gave text, which is no truth value until it is compared."""

    @property
    def place(self) -> Place:
        frame = self.frame
        if frame.f_code.co_filename == "<string>" and frame.f_back and _is_users(frame.f_back):
            frame = frame.f_back  # generated code, such as the `__eq__` of a dataclass
        return frame.f_code.co_filename, frame.f_lineno

    @property
    def expression(self) -> list[dis.Instruction]:
        """The instructions of the expression that the running one completes, including it."""
        return _expression(self.frame.f_code, self.frame.f_code.co_filename, self.running)

    def operands(self) -> Iterator[object]:
        """Yield the values of the names and attributes in the running expression."""
        names = {**self.frame.f_builtins, **self.frame.f_globals, **self.frame.f_locals}
        parts = self.expression
        for at, load in enumerate(parts):
            if load.opcode in {*dis.haslocal, *dis.hasfree} or load.opname == "LOAD_GLOBAL":
                with suppress(Exception):  # A name in a branch that was not taken has no value.
                    *others, last = load.argval if isinstance(load.argval, tuple) else [load.argval]
                    yield from map(names.get, others)
                    value = names[last]
                    for part in takewhile(_is_attribute, parts[at + 1 :]):
                        value = value if z3.is_expr(value) else getattr(value, part.argval)
                    yield value

    def inspects(self, following: dis.Instruction) -> bool:
        """Return whether the running instruction, without a function's help, inspected a term."""
        *parts, last = self.expression
        if following.opname.endswith("_NONE"):  # `if value is None` is compiled to a single jump
            return self.running in self.terms or any(map(_is_symbolic, self.operands()))
        if self.gave_term or not (last.opname in _OPERATORS or last.opname.startswith("CALL")):
            return False
        operands = list(self.operands())
        if self.texts and last.opname in _OPERATORS and str in map(type, operands):
            return True
        if last.opname not in _OPERATORS and not (operands and _is_predicate(operands[0])):
            return False
        # The length of a list says nothing about its terms, but that of a set does.
        is_comparison = last.opname in {"COMPARE_OP", "UNARY_NOT"}
        if is_comparison and not any(part.opname.startswith("CALL") for part in parts):
            operands = [_UNCALLED if callable(value) else value for value in operands]
        return any(part.offset in self.terms for part in parts) or any(
            _holds(_is_symbolic, value) and not (is_comparison and isinstance(value, list | tuple))
            for value in operands
        )


_UNCALLED: Final = Opaque()
"""Replaces a function that is compared or negated: its result was meant, which may be a term."""


class _Tracer:
    """Follows one call of a user's function, and all calls that it makes."""

    def __init__(self) -> None:
        self.errors: list[QueryError] = []
        self.result = Evaluation()
        self._stack: list[_Call] = []
        self._calls: dict[FrameType, _Call] = {}  # a generator's frame is entered many times

    def on_call(self, frame: FrameType, _event: str, _argument: object) -> Any:  # noqa: ANN401 - a trace function
        frame.f_trace_lines = False
        if _is_users(frame):
            self._stack.append(self._calls.setdefault(frame, _Call(frame)))
            frame.f_trace = self._in_users_code
            frame.f_trace_opcodes = True
            return self._in_users_code
        if not self._stack or frame.f_code.co_name == "__del__":
            return None
        is_direct = frame.f_back is not None and _package(frame.f_back) not in _TRUSTED
        if (is_direct or frame.f_code is reject.__code__) and (problem := _misuse(frame)):
            self.errors.append(error_at(*self._stack[-1].place, *problem))
        return self._in_library if is_direct or frame.f_code is z3.BoolVal.__code__ else None

    def _in_users_code(self, frame: FrameType, event: str, value: object) -> Any:  # noqa: ANN401 - a trace function
        call = self._stack[-1]
        if event == "opcode":
            self._settle(call, _instructions(frame.f_code, frame.f_code.co_filename)[frame.f_lasti])
        elif event == "return":
            self._stack.pop()
            if self._stack and z3.is_expr(value):
                self._returned_term(value)
            elif self._stack:
                caller = self._stack[-1]
                chosen = call.branch if isinstance(value, bool) else None
                caller.inspection = caller.inspection or next(iter(call.kept.values()), chosen)
                caller.texts |= call.texts
                caller.tested += call.tested[:1]
        return self._in_users_code

    def _settle(self, call: _Call, following: dis.Instruction) -> None:
        """Record what the last instruction did, now that it is known what uses its result."""
        if following.opname in {"TO_BOOL", "EXTENDED_ARG", "CACHE"}:
            return
        if call.running >= 0:
            last = call.expression[-1]
            place = call.inspection or (call.place if call.inspects(following) else None)
            if place:
                self.result.inspections.append(place)
                if following.opname.startswith("POP_"):
                    call.tested.append(place)
                    call.branch = place
                else:
                    call.kept[call.running] = place
                    call.texts -= {place} if last.opname in _OPERATORS else set()
            elif call.branch and isinstance(last.argval, bool) and "STORE" not in following.opname:
                call.kept[call.running] = call.branch  # as in `True if a is None else False`
            elif not last.opname.startswith(("POP_", "NOT_TAKEN", "NOP", "JUMP", "END_FOR")):
                call.branch = None
        call.running, call.gave_term, call.inspection = following.offset, False, None

    def _in_library(self, frame: FrameType, event: str, value: object) -> Any:  # noqa: ANN401 - a trace function
        if event != "return":
            return self._in_library
        call = self._stack[-1]
        if z3.is_expr(value):
            if is_constant(value) and (place := self._origin(value)):
                self.result.suspects.append((value, place))
            self._returned_term(value)
        elif _package(frame) == "z3" and any(map(_is_symbolic, _arguments(frame))):
            if frame.f_code.co_name in {"__hash__", "__bool__"}:  # only a container sees these
                self.result.inspections.append(call.place)
                call.tested.append(call.place)
            elif isinstance(value, int | str | z3.FuncDeclRef):
                call.inspection = call.place
                call.texts |= {call.place} if isinstance(value, str) else set()
        return None

    def _returned_term(self, term: Term) -> None:
        call = self._stack[-1]
        call.gave_term = True
        if _is_symbolic(term):
            call.terms.add(call.running)

    def _origin(self, constant: Term) -> Place | None:
        """Return an inspection whose result can have reached a constant that is being made."""
        call = self._stack[-1]
        if within := [
            call.kept[part.offset] for part in call.expression if part.offset in call.kept
        ]:
            return within[-1]
        # Otherwise it must have come through a variable, unless it is written in the expression.
        data = [value for value in call.operands() if _holds(_is_plain_data, value)]
        is_text_used = str in map(type, data)
        earlier = [
            place
            for each in (self._stack if data else ())
            for place in each.kept.values()
            if is_text_used or place not in each.texts
        ]
        if not (z3.is_true(constant) or z3.is_false(constant)):
            earlier += [place for each in self._stack for place in each.tested]
            earlier += [each.place for each in self._stack if _reads_outer_iterator(each.frame)]
        return earlier[-1] if earlier else None


def is_constant(term: Term) -> bool:
    """Return whether a term is true, false, or an empty conjunction or disjunction."""
    is_empty = (z3.is_and(term) or z3.is_or(term)) and not term.num_args()
    return bool(is_empty or z3.is_true(term) or z3.is_false(term))


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__", "")).partition(".")[0]


def _is_users(frame: FrameType) -> bool:
    return _package(frame) not in _TRUSTED and _package(frame) not in sys.stdlib_module_names


def _is_attribute(instruction: dis.Instruction) -> bool:
    return instruction.opname in {"LOAD_ATTR", "LOAD_METHOD"}


def _is_predicate(value: object) -> bool:
    is_operator = callable(value) and getattr(value, "__module__", "") == "_operator"
    return is_operator or any(value is predicate for predicate in _PREDICATES)


def _is_symbolic(value: object) -> bool:
    """Return whether a value depends on the state or a variable, unlike `ONLINE`."""
    if not isinstance(value, z3.ExprRef):
        return isinstance(value, Opaque)
    literals = (z3.Z3_OP_DT_CONSTRUCTOR, z3.Z3_OP_TRUE, z3.Z3_OP_FALSE)
    return not any(z3.is_app_of(value, kind) for kind in literals)


def _is_plain_data(value: object) -> bool:
    return not (callable(value) or isinstance(value, z3.AstRef | Opaque))


def _holds(is_wanted: Callable[[object], bool], value: object, depth: int = 2) -> bool:
    if isinstance(value, dict | list | tuple | set | frozenset) and depth:
        parts = value.items() if isinstance(value, dict) else value
        return any(_holds(is_wanted, part, depth - 1) for part in islice(parts, 100))
    return is_wanted(value)


def _reads_outer_iterator(frame: FrameType) -> bool:
    """Return whether a function uses an outer iterator, which may have been exhausted before."""
    code = frame.f_code
    values = (*map(frame.f_globals.get, code.co_names), *map(frame.f_locals.get, code.co_freevars))
    return any(isinstance(value, Iterator) and not isinstance(value, count) for value in values)


def _arguments(frame: FrameType) -> list[Any]:
    code = frame.f_code
    return [frame.f_locals.get(name) for name in code.co_varnames[: code.co_argcount]]


def _misuse(frame: FrameType) -> _Problem | None:
    """Check a call from the user's code into a library, as it starts."""
    name, is_z3 = frame.f_code.co_name, _package(frame) == "z3"
    match name, _arguments(frame):
        case "reject", [problem, advice] if frame.f_code is reject.__code__:
            return problem, advice
        case "__bool__" | "BoolVal", [term, *_] if is_z3 and _is_undecided(term):
            return (
                "a formula is used with Python's and, or, not, in, if, any or all",
                "use z3's And, Or, Not or If",
            )
        case "BoolVal", [value, _] if is_z3 and callable(value):
            return "the argument of BoolVal is not called", "call it, and leave out BoolVal"
        case "__eq__", [Reading(), str()]:
            return "a reading is compared with a string", "compare s.reading.name"
        case _ if is_z3 and isinstance(frame.f_locals.get("ctx"), z3.ExprRef | bool):
            return f"{name} has too many arguments", "combine them with And or Or"
    return None


def _is_undecided(term: Term) -> bool:
    """Return whether Python's truth value of a term can be wrong in some state."""
    if not z3.is_eq(term):
        return z3.is_expr(term) and _is_symbolic(term)
    left, right = term.children()
    return not left.eq(right) and (_is_symbolic(left) or _is_symbolic(right))


# Code objects that differ only in their file are equal, so the caches also take the path.
@lru_cache(maxsize=256)
def _instructions(code: CodeType, _path: str) -> dict[int, dis.Instruction]:
    found, start = {}, None
    for instruction in dis.get_instructions(code):
        # An instruction with a prefix is traced at the offset of the prefix.
        start = instruction.offset if start is None else start
        if instruction.opname != "EXTENDED_ARG":
            found[start] = found[instruction.offset] = instruction
            start = None
    return found


@lru_cache(maxsize=4096)
def _expression(code: CodeType, path: str, offset: int) -> list[dis.Instruction]:
    """Return an instruction, after the earlier ones whose source text lies within its own."""

    def span(instruction: dis.Instruction) -> tuple[tuple[int, int], tuple[int, int]]:
        first, last, start, end = instruction.positions or (None,) * 4
        return (first or 0, start or 0), (last or 0, end or sys.maxsize)

    instructions = _instructions(code, path)
    start, end = span(instructions[offset])
    earlier = [each for at, each in instructions.items() if at == each.offset <= offset]
    within = [start <= span(each)[0] and span(each)[1] <= end for each in earlier]
    # From Python 3.13, the first load may be merged into the instruction before the expression.
    if (first := within.index(True)) and earlier[first - 1].opname.count("_FAST") > 1:
        within[first - 1] = True
    return list(compress(earlier, within))
