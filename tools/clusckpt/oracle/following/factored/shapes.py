"""Shapes: the data of a cell with numbers in place of registry trees.

Running the model on every row would be slow, and a cache of rows would seldom hit, because each
write makes a new tree. But the rules only copy and compare whole trees. So the trees of a row are
numbered in order of appearance, with one number for equal trees, and a transition that was computed
for the resulting *shape* is valid for all contents.

For example, write a row as (tree on N1, tree on N2, stored copy). The rows (X, Y, Y) and (Z, X, X)
both have the shape (0, 1, 1), with the trees (X, Y) and (Z, X). A capture on N1 turns that shape
into (0, 1, 0), and the model computes this once for both.

A key above a nested root keeps its structure; only its values are numbered.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from typing import Final

from msgspec import Struct
from rpds import HashTrieMap

from clusckpt.oracle.following.explicit.observation import copy_of
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.symmetry import Naming, placeholders, renamed_data
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, value_of, walk
from clusckpt_model.state import Backup, CheckpointName, ClusterState, Copy, Node

_NUMBER: Final = fold("")


@lru_cache(maxsize=1024)
def as_tree(number: int) -> RegistryKey:
    """Encode a number as a key, so that the reference model can run on a shape.

    >>> number_in(as_tree(7)), number_in(EMPTY_KEY)
    (7, None)
    """
    return EMPTY_KEY.with_value(value_of(_NUMBER, number))


def number_in(key: RegistryKey) -> int | None:
    """Decode the number of a key in a shape. An empty key above a root has none."""
    value = key.values.get(_NUMBER)
    return None if value is None else int.from_bytes(value.content, "little")


class Place(Struct, frozen=True, cache_hash=True):
    """A key in the registry of node `owner`, or in the copy that resource `owner` has of `root`."""

    owner: Folded
    root: str | None
    path: FoldedPath


@dataclass(eq=False)
class Shape:
    """A numbered state of a cell. Shapes are interned, so they compare by identity.

    With a `naming`, `source` is the shape with placeholders in place of those names.
    """

    cell: Cell
    source: ClusterState | Shape
    naming: Naming | None = None

    @cached_property
    def state(self) -> ClusterState:
        """The cell's data with numbers for trees. It is built on demand, which is seldom."""
        if isinstance(self.source, ClusterState):
            return self.source
        data = self.source.state
        naming = self.naming
        return renamed_data(data, placeholders(naming), naming) if naming else data

    @cached_property
    def is_blocked(self) -> bool:
        """Whether a key is open or denied on some node."""
        nodes = () if self.naming else self.state.nodes.values()
        return any(node.opened or node.denied for node in nodes)

    @cached_property
    def snapshots(self) -> list[int]:
        """The numbers of the trees that a capture has read but not yet stored."""
        if isinstance(self.source, Shape):
            return self.source.snapshots
        copies = (*owner.snapshots.values() for owner in self.source.resources.values())
        keys = (key for copy in copies if isinstance(copy, RegistryKey) for _, key in walk(copy))
        return [number for key in keys if (number := number_in(key)) is not None]

    def locate(self, place: Place) -> tuple[int | None, int] | None:
        """Find the numbered tree that contains a key.

        Return its number and the length of the path to its top. The number is None for a key
        without values above a root. The result is None if the place is in a stored copy that does
        not exist.
        """
        if self.naming and isinstance(self.source, Shape) and place.root is None:
            root = self.naming.checkpoint.folded_root
            if lies_under(root, place.path):
                anonymous = placeholders(self.naming).checkpoint.folded_root
                return self.source.locate(Place(place.owner, None, anonymous))
        tree = (
            self.state.nodes[place.owner].registry
            if place.root is None
            else copy_of(self.state, place.owner, place.root)
        )
        if not isinstance(tree, RegistryKey):
            return None
        depth = 0
        while depth < len(place.path) and (entry := tree.subkeys.get(place.path[depth])):
            tree = entry[1]
            depth = depth + 1
        return number_in(tree), depth

    def filled(self, trees: Sequence[RegistryKey]) -> ClusterState:
        """Return the state with these trees in place of the numbers."""
        return _TreeMapper(self.cell, lambda key: trees[number_in(key) or 0]).state(self.state)


