"""Turn the lines of a trace into the steps of a history."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import pairwise, starmap
from math import inf
from typing import Any, Final

from msgspec.structs import replace

from clusckpt.files.trace_line import has_status, is_extended, orders_by_time
from clusckpt.oracle.common.steps import NOT_PENDING, Run, Step, precedes
from clusckpt.oracle.preparation.application import ApplicationView, Implied
from clusckpt.oracle.preparation.intervals import ROUNDING, Call, margin_of, timed_calls
from clusckpt.oracle.preparation.lifetimes import Lifetimes
from clusckpt.oracle.preparation.polls import Request, group_of, polls_in, prolonged_calls
from clusckpt.oracle.preparation.refused_writes import without_refused_write
from clusckpt.oracle.preparation.whole_keys import with_whole_keys
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, lies_under
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Header, Observation, TraceLine

_OBSERVE: Final = events.Observe()
_PENDING: Final = Status.ERROR_IO_PENDING.value

_MAX_SIMPLE_STEPS: Final = 16


@dataclass(frozen=True)
class History:
    """The steps of a trace, in the most likely order.

    `variants` has, by rank, the ways to take a step that has more than one. The first is in
    `steps`.
    """

    header: Header
    steps: Sequence[Step]
    variants: dict[int, tuple[Step, ...]] = field(default_factory=dict)

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the steps in the most likely order."""
        return iter(self.steps)

    @cached_property
    def has_choices(self) -> bool:
        """Whether there is another order, or another way to take a step."""
        return bool(self.variants) or not all(precedes(*pair) for pair in pairwise(self.steps))

    @cached_property
    def has_one_writer(self) -> bool:
        """Whether no two writes overlap, apart from those with an unknown outcome."""
        known = (step for step in self.steps if step.rank not in self.variants)
        writes = (step for step in known if isinstance(step.event, events.RegistryWrite))
        return all(first.end <= second.begin for first, second in pairwise(writes))

    @cached_property
    def is_simple(self) -> bool:
        """Whether the model can afford to try every restore and capture."""
        resources = self.start.resources.values()
        roots = sorted(e.folded_root for r in resources for e in r.checkpoints.values() if e.root)
        starts = (s for s in self.other_steps if isinstance(s.event, events.OnlineClusterResource))
        is_hard = any(starmap(lies_under, pairwise(roots))) or any(s.closes for s in starts)
        return not is_hard or len(self.steps) <= _MAX_SIMPLE_STEPS

    @cached_property
    def other_steps(self) -> list[Step]:
        """The steps that are not just a write to the registry."""
        return [
            s for s in self.steps if s.observed or not isinstance(s.event, events.RegistryWrite)
        ]

    @cached_property
    def groups(self) -> Mapping[Folded, Folded]:
        """The group of each resource."""
        return _groups_of(self.header, self.other_steps)

    @cached_property
    def controls(self) -> Mapping[Folded, Sequence[Step]]:
        """By group: its own steps, the polls of it, and the steps that are about no group."""
        found: dict[Folded, list[Step]] = {group: [] for group in sorted(self.start.groups)}
        for step in self.other_steps:
            own = step.group or group_of(step.event, self.groups)
            polled, seen = polls_in(step.observed, self.groups), step.observed
            is_local = isinstance(step.event, events.KeyEvent | events.Observe)
            is_common = not (own or is_local) or isinstance(step.event, events.NodeJoin)
            is_common |= bool(seen and not own and (seen.containers or not polled))
            for group in found if is_common else found.keys() & {own, *polled}:
                found[group or Folded("")].append(step)
        return found

    @cached_property
    def start(self) -> ClusterState:
        """The initial state."""
        return initial_state(self.header)

    @cached_property
    def cache(self) -> dict[str, Any]:
        """Results of later stages that are the same under every reading."""
        return {}


def _groups_of(header: Header, lines: Iterable[TraceLine]) -> dict[Folded, Folded]:
    groups = {fold(entry.name): fold(entry.group) for entry in header.cluster.resources}
    for line in lines:
        if isinstance(line.event, events.CreateClusterResource):
            groups[fold(line.event.resource)] = fold(line.event.group)
    return groups


