"""Show a follower, which has no clock, where the capture delay has passed.

The guards define what the delay means, but their search keeps a whole log in memory. Most traces do
not need it. The model's event `CaptureDelayPasses` says that every change so far has been captured,
so it can be inserted while the lines are streamed. Reports need the event too: it limits the
allowed values, and lets a slice reproduce a late capture.

The event cannot say that an old change was captured and a young one perhaps not. For example, the
delay is 60 seconds, writes come at 10 and 50, the stored copy is read at 55, and the node crashes
at 80. Before the read, the event would force a capture too early, and after it, that of the young
write too. Leaving it out allows too much, and inserting it allows too little. If those two verdicts
differ, the guards decide.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from math import inf
from typing import Final

from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine

IMPLIED_DELAY: Final = events.CaptureDelayPasses()
"""The inserted event. A recorded one is equal to it, but is another object."""

_MAX_HELD_LINES: Final = 100_000


def with_capture_delay(
    trace: PreparedTrace, lines: Iterable[TraceLine], *, is_ordinary: bool
) -> WithCaptureDelay:
    """Return some lines of a trace with the delay of its ordinary run, or of every run."""
    seconds = trace.capture_delay(is_ordinary=is_ordinary) if trace.rules.delays_captures else None
    return WithCaptureDelay(lines, inf if seconds is None else seconds + (trace.header.skew or 0))


@dataclass(slots=True)
class WithCaptureDelay:
    """Trace lines in which a change is captured once it is more than `seconds` old.

    Most calls cannot show whether a capture has happened. The event goes before the next line that
    can, and before the writes that are still young then.

    Attributes:
        is_eager: whether to insert the event even if a young change comes before it.
        has_early_capture: whether the lines read so far had such a place.
    """

    lines: Iterable[TraceLine]
    seconds: float
    is_eager: bool = False
    has_early_capture: bool = False

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines. An inserted one has the number of the line before it."""
        return iter(self.lines) if self.seconds == inf else self._marked()

    def _marked(self) -> Iterator[TraceLine]:
        times: deque[tuple[int, float]] = deque()
        held: deque[tuple[int, TraceLine]] = deque()  # the young lines that show no capture
        old = -1  # the index of the last line that is old
        # the indexes of the yielded changes that may be uncaptured
        oldest = inf
        newest = -1
        number = 0
        for index, line in enumerate(self.lines):
            if line.at is not None:
                # No line is younger than a later one, even if a clock stepped back. But the time of
                # a step can be that of an earlier line.
                end = line.done or line.at
                while times and times[-1][1] > end and not isinstance(line, Step):
                    times.pop()
                times.append((index, end))
                while times[0][1] + self.seconds < line.at:
                    old = times.popleft()[0]
            elif not times:  # The lines before the first time all become old together.
                oldest = 0
                newest = index
                number = line.number
                yield line
                continue
            held.append((index, line))
            is_revealing = _may_show_capture(line)
            while held and (is_revealing or held[0][0] <= old or len(held) > _MAX_HELD_LINES):
                position, first = held.popleft()
                if is_revealing and oldest <= old and (position > old or first is line):
                    self.has_early_capture |= newest > old
                    if newest <= old or self.is_eager:
                        oldest = inf
                        yield TraceLine(number, IMPLIED_DELAY)
                yield first
                number = first.number
                if _may_need_capture(first):
                    oldest = min(oldest, position)
                    newest = position
        yield from (line for _, line in held)


def _may_show_capture(line: TraceLine) -> bool:
    """Return whether it can matter that a capture came before a line, and not after it."""
    if line.observed and line.observed.stored:
        return True
    return line.event.traits.origin != "application" and not is_query(line.event)


def is_query(event: events.Event) -> bool:
    """Return whether an event is a control code that changes nothing."""
    return (
        isinstance(event, events.ClusterResourceControl)
        and not control_code(event.code).needs_all_access
    )


def _may_need_capture(line: TraceLine) -> bool:
    """Return whether a tree can differ from its copy after an event. A restore can change both."""
    traits = line.event.traits
    if traits.is_write:  # Nearly every line is one.
        return True
    can_change = traits.can_change("registry", "containers", "lists", "copies", "quorum")
    # A control code that adds a checkpoint captures it at once.
    is_code = isinstance(line.event, events.ClusterResourceControl)
    return traits.starts != "none" or (can_change and not is_code)
