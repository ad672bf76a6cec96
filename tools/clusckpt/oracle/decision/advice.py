"""Find what a trace must also record so that its verdict needs no assumption.

One cause can hide another, so the advice covers every way in which the lines leave room for a run
that is not ordinary. It names only what they lack.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from itertools import groupby, takewhile
from math import inf
from typing import Final

from msgspec import structs

from clusckpt.files.traces.trace_line import has_status
from clusckpt.messages.text import quoted
from clusckpt.oracle.common.calls import call_failed, resource_of
from clusckpt.oracle.common.partial_order import ONLINE
from clusckpt.oracle.common.reasons import IN_A_LOG, Spelling
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.decision.passes import Findings, ordinary_report
from clusckpt.oracle.following.explicit.line import is_pending_move
from clusckpt.oracle.following.explicit.logged_failures import RESTORE_FAILED
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_model.logs.times import DETECTION_SECONDS, PENDING_SECONDS
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Part
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine

MAX_LISTED: Final = 4
"""The most names, or ranges of lines, that one piece of advice lists."""

MAX_SEARCHED_AGAIN: Final = 2_000
"""A longer time-out seldom excuses wrong data, so a log of more lines is not searched for that."""

LOG_MISSING_EVENTS: Final = 'the events that are missing, and remove "missing" from the header'
NOTHING: Final = "nothing more: no observation rules this out, so use --strict to reject it"

_FAILED: Final = state_label(ResourceState.FAILED)


class Gaps:
    """What a trace does not record.

    Attributes:
        states, owners: by resource and by group, the lines that lack its state or its owner.
        stops: the stops that may have ended without a save. The value is whether the line shows
            the stop as pending, so that its status cannot settle that.
    """

    def __init__(self, trace: PreparedTrace) -> None:
        """Find the gaps in one pass over the lines.

        A group is *unsettled* once a line may have left its members pending, and *movable* once it
        may change its owner unseen. From then on, a line without those states or that owner is a
        gap. The other private attributes hold the present members of each group, and whether the
        lines so far had an uncaptured change, a change with a time, or an open or protected key.
        """
        self._trace = trace
        cluster = trace.header.cluster
        self.states: dict[str, list[int]] = defaultdict(list)
        self.owners: dict[str, list[int]] = defaultdict(list)
        self.stops: dict[int, bool] = {}
        self._groups = {fold(group.name): group.name for group in cluster.groups}
        self._members: dict[Folded, dict[Folded, str]] = {group: {} for group in self._groups}
        self._group_of: dict[Folded, Folded] = {}
        for resource in cluster.resources:
            self._add(resource.name, resource.group)
        self._with_dependencies = {fold(r.group) for r in cluster.resources if r.dependencies}
        # A group with preferred owners can fail back at any time.
        self._movable = {fold(group.name) for group in cluster.groups if group.preferred_owners}
        self._unsettled = set(self._movable)
        self._last_stop: dict[Folded, int] = {}
        self._has_change = self._has_timed_change = self._has_hindrance = False
        for line in _recorded(trace.lines):
            if not call_failed(line):
                self._read_event(line)
            self._read_observation(line)

    def _add(self, resource: str, group: str) -> None:
        self._members.setdefault(fold(group), {})[fold(resource)] = resource
        self._group_of[fold(resource)] = fold(group)

    def _read_event(self, line: TraceLine) -> None:
        event = line.event
        traits = line.event.traits
        name = resource_of(event)
        group = fold(getattr(event, "group", "")) or self._group_of.get(name, name)
        self._has_hindrance |= isinstance(event, events.Hindrance)
        self._has_timed_change |= traits.is_write and line.at is not None
        if traits.is_write or isinstance(event, events.CaptureDelayPasses):
            self._has_change = traits.is_write
        elif isinstance(event, events.CreateClusterResource):
            self._add(event.resource, event.group)
        elif isinstance(event, events.DeleteClusterResource):
            self._members.get(group, {}).pop(name, None)
        elif isinstance(event, events.DllOffline | events.DllTerminate):
            self.stops.pop(self._last_stop.get(group, 0), None)
        elif traits.can_change("states", "owners", "nodes", "quorum"):
            groups = {group} if group else set(self._groups)
            is_failure = isinstance(event, events.FailClusterResource)
            is_stop = isinstance(event, events.OfflineClusterResource)
            is_done = has_status(line, Status.ERROR_SUCCESS) or isinstance(event, events.RunEvent)
            # Resources may start after a move has returned, or again for the sake of a dependent.
            starts_later = isinstance(event, events.MoveClusterGroup) or (
                is_stop and group in self._with_dependencies
            )
            if not is_done or is_failure or starts_later:
                self._unsettled |= groups
            if is_failure or not group or is_pending_move(line):
                self._movable |= groups
            if (is_stop and not is_done) or is_pending_move(line):
                self._read_stop(line, group)

    def _read_stop(self, line: TraceLine, group: Folded) -> None:
        self._last_stop[group] = line.number
        if self._has_change and self._trace.rules.reading.saves_at_offline:
            shown = line.observed.states.values() if line.observed else ()
            self.stops[line.number] = any(label.endswith("Pending") for label in shown)

    def _read_observation(self, line: TraceLine) -> None:
        seen = line.observed or Observation()
        states = {*map(fold, seen.states)}
        owners = {*map(fold, seen.owners)}
        online = {fold(group) for group, label in seen.groups.items() if label == ONLINE}
        for name, label in seen.states.items():
            if label == _FAILED and (group := self._group_of.get(fold(name))):
                self._unsettled.add(group)
                self._movable.add(group)
        for group in self._unsettled - online:
            for folded, name in self._members.get(group, {}).items():
                if folded not in states:
                    self.states[name].append(line.number)
        for group in self._movable.intersection(self._groups) - owners:
            self.owners[self._groups[group]].append(line.number)

    def __str__(self) -> str:
        """Return the advice, to follow the word "record"."""
        return self.to_record(IN_A_LOG) or NOTHING

    def to_record(self, spelling: Spelling) -> str:
        """Return what the trace should also record, or "" if no observation would help."""
        return "; and ".join(self._parts(spelling))

    def _parts(self, spelling: Spelling) -> Iterator[str]:
        """Yield one phrase for each kind of fact that the trace should also record."""
        header = self._trace.header
        has_late_captures = self._has_timed_change and self._trace.rules.delays_captures
        if has_late_captures and header.capture_delay is None:
            yield 'the longest delay of a capture as "capture_delay" in the header'
        if header.missing:
            yield LOG_MISSING_EVENTS
        for part, lacking, plural in (
            ("state", self.states, "resources"),
            ("owner", self.owners, "groups"),
        ):
            if lacking:
                names = sorted(lacking)
                subject = ", ".join(names) if len(names) <= MAX_LISTED else f"the {plural}"
                numbers = {*lines for lines in lacking.values()}
                is_partly = any(len(lines) < len(numbers) for lines in lacking.values())
                where = " where it is absent" if is_partly or len(names) > MAX_LISTED else ""
                yield f"the {part} of {subject} after {_lines(numbers)}{where}"
        if finished := [number for number, is_pending in self.stops.items() if not is_pending]:
            yield (
                f'"returned": 0 at {_lines(finished)} if the stop was orderly, or else a '
                "DllTerminate line"
            )
        if pending := [number for number, is_pending in self.stops.items() if is_pending]:
            yield f"a DllOffline or DllTerminate line for the stop at {_lines(pending)}"
        if has_late_captures and header.capture_delay is not None and header.skew is not None:
            yield "a CaptureDelayPasses line wherever every change must have been captured"
        if self._has_hindrance:
            ids = " or ".join(map(str, RESTORE_FAILED))
            otherwise = f" (a log may be filtered, so if none failed, use {spelling.strict})"
            yield f'event {ids} ("logged") for any failed restore that lacks it' + (
                otherwise if spelling.strict else ""
            )


def _recorded(lines: Iterable[TraceLine]) -> Iterator[TraceLine]:
    """Yield the lines as they are in the file, without the events that they imply."""
    for _, same in groupby(lines, key=lambda line: line.number):
        first, *implied = same
        observed = next(filter(None, (line.observed for line in (first, *implied))), None)
        yield structs.replace(first, observed=observed) if implied else first


def _lines(numbers: Collection[int]) -> str:
    """Return line numbers as ranges.

    >>> _lines([5]), _lines([2, 3, 4, 7]), _lines(range(2, 20, 2))
    ('line 5', 'lines 2-4, 7', '9 lines between 2 and 18')
    """
    ordered = sorted(numbers)
    spans = [[n for _, n in span] for _, span in groupby(enumerate(ordered), lambda p: p[1] - p[0])]
    if len(spans) > MAX_LISTED:
        return f"{len(ordered)} lines between {ordered[0]} and {ordered[-1]}"
    ranges = (f"{span[0]}-{span[-1]}" if len(span) > 1 else str(span[0]) for span in spans)
    noun = "lines" if len(ordered) > 1 else "line"
    return f"{noun} {', '.join(ranges)}"


def crash_after_stop(search: GuardSearch | None, report: Report) -> list[str]:
    """Return advice if a wrong start is allowed had a node crashed during the previous stop."""
    start = report.violating_step
    wrong = report.violations[0].mismatch
    is_data = wrong is not None and wrong.part is Part.REGISTRY
    stop = search.stop_that_a_crash_excuses(start) if search and start and is_data else None
    if not (start and stop and isinstance(stop.event, events.Stopped)):
        return []
    node = stop.event.node
    line = f'{{"call": "NodeCrash", "node": {quoted(node)}, "at": TIME}}'
    advice = (
        f"line {start.number} is allowed if {node} crashed after Stopped (line {stop.number}) and "
        f"before the last capture; if it did, log {line}"
    )
    return [advice]


def longer_time(found: Findings) -> list[str]:
    """Return advice if the violation in a log would disappear with a longer time-out."""
    trace = found.trace
    history = found.trace.history
    violation = found.report.violation
    refuted = found.search.refuted_line if found.search else None
    if not (history and history.is_timed):
        return _later_restart(found)
    if not (violation and refuted):
        return []
    if violation.is_about_data and len(history.lines) > MAX_SEARCHED_AGAIN:
        return []
    order = {moment.line.number: index for index, moment in enumerate(history.moments)}

    def helps(seconds: float) -> bool:
        longer = replace(trace, header=structs.replace(trace.header, pending_timeout=seconds))
        search = GuardSearch(longer, is_ordinary=found.full is None)
        reached = order[search.refuted_line] if search.refuted_line else 0
        return search.has_run or reached > max(order[violation.line], order[refuted])

    times = [line.at for line in history.lines if line.at]
    stated = trace.header.pending_timeout
    span = max(times, default=0) - min(times, default=0)
    if span <= (stated or DETECTION_SECONDS) or not helps(span):
        return []
    if stated:
        limit = f"a start, a stop or noticing a crash takes at most the stated {stated:g} seconds"
    elif helps(PENDING_SECONDS):
        limit = "the cluster notices a crash or a death within one minute"
    else:
        limit = "a start, a stop or noticing a crash takes at most three minutes"
    advice = (
        f"line {violation.line} is allowed if the cluster was slower: the verdict rests on our "
        f"assumption that {limit}, which is not a rule of Windows; if it can take longer, give "
        'the seconds as "pending_timeout" in the header'
    )
    return [advice]


def _later_restart(found: Findings) -> list[str]:
    """Return advice if a log without `done` violates only because of the limit on a restart."""
    trace = found.trace
    violation = found.ordinary.violation
    if violation is None or found.full is not None:  # Only the ordinary run has that limit.
        return []
    earlier = takewhile(lambda line: line.number != violation.line, trace.lines)
    restores = (line for line in earlier if isinstance(line.event, events.RestoreClusterDatabase))
    if all(line.at is None for line in restores):
        return []
    unlimited = structs.replace(trace.header, pending_timeout=inf)
    report = ordinary_report(replace(trace, header=unlimited))
    gets_further = report.violation is not None and report.violation.line > violation.line
    if not (report.kind is VerdictKind.CONFORMS or gets_further):
        return []
    seconds = trace.header.pending_timeout or PENDING_SECONDS
    advice = (
        f"line {violation.line} is allowed if the cluster was slower: the verdict rests on our "
        "assumption that a restore of the database ends by the next line other than a read of the "
        "registry, and that a resource "
        f"restarts within {seconds:g} seconds of that or of a poll that shows it not online, which "
        'is not a rule of Windows; if they can take longer, add "done" to the restore, or give '
        'the seconds as "pending_timeout" in the header'
    )
    return [advice]
