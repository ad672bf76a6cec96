"""Capture with `net registry export`, and restore with `net registry import`."""

import tempfile
from pathlib import Path

from registry import Registry

from clusckpt import Copier


class NetRegistry(Copier):
    # Each capture and restore starts `net`, which takes a tenth of a second.
    excluded_inputs = ("large-trees",)

    def __init__(self, cluster, registry):
        self.folder = tempfile.TemporaryDirectory(prefix="clusckpt-samba-")
        self.nodes = {node: Registry(Path(self.folder.name, node)) for node in cluster.nodes}
        super().__init__(cluster, registry)

    def create_key(self, node, key):
        self.nodes[node].create_key(key)

    def set_value(self, node, key, name, value):
        self.nodes[node].set_value(key, name, *self.to_bytes(value))

    def read_key(self, node, key):
        values = self.nodes[node].read(key)
        return values and {name: self.from_bytes(*value) for name, value in values.items()}

    def list_subkeys(self, node, key):
        return self.nodes[node].subkeys(key)

    def capture(self, node, root):
        return self.nodes[node].export(root)

    def restore(self, node, root, copy):
        # Deleting a missing key would cancel the import, so the key is created first.
        self.nodes[node].load(f"[HKLM\\{root}]\n[-HKLM\\{root}]\n".encode() + copy)

    def close(self):
        self.folder.cleanup()


if __name__ == "__main__":
    NetRegistry.serve()