def history_of(header: Header, lines: Iterable[TraceLine]) -> History | None:
    """Return the history of a trace, or None if its lines can be followed as they are.

    Lines that are not in memory are read only if the header has `skew`.
    """
    if isinstance(lines, History | Run):
        return lines if isinstance(lines, History) else None
    if header.skew is None and not (isinstance(lines, Sequence) and any(map(is_extended, lines))):
        return None
    given = list(lines)
    if steps := [line for line in given if isinstance(line, Step)]:
        return History(
            header, [replace(s, planned_roots=(), is_refuted=False) for s in steps if not s.planned]
        )
    return _Builder(header, with_whole_keys(header, given)).history()


class _Builder:
    """Makes the steps of each call, and a time at which each is first tried."""

    def __init__(self, header: Header, lines: Sequence[TraceLine]) -> None:
        self._calls, self._margin = timed_calls(header, lines), margin_of(header)
        self._header, self._groups = header, _groups_of(header, lines)
        self._by_time = calls = sorted(self._calls, key=lambda call: (call.begin, call.clock))
        self._log = Lifetimes(header, calls, self._groups)
        self._view = ApplicationView(header, self._log, len(calls))
        self._polled: dict[Folded, list[float]] = defaultdict(list)
        for call in (call for call in calls if call.line.observed):
            for group in polls_in(call.line.observed, self._groups):
                self._polled[group].append(call.begin)
        if self._polled and not header.missing and any(map(orders_by_time, lines)):
            for call, group, poll in prolonged_calls(calls, self._groups):
                if not self._log.of_group.get(group):
                    self._view.prolonged[call.index][group] = poll
        self._steps: list[tuple[float, str, int, Step]] = []
        self._variants: dict[int, tuple[Step, ...]] = {}

    def history(self) -> History:
        view, implied = self._view, self._view.implied
        for call in self._calls:
            line = without_refused_write(self._header, call.line)
            if call.index in view.prolonged:
                self._prolong(call, view.prolonged[call.index])
            if call.index in view.before:
                self._add_implied(view.before[call.index])
            if call.index in implied:
                self._add_implied(implied[call.index], self._view.overlaps.get(call.index, ""))
            elif (
                call.begin == call.end
                or line.done is None
                or line is not call.line
                or (line.observed is None and line.event.traits.is_write)
            ):
                self._add(call, line, self._likely_time(call))
            else:
                self._add_lasting(call)
            if call.index in view.after:
                self._add_implied(view.after[call.index])
        self._steps.sort()
        return History(self._header, [entry[3] for entry in self._steps], self._variants)

    def _likely_time(self, call: Call) -> float:
        """Return when to try a call first. A write is late, to allow the latest capture."""
        if call.line.done is None:
            return call.begin
        if call.line.event.traits.is_write:
            return call.end
        return self._log.due.get(call.index, call.begin if self._is_polled(call) else call.middle)

    def _is_polled(self, call: Call) -> bool:
        """Return whether another line shows the group of a request before it returns."""
        group = group_of(call.line.event, self._groups)
        if not (group and isinstance(call.line.event, Request)):
            return False
        times = self._polled[group]
        return bisect_right(times, call.begin) < bisect_right(times, call.end)

    def _prolong(self, call: Call, ends: Mapping[Folded, Call]) -> None:
        """Let some groups be busy from a call until the lines that show their work done."""
        line = TraceLine(call.line.number, _OBSERVE)
        for group, last in ends.items():
            first = self._instant(call.line, call.clock, call.begin)
            step = self._add(first, line, call.begin, group=group, source=None)
            self._variants[step.rank] = step, replace(step, opens=group, variant=1)
            first.end = max(first.end, last.end - 2 * ROUNDING)
            time = max(call.begin, self._likely_time(last) - 2 * ROUNDING)
            self._add(first, line, time, group=group, source=None, closes=True)

    def _add(self, call: Call, line: TraceLine, time: float, **more: object) -> Step:
        source, rank, is_unknown = call.line, len(self._steps), line.returned == UNKNOWN
        step = Step(
            line.number,
            line.event,
            None if is_unknown else line.returned,
            line.observed,
            source.at,
            call.clock,
            source.extra,
            source.done,
            call.begin,
            call.end,
            call.end + self._margin,
            rank,
            call.thread,
            source,
            margin=self._margin,
        )
        if not isinstance(line.event, events.KeyEvent):
            named = (group_of(part.event, self._groups) for part in (line, source))
            step = replace(step, **{"group": next(filter(None, named), None)} | more)
        if is_unknown and line.observed:
            # The observation was made when the call gave up, which can be before its effect.
            seen = TraceLine(line.number, _OBSERVE, None, line.observed)
            self._add(call, replace(line, observed=None), time)
            if call.is_open:
                call = self._instant(source, call.clock, call.begin)
            return self._add(call, seen, time)
        self._steps.append((time, call.clock, rank, step))
        if is_unknown:
            self._variants[rank] = step, replace(step, event=_OBSERVE, variant=1)
        return step

    def _add_implied(self, parts: Iterable[Implied], overlap: str = "") -> None:
        for call, line, node, time, opens, closes in parts:
            step = self._add(
                call, line, time, node=fold(node), opens=opens, closes=closes, overlap=overlap
            )
            if opens and isinstance(line.event, events.MoveClusterGroup) and self._polled[opens]:
                # A poll can see the group's other resources stop.
                self._variants[step.rank] = step, replace(step, returned=_PENDING, variant=1)
            overlap = ""

    def _instant(self, source: TraceLine, clock: str, time: float) -> Call:
        """Return a call without a duration, in a thread that no line has."""
        number = 2 * len(self._calls) + len(self._steps)
        return Call(source, number, number, clock, time, time)

    def _add_lasting(self, call: Call) -> None:
        """Add a call that has an interval. Other calls can come between it and its observation."""
        line, time = call.line, self._likely_time(call)
        if isinstance(line.event, events.Observe) or call.index not in self._overlapping:
            self._add(call, line, time)
            return
        own, later = _split(line.observed)
        step = self._add(call, replace(line, observed=own), time)
        if isinstance(line.event, Request) and step.group:
            time = call.end if self._is_polled(call) and call.index not in self._log.due else time
            self._add_process(call, step, step.group, time)
        if later:
            self._add(call, TraceLine(line.number, _OBSERVE, None, later), time)

    def _add_process(self, call: Call, step: Step, group: Folded, time: float) -> None:
        """Let a request also be in progress for a while, instead of taking effect at once."""
        result = _result(call.line)
        if result is None:
            return
        if call.index in self._view.prolonged:
            result = replace(result, groups={})
        variants = self._variants.get(step.rank, (step,))
        begun = replace(step, returned=_PENDING, opens=group)
        self._variants[step.rank] = *variants, replace(begun, variant=len(variants))
        self._add(call, TraceLine(step.number, _OBSERVE, None, result), time, closes=True)

    @cached_property
    def _overlapping(self) -> set[int]:
        """The indexes of the calls that may overlap another one."""
        calls = self._by_time
        found, late = set(), -inf
        for call, following in zip(calls, [*calls[1:], None], strict=True):
            if call.begin <= late or (following and following.begin <= call.end + self._margin):
                found.add(call.index)
            late = max(late, call.end + self._margin)
        return found


