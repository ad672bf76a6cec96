"""Ctrl-C, which ends every command at once."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Final

_RETRY_DELAY_S: Final = 0.01


@contextmanager
def interruptible() -> Iterator[None]:
    """Let Ctrl-C raise `KeyboardInterrupt` where nobody takes it for something else."""
    has_default_handler = signal.getsignal(signal.SIGINT) is signal.default_int_handler
    if not has_default_handler or threading.current_thread() is not threading.main_thread():
        yield  # whoever started this process wants it otherwise
        return
    signal.signal(signal.SIGINT, _interrupt)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, signal.default_int_handler)


def _interrupt(_: int, frame: FrameType | None) -> None:
    """Interrupt, or do so a little later."""
    while frame is not None:
        if _is_unsafe_to_interrupt(frame):
            threading.Timer(_RETRY_DELAY_S, signal.raise_signal, [signal.SIGINT]).start()
            return
        frame = frame.f_back
    raise KeyboardInterrupt


def _is_unsafe_to_interrupt(frame: FrameType) -> bool:
    """Whether Python would make something else of an interruption here.

    It drops what is raised while an object ends, and calls the argument wrong that it was just
    passing to a function in C. Half an object may complain when it ends.
    """
    name = frame.f_code.co_name
    is_partly_initialized = name == "__init__" and hasattr(frame.f_locals.get("self"), "__del__")
    return is_partly_initialized or name in {"__del__", "from_param"}
