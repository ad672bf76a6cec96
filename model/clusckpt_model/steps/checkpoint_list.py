"""Add and remove checkpoint list entries, after `codes` has validated the request."""

from dataclasses import replace

from clusckpt_model.names import Folded, overlap
from clusckpt_model.rules import Change, Move, Part, Rulebook, Transition
from clusckpt_model.rules.capture import local_copy, store_copy
from clusckpt_model.rules.clause import clause
from clusckpt_model.rules.removal import without_checkpoint
from clusckpt_model.rules.restore import without_overlapping_restores
from clusckpt_model.state import Checkpoint, CheckpointName, ClusterState, NoTree, Quorum
from clusckpt_model.steps.outcome import Outcome, outcome, unchanged
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.register.record import RuleID


def add_checkpoint(
    rules: Rulebook,
    state: ClusterState,
    name: Folded,
    checkpoint: Checkpoint,
    rule: RuleID,
    *,
    executor: Folded | None = None,
) -> frozenset[Outcome]:
    """Add a checkpoint and take its first capture. If the resource is online, skip the restore.

    The capture reads from `executor`, the node that runs the control code. The default is the
    owner.
    """
    if _must_refuse(rules, state, name, checkpoint):
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    resource = state.resources[name]
    online = resource.state is ResourceState.ONLINE
    restored = resource.restored | ({checkpoint.name} if online else frozenset())
    changed = _with_entry(state, name, checkpoint)
    transition = Transition(state).to(
        changed.with_resource(name, replace(changed.resources[name], restored=restored)),
        Change(Part.LIST, name, rule),
        move=Move("add_checkpoint", (name, checkpoint.name)),
    )
    ends = [_first_capture(rules, transition, name, checkpoint, executor)]
    if rules.of_product and isinstance(ends[0].state.copies.get((name, checkpoint.name)), NoTree):
        ends.append(transition)  # A product may as well store nothing for a missing key (A6).
    return frozenset(outcome(Status.ERROR_SUCCESS, end, rule) for end in ends)


def _must_refuse(
    rules: Rulebook, state: ClusterState, name: Folded, checkpoint: Checkpoint
) -> bool:
    """Return whether the quorum is unwritable, the list is full or a root conflicts (A22, A23)."""
    limit = rules.reading.product.most_checkpoints
    roots = [entry for entry in state.resources[name].checkpoints.values() if entry.root]
    full = limit is not None and bool(checkpoint.root) and len(roots) >= limit
    if full or state.quorum is not Quorum.ONLINE:
        return True
    for other, resource in state.resources.items():
        reading = rules.reading
        refuses = reading.refuses_nested_roots if other == name else reading.refuses_shared_roots
        if refuses and any(
            _roots_overlap(entry, checkpoint) for entry in resource.checkpoints.values()
        ):
            return True
    return False


def _roots_overlap(first: Checkpoint, second: Checkpoint) -> bool:
    return bool(first.root and second.root) and overlap(first.folded_root, second.folded_root)


@clause(RuleID.KB_CAPTURE_AT_ADD)
def _first_capture(
    rules: Rulebook,
    transition: Transition,
    name: Folded,
    checkpoint: Checkpoint,
    executor: Folded | None,
) -> Transition:
    """Capture a new checkpoint, or defer the capture if the reading says so (A4, A5).

    CKPT-KB-CAPTURE-AT-ADD: "the specified key is checkpointed". If the reading accepts a missing
    root, the stored copy is `NoTree` (A6).
    """
    rule = RuleID.KB_CAPTURE_AT_ADD
    state = transition.state
    online = state.resources[name].state is ResourceState.ONLINE
    if not rules.reading.captures_at_add:
        return _defer_capture(transition, name, checkpoint)
    if not online and rules.reading.offline_add_captures_nothing:
        return _defer_capture(transition, name, checkpoint)
    copy = local_copy(state, executor or state.owner_of(name), checkpoint)
    if copy is None and rules.reading.add_accepts_missing_key:
        copy = NoTree()
    return transition if copy is None else store_copy(transition, name, checkpoint, copy, rule)


def _defer_capture(transition: Transition, name: Folded, checkpoint: Checkpoint) -> Transition:
    resource = transition.state.resources[name]
    waiting = replace(resource, uncaptured=resource.uncaptured | {checkpoint.name})
    return transition.to(transition.state.with_resource(name, waiting))


def _with_entry(state: ClusterState, name: Folded, checkpoint: Checkpoint) -> ClusterState:
    """Insert a list entry, and drop any stored copy left by an earlier checkpoint of that name."""
    resource = state.resources[name]
    checkpoints = resource.checkpoints.insert(checkpoint.name, checkpoint)
    state = state.with_resource(name, replace(resource, checkpoints=checkpoints))
    return replace(state, copies=state.copies.discard((name, checkpoint.name)))


def remove_checkpoint(
    rules: Rulebook, state: ClusterState, name: Folded, identity: CheckpointName, rule: RuleID
) -> frozenset[Outcome]:
    """Remove a checkpoint. Its stored copy is dropped now, or when the resource stops (A33)."""
    before = state
    if rules.reading.overwrites_pending_changes:
        before = without_overlapping_restores(state, name, identity)
    transition = Transition(state).to(
        without_checkpoint(before, name, identity, keeps_copy=rules.keeps_removed_copies),
        Change(Part.LIST, name, rule),
        Change(Part.COPY, name, rule, identity),
        move=Move("remove_checkpoint", (name, identity)),
    )
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


def add_without_copy(
    state: ClusterState, name: Folded, checkpoint: Checkpoint, status: Status, rule: RuleID
) -> frozenset[Outcome]:
    """Return the outcome of a failed add that still lists the checkpoint, without a copy (A41)."""
    transition = Transition(state).to(
        _with_entry(state, name, checkpoint),
        Change(Part.LIST, name, rule),
    )
    return frozenset({outcome(status, transition, rule)})
