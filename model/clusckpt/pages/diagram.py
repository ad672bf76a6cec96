"""The space-time diagram of a trace: what is drawn, without saying where, and which data move.

A diagram has one lane for each node and one for the quorum, and one row for each step.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import TypeGuard

from clusckpt.core.names import Folded
from clusckpt.core.state import Copy
from clusckpt.oracle import Violation
from clusckpt.oracle.candidates import Candidate
from clusckpt.pages.snapshots import (
    NOTHING,
    NOWHERE,
    Blank,
    Cell,
    LegendEntry,
    Place,
    Root,
    Scope,
    Snapshot,
)
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent


class MoveKind(StrEnum):
    """What happens to data."""

    CAPTURE = "capture"
    """Data is copied from the owner to the quorum."""
    RESTORE = "restore"
    """Data is copied from the quorum to the owner."""
    LOST = "lost"
    """Data is overwritten or deleted, and no other copy remains."""


@dataclass(frozen=True, slots=True)
class DataMove:
    """A move of the contents of a root, from or to a node; lost data was at `place`."""

    kind: MoveKind
    root: Root
    node: Folded
    content: Copy
    place: Place


def detect_moves(
    before: Snapshot, after: Snapshot, event: AnyEvent, possible: Sequence[Candidate]
) -> tuple[DataMove, ...]:
    """Every move that is certain, by what is certain before and after a step.

    Args:
        before: the snapshot before the step.
        after: the snapshot after the step.
        event: the event of the step.
        possible: the states that remain possible after it.

    >>> detect_moves({}, {}, events.CaptureDelayPasses(), [])
    ()
    """
    roots = dict.fromkeys(place.root for place in after if place.kind == "copy" and place.root)
    detected: list[DataMove] = []
    for root in roots:
        owner = after.get(Place("owner", root.resource))
        if isinstance(owner, str):
            node = Folded(owner)
            detected += _captures(before, after, root, node)
            detected += _restores(before, after, root, node, (event, possible))
    return (*detected, *_losses(before, after, event))


def carry_forward(before: Snapshot, after: Snapshot, event: AnyEvent) -> Snapshot:
    """The picture before the next step, in which open contents are still what they last were.

    So a move is told at the step at which it becomes certain. A tree that somebody may have
    written himself stays open.

    >>> from clusckpt.pages.snapshots import NOTHING, UNKNOWN
    >>> from clusckpt.core.state import CheckpointKind, CheckpointName
    >>> root = Root(Folded("A"), CheckpointName(CheckpointKind.CRYPTO, Folded("1")))
    >>> copy = Place("copy", root=root)
    >>> carry_forward({copy: NOTHING}, {copy: OPEN}, events.NodeCrash("N1"))[copy] == NOTHING
    True
    """
    kept = {
        place: before.get(place, cell)
        for place, cell in after.items()
        if place.root is not None and not _is_known(cell)
        if place.kind == "copy" or not is_write(event)
    }
    return {**after, **kept}


def _captures(before: Snapshot, after: Snapshot, root: Root, owner: Folded) -> Iterator[DataMove]:
    place, tree = Place("copy", NOWHERE, root), Place("tree", owner, root)
    copy = after[place]
    previous = before.get(place, NOTHING)
    if _is_content(copy) and previous != copy and after.get(tree) == copy and _is_known(previous):
        yield DataMove(MoveKind.CAPTURE, root, owner, copy, place)


def _restores(
    before: Snapshot,
    after: Snapshot,
    root: Root,
    owner: Folded,
    step: tuple[AnyEvent, Sequence[Candidate]],
) -> Iterator[DataMove]:
    event, possible = step
    place, copy = Place("tree", owner, root), after[Place("copy", NOWHERE, root)]
    local = after.get(place)
    if not _is_content(copy) or local != copy or before.get(Place("copy", NOWHERE, root)) != copy:
        return
    previous = before.get(place, NOTHING)
    replaced = _is_known(previous) and previous != local and not is_write(event)
    if replaced or _restored_in_this_step(root, before, possible):
        yield DataMove(MoveKind.RESTORE, root, owner, copy, place)


def _restored_in_this_step(root: Root, before: Snapshot, possible: Sequence[Candidate]) -> bool:
    """Whether every state that remains has the checkpoint restored by this very step."""
    restored = all(_has_restored(candidate, root) for candidate in possible) and bool(possible)
    stopped = before.get(Place("state", root.resource)) in ("Offline", "Failed")
    owners = {candidate.state.owner_of(root.resource) for candidate in possible if restored}
    moved = owners != {before.get(Place("owner", root.resource))}
    return restored and (stopped or moved)


def _has_restored(candidate: Candidate, root: Root) -> bool:
    resource = candidate.state.resources.get(root.resource)
    if resource is None or root.name in resource.failed:
        return False
    return root.name in resource.restored


def _losses(before: Snapshot, after: Snapshot, event: AnyEvent) -> Iterator[DataMove]:
    """What the cluster service replaced, or what went away, although nothing else has it.

    A copy that a newer one replaces is not lost: the newer one is what the users left.
    """
    if is_write(event):
        return
    remaining = {place: cell for place, cell in after.items() if place.root is not None}
    for place, content in before.items():
        if place.root is None or not _is_content(content):
            continue
        now = remaining.get(place)
        if now is None or now == content or not _is_known(now):
            continue
        if place.kind == "copy" and now != NOTHING:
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
    """Whether an event is somebody's own write to a registry or a container.

    >>> is_write(events.RegDeleteTree("N1", "Software"))
    True
    """
    return isinstance(event, events.RegistryWrite | events.CryptGenKey)


Cells = Mapping[Place, str]
"""What is shown at each place: a word, or the label of a value."""


@dataclass(frozen=True, slots=True)
class DrawnMove:
    """A capture (node to quorum), a restore (quorum to node), or data lost at a place.

    `tree` is where the root is drawn on the node.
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

    Args:
        number: counted from 1.
        line: the number of the line in the file.
        sentence: the event.
        answer: what it returned, or nothing.
        observed: what was seen, one sentence a thing.
        cells: what is certain after it, at a violation as it was seen; None where nothing is drawn.
        wrong: the places that were seen otherwise, with what the rules allow there.
        moves: the data that moved.
        violation: the rule that is broken here, if one is.
        why_blank: why nothing is drawn, where nothing is.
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


@dataclass(frozen=True, slots=True)
class Diagram:
    """A followed trace under one reading.

    Args:
        reading: its name.
        scope: the nodes and resources that are drawn.
        names: the nodes and resources, as they are written.
        roots: the checkpoints that are drawn, as they were added.
        values: the contents, by label.
        start: the cells before the first step that is drawn.
        steps: those that are drawn.
        steps_left_out: how many are not.
        roots_left_out: how many checkpoints are not.
        is_likely: whether more states remain possible than can be drawn, and likely ones are.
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
