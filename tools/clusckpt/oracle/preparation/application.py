"""Replace `Started` and `Stopped` by the requests and deaths that they imply.

| Line | Events |
|---|---|
| `Started` | move the group to the node, and bring the resource online, which can take time |
| `Stopped` | take the resource offline, which lasts while the log shows it shutting down |
| no `Stopped` before the next start | `Died`, between the last sign of life and that start |
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace as changed
from itertools import count
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from clusckpt.oracle.preparation.intervals import ROUNDING, Call
from clusckpt.oracle.preparation.lifetimes import Lifetime, Lifetimes, start_time
from clusckpt.oracle.preparation.polls import (
    MAX_PENDING_SECONDS,
    ONLINE,
    PENDING,
    STARTING,
    STOPPING,
    is_accepted,
)
from clusckpt.oracle.preparation.starts import slow_start
from clusckpt_model.names import Folded, fold
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, TraceLine


class Implied(NamedTuple):
    """An event that a log implies. `call` has its interval, and `time` is when it is first tried.

    The rest is as for a `Step`.
    """

    call: Call
    line: TraceLine
    node: str
    time: float
    opens: Folded | None = None
    closes: bool = False


def _alive_at(call: Call) -> float:
    return call.begin if call.is_open else call.end


class ApplicationView:
    """The events that stand for each `Started` and `Stopped` of a trace.

    Attributes:
        implied: by the index of such a line, the events that replace it.
        before, after: by the index of any line, the events that come just before it and after it.
        overlaps: by the index of such a line, what was still running although it must not.
        prolonged: by the index of a crash, the groups that it keeps busy, and until when.
    """

    def __init__(self, header: Header, log: Lifetimes, first_thread: int) -> None:
        """Make the events, and shorten the intervals of calls that never returned."""
        self.implied: dict[int, list[Implied]] = {}
        self.before: dict[int, list[Implied]] = defaultdict(list)
        self.after: dict[int, list[Implied]] = defaultdict(list)
        self.overlaps: dict[int, str] = {}
        self.prolonged: dict[int, dict[Folded, Call]] = defaultdict(dict)
        self._log, self._threads = log, count(first_thread)
        self._is_complete = not header.missing
        self._ended_at: dict[Lifetime, float] = {}
        self._closed_by: dict[Lifetime, float] = defaultdict(lambda: inf)
        for call, event, needs_check in log.stops:
            self._stop(call, event, needs_check=needs_check)
        for lifetimes in log.of_group.values():
            for lifetime in lifetimes:
                self._end(lifetime)
            self._start_all(lifetimes)
            for lifetime in lifetimes:
                if lifetime.stop:
                    self._shut_down(lifetime, lifetime.stop)

    def _names(self, resource: Folded) -> tuple[str, str]:
        """Return a resource and its group, as the header spells them."""
        state, group = self._log.state, self._log.groups[resource]
        return (
            state.resources[resource].name if resource in state.resources else resource,
            state.groups[group].name if group in state.groups else group,
        )

    def _start_all(self, lifetimes: Sequence[Lifetime]) -> None:
        """Start the lifetimes of one group, each after those that have to end first."""
        latest: dict[Folded, Lifetime] = {}
        begun: dict[Folded, float] = {}
        for new in lifetimes:
            earlier = [
                old
                for old in latest.values()
                if old is new.previous or fold(old.node) != fold(new.node)
            ]
            # A member that has moved already had to wait for its own previous lifetime.
            earlier += [
                old.previous
                for old in latest.values()
                if old.previous and fold(old.previous.node) != fold(new.node)
            ]
            times = [*map(self._ended_at.__getitem__, earlier)]
            times += [begun[name] for name in self._log.needed_by(new.resource) if name in begun]
            times += [new.outage.middle] if new.outage else []
            moved, begun[new.resource] = self._start(new, max(times, default=-1.0))
            for old in earlier:
                self._closed_by[old] = min(self._closed_by[old], moved - ROUNDING / 2)
            latest[new.resource] = new

    def _start(self, lifetime: Lifetime, free_at: float) -> tuple[float, float]:
        """Replace a `Started` line. Return the likely times of the move and of the request."""
        call, node, number = lifetime.start, lifetime.node, lifetime.start.line.number
        name, group = self._names(lifetime.resource)
        seen = _with_own_state(call.line.observed, name, group, node, ONLINE)
        move = TraceLine(number, events.MoveClusterGroup(group, node))
        online = TraceLine(number, events.OnlineClusterResource(name), None, seen)
        join = [TraceLine(number, events.NodeJoin(node), "unknown")] * lifetime.rejoins
        slow = slow_start(self._log, lifetime, free_at) if self._is_complete else None
        if (outage := lifetime.outage) and self._is_complete:
            # A database brings back its persistent states, so the model would start at once.
            is_reload = isinstance(outage.line.event, events.RestoreClusterDatabase)
            if is_reload or (slow and slow.is_polled):
                self.prolonged[outage.index][fold(group)] = call
        if slow is None:
            time = min(max(call.begin, free_at + 3 * ROUNDING), call.end)
            lines = *join, move, online
            self.implied[call.index] = [Implied(call, line, node, time) for line in lines]
            return time, time
        first = min(slow.earliest, slow.moved, free_at if slow.is_polled else inf)
        moving, starting = changed(call, begin=first), changed(call, begin=slow.earliest)
        self.implied[call.index] = [
            *(Implied(moving, line, node, slow.moved) for line in join),
            Implied(moving, move, node, slow.moved, opens=fold(group)),
            Implied(starting, replace(online, observed=None), node, slow.likely),
            Implied(call, online, node, call.end, closes=True),
        ]
        return slow.moved, slow.likely

    def _stop(self, call: Call, event: events.Stopped, *, needs_check: bool) -> None:
        group, number = self._names(fold(event.resource))[1], call.line.number
        seen = _with_own_state(call.line.observed, event.resource, group, event.node, None)
        lines = [TraceLine(number, events.OfflineClusterResource(event.resource), 0, seen)]
        if needs_check:
            # The application ran until now, whatever the operator had asked for.
            lines.insert(0, _is_running(number, event.resource, group, event.node))
            self._find_running_dependent(call, event)
        self.implied[call.index] = [Implied(call, line, event.node, call.begin) for line in lines]

    def _find_running_dependent(self, stop: Call, event: events.Stopped) -> None:
        """Look for a dependent that is asked to stop only after the resource that it needs."""
        log, name = self._log, fold(event.resource)
        for other in sorted(log.logged - {name}) if self._is_complete else ():
            lifetimes = log.of_resource[other] if name in log.needed_by(other) else []
            for last in lifetimes[: bisect_left(lifetimes, stop.begin, key=start_time)][-1:]:
                if last.stop and last.stop.clock == stop.clock and last.stop.begin > stop.end:
                    self.overlaps[stop.index] = (
                        f"{event.resource} stops before its dependent {self._names(other)[0]}, "
                        f"which logs Stopped at line {last.stop.line.number}"
                    )

    def _end(self, lifetime: Lifetime) -> None:
        """Add the death of a lifetime, if it has one."""
        own, end = lifetime.calls, lifetime.stop or lifetime.death or lifetime.crash
        if self._log.sharers(lifetime.resource):
            own = [call for call in own if not self._log.may_be_of_another(call, lifetime)]
        if self._is_complete:
            self._find_overlap(lifetime, own)
        self._ended_at[lifetime] = end.middle if end else lifetime.start.end
        if crash := lifetime.crash:
            self._wait_after(lifetime, crash)
        elif lifetime.successor and not end:
            self._die(lifetime, lifetime.successor, own)
        elif self._is_complete and not end:
            self._check_requests(lifetime, own)
        if lifetime.stop and not (lifetime.successor or lifetime.requests or lifetime.crash):
            self._follow_last_polls(lifetime, lifetime.stop)

    def _follow_last_polls(self, lifetime: Lifetime, stop: Call) -> None:
        """Add the move that only the last polls show, because the log ended during it."""
        (name, group), owner = self._names(lifetime.resource), fold(lifetime.node)
        for call, poll in self._log.polls_between(fold(group), stop.end + self._log.margin, inf):
            implied: list[events.AnyEvent] = []
            if poll.owner and poll.owner != owner:
                implied.append(events.MoveClusterGroup(group, owner := poll.owner))
            if poll.states.get(lifetime.resource) == STARTING:
                implied.append(events.OnlineClusterResource(name))
            if not isinstance(call.line.event, events.Observe):
                return
            self.before[call.index] += (
                Implied(call, TraceLine(call.line.number, event), owner, call.begin, fold(group))
                for event in implied
            )

    def _wait_after(self, lifetime: Lifetime, crash: Call) -> None:
        """Keep the model from restarting a resource before its next `Started` line says so."""
        if lifetime.following and is_accepted(crash.line) and self._is_complete:
            died = TraceLine(crash.line.number, events.Died(self._names(lifetime.resource)[0]))
            self._ended_at[lifetime] = max(self._ended_at[lifetime], crash.middle)
            if not (lifetime.stop or lifetime.death):
                self.before[crash.index].append(Implied(crash, died, lifetime.node, crash.middle))

    def _check_requests(self, lifetime: Lifetime, calls: Sequence[Call]) -> None:
        """Look for an application that still writes after a request has reported it stopped."""
        writes = self._calls_before(lifetime, calls, lifetime.bounds)
        for last in [call for call in writes if call.line.event.traits.is_write][-1:]:
            if any(r.end + MAX_PENDING_SECONDS < last.begin for r in lifetime.requests):
                line = _is_running(last.line.number, *self._names(lifetime.resource), lifetime.node)
                self.before[last.index].append(Implied(last, line, lifetime.node, last.begin))

    def _find_overlap(self, own: Lifetime, calls: Sequence[Call]) -> None:
        """Look for a write or a stop that comes after the resource has started on another node."""
        log = self._log
        others, ends = log.of_resource[own.resource], [*filter(None, (own.crash, own.death))]
        following = bisect_left(others, own.start.begin + ROUNDING, key=start_time)
        for sign in [own.stop] if own.stop else calls:
            time = sign.begin if sign is own.stop else _alive_at(sign)
            if following == len(others) or time <= start_time(others[following]):
                continue
            other = others[
                max(following, bisect_left(others, time - log.margin, key=start_time) - 1)
            ]
            # A write after a logged death, or while nothing runs, is an offline change.
            is_own = sign is own.stop or (
                sign.line.event.traits.is_write
                and not any(end.begin <= time for end in ends)
                and not (other.stop and log.is_before(other.stop, sign))
            )
            if (
                is_own
                and fold(other.node) != fold(own.node)
                and log.is_before(other.start, sign, time)
                and log.is_before(own.start, other.stop or [other.start, *other.calls][-1])
            ):
                self.overlaps[other.start.index] = (
                    f"{self._names(own.resource)[0]} runs on {own.node} and {other.node} at the "
                    f"same time: {own.node} logs {type(sign.line.event).__name__} after this "
                    f"start, at line {sign.line.number}"
                )
                return

    def _limit(self, lifetime: Lifetime, bounds: Sequence[Call]) -> float:
        """Return the time, on the clock of a lifetime, by which it is over."""
        skew = self._log.margin - ROUNDING
        ends = (bound.end + skew * (bound.clock != lifetime.start.clock) for bound in bounds)
        return min(ends, default=inf) - 2 * ROUNDING

    def _calls_before(
        self, lifetime: Lifetime, calls: Sequence[Call], bounds: Sequence[Call]
    ) -> list[Call]:
        limit = self._limit(lifetime, bounds) - self._log.margin
        return [
            call
            for call in calls
            if call.begin < limit
            or not any(bound is call or self._log.is_before(bound, call) for bound in bounds)
        ]

    def _shut_down(self, lifetime: Lifetime, stop: Call) -> None:
        """Let the offline request of `Stopped` last while later lines can belong to it."""

        def is_soon(call: Call) -> bool:
            at, stopped = call.line.at, stop.line.at
            return at is None or stopped is None or at <= stopped + MAX_PENDING_SECONDS

        log, node, bounds = self._log, lifetime.node, lifetime.bounds
        crash = lifetime.crash if lifetime.crash and is_soon(lifetime.crash) else None
        calls = self._calls_before(lifetime, lifetime.calls, [*bounds, *filter(None, [crash])])
        late = [
            _alive_at(call)
            for call in calls
            if _alive_at(call) >= stop.begin and not log.is_before(call, stop)
            if call.line.event.traits.is_write and is_soon(call)
        ]
        limit = max(stop.end, self._limit(lifetime, bounds))
        end = min(max([stop.end - ROUNDING, *late]) + ROUNDING, limit) if late else stop.end
        for call in calls:
            if call.is_open and call.begin <= end and not log.may_be_of_another(call, lifetime):
                call.end = min(call.end, end)
        pending = [
            poll.end + ROUNDING
            for poll, label in lifetime.polls
            if label in {STOPPING, PENDING} and not log.is_before(poll, stop)
            if poll.begin < limit
        ]
        # Another instance can start in the meantime, and its restore changes the tree too.
        for other in log.sharers(lifetime.resource) if self._is_complete else ():
            first = bisect_left(log.of_resource[other], stop.begin, key=start_time)
            starts = (
                new.start
                for new in log.of_resource[other][first : first + 1]
                if fold(new.node) == fold(node)
            )
            pending += (start.end + ROUNDING for start in starts if is_soon(start))
        if not (late or pending or crash):
            return
        *parts, (_, line, *_) = self.implied[stop.index]
        name, group = self._names(lifetime.resource)
        if stop.line.observed:
            seen = replace(line.observed or Observation(), states={}, groups={})
            read = TraceLine(line.number, events.Observe(), None, seen)
            parts.append(Implied(stop, read, node, stop.begin))
        line = replace(line, observed=Observation(owners={group: node}))
        request = Implied(changed(stop, end=end), line, node, stop.begin)
        resource = log.state.resources.get(lifetime.resource)
        is_simple = resource and len(resource.checkpoints) <= 1 and not (pending or crash)
        if is_simple and not (log.sharers(lifetime.resource) and self._is_complete):
            # One save at any moment has the same outcomes as a pending state, with fewer states.
            self.implied[stop.index] = [*parts, request]
            return
        line = replace(line, returned=Status.ERROR_IO_PENDING.value)
        parts.append(request._replace(line=line, opens=fold(group)))
        end = max(end, min(max([end, *pending, crash.end + ROUNDING if crash else end]), limit))
        last = TraceLine(line.number, events.Observe() if crash else events.DllOffline(name))
        polled = (bound.middle - ROUNDING for bound in bounds if bound.line.observed)
        time = max(stop.begin, min(end, self._closed_by[lifetime], *polled))
        parts.append(Implied(changed(stop, end=end), last, node, time, closes=True))
        self.implied[stop.index] = parts
        for cause in lifetime.requests:
            if cause.index in log.due:
                log.due[cause.index] = min(
                    max(log.due[cause.index], time + ROUNDING / 4), cause.end
                )

    def _die(self, lifetime: Lifetime, successor: Call, own: Sequence[Call]) -> None:
        """Add a death between the last sign of life and the first line that shows it."""
        log, start, bounds = self._log, lifetime.start, lifetime.bounds
        calls, skew = self._calls_before(lifetime, own, bounds), log.margin - ROUNDING
        if restart := lifetime.restart:  # A call that overlaps the next start can be a part of it.
            calls = [call for call in calls if _alive_at(call) <= restart.begin]
        signs = [(_alive_at(call), call.index, call) for call in (start, *calls)]
        signs += (
            (poll.begin - skew * (poll.clock != start.clock), poll.index, poll)
            for poll, label in lifetime.polls
            if label == ONLINE and all(log.is_before(poll, bound) for bound in bounds)
        )
        time, index, last = max(signs, key=lambda sign: sign[:2])
        time += 2 * ROUNDING * (last.clock != start.clock)
        for call in calls:
            if call.is_open:
                call.end = max(call.begin, min(call.end, time))
        at = last.line.done if time >= last.end and last.line.done is not None else last.line.at
        source = replace(successor.line, at=at, done=None)
        end = max(time, self._limit(lifetime, bounds))
        death = Call(source, index, next(self._threads), start.clock, time, end)
        name, group = self._names(lifetime.resource)
        here = Observation(owners={group: lifetime.node})
        lines = [TraceLine(source.number, events.Died(name), None, here)]
        lines += (
            TraceLine(source.number, events.Died(self._names(provider)[0]))
            for provider in self._dying_providers(lifetime, successor)
        )
        self.after[index] += (Implied(death, line, lifetime.node, time) for line in lines)
        self._ended_at[lifetime] = time

    def _dying_providers(self, lifetime: Lifetime, successor: Call) -> Iterator[Folded]:
        """Yield the providers that may have died too, because no log shows otherwise."""
        has_moved = fold(getattr(successor.line.event, "node", "")) != fold(lifetime.node)
        others, providers = self._log.logged - {lifetime.resource}, self._log.providers
        for provider in providers(lifetime.resource):
            if has_moved or not any(provider in providers(other) for other in others):
                yield provider


def _is_running(number: int, resource: str, group: str, node: str) -> TraceLine:
    return TraceLine(number, events.Observe(), None, Observation({resource: ONLINE}, {group: node}))


def _with_own_state(
    seen: Observation | None, resource: str, group: str, node: str, state: str | None
) -> Observation:
    """Add the state that a line implies, even if the application saw its resource as pending."""
    seen, name = seen or Observation(), fold(resource)
    states = {other: label for other, label in seen.states.items() if fold(other) != name}
    owners = {other: owner for other, owner in seen.owners.items() if fold(other) != fold(group)}
    own = {resource: state} if state else {}
    return replace(seen, states=states | own, owners=owners | {group: node})
