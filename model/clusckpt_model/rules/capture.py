"""Capture clauses: how a change on a node affects the stored copies on the quorum.

A changed tree is captured immediately, marked dirty (captured later), marked doubtful (capture is
optional), or overwritten by another restore. Which applies depends on the reading and the state of
the resource; see `choices`.
"""

from collections.abc import Callable
from dataclasses import replace

from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, FoldedPath, lies_under
from clusckpt_model.registry import find
from clusckpt_model.rules.clause import Change, LogEntry, Move, Part, Transition, clause
from clusckpt_model.state import (
    Checkpoint,
    CheckpointKind,
    CheckpointName,
    ClusterState,
    Container,
    Copy,
    Quorum,
    Resource,
)
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.register.record import RuleID

SAVE_FAILED = 1080
"""The event ID that is logged when the Cluster service cannot write a checkpoint file."""

IsChanged = Callable[[Checkpoint], bool]
"""A predicate: did the tree or container of this checkpoint change?"""

type ChangeHandler = Callable[[Transition, Folded, IsChanged], Transition]
"""A clause that applies the consequences of a change on a node."""

IsWatched = Callable[[Resource, CheckpointName], bool]
"""A predicate: does the clause apply to this checkpoint, given the state of its resource?"""


@clause(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE)
def capture_now(
    transition: Transition, node: Folded, changed: IsChanged, is_watched: IsWatched
) -> Transition:
    """Capture every watched checkpoint that changed, in the same step as the change.

    CKPT-CAPTURE-ONLINE: "Whenever anything changes on the checkpointed registry tree and the
    resource is online, the Cluster service stores a copy of the tree on the quorum resource." If
    the root was deleted, the previous stored copy remains (CKPT-ROOT-DELETED). If the quorum is not
    writable, the checkpoint is marked dirty.
    """
    for name, checkpoint in affected_checkpoints(transition.state, node, changed, is_watched):
        transition = try_capture(transition, name, checkpoint, RuleID.CAPTURE_ONLINE)
        if transition.state.quorum is not Quorum.ONLINE:
            transition = _mark_changed(transition, name, checkpoint.name, dirty=True)
    return transition


@clause(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE)
def mark_dirty(
    transition: Transition, node: Folded, changed: IsChanged, is_watched: IsWatched
) -> Transition:
    """Mark every watched checkpoint that changed as dirty, to be captured later (A1).

    KB897666 shows captures "due to timer", three seconds apart. One capture covers all earlier
    changes.
    """
    for name, checkpoint in affected_checkpoints(transition.state, node, changed, is_watched):
        transition = _mark_changed(transition, name, checkpoint.name, dirty=True)
    return transition


def mark_doubtful(
    transition: Transition, node: Folded, changed: IsChanged, is_watched: IsWatched
) -> Transition:
    """Mark every watched checkpoint that changed as doubtful, which makes its capture optional."""
    for name, checkpoint in affected_checkpoints(transition.state, node, changed, is_watched):
        transition = _mark_changed(transition, name, checkpoint.name, dirty=False)
    return transition


def settle_snapshots(transition: Transition, node: Folded, changed: IsChanged) -> Transition:
    """Make a further capture optional for each checkpoint whose snapshot has all its changes.

    The snapshot is still stored. If a restore now changes the tree, A24 alone decides whether
    another capture must follow.
    """
    state = transition.state
    for name, resource in transition.state.hosted_on(node):
        settled = {
            key
            for key, snapshot in resource.snapshots.items()
            if changed(entry := resource.checkpoints[key])
            if snapshot == local_copy(state, node, entry)
        }
        dirty = resource.dirty - settled
        doubtful = resource.doubtful | settled
        state = state.with_resource(name, replace(resource, dirty=dirty, doubtful=doubtful))
    return transition.to(state)


def ignore_change(transition: Transition, _node: Folded, _changed: IsChanged) -> Transition:
    """Leave the transition unchanged."""
    return transition


@clause(RuleID.OFFLINE_OVERWRITTEN)
def require_new_restore(transition: Transition, node: Folded, changed: IsChanged) -> Transition:
    """Require another restore of checkpoints that changed while their resource was coming online.

    Under this choice of A3, such a change counts as an offline change and is overwritten.
    """
    state = transition.state
    for name, resource in transition.state.hosted_on(node):
        if resource.state is ResourceState.ONLINE_PENDING:
            kept = frozenset(
                entry for entry in resource.restored if not changed(resource.checkpoints[entry])
            )
            state = state.with_resource(name, replace(resource, restored=kept))
    return transition.to(state)


@clause(RuleID.ROOT_DELETED)
def mark_severed(transition: Transition, node: Folded, deleted_path: FoldedPath) -> Transition:
    """Mark the roots of online resources as severed if they are in a tree about to be deleted.

    The Cluster service keeps its handle to the deleted key. A recreated root is a different key,
    which is not monitored until the resource has been offline (A45).
    """
    state = transition.state
    for name, resource in transition.state.hosted_on(node):
        if resource.state is ResourceState.ONLINE:
            lost = frozenset(
                entry.name
                for entry in resource.checkpoints.values()
                if entry.root and lies_under(deleted_path, entry.folded_root)
                if find(state.nodes[node].registry, entry.root) is not None
            )
            state = state.with_resource(name, replace(resource, severed=resource.severed | lost))
    return transition.to(state)


