"""Apply a bound on the capture delay, in seconds, to the times of a trace.

The model has no clock. Its event `CaptureDelayPasses` says that every change so far has been
captured, so the bound is applied by inserting that event where the times prove it.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from clusckpt.oracle.preparation.accepted_run import is_exact
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, TraceLine

IMPLIED_DELAY: Final = events.CaptureDelayPasses()
"""The inserted event. A recorded one is equal to it, but is another object."""

_MAX_HELD_LINES: Final = 100_000


def with_stated_delay(header: Header, lines: Iterable[TraceLine]) -> Iterable[TraceLine]:
    """Insert `CaptureDelayPasses` lines where the header's `capture_delay` implies them.

    The lines stay as they are if a change can be missing or misplaced, because the bound then
    proves nothing.
    """
    if header.capture_delay is None or not is_exact(header):
        return lines
    return WithCaptureDelay(lines, header.capture_delay)


@dataclass(frozen=True, slots=True)
class WithCaptureDelay:
    """Trace lines in which a change is captured once it is more than `seconds` old.

    Most calls cannot show whether a capture has happened. The event goes before the next line that
    can, and before the writes that are still young then. It cannot go further back, because it
    would force a capture too early. So it is left out while an earlier change is young.
    """

    lines: Iterable[TraceLine]
    seconds: float

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines. An inserted one has the number of the line before it."""
        times: deque[tuple[int, float]] = deque()
        held: deque[tuple[int, TraceLine]] = deque()  # the young lines that show no capture
        old = -1  # the index of the last line that is old
        change = None  # the index of the last change that was yielded, unless it is captured
        number = 0
        for index, line in enumerate(self.lines):
            if line.at is not None:
                times.append((index, line.done or line.at))
                while times[0][1] + self.seconds < line.at:
                    old = times.popleft()[0]
            held.append((index, line))
            is_revealing = may_show_capture(line)
            while held and (is_revealing or held[0][0] <= old or len(held) > _MAX_HELD_LINES):
                position, first = held.popleft()
                is_due = change is not None and change <= old
                if is_revealing and is_due and (position > old or first is line):
                    change = None
                    yield TraceLine(number, IMPLIED_DELAY)
                yield first
                number = first.number
                change = position if _may_need_capture(first) else change
        yield from (line for _, line in held)


def may_show_capture(line: TraceLine) -> bool:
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
    can_change = traits.can_change("registry", "containers", "lists", "copies")
    return traits.starts != "none" or (can_change and not is_query(line.event))
