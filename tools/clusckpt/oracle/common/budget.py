"""A limit on the work of a search, so that no trace stalls.

The budget counts work and not time, so a trace gets the same verdict on every machine. A charge
must therefore not depend on a cache that outlives the budget, or on the order of a set.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Final

BASE_UNITS: Final = 8_000_000
BASE_LINES: Final = 2000
"""A trace of up to `BASE_LINES` lines gets `BASE_UNITS`. A longer one gets more for each line."""

UNITS_PER_LINE: Final = BASE_UNITS // BASE_LINES

_PROGRESS_STEPS: Final = 100

Progress = Callable[[int, int], None]
"""Receives the units that were spent, and the size of the budget."""


class OutOfWork(Exception):
    """The work budget is exhausted."""


@dataclass(eq=False, slots=True, weakref_slot=True)
class Budget:
    """The units that a search may spend, and how many it has spent."""

    units: int
    progress: Progress | None = None
    outer: Budget | None = None
    spent: int = 0
    _next_report: int = 0

    def charge(self, units: int) -> None:
        """Count work here and in the enclosing budgets."""
        self.spent += units
        if self.outer:
            self.outer.charge(units)
        if self.spent > self.units:
            raise OutOfWork
        if self.progress and self.spent >= self._next_report:
            self._next_report = self.spent + self.units // _PROGRESS_STEPS
            self.progress(self.spent, self.units)

    @property
    def left(self) -> int:
        """The units that can still be spent; negative if this or an enclosing budget ran out."""
        left = self.units - self.spent
        return min(left, self.outer.left) if self.outer else left


_CURRENT: Final = ContextVar[Budget | None]("work_budget", default=None)


@contextmanager
def work_budget(units: int, progress: Progress | None = None) -> Iterator[Budget]:
    """Limit the work inside a `with` block. The work also counts against an enclosing budget."""
    budget = Budget(units, progress, _CURRENT.get())
    token = _CURRENT.set(budget)
    try:
        yield budget
    finally:
        _CURRENT.reset(token)


def spend(units: int) -> None:
    """Count work against the current budget, if there is one.

    Raises:
        OutOfWork: if the budget is exhausted, now or by an earlier call.
    """
    if budget := _CURRENT.get():
        budget.charge(units)


@contextmanager
def share_of_budget(share: float) -> Iterator[None]:
    """Limit the work inside a `with` block to a share of what is left, if there is a budget."""
    budget = _CURRENT.get()
    with work_budget(int(share * budget.left)) if budget else nullcontext():
        yield


@contextmanager
def separate_budget() -> Iterator[Budget | None]:
    """Allow as much work inside a `with` block as is left, and do not count it outside."""
    budget = _CURRENT.get()
    with without_budget(), work_budget(budget.left) if budget else nullcontext() as separate:
        yield separate


@contextmanager
def without_budget() -> Iterator[None]:
    """Do some small piece of work that must not fail, even if the budget is exhausted."""
    token = _CURRENT.set(None)
    try:
        yield
    finally:
        _CURRENT.reset(token)


def outermost_budget() -> Budget | None:
    """Return the budget that encloses all others. A cache that saves charges belongs to it."""
    budget = _CURRENT.get()
    while budget and budget.outer:
        budget = budget.outer
    return budget


def is_out_of_work() -> bool:
    """Return whether the next `spend` will raise."""
    budget = _CURRENT.get()
    return budget is not None and budget.left < 0


def default_budget(lines: int, factor: float = 1) -> int:
    """Return the budget for a trace with some number of lines, multiplied by a factor."""
    return int(factor * (BASE_UNITS + UNITS_PER_LINE * max(0, lines - BASE_LINES)))
