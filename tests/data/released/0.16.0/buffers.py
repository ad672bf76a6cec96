"""A class with a write buffer, with and without a bug that a read after each call hides."""
# ruff: noqa: D102, D107

from copy import deepcopy

from clusckpt import Copier


class BuffersWrites(Copier):
    """A read or a restore flushes the buffer, and `Copier` reads before a capture."""

    def __init__(self, cluster, registry):
        self.trees = {node: {"values": {}, "keys": {}} for node in cluster.nodes}
        self.pending = []
        super().__init__(cluster, registry)

    def find(self, node, key, *, create=False):
        tree = self.trees[node]
        for name in key.lower().split("\\"):
            if name not in tree["keys"] and not create:
                return None
            tree = tree["keys"].setdefault(name, {"values": {}, "keys": {}})
        return tree

    def flush(self):
        while self.pending:
            node, key, name, value = self.pending.pop(0)
            self.find(node, key, create=True)["values"][name.lower()] = value

    def set_value(self, node, key, name, value):
        self.pending.append((node, key, name, value))

    def read_key(self, node, key):
        self.flush()
        tree = self.find(node, key)
        return tree and tree["values"]

    def capture(self, node, root):
        return deepcopy(self.find(node, root))

    def restore(self, node, root, copy):
        self.flush()
        self.find(node, root, create=True).update(deepcopy(copy))


class StopDropsTheBuffer(BuffersWrites):
    """Loses each write that no read has flushed before a stop."""

    def offline(self, resource):
        self.pending.clear()
        super().offline(resource)
