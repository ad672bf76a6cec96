"""Check a trace against the ordinary run."""

from collections.abc import Collection, Hashable, Iterable, Mapping
from copy import copy
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from math import inf
from typing import Any, Self

from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.policy import is_settled
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.factored.follower import FactoredProgress, ProductFollower
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.outline import Outline
from clusckpt.oracle.following.factored.pace import LineTiming, Unfinished
from clusckpt.oracle.following.factored.states import FactoredStates
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.ordinary.deadlines import Deadlines
from clusckpt.oracle.following.rejection import Rejection
from clusckpt.oracle.preparation.accepted_run import exact_header
from clusckpt.oracle.preparation.capture_delay import may_show_capture
from clusckpt.oracle.preparation.prepared_trace import NO_EXCEPTIONS, Exceptions, longest_delay
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, TraceLine


@dataclass
class OrdinaryProgress(FactoredProgress):
    """The progress of an `OrdinaryFollower`.

    `index` counts the lines, and `shown` is the work that later lines show to be unfinished.
    """

    pace: LineTiming = field(default_factory=LineTiming)
    deadlines: Deadlines | None = None
    index: int = 0
    shown: Unfinished = field(default_factory=Unfinished)

    def fork(self) -> Self:
        """Return a copy that shares nothing that changes."""
        other = super().fork()
        other.pace, other.deadlines = copy(self.pace), self.deadlines and self.deadlines.fork()
        other.states = self.states.with_components({})
        other.states.pace = other.pace
        return other


def position_of(index: int, line: TraceLine) -> int:
    """Return the key under which `unfinished` has the entry for a line.

    A step of a history is identified by its rank, because its index depends on the order.
    """
    return -2 - line.rank if isinstance(line, Step) else index


