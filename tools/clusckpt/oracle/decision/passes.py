"""Every pass that a verdict under one reading can take over a trace.

`PASSES` lists them in order. Each looks at the `Findings` so far, and reads the trace only if it
can change them. Most conforming traces need only the first.

Within the full pass, the follower raises its own precision where a line needs it, which can mean
reading the earlier lines again; see `following.bounds`. `decide` takes the passes a second
time if a trace shows a failed resource without the failure.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from functools import partial
from typing import Any, Final

from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.policy import is_settled
from clusckpt.oracle.decision.histories import GuardSearch, follow_history
from clusckpt.oracle.following.factory import FollowerFactory, follower_for, follower_for_any_rules
from clusckpt.oracle.following.follower import BaseFollower
from clusckpt.oracle.following.ordinary.follower import OrdinaryFollower, position_of
from clusckpt.oracle.following.ordinary.unfinished import unfinished_work
from clusckpt.oracle.preparation.accepted_run import accepted_lines
from clusckpt.oracle.preparation.capture_delay import with_stated_delay
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.preparation.resource_failures import recounted
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.trace import Header, TraceLine

ORDINARY_SHARE: Final = 0.5
"""The budget of the ordinary passes together, relative to that of the full pass."""


@dataclass(slots=True)
class Findings:
    """What the passes over one trace have found so far.

    Attributes:
        trace: the lines and the rulebook.
        is_strict: whether only the ordinary run may explain the trace.
        ordinary: the report on the ordinary run.
        full: the report of the full pass, if it was needed.
        follower: what replays the lines as the pass that gave the verdict did.
        search: for a history, the search of the guards for the ordinary run.
        may_guess, has_guessed: whether a pass may guess, and whether one did.
    """

    trace: PreparedTrace
    is_strict: bool
    ordinary: Report
    full: Report | None = None
    follower: FollowerFactory = follower_for
    search: GuardSearch | None = None
    may_guess: bool = True
    has_guessed: bool = False

    @property
    def report(self) -> Report:
        """The verdict."""
        return self.full or self.ordinary

    @property
    def is_refuted(self) -> bool:
        """Whether the guards have shown that no order of a history has an ordinary run."""
        return bool(self.ordinary.violation and self.search and self.search.refuted_line)

    @property
    def binds_every_run(self) -> bool:
        """Whether the proof that there is no ordinary run also rules out every other run."""
        header, search = self.trace.header, self.search
        return bool(
            self.is_refuted and search and not header.missing and search.holds_for_every_run
        )

    @property
    def lines(self) -> Iterable[TraceLine]:
        """The lines as the pass that gave the verdict followed them."""
        lines = self.report.run or self.trace.lines
        if self.full and not self.report.run:
            lines = with_stated_delay(self.trace.header, lines)
        return [*accepted_lines(lines, self.report)] if self.report.assumed else lines


def _quick(found: Findings) -> None:
    """Follow the ordinary run, with prompt steps and one-step captures."""
    trace = found.trace
    if trace.history:
        found.search = GuardSearch(trace, trace.history, is_ordinary=True)
    exceptions = (found.search or trace).exceptions
    ordinary = partial(OrdinaryFollower, exceptions=exceptions, may_guess=found.may_guess)

    def create(header: Header, rules: Rulebook, *, keep_going: bool = False) -> OrdinaryFollower:
        follower = ordinary(header, rules, keep_going=keep_going)
        return (
            follower
            if found.search and found.search.has_snapshots
            else follower.without_snapshots()
        )

    found.ordinary, found.follower = _ordinary_report(found, create, found.search), create


def _with_look_ahead(found: Findings) -> None:
    """Follow the ordinary run exactly, and delay the work that later lines show as unfinished."""
    trace, quick, history = found.trace, found.ordinary, found.trace.history
    if quick.kind is VerdictKind.CONFORMS or found.is_refuted or (history and history.is_timed):
        return
    lines = history.steps if history else trace.lines
    work = (
        {}
        if is_settled(trace.header)
        else unfinished_work(trace.header.cluster, lines, trace.rules)
    )
    if isinstance(lines, Sequence):
        work = {position_of(at, lines[at]) if at >= 0 else at: part for at, part in work.items()}
    if not work and (quick.kind is not VerdictKind.UNDECIDED or found.has_guessed):
        return
    create = partial(
        OrdinaryFollower, unfinished=work, exceptions=trace.exceptions, may_guess=found.may_guess
    )
    report = _ordinary_report(found, create, None)
    if report.explained >= quick.explained or (quick.violation and not report.violation):
        found.ordinary, found.follower = report, create


def _ordinary_report(
    found: Findings, create: Callable[..., OrdinaryFollower], search: GuardSearch | None
) -> Report:
    trace = found.trace
    new = partial(create, trace.header, trace.rules, keep_going=found.is_strict)
    if trace.history:
        return report_of(follow_history(trace, trace.history, new, search))
    report = counted_report(follower := new(), trace.lines)
    found.has_guessed |= follower.has_guessed
    return report


def _without_guesses(found: Findings) -> None:
    """Repeat the first two passes without guesses, if a guess may be why they found no run."""
    if found.has_guessed and found.ordinary.kind is not VerdictKind.CONFORMS:
        found.may_guess = found.has_guessed = False
        _quick(found)
        _with_look_ahead(found)


def _full(found: Findings) -> None:
    """Follow every run that the rules allow. In strict mode, only a violation counts."""
    trace, ordinary = found.trace, found.ordinary
    if ordinary.kind is VerdictKind.CONFORMS:
        return
    # If calls finish and no clock limits a capture, the cluster cannot be slow. The other runs
    # have a blocked restore or a restart, which a class cannot log, so they assume nothing.
    is_ordinary = is_settled(trace.header) and all(line.at is None for line in trace.lines)
    found.is_strict &= not is_ordinary
    if ordinary.violation and (found.is_strict or found.binds_every_run):
        return
    search = GuardSearch(trace, trace.history, is_ordinary=False) if trace.history else None
    if (
        search
        and found.is_refuted
        and found.search
        and not trace.header.missing
        and search.refuted_line == found.search.refuted_line
    ):
        return
    report = full_report(trace, keep_going=True, search=search)
    if report.violation or not found.is_strict:
        found.full, found.follower = report, follower_for
    if is_ordinary:
        found.ordinary = report


def full_report(
    trace: PreparedTrace,
    *,
    keep_going: bool = False,
    search: GuardSearch | None = None,
    has_delay: bool = True,
) -> Report:
    """Return the verdict on every run that the rules allow, in the current budget."""
    new = partial(follower_for_any_rules, trace.header, trace.rules, keep_going=keep_going)
    if history := trace.history:
        search = search or GuardSearch(trace, history, is_ordinary=False)
        return report_of(follow_history(trace, history, new, search, is_ordinary=False))
    if not has_delay:
        return report_of(new().follow_all(trace.lines))
    return counted_report(new(), with_stated_delay(trace.header, trace.lines))


_Pass = Callable[[Findings], None]

ORDINARY_PASSES: Final[Sequence[_Pass]] = (
    _quick,
    _with_look_ahead,
    _without_guesses,
)

PASSES: Final[Sequence[tuple[float, Sequence[_Pass]]]] = (
    (ORDINARY_SHARE, ORDINARY_PASSES),
    (1, (_full,)),
)
"""The passes in order, grouped by the budget that they share."""


def take_passes(
    trace: PreparedTrace,
    budget: Callable[[float], AbstractContextManager[None]],
    *,
    is_strict: bool = False,
    passes: Sequence[tuple[float, Sequence[_Pass]]] = PASSES,
) -> Findings:
    """Check a trace. `budget` limits the work inside a `with` block to a share of the default."""
    found = Findings(trace, is_strict, Report(trace.rules.reading.name, VerdictKind.UNDECIDED, 0))
    found.may_guess = trace.history is None
    for share, group in passes:
        with budget(share):
            for take in group:
                take(found)
    return found


def ordinary_report(trace: PreparedTrace) -> Report:
    """Return the verdict on the ordinary run up to its first violation, in the current budget."""
    return take_passes(trace, lambda _: nullcontext(), passes=PASSES[:1]).ordinary


def counted_report(follower: BaseFollower[Any], lines: Iterable[TraceLine]) -> Report:
    """Return a follower's report, in which inserted lines are not counted."""
    counted = CountedLines(lines)
    return counted.recounted(report_of(follower.follow_all(counted)))


def shared_quick_pass(traces: Sequence[PreparedTrace]) -> dict[str, Report]:
    """Take the quick pass under several rulebooks at once. Return the reports that conform."""
    lines = CountedLines(traces[0].lines)
    followers = [
        OrdinaryFollower(trace.header, trace.rules, may_guess=True).without_snapshots()
        for trace in traces
    ]
    for follower in followers:
        follower.can_reread(traces[0].lines)
    for line in lines:
        for follower in followers:
            follower.follow(line)
        if line.observed and all(follower.has_ended for follower in followers):
            break
    reports = [report_of(follower.result()) for follower in followers]
    return {
        report.reading: lines.recounted(report)
        for report in reports
        if report.kind is VerdictKind.CONFORMS
    }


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
