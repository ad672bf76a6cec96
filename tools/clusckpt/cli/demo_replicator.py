"""The system that the demo tests: a replicator with one planted bug."""

from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.systems.copier import Copier
from clusckpt_model.names import is_under
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import WrittenTree, WrittenValue

Values = dict[str, WrittenValue]


class MergingReplicator(Copier):
    """Merges the stored copy into the key when it restores, instead of replacing the key."""

    def __init__(self, cluster: Cluster, registry: dict[str, WrittenTree]) -> None:
        """Create an empty registry for each node."""
        self.keys: dict[str, dict[str, Values]] = {node: {} for node in cluster.nodes}
        super().__init__(cluster, registry)

    def set_value(self, node: str, key: str, name: str, value: WrittenValue) -> None:
        """Set a value, creating the key and its parents."""
        path = key = key.lower()
        while path:
            self.keys[node].setdefault(path, {})
            path = path.rpartition("\\")[0]
        self.keys[node][key][name.lower()] = value

    def read_key(self, node: str, key: str) -> Values | None:
        """Return the values of a key."""
        return self.keys[node].get(key.lower())

    def capture(self, node: str, root: str) -> dict[str, Values]:
        """Return a copy of a tree."""
        return {key: {**values} for key, values in self.keys[node].items() if is_under(root, key)}

    def restore(self, node: str, _root: str, copy: dict[str, Values]) -> None:
        """Write a copy. The bug: the old tree is not deleted first."""
        for key, values in copy.items():
            for name, value in values.items():
                self.set_value(node, key, name, value)


class ReplicatorMachine(CheckpointMachine):
    """The stateful test of the replicator."""

    artifacts = None
    large_trees = False
    # The bug then shows in its simplest form with every version of Hypothesis.
    left_out = ("move", "crash", "fail", "add_checkpoint", "remove_checkpoint")

    def create_system(
        self, cluster: Cluster, registry: dict[str, WrittenTree]
    ) -> MergingReplicator:
        """Return the replicator with the bug."""
        return MergingReplicator(cluster, registry)
