"""Z3 contexts that are safe beside other threads, and a check that a timeout or Ctrl-C stops."""

import math
import signal
import time
from collections.abc import Iterator
from concurrent.futures import Future, wait
from contextlib import contextmanager
from threading import RLock, Thread
from typing import Final

import z3

POLL_INTERVAL_S: Final = 0.1
"""The polling interval in seconds. On Windows, Ctrl-C does not interrupt a blocking wait."""

GRACE_PERIOD_S: Final = 1.0
"""How long Z3 may take to obey its own timeout, before the check is interrupted."""

_MAIN_CONTEXT_LOCK: Final = RLock()


def allow_release_from_any_thread(context: z3.Context) -> z3.Context:
    """Make Z3 queue the terms that Python releases, and return the context.

    Any thread can start a garbage collection. Without the queue, it would free terms while another
    thread is inside Z3, which corrupts the memory of the context.
    """
    z3.Z3_enable_concurrent_dec_ref(context.ref())
    return context


def new_context() -> z3.Context:
    """Return a fresh context, whose terms any thread may release."""
    return allow_release_from_any_thread(z3.Context())


@contextmanager
def using_main_context() -> Iterator[None]:
    """Make threads take turns, in a block or in a decorated function.

    The terms of the specification are all in Z3's main context. If two threads use one context at
    the same time, the process can crash.
    """
    with _MAIN_CONTEXT_LOCK:
        yield


def check_interruptibly(
    solver: z3.Solver | z3.Optimize, milliseconds: int | None = None
) -> z3.CheckSatResult:
    """Check a solver's assertions and return the result, which is unknown after `milliseconds`.

    By default Z3 swallows Ctrl-C and returns unknown. The check therefore runs in its own thread,
    and this thread interrupts it and re-raises `KeyboardInterrupt`. It also interrupts a check that
    is overdue, because Z3 sometimes loses the signal of its own timer and then runs on forever.

    Discard the solver after a result of unknown or an interrupt. Z3 may have stopped halfway
    through an update of its state, and in version 5.4 a later check can then crash the process.
    """
    allow_release_from_any_thread(solver.ctx)
    if signal.getsignal(signal.SIGINT) is not signal.SIG_IGN:  # else a parent process handles it
        solver.set(ctrl_c=False)
    deadline = math.inf
    if milliseconds is not None:
        solver.set(timeout=milliseconds)
        deadline = time.monotonic() + milliseconds / 1000 + GRACE_PERIOD_S
    result: Future[z3.CheckSatResult] = Future()

    def check() -> None:
        if result.set_running_or_notify_cancel():
            try:
                result.set_result(solver.check())
            except Exception as error:  # noqa: BLE001 - re-raised below, or the wait never ends
                result.set_exception(error)

    # Wait for the result, not the thread: an interrupted `join` marks a running thread as stopped.
    try:
        Thread(target=check).start()
        while not result.done():
            wait([result], POLL_INTERVAL_S)
            if result.running() and time.monotonic() > deadline:
                break
    finally:
        _stop(solver.ctx, result)
    return result.result()


def _stop(context: z3.Context, result: Future[z3.CheckSatResult]) -> None:
    """Return only when the check is over, because the caller will use the context again."""
    if result.cancel() or result.done():
        return
    while not result.done():
        try:
            context.interrupt()  # repeated: Z3 ignores an interrupt sent before the check starts
            wait([result], POLL_INTERVAL_S)
        except KeyboardInterrupt:
            continue  # the first exception is still on its way to the caller
    # An interrupt that arrives as the check ends makes later calls fail. Any check clears it.
    z3.SimpleSolver(ctx=context).check()
