"""Look up keys in the registry exports of one node."""

from collections.abc import Iterable

from clusckpt.design.coverage.checkpoints import KeyIndex
from clusckpt.importers.facts import NodeRegistry
from clusckpt_model.names import Path
from clusckpt_model.registry import RegistryKey, canonical, find


class NodeContents:
    """The exports of one node. A key outside all of them is unknown, not absent."""

    def __init__(self, registries: Iterable[NodeRegistry] = ()) -> None:
        """Index the exports."""
        self.exports = KeyIndex[tuple[Path, RegistryKey | None]]()
        self.unreadable = KeyIndex[Path]()
        self.error = ""
        for registry in registries:
            self.error = self.error or registry.error
            for path, tree in registry.keys:
                self.exports.add(canonical(path), (canonical(path), tree))
            for path in map(canonical, registry.unreadable):
                self.unreadable.add(path, path)

    def tree(self, path: Path) -> RegistryKey | None:
        """Return the contents of a key for which `missing` is empty; None if it does not exist."""
        return self._trees(path)[0]

    def has(self, path: Path) -> bool:
        """Return whether some export shows that a key exists."""
        below = (tree for _, tree in self.exports.below(path))
        return any(tree is not None for tree in (*self._trees(path), *below))

    def missing(self, path: Path) -> str:
        """Return why the contents of a key are unknown, or an empty string."""
        trees = self._trees(path)
        if not trees:
            return "no export contains it"
        if self.unreadable.covering(path):
            return "it could not be read completely"
        below = (
            (tree, trees[0] and find(trees[0], key[len(path) :]))
            for key, tree in self.exports.below(path)
        )
        if any(tree != trees[0] for tree in trees) or any(a != b for a, b in below):
            return "two exports of this node disagree"
        return ""

    def _trees(self, path: Path) -> list[RegistryKey | None]:
        covering = self.exports.covering(path)
        return [tree and find(tree, path[len(key) :]) for key, tree in covering]
