"""The data model of a space-time diagram, and the detection of lost data.

A diagram has one lane for each node, one lane for the quorum, and one row for each step. It has no
coordinates; `layout` and `svg` compute those.
"""

from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import TypeGuard

from clusckpt.oracle import Violation
from clusckpt.pages.snapshots import (
    NOTHING,
    Blank,
    Cell,
    LegendEntry,
    Place,
    Root,
    Scope,
    Snapshot,
)
from clusckpt_model.names import Folded
from clusckpt_model.state import Copy
from clusckpt_spec.formats.events import AnyEvent


class MoveKind(StrEnum):
    """A kind of data movement."""

    CAPTURE = "capture"
    """Data is copied from the owner to the quorum."""
    RESTORE = "restore"
    """Data is copied from the quorum to the owner."""
    LOST = "lost"
    """A restore destroys an offline change, an uncaptured write or another instance's values."""


@dataclass(frozen=True, slots=True)
class DataMove:
    """A capture, restore or loss of a root's contents. `place` is the cell that changes."""

    kind: MoveKind
    root: Root
    node: Folded
    content: Copy
    place: Place


def carry_forward(before: Snapshot, after: Snapshot, event: AnyEvent) -> Snapshot:
    """Return the snapshot `after`, with uncertain contents replaced by their last known value.

    The next step is compared with this snapshot, so a loss is drawn at the step where it
    becomes certain. Trees stay uncertain after a write by an application.

    >>> from clusckpt.pages.snapshots import NOTHING, UNKNOWN
    >>> from clusckpt_model.state import CheckpointKind, CheckpointName
    >>> root = Root(Folded("A"), CheckpointName(CheckpointKind.CRYPTO, Folded("1")))
    >>> copy = Place("copy", root=root)
    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> carry_forward({copy: NOTHING}, {copy: UNKNOWN}, NodeCrash("N1"))[copy] == NOTHING
    True
    """
    kept = {
        place: before.get(place, cell)
        for place, cell in after.items()
        if place.root is not None and not _is_known(cell)
        if place.kind == "copy" or not is_write(event)
    }
    return {**after, **kept}


def saved_contents(before: Snapshot, after: Snapshot) -> Iterator[Copy]:
    """Yield the contents that a step shows to have been saved: as a stored copy, or as restored."""
    for place, cell in after.items():
        if place.root is not None and _is_content(cell):
            others = (own for other, own in before.items() if other.subject != place.subject)
            if place.kind == "copy" or cell in others:
                yield cell


def losses(
    before: Snapshot, after: Snapshot, event: AnyEvent, saved: Container[Copy]
) -> Iterator[DataMove]:
    """Yield the trees that a restore has destroyed, and of which no copy remains.

    A tree that was `saved` is only stale, unless its resource goes on running on that node. Then
    another instance has overwritten it.
    """
    if is_write(event):
        return
    remaining = {place: cell for place, cell in after.items() if place.root is not None}
    for place, content in before.items():
        if place.root is None or place.kind == "copy" or not _is_content(content):
            continue
        now = remaining.get(place)
        if now is None or now == content or not _is_known(now):
            continue
        name = place.root.resource
        is_running = all(
            (seen.get(Place("state", name)), seen.get(Place("owner", name)))
            == ("Online", place.subject)
            for seen in (before, after)
        )
        if content in saved and not is_running:
            continue
        if not any(
            cell == content or (other.root == place.root and not _is_known(cell))
            for other, cell in remaining.items()
        ):
            yield DataMove(MoveKind.LOST, place.root, place.subject, content, place)


def _is_known(cell: Cell) -> bool:
    return not isinstance(cell, Blank) or cell == NOTHING


def _is_content(cell: Cell) -> TypeGuard[Copy]:
    return not isinstance(cell, str | Blank)


def is_write(event: AnyEvent) -> bool:
    """Return whether an event is an application's write to a registry or key container.

    >>> from clusckpt_spec.formats.events import RegDeleteTree
    >>> is_write(RegDeleteTree("N1", "Software"))
    True
    """
    return event.traits.is_write


Cells = Mapping[Place, str]
"""The text of each cell: a word such as "Online", or the label of some contents."""


@dataclass(frozen=True, slots=True)
class DrawnMove:
    """A capture, restore or loss as it is drawn.

    `place` is the cell that changes, and `tree` is the root's cell in the node's lane.
    """

    kind: MoveKind
    root: Root
    node: Folded
    label: str
    place: Place
    tree: Place


@dataclass(frozen=True, slots=True)
class DiagramStep:
    """One line of the trace, and the cells after it.

    Attributes:
        number: the position of the step, starting at 1.
        line: the line number in the trace file.
        sentence: a description of the event.
        answer: the returned status, or an empty string.
        observed: one sentence for each observation.
        cells: what is certain after the step (at a violation, as observed); None if not drawn.
        wrong: the cells that violate the rules, each with the allowed value.
        moves: the captures, restores and losses.
        violation: the violation at this step, if any.
        why_blank: the reason why `cells` is None.
        duration: how long the call took, if the trace shows that.
        overlaps: how many steps before and after this one the call overlaps in time.
    """

    number: int
    line: int
    sentence: str
    answer: str
    observed: tuple[str, ...]
    cells: Cells | None = None
    wrong: Cells = field(default_factory=dict)
    moves: tuple[DrawnMove, ...] = ()
    violation: Violation | None = None
    why_blank: str = ""
    duration: str = ""
    overlaps: tuple[int, int] = (0, 0)


@dataclass(frozen=True, slots=True)
class Diagram:
    """The space-time diagram of a trace under one reading.

    Attributes:
        reading: the name of the reading.
        scope: the nodes and resources that are drawn.
        names: the display names of the nodes and resources.
        roots: the checkpoints that are drawn, with their names as added.
        values: the legend of contents.
        start: the cells before the first step that is drawn.
        steps: the steps that are drawn.
        steps_left_out: the number of omitted steps.
        roots_left_out: the number of omitted checkpoints.
        is_likely: whether too many states were possible, so that only likely ones are drawn.
        is_doubtful: whether its violations are only possible ones, because the verdict is another.
    """

    reading: str
    scope: Scope
    names: Mapping[Folded, str]
    roots: Mapping[Root, str]
    values: tuple[LegendEntry, ...]
    start: Cells
    steps: tuple[DiagramStep, ...]
    steps_left_out: int = 0
    roots_left_out: int = 0
    is_likely: bool = False
    is_doubtful: bool = False
