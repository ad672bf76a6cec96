"""A small registry replicator: the system that the other examples test."""
# ruff: noqa: D102, D107

from copy import deepcopy

from clusckpt import Copier


class Replicator(Copier):
    """Keeps each node's registry in memory. Names are in lower case, because case is ignored."""

    def __init__(self, cluster, registry):
        self.trees = {node: {"values": {}, "keys": {}} for node in cluster.nodes}
        super().__init__(cluster, registry)

    def find(self, node, key, *, create=False):
        tree = self.trees[node]
        for name in key.lower().split("\\"):
            if name not in tree["keys"] and not create:
                return None
            tree = tree["keys"].setdefault(name, {"values": {}, "keys": {}})
        return tree

    def set_value(self, node, key, name, value):
        self.find(node, key, create=True)["values"][name.lower()] = value

    def read_key(self, node, key):
        tree = self.find(node, key)
        return tree and tree["values"]

    def capture(self, node, root):
        return deepcopy(self.find(node, root))

    def restore(self, node, root, copy):
        self.find(node, root, create=True).update(deepcopy(copy))
