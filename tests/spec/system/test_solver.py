"""The interruptible check returns Z3's result, and Ctrl-C stops it."""

import subprocess
import sys
from typing import Final

import pytest
import z3

from clusckpt_spec.system.solver import check_interruptibly

FACTORS: Final = """
import os, signal, threading, z3
from clusckpt_spec.system.solver import check_interruptibly

signal.signal(signal.SIGINT, signal.default_int_handler)
solver = z3.{kind}()
first, second, third = z3.BitVecs("first second third", 96)
solver.add(first * second * third == 0x123456789ABCDEF123456789, first > 1, second > 1, third > 1)
solver.add(z3.URem(first * first, second) == z3.URem(third, 1234567891), first < second)
threading.Timer(0.5, signal.raise_signal, [signal.SIGINT]).start()
try:
    print(check_interruptibly(solver))
except KeyboardInterrupt:
    print("interrupted")
"""
"""A question for which z3 needs far longer than the test may take."""


def test_check_returns_the_solver_result() -> None:
    """The check returns sat for a satisfiable formula and unsat otherwise."""
    number, solver = z3.Int("number"), z3.Solver()
    solver.add(number > 1)
    first = check_interruptibly(solver)
    solver.add(number < 2)

    assert (first, check_interruptibly(solver)) == (z3.sat, z3.unsat)


@pytest.mark.parametrize("kind", ["Solver", "Optimize"])
def test_ctrl_c_interrupts_the_solver(kind: str) -> None:
    """Ctrl-C stops the check without waiting for a result."""
    finished = subprocess.run(  # noqa: S603 - our own
        [sys.executable, "-c", FACTORS.format(kind=kind)],
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )

    assert (finished.stdout, finished.stderr) == ("interrupted\n", "")
