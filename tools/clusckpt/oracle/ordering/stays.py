"""Find where a resource was hosted, and between which steps it was restored and saved.

The search for an order of the writes needs only two consequences of the rules:

1. A tree on a node changes only through the logged writes and through restores.
2. A restore brings a version that the tree had during the resource's previous stay. That is the
   last one if it was saved, and otherwise any that is not older than the capture delay.

Where the model may allow more, this module guesses and records the interval as *doubtful*. A guess
can suggest an order but cannot show a violation. An application's log is taken at its word: each
start restores once, and a request that overlaps `Stopped` neither restarts nor terminates it.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf
from typing import NamedTuple

from clusckpt.files.trace_line import has_status, has_succeeded
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.steps import Step, precedes
from clusckpt.oracle.preparation.history import History
from clusckpt.oracle.preparation.polls import (
    FAILED,
    OFFLINE,
    ONLINE,
    STARTING,
    STOPPING,
    Outage,
    Poll,
    is_pending,
    polls_in,
)
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.steps.dependencies import resources_to_start
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events

_Stop = events.OfflineClusterResource | events.FailClusterResource | events.Died
_Control = _Stop | Outage | events.OnlineClusterResource | events.MoveClusterGroup

Interval = tuple[float, float]


class Semantics(NamedTuple):
    """The runs of the model that a follower considers.

    `delay` is the longest capture delay in seconds, if there is one. `is_prompt` is true for the
    ordinary run, in which a start or a stop takes time only where the trace shows that.
    """

    rules: Rulebook
    delay: float | None = None
    is_prompt: bool = False


@dataclass(eq=False, slots=True)
class Stay:
    """The time that a resource spends on one node.

    Attributes:
        first, stop: the steps that cause its start and its end.
        start, restored: the restore is between these steps, or is a part of the one step.
        end, last: the same for the save. None stands for the end of the trace.
        is_orderly: whether it certainly ends without a failure or a termination.
    """

    node: Folded
    first: Step
    start: Step
    restored: Step | None
    stop: Step | None = None
    end: Step | None = None
    last: Step | None = None
    is_orderly: bool = False

    @property
    def interval(self) -> Interval:
        """The earliest time of its start and the latest time of its end."""
        return self.first.begin, self.last.end if self.last else inf


class Stays:
    """The stays of one resource, in the order of their times.

    Attributes:
        is_logged: whether they come from the application's view. Clock skew can then reorder them.
        doubts: the intervals in which they are a guess.
        gaps: the intervals between them in which the resource may have been online unseen.
    """

    is_logged = False

    def __init__(self, history: History, name: Folded, semantics: Semantics) -> None:
        """Start without stays."""
        state = self._state = history.start
        self._name, self._semantics, self._groups = name, semantics, history.groups
        self._group = group = state.resources[name].group
        self._steps = history.controls[group]
        self._needed = {*resources_to_start(state, name)}
        self._needing = {r for r in state.members(group) if name in resources_to_start(state, r)}
        self.stays: list[Stay] = []
        self.doubts: list[Interval] = []
        self.gaps: list[Interval] = []

    def _starts(self, step: Step) -> bool:
        is_start = isinstance(step.event, events.OnlineClusterResource) and not step.closes
        return is_start and resource_of(step.event) in self._needing and has_succeeded(step)

    def _stops(self, step: Step, node: Folded) -> bool:
        """Return whether a step can stop the resource on a node."""
        event = step.event
        if isinstance(event, events.NodeCrash):
            return fold(event.node) == node
        if not has_succeeded(step):
            return False
        if isinstance(event, events.MoveClusterGroup):
            return fold(event.node or "") != node
        is_needed = isinstance(event, _Stop) and resource_of(event) in self._needed
        return is_needed or isinstance(event, events.RestoreClusterDatabase)


def stays_of(history: History, name: Folded, semantics: Semantics) -> Stays:
    """Return the stays of a resource, from the application's view if there is one."""
    logged = _LoggedStays(history, name, semantics)
    return logged if logged.read() else _RequestedStays(history, name, semantics).read()


