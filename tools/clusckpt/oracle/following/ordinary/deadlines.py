"""Apply the capture delay to each stored copy by itself, however busy its root is.

A copy is *current* while some possible state would have it after all mandatory captures. The line
that ends this *outdates* it. Once that line is older than the delay, the states that still have the
copy, or a snapshot of it, are dropped. The others stay, so a young change may be uncaptured.
"""

from bisect import bisect_left
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator
from copy import copy as shallow_copy
from functools import lru_cache
from itertools import product as combinations
from math import inf
from typing import NamedTuple

from clusckpt.oracle.common.budget import spend
from clusckpt.oracle.following.factored.bursts import Burst
from clusckpt.oracle.following.factored.cell import CellStates, Rows
from clusckpt.oracle.following.factored.component import Component, Product
from clusckpt.oracle.following.factored.layout import Cell, CheckpointID, checkpoint_id
from clusckpt.oracle.following.factored.shapes import Shape, number_in
from clusckpt.oracle.following.factored.transitions import Row
from clusckpt.oracle.following.factored.versions import Version
from clusckpt.oracle.preparation.capture_delay import IMPLIED_DELAY
from clusckpt_model.names import FoldedPath
from clusckpt_model.registry import RegistryKey, walk
from clusckpt_model.state import ClusterState, Copy
from clusckpt_spec.formats.events import CaptureCheckpoint
from clusckpt_spec.formats.trace import TraceLine


class _Stored(NamedTuple):
    """A copy or a snapshot. It has several trees if a cell stores nested roots separately."""

    checkpoint: CheckpointID
    paths: tuple[FoldedPath, ...]
    trees: tuple[object, ...]

    def with_tree(self, path: FoldedPath, tree: RegistryKey) -> "_Stored":
        if self.paths == (path,):
            return _Stored(self.checkpoint, self.paths, (tree,))
        pairs = zip(self.paths, self.trees, strict=True)
        trees = tuple(tree if key == path else old for key, old in pairs)
        return _Stored(self.checkpoint, self.paths, trees)


