"""Give every line an interval on one time axis, whether it has a time or not."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import accumulate, groupby, pairwise
from math import inf
from typing import Final

from clusckpt.files.trace_line import orders_by_time
from clusckpt_model.names import fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Header, TraceLine

ROUNDING: Final = 1e-6
"""A margin in seconds, so that two times exactly `skew` apart stay unordered as floats."""


@dataclass(slots=True)
class Call:
    """A line with its interval. Calls of one `thread` happen in file order."""

    line: TraceLine
    index: int
    thread: int
    clock: str
    begin: float = 0
    end: float = 0

    @property
    def middle(self) -> float:
        """The time at which the call is first tried, unless something else is known."""
        return self.begin if self.line.done is None else (self.begin + self.end) / 2

    @property
    def is_open(self) -> bool:
        """Whether the call never returned, so that it can take effect at any later time."""
        return self.line.returned == UNKNOWN and self.line.done is None


def begin_of(call: Call) -> float:
    """Return the sort key of a call."""
    return call.begin


def margin_of(header: Header) -> float:
    """Return how much later than a call's end another clock's call must begin to follow it."""
    return (header.skew or 0) + ROUNDING


def timed_calls(header: Header, lines: Sequence[TraceLine]) -> list[Call]:
    """Return a call for each line, in file order.

    In a trace with `done`, `Started` or `Stopped`, the times alone give the order. In any other,
    they order only lines of different clocks, and only if the header has `skew`. No line passes
    one whose time does not count.
    """
    by_time = any(map(orders_by_time, lines))
    has_clocks = header.skew is not None

    def is_timed(line: TraceLine) -> bool:
        return line.at is not None and (by_time or (has_clocks and line.clock is not None))

    # Names are case-insensitive, and the first spelling of a clock is the one that is shown.
    clocks = [line.clock or _node(line) for line in lines]
    spellings = {fold(clock): clock for clock in reversed(dict.fromkeys(clocks))}
    calls = [Call(line, n, n, spellings[fold(clocks[n])]) for n, line in enumerate(lines)]
    start, gap = 0.0, 1 + 2 * margin_of(header)
    for has_times, group in groupby(calls, lambda call: is_timed(call.line)):
        section = list(group)
        if has_times:
            _set_times(section, start)
            (_overlap_ties if by_time else _keep_file_order)(section)
        else:
            for position, call in enumerate(section):
                call.begin = call.end = start + position * gap
        start = max(call.end for call in section) + gap
    for before, call in pairwise(calls):
        # A failure that an observation implies is a part of its line.
        if call.line.number == before.line.number and _is_failure(call):
            call.thread, call.clock = before.thread, before.clock
    _leave_open([call for call in calls if call.is_open], calls)
    return calls


def _is_failure(call: Call) -> bool:
    return isinstance(call.line.event, events.FailClusterResource) and call.line.at is not None


def _node(line: TraceLine) -> str:
    """Return the clock of a line that names none: that of the node on which it happened."""
    if line.event.traits.origin != "application":
        return ""
    seen = line.observed.registry if line.observed else {}
    return getattr(line.event, "node", None) or min(seen, key=fold, default="")


def _set_times(section: Sequence[Call], start: float) -> None:
    first = min(call.line.at or 0 for call in section)
    for call in section:
        at, done = call.line.at or 0, call.line.done
        call.begin = at - first + start
        call.end = call.begin if done is None else done - first + start


def _overlap_ties(section: Sequence[Call]) -> None:
    """If a clock has threads, let a call overlap one that begins in the tick in which it returns.

    Threads log in any order, so the file does not show which of the two took effect first.
    """
    clocks, instants = defaultdict(list), set()
    for call in section:
        event = call.line.event
        if isinstance(event, events.RunEvent):
            instants.add((call.clock, call.begin))
        elif event.traits.origin == "application" and call.line.done is not None:
            clocks[call.clock].append(call)
    for clock, calls in clocks.items():
        intervals = sorted((call.begin, call.end) for call in calls)
        if any(begin < end for (_, end), (begin, _) in pairwise(intervals)):
            begins = Counter(begin for begin, _ in intervals)
            for call in calls:
                if (
                    begins[call.end] > (call.begin == call.end)
                    and (clock, call.end) not in instants
                ):
                    call.end += ROUNDING / 4


def _keep_file_order(section: Sequence[Call]) -> None:
    """Make a thread of each clock. Where a clock steps back, widen the intervals around it."""
    clocks = defaultdict(list)
    for call in section:
        clocks[call.clock].append(call)
    for calls in clocks.values():
        times = [call.begin for call in calls]
        begins = [*accumulate(reversed(times), min)][::-1]
        for call, begin, end in zip(calls, begins, accumulate(times, max), strict=True):
            call.begin, call.end = begin, end
            if not call.is_open:
                call.thread = -1 - calls[0].index


def _leave_open(unfinished: Sequence[Call], calls: Sequence[Call]) -> None:
    """Let calls take effect at any later time. An application's call ends with its node."""
    crashes = defaultdict(list)
    for call in calls if unfinished else ():
        if isinstance(call.line.event, events.NodeCrash) and call.line.returned != UNKNOWN:
            crashes[fold(call.line.event.node)].append(call.end)
    for call in unfinished:
        event = call.line.event
        node = getattr(event, "node", "") if event.traits.origin == "application" else ""
        call.end = min((end for end in crashes[fold(node)] if end >= call.begin), default=inf)
