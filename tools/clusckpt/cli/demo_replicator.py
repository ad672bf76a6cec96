"""The system that the demo tests: a replicator of one resource, with one planted bug."""

from copy import deepcopy

from clusckpt.stateful import CheckpointMachine
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import WrittenTree, WrittenValue

Values = dict[str, WrittenValue]


class MergingReplicator:
    """Merges the stored copy into the key when it restores, instead of replacing the key."""

    def __init__(self, cluster: Cluster, registry: dict[str, WrittenTree]) -> None:
        """Start offline, with a stored copy of the owner's tree."""
        self.keys: dict[str, dict[str, Values]] = {node: {} for node in cluster.nodes}
        self.root = cluster.resources[0].registry_checkpoints[0].key.lower()
        self.owner, self.is_online = cluster.groups[0].owner or "", False
        for node, tree in registry.items():
            for key, values in tree.items():
                for name, value in values.items():
                    self.set_value(node, key, name, value)
        self.copy = self._tree()

    def _tree(self) -> dict[str, Values]:
        keys = self.keys[self.owner]
        return {key: deepcopy(keys[key]) for key in keys if f"{key}\\".startswith(f"{self.root}\\")}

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

    def online(self, _resource: str) -> None:
        """Restore the stored copy, and start."""
        if not self.is_online:
            self.restore(self.keys[self.owner])
        self.is_online = True

    def restore(self, keys: dict[str, Values]) -> None:
        """Write the stored copy. The bug: the old tree is not deleted first."""
        for key, values in self.copy.items():
            keys.setdefault(key, {}).update(values)

    def offline(self, _resource: str) -> None:
        """Stop, and save the tree."""
        if self.is_online:
            self.copy = self._tree()
        self.is_online = False

    def move(self, group: str, node: str) -> None:
        """Move the resource, and start it again if it was online."""
        if node != self.owner:
            was_online = self.is_online
            self.offline(group)
            self.owner = node
            if was_online:
                self.online(group)


class ReplicatorMachine(CheckpointMachine):
    """The stateful test of the replicator."""

    artifacts = None
    large_trees = False

    def create_system(
        self, cluster: Cluster, registry: dict[str, WrittenTree]
    ) -> MergingReplicator:
        """Return the replicator with the bug."""
        return MergingReplicator(cluster, registry)