class _LoggedStays(Stays):
    is_logged = True

    def read(self) -> bool:
        """Pair each start with the next end on its node, which clock skew does not affect."""
        name, steps, latest = self._name, self._steps, dict[Folded, Stay]()
        starts = [step for step in steps if step.node and self._starts(step)]
        has_own_log = any(resource_of(step.event) == name for step in starts)
        firsts = {step.thread: step for step in reversed(steps)}
        lasts = {step.thread: step for step in steps}
        others: list[tuple[Stay, Step]] = []
        for step in steps if starts else ():
            stay, is_own = latest.get(step.node or Folded("")), resource_of(step.event) == name
            if step.node and self._starts(step) and (is_own or not has_own_log):
                if has_own_log or stay is None or stay.end:
                    stay = Stay(step.node, firsts[step.thread], step, lasts[step.thread])
                    latest[step.node] = stay
                    self.stays.append(stay)
            elif stay and is_own and isinstance(step.event, _Stop):
                if stay.end and stay.end.node == stay.node:
                    self.doubts.append((stay.first.begin, step.end))
                stay.stop = stay.end = step
                stay.last = lasts[step.thread] if step.opens else step
                is_finished = not step.opens or isinstance(stay.last.event, events.DllOffline)
                stay.is_orderly = is_finished and not isinstance(step.event, events.Died)
            elif isinstance(step.event, _Control):
                for stay in dict.fromkeys((*self.stays[-2:], *latest.values())):
                    is_over = stay.last and precedes(stay.last, step)
                    if self._stops(step, stay.node) and not is_over:
                        others.append((stay, step))
                        self._interrupt(stay, step, has_own_log=has_own_log)
        self.doubts += (stay.interval for stay, step in others if _may_disturb(step, stay))
        if not (
            has_own_log or all(precedes(a, b) for a, b in pairwise(starts) if a.node != b.node)
        ):
            self.doubts.append((-inf, inf))
        self._find_gaps()
        return bool(starts)

    def _interrupt(self, stay: Stay, step: Step, *, has_own_log: bool) -> None:
        """End a stay at somebody else's step, unless its own log ends it."""
        is_move = isinstance(step.event, events.MoveClusterGroup)
        is_crash = isinstance(step.event, Outage)
        is_failure = resource_of(step.event) == self._name and step.event.traits.origin == "tool"
        if stay.end is None and (is_crash or is_failure or (is_move and not has_own_log)):
            stay.stop = stay.end = stay.last = step
            stay.is_orderly = is_move
            if step.is_unknown or (is_move and not step.node):
                self.doubts.append(stay.interval)
        elif is_crash and stay.end and stay.end.opens and not stay.is_orderly:
            stay.last = step

    def _find_gaps(self) -> None:
        """Record the times between stays in which the resource may have started without a log."""
        requests = [step for step in reversed(self._steps) if self._starts(step)]
        for old, new in pairwise([None, *self.stays, None]):
            begin = old.last.begin if old and old.last else inf if old else -inf
            end, may_start = new.start.begin if new else inf, False
            while requests and requests[-1].begin < end:
                request = requests.pop()
                may_start |= request.begin > begin and (not new or precedes(request, new.start))
            if old and old.stop:
                is_own = bool(old.stop.node) and resource_of(old.stop.event) == self._name
                is_failed = isinstance(old.stop.event, events.FailClusterResource)
                may_start |= not (is_own or (new and is_failed))
            if may_start:
                self.gaps.append((begin, end))


def _may_disturb(step: Step, stay: Stay) -> bool:
    """Return whether somebody else's step may have stopped a logged stay before its end."""
    # A request that overlaps the stop is its cause. One before a death may have saved the tree.
    is_cause = stay.end and not precedes(step, stay.end)
    is_requested = not step.node and not isinstance(step.event, Outage)
    has_died = stay.end and isinstance(stay.end.event, events.Died)
    is_inside = precedes(stay.start, step) and not is_cause and (stay.end or is_requested)
    return step is not stay.end and bool(is_inside or (is_requested and has_died))


