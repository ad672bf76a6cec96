"""The data model of a space-time diagram, and the detection of lost data.

A diagram has one lane for each node, one lane for the quorum, and one row for each step. It has no
coordinates; `layout` and `svg` compute those.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import TypeGuard

from clusckpt.oracle import Violation
from clusckpt.oracle.common import Step, precedes, source_of
from clusckpt.reporting.snapshots import (
    NOTHING,
    UNKNOWN,
    Blank,
    Cell,
    LegendEntry,
    Place,
    Root,
    Scope,
    Snapshot,
)
from clusckpt_model.names import Folded, fold, is_under
from clusckpt_model.state import CheckpointName, Copy
from clusckpt_spec.formats.events import AnyEvent, Died, FailClusterResource, Started, Stopped
from clusckpt_spec.formats.trace import TraceLine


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

    >>> from clusckpt_model.state import CheckpointKind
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


class Losses:
    """Finds the trees that a restore destroys, in the successive snapshots of a trace.

    A tree is *at risk* if it was written while its resource was not online on that node, or if the
    resource failed there. That ends when its contents turn out to be stored. Any other tree that a
    restore replaces is only stale, unless its resource goes on running on that node: then another
    instance has overwritten it.
    """

    def __init__(self) -> None:
        """Start with nothing at risk, because no line has written the initial trees."""
        self._at_risk: dict[Place, TraceLine] = {}  # with the line that put it at risk
        # After `Stopped`, the state is unknown for as long as the stop may be pending.
        self._has_stopped: dict[Folded, bool] = {}

    def follow(
        self, before: Snapshot, after: Snapshot, line: TraceLine, transfers: Iterable[DataMove]
    ) -> list[DataMove]:
        """Take a step with its captures and restores, and return what it has destroyed."""
        event = line.event
        if isinstance(logged := source_of(line).event, Started | Stopped):
            self._has_stopped[fold(logged.resource)] = isinstance(logged, Stopped)
        stored: set[Cell] = {move.content for move in transfers}
        stored.update(cell for place, cell in after.items() if place.kind == "copy")
        stored.discard(UNKNOWN)
        lost: dict[tuple[Folded, CheckpointName], DataMove] = {}
        for place, content in before.items():
            root, node = place.root, place.subject
            if root is None or place.kind == "copy" or place not in after:
                continue
            if _state_on(before, root, node) == "Online" and _has_failed(after, root, node, event):
                self._at_risk[place] = line
            is_changed = after[place] != content and _is_known(after[place])
            has_stopped = self._has_stopped.get(root.resource)
            if is_changed and is_write(event):
                if has_stopped or _is_offline_on(after, root, node):
                    self._at_risk.setdefault(place, line)
            elif is_changed:
                risk = self._at_risk.pop(place, None)
                is_unsaved = risk and content not in stored and _is_before(risk, line)
                is_overwritten = not has_stopped and _is_overwritten(before, after, place)
                if _is_content(content) and (is_unsaved or is_overwritten):
                    move = DataMove(MoveKind.LOST, root, node, content, place)
                    lost.setdefault((node, root.name), move)
            if after[place] in stored or _state_on(after, root, node) == "Online":
                self._at_risk.pop(place, None)
        return [*lost.values()]


def _is_before(risk: TraceLine, restore: TraceLine) -> bool:
    """A write during a request to start is drawn before the restore, but may have followed it."""
    if is_write(risk.event) and isinstance(risk, Step) and isinstance(restore, Step):
        return precedes(risk, restore)
    return True


def _state_on(seen: Snapshot, root: Root, node: Folded) -> Cell | None:
    """Return the state of a root's resource, if a node owns it."""
    is_owner = seen.get(Place("owner", root.resource)) == node
    return seen.get(Place("state", root.resource)) if is_owner else None


def _is_offline_on(seen: Snapshot, root: Root, node: Folded) -> bool:
    """Return whether a write on a node is certainly one that no stop will save."""
    has_known_owner = seen.get(Place("owner", root.resource)) != UNKNOWN
    state = _state_on(seen, root, node)
    return has_known_owner and state in {None, "Offline", "Failed", "OnlinePending"}


def _is_overwritten(before: Snapshot, after: Snapshot, place: Place) -> bool:
    """Return whether another instance has changed the tree of a resource that stays on its node."""
    if place.root is None or not _is_shared(place.root, after):
        return False
    states = {_state_on(seen, place.root, place.subject) for seen in (before, after)}
    # Without a known state, only the stored copy tells this from the resource's own restore.
    copy = Place("copy", root=place.root)
    is_foreign = before.get(copy) == before[place] and after.get(copy) != after[place]
    return states == {"Online"} or (states <= {"Online", UNKNOWN} and is_foreign)


def _is_shared(root: Root, seen: Snapshot) -> bool:
    own = root.name.folded
    roots = (place.root for place in seen if place.root and place.root.resource != root.resource)
    names = {other.name.folded for other in roots}
    return any(is_under(own, name) or is_under(name, own) for name in names)


def _has_failed(after: Snapshot, root: Root, node: Folded, event: AnyEvent) -> bool:
    """A restart can follow within the step, so the state alone does not show every failure."""
    if isinstance(event, FailClusterResource | Died) and fold(event.resource) == root.resource:
        return True
    state = after.get(Place("state", root.resource))
    return state == "Failed" or after.get(Place("node", node)) == "down"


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
