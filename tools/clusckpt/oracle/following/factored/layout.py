"""Which cell each key belongs to, and which component each cell, group and resource is in.

The layout splits a cluster into parts that cannot affect each other. Checkpoints are in one cell if
one root is at or below the other, because a restore of either changes the data of both. Groups are
in one component if they share a cell. For example:

| Resource | Group | Root | Cell | Component |
|---|---|---|---|---|
| R1 | G1 | A | first | 1 |
| R2 | G2 | a subkey of A | first | 1 |
| R2 | G2 | B | second | 1 |
| R3 | G3 | C | third | 2 |

Every other key is in the cell `UNCOVERED`, in component 0. Later lines can add and merge cells, and
merge components, but a component is never split again.
"""

from collections.abc import Collection
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any, Final

from msgspec import Struct

from clusckpt_model.components import connected_components
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps.elementary import sorted_checkpoints

CheckpointID = tuple[Folded, Folded]
"""A resource and one of its checkpoints; equal for all spellings of the checkpoint's name."""


def checkpoint_id(resource: str, name: str) -> CheckpointID:
    """Identify a checkpoint. `container_id` just folds a name that is not a container's."""
    return fold(resource), _normalized(name)


_normalized = lru_cache(maxsize=1 << 14)(container_id)


class Cell(Struct, frozen=True, cache_hash=True):
    """Checkpoints that share data. A removed checkpoint stays, because a backup may restore it."""

    roots: frozenset[FoldedPath] = frozenset()
    containers: frozenset[Folded] = frozenset()
    checkpoints: frozenset[CheckpointID] = frozenset()
    resources: frozenset[Folded] = frozenset()


UNCOVERED: Final = Cell()
"""The cell of all keys and containers that no checkpoint covers."""


def single_cell(resource: Folded, name: str, root: FoldedPath) -> Cell:
    """Return the cell of one checkpoint. A crypto checkpoint has an empty `root`."""
    return Cell(
        frozenset({root} if root else ()),
        frozenset(() if root else {container_id(name)}),
        frozenset({checkpoint_id(resource, name)}),
        frozenset({resource}),
    )


def union_of(cells: Collection[Cell]) -> Cell:
    """Merge cells."""
    return Cell(
        frozenset().union(*(cell.roots for cell in cells)),
        frozenset().union(*(cell.containers for cell in cells)),
        frozenset().union(*(cell.checkpoints for cell in cells)),
        frozenset().union(*(cell.resources for cell in cells)),
    )


@dataclass
class LayoutTooFine(Exception):
    """A line needs a coarser layout. The follower makes the change and retries the line.

    All components that the fields refer to are merged.
    """

    components: Collection[int] = ()
    couple: Collection[Cell] = ()
    new_cell: Cell | None = None
    new_resource: Folded | None = None


@dataclass
class Layout:
    """Indexes from names to cells, and from cells and names to component numbers."""

    groups: dict[Folded, int] = field(default_factory=dict)
    resources: dict[Folded, int] = field(default_factory=dict)
    cells: dict[Cell, int] = field(default_factory=lambda: {UNCOVERED: 0})
    coupled: set[Cell] = field(default_factory=set)
    by_root: dict[FoldedPath, Cell] = field(default_factory=dict)
    by_container: dict[Folded, Cell] = field(default_factory=dict)
    by_checkpoint: dict[CheckpointID, Cell] = field(default_factory=dict)
    roots_below: dict[FoldedPath, list[FoldedPath]] = field(default_factory=dict)
    checkpoints_of: dict[Folded, list[CheckpointID]] = field(default_factory=dict)

    def cell_of_key(self, path: FoldedPath) -> Cell:
        """Return the cell that stores a key's values."""
        for length in range(len(path), 0, -1):
            if cell := self.by_root.get(path[:length]):
                return cell
        return UNCOVERED

    def cells_below(self, path: FoldedPath) -> list[Cell]:
        """Return the cells with a root strictly below a key."""
        return list(dict.fromkeys(self.by_root[root] for root in self.roots_below.get(path, ())))

    def cells_of(self, resource: Folded) -> list[Cell]:
        """Return the cells of a resource's checkpoints."""
        checkpoints = self.checkpoints_of.get(resource, ())
        return list(dict.fromkeys(self.by_checkpoint[checkpoint] for checkpoint in checkpoints))

    def component_of(self, resource: str) -> int:
        """Return a resource's component. Any component can report that a resource is unknown."""
        return self.resources.get(fold(resource), 0)

    def overlapping(self, cell: Cell) -> list[Cell]:
        """Return the cells that share data or a checkpoint name with a new one."""
        cells = [self.by_checkpoint.get(name, UNCOVERED) for name in cell.checkpoints]
        cells += [self.by_container.get(name, UNCOVERED) for name in cell.containers]
        for root in sorted(cell.roots):
            cells += self.cell_of_key(root), *self.cells_below(root)
        return [other for other in dict.fromkeys(cells) if other != UNCOVERED]

    def add(self, cell: Cell, component: int) -> Cell:
        """Add a cell, merged with those that it overlaps, and return the result."""
        replaced = self.overlapping(cell)
        for root in sorted(cell.roots):
            for length in range(0 if root in self.by_root else len(root)):
                self.roots_below.setdefault(root[:length], []).append(root)
        for checkpoint in cell.checkpoints.difference(self.by_checkpoint):
            self.checkpoints_of.setdefault(checkpoint[0], []).append(checkpoint)
        for old in replaced:
            del self.cells[old]
            self.coupled.discard(old)
        merged = union_of([cell, *replaced])
        self.cells[merged] = component
        self.by_root |= dict.fromkeys(merged.roots, merged)
        self.by_container |= dict.fromkeys(merged.containers, merged)
        self.by_checkpoint |= dict.fromkeys(merged.checkpoints, merged)
        return merged

    def merge(self, components: Collection[int]) -> None:
        """Give several components the lowest of their numbers."""
        indexes: tuple[dict[Any, int], ...] = self.groups, self.resources, self.cells
        for index in indexes:
            moved = [name for name, number in index.items() if number in components]
            index.update(dict.fromkeys(moved, min(components)))


def initial_layout(state: ClusterState) -> Layout:
    """Return the finest layout of a cluster. Component 0 has `UNCOVERED` and no group.

    >>> from clusckpt.examples import two_nodes
    >>> initial_layout(two_nodes()).resources
    {'A': 1, 'B': 2}
    """
    layout = Layout()
    group_of = {name: resource.group for name, resource in sorted(state.resources.items())}
    for name in group_of:
        for entry in sorted_checkpoints(state.resources[name]):
            layout.add(single_cell(name, entry.given, entry.folded_root), 0)
    first = {cell: group_of[min(cell.resources)] for cell in layout.cells if cell.resources}
    ties = [(group, group) for group in state.groups]
    ties += [(group, group_of[name]) for cell, group in first.items() for name in cell.resources]
    for number, groups in enumerate(sorted(map(sorted, connected_components(ties))), 1):
        layout.groups |= dict.fromkeys(groups, number)
    layout.resources = {name: layout.groups[group] for name, group in group_of.items()}
    layout.cells |= {cell: layout.groups[group] for cell, group in first.items()}
    return layout


def couples_roots(rules: Rulebook, checkpoints: int) -> bool:
    """Whether a reading ties the checkpoints of a resource to each other, or to their contents."""
    return rules.leaves_keys_out or (checkpoints > 1 and rules.reading.restores_all_or_nothing)
