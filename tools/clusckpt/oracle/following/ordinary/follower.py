"""Check a trace against the ordinary run."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from math import inf

from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.policy import is_from_system, is_settled
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.factored.component import Component
from clusckpt.oracle.following.factored.follower import FactoredProgress, ProductFollower
from clusckpt.oracle.following.factored.line_timing import LineTiming, PointInLine, Unfinished
from clusckpt.oracle.following.factored.outline import Outline
from clusckpt.oracle.following.factored.pace import advanced
from clusckpt.oracle.following.factored.states import FactoredStates
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.ordinary.restarts import RestartDeadlines
from clusckpt.oracle.following.rejection import Rejection
from clusckpt.oracle.preparation.capture_delay import IMPLIED_DELAY
from clusckpt.oracle.preparation.prepared_trace import NO_EXCEPTIONS, Exceptions, exact_header
from clusckpt_model.logs.times import PENDING_SECONDS
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


@dataclass
class OrdinaryProgress(FactoredProgress):
    """The progress of an `OrdinaryFollower`.

    `index` counts the trace's own lines. `shown` is the work that later lines show as unfinished.
    `created` has the resources that lines have created. `restart_by` is the end of the pending time
    after the last restore of the database in a timed log.
    """

    pace: LineTiming = field(default_factory=LineTiming)
    index: int = 0
    shown: Unfinished = field(default_factory=Unfinished)
    created: frozenset[Folded] = frozenset()
    restart_by: float = inf


class OrdinaryFollower(ProductFollower):
    """Follows the ordinary run. Only `CaptureDelayPasses` forces a capture, not a time."""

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
        self._unfinished = unfinished or {}
        self._slow = exceptions.slow
        self._may_guess = may_guess
        start = self._now.shown = self._unfinished.get(-1, Unfinished())
        self._now.pace = LineTiming(
            start, start, is_quick=unfinished is None, is_spontaneous=exceptions.unseen_restarts
        )
        self._now.states = replace(self._now.states, pace=self._now.pace)
        self._now.pace.logged = None if exceptions.failed_restores else ()

    def _follow_plan(self, step: Step) -> None:
        if step.planned:
            self._set_pace(step)
            self._now.pace.kept_offline_before = self._now.pace.kept_offline
        super()._follow_plan(step)

    def _set_pace(self, line: TraceLine) -> None:
        """Set the unfinished work: what later lines show, and the calls in progress."""
        now = self._now
        pace = self._now.pace
        if self._unfinished:
            now.shown = self._unfinished.get(now.index, now.shown)
            now.index += 1
        pace.restores_database = False
        pace.before = pace.after
        pace.after = now.shown
        if now.calls:
            busy = frozenset(now.calls.values())
            pace.after = replace(now.shown, groups=now.shown.groups | busy, busy=busy)
        if pace.logged is not None:
            pace.logged = (line.observed and line.observed.logged) or ()
        if self._slow:
            pace.slow |= {name for name, first in self._slow.items() if first == line.number}

    def _follow(self, line: TraceLine) -> None:
        if line.event is not IMPLIED_DELAY:
            self._set_pace(line)
            self._now.pace.kept_offline_before = self._now.pace.kept_offline
            if not line.event.traits.is_write and not call_failed(line):
                self._update_kept_offline(line.event)
                self._follow_database(line.event)
            self._limit_restarts(line)
        super()._follow(line)

    def _limit_restarts(self, line: TraceLine) -> None:
        """Limit the restarts after a restore of the database, except in a test's untimed trace."""
        pace = self._now.pace
        if isinstance(line, Step) and line.is_timed:
            self._limit_timed_restarts(line)
        elif not is_from_system(self._header):
            pace.restarts_before = pace.restarts
            pace.restarts = self._restart_deadlines.follow(line)
            if any(pace.restarts_before.is_in_time.values()) and not self.has_ended:
                self._allow_restarts_before(line)

    def _allow_restarts_before(self, line: TraceLine) -> None:
        """Add the states in which resources have restarted since the last line.

        That is put off until a line can depend on it, or a deadline passes. Otherwise each poll of
        a group that is still offline would try every subset of its members.
        """
        pace = replace(self._now.pace, is_between_lines=True)
        is_last_chance = pace.restarts.has_expired_since(pace.restarts_before)
        if _is_only_poll(line) and not is_last_chance:
            return
        pause = TraceLine(line.number, events.Observe())

        def restarted(part: Component) -> Component:
            return advanced(part.begin_line(), pace, pause, PointInLine.BEFORE_EVENT)

        def with_restarts(states: FactoredStates) -> FactoredStates:
            numbers = states.components if is_last_chance else states.route(line).components
            waiting = [number for number in numbers if not states.components[number].is_at_rest]
            return self._flush_all(waiting).mapped(waiting, restarted)

        try:
            self._now.states = self._attempt(with_restarts, ())
        except UNDECIDED_ERRORS as reason:
            self._give_up(reason, line)

    def _limit_timed_restarts(self, line: Step) -> None:
        """Allow a restart only for the pending time after the restore's own line.

        `clusckpt_model.logs.restarts` allows more: a poll of Offline extends that time, and a
        reboot explains a start. Its guards decide every timed log that this follower rejects.
        """
        now = self._now
        if line.at is None:
            return
        if now.pace.restores_database:
            end = line.at if line.done is None else line.done
            now.restart_by = end + (self._header.pending_timeout or PENDING_SECONDS)
        now.pace.is_too_late_to_restart = line.at > now.restart_by

    def _apply(self, line: TraceLine) -> tuple[FactoredStates, Rejection | None]:
        """Apply a line. An inserted delay is not a line of the trace, so no other work is due."""
        if line.event is not IMPLIED_DELAY:
            return super()._apply(line)

        def captured(states: FactoredStates) -> FactoredStates:
            flushed = self._flush_all(states.components)
            return flushed.mapped(states.components, lambda part: part.step(IMPLIED_DELAY, 0))

        return self._attempt(captured, ()), None

    @cached_property
    def _outline(self) -> Outline:
        return Outline(self._header.cluster, self._rules)

    @cached_property
    def _restart_deadlines(self) -> RestartDeadlines:
        return RestartDeadlines(self._header, self._outline)

    def _follow_database(self, event: events.Event) -> None:
        """After a restore of the database, keep offline whatever does not restart at once."""
        if isinstance(event, events.RestoreClusterDatabase):
            self._now.pace.restores_database = True
            names = (fold(resource.name) for resource in self._header.cluster.resources)
            self._now.pace.kept_offline = dict.fromkeys((*names, *self._now.created), True)
        elif isinstance(event, events.CreateClusterResource):
            self._now.created |= {fold(event.resource)}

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
        elif event.traits.starts != "none" and not self._now.states.is_class:
            # A class must not start them at any later line; the full search finds its restarts.
            kept_offline |= dict.fromkeys(kept_offline, False)


def _is_only_poll(line: TraceLine) -> bool:
    """Return whether a line does nothing but observe states and owners."""
    seen = line.observed
    if seen is None or not isinstance(line.event, events.Observe):
        return False
    return seen == Observation(states=seen.states, owners=seen.owners, groups=seen.groups)