class OrdinaryFollower(ProductFollower):
    """Follows the ordinary run."""

    _now: OrdinaryProgress
    _record = OrdinaryProgress

    def __init__(
        self,
        header: Header,
        rules: Rulebook,
        *,
        keep_going: bool = False,
        unfinished: Mapping[int, Unfinished] | None = None,
        exceptions: Exceptions = NO_EXCEPTIONS,
        may_guess: bool = False,
    ) -> None:
        """Start with the cluster of a header.

        `unfinished` comes from `unfinished_work`. Without it the follower is quick, and less exact.
        With `may_guess` it can be undecided where it would be slow; see `factored.guesses`.
        """
        super().__init__(
            exact_header(header),
            rules,
            keep_going=keep_going,
            settled=is_settled(header),
            restores_succeed=not exceptions.failed_restores,
        )
        self._unfinished, self._slow = unfinished or {}, exceptions.slow
        self._may_guess = may_guess
        start = self._now.shown = self._unfinished.get(-1, Unfinished())
        self._now.pace = LineTiming(
            start, start, is_quick=unfinished is None, is_spontaneous=exceptions.unseen_restarts
        )
        self._now.states = replace(self._now.states, pace=self._now.pace)
        self._now.pace.logged = None if exceptions.failed_restores else ()
        has_delay = rules.delays_captures and not exceptions.late_captures
        self._longest_delay = longest_delay(header) if has_delay else None

    def _follow_plan(self, step: Step) -> None:
        if step.planned:
            self._set_pace(step)
            self._now.pace.kept_offline_before = self._now.pace.kept_offline
        super()._follow_plan(step)
        if step.planned:
            self._record_changes(TraceLine(step.number, step.planned))

    def visit(self, visited: dict[Hashable, Any], place: Hashable) -> bool:
        """Remember the states at a place of a search. A copy with a later deadline is new too."""
        now = self._now
        is_new = super().visit(
            visited, (place, frozenset(now.pace.kept_offline.items()), now.pace.slow_movers)
        )
        latest: dict[object, float] = visited.setdefault((Deadlines, place), {})
        for stored, time in now.deadlines.outdating_times().items() if now.deadlines else ():
            if time > latest.get(stored, -inf):
                latest[stored], is_new = time, True
        return is_new

    def _set_pace(self, line: TraceLine) -> None:
        """Set the unfinished work: what later lines show, and the calls in progress."""
        now, pace = self._now, self._now.pace
        if self._unfinished:
            now.shown = self._unfinished.get(position_of(now.index, line), now.shown)
            now.index += 1
        pace.before, pace.after = pace.after, now.shown
        if now.calls:
            busy = frozenset(now.calls.values())
            pace.after = replace(now.shown, groups=now.shown.groups | busy, busy=busy)
        if pace.logged is not None:
            pace.logged = (line.observed and line.observed.logged) or ()
        if self._slow:
            pace.slow |= {name for name, first in self._slow.items() if first == line.number}

    def _follow(self, line: TraceLine) -> None:
        now = self._now
        # Nearly every line of a long trace is such a write, and no step of the service is due.
        if (
            now.deadlines
            and not (self._unfinished or self._slow or line.observed)
            and self._defers(line)
        ):
            now.deadlines.begin_line(line)
            if now.bursts.changed:
                now.deadlines.record_deferred(now.bursts.changed)
            return
        self._set_pace(line)
        self._now.pace.kept_offline_before = self._now.pace.kept_offline
        if not line.event.traits.is_write and not call_failed(line):
            self._update_kept_offline(line.event)
        if self.has_ended or (line.at is None and self._now.deadlines is None):
            super()._follow(line)
            return
        try:
            self._advance_time(line)
            super()._follow(line)
            self._record_changes(line)
        except UNDECIDED_ERRORS as reason:
            self._give_up(reason, line)

    def rejection_if_next(self, line: TraceLine) -> Rejection | None:
        """Advance the clock to a line, and return the rejection that the line would cause."""
        self._advance_time(line)
        return super().rejection_if_next(line)

    def _advance_time(self, line: TraceLine) -> None:
        """Drop the states that a line could show to have a late capture."""
        if self._now.deadlines is None:
            if line.at is None or self._longest_delay is None:
                return
            # Every change so far is at least as old as this line.
            self._now.deadlines = Deadlines(self._longest_delay)
            self._attempt(
                lambda states: self._examine(self._flush_all(states.components).components), ()
            )
        deadlines = self._now.deadlines
        deadlines.begin_line(line)

        def timely(states: FactoredStates) -> FactoredStates:
            routed = states.route(line).components
            due = [number for number in routed if deadlines.is_due(states.components[number])]
            return self._flush_all(due).mapped(due, deadlines.without_overdue)

        if may_show_capture(line):
            self._now.states = self._attempt(timely, ())

    def _record_changes(self, line: TraceLine) -> None:
        if self._now.deadlines is None or self.has_ended:
            return
        if line is not self._now.deferred:
            self._attempt(lambda states: self._examine(states.route(line).components), ())
        elif self._now.bursts.changed:
            self._now.deadlines.record_deferred(self._now.bursts.changed)

    def _flush_cells(self, number: int, cells: Collection[Cell | None] | None = None) -> None:
        before = self._now.states
        super()._flush_cells(number, cells)
        if self._now.states is not before:
            self._examine([number])

    def _examine(self, numbers: Iterable[int]) -> None:
        for number in numbers:
            if self._now.deadlines:
                deferring = self._now.bursts.cells(number)
                self._now.states.mapped(
                    [number], partial(self._now.deadlines.examine, deferring=deferring)
                )

    @cached_property
    def _outline(self) -> Outline:
        return Outline(self._header.cluster, self._rules)

    def _update_kept_offline(self, event: events.Event) -> None:
        kept_offline = self._now.pace.kept_offline = dict(self._now.pace.kept_offline)
        if isinstance(event, events.OfflineClusterResource | events.Died):
            if dependents := self._outline.dependents.get(name := fold(event.resource)):
                is_alone = isinstance(event, events.Died)
                kept_offline |= dict.fromkeys((name,) if is_alone else (name, *dependents), True)
        elif not kept_offline:
            return
        elif isinstance(event, events.OnlineClusterResource):
            name = fold(event.resource)
            for started in (name, *self._outline.providers.get(name, ())):
                kept_offline.pop(started, None)
        elif isinstance(event, events.MoveClusterGroup):
            for resource in self._header.cluster.resources:
                if fold(resource.group) == fold(event.group):
                    kept_offline.pop(fold(resource.name), None)
        elif event.traits.starts != "none":
            kept_offline |= dict.fromkeys(kept_offline, False)