def affected_checkpoints(
    state: ClusterState, node: Folded, changed: IsChanged, is_watched: IsWatched
) -> list[tuple[Folded, Checkpoint]]:
    """Return the watched checkpoints on a node that changed, sorted by resource.

    Checkpoints whose stored copy is protected after a failed restore are skipped (A28).
    """
    return [
        (name, checkpoint)
        for name, resource in state.hosted_on(node)
        for checkpoint in resource.checkpoints.values()
        if checkpoint.name not in resource.failed
        if is_watched(resource, checkpoint.name) and changed(checkpoint)
    ]


@clause(RuleID.ROOT_DELETED)
def try_capture(
    transition: Transition,
    resource: Folded,
    checkpoint: Checkpoint,
    rule: RuleID,
    *,
    allow_recreated: bool = False,
) -> Transition:
    """Capture a checkpoint from the owner, or log event 1080 and keep the previous stored copy.

    The capture fails if the root is missing (KB897666: status 1018, event 1080), the keys are not
    exportable, or the quorum is full (KB251284: event 1080). It also fails for a deleted and
    recreated root, unless `allow_recreated` is true.
    """
    state = transition.state
    copy = monitored_copy(state, resource, checkpoint, allow_recreated=allow_recreated)
    if copy is None or state.quorum is not Quorum.ONLINE or not is_exportable(copy):
        return transition.log(LogEntry(SAVE_FAILED, resource, checkpoint.given))
    return store_copy(transition, resource, checkpoint, copy, rule)


def store_copy(
    transition: Transition, name: Folded, checkpoint: Checkpoint, copy: Copy, rule: RuleID
) -> Transition:
    """Write a stored copy to the quorum and clear the checkpoint's pending capture.

    If the resource is online, the checkpoint also counts as restored, because the node already has
    these contents. This matters when the previous stored copy was lost.
    """
    resource = transition.state.resources[name]
    online = resource.state is ResourceState.ONLINE
    changed = replace(
        resource,
        dirty=resource.dirty - {checkpoint.name},
        doubtful=resource.doubtful - {checkpoint.name},
        snapshots=resource.snapshots.discard(checkpoint.name),
        uncaptured=resource.uncaptured - {checkpoint.name},
        restored=resource.restored | ({checkpoint.name} if online else frozenset()),
    )
    state = transition.state.with_resource(name, changed)
    copies = state.copies.insert((name, checkpoint.name), copy)
    change = Change(Part.COPY, name, rule, checkpoint.name)
    return transition.to(replace(state, copies=copies), change)


@clause(RuleID.CAPTURE_ONLINE)
def commit_snapshot(transition: Transition, name: Folded, checkpoint: Checkpoint) -> Transition:
    """Store a checkpoint's snapshot. If the tree has changed since, it needs a new capture (A1)."""
    state = transition.state
    before = state.resources[name]
    snapshot = before.snapshots[checkpoint.name]
    if state.quorum is not Quorum.ONLINE:
        return transition.log(LogEntry(SAVE_FAILED, name, checkpoint.given))
    transition = transition.to(state, move=Move("store_snapshot", (name, checkpoint.name)))
    transition = store_copy(transition, name, checkpoint, snapshot, RuleID.CAPTURE_ONLINE)
    if snapshot == local_copy(state, state.owner_of(name), checkpoint):
        return transition
    after = replace(transition.state.resources[name], dirty=before.dirty, doubtful=before.doubtful)
    return transition.to(transition.state.with_resource(name, after))


def monitored_copy(
    state: ClusterState, resource: Folded, checkpoint: Checkpoint, *, allow_recreated: bool = False
) -> Copy | None:
    """Return the contents that a capture would read, or None if the root is missing.

    A deleted and recreated root counts as missing unless `allow_recreated` is true (A45).
    """
    if checkpoint.name in state.resources[resource].severed and not allow_recreated:
        return None
    return local_copy(state, state.owner_of(resource), checkpoint)


def local_copy(state: ClusterState, node: Folded, checkpoint: Checkpoint) -> Copy | None:
    """Return a node's tree or container for a checkpoint, or None if it does not exist."""
    if checkpoint.name.kind is CheckpointKind.CRYPTO:
        return state.nodes[node].containers.get(container_id(checkpoint.given))
    return find(state.nodes[node].registry, checkpoint.root)


def is_exportable(copy: Copy) -> bool:
    """Return whether the contents can be captured, which is false for non-exportable keys."""
    return not isinstance(copy, Container) or copy.exportable


def _mark_changed(
    transition: Transition, name: Folded, checkpoint: CheckpointName, *, dirty: bool
) -> Transition:
    """Mark a checkpoint as dirty, or as doubtful if `dirty` is false."""
    resource = transition.state.resources[name]
    if dirty:
        changed = replace(resource, dirty=resource.dirty | {checkpoint})
    else:
        changed = replace(resource, doubtful=resource.doubtful | {checkpoint})
    return transition.to(transition.state.with_resource(name, changed))
