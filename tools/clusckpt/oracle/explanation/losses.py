"""Find the writes that a failure, a start or a stop has lost in a run which explains a trace.

The run may place an inferred failure or failover before a write, which is then an offline change.
The log cannot tell that from a write that was not captured, so both count as lost.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, takewhile
from operator import attrgetter
from typing import Final, NamedTuple

from clusckpt.oracle.blame.seen_trees import (
    CheckpointHistory,
    Data,
    SeenTrees,
    Slot,
    Slots,
    data_at,
    node_slots,
)
from clusckpt.oracle.common.calls import call_failed
from clusckpt.oracle.common.steps import Step, precedes, source_of
from clusckpt.oracle.coverage.written_data import written_slot
from clusckpt.oracle.explanation.transitions import PendingWrites
from clusckpt_model.backups import backup_id
from clusckpt_model.initial import initial_state
from clusckpt_model.logs.cluster import STARTING, Write
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import RegistryKey
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import InferenceRecord
from clusckpt_spec.formats.trace import Header, TraceLine

FAILURES: Final[tuple[type[events.AnyEvent], ...]] = (
    events.NodeCrash,
    events.FailClusterResource,
    events.Died,
)


class _Inference(NamedTuple):
    """An inferred failure or failover, between two positions in the run."""

    after: int
    before: int
    record: InferenceRecord


@dataclass(slots=True)
class _Change:
    """A write. It `is_at_risk` once a failure, or the `inference`, may have lost it.

    `pending` is the state that its resource may have had, if that is `STARTING` or `STOPPING`.
    `is_unwatched` is true if the run has such a write where the resource is not online.
    """

    line: TraceLine
    position: int
    old: Data
    new: Data
    pending: str = ""
    is_unwatched: bool = False
    is_at_risk: bool = False
    inference: InferenceRecord | None = None


class Loss(NamedTuple):
    """The numbers of the lines whose writes a root has lost, and of the line that shows it.

    If `is_in_transition`, no failure is needed to explain it, and `writes` has only the first.
    """

    root: str
    writes: list[int]
    shown_by: int
    inference: InferenceRecord | None
    is_in_transition: bool = False


def find_losses(
    header: Header,
    lines: Iterable[TraceLine],
    inferred: Sequence[InferenceRecord],
    pending: PendingWrites | None = None,
) -> Iterator[Loss]:
    """Yield each loss that a read shows.

    Args:
        header: the cluster at the start.
        lines: a run that explains the trace.
        inferred: what that run infers.
        pending: the writes that may overlap a start or a stop.
    """
    pending = pending or {}
    trees = SeenTrees(initial_state(header))
    inferences = _by_resource(lines, inferred)
    roots = {id(own): _Root(own, inferences[own.resource]) for own in trees.histories}
    for position, line in enumerate(lines):
        event = line.event
        before = dict(trees.nodes)
        trees.apply(line)
        if isinstance(event, Write) and not call_failed(line):
            node = fold(event.node)
            slot, data = written_slot(header, event)
            for history, state in _pending_states(trees.covering(slot[0]), line, pending).items():
                roots[id(history)].follow(position)
                change = _Change(line, position, data_at(before[node], slot), data, state)
                roots[id(history)].write(node, slot, change)
        if line.observed or not event.traits.is_write:
            for root in roots.values():
                root.follow_backups(line)
                root.follow(position)
        if seen := line.observed:
            for node in sorted({*map(fold, (*seen.registry, *seen.containers))}):
                slots = node_slots(seen, node)
                for root in roots.values():
                    yield from root.read(node, slots, line)
                    yield from root.read_before_start(node, slots, line, trees.nodes[node])
        trees.accept(line)


def _pending_states(
    covering: Iterable[CheckpointHistory], write: TraceLine, pending: PendingWrites
) -> dict[CheckpointHistory, str]:
    """Return the pending state that each checkpoint's resource may have had at a write.

    They are all empty if one instance was certainly online, because the loss is then a collision.
    """
    states = {own: pending.get((write.number, own.resource), "") for own in covering}
    is_online = any(own.versions[-1].line is write for own in states if not states[own])
    return dict.fromkeys(states, "") if is_online else states


def _by_resource(
    lines: Iterable[TraceLine], inferred: Sequence[InferenceRecord]
) -> dict[Folded, list[_Inference]]:
    """Place the inferences in the run, in the order of the lines that show them."""
    positions = {line.number: n for n, line in enumerate(lines)} if inferred else {}
    found = defaultdict(list)
    for record in sorted(inferred, key=lambda record: positions.get(record.before, -1)):
        after = positions.get(record.after, -1)
        before = positions.get(record.before, -1)
        if record.after != record.before:
            for name in record.resources:
                found[fold(name)].append(_Inference(after, before, record))
    return found


class _Root:
    """The writes to one checkpoint that no read has shown to be safe."""

    def __init__(self, history: CheckpointHistory, inferences: Sequence[_Inference]) -> None:
        self._history = history
        self._inferences = inferences
        self._version = history.versions[-1]
        self._changes: dict[Slot, list[_Change]] = defaultdict(list)
        self._since_start: list[_Change] = []
        # By node, the writes that the next start there may overwrite.
        self._before_start = defaultdict[Folded | None, dict[Slot, list[_Change]]](dict)
        # What offline changes have set, and have deleted, on the node of the last start.
        self._edited: set[Slot] = set()
        self._erased: set[FoldedPath] = set()
        self._left: dict[Folded | None, _Inference] = {}  # by node, the inferred end of a run
        # For each backup, whether the write at each earlier position was at risk.
        self._backups: dict[Folded, dict[int, bool]] = {}

    def follow(self, position: int) -> None:
        """Take the starts, stops and failures since the last call."""
        versions = self._history.versions
        new = [*takewhile(lambda version: version is not self._version, reversed(versions))]
        self._version = versions[-1]
        for kind, line, _ in reversed(new):
            if kind == "start":
                self._since_start = []
                self._edited.clear()
                self._erased.clear()
                self._add_overwritten(self._before_start.pop(self._history.restored_on, {}))
            elif kind in {"other start", "add"}:
                # Each replaces the copy without a failure. `overwrites` reports the first.
                self._changes.clear()
            elif line and kind in {"stop", "failure"}:
                self._note_inferred_end(position, line)
                if kind == "failure":
                    self._put_at_risk(position, line)

    def _note_inferred_end(self, position: int, step: TraceLine) -> None:
        """Remember the node on which a run has ended, if only an inference says that it has.

        In `1 online A`, `2 set N1 5`, `3 poll A Failed`, the search may put the failure before the
        write. `write` then finds N1 in `_left`, and takes the write as at risk, not as offline.
        """
        if isinstance(source_of(step).event, (*FAILURES, events.Stopped)):
            return
        if inference := self._inference(position, position):
            node = getattr(step, "node", None)  # Only the steps of a search have one.
            self._left[node] = inference

    def _put_at_risk(self, position: int, step: TraceLine) -> None:
        """Mark the writes of a run that has ended without a save.

        After `2 set N1 5`, both `3 NodeCrash N1` and `3 poll A Failed` put the write at risk. Only
        the poll makes its loss depend on an inference, because the crash is a logged fact.
        """
        is_logged = isinstance(source_of(step).event, FAILURES)
        for change in self._since_start:
            inference = self._inference(change.position, position)
            # A poll of a new owner may only show the end of a move.
            change.is_at_risk |= bool(is_logged or inference or not change.pending)
            if inference and not is_logged:
                change.inference = inference.record

    def follow_backups(self, line: TraceLine) -> None:
        """Take a backup, or its restore. Only a failure before the backup explains a loss in it."""
        if call_failed(line):
            return
        event = line.event
        if isinstance(event, events.BackupClusterDatabase):
            changes = chain.from_iterable(self._changes.values())
            at_risk = {change.position: change.is_at_risk for change in changes}
            self._backups[backup_id(event.path)] = at_risk
        elif isinstance(event, events.RestoreClusterDatabase):
            at_risk = self._backups.get(backup_id(event.path), {})
            for slot, own in self._changes.items():
                self._changes[slot] = [
                    replace(change, is_at_risk=at_risk[change.position])
                    for change in own
                    if change.position in at_risk
                ]
            self._since_start = []
            self._before_start.clear()
            # The history has gone back to the backup's versions, which `follow` has taken already.
            self._version = self._history.versions[-1]

    def _inference(self, first: int, last: int) -> _Inference | None:
        """Return the first inference that may have happened between two positions."""
        index = bisect_left(self._inferences, first, key=attrgetter("before"))
        return next((x for x in self._inferences[index : index + 1] if x.after < last), None)

    def write(self, node: Folded, slot: Slot, change: _Change) -> None:
        """Record a write, unless the lines themselves show that it is an offline change."""
        left = self._left.get(node)
        last = self._version
        if last.kind == "write" and last.line and last.line.number == change.line.number:
            change.old = data_at(self._history.versions[-2].tree, slot)  # after the restore
            self._since_start.append(change)
        elif not (left and change.position < left.before):
            self._write_unwatched(node, slot, change)
            return
        if left and change.position < left.before:
            change.is_at_risk = True
            change.inference = left.record
        self._add(slot, change)

    def _write_unwatched(self, node: Folded, slot: Slot, change: _Change) -> None:
        """Record a write that the run makes where the resource is not online."""
        if change.pending == STARTING:  # Until that start, a read on another node shows nothing.
            self._before_start[node].setdefault(slot, []).append(change)
        elif change.pending:
            self._add_unwatched(slot, change)
        if node != self._history.restored_on:
            return
        path, name = slot
        self._edited.add(slot)
        if change.new is not None:  # That also creates the keys above it.
            self._edited.update((above, None) for above in _prefixes(path))
        elif name is None:
            self._erased.add(path)

    def _add_overwritten(self, by_slot: dict[Slot, list[_Change]]) -> None:
        writes = [(slot, change) for slot, own in by_slot.items() for change in own]
        for slot, change in sorted(writes, key=lambda write: write[1].position):
            self._add_unwatched(slot, change)

    def _add_unwatched(self, slot: Slot, change: _Change) -> None:
        change.is_unwatched = True
        earlier = self._changes.get(slot)
        change.old = earlier[-1].new if earlier else data_at(self._version.tree, slot)
        self._add(slot, change)

    def _add(self, slot: Slot, change: _Change) -> None:
        self._forget_undone(slot, change)
        earlier = self._changes.get(slot)
        if earlier and earlier[-1].is_unwatched:
            change.old = earlier[-1].new  # which the trees of the run lack
        if change.old != change.new:
            self._changes[slot].append(change)

    def _forget_undone(self, slot: Slot, change: _Change) -> None:
        """Deleting a key undoes the writes below it, and a write below it undoes its deletion."""
        path, name = slot
        if name is None and change.new is None:
            for other in [other for other in self._changes if lies_under(path, other[0])]:
                del self._changes[other]
        elif change.new is not None:
            for above in _prefixes(path):
                changes = self._changes.get((above, None))
                if changes and changes[-1].new is None:
                    changes.clear()

    def read(self, node: Folded, slots: Slots, line: TraceLine) -> Iterator[Loss]:
        """Yield the losses that a read shows, if the resource has last started on its node."""
        if node != self._history.restored_on or not self._changes:
            return
        missing = [path for (path, name), data in slots.items() if name is None and data is None]
        below = (slot for path in missing for slot in self._changes if lies_under(path, slot[0]))
        lost: list[_Change] = []
        in_transition: list[_Change] = []
        for slot, data in (dict.fromkeys(below) | slots).items():
            changes = self._changes.get(slot)
            if changes and changes[-1].new != data and not self._is_edited(slot):
                undone = (n for n in reversed(range(len(changes))) if changes[n].old == data)
                first = next(undone, len(changes))
                gone = changes[first:]
                lost += (change for change in gone if change.is_at_risk)
                others = [change for change in gone if change.pending and not change.is_at_risk]
                # The read may have come first, and of two concurrent writes either may remain.
                others = [
                    change
                    for change in others
                    if first == 0 or _precedes(changes[first - 1].line, change.line)
                ]
                in_transition += (change for change in others if _precedes(change.line, line))
                changes[first:] = [change for change in others if not _precedes(change.line, line)]
        by_cause = defaultdict(list)
        for change in sorted(lost, key=attrgetter("position")):
            by_cause[change.inference].append(change.line.number)
        for inference, writes in by_cause.items():
            yield Loss(self._history.entry.given, writes, line.number, inference)
        if in_transition:
            yield self._loss_in_transition(in_transition, line)

    def _is_edited(self, slot: Slot) -> bool:
        """Return whether a read may only show an offline change, which the next start undoes."""
        return slot in self._edited or not self._erased.isdisjoint(_prefixes(slot[0]))

    def read_before_start(
        self, node: Folded, slots: Slots, line: TraceLine, written: RegistryKey
    ) -> Iterator[Loss]:
        """Yield a loss on a node where only the read itself shows that a restore has happened."""
        waiting = self._before_start.get(node, {})
        lost = []
        for slot in waiting.keys() & slots.keys():
            last = waiting[slot][-1]
            is_gone = last.new == data_at(written, slot) != slots[slot]
            if is_gone and _precedes(last.line, line):
                lost.append(waiting.pop(slot)[-1])
        if lost:
            yield self._loss_in_transition(lost, line)

    def _loss_in_transition(self, lost: list[_Change], read: TraceLine) -> Loss:
        root = self._history.entry.given
        first = min(lost, key=attrgetter("position"))
        return Loss(root, [first.line.number], read.number, None, is_in_transition=True)


def _prefixes(path: FoldedPath) -> Iterator[FoldedPath]:
    return (path[:length] for length in range(len(path) + 1))


def _precedes(first: TraceLine, second: TraceLine) -> bool:
    """Return whether a line of the run is before a later one in every order."""
    return not (isinstance(first, Step) and isinstance(second, Step)) or precedes(first, second)