def _split(seen: Observation | None) -> tuple[Observation | None, Observation | None]:
    """Separate the results of a call from what was read after it."""
    if seen is None:
        return None, None
    own = Observation(
        checkpoints=seen.checkpoints,
        output=seen.output,
        bytes_returned=seen.bytes_returned,
        logged=seen.logged,
    )
    later = replace(seen, checkpoints={}, output=None, bytes_returned=None, logged=None)
    return None if own == Observation() else own, None if later == Observation() else later


def _result(line: TraceLine) -> Observation | None:
    """Return what a request's status shows once it has ended; None if it was refused."""
    event = line.event
    if line.returned in {None, UNKNOWN} or has_status(line, Status.ERROR_IO_PENDING):
        return Observation()
    has_succeeded = has_status(line, Status.ERROR_SUCCESS)
    match event:
        case events.MoveClusterGroup(group, node) if has_succeeded:
            return Observation(owners={group: node} if node else {}, groups={group: NOT_PENDING})
        case events.OfflineClusterResource(name) if has_succeeded:
            return Observation({name: state_label(ResourceState.OFFLINE)})
        case events.OnlineClusterResource(name):
            state = ResourceState.ONLINE if has_succeeded else ResourceState.FAILED
            return Observation({name: state_label(state)})
    return None