class Deadlines:
    """Tracks how long each possible stored copy has been out of date, to drop the overdue ones.

    For example, the capture delay is 60 seconds, and the copy has Port = 1. A write of Port = 2 at
    time 10 outdates that copy, and a write of Port = 3 at time 50 outdates the copy with 2. At time
    80 the copy with 1 is overdue, but the copy may still have 2 or 3.
    """

    def __init__(self, seconds: float) -> None:
        """Set the longest capture delay."""
        self._seconds = seconds
        self._times: deque[tuple[int, float]] = deque()
        self._index, self._last_old = 0, -1
        self._current: dict[CheckpointID, set[_Stored]] = defaultdict(set)
        self._outdated: dict[CheckpointID, dict[_Stored, int]] = defaultdict(dict)
        self._examined: dict[Cell, list[CellStates]] = {}

    def begin_line(self, line: TraceLine) -> None:
        """Advance the time. A line without one is as old as the next line that has one."""
        self._index += 1
        if line.at is not None:
            # No line is younger than a later one, even if a clock stepped back.
            latest = line.at if line.done is None else line.done
            while self._times and self._times[-1][1] > latest:
                self._times.pop()
            self._times.append((self._index, latest))
            while self._times[0][1] + self._seconds < line.at:
                self._last_old = self._times.popleft()[0]

    def fork(self) -> "Deadlines":
        """Return a copy that can follow other lines."""
        other = shallow_copy(self)
        outdated = defaultdict(dict, {key: {**copies} for key, copies in self._outdated.items()})
        vars(other).update(
            _times=self._times.copy(),
            _examined=self._examined.copy(),
            _current=self._current.copy(),
            _outdated=outdated,
        )
        return other

    def outdating_times(self) -> dict[object, float]:
        """Return the time at which each copy was outdated.

        It is infinite for a current copy, and minus infinity for an overdue one.
        """
        times = list(self._times)
        found: dict[object, float] = {}
        for checkpoint, current in self._current.items():
            for stored, index in self._outdated[checkpoint].items():
                place = bisect_left(times, (index,))
                found[stored] = times[place][1] if place < len(times) else inf
                found[stored] = -inf if index <= self._last_old else found[stored]
            found |= dict.fromkeys(current, inf)
        return found

    def record_deferred(self, burst: Burst) -> None:
        """Note a write that no state has yet. If it needs no capture, `examine` finds that out."""
        self._examined.pop(burst.cell, None)
        control, top, tree = burst.control, burst.top, burst.trees[-1]
        for checkpoint in burst.cell.checkpoints:
            name, before = checkpoint[0], self._current[checkpoint]
            if name not in control.resources or control.owner_of(name) != top.owner:
                continue
            after = self._current[checkpoint] = {copy.with_tree(top.path, tree) for copy in before}
            self._outdated[checkpoint].update(dict.fromkeys(before - after, self._index))

    def is_due(self, component: Component) -> bool:
        """Return whether a component may have a copy that is overdue."""
        first = component.products[0]
        checkpoints = [checkpoint for cell in first.cells for checkpoint in cell.checkpoints]
        checkpoints += (copy.checkpoint for copy in _in_control(first.control.state))
        return any(map(self._has_overdue, checkpoints))

    def _has_overdue(self, checkpoint: CheckpointID) -> bool:
        return any(index <= self._last_old for index in self._outdated[checkpoint].values())

    def _is_overdue(self, copy: _Stored) -> bool:
        return self._outdated[copy.checkpoint].get(copy, self._index + 1) <= self._last_old

    def examine(self, component: Component, deferring: Iterable[Cell] = ()) -> Component:
        """Find the outdated copies, except in cells that defer writes. Return the component."""
        products = [*map(component.with_closed_cells, component.products)]
        for cell in products[0].cells.keys() - deferring:
            states = [product.cells[cell] for product in products]
            if states == self._examined.get(cell):
                continue
            self._examined[cell] = states
            stored = current = _in_cells(states)
            # The rows include those after each capture, so with one copy there is nothing to do.
            if states[0].is_planned or len(stored) > len({copy.checkpoint for copy in stored}):
                current = _in_cells(
                    after for product in products for after in _captured(component, product, cell)
                )
            self._update(cell.checkpoints, stored, current)
        controls = [product.control.state for product in products]
        if stored := {copy for state in controls for copy in _in_control(state)}:
            current = {
                copy
                for state in controls
                for outcome in component.model.control_outcomes(state, IMPLIED_DELAY)
                for copy in _in_control(outcome.state)
            }
            self._update({copy.checkpoint for copy in stored}, stored, current)
        return component

    def _update(
        self, checkpoints: Iterable[CheckpointID], stored: set[_Stored], current: set[_Stored]
    ) -> None:
        for checkpoint in checkpoints:
            known = self._outdated[checkpoint]
            self._current[checkpoint] = {copy for copy in current if copy.checkpoint == checkpoint}
            self._outdated[checkpoint] = {
                copy: known.get(copy, self._index)
                for copy in stored - current
                if copy.checkpoint == checkpoint
            }

    def without_overdue(self, component: Component) -> Component:
        """Drop the states with an overdue copy. The component must have no deferred writes."""
        self.examine(component)
        products = []
        for product in map(component.with_closed_cells, component.products):
            if any(map(self._is_overdue, _in_control(product.control.state))):
                continue
            timely = {
                # A sample may lack the rows in which the capture is done.
                cell: self._timely(states) or self._caught_up(component, product, cell)
                for cell, states in product.cells.items()
                if any(map(self._has_overdue, cell.checkpoints))
            }
            products.append(product.updated(timely))
        return self.examine(
            component.with_products(products) if products else component.step(IMPLIED_DELAY, 0)
        )

    def _caught_up(self, component: Component, product: Product, cell: Cell) -> CellStates:
        """Capture what is overdue. A plan may rely on the other copies staying as they are."""
        states, context = product.cells[cell], component.context(product, cell)
        for checkpoint in (
            filter(self._has_overdue, sorted(cell.checkpoints)) if states.is_planned else ()
        ):
            states = next(
                iter(states.step(context, CaptureCheckpoint(*checkpoint)).values()), states
            )
        return self._timely(states) or _captured(component, product, cell)[0]

    def _timely(self, states: CellStates) -> CellStates | None:
        spend(5 * len(states.rows))
        rows: Rows = {}
        for start, history in states.rows.items():
            if row := self._timely_row(states, start):
                rows.setdefault(row, history)
        return states.with_rows(rows) if rows else None

    def _timely_row(self, states: CellStates, row: Row) -> Row | None:
        """Limit the variables in a row's copies to their timely versions, if there are any."""
        for copy in _in_row(row):
            timely = [not self._is_overdue(version) for version in _versions(copy)]
            if not any(timely):
                return None
            # A copy shows one moment, at which at most one of its trees was being written.
            variable = next((tree for tree in copy.trees if isinstance(tree, Version)), None)
            if variable and not all(timely):
                options = zip(variable.options(), timely, strict=True)
                narrowed = variable.narrowed(tuple(index for (index, _), keep in options if keep))
                return self._timely_row(states, states.model.substituted(row, narrowed))
        return row


