"""Asking z3, so that Ctrl-C ends the question."""

import signal
from concurrent.futures import Future
from threading import Thread
from typing import Final

import z3

LOOKS_UP_AFTER_S: Final = 0.1
"""How long Ctrl-C may have to wait on Windows, where it interrupts no waiting."""


def solved(solver: z3.Solver | z3.Optimize) -> z3.CheckSatResult:
    """What a solver says of its assertions.

    Left to itself, z3 takes Ctrl-C as a wish to know no more, and nobody else hears of it. So it
    works in a thread of its own, and is interrupted from here.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        return solver.check()  # whoever started this process ends it
    solver.set(ctrl_c=False)
    found: Future[z3.CheckSatResult] = Future()

    def ask() -> None:
        try:
            found.set_result(solver.check())
        except Exception as error:  # noqa: BLE001 - raised again below; else the wait never ends
            found.set_exception(error)

    asking = Thread(target=ask)
    asking.start()
    try:
        while asking.is_alive():
            asking.join(LOOKS_UP_AFTER_S)
    except KeyboardInterrupt:
        while asking.is_alive():  # more than once: it forgets what came before it began
            solver.ctx.interrupt()
            asking.join(LOOKS_UP_AFTER_S)
        raise
    return found.result()
