"""Which resource checkpoints which key, as a trace adds, removes and backs up checkpoints."""

from collections import defaultdict
from collections.abc import Iterator

from clusckpt.oracle.coverage.known_values import upwards
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_spec.formats.cluster import Cluster


class CheckpointRoots:
    """The registry checkpoints in one version of the cluster database.

    Attributes:
        by_key: the resources that checkpoint each key, with their spelling of it.
        by_resource: the same, by resource and then by key.
        copied: the resources and roots that are known to have a stored copy.
    """

    def __init__(self, cluster: Cluster) -> None:
        """Start with the checkpoints of a design."""
        self.by_key = defaultdict[FoldedPath, dict[Folded, str]](dict)
        self.by_resource = defaultdict[Folded, dict[FoldedPath, str]](dict)
        self.copied: set[tuple[Folded, FoldedPath]] = set()
        for resource in cluster.resources:
            for root in resource.registry_checkpoints:
                path = key_path(root.key, root.view, cluster.platform)
                self.add(fold(resource.name), path, root.key)

    def add(self, resource: Folded, root: FoldedPath, spelling: str) -> None:
        """Add a checkpoint, unless the resource has it."""
        self.by_key[root].setdefault(resource, spelling)
        self.by_resource[resource].setdefault(root, spelling)

    def remove(self, resource: Folded, root: FoldedPath) -> bool:
        """Remove a checkpoint, and return whether the resource had it."""
        self.copied.discard((resource, root))
        self.by_key[root].pop(resource, None)
        return self.by_resource[resource].pop(root, None) is not None

    def above(self, path: FoldedPath) -> dict[FoldedPath, dict[Folded, str]]:
        """Return the roots at or above a key, with their resources."""
        return {root: self.by_key[root] for root in upwards(path) if self.by_key.get(root)}

    def shared(self, resource: Folded, other: Folded) -> Iterator[FoldedPath]:
        """Yield the topmost keys that two resources both checkpoint."""
        for inner, outer in ((resource, other), (other, resource)):
            for root in self.by_resource[inner]:
                if not self.by_resource[outer].keys().isdisjoint(upwards(root)):
                    yield root
