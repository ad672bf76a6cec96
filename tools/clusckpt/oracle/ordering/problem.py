"""State the history of one root as a linearizability problem.

There is one tree for each node, and one for each checkpoint and each of its backups. A read or a
write uses the tree of its node, and a transfer copies one tree to another. An access is labelled
with the rank of its step, and a transfer with a negative number.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from math import inf

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.common.steps import Step, precedes
from clusckpt.oracle.ordering.accesses import Access
from clusckpt.oracle.ordering.linearizability import Action, Operation, Result, Time, Values
from clusckpt.oracle.ordering.stays import Interval, Semantics, Stay
from clusckpt.oracle.ordering.timeline import NEVER, CommonTime, Timeline
from clusckpt.oracle.ordering.transfers import Kind, Transfer, Transfers
from clusckpt.oracle.preparation.history import History
from clusckpt_model.names import Folded, overlap


class Problem:
    """The operations on one root, for one order of each resource's stays."""

    def __init__(
        self,
        history: History,
        timeline: Timeline,
        orders: Mapping[Folded, Sequence[Stay]],
        semantics: Semantics,
        doubts: Sequence[Interval],
    ) -> None:
        """List the transfers, and the initial contents of the trees."""
        root = self._root = timeline.root
        self._timeline, self._skew = timeline, history.header.skew or 0
        self._time = CommonTime(timeline, [*orders.values()], self._skew)
        self.doubts, self.transfers = [*doubts, *self._time.doubts], list[Transfer]()
        self.trees = [*map(root.initial, root.trees)]
        self._numbers: dict[object, int] = {}
        for own in root.checkpoints:
            related = (c for c in root.checkpoints if c is not own and overlap(c.path, own.path))
            others = [stay for other in related for stay in orders[other.resource]]
            found = Transfers(timeline, own, semantics, others)
            found.read(orders[own.resource], history.other_steps)
            self.transfers += found.transfers
            self.doubts += found.doubts
        for number, transfer in enumerate(self.transfers):
            transfer.number = number
        self._windows = self._ordered_windows()
        self._restores: dict[Folded, list[Transfer]] = defaultdict(list)
        for transfer in sorted(self.transfers, key=lambda transfer: transfer.end):
            if transfer.kind is Kind.RESTORE:
                self._restores[transfer.node].append(transfer)
        for earlier, restore in pairwise(self.transfers):
            is_next = earlier.checkpoint is restore.checkpoint and restore.kind is Kind.RESTORE
            if is_next and earlier.kind in {Kind.SAVE, Kind.CAPTURE} and not earlier.reader:
                self._look_ahead(earlier, restore)

    def _ordered_windows(self) -> list[tuple[Time, Time]]:
        """Put the transfers on the common axis. Each begins and ends after the one before it."""
        transfers, count = self.transfers, len(self.transfers)
        begins = [self._time.of(t.node, t.begin)[:2] for t in transfers]
        ends = [self._time.of(t.node, t.end)[:2] for t in transfers]
        linked = [
            n for n in range(1, count) if transfers[n - 1].checkpoint is transfers[n].checkpoint
        ]
        for number in linked:
            begins[number] = max(begins[number], begins[number - 1])
        for number in reversed(linked):
            ends[number - 1] = min(ends[number - 1], ends[number])
        for transfer, begin, end in zip(transfers, begins, ends, strict=True):
            if begin > end:  # The stays contradict the times, which is for the model to judge.
                self.doubts.append((min(transfer.begin[0], end[0]), transfer.end[0]))
        return [(begins[n], (*ends[n], n - count)) for n in range(count)]

    def _look_ahead(self, capture: Transfer, restore: Transfer) -> None:
        """Let a capture need the values that are read after the next restore.

        It is then placed like a read, instead of being tried at each position.
        """
        node, restores = restore.node, self._restores[restore.node]
        first = bisect_left(restores, restore.begin, key=lambda other: other.end)
        nearby = restores[first : first + 2 * len(self._root.checkpoints) + 1]
        limit = NEVER if nearby[-1] is restores[-1] else nearby[-1].begin
        reads = (
            access
            for access in self._timeline.overlapping(node, restore.end, limit)
            if access.writes is None and access.step.observed and self._follows(access, restore)
        )
        if not (read := next(reads, None)) or self._has_doubt(capture.end[0], read.step.end):
            return
        end = self._timeline.between(None, read.step, node)[1]
        seen, own = self._root.with_implied(read.action.needs), restore.checkpoint.path
        slots = {slot for slot in seen if end < limit and slot in self._root.slots_below(own)}
        for access in self._timeline.overlapping(node, restore.begin, end):
            slots -= {s for s, value in access.action.effects.items() if seen.get(s) == value}
        for other in nearby:
            if other is not restore and other.begin <= end:
                slots.difference_update(self._root.slots_touching(other.checkpoint.path))
        capture.needs, capture.reader = {s: seen[s] for s in seen if s in slots}, read.step

    def _follows(self, access: Access, restore: Transfer) -> bool:
        step, last = access.step, restore.before
        if last and step.thread == last.thread:
            return step.rank >= last.rank
        return restore.end < self._timeline.between(step, None, access.node)[0]

    def _tree(self, transfer: Transfer, backup: str | None = None) -> int:
        """Return the number of a stored copy's tree, or of one of its backups."""
        checkpoint = transfer.checkpoint
        if (checkpoint, backup) not in self._numbers:
            self._numbers[checkpoint, backup] = len(self.trees)
            owner = self._root.state.owner_of(checkpoint.resource)
            self.trees.append(self.trees[self._root.trees[owner]])
        return self._numbers[checkpoint, backup]

    def _action(self, transfer: Transfer, needs: Values) -> Action:
        root, stored, path = self._root, self._tree(transfer), transfer.checkpoint.path
        match transfer.kind:
            case Kind.RESTORE:
                region = None if path == root.root else frozenset(root.slots_below(path))
                parents = dict.fromkeys(root.slots_touching(path) - region, 1) if region else {}
                is_urgent = not (transfer.after and transfer.after.node)
                node = root.trees[transfer.node]
                return Action(stored, node, needs, parents, is_urgent=is_urgent, region=region)
            case Kind.CAPTURE | Kind.SAVE:
                return Action(root.trees[transfer.node], stored, needs, {})
            case Kind.LOAD_BACKUP:
                return Action(self._tree(transfer, transfer.backup), stored, needs, {})
            case _:  # A read is a copy to a tree that nothing uses.
                return Action(stored, self._tree(transfer, transfer.backup), needs, {})

    def operations(
        self, trusted: Collection[int] = (), last: Step | None = None
    ) -> Iterator[Operation]:
        """Yield the operations. A step in `trusted` writes the values that it has seen.

        With `last`, only the results of the steps that precede it are checked.
        """

        def is_checked(step: Step) -> bool:
            return step.rank not in trusted and (last is None or step.end < last.end)

        ending: dict[tuple[int, Folded], list[int]] = defaultdict(list)
        for number, transfer in enumerate(self.transfers):
            is_trusted = transfer.reader and not is_checked(transfer.reader)
            action = self._action(transfer, {} if is_trusted else transfer.needs)
            if number and self.transfers[number - 1].checkpoint is transfer.checkpoint:
                action = replace(action, after=(~(number - 1),))
            if transfer.kind is Kind.RESTORE and transfer.before:
                ending[transfer.before.thread, transfer.node].append(number)
            yield Operation(*self._windows[number], action, ~number)
        yield from self._accesses(ending, is_checked, last)

    def _accesses(
        self,
        ending: Mapping[tuple[int, Folded], Sequence[int]],
        is_checked: Callable[[Step], bool],
        last: Step | None,
    ) -> Iterator[Operation]:
        """`ending` has the restores that a thread completes on a node. Its reads follow them."""
        time = self._time.of
        for node, accesses in self._timeline.of_node.items():
            spend(len(accesses))
            for access, begin, end in accesses:
                step, action, first = access.step, access.action, time(node, begin)
                if last and precedes(last, step):
                    continue
                if not is_checked(step) and action.needs:
                    seen = self._root.with_implied(action.needs)
                    action = replace(action, needs={}, effects={**seen, **action.effects})
                for number in ending.get((step.thread, node), ()):
                    window = self._windows[number]
                    if first < window[1] and self._follows(access, self.transfers[number]):
                        action = replace(action, after=(*action.after, ~number))
                        first = max(first, window[0])
                if action.needs or action.effects:
                    yield Operation(first, time(node, end), action, step.rank)

    def pending_steps(self) -> Iterator[int]:
        """Yield the accesses that a second restore could undo, because no log rules one out."""
        for node, restores in self._restores.items():
            for restore in restores:
                if not (restore.after and restore.after.node):
                    early = [*self._timeline.overlapping(node, restore.begin, restore.end)]
                    first = min((a.step.begin for a in early if a.writes is not None), default=inf)
                    later = (a for a in early if not self._follows(a, restore))
                    yield from (a.step.rank for a in later if a.step.late >= first)

    def has_accesses(self, operation: Operation, step: Step) -> bool:
        """Return whether something has to be ordered between a failed operation and its step."""
        if operation.label >= 0:
            return False
        begin = self.transfers[~operation.label].end
        return any(
            access.step is not step
            for node in self._root.trees
            for access in self._timeline.overlapping(node, begin, (step.late, inf))
        )

    def step_of(self, operation: Operation) -> Step | None:
        """Return the step that shows the values which an operation needs."""
        label = operation.label
        return self.transfers[~label].reader if label < 0 else self._root.steps[label]

    def _has_doubt(self, first: float, last: float) -> bool:
        skew = self._skew
        return any(begin - skew <= last and first <= end + skew for begin, end in self.doubts)

    def is_refuted(self, operations: Sequence[Operation], result: Result) -> bool:
        """Return whether a failure of the search depends on no doubtful interval."""
        stuck, since = result.stuck, result.since
        if not (stuck and since and (step := self.step_of(stuck))):
            return False
        times = [
            self.transfers[~label].end[0] if label < 0 else self._root.steps[label].end
            for _, end, _, label in operations
            if since.end <= end <= stuck.end
        ]
        first = -inf if result.needs_start else min(times)
        return not self._has_doubt(first, max(step.end, *(t for t in times if t < inf), -inf))
