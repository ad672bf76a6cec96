"""Raise `KeyboardInterrupt` safely: at Ctrl-C, or at SIGTERM, with which CI ends a job."""

import os
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Final

_RETRY_DELAY_S: Final = 0.01


@contextmanager
def interruptible(number: signal.Signals = signal.SIGINT) -> Iterator[None]:
    """Install a handler that raises `KeyboardInterrupt` only where Python propagates it."""
    default = signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL
    is_main = threading.current_thread() is threading.main_thread()
    if signal.getsignal(number) is not default or not is_main:
        yield  # Keep the caller's handler. Only the main thread can install one.
        return
    signal.signal(number, _interrupt)
    try:
        yield
    finally:
        signal.signal(number, default)


def _interrupt(number: int, frame: FrameType | None) -> None:
    """Raise `KeyboardInterrupt`, or repeat the signal shortly if that is unsafe now."""
    while frame is not None:
        if _is_unsafe_to_interrupt(frame):
            threading.Timer(_RETRY_DELAY_S, signal.raise_signal, [number]).start()
            return
        frame = frame.f_back
    raise KeyboardInterrupt


def _is_unsafe_to_interrupt(frame: FrameType) -> bool:
    """Return whether an exception raised in this frame would be lost or misreported.

    Python ignores exceptions in `__del__`, and ctypes turns one in `from_param` into an argument
    error, as persistent maps do with one in `__hash__` or `__eq__`. If `__init__` is interrupted,
    the object's `__del__` may fail later.
    """
    name = frame.f_code.co_name
    is_partly_initialized = name == "__init__" and hasattr(frame.f_locals.get("self"), "__del__")
    return is_partly_initialized or name in {"__del__", "from_param", "__hash__", "__eq__"}


_forking = threading.local()


def _before_fork() -> None:
    """Hold SIGTERM back. A child would otherwise lose one that comes before `_after_fork`."""
    is_ours = signal.getsignal(signal.SIGTERM) is _interrupt
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]) if is_ours else None


def _after_fork(*, is_child: bool) -> None:
    """Let SIGTERM end a worker of the system under test, as it does without our handler."""
    if _forking.mask is not None:
        if is_child:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


if hasattr(os, "register_at_fork"):  # Windows cannot fork.
    os.register_at_fork(
        before=_before_fork,
        after_in_parent=lambda: _after_fork(is_child=False),
        after_in_child=lambda: _after_fork(is_child=True),
    )
