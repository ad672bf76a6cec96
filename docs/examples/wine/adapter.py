"""Capture with Wine's `reg export`, and restore with `reg import`."""

from prefix import TOP, Prefix

from clusckpt import Copier


class WineReg(Copier):
    """Each node is a key in one registry, because a Wine prefix is slow to create."""

    excluded_inputs = ("large-trees",)
    wine: Prefix

    def __init__(self, cluster, registry):
        self.wine.write(f"[-{TOP}]\n[{TOP}]")
        super().__init__(cluster, registry)

    def create_key(self, node, key):
        self.wine.write(f"[{TOP}\\{node}\\{key}]")

    def set_value(self, node, key, name, value):
        self.wine.set_value(f"{TOP}\\{node}\\{key}", name, *self.to_bytes(value))

    def read_key(self, node, key):
        values = self.wine.read(f"{TOP}\\{node}\\{key}")
        return values and {name: self.from_bytes(*value) for name, value in values.items()}

    def list_subkeys(self, node, key):
        return self.wine.subkeys(f"{TOP}\\{node}\\{key}")

    def capture(self, node, root):
        return node, self.wine.export(f"{TOP}\\{node}\\{root}")

    def restore(self, node, root, copy):
        source, text = copy
        self.wine.write(f"[-{TOP}\\{node}\\{root}]")
        self.wine.write(text.replace(f"\n[{TOP}\\{source}\\", f"\n[{TOP}\\{node}\\"))


if __name__ == "__main__":
    with Prefix() as WineReg.wine:
        WineReg.serve()
