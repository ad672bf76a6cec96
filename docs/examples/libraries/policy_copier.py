"""Keep the stored copy as a Registry.pol file, which the package registrypol writes and reads."""

from registrypol.policy import RegistryPolicy
from registrypol.values import RegistryValue

from clusckpt import MemoryCopier


class PolicyCopier(MemoryCopier):
    def capture(self, node, root):
        tree = self.read_tree(node, root)
        rows = [
            RegistryValue(key=key, value=name, type=kind, size=len(data), data=data)
            for key, values in tree.items()
            for name, value in values.items()
            for kind, data in [self.to_bytes(value)]
        ]
        return [*tree], RegistryPolicy(values=rows).to_bytes()

    def restore(self, node, root, copy):
        keys, content = copy
        self.delete_key(node, root)
        self.write_tree(node, {key: {} for key in keys})
        for row in RegistryPolicy.from_bytes(content).values:
            self.set_value(node, row.key, row.value, self.from_bytes(row.type, row.data))


if __name__ == "__main__":
    PolicyCopier.serve()
