"""Small copiers with one fault each, for tests of what a failure reports."""
# ruff: noqa: D102 - the base class documents the methods

from clusckpt import MemoryCopier


class Correct(MemoryCopier):
    """A restore replaces the tree."""

    def capture(self, node, root):
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


class Merges(Correct):
    """A restore deletes nothing."""

    def restore(self, node, _root, copy):
        self.write_tree(node, copy)


class RestoresNothing(Correct):
    """A restore does nothing."""

    def restore(self, node, root, copy):
        pass


class ParentsFirst(Correct):
    """A restore removes stale keys from the top down, and only those without subkeys."""

    def restore(self, node, root, copy):
        had, wanted = self.read_tree(node, root), {key.upper() for key in copy}
        left = [key for key in had if key.upper() not in wanted and self.list_subkeys(node, key)]
        super().restore(node, root, copy)
        self.write_tree(node, {key: {} for key in left})


class ListsNothing(Correct):
    """No key seems to have subkeys."""

    def list_subkeys(self, _node, _key):
        return []


def adding(key, name, value):
    """Return a copier whose restore also writes a value. `key` is relative to the root."""

    class Adds(Correct):
        def restore(self, node, root, copy):
            super().restore(node, root, copy)
            self.set_value(node, root + key, name, value)

    return Adds
