"""Check a trace against the ordinary run."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Final

from msgspec import structs

from clusckpt.core.names import Folded, fold
from clusckpt.core.rules import Rulebook
from clusckpt.oracle.accepted_run import exact_header
from clusckpt.oracle.capture_delay import may_show_capture
from clusckpt.oracle.clock_skew import skew_windows
from clusckpt.oracle.factored.follower import ProductFollower
from clusckpt.oracle.factored.layout import Cell
from clusckpt.oracle.factored.outline import Outline
from clusckpt.oracle.factored.pace import PENDING, Pace, Unfinished
from clusckpt.oracle.factored.states import FactoredStates
from clusckpt.oracle.followers import Watcher, follow_watched
from clusckpt.oracle.line import call_failed
from clusckpt.oracle.ordinary.deadlines import Deadlines
from clusckpt.oracle.ordinary.unfinished import RESTORE_FAILED, unfinished_work
from clusckpt.oracle.replay import UNDECIDED_ERRORS
from clusckpt.oracle.resource_failures import recounted
from clusckpt.oracle.verdict import Report, VerdictKind, Violation
from clusckpt_spec.api.states import state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, TraceLine

CAPTURE_SECONDS: Final = 60
"""The longest ordinary capture delay, if the header states none."""

_PENDING: Final = frozenset(map(state_label, PENDING))
_INSERTED: Final = object()
"""The `extra` field of a line that lifts or renews a block."""


@dataclass(frozen=True, slots=True)
class Exceptions:
    """Departures from the ordinary run. They serve to find out why it rejects a trace.

    `slow` has the resources that may take any time, each with the line from which on it may.
    """

    slow: Mapping[Folded, int] = field(default_factory=dict)
    unseen_restarts: bool = False
    late_captures: bool = False
    failed_restores: bool = False


NO_EXCEPTIONS: Final = Exceptions()


def _longest_delay(header: Header) -> float:
    """Return the most time that the clocks can show between a change and its capture."""
    stated = CAPTURE_SECONDS if header.capture_delay is None else header.capture_delay
    return stated + (header.skew or 0)


class OrdinaryFollower(ProductFollower):
    """Follows the ordinary run through lines in file order."""

    def __init__(
        self,
        header: Header,
        rules: Rulebook,
        *,
        keep_going: bool = False,
        unfinished: Mapping[int, Unfinished] | None = None,
        exceptions: Exceptions = NO_EXCEPTIONS,
    ) -> None:
        """Start with the cluster of a header.

        `unfinished` comes from `unfinished_work`. Without it the follower is quick, and less exact.
        """
        super().__init__(exact_header(header), rules, keep_going=keep_going)
        self._unfinished, self._slow, self._index = unfinished or {}, exceptions.slow, 0
        start = self._unfinished.get(-1, Unfinished())
        self._pace = Pace(
            start, start, is_quick=unfinished is None, is_spontaneous=exceptions.unseen_restarts
        )
        self._states = replace(self._states, pace=self._pace)
        self._is_settled = header.conform is not None and header.conform.settled
        self._deadlines: Deadlines | None = None
        has_delay = rules.delays_captures and not exceptions.late_captures
        self._longest_delay = _longest_delay(header) if has_delay else None
        self.has_hindrances = False

    def follow(self, line: TraceLine) -> None:
        """Check one more line, unless the report is final."""
        if self._unfinished:
            pace = self._pace
            pace.before, pace.after = pace.after, self._unfinished.get(self._index, pace.after)
            self._index += 1
        if self._slow:
            slow = self._slow.items()
            self._pace.slow = frozenset(name for name, first in slow if first <= line.number)
        if self._is_settled and line.observed and _PENDING & {*line.observed.states.values()}:
            # The full search decides this: it knows whether the resource could have finished.
            self._decisive = f"line {line.number} shows a pending resource in a settled trace"
        self._pace.is_inserted = line.extra is _INSERTED
        self._pace.parked_before = self._pace.parked
        if not line.event.traits.is_write and not call_failed(line):
            self.has_hindrances |= line.event.traits.can_change("access")
            self._update_parked(line.event)
        if self.has_ended or (line.at is None and self._deadlines is None):
            super().follow(line)
            return
        try:
            self._advance_time(line)
            super().follow(line)
            self._record_changes(line)
        except UNDECIDED_ERRORS as reason:
            self._give_up(reason, line)

    def violation_if_next(self, line: TraceLine) -> Violation | None:
        """Let the time of a line come, and return the violation that the line would cause."""
        self._advance_time(line)
        return super().violation_if_next(line)

    def _advance_time(self, line: TraceLine) -> None:
        """Drop the states that a line could show to have a late capture."""
        if self._deadlines is None:
            if line.at is None or self._longest_delay is None:
                return
            # Every change so far is at least as old as this line.
            self._deadlines = Deadlines(self._longest_delay)
            self._attempt(
                lambda states: self._examine(self._flush_all(states.components).components), ()
            )
        deadlines = self._deadlines
        deadlines.begin_line(line)

        def timely(states: FactoredStates) -> FactoredStates:
            routed = states.route(line).components
            due = [number for number in routed if deadlines.is_due(states.components[number])]
            return self._flush_all(due).mapped(due, deadlines.without_overdue)

        if may_show_capture(line):
            self._states = self._attempt(timely, ())

    def _record_changes(self, line: TraceLine) -> None:
        if self._deadlines is None or self.has_ended:
            return
        if line is not self._deferred:
            self._attempt(lambda states: self._examine(states.route(line).components), ())
        elif self._bursts.changed:
            self._deadlines.record_deferred(self._bursts.changed)

    def _flush_cells(self, number: int, cells: Iterable[Cell | None] | None = None) -> None:
        before = self._states
        super()._flush_cells(number, cells)
        if self._states is not before:
            self._examine([number])

    def _examine(self, numbers: Iterable[int]) -> None:
        for number in numbers:
            if self._deadlines:
                deferring = self._bursts.cells(number)
                self._states.mapped([number], partial(self._deadlines.examine, deferring=deferring))

    @cached_property
    def _outline(self) -> Outline:
        return Outline(self._header.cluster, self._rules)

    def _update_parked(self, event: events.Event) -> None:
        parked = self._pace.parked = dict(self._pace.parked)
        if isinstance(event, events.OfflineClusterResource):
            if dependents := self._outline.dependents.get(name := fold(event.resource)):
                parked |= dict.fromkeys((name, *dependents), True)
        elif not parked:
            return
        elif isinstance(event, events.OnlineClusterResource):
            name = fold(event.resource)
            for started in (name, *self._outline.providers.get(name, ())):
                parked.pop(started, None)
        elif isinstance(event, events.MoveClusterGroup):
            for resource in self._header.cluster.resources:
                if fold(resource.group) == fold(event.group):
                    parked.pop(fold(resource.name), None)
        elif event.traits.starts != "none":
            parked |= dict.fromkeys(parked, False)


@dataclass(frozen=True, slots=True)
class OrdinaryRun:
    """A trace and the rulebook to check it with. `lines` must be iterable more than once."""

    header: Header
    lines: Iterable[TraceLine]
    rules: Rulebook
    exceptions: Exceptions = NO_EXCEPTIONS

    @property
    def capture_seconds(self) -> float:
        """The longest capture delay, without the clock skew."""
        return _longest_delay(exact_header(self.header))

    def report(
        self, *, keep_going: bool = False, watch: Callable[[], Sequence[Watcher]] = tuple
    ) -> Report:
        """Return the verdict. `watch` returns new watchers for each pass that may give it."""
        lines = _Counted(_by_time(self.header, self.lines))
        create = partial(
            OrdinaryFollower,
            self.header,
            self.rules,
            keep_going=keep_going,
            exceptions=self.exceptions,
        )
        follower = create().without_snapshots()
        report = follow_watched(follower, lines, watch())
        # Most traces need no look at later lines, which costs a pass of its own.
        work = {} if report.kind is VerdictKind.CONFORMS else self._unfinished(lines)
        if work or report.kind is VerdictKind.UNDECIDED:
            patient = create(unfinished=work)
            other = follow_watched(patient, lines, watch())
            if other.explained >= report.explained or (report.violation and not other.violation):
                follower, report = patient, other
        if report.kind is VerdictKind.CONFORMS and follower.has_hindrances:
            return self._with_working_restores(lines.recounted(report))
        return lines.recounted(report)

    def _unfinished(self, lines: Iterable[TraceLine]) -> dict[int, Unfinished]:
        if self.header.conform is not None and self.header.conform.settled:
            return {}
        return unfinished_work(self.header.cluster, lines, self.rules)

    def _with_working_restores(self, report: Report) -> Report:
        """Check a conforming trace again, with only the restores blocked that it logs as failed."""
        if self.exceptions.failed_restores:
            return report
        exceptions = replace(self.exceptions, failed_restores=True)
        other = replace(self, lines=_Unblocked(self.lines), exceptions=exceptions).report()
        return report if other.kind is VerdictKind.CONFORMS else other


def _by_time(header: Header, lines: Iterable[TraceLine]) -> Iterable[TraceLine]:
    """Return merged logs in the order of their times."""
    if header.skew is None:
        return lines
    return [line for window in skew_windows(lines, 0) for line in window]


def plain_passes(runs: Sequence[OrdinaryRun]) -> dict[str, Report]:
    """Check one trace under several rulebooks in one pass. Return the passes that are certain."""
    lines = _Counted(_by_time(runs[0].header, runs[0].lines))
    followers = [OrdinaryFollower(run.header, run.rules).without_snapshots() for run in runs]
    for line in lines:
        for follower in followers:
            follower.follow(line)
        if line.observed and all(follower.has_ended for follower in followers):
            break
    reports = [follower.report() for follower in followers if not follower.has_hindrances]
    return {
        report.reading: lines.recounted(report)
        for report in reports
        if report.kind is VerdictKind.CONFORMS
    }


@dataclass(slots=True)
class _Counted:
    """Lines that notice whether any was inserted, which saves a pass to count the others."""

    lines: Iterable[TraceLine]
    _has_insertions: bool = False

    def __iter__(self) -> Iterator[TraceLine]:
        number = None
        for line in self.lines:
            self._has_insertions |= line.number == number
            number = line.number
            yield line

    def recounted(self, report: Report) -> Report:
        return recounted(report, self.lines) if self._has_insertions else report


@dataclass(frozen=True, slots=True)
class _Unblocked:
    """Lines in which no key is open or protected, except where a failed restore is logged.

    The block is lifted around each line but an application's call, whose status it also decides.
    """

    lines: Iterable[TraceLine]

    def __iter__(self) -> Iterator[TraceLine]:
        blocks: dict[events.Hindrance, events.Hindrance] = {}  # by the event that lifts each
        for line in self.lines:
            event, logged = line.event, line.observed and line.observed.logged
            if isinstance(event, events.Hindrance) and not call_failed(line):
                blocks.pop(lifting := _lifting(event), None)
                if _folded(event) != lifting:
                    blocks[lifting] = event
            if event.traits.origin == "application" or any(
                entry.id in RESTORE_FAILED for entry in logged or ()
            ):
                yield line
            else:
                yield from (TraceLine(line.number, lift, extra=_INSERTED) for lift in blocks)
                yield line
                yield from (
                    TraceLine(line.number, block, extra=_INSERTED) for block in blocks.values()
                )


def _lifting(event: events.Hindrance) -> events.Hindrance:
    """Return the event that ends the kind of block that an event is about."""
    if isinstance(event, events.RegOpenKeyEx | events.RegCloseKey):
        return _folded(events.RegCloseKey(event.node, event.key, event.view))
    return _folded(structs.replace(event, writable=True))


def _folded(event: events.Hindrance) -> events.Hindrance:
    if isinstance(event, events.CryptSetProvParam):
        return structs.replace(event, node=fold(event.node))
    return structs.replace(event, node=fold(event.node), key=fold(event.key))
