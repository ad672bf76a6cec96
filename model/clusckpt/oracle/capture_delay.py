"""Apply a bound on the capture delay, in seconds, to the times of a trace.

The model has no clock. Its event `CaptureDelayPasses` says that every change so far has been
captured, so the bound is applied by inserting that event where the times prove it.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from clusckpt.oracle.accepted_run import is_exact
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, TraceLine

IMPLIED_DELAY: Final = events.CaptureDelayPasses()
"""The inserted event. A recorded one is equal to it, but is another object."""

_MAX_HELD_LINES: Final = 100_000


def with_stated_delay(header: Header, lines: Iterable[TraceLine]) -> Iterable[TraceLine]:
    """Apply the header's bound. If a change can be missing or misplaced, it proves nothing."""
    if header.capture_delay is None or not is_exact(header):
        return lines
    return WithCaptureDelay(lines, header.capture_delay)


@dataclass(frozen=True, slots=True)
class WithCaptureDelay:
    """Trace lines in which a change is captured once it is more than `seconds` old.

    A capture becomes visible only at a line that is not a plain write. The event goes before that
    line, and before the writes that are still young then. It cannot go further back, because it
    would force a capture too early. So it is left out while another kind of change is young.
    """

    lines: Iterable[TraceLine]
    seconds: float

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines. An inserted one has the number of the line before it."""
        times: deque[tuple[int, float]] = deque()
        held: deque[tuple[int, TraceLine]] = deque()  # the young writes since the last other line
        old = last_change = -1  # the last line that is old, and the last change before `held`
        is_captured, number = True, 0
        for index, line in enumerate(self.lines):
            if line.at is not None:
                times.append((index, line.at))
                while times[0][1] + self.seconds < line.at:
                    old = times.popleft()[0]
            while held and (held[0][0] <= old or len(held) > _MAX_HELD_LINES):
                (last_change, write), is_captured = held.popleft(), False
                number = write.number
                yield write
            if line.event.traits.is_write and not (line.observed and line.observed.stored):
                held.append((index, line))
                continue
            if not is_captured and last_change <= old:
                is_captured = True
                yield TraceLine(number, IMPLIED_DELAY)
            if held:
                last_change, is_captured = held[-1][0], False
            yield from (write for _, write in held)
            yield line
            held.clear()
            number = line.number
            if _may_need_capture(line.event.traits):
                last_change, is_captured = index, False
        yield from (write for _, write in held)


def _may_need_capture(traits: events.Traits) -> bool:
    """Return whether a tree can differ from its copy after an event. A restore can change both."""
    return traits.starts != "none" or traits.can_change("registry", "containers", "lists", "copies")
