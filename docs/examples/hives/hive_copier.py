"""Each node's registry is a hive file, which libhivex reads and writes as an application would."""

import subprocess
import tempfile
from pathlib import Path

from hivex_proxy import Hivex

from clusckpt import Copier

EMPTY = Path(__file__).with_name("empty.hiv").read_bytes()


class HiveCopier(Copier):
    excluded_inputs = ("large-trees",)

    def __init__(self, cluster, registry):
        self.folder = tempfile.TemporaryDirectory(prefix="clusckpt-hives-")
        self.text_file, self.hives = Path(self.folder.name, "copy.reg"), {}
        for node in cluster.nodes:
            Path(self.folder.name, node).write_bytes(EMPTY)
            self.open(node)
        super().__init__(cluster, registry)

    def open(self, node):
        self.hives[node] = Hivex(Path(self.folder.name, node))

    def run(self, node, *command):
        """Run a tool in the folder of the hives, whose names are those of the nodes."""
        self.hives[node].commit(None)
        done = subprocess.run(
            command,
            cwd=self.folder.name,
            input=b"",
            stdout=subprocess.PIPE,
            timeout=20,
            check=False,
        )
        self.open(node)
        return done.stdout

    def find(self, node, key, *, create=False):
        """Return the handle of each key on a path, or nothing if one is missing."""
        hive = self.hives[node]
        path = [hive.root()]
        for name in key.split("\\"):
            children = {hive.node_name(c).lower(): c for c in hive.node_children(path[-1])}
            if name.lower() not in children and not create:
                return []
            path.append(children.get(name.lower()) or hive.node_add_child(path[-1], name))
        return path[1:]

    def create_key(self, node, key):
        """Return the path as the hive spells it."""
        return "\\".join(map(self.hives[node].node_name, self.find(node, key, create=True)))

    def delete_key(self, node, key):
        if path := self.find(node, key):
            self.hives[node].node_delete_child(path[-1])

    def read_key(self, node, key):
        hive, path = self.hives[node], self.find(node, key)
        if not path:
            return None
        values = hive.node_values(path[-1])
        return {hive.value_key(v): self.from_bytes(*hive.value_value(v)) for v in values}

    def list_subkeys(self, node, key):
        hive = self.hives[node]
        return list(map(hive.node_name, hive.node_children(self.find(node, key)[-1])))

    def set_value(self, node, key, name, value):
        handle = self.find(node, key, create=True)[-1]
        kept = [
            item for item in self.read_key(node, key).items() if item[0].lower() != name.lower()
        ]
        rows = [(label, *self.to_bytes(data)) for label, data in (*kept, (name, value))]
        self.hives[node].node_set_values(
            handle, [{"key": n, "t": t, "value": v} for n, t, v in rows]
        )

    def close(self):
        for hive in self.hives.values():
            hive.close()
        self.folder.cleanup()
