"""Make Ctrl-C end every command promptly and without a traceback."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Final

_RETRY_DELAY_S: Final = 0.01


@contextmanager
def interruptible() -> Iterator[None]:
    """Install a SIGINT handler that raises `KeyboardInterrupt` only where Python propagates it."""
    has_default_handler = signal.getsignal(signal.SIGINT) is signal.default_int_handler
    if not has_default_handler or threading.current_thread() is not threading.main_thread():
        yield  # Keep the caller's handler. Only the main thread can install one.
        return
    signal.signal(signal.SIGINT, _interrupt)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, signal.default_int_handler)


def _interrupt(_: int, frame: FrameType | None) -> None:
    """Raise `KeyboardInterrupt`, or repeat the signal shortly if that is unsafe now."""
    while frame is not None:
        if _is_unsafe_to_interrupt(frame):
            threading.Timer(_RETRY_DELAY_S, signal.raise_signal, [signal.SIGINT]).start()
            return
        frame = frame.f_back
    raise KeyboardInterrupt


def _is_unsafe_to_interrupt(frame: FrameType) -> bool:
    """Return whether an exception raised in this frame would be lost or misreported.

    Python ignores exceptions in `__del__`, and ctypes turns one in `from_param` into an argument
    error. If `__init__` is interrupted, the object's `__del__` may fail later.
    """
    name = frame.f_code.co_name
    is_partly_initialized = name == "__init__" and hasattr(frame.f_locals.get("self"), "__del__")
    return is_partly_initialized or name in {"__del__", "from_param"}
