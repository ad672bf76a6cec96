"""Exit statuses and error messages that all commands share."""

import os
import sys
from types import TracebackType
from typing import Final

from clusckpt.files.messages import cut, escaped

UNUSABLE: Final = 2
"""The exit status for invalid input or usage, and for an internal error."""

UNDECIDED: Final = 3
"""The exit status when there is no result, for example because a solver gave up."""

INTERRUPTED: Final = 130
"""The exit status after Ctrl-C, as in POSIX shells."""

BROKEN_PIPE: Final = 141
"""The exit status after a broken pipe, as in POSIX shells."""

TRACEBACK_VARIABLE: Final = "CLUSCKPT_TRACEBACK"
"""The environment variable that turns on tracebacks for internal errors."""


_OUT_OF_MEMORY: Final = ("out of memory", "can't start new thread", "failed to map segment")
"""How Z3, `threading` and the dynamic loader report that memory ran out."""


def print_error(*lines: str) -> None:
    """Print an error message to standard error."""
    print("clusckpt:", "\n".join(map(escaped, lines)), file=sys.stderr)  # noqa: T201 - the command line's message


def is_out_of_memory(error: Exception) -> bool:
    """Return whether an exception means that the process ran out of memory."""
    return isinstance(error, MemoryError) or any(text in str(error) for text in _OUT_OF_MEMORY)


def describe_internal_error(error: Exception) -> str:
    """Return a one-line message for an unexpected exception; print the traceback if enabled."""
    import traceback  # noqa: PLC0415 - slow to import, and rarely needed
    from importlib import metadata  # noqa: PLC0415 - as above

    if os.environ.get(TRACEBACK_VARIABLE):
        traceback.print_exception(error)
    detail = f" ({cut(str(error))})" if str(error) else ""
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