class _RequestedStays(Stays):
    """Derives stays from the operator's requests. After an ambiguous one, it waits for a poll."""

    def read(self) -> Stays:
        steps = self._steps
        self._owner, self._is_persistent = self._state.owner_of(self._name), False
        self._doubt_since = inf
        self._busy_until = -inf
        if self._state.groups[self._group].preferred and not self._semantics.is_prompt:
            self.doubts.append((-inf, inf))  # The group can fail back at any time.
        self._ends = {step.thread: step for step in steps if step.closes}
        self._finishes = {step.number: step for step in steps if step.closes}
        positions = [position for position, step in enumerate(steps) if self._concerns(step)]
        previous: Step | None = None
        for first, following in pairwise([*positions, len(steps)]):
            step, limit = steps[first], steps[following : following + 1]
            self._busy_until = max(self._busy_until, step.late)
            later = [s for s in steps[first:following] if not s.closes]
            is_unordered = previous and not precedes(previous, step)
            if previous and is_unordered:
                self._doubt(previous)
            if is_unordered or not self._is_clear(step):
                self._doubt(step)
            polls = [
                (s, poll)
                for s in later
                if (poll := polls_in(s.observed, self._groups).get(self._group))
                if not limit or precedes(s, limit[0])
            ]
            self._apply(step, later, polls)
            for polling, seen in polls:
                self._narrow_restore(step, polling, seen, has_left=self._narrow_save(polling, seen))
            previous = step
        self.doubts += [(self._doubt_since, inf)] if self._doubt_since < inf else []
        return self

    @property
    def _current(self) -> Stay | None:
        return self.stays[-1] if self.stays and self.stays[-1].stop is None else None

    def _doubt(self, step: Step) -> None:
        self._doubt_since = min(self._doubt_since, step.begin)

    def _concerns(self, step: Step) -> bool:
        is_related = resource_of(step.event) in {"", *self._needed, *self._needing}
        return isinstance(step.event, _Control) and has_succeeded(step) and is_related

    def _is_clear(self, step: Step) -> bool:
        """Return whether a step has one possible effect on where the resource runs."""
        event, has_status = step.event, step.returned is not None
        if step.is_unknown:
            return False
        if isinstance(event, _Stop):
            is_failure = not isinstance(event, events.OfflineClusterResource)
            is_alone = len(self._needed | self._needing) == 1
            return is_alone and (self._semantics.is_prompt if is_failure else has_status)
        if isinstance(event, events.OnlineClusterResource):
            possible = self._state.resources[self._name].possible_owners
            return has_status or (not self.stays and self._owner in possible)
        is_move = isinstance(event, events.MoveClusterGroup)
        return has_status if is_move else isinstance(event, events.NodeCrash)

    def _apply(self, step: Step, later: Sequence[Step], polls: Sequence[tuple[Step, Poll]]) -> None:
        """End and begin stays at a step. `later` has the steps up to the next such step."""
        event, old = step.event, self._current
        returned, finished = (
            self._ends.get(step.thread, step),
            self._finishes.get(step.number, step),
        )
        is_prompt = self._semantics.is_prompt and not any(
            self._shows_delay(s) and (s is finished or s.begin >= finished.end) for s in later
        )
        is_request, done = event.traits.origin == "request", finished if is_prompt else None
        is_request &= not isinstance(event, Outage)
        starts, stops = self._starts(step), self._stops(step, self._owner)
        self._settle(step, is_request=is_request and stops)
        if old and stops:
            old.stop = old.end = step
            old.last = done if is_pending(step) else returned
            # A resource that is slow to go offline may be terminated, unless its group is moving.
            can_hang = isinstance(event, events.OfflineClusterResource) and old.last is not step
            old.is_orderly = is_request and (self._semantics.is_prompt or not can_hang)
        if starts or (stops and isinstance(event, events.OfflineClusterResource | events.Died)):
            self._is_persistent = starts
        elif stops:
            self._owner = self._destination(step, later, polls)
            is_shown = any(poll.state_of(self._name) in {ONLINE, STARTING} for _, poll in polls)
            starts = is_shown or (self._is_persistent and not isinstance(event, _Stop))
            if isinstance(event, _Stop) and finished is step:
                done = None
        if starts and self._current is None:
            is_done = self._starts(step) and has_status(step, Status.ERROR_SUCCESS)
            self.stays.append(Stay(self._owner, step, step, returned if is_done else done))

    def _settle(self, step: Step, *, is_request: bool) -> None:
        """A request to stop is accepted only if the resource has finished starting."""
        for stay in self.stays[-2:]:
            is_stopping = stay.last is None or step.begin < stay.last.end
            if stay.stop and is_stopping and not isinstance(step.event, events.MoveClusterGroup):
                self._doubt(stay.stop)
            is_starting = stay.restored is None or step.begin < stay.restored.end
            if stay is self._current and is_starting and self._stops(step, stay.node):
                stay.restored = step
                # After a failure the resource can still be offline, and then stops as well.
                if not (is_request and has_status(stay.first, Status.ERROR_SUCCESS)):
                    self._doubt(step)

    def _shows_delay(self, step: Step) -> bool:
        """Return whether a step may let the ordinary run leave the group's work unfinished."""
        seen = step.observed
        poll = polls_in(seen, self._groups).get(self._group)
        is_busy = has_status(step, Status.ERROR_INVALID_STATE) or bool(seen and seen.logged)
        return is_busy or bool(poll and poll.is_pending)

    def _narrow_save(self, step: Step, poll: Poll) -> bool:
        """Shorten the interval of the latest save by a poll. Return whether the stay is over."""
        label, has_left = poll.state_of(self._name), True
        for old in (stay for stay in self.stays[-2:] if stay.stop):
            if old.last is None or step.end < old.last.end:
                has_left = poll.owner not in {None, old.node} or label in {OFFLINE, STARTING}
                if has_left and old.last is not old.stop:
                    old.last = step
                elif label == ONLINE and poll.owner == old.node and old.last is not old.stop:
                    old.end = step
        return has_left

    def _narrow_restore(self, cause: Step, step: Step, poll: Poll, *, has_left: bool) -> None:
        """Shorten the interval of the latest restore by a poll, which may open or end a doubt."""
        label, new = poll.state_of(self._name), self._current
        if new is None:
            if label in {ONLINE, STARTING} and has_left:
                self._doubt(cause)
            return
        is_online = label == ONLINE and (poll.owner == new.node or not poll.owner) and has_left
        is_waiting = poll.owner not in {None, new.node} or label in {OFFLINE, STOPPING, FAILED}
        if new.restored is None or step.end <= new.restored.end:
            if is_online and new.restored is not new.first:
                new.restored = step
            elif is_waiting and new.restored is not new.first:
                new.start = step
        elif is_waiting:
            self._doubt(cause)
        is_known = (
            is_online and poll.owner and precedes(cause, step) and step.begin > self._busy_until
        )
        if self._doubt_since < inf and is_known:
            self.doubts.append((self._doubt_since, step.begin - step.margin))
            self._doubt_since = inf

    def _destination(
        self, cause: Step, later: Sequence[Step], polls: Sequence[tuple[Step, Poll]]
    ) -> Folded:
        """Return where a move or a failure takes the group."""
        event, old = cause.event, self._owner
        if not isinstance(event, events.NodeCrash) and (node := getattr(event, "node", None)):
            return fold(node)
        shown = [poll.owner for _, poll in polls if poll.owner and poll.owner != old]
        if shown or isinstance(event, _Stop):
            return [*shown, old][0]
        others = sorted({*self._state.nodes} - {old}) or [old]
        is_online = any(poll.state_of(self._name) == ONLINE for _, poll in polls)
        has_joined = any(isinstance(step.event, events.NodeJoin) for step in later)
        if len(others) > 1 or not is_online or (has_joined and not self._semantics.is_prompt):
            self._doubt(cause)
        for step in later:
            read = {*map(fold, step.observed.registry)} if step.observed else set()
            others = [node for node in others if node in read] or others
        return others[0]
