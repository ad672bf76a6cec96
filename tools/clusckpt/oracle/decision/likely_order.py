"""Let a follower take the lines in their most likely order, and find out if the times matter."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Any, Final, NamedTuple

from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.budget import share_of_budget
from clusckpt.oracle.following.follower import BaseFollower
from clusckpt.oracle.preparation.capture_delay import with_capture_delay
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.preparation.resource_failures import recounted
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_model.logs.moments import precedes
from clusckpt_spec.formats.trace import TraceLine

NewFollower = Callable[[], BaseFollower[Any]]

_SHARE_BEFORE_GUARDS: Final = 0.5
"""The guards can reject a history on which a follower would spend any budget."""


class Attempt(NamedTuple):
    """What a follower has found.

    Attributes:
        report: its report, with the captures that the delay certainly requires.
        eager: its report with every capture that the delay may require. The lines that this one
            explains are certainly allowed.
        no_run_gets_further: whether no other order, outcome or time of a capture could get further.
        times_matter: whether the guards may find another verdict.
    """

    report: Report
    eager: Report
    no_run_gets_further: bool
    times_matter: bool

    def disproves(self, other: Report) -> bool:
        """Return whether the follower has got past the violation of another report."""
        theirs = other.violating_step
        own = self.eager.violating_step
        may_overlap = theirs and own and not precedes(theirs.moment, own.moment)
        return bool(other.violation) and other.explained < self.eager.explained and not may_overlap


def in_likely_order(trace: PreparedTrace, create: NewFollower, *, is_ordinary: bool) -> Attempt:
    """Follow the lines in file order, or those of a history in the order of their beginnings."""
    history = trace.history

    def follow(lines: Iterable[TraceLine]) -> Report:
        if history:
            steps = [*lines]
            with share_of_budget(_SHARE_BEFORE_GUARDS):
                return report_of(create().follow_all(steps).of_run(steps))
        counted = CountedLines(lines)
        return counted.recounted(report_of(create().follow_all(counted)))

    given = history.steps if history else trace.lines
    lines = with_capture_delay(trace, given, is_ordinary=is_ordinary)
    eager_lines = replace(lines, is_eager=True)
    report = eager = follow(eager_lines)
    # Most traces pass with eager captures. But a history's report shows the inserted lines.
    if eager_lines.has_early_capture and (history or eager.kind is not VerdictKind.CONFORMS):
        report = follow(lines)
    no_run_gets_further = eager.explained >= report.explained
    if report.kind is VerdictKind.CONFORMS or history is None:
        return Attempt(report, eager, no_run_gets_further, times_matter=not no_run_gets_further)
    step = report.violating_step
    no_run_gets_further &= step is not None and history.is_fixed_until(step.moment)
    if history.has_choices:  # Only the first violation can be certain.
        report = replace(report, violations=report.violations[:1])
    # A timed log may also show what other traces may not, such as a poll that lags.
    return Attempt(
        report, eager, no_run_gets_further, times_matter=history.is_timed or not no_run_gets_further
    )


@dataclass(slots=True)
class CountedLines:
    """Wraps the lines of a trace, and notes during iteration whether any of them was inserted.

    An inserted line, such as an implied failure, has the same number as its neighbour. A report
    must count only the lines of the file. If none was inserted, its counts are right already, and
    the trace need not be read again.
    """

    lines: Iterable[TraceLine]
    _has_insertions: bool = False

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines."""
        number = None
        for line in self.lines:
            self._has_insertions |= line.number == number
            number = line.number
            yield line

    def recounted(self, report: Report) -> Report:
        """Return a report in which the inserted lines are not counted."""
        return recounted(report, self.lines) if self._has_insertions else report