def _captured(component: Component, product: Product, cell: Cell) -> list[CellStates]:
    return [*product.cells[cell].step(component.context(product, cell), IMPLIED_DELAY).values()]


def _copies(state: ClusterState) -> Iterator[tuple[CheckpointID, FoldedPath, Copy | None]]:
    """Yield the stored copies and the snapshots, each with its checkpoint and root."""
    for name, resource in state.resources.items():
        for key, entry in resource.checkpoints.items():
            checkpoint = checkpoint_id(name, key.folded)
            yield checkpoint, entry.folded_root, state.copies.get((name, key))
            if key in resource.snapshots:
                yield checkpoint, entry.folded_root, resource.snapshots[key]


@lru_cache(maxsize=256)
def _in_control(state: ClusterState) -> list[_Stored]:
    """Return the copies of coupled cells, which a control state stores whole."""
    return [_Stored(checkpoint, (root,), (copy,)) for checkpoint, root, copy in _copies(state)]


def _in_cells(cells: Iterable[CellStates]) -> set[_Stored]:
    """Return every copy and snapshot in the rows of some cells, with each version of a variable."""
    rows = {row for states in cells for row in states.rows}
    spend(5 + 3 * len(rows))
    copies = {copy for row in rows for copy in _in_row(row)}
    return {version for copy in copies for version in _versions(copy)}


def _versions(copy: _Stored) -> Iterator[_Stored]:
    """Yield a copy for each tree that its variable can be, oldest first."""
    choices = (
        [option for _, option in tree.options()] if isinstance(tree, Version) else [tree]
        for tree in copy.trees
    )
    return (_Stored(copy.checkpoint, copy.paths, trees) for trees in combinations(*choices))


def _in_row(row: Row) -> list[_Stored]:
    """Return the copies and snapshots of one row. Their trees may be variables."""
    shape, trees = row
    return [
        _Stored(checkpoint, paths, tuple(trees[n] if isinstance(n, int) else n for n in numbers))
        for checkpoint, paths, numbers in _in_shape(shape)
    ]


@lru_cache(maxsize=4096)
def _in_shape(shape: Shape) -> list[_Stored]:
    """Return the copies of a shape, with numbers in place of trees."""
    if shape.naming and isinstance(shape.source, Shape):
        (only,), paths = shape.cell.checkpoints, (shape.naming.checkpoint.folded_root,)
        return [_Stored(only, paths, copy.trees) for copy in _in_shape(shape.source)]
    found = []
    for checkpoint, root, copy in _copies(shape.state):
        parts: dict[FoldedPath, object] = {root: copy}
        if isinstance(copy, RegistryKey):
            parts = {path: number_in(key) for path, key in walk(copy, root)}
        found.append(_Stored(checkpoint, tuple(parts), tuple(parts.values())))
    return found
