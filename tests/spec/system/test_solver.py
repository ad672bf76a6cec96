"""The interruptible check returns Z3's result, and Ctrl-C stops it."""

import subprocess
import sys
from pathlib import Path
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
solver = z3.Solver()
solver.add(first == 2)
print(check_interruptibly(solver))
for thread in set(threading.enumerate()) - {{threading.main_thread()}}:
    thread.join(60)
print(threading.active_count())
"""
"""A question for which z3 needs far longer than the test may take."""

LOST_TIMEOUT: Final = """
import signal, z3
from clusckpt_spec.system import solver as checks

signal.signal(signal.SIGINT, signal.{handler})
checks.GRACE_PERIOD_S = 0
x, y, z = z3.Ints("x y z")
solver, check = z3.Solver(), z3.Solver.check
solver.add(x > 0, y > 0, z > 0, x * x * x + y * y * y == z * z * z)

def check_without_timeout():
    solver.set(timeout=2**32 - 1)
    answer = check(solver)
    solver.ctx.interrupt()
    return answer

solver.check = check_without_timeout
print(checks.check_interruptibly(solver, 1))
print(z3.simplify(x + 1 + 1))
"""
"""A check that would never end by itself, and that gets one interrupt too many."""

RELEASES: Final = """
import threading, z3
from clusckpt_spec.system.solver import check_interruptibly

context = {context}
garbage = [z3.Int(f"x{{number}}", context) * number for number in range(2_000)]
solver, check = z3.Solver(ctx=context), z3.Solver.check

def release_while_checking(solver):
    before = z3.Z3_get_estimated_alloc_size()
    collector = threading.Thread(target=garbage.clear)
    collector.start()
    collector.join()
    print("queued" if z3.Z3_get_estimated_alloc_size() >= before else "freed")
    return check(solver)

garbage.append(z3.And(*[z3.Bool("b", context)] * 200_000))  # large enough to be measured
z3.Solver.check = release_while_checking
print(check_interruptibly(solver))
"""
"""Releases terms in another thread during a check, as a garbage collection does."""


def run(program: str) -> tuple[str, str]:
    """Return what a Python program prints."""
    finished = subprocess.run(  # noqa: S603 - our own
        [sys.executable, "-c", program], capture_output=True, text=True, check=False, timeout=60
    )
    return finished.stdout, finished.stderr


def test_check_returns_the_solver_result() -> None:
    number, solver = z3.Int("number"), z3.Solver()
    solver.add(number > 1)
    first = check_interruptibly(solver)
    solver.add(number < 2)

    assert (first, check_interruptibly(solver)) == (z3.sat, z3.unsat)


@pytest.mark.long(keep=["Optimize"])
@pytest.mark.parametrize("kind", ["Solver", "Optimize"])
def test_ctrl_c_interrupts_the_solver(kind: str) -> None:
    """Ctrl-C stops the check without waiting for a result, and leaves the context usable."""
    assert run(FACTORS.format(kind=kind)) == ("interrupted\nsat\n1\n", "")


@pytest.mark.parametrize("handler", ["default_int_handler", "SIG_IGN"])
def test_check_ends_although_z3_loses_its_timeout(handler):
    """Worker processes ignore Ctrl-C. The context stays usable after an interrupt that is late."""
    assert run(LOST_TIMEOUT.format(handler=handler)) == ("unknown\n2 + x\n", "")


@pytest.mark.long
@pytest.mark.parametrize("context", ["z3.main_ctx()", "z3.Context()"])
def test_no_term_is_freed_during_a_check(context: str) -> None:
    """Terms that another thread releases are queued, in any context that is checked."""
    assert run(RELEASES.format(context=context)) == ("queued\nsat\n", "")


def test_contexts_are_created_in_one_place() -> None:
    """A context from `z3.Context()` would not be safe before its first check."""
    root = Path(__file__).parents[3]
    sources = (
        path
        for part in ("spec", "model", "tools", "proofs")
        for path in (root / part).rglob("*.py")
    )

    assert [path.name for path in sources if "z3.Context(" in path.read_text("utf-8")] == [
        "solver.py"
    ]
