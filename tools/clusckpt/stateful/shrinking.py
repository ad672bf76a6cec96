"""The progress of a run, its limit on shrinking, and the failure with which it ends."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import sha256
from time import monotonic
from traceback import format_exception_only
from typing import Final

import hypothesis
import msgspec
from hypothesis import Phase, Verbosity, settings
from hypothesis.database import InMemoryExampleDatabase
from hypothesis.errors import FailedHealthCheck

from clusckpt.messages.text import counted, printable
from clusckpt.oracle.decision import ChoicesUntried, Unspecified
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.failures import NO_STEPS, Artifacts, Failure
from clusckpt.stateful.printing import print_uncaptured
from clusckpt.stateful.reduction import Case, reduce_case
from clusckpt.testkit.hypothesis_internals import Engine
from clusckpt.testkit.next_steps import NOT_REPRODUCIBLE, PASTE_TITLE, ClassUnderTest
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import WrittenValue

SEARCH_PROGRESS_S: Final = 60.0
SHRINK_PROGRESS_S: Final = 10.0

_LONGER_UNDECIDED: Final = (
    "undecided: an open choice explains this failure, but the search for one reached its limit on "
    "a longer failure"
)

_RESETS_PER_EXAMPLE: Final = 2
"""One in `__init__`, and one for a drawn cluster or tree."""


class _LimitReached(Exception):
    """Shrinking has used up its resets."""


@dataclass
class _Search:
    """The simplest failure so far, and the digests of the cases that did not repeat it."""

    failure: Failure
    replay: Callable[[Case], Failure | None]
    tries_choices: bool = False
    rejected: set[bytes] = field(default_factory=set)

    def same_failure(self, case: Case) -> Failure | None:
        """Run a case, and return its failure if that has the cause of the present one."""
        found = self.replay(case)
        if found is None:
            return None
        if self.tries_choices:
            found = found.decided()
        return found if found.cause == self.failure.cause else None


@dataclass
class Shrinking:
    """Counts the resets after the first failure of a run, and keeps the shortest failure."""

    machine: str
    max_resets: int
    artifacts: Artifacts
    resets: int = 0
    best: Failure | None = None
    is_reported: bool = False
    fixed_program_notes: Sequence[str] = ()
    """What shrinking hides of a fixed program that failed: its size, or the values that it lost."""
    _can_replay: bool = False
    _is_cut_short: bool = False
    _reset_error: Exception | None = None
    _last_error: Exception | None = None
    _accepted_causes: list[object] = field(default_factory=list)
    """The causes of the failures that Hypothesis knows of."""
    _violations: dict[int, Failure] = field(default_factory=dict)
    """The first violation of each length on which the open choices have yet to be tried."""
    _engine: Engine = field(default_factory=Engine)
    _printed_at: float = field(default_factory=monotonic)

    def __post_init__(self) -> None:
        self._engine.guard(before_exit=self._raise_if_unknown, on_error=self._raise_best)

    def add_example(
        self, resets: int, failure: Failure | None, *, can_replay: bool, is_ignored: bool = False
    ) -> None:
        """Record an example, and stop Hypothesis if another one could exceed the limit.

        With `can_replay`, it stops at once, because `reduced` is much faster. With `is_ignored`,
        Hypothesis has abandoned the example. It then goes on, because it can shrink only a failure
        that it finds again. If it does not, `_raise_if_unknown` ends the run.
        """
        if failure is not None:
            self._add_failure(failure, is_ignored=is_ignored)
        if self.best is not None:
            self._count(resets, failure)
        elif failure is not None:
            self.best = failure
            self._announce(failure.error)
        self._can_replay |= can_replay
        if self._should_stop_hypothesis(can_replay=can_replay):
            self._engine.stop()

    def _add_failure(self, failure: Failure, *, is_ignored: bool) -> None:
        self._remember(failure)
        if not is_ignored:
            self._accepted_causes.append(failure.cause)
        elif not self._engine.is_guarded:  # Hypothesis ignores every other exception now.
            message = f"{self.machine} failed in an abandoned example: {failure.error}"
            raise FailedHealthCheck(message) from failure.error

    def _announce(self, error: Exception) -> None:
        if not self._is_on:
            return
        found = f"a violation of {error.rule}" if isinstance(error, RuleBroken) else "an error"
        self._print(
            f"found {found}; shrinking it with at most {self._limit}. "
            "Ctrl-C prints the shortest failure so far."
        )

    def _should_stop_hypothesis(self, *, can_replay: bool) -> bool:
        is_shrinking = self.best is not None and Phase.shrink in settings().phases
        if not is_shrinking:
            return False
        if can_replay:
            return True
        if self._engine.is_explaining:  # It would comment on arguments that are never printed.
            return True
        return self.resets + _RESETS_PER_EXAMPLE > self.max_resets

    def add_failed_reset(self, error: Exception) -> None:
        """Record an error before an example's first draw, which Hypothesis takes for flakiness."""
        self._reset_error = self._reset_error or error

    def end_with(self, error: Exception | None) -> None:
        """Fail the run after its last example. Hypothesis would try to shrink an error in one."""
        self._last_error = error
        if error and not self._engine.is_guarded:
            raise error

    def _raise_if_unknown(self) -> None:
        __tracebackhide__ = True
        if self.best is None and self._last_error is not None:
            raise self._last_error
        if self.best is not None and self.best.cause not in self._accepted_causes:
            self._raise_best()

    def _raise_best(self) -> None:
        __tracebackhide__ = True
        if failure := self.unreplayed():
            raise failure.error
        if self._reset_error is not None:
            raise self._reset_error

    def would_lose_best(self, final: Failure | None) -> bool:
        """Return whether the example that Hypothesis prints must give way to an earlier one."""
        if self.best is None or self.is_reported:
            return False
        if final is None:
            return True
        is_weaker = _is_violation(self.best) and not _is_violation(final)
        # Hypothesis then prints one example for each cause, so the violation gets its own.
        is_separate = settings().report_multiple_bugs and final.cause in self._accepted_causes
        return is_weaker and not is_separate

    def unreplayed(self, *, has_passed: bool = False) -> Failure | None:
        """Return the shortest failure with its notes, for a run that cannot replay it.

        `has_passed` is true if Hypothesis ran the example again, and it did not fail.
        """
        if self.best is None:
            return None
        self.is_reported = True
        failure = self.strongest(self.best)
        reason = "Hypothesis did not replay this failure, so a simpler one may exist."
        for note in (*self.artifacts.trace_notes(failure.trace), reason):
            failure.error.add_note(note)
        if has_passed:
            failure.error.add_note(NOT_REPRODUCIBLE)
        return failure

    def strongest(self, failure: Failure) -> Failure:
        """Try the open choices on a shrunk failure. If one explains it, prefer a violation.

        Shrinking ignores the choices. So it can turn a lost write, which no choice explains, into
        a shorter trace that one does explain. The longer failures are then tried in turn.
        """
        shortest = failure.decided()
        if isinstance(shortest.error, Unspecified):
            for length in sorted(self._violations):
                longer = self._violations[length].decided()
                if isinstance(longer.error, ChoicesUntried):  # The rest would need still more work.
                    text = "\n".join((_LONGER_UNDECIDED, *str(shortest.error).split("\n")[1:]))
                    return replace(shortest, error=ChoicesUntried(shortest.error.rule, text))
                if not isinstance(longer.error, Unspecified):
                    return longer
        return shortest

    def _remember(self, failure: Failure) -> None:
        if failure.decide is not None:
            self._violations.setdefault(len(failure.trace.lines), failure)

    def reduced(
        self,
        failure: Failure,
        replay: Callable[[Case], Failure | None],
        simplest: Cluster,
        own_value: WrittenValue | None,
    ) -> Failure:
        """Return the simplest failure with the same cause. The rest is as for `reduce_case`.

        A violation replaces a failure that an open choice explains, as it is the stronger result.
        """
        if Phase.shrink not in settings().phases:
            return self.strongest(failure)
        self._remember(failure)
        search = _Search(failure, replay)
        fails = partial(self._still_fails, search)
        # Hypothesis replays the original example in the next run, which then goes on from here.
        database = settings().database or InMemoryExampleDatabase()
        key = _digest(failure.case)
        saved = list(database.fetch(key))
        try:
            for entry in saved:
                with suppress(msgspec.DecodeError):
                    fails(msgspec.json.decode(entry, type=Case))
            reduce_case(search.failure.case, fails, simplest, own_value)
            shortest = search.failure.decided()
            search.failure = self.strongest(shortest)
            has_lost_violation = search.failure.trace is not shortest.trace
            if has_lost_violation:
                # Go on from the longer failure, and now accept only violations.
                search.tries_choices = True
                reduce_case(search.failure.case, fails, simplest, own_value)
            search.failure = replace(search.failure, is_shrunk=True)
        except _LimitReached:
            self._is_cut_short = True
        finally:
            for entry in saved:
                database.delete(key, entry)
            database.save(key, msgspec.json.encode(search.failure.case))
        return self.strongest(search.failure)

    def _still_fails(self, search: _Search, case: Case) -> bool:
        """Replay a case, and keep its failure if that has the same cause."""
        digest = _digest(case)
        if digest in search.rejected:
            return False
        if self.resets >= self.max_resets:
            raise _LimitReached
        found = search.same_failure(case)
        if found is None:
            search.rejected.add(digest)
        else:
            search.failure = found
            self._remember(found)
        self._count(1, search.failure)
        return found is not None

    @property
    def has_resets_left(self) -> bool:
        """Whether the settings allow one more replay."""
        return self._is_on and self.resets < self.max_resets

    @property
    def _can_resume(self) -> bool:
        return self._can_replay and settings().database is not None

    def add_final_notes(
        self, failure: Failure | None, steps: Sequence[str], factory: ClassUnderTest | None
    ) -> None:
        """Add the notes that Hypothesis prints below the final failure.

        `factory` is as for `Artifacts.next_steps`, or None if the failure cannot be replayed.
        """
        advice = []
        if failure is not None and factory is not None:
            advice = self.artifacts.next_steps(failure, factory)
            has_test = any(note.startswith(PASTE_TITLE) for note in advice)
            # The message of a violation lists the calls, and so does the test.
            shows_calls_twice = has_test and isinstance(failure.error, RuleBroken)
            if steps and shows_calls_twice:
                comments = [step for step in steps if step.startswith("#")]
                steps = [*comments, "# The calls are the numbered steps above."]
        if failure is not None and failure.case.reads_at_end:
            steps = [NO_STEPS]
        for line in self.artifacts.short_steps(steps):
            hypothesis.note(line)
        if failure is not None:
            self.is_reported = True
            notes = *self.fixed_program_notes, *self.artifacts.trace_notes(failure.trace)
            for note in (*notes, *self.limit_notes(), *advice):
                failure.error.add_note(note)

    def limit_notes(self) -> list[str]:
        """Return how to go on, if the limit ended shrinking."""
        # If the calls can be replayed, Hypothesis was stopped only to let `reduced` take over.
        is_hypothesis_cut_short = self._engine.has_stopped and not self._can_replay
        if not (self._is_cut_short or is_hypothesis_cut_short):
            return []
        again = ""
        if self._can_resume:
            again = ", or run the test again"
        elif settings().database is not None:
            again = " and set `database=None`, because Hypothesis takes a saved example as shrunk"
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
        if self.best.decide is not None:
            lines.append("It was not checked whether an open choice explains this failure.")
        if self._can_resume:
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


def _is_violation(failure: Failure) -> bool:
    return isinstance(failure.error, RuleBroken)


def _rank(failure: Failure) -> tuple[bool, int]:
    """An error of the system ends a trace early, but must not hide a violation."""
    return not _is_violation(failure), len(failure.trace.lines)


def _digest(case: Case) -> bytes:
    return sha256(msgspec.json.encode(case)).digest()
