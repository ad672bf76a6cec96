"""Run a Z3 check that Ctrl-C can interrupt."""

import signal
from concurrent.futures import Future
from threading import Thread
from typing import Final

import z3

POLL_INTERVAL_S: Final = 0.1
"""The polling interval in seconds. On Windows, Ctrl-C does not interrupt a blocking wait."""


def check_interruptibly(solver: z3.Solver | z3.Optimize) -> z3.CheckSatResult:
    """Check a solver's assertions and return the result.

    By default Z3 swallows Ctrl-C and returns unknown. The check therefore runs in its own thread,
    and this thread interrupts it and re-raises `KeyboardInterrupt`.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        return solver.check()  # the parent process handles Ctrl-C
    solver.set(ctrl_c=False)
    result: Future[z3.CheckSatResult] = Future()

    def check() -> None:
        try:
            result.set_result(solver.check())
        except Exception as error:  # noqa: BLE001 - re-raised below, or the wait never ends
            result.set_exception(error)

    thread = Thread(target=check)
    thread.start()
    try:
        while thread.is_alive():
            thread.join(POLL_INTERVAL_S)
    except KeyboardInterrupt:
        while thread.is_alive():  # repeat: Z3 ignores an interrupt sent before the check starts
            solver.ctx.interrupt()
            thread.join(POLL_INTERVAL_S)
        raise
    return result.result()
