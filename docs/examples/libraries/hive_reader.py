"""Keep the stored copy as a hive file, which libhivex writes and python-registry reads."""

import io
import sys
import tempfile
from pathlib import Path

from Registry.Registry import Registry

from clusckpt import MemoryCopier

sys.path.append(str(Path(__file__).parents[1] / "hives"))
from hivex_proxy import Hivex

EMPTY = Path(__file__).parents[1] / "hives" / "empty.hiv"


def hive_of(tree):
    """Return a hive with keys, parents first, that have rows of name, type and data."""
    hive, handles = Hivex(EMPTY), {}
    for path, rows in tree.items():
        parent, _, name = path.rpartition("\\")
        handles[path] = hive.node_add_child(handles[parent], name) if handles else hive.root()
        hive.node_set_values(handles[path], [{"key": n, "t": t, "value": d} for n, t, d in rows])
    with tempfile.TemporaryDirectory() as folder:
        hive.commit(f"{folder}/copy")
        return Path(folder, "copy").read_bytes()


class HiveReader(MemoryCopier):
    def capture(self, node, root):
        tree = self.read_tree(node, root)
        return hive_of({k: [(n, *self.to_bytes(v)) for n, v in tree[k].items()] for k in tree})

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        keys = [(root, Registry(io.BytesIO(copy)).root())]
        for path, key in keys:
            keys += [(f"{path}\\{below.name()}", below) for below in key.subkeys()]
            self.create_key(node, path)
            for value in key.values():
                name = "" if value.name() == "(default)" else value.name()
                self.set_value(
                    node, path, name, self.from_bytes(value.value_type(), value.raw_data())
                )


if __name__ == "__main__":
    HiveReader.serve()
