"""Capture: what follows from a change for the copies on the quorum.

A change of a tree can be captured at once, leave it dirty until a later capture, be doubtful (it
may be captured or not), or be undone by another restore. Which of these follows, for a resource in
which state, a reading says; `choices` puts the answers together.
"""

from collections.abc import Callable
from dataclasses import replace

from clusckpt.core.containers import container_id
from clusckpt.core.names import Folded, FoldedPath, lies_under
from clusckpt.core.registry import find
from clusckpt.core.rules.clause import Change, LogEntry, Move, Part, Transition, clause
from clusckpt.core.state import (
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
"""Event: the cluster service could not write to a file."""

Changed = Callable[[Checkpoint], bool]
"""Whether the tree or the container of a checkpoint changed."""

ChangeHandler = Callable[[Transition, Folded, Changed], Transition]
"""What follows from a change on a node."""

IsWatched = Callable[[Resource, CheckpointName], bool]
"""Whether a change concerns a checkpoint, by the state of its resource."""


@clause(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE)
def captured(
    transition: Transition, node: Folded, changed: Changed, is_watched: IsWatched
) -> Transition:
    """Copy every changed tree of every resource concerned, as part of the change.

    CKPT-CAPTURE-ONLINE: "Whenever anything changes on the checkpointed registry tree and the
    resource is online, the Cluster service stores a copy of the tree on the quorum resource."
    A tree whose root is gone cannot be copied; the last good copy stays (CKPT-ROOT-DELETED).
    While the quorum cannot be written, the tree stays dirty.
    """
    for name, checkpoint in affected_checkpoints(transition.state, node, changed, is_watched):
        transition = try_capture(transition, name, checkpoint, RuleID.CAPTURE_ONLINE)
        if transition.state.quorum is not Quorum.ONLINE:
            transition = _mark_changed(transition, name, checkpoint.name, dirty=True)
    return transition


@clause(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE)
def mark_dirty(
    transition: Transition, node: Folded, changed: Changed, is_watched: IsWatched
) -> Transition:
    """Every changed tree of every resource concerned is dirty, to be captured later (A1).

    KB897666 shows captures "due to timer", three seconds apart; one serves all changes so far.
    """
    for name, checkpoint in affected_checkpoints(transition.state, node, changed, is_watched):
        transition = _mark_changed(transition, name, checkpoint.name, dirty=True)
    return transition


def mark_doubtful(
    transition: Transition, node: Folded, changed: Changed, is_watched: IsWatched
) -> Transition:
    """Every changed tree concerned may be captured or not: the documents do not say."""
    for name, checkpoint in affected_checkpoints(transition.state, node, changed, is_watched):
        transition = _mark_changed(transition, name, checkpoint.name, dirty=False)
    return transition


def ignored(transition: Transition, _node: Folded, _changed: Changed) -> Transition:
    """Nothing follows from the change."""
    return transition


@clause(RuleID.OFFLINE_OVERWRITTEN)
def require_new_restore(transition: Transition, node: Folded, changed: Changed) -> Transition:
    """Let changed trees of resources that are still coming online be restored once more.

    Reading A3: a change made before the resource is online counts as an offline change, and is
    overwritten.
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
    """A key is about to be deleted, and the service holds roots of online resources in that tree.

    It goes on to hold the deleted ones: a key that is made in the place of such a root is another
    one, which is not followed before the resource has been offline (A45).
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
    state: ClusterState, node: Folded, changed: Changed, is_watched: IsWatched
) -> list[tuple[Folded, Checkpoint]]:
    """The changed checkpoints of the resources on a node that the change concerns, in order.

    Where a failed restore keeps the good copy (A28), nothing is captured until one succeeds.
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
    """Store what the owner has for a checkpoint; what cannot be stored leaves the good copy.

    That is a tree without its root (KB897666: status 1018, event 1080), keys that cannot be
    exported, and anything on a full quorum (KB251284: event 1080). With `anew`, a root that was
    deleted and made anew is stored as well.
    """
    state = transition.state
    copy = monitored_copy(state, resource, checkpoint, allow_recreated=allow_recreated)
    if copy is None or state.quorum is not Quorum.ONLINE or not is_exportable(copy):
        return transition.log(LogEntry(SAVE_FAILED, resource, checkpoint.given))
    return store_copy(transition, resource, checkpoint, copy, rule)


def store_copy(
    transition: Transition, name: Folded, checkpoint: Checkpoint, copy: Copy, rule: RuleID
) -> Transition:
    """The quorum has this copy of a checkpoint; nothing of it waits any more.

    Online, the node has what is stored; a copy that had been lost needs no restore.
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
    """Store the snapshot in flight. A tree that has changed since needs another capture (A1)."""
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
    """What can be stored for a checkpoint; None without its root, or if that is another key (A45).

    With `anew`, it may be another key.
    """
    if checkpoint.name in state.resources[resource].severed and not allow_recreated:
        return None
    return local_copy(state, state.owner_of(resource), checkpoint)


def local_copy(state: ClusterState, node: Folded, checkpoint: Checkpoint) -> Copy | None:
    """What a node has for a checkpoint, or None if the root or container is not there."""
    if checkpoint.name.kind is CheckpointKind.CRYPTO:
        return state.nodes[node].containers.get(container_id(checkpoint.given))
    return find(state.nodes[node].registry, checkpoint.root)


def is_exportable(copy: Copy) -> bool:
    """Whether the cluster service can read it; some keys never leave their container."""
    return not isinstance(copy, Container) or copy.exportable


def _mark_changed(
    transition: Transition, name: Folded, checkpoint: CheckpointName, *, dirty: bool
) -> Transition:
    resource = transition.state.resources[name]
    if dirty:
        changed = replace(resource, dirty=resource.dirty | {checkpoint})
    else:
        changed = replace(resource, doubtful=resource.doubtful | {checkpoint})
    return transition.to(transition.state.with_resource(name, changed))
