"""Find the trees that the Cluster service changed and that a trace never read."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import find, key_path
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.trace import Observation


@dataclass(frozen=True, slots=True, order=True)
class UnreadTree:
    """A tree that the Cluster service changed on a node and that the trace did not read later."""

    line: int
    root: str
    node: str


def changed_trees(
    before: ClusterState, after: ClusterState, line: int
) -> Iterator[tuple[tuple[Folded, FoldedPath], UnreadTree]]:
    """Yield the checkpointed trees that differ between two states on their resource's owner."""
    for name, resource in after.resources.items():
        node = after.owner_of(name)
        then, now = before.nodes[node].registry, after.nodes[node].registry
        for checkpoint in resource.checkpoints.values() if then is not now else ():
            root = checkpoint.root
            if root and find(then, root) != find(now, root):
                tree = UnreadTree(line, checkpoint.given, after.nodes[node].name)
                yield (node, checkpoint.folded_root), tree


def still_unread(
    unread: dict[tuple[Folded, FoldedPath], UnreadTree], seen: Observation
) -> dict[tuple[Folded, FoldedPath], UnreadTree]:
    """Drop the trees that overlap an observed key."""
    read = {(fold(node), key_path(key)) for node, tree in seen.registry.items() for key in tree}
    above = {(node, path[:length]) for node, path in read for length in range(len(path) + 1)}
    return {
        (node, root): tree
        for (node, root), tree in unread.items()
        if (node, root) not in above
        if not any((node, root[:length]) in read for length in range(len(root)))
    }
