"""Recognize wrong data that is only on a node which its resource has left.

A product may restore a key on N2, and then delete the leftover key on N1. None of the seven
published rules forbids that. Only our inference does, that a registry keeps what was written.
"""

from collections.abc import Sequence

from clusckpt.oracle.blame.outdated_copies import Fields
from clusckpt.oracle.blame.seen_trees import CheckpointHistory, SeenTrees, stored_slots, under_root
from clusckpt.oracle.blame.slots import matches, node_slots
from clusckpt.oracle.verdict import Violation
from clusckpt_model.names import Folded
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.trace import Observation


def right_restore_elsewhere(
    trees: SeenTrees,
    covering: Sequence[CheckpointHistory],
    seen: Observation,
    violations: Sequence[Violation],
) -> Fields:
    """Name the resource that has left the wrong node, if no other data is wrong.

    The restore on its new node is called right only if a value was read there.

    Args:
        trees: the run up to the rejected line.
        covering: the checkpoints that cover the wrong data.
        seen: what that line observes.
        violations: those of the trace so far. The last is that of this line.
    """
    *earlier, violation = violations
    nearest = violation.nearest
    if not (nearest and violation.mismatch):
        return {}
    node = violation.mismatch.subject
    # After a violation, the run takes the wrong data as a fact, so it cannot clear that node.
    doubted = {node, *(other.mismatch.subject for other in earlier if other.mismatch)}
    for history in covering:
        resource = nearest.resources[history.resource]
        target = history.restored_on
        if resource.state is ResourceState.ONLINE:  # `trees` applies a start only once it is read.
            target = nearest.owner_of(history.resource)
        if target is None or target in doubted or resource.group not in trees.departures[node]:
            continue
        if _is_all_else_right(trees, nearest, seen, node):
            slots = under_root(history, node_slots(seen, target))
            is_read = any(name is not None for _, name in slots)
            is_read |= target == history.restored_on and trees.was_restore_read(history)
            claim = f"the restore on {nearest.nodes[target].name} was right, but "
            return {"departed": resource.name, "right restore": claim if is_read else ""}
    return {}


def _is_all_else_right(
    trees: SeenTrees, nearest: ClusterState, seen: Observation, wrong_node: Folded
) -> bool:
    for node in trees.nodes.keys() - {wrong_node}:
        slots = node_slots(seen, node)
        # After a crash, the nearest state can have an older version than the simple run.
        if not (matches(trees.nodes[node], slots) or matches(nearest.nodes[node].registry, slots)):
            return False
    return all(
        matches(history.versions[-1].tree, stored_slots(seen, history))
        for history in trees.histories
        if history.is_listed
    )
