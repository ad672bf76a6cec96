"""Apply the capture delay to each root by itself.

`WithCaptureDelay` inserts an event that captures every root, so it has to wait until none has a
young change. In a busy log that may be never. This captures a root as soon as its own last write
is old. A shared root is left alone, because another resource's restore changes it too.
"""

from math import inf

from clusckpt.oracle.capture_delay import IMPLIED_DELAY
from clusckpt.oracle.factored.cell import place_of
from clusckpt.oracle.factored.layout import Cell
from clusckpt.oracle.factored.states import FactoredStates
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine


class Deadlines:
    """The time of the last write to each key that may not have been captured."""

    def __init__(self, seconds: float) -> None:
        """Set the longest capture delay."""
        self._seconds = seconds
        self._writes: dict[tuple[str, str, str], tuple[events.RegistryWrite, float]] = {}

    def record(self, line: TraceLine) -> None:
        """Note the change that a line makes. One without a time never becomes old."""
        event = line.event
        if isinstance(event, events.RegistryWrite):
            if line.at is not None or self._writes:
                at = inf if line.at is None else line.at
                self._writes[event.node, event.key, event.view] = event, at
        elif event.traits.can_change("copies"):
            self._writes.clear()

    def due(self, states: FactoredStates, now: float) -> list[Cell]:
        """Return the cells whose writes are all old, and forget those writes."""
        if any(states.router.is_above_a_root(event) for event, _ in self._writes.values()):
            self._writes.clear()  # it may have changed any root
        cells = {
            name: states.layout.cell_of_key(place_of(event, states.router.platform).path)
            for name, (event, _) in self._writes.items()
        }
        young = {cells[name] for name, (_, at) in self._writes.items() if at + self._seconds >= now}
        self._writes = {name: last for name, last in self._writes.items() if cells[name] in young}
        old = (cell for cell in dict.fromkeys(cells.values()) if cell not in young)
        return [cell for cell in old if len(cell.checkpoints) == 1]


def captured(states: FactoredStates, cell: Cell) -> FactoredStates:
    """Return the states after the capture delay has passed for one cell."""
    number = states.layout.cells[cell]
    return states.mapped([number], lambda component: component.step_cells([cell], IMPLIED_DELAY))
