"""The progress of a run, its limit on shrinking, and its report after Ctrl-C."""

from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic
from traceback import format_exception_only
from typing import Final

from hypothesis import Phase, Verbosity, settings

from clusckpt.files.messages import counted, printable
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.failures import Artifacts, Call, Failure
from clusckpt.stateful.internals import Engine
from clusckpt.stateful.printing import print_uncaptured

SEARCH_PROGRESS_S: Final = 60.0
SHRINK_PROGRESS_S: Final = 10.0

_RESETS_PER_EXAMPLE: Final = 2
"""One in `__init__`, and one for a drawn cluster or tree."""

_RESETS_FOR_CALLS: Final = 100
"""The most resets that are kept for `without_needless_calls`."""


@dataclass
class Shrinking:
    """Counts the resets after the first failure of a run, and keeps the shortest failure."""

    machine: str
    max_resets: int
    artifacts: Artifacts
    resets: int = 0
    best: Failure | None = None
    is_reported: bool = False
    _kept: int = 0
    _is_cut_short: bool = False
    _engine: Engine = field(default_factory=Engine)
    _printed_at: float = field(default_factory=monotonic)

    def add_example(self, resets: int, failure: Failure | None, *, can_replay: bool) -> None:
        """Record an example, and stop Hypothesis if another one could exceed its share.

        With `can_replay`, some resets are kept for `without_needless_calls`.
        """
        if self.best is not None:
            self._count(resets, failure)
        elif failure is not None:
            self.best, error = failure, failure.error
            found = f"a violation of {error.rule}" if isinstance(error, RuleBroken) else "an error"
            if self._is_on:
                self._print(
                    f"found {found}; shrinking it with at most {self._limit}. "
                    "Ctrl-C prints the shortest failure so far."
                )
        if can_replay:
            self._kept = min(self.max_resets // 2, _RESETS_FOR_CALLS)
        is_spent = self.resets + _RESETS_PER_EXAMPLE + self._kept > self.max_resets
        is_spent |= self._engine.is_explaining  # the machine prints no drawn arguments
        if self.best is not None and is_spent and Phase.shrink in settings().phases:
            self._engine.stop()

    def without_needless_calls(
        self, failure: Failure, replay: Callable[[list[Call]], Failure | None]
    ) -> Failure:
        """Remove calls from a failure. Hypothesis can only remove or change a whole step."""
        size = max(1, len(failure.calls) // 2) if self._is_on else 0
        while size:
            before = end = len(failure.calls)
            while end > 0:
                calls = [*failure.calls[: max(0, end - size)], *failure.calls[end:]]
                if calls and self.resets >= self.max_resets:
                    self._is_cut_short = True
                    return failure
                shorter = replay(calls) if calls else None
                if shorter is not None and type(shorter.error) is type(failure.error):
                    failure = shorter
                self._count(bool(calls), failure)
                end = min(end - size, len(failure.calls))
            # One removal can make another possible, so single calls are tried until none goes.
            size = size // 2 or int(len(failure.calls) < before)
        return failure

    def limit_notes(self) -> list[str]:
        """Return how to go on, if the limit ended shrinking."""
        if not (self._is_cut_short or self._engine.has_stopped):
            return []
        again = ", or run the test again" if self._engine.resume_in_next_run() else ""
        stopped = f"Shrinking stopped at its limit of {self._limit}, so a simpler failure may exist"
        return [f"{stopped}. To go on, raise `max_shrinks` in {self.machine}{again}."]

    def report_search(self, examples: int) -> None:
        """Show that a slow run is alive."""
        if self.best is None and monotonic() - self._printed_at >= SEARCH_PROGRESS_S:
            self._print(f"{counted(examples, 'example')} passed so far")

    def report_interruption(self) -> None:
        """Print the shortest failure, unless Hypothesis has reported one."""
        if self.best is None or self.is_reported:
            return
        self.is_reported = True
        lines = [
            f"{self.machine}: interrupted. The shortest failure so far:",
            printable("".join(format_exception_only(self.best.error)).rstrip()),
            *self.artifacts.trace_notes(self.best.trace),
            *self.artifacts.short_steps(self.best.steps(self.machine)),
        ]
        if self._engine.resume_in_next_run():
            lines.append("To go on shrinking, run the test again.")
        print_uncaptured("\n".join(lines))

    @property
    def _is_on(self) -> bool:
        return Phase.shrink in settings().phases and self.max_resets > 0

    @property
    def _limit(self) -> str:
        return counted(self.max_resets, "reset")

    def _count(self, resets: int, failure: Failure | None) -> None:
        self.resets += resets
        known = [entry for entry in (failure, self.best) if entry is not None]
        self.best = min(known, key=_rank)
        if self._is_on and monotonic() - self._printed_at >= SHRINK_PROGRESS_S:
            calls = counted(len(self.best.trace.lines), "call")
            self._print(f"shrinking, {self.resets} of {self._limit}; shortest failure: {calls}")

    def _print(self, text: str) -> None:
        self._printed_at = monotonic()
        if settings().verbosity != Verbosity.quiet:
            print_uncaptured(f"{self.machine}: {text}")


def _rank(failure: Failure) -> tuple[bool, int]:
    """An error of the system ends a trace early, but must not hide a violation."""
    return not isinstance(failure.error, RuleBroken), len(failure.trace.lines)
