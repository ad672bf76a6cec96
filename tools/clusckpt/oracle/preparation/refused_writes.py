"""A write that returned an error changed nothing, so only its observation is checked.

The model has neither an application's permissions nor full disks, so it cannot predict such errors.
`conform` chooses writes that must succeed, so this does not apply to it, or to its saved traces.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from clusckpt.files.traces.trace_line import is_extended, is_refused_write
from clusckpt.oracle.common.policy import is_from_system
from clusckpt_spec.formats.events import Observe
from clusckpt_spec.formats.trace import Header, TraceLine


def without_refused_write(header: Header, line: TraceLine) -> TraceLine:
    """Return an `Observe` line for a write that failed, and any other line unchanged."""
    if line.returned and not is_from_system(header) and is_refused_write(line):
        return replace(line, event=Observe(), returned=None)
    return line


def without_refused_writes(header: Header, lines: Iterable[TraceLine]) -> Iterable[TraceLine]:
    """Replace the failed writes of a plain trace. A history still needs their nodes, as clocks."""
    if header.skew is not None or (isinstance(lines, Sequence) and any(map(is_extended, lines))):
        return lines
    return _WithoutRefusedWrites(header, lines)


@dataclass(frozen=True, slots=True)
class _WithoutRefusedWrites:
    header: Header
    lines: Iterable[TraceLine]

    def __iter__(self) -> Iterator[TraceLine]:
        return (without_refused_write(self.header, line) for line in self.lines)
