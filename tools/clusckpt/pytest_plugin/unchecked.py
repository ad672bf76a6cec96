"""The record of what `watch` could not check, and what that does to the verdict."""

from collections.abc import Iterator
from contextlib import contextmanager
from enum import Flag, auto

from clusckpt.oracle.common import Reason, ReasonCode


class Doubted(Flag):
    """The results that prove nothing, because something was not checked."""

    MISMATCH = auto()
    """The trace may lack an event that would explain a mismatch."""
    PASS = auto()
    """A call may have been wrong, although the trace conforms."""
    BOTH = MISMATCH | PASS


class Unchecked:
    """The first reason to doubt each result of one trace.

    Attributes:
        is_unusable: whether the trace certainly lacks an event, which fails the test.
    """

    def __init__(self) -> None:
        """Start without a doubt."""
        self._reasons: dict[Doubted, str] = {}
        self.is_unusable = False

    def add(self, doubted: Doubted, reason: str) -> None:
        """Record a reason to doubt some results."""
        for result in doubted:
            self._reasons.setdefault(result, reason)

    def give_up(self, reason: str) -> None:
        """Record why the trace can get no verdict."""
        self._reasons = dict.fromkeys(Doubted.BOTH, reason)
        self.is_unusable = True

    @contextmanager
    def doubting_mismatch(self, reason: str) -> Iterator[None]:
        """Doubt a mismatch only if the block raises it."""
        __tracebackhide__ = True
        is_new = Doubted.MISMATCH not in self._reasons
        self.add(Doubted.MISMATCH, reason)
        yield
        if is_new:
            del self._reasons[Doubted.MISMATCH]

    def reason(self, *, is_rejected: bool = False) -> Reason | None:
        """Return why the oracle's result does not count, if it does not."""
        problem = self._reasons.get(Doubted.MISMATCH if is_rejected else Doubted.PASS)
        return Reason(ReasonCode.MISSED_CALL, problem) if problem else None
