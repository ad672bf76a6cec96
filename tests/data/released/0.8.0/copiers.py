"""The class of the guide to stateful testing, after and before its fix."""
# ruff: noqa: D101, D102

from clusckpt import MemoryCopier


class Mine(MemoryCopier):
    def capture(self, node, root):
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


class WithoutSubkeys(Mine):
    def capture(self, node, root):
        return {root: self.read_key(node, root)}


if __name__ == "__main__":
    Mine.serve()
