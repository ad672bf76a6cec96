"""Keep a failed secondary output, such as a slice, an artifact or advice, from costing a verdict.

Code that builds or writes one runs in a `secondary_output` block, which turns any error into a
warning. Nothing that a verdict depends on may run in one. Every command and library
function runs in a `failed_outputs` block, and its report lists `errors_so_far`. The command line
learns from `missing_outputs` whether a file is missing.
"""

import os
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from types import TracebackType
from typing import Final
lazy import traceback
lazy from importlib import metadata

from clusckpt.messages.problems import InputProblem, described, hides_names
from clusckpt.messages.text import cut, escaped

TRACEBACK_VARIABLE: Final = "CLUSCKPT_TRACEBACK"
"""The environment variable that turns on tracebacks for internal errors."""

RAISE_VARIABLE: Final = "CLUSCKPT_RAISE"
"""The environment variable that makes an internal error end the program. The tests set it."""

_FAILED: Final[ContextVar[list[str]]] = ContextVar("failed_outputs")
_MISSING: Final[ContextVar[list[str]]] = ContextVar("missing_outputs")


@dataclass(slots=True)
class Attempt:
    """Whether a `secondary_output` block ended with an error, and the warning if it did."""

    failed: bool = False
    error: str = ""


@contextmanager
def secondary_output(
    action: str, *, requested: bool = True, reraise: tuple[type[Exception], ...] = ()
) -> Iterator[Attempt]:
    """Run a block. If it raises an exception, print a warning with the cause and continue.

    Args:
        action: What the block does, to follow "could not", such as "write the slice".
        requested: Whether the user asked for this output. It is false for unsolicited advice.
        reraise: Exceptions that the caller handles, such as those for invalid input.
    """
    attempt = Attempt()
    try:
        yield attempt
    except reraise:
        raise
    except Exception as error:
        is_internal = not isinstance(error, InputProblem | OSError | MemoryError)
        if is_internal and os.environ.get(RAISE_VARIABLE):
            raise
        attempt.failed = True
        failure = f"could not {action}"
        attempt.error = escaped(described(f"{failure}: {_cause(error)}", failure))
        _FAILED.get([]).append(attempt.error)
        if requested:
            _MISSING.get([]).append(action)
        # Not `warnings.warn`, which a filter can turn into an exception.
        with suppress(OSError):
            sys.stderr.write(f"clusckpt: warning: {attempt.error}\n")


def missing_outputs() -> AbstractContextManager[list[str]]:
    """Collect the action of each requested output that fails in a block."""
    return _collecting(_MISSING)


def failed_outputs() -> AbstractContextManager[list[str]]:
    """Collect the warning for each output that fails in a block."""
    return _collecting(_FAILED)


def errors_so_far() -> tuple[str, ...]:
    """Return the distinct warnings of the innermost `failed_outputs` block, for a report."""
    return tuple(dict.fromkeys(_FAILED.get([])))


@contextmanager
def _collecting(variable: ContextVar[list[str]]) -> Iterator[list[str]]:
    found: list[str] = []
    token = variable.set(found)
    try:
        yield found
    finally:
        variable.reset(token)


def _cause(error: Exception) -> str:
    if isinstance(error, InputProblem):
        return error.brief
    if isinstance(error, MemoryError):
        return "out of memory"
    return str(error) if isinstance(error, OSError) else describe_internal_error(error)


def describe_internal_error(error: Exception) -> str:
    """Return a one-line message for an unexpected exception; print the traceback if enabled."""
    if os.environ.get(TRACEBACK_VARIABLE) and not hides_names():
        traceback.print_exception(error)
    detail = f" ({described(cut(str(error)), 'its text is hidden')})" if str(error) else ""
    return (
        f"internal error: {type(error).__name__}{detail} at "
        f"{_innermost_project_line(error.__traceback__)}, version {metadata.version('clusckpt')}; "
        f"please report this message, and set {TRACEBACK_VARIABLE}=1 for a traceback"
    )


def _innermost_project_line(trace: TracebackType | None) -> str:
    """Return the innermost location in a traceback that is in this project, as `module:line`."""
    location = "an unknown location"
    while trace is not None:
        module = trace.tb_frame.f_globals.get("__name__", "")
        if module.startswith("clusckpt"):
            location = f"{module}:{trace.tb_lineno}"
        trace = trace.tb_next
    return location
