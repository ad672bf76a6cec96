"""Errors that nobody has foreseen: one line that says what to report."""

import os
import traceback
from importlib import metadata
from types import TracebackType
from typing import Final

from clusckpt.files.messages import cut

TRACEBACK: Final = "CLUSCKPT_TRACEBACK"
"""The environment variable that asks for the traceback as well."""


def unforeseen(error: Exception) -> str:
    """What to tell of an error; its traceback goes to standard error if it was asked for."""
    if os.environ.get(TRACEBACK):
        traceback.print_exception(error)
    said = f" ({cut(str(error))})" if str(error) else ""
    return (
        f"internal error: {type(error).__name__}{said} at "
        f"{_place(error.__traceback__)}, version {metadata.version('clusckpt')}; "
        f"please report this message, and set {TRACEBACK}=1 for a traceback"
    )


def _place(trace: TracebackType | None) -> str:
    """The last line of ours on the way to an error."""
    place = "an unknown location"
    while trace is not None:
        module = trace.tb_frame.f_globals.get("__name__", "")
        if module.startswith("clusckpt"):
            place = f"{module}:{trace.tb_lineno}"
        trace = trace.tb_next
    return place
