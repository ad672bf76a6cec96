"""Replace `Started` and `Stopped` by the requests and deaths that they imply.

| Line | Events |
|---|---|
| `Started` | move the group to the node, and bring the resource online |
| `Stopped` | take the resource offline, which lasts while the log shows the run shutting down |
| no `Stopped` before the next start | `Died`, between the last sign of life and that start |

A *run* is a `Started` line with the later lines of its resource on its node.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from dataclasses import replace as changed
from functools import cache
from math import inf
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.files.trace_line import SUCCESS_OR_OMITTED, has_status
from clusckpt.oracle.histories.intervals import ROUNDING, Call, margin_of
from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_model.steps.dependencies import resources_to_start
from clusckpt_spec.api.states import GroupState, ResourceState, group_label, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

MAX_SHUTDOWN_SECONDS: Final = 180
"""A write that comes later than this after `Stopped` is an offline change."""

_ONLINE: Final = state_label(ResourceState.ONLINE)
_STOPPING: Final = state_label(ResourceState.OFFLINE_PENDING)
_PENDING: Final = group_label(GroupState.PENDING)
_PARTIAL: Final = group_label(GroupState.PARTIAL_ONLINE)


class Implied(NamedTuple):
    """An event that a log implies. `call` has its interval; the rest is as for a `Step`."""

    call: Call
    line: TraceLine
    node: str
    opens: Folded | None = None
    closes: bool = False


@dataclass(eq=False, slots=True)
class _Run:
    """A run of the application on one node.

    Attributes:
        calls: the later calls and reads on that node that concern the resource's keys.
        polls: the lines that show a state of the resource, with that state.
        death: a logged `Died` or `FailClusterResource`.
        restart: the next start on the same node.
    """

    resource: Folded
    node: str
    start: Call
    stop: Call | None = None
    calls: list[Call] = field(default_factory=list)
    polls: list[tuple[Call, str]] = field(default_factory=list)
    death: Call | None = None
    restart: Call | None = None


def _alive_at(call: Call) -> float:
    return call.begin if call.is_open else call.end


def _begin(run: _Run) -> float:
    return run.start.begin


class ApplicationView:
    """The events that stand for each `Started` and `Stopped` of a trace.

    Attributes:
        implied: by the index of such a line, the events that replace it.
        deaths: by the index of the last line of a run that died, the events that follow it.
        overlaps: by the index of a `Started`, what shows that the resource still ran elsewhere.
        due: by the index of an operator's request, the time of the line that it led to.
    """

    def __init__(self, header: Header, calls: Sequence[Call]) -> None:
        """Read the calls in the order of their times, and shorten or extend some intervals."""
        self.implied: dict[int, list[Implied]] = {}
        self.deaths: dict[int, list[Implied]] = defaultdict(list)
        self.overlaps: dict[int, str] = {}
        self.due: dict[int, float] = {}
        self._state, self._margin = initial_state(header), margin_of(header)
        self._names = {name: resource.name for name, resource in self._state.resources.items()}
        self._groups = {fold(entry.name): entry.group for entry in header.cluster.resources}
        own = [call.line.event for call in calls if isinstance(call.line.event, events.RunEvent)]
        self._logged = {fold(event.resource) for event in own}
        if not own:
            return
        self._is_complete, self._threads = not header.missing, len(calls)
        self._providers = cache(self._unlogged_providers)
        self._users = cache(self._resources_with_key)
        self._on_node: dict[Folded, dict[Folded, _Run]] = defaultdict(dict)
        self._of_group: dict[Folded, list[_Run]] = defaultdict(list)
        self._of_resource: dict[Folded, list[_Run]] = defaultdict(list)
        self._crashes: dict[Folded, list[Call]] = defaultdict(list)
        self._requests: list[Call] = []
        self._operated: set[Folded] = set()
        self._crashed: set[Folded] = set()
        self._has_new_roots = False
        for call in sorted(calls, key=lambda call: (call.begin, call.clock)):
            self._read(call)
        for runs in self._of_group.values():
            for run in runs:
                self._end(run)

    def _group(self, resource: Folded) -> str:
        return self._groups.get(resource, resource)

    def _is_before(self, first: Call, second: Call, time: float | None = None) -> bool:
        """Return whether a call certainly ends before another begins, or before its given time."""
        time = second.begin if time is None else time
        if first.clock == second.clock:
            return (first.end, first.index) < (time, second.index)
        return first.end + self._margin < time

    def _read(self, call: Call) -> None:
        event, seen = call.line.event, call.line.observed
        if isinstance(event, events.KeyEvent):
            self._note(call, event.node, event.key, event.view)
        elif isinstance(event, events.Started):
            self._start(call, event)
        elif isinstance(event, events.Stopped):
            self._stop(call, event)
        elif isinstance(event, events.MoveClusterGroup):
            self._read_request(call, event.group)
        elif isinstance(event, events.OfflineClusterResource):
            self._read_request(call, self._group(fold(event.resource)))
        else:
            self._read_other(call)
        if seen:
            self._read_observation(call, seen)

    def _note(self, call: Call, node: str, key: str, view: View = "native") -> None:
        runs, is_read = self._on_node[fold(node)], isinstance(call.line.event, events.Observe)
        for name in self._users(key, view, is_open=self._has_new_roots):
            # A read with another clock is somebody else's.
            if name in runs and not (is_read and call.clock != runs[name].start.clock):
                runs[name].calls.append(call)

    def _read_observation(self, call: Call, seen: Observation) -> None:
        for node, tree in seen.registry.items() if type(call.line.event) is events.Observe else ():
            for key in tree:
                self._note(call, node, key)
        groups = {fold(group): label for group, label in seen.groups.items() if label != _PARTIAL}
        states = {name: groups.get(fold(self._group(name))) for name in self._logged if groups}
        states |= {fold(name): label for name, label in seen.states.items()}
        owners = {fold(group): fold(node) for group, node in seen.owners.items()}
        for name, label in states.items():
            for run in self._of_resource[name][-1:]:
                is_here = owners.get(fold(self._group(name))) in {None, fold(run.node)}
                if label and is_here and call is not run.start and call is not run.stop:
                    run.polls.append((call, label))

    def _read_other(self, call: Call) -> None:
        """Note what the operator or the environment did."""
        event = call.line.event
        match event:
            case events.CryptGenKey(node, container):
                for name, run in self._on_node[fold(node)].items():
                    if container_id(container) in self._containers(name):
                        run.calls.append(call)
            case events.NodeCrash(node):
                self._crashes[fold(node)].append(call)
                self._crashed.add(fold(node))
            case events.FailClusterResource(resource) | events.Died(resource):
                for run in self._of_resource[fold(resource)][-1:]:
                    run.death = run.death or call
            case events.CreateClusterResource(resource, group):
                self._names[fold(resource)], self._groups[fold(resource)] = resource, group
            case events.ClusterResourceControl():
                self._has_new_roots = True

    def _read_request(self, call: Call, group: str) -> None:
        """Note a request to move or to stop."""
        self._operated.add(fold(group))
        if call.line.returned in SUCCESS_OR_OMITTED or _is_pending(call):
            self._requests.append(call)

    def _start(self, call: Call, event: events.Started) -> None:
        name, node, line = fold(event.resource), fold(event.node), call.line
        group, run = self._group(name), _Run(name, event.node, call)
        if previous := self._on_node[node].get(name):
            previous.restart = call
        moves = self._requests_for(events.MoveClusterGroup, "group", group)
        own = [move for move in moves if fold(getattr(move.line.event, "node", "") or node) == node]
        self._lead_to(call, own)
        for move in moves if self._of_resource[name] and not own else ():
            stop = self._of_resource[name][-1].stop
            if stop and self._is_before(move, stop) and self._is_before(stop, call):
                self._requests.remove(move)  # The group went elsewhere, so the move is over.
        self._on_node[node][name] = run
        self._of_group[fold(group)].append(run)
        self._of_resource[name].append(run)
        lines = [TraceLine(line.number, events.MoveClusterGroup(group, event.node))]
        if node in self._crashed:
            self._crashed.remove(node)
            lines.insert(0, TraceLine(line.number, events.NodeJoin(event.node), "unknown"))
        seen = _with_own_state(line.observed, event.resource, group, event.node, _ONLINE)
        online = TraceLine(line.number, events.OnlineClusterResource(event.resource), None, seen)
        self.implied[call.index] = [Implied(call, part, event.node) for part in (*lines, online)]

    def _stop(self, call: Call, event: events.Stopped) -> None:
        name, line = fold(event.resource), call.line
        group, run = self._group(name), self._on_node[fold(event.node)].get(name)
        self._lead_to(call, self._requests_for(events.OfflineClusterResource, "resource", name))
        lines = []
        is_in_doubt = fold(group) in self._operated or fold(event.node) in self._crashed
        if run is None or run.stop or run.death or is_in_doubt:
            # The application ran until now, whatever the operator had asked for.
            seen = Observation({event.resource: _ONLINE}, {group: event.node})
            lines.append(TraceLine(line.number, events.Observe(), None, seen))
        seen = _with_own_state(line.observed, event.resource, group, event.node, None)
        offline = TraceLine(line.number, events.OfflineClusterResource(event.resource), 0, seen)
        self.implied[call.index] = [Implied(call, part, event.node) for part in (*lines, offline)]
        if run:
            run.stop = run.stop or call

    def _requests_for(self, kind: type, field: str, name: str) -> list[Call]:
        return [
            request
            for request in self._requests
            if isinstance(event := request.line.event, kind)
            and fold(getattr(event, field)) == fold(name)
        ]

    def _lead_to(self, call: Call, requests: Sequence[Call]) -> None:
        """Let requests that have no known end take effect as late as the line that they led to."""
        for request in requests:
            if request.line.done is None or _is_pending(request):
                request.end = max(request.end, call.end)
                request.line = replace(request.line, returned=None, done=call.line.at)
            self.due[request.index] = min(call.begin + ROUNDING, request.end)
            self._requests.remove(request)

    def _end(self, run: _Run) -> None:
        """Work out how a run ended, now that all starts and crashes are known."""
        last = run.stop or run.start
        crashes = self._crashes[fold(run.node)]
        first = bisect_left(crashes, True, key=lambda crash: not self._is_before(crash, last))  # noqa: FBT003 - the value to find
        # Within the clock skew, a crash that seems to precede a start is taken to do so.
        crash = next((c for c in crashes[first : first + 2] if c.end >= run.start.begin), None)
        if crash and run.restart and crash.begin > run.restart.begin:
            crash = None
        if self._is_complete:
            self._find_overlap(run, [*filter(None, (crash, run.death))])
        possible, certain = self._successors(run)
        bounds = [*filter(None, (certain, run.restart, run.death))]
        bounds += [
            poll
            for poll, label in run.polls
            if label not in {_ONLINE, _STOPPING, _PENDING} and self._is_before(last, poll)
        ][:1]
        if crash and any(self._is_before(bound, crash) for bound in bounds):
            crash = None
        if run.stop:
            self._shut_down(run, run.stop, bounds, crash)
        elif possible and not (crash or run.death):
            self._die(run, certain or possible, bounds)

    def _successors(self, run: _Run) -> tuple[Call | None, Call | None]:
        """Return the first start that may end a run, and the first that certainly follows it."""
        runs, possible = self._of_group[fold(self._group(run.resource))], None
        first = bisect_left(runs, run.start.begin - self._margin, key=_begin)
        for other in map(runs.__getitem__, range(first, len(runs))):
            is_rival = other.resource == run.resource or fold(other.node) != fold(run.node)
            if is_rival and other is not run and not self._is_before(other.start, run.start):
                possible = possible or other.start
                if self._is_before(run.start, other.start):
                    return possible, other.start
        return possible, None

    def _find_overlap(self, run: _Run, ends: Sequence[Call]) -> None:
        """Look for a write or a stop that comes after the resource has started on another node."""
        runs = self._of_resource[run.resource]
        following = bisect_left(runs, run.start.begin + ROUNDING, key=_begin)
        for sign in [run.stop] if run.stop else run.calls:
            time = sign.begin if sign is run.stop else _alive_at(sign)
            if following == len(runs) or time <= _begin(runs[following]):
                continue
            other = runs[max(following, bisect_left(runs, time - self._margin, key=_begin) - 1)]
            # A write after a logged death, or while nothing runs, is an offline change.
            is_own = sign is run.stop or (
                sign.line.event.traits.is_write
                and not any(end.begin <= time for end in ends)
                and not (other.stop and self._is_before(other.stop, sign))
            )
            if (
                is_own
                and fold(other.node) != fold(run.node)
                and self._is_before(other.start, sign, time)
                and self._is_before(run.start, other.stop or [other.start, *other.calls][-1])
            ):
                self.overlaps[other.start.index] = (
                    f"{self._names[run.resource]} runs on {run.node} and {other.node} at the same "
                    f"time: {run.node} logs {type(sign.line.event).__name__} after this start, at "
                    f"line {sign.line.number}"
                )
                return

    def _limit(self, run: _Run, bounds: Sequence[Call]) -> float:
        """Return the time, on the clock of a run, by which it is over."""
        skews = [0 if b.clock == run.start.clock else self._margin - ROUNDING for b in bounds]
        ends = (bound.end + skew for bound, skew in zip(bounds, skews, strict=True))
        return min(ends, default=inf) - 2 * ROUNDING

    def _calls_before(self, run: _Run, bounds: Sequence[Call]) -> list[Call]:
        limit = self._limit(run, bounds) - self._margin
        return [
            call
            for call in run.calls
            if call.begin < limit
            or not any(bound is call or self._is_before(bound, call) for bound in bounds)
        ]

    def _shut_down(self, run: _Run, stop: Call, bounds: list[Call], crash: Call | None) -> None:
        """Let the offline request of `Stopped` last while later lines can belong to the run."""

        def is_soon(call: Call) -> bool:
            at, stopped = call.line.at, stop.line.at
            return at is None or stopped is None or at <= stopped + MAX_SHUTDOWN_SECONDS

        crash = crash if crash and is_soon(crash) else None
        calls = self._calls_before(run, [*bounds, *filter(None, [crash])])
        late = [
            _alive_at(call)
            for call in calls
            if call.begin >= stop.begin and not self._is_before(call, stop)
            if call.line.event.traits.is_write and is_soon(call)
        ]
        limit = max(stop.end, self._limit(run, bounds))
        end = min(max([stop.end - ROUNDING, *late]) + ROUNDING, limit) if late else stop.end
        for call in calls:
            if call.is_open and call.begin <= end:
                call.end = min(call.end, end)
        polls = [
            poll.end + ROUNDING
            for poll, label in run.polls
            if label in {_STOPPING, _PENDING} and not self._is_before(poll, stop)
        ]
        if not (late or polls or crash):
            return
        *parts, (_, line, *_) = self.implied[stop.index]
        group, name = self._group(run.resource), self._names[run.resource]
        if stop.line.observed:
            seen = replace(line.observed or Observation(), states={}, groups={})
            parts.append(
                Implied(stop, TraceLine(line.number, events.Observe(), None, seen), run.node)
            )
        line = replace(line, observed=Observation(owners={group: run.node}))
        request = Implied(changed(stop, end=end), line, run.node)
        resource = self._state.resources.get(run.resource)
        if not (polls or crash) and resource and len(resource.checkpoints) <= 1:
            # One save at any moment has the same outcomes as a pending state, with fewer states.
            self.implied[stop.index] = [*parts, request]
            return
        line = replace(line, returned=Status.ERROR_IO_PENDING.value)
        parts.append(request._replace(line=line, opens=fold(group)))
        end = max(end, min(max([end, *polls, *([crash.end + ROUNDING] if crash else [])]), limit))
        last = TraceLine(line.number, events.Observe() if crash else events.DllOffline(name))
        parts.append(Implied(changed(stop, end=end), last, run.node, closes=True))
        self.implied[stop.index] = parts

    def _die(self, run: _Run, successor: Call, bounds: Sequence[Call]) -> None:
        """Let a run die between its last sign of life and the first line that shows it over."""
        calls, skew = self._calls_before(run, bounds), self._margin - ROUNDING
        signs = [(_alive_at(call), call.index, call) for call in (run.start, *calls)]
        signs += (
            (poll.begin - skew * (poll.clock != run.start.clock), poll.index, poll)
            for poll, label in run.polls
            if label == _ONLINE and all(self._is_before(poll, bound) for bound in bounds)
        )
        time, index, last = max(signs, key=lambda sign: sign[:2])
        time += 2 * ROUNDING * (last.clock != run.start.clock)
        for call in calls:
            if call.is_open:
                call.end = max(call.begin, min(call.end, time))
        at = last.line.done if time >= last.end and last.line.done is not None else last.line.at
        source, thread = replace(successor.line, at=at, done=None), self._threads + run.start.index
        end = max(time, self._limit(run, bounds))
        death = Call(source, index, thread, run.start.clock, time, end)
        here = Observation(owners={self._group(run.resource): run.node})
        lines = [TraceLine(source.number, events.Died(self._names[run.resource]), None, here)]
        lines += (
            TraceLine(source.number, events.Died(self._names[provider]))
            for provider in self._dying_providers(run, successor)
        )
        self.deaths[index] += (Implied(death, line, run.node) for line in lines)

    def _dying_providers(self, run: _Run, successor: Call) -> Iterator[Folded]:
        """Yield the providers that may have died with a run, because no log shows otherwise."""
        has_moved = fold(getattr(successor.line.event, "node", "")) != fold(run.node)
        others = self._logged - {run.resource}
        for provider in self._providers(run.resource):
            if has_moved or not any(provider in self._providers(other) for other in others):
                yield provider

    def _unlogged_providers(self, name: Folded) -> list[Folded]:
        needed = resources_to_start(self._state, name) if name in self._state.resources else []
        return [provider for provider in needed if provider not in self._logged]

    def _containers(self, name: Folded) -> set[Folded]:
        return {
            container_id(entry.given)
            for owner in (name, *self._providers(name))
            if owner in self._state.resources
            for entry in self._state.resources[owner].checkpoints.values()
        }

    def _resources_with_key(self, key: str, view: View, *, is_open: bool) -> list[Folded]:
        """Return whose runs a write belongs to. `is_open`: the header may lack its checkpoint."""
        path, resources = key_path(key, view, self._state.platform), self._state.resources
        found = [
            name
            for name in sorted(self._logged & {*resources})
            if any(
                entry.root and overlap(entry.folded_root, path)
                for owner in (name, *self._providers(name))
                for entry in resources[owner].checkpoints.values()
            )
        ]
        return found or (sorted(self._logged) if is_open else [])


def _is_pending(request: Call) -> bool:
    return has_status(request.line, Status.ERROR_IO_PENDING)


def _with_own_state(
    seen: Observation | None, resource: str, group: str, node: str, state: str | None
) -> Observation:
    """Add what the line itself says. The application may see its own resource as pending."""
    seen, name = seen or Observation(), fold(resource)
    states = {other: label for other, label in seen.states.items() if fold(other) != name}
    owners = {other: owner for other, owner in seen.owners.items() if fold(other) != fold(group)}
    own = {resource: state} if state else {}
    return replace(seen, states=states | own, owners=owners | {group: node})