def numbered(state: ClusterState, cell: Cell) -> tuple[ClusterState, tuple[RegistryKey, ...]]:
    """Number the trees of a state in order of appearance; return the result and the trees."""
    nodes = {}
    trees = tuple[RegistryKey, ...]()
    for name, node in sorted(state.nodes.items()):
        nodes[name], trees = _numbered_node(node, cell, trees)
    mapper, numbers = _numbering(cell, trees)
    return mapper.with_nodes(state, nodes), tuple(numbers)


@lru_cache(maxsize=4096)
def _numbered_node(
    node: Node, cell: Cell, known: tuple[RegistryKey, ...]
) -> tuple[Node, tuple[RegistryKey, ...]]:
    """Replace the trees of one node by numbers, continuing from those already assigned."""
    mapper, numbers = _numbering(cell, known)
    return mapper.node(node), tuple(numbers)


def _numbering(
    cell: Cell, known: Sequence[RegistryKey]
) -> tuple[_TreeMapper, dict[RegistryKey, int]]:
    numbers = {tree: number for number, tree in enumerate(known)}
    return _TreeMapper(cell, lambda tree: as_tree(numbers.setdefault(tree, len(numbers)))), numbers


@lru_cache(maxsize=4096)
def parents(cell: Cell) -> frozenset[FoldedPath]:
    """Return the keys above the roots of a cell."""
    return frozenset({(), *(root[:length] for root in cell.roots for length in range(len(root)))})


class _TreeMapper:
    """Applies a function to every tree of a cell's state, in a fixed order."""

    def __init__(self, cell: Cell, change: Callable[[RegistryKey], RegistryKey]) -> None:
        self._parents = parents(cell)
        self._change = change

    def state(self, state: ClusterState) -> ClusterState:
        nodes = {name: self.node(node) for name, node in sorted(state.nodes.items())}
        return self.with_nodes(state, nodes)

    def node(self, node: Node) -> Node:
        return replace(node, registry=self._tree(node.registry, ()))

    def with_nodes(self, state: ClusterState, nodes: dict[Folded, Node]) -> ClusterState:
        current = self._database(state)
        backups = {path: self._database(backup) for path, backup in sorted(state.backups.items())}
        return ClusterState(
            HashTrieMap(nodes),
            state.groups,
            current.resources,
            current.copies,
            HashTrieMap(backups),
        )

    def _database(self, source: ClusterState | Backup) -> Backup:
        def mapped(resource: Folded, name: CheckpointName, copy: Copy) -> Copy:
            if not isinstance(copy, RegistryKey):
                return copy
            owner = source.resources.get(resource)
            entry = owner.checkpoints.get(name) if owner else None
            # The copy of a removed checkpoint (A33) has no root any more.
            return self._tree(copy, entry.folded_root) if entry else self._change(copy)

        copies = {key: mapped(*key, copy) for key, copy in sorted(source.copies.items())}
        resources = source.resources
        for name, resource in sorted(source.resources.items()):
            if in_flight := sorted(resource.snapshots.items()):
                snapshots = {root: mapped(name, root, tree) for root, tree in in_flight}
                resources = resources.insert(
                    name, replace(resource, snapshots=HashTrieMap(snapshots))
                )
        return Backup(resources, HashTrieMap(copies))

    def _tree(self, key: RegistryKey, path: FoldedPath) -> RegistryKey:
        if path not in self._parents:
            return self._change(key)
        values = key.values and self._change(RegistryKey(key.values)).values
        subkeys = key.subkeys
        for folded, (name, below) in sorted(subkeys.items()):
            if (changed := self._tree(below, (*path, folded))) is not below:
                subkeys = subkeys.insert(folded, (name, changed))
        # An unchanged key keeps its identity and its hash.
        is_same = subkeys is key.subkeys and values is key.values
        return key if is_same else RegistryKey(values, subkeys)
