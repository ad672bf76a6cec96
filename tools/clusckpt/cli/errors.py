"""Exit statuses and error messages that all commands share."""

import sys
from typing import Final

from clusckpt.messages.text import escaped

UNUSABLE: Final = 2
"""The exit status for invalid input or usage, and for an internal error."""

UNDECIDED: Final = 3
"""The exit status when there is no result, for example because a solver gave up."""

INTERRUPTED: Final = 130
"""The exit status after Ctrl-C, as in POSIX shells."""

BROKEN_PIPE: Final = 141
"""The exit status after a broken pipe, as in POSIX shells."""

_OUT_OF_MEMORY: Final = ("out of memory", "can't start new thread", "failed to map segment")
"""How Z3, `threading` and the dynamic loader report that memory ran out."""


def print_error(*lines: str) -> None:
    """Print an error message to standard error."""
    print("clusckpt:", "\n".join(map(escaped, lines)), file=sys.stderr)  # noqa: T201 - the command line's message


def is_out_of_memory(error: Exception) -> bool:
    """Return whether an exception means that the process ran out of memory."""
    return isinstance(error, MemoryError) or any(text in str(error) for text in _OUT_OF_MEMORY)
