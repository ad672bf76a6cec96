"""What the cluster service does by itself: restores, captures, and the DLL's entry points.

A log seldom shows these steps. Where one cannot happen, there is no outcome.
"""

from collections.abc import Iterator
from dataclasses import replace

from clusckpt.core.names import Folded, fold
from clusckpt.core.rules import Move, Rulebook, Transition
from clusckpt.core.rules.capture import followed_copy, is_exportable, snapshot_stored, stored
from clusckpt.core.rules.removal import without_copies
from clusckpt.core.state import (
    RESTING,
    Checkpoint,
    CheckpointName,
    ClusterState,
    Copy,
    Quorum,
    Resource,
)
from clusckpt.core.steps.dependencies import wanted
from clusckpt.core.steps.elementary import (
    RUNNING,
    complete_offline,
    complete_online,
    in_order,
    may_complete_offline,
    may_complete_online,
    save,
    terminate,
    unsaved,
)
from clusckpt.core.steps.outcome import Outcome, outcome
from clusckpt.core.steps.ownership import failback_target, failover_targets
from clusckpt.core.steps.restore import attempted, restorable
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import (
    CaptureCheckpoint,
    CaptureDelayPasses,
    DllOffline,
    DllOnline,
    DllTerminate,
    DropStoredCopies,
    InternalEvent,
    RestoreCheckpoint,
)
from clusckpt_spec.register.record import RuleID

CaptureStep = CaptureCheckpoint | events.TakeSnapshot | events.StoreSnapshot
"""A delayed capture, or one of its two halves."""

_NONE: frozenset[Outcome] = frozenset()


def restore_checkpoint(
    rules: Rulebook, state: ClusterState, event: RestoreCheckpoint
) -> frozenset[Outcome]:
    """RestoreCheckpoint: the cluster service restores one checkpoint that still waits."""
    name, rule = fold(event.resource), RuleID.RESTORE_BEFORE_ONLINE
    if name not in state.resources:
        return _NONE
    return frozenset(
        outcome(Status.ERROR_SUCCESS, attempted(rules, Transition(state), name, checkpoint), rule)
        for checkpoint in restorable(rules, state, name)
        if rules.names(event.checkpoint, checkpoint)
    )


def dll_online(rules: Rulebook, state: ClusterState, event: DllOnline) -> frozenset[Outcome]:
    """DllOnline: the Online entry point of the resource DLL has run."""
    name = fold(event.resource)
    if name not in state.resources or not may_complete_online(rules, state, name):
        return _NONE
    return _ran(complete_online(rules, Transition(state), name), RuleID.RESTORE_BEFORE_ONLINE)


def dll_offline(rules: Rulebook, state: ClusterState, event: DllOffline) -> frozenset[Outcome]:
    """DllOffline: the Offline entry point of the resource DLL has run."""
    name = fold(event.resource)
    if name not in state.resources or not may_complete_offline(rules, state, name):
        return _NONE
    return _ran(complete_offline(rules, Transition(state), name), RuleID.OFFLINE_STATES)


def dll_terminate(_: Rulebook, state: ClusterState, event: DllTerminate) -> frozenset[Outcome]:
    """DllTerminate: Offline took longer than PendingTimeout, so Terminate has run instead."""
    name = fold(event.resource)
    resource = state.resources.get(name)
    if resource is None or resource.state is not ResourceState.OFFLINE_PENDING:
        return _NONE
    return _ran(terminate(Transition(state), name), RuleID.OFFLINE_STATES)


def capture_checkpoint(
    rules: Rulebook, state: ClusterState, event: CaptureCheckpoint
) -> frozenset[Outcome]:
    """CaptureCheckpoint: the service captures a checkpoint that changed, or fails and tries again.

    On the way to offline, that can be the save that the reading asks for.
    """
    name = fold(event.resource)
    if name not in state.resources:
        return _NONE
    captures = [
        (_captured(rules, Transition(state), name, entry), RuleID.CAPTURE_ONLINE)
        for entry in capturable(rules, state, name)
        if rules.names(event.checkpoint, entry)
    ]
    saves = [
        (save(Transition(state), name, entry), RuleID.KB_SAVE_AT_OFFLINE)
        for entry in unsaved(rules, state, name)
        if rules.names(event.checkpoint, entry)
    ]
    return frozenset(
        outcome(Status.ERROR_SUCCESS, transition, rule) for transition, rule in (*captures, *saves)
    )


def capturable(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """The checkpoints of a resource that changed and may be captured now, in order of name."""
    resource = state.resources[name]
    watched = _watched(rules, resource)
    names = (resource.dirty | resource.doubtful) if watched else frozenset()
    if rules.may_follow_anew:
        names |= resource.severed
    if resource.state is ResourceState.ONLINE_PENDING:
        names &= resource.restored
    if rules.of_product and resource.state is ResourceState.ONLINE:
        names |= _unlike_their_copies(state, name)
    return [entry for entry in in_order(resource) if entry.name in names]


def _unlike_their_copies(state: ClusterState, name: Folded) -> frozenset[CheckpointName]:
    """The checkpoints of which a capture would change the copy, or be the first one.

    Where the restore has failed, the copy is the good one, and nobody may store the tree over it.
    """
    resource = state.resources[name]
    return frozenset(
        entry.name
        for entry in resource.checkpoints.values()
        if (there := followed_copy(state, name, entry)) is not None
        if (copy := state.copies.get((name, entry.name))) is None
        or (entry.name in resource.restored and copy != there)
    )


def take_snapshot(
    rules: Rulebook, state: ClusterState, event: events.TakeSnapshot
) -> frozenset[Outcome]:
    """TakeSnapshot: the service reads a changed checkpoint, to store it later (A1)."""
    name, outcomes = fold(event.resource), _NONE
    if name not in state.resources:
        return _NONE
    resource = state.resources[name]
    for entry, tree in _possible_snapshots(rules, state, name):
        if rules.names(event.checkpoint, entry):
            after = replace(resource, snapshots=resource.snapshots.insert(entry.name, tree))
            move = Move("take_snapshot", (name, entry.name))
            outcomes |= _ran(
                Transition(state.with_resource(name, after), (move,)), RuleID.CAPTURE_ONLINE
            )
    return outcomes


def _possible_snapshots(
    rules: Rulebook, state: ClusterState, name: Folded
) -> Iterator[tuple[Checkpoint, Copy]]:
    """Yield each changed checkpoint that has no snapshot in flight, with its current contents."""
    resource = state.resources[name]
    changed = (resource.dirty | resource.doubtful).difference(resource.snapshots)
    for entry in capturable(rules, state, name) if changed and rules.delays_captures else ():
        tree = followed_copy(state, name, entry, anew=rules.may_follow_anew)
        if entry.name in changed and tree is not None and is_exportable(tree):
            yield entry, tree


def store_snapshot(
    rules: Rulebook, state: ClusterState, event: events.StoreSnapshot
) -> frozenset[Outcome]:
    """StoreSnapshot: the snapshot in flight becomes the stored copy, if the quorum has room."""
    name, rule = fold(event.resource), RuleID.CAPTURE_ONLINE
    if name not in state.resources:
        return _NONE
    return frozenset(
        outcome(Status.ERROR_SUCCESS, snapshot_stored(Transition(state), name, entry), rule)
        for entry in _in_flight(state.resources[name])
        if rules.names(event.checkpoint, entry)
    )


def _in_flight(resource: Resource) -> list[Checkpoint]:
    """The checkpoints whose snapshot can be stored now; never before the restore."""
    starting = resource.state is ResourceState.ONLINE_PENDING
    return [
        resource.checkpoints[name]
        for name in sorted(resource.snapshots)
        if not starting or name in resource.restored
    ]


def let_delay_pass(
    rules: Rulebook, state: ClusterState, _: CaptureDelayPasses
) -> frozenset[Outcome]:
    """CaptureDelayPasses: store every snapshot, then capture what is dirty unless optional (A1)."""
    transition = Transition(state)
    for name, resource in sorted(state.resources.items()):
        for checkpoint in _in_flight(resource):
            transition = snapshot_stored(transition, name, checkpoint)
    if not rules.reading.may_skip_capture:
        for name, checkpoint in _dirty(rules, transition.state):
            transition = _captured(rules, transition, name, checkpoint)
    return _ran(transition, RuleID.CAPTURE_ONLINE)


def drop_copies(_: Rulebook, state: ClusterState, event: DropStoredCopies) -> frozenset[Outcome]:
    """DropStoredCopies: the copies of a deleted resource go, where that is a step of its own."""
    name = fold(event.resource)
    if name in state.resources or not any(key[0] == name for key in state.copies):
        return _NONE
    return _ran(Transition(without_copies(state, name)), RuleID.DELETED_WITH_RESOURCE)


def _ran(transition: Transition, rule: RuleID) -> frozenset[Outcome]:
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


def _watched(rules: Rulebook, resource: Resource) -> bool:
    failed = rules.reading.captures_while_failed
    return resource.state in (
        ResourceState.ONLINE,
        ResourceState.ONLINE_PENDING,
        ResourceState.OFFLINE_PENDING,
    ) or (failed and resource.state is ResourceState.FAILED)


def _dirty(rules: Rulebook, state: ClusterState) -> Iterator[tuple[Folded, Checkpoint]]:
    """What has to be captured now; a root that was made anew may wait for ever (A45)."""
    for name, resource in sorted(state.resources.items()):
        if _counts_as_online(rules, resource):
            optional = resource.severed if rules.may_follow_anew else frozenset()
            for checkpoint in capturable(rules, state, name):
                if checkpoint.name in resource.dirty - optional:
                    yield name, checkpoint


def _counts_as_online(rules: Rulebook, resource: Resource) -> bool:
    """Whether a resource's dirty trees must be captured: online, or as good as that (A3, A29)."""
    if resource.state is ResourceState.FAILED:
        return rules.reading.captures_while_failed
    online = resource.state is ResourceState.ONLINE
    return online or rules.reading.captures_pending_changes


def _captured(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: Checkpoint
) -> Transition:
    """One capture; if there is nothing to copy, or nowhere to copy it to, the try is logged."""
    state, anew = transition.state, rules.may_follow_anew
    there = followed_copy(state, name, checkpoint, anew=anew) is not None
    if there and state.quorum is Quorum.ONLINE:
        transition = transition.to(state, move=Move("capture", (name, checkpoint.name)))
    return stored(transition, name, checkpoint, RuleID.CAPTURE_ONLINE, anew=anew)


def internal_events(state: ClusterState, rules: Rulebook) -> Iterator[InternalEvent]:
    """What the cluster service may do by itself in a state, in order of name.

    Args:
        state: the cluster.
        rules: the rulebook, which carries the reading.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> from clusckpt.core.steps.step import step
    >>> (crashed,) = step(two_nodes(), events.NodeCrash("N1"))
    >>> list(internal_events(crashed.state, MSCS_PAGE_RULES))
    [FailoverClusterGroup(group='GA', node='N2')]
    """
    for name, resource in sorted(state.resources.items()):
        if resource.state in RUNNING or resource.dirty or resource.doubtful:
            yield from _while_running(state, rules, name, resource)
        if resource.state in RESTING and wanted(state, name):
            yield events.BringOnline(resource.name)
    for group in sorted(state.groups):
        yield from _of_group(state, group)
    if rules.reading.deletes_in_two_steps:
        for name in sorted({key[0] for key in state.copies} - set(state.resources)):
            yield events.DropStoredCopies(name)


def _while_running(
    state: ClusterState, rules: Rulebook, name: Folded, resource: Resource
) -> Iterator[InternalEvent]:
    if resource.checkpoints:
        yield from _of_checkpoints(state, rules, name, resource)
    if may_complete_online(rules, state, name):
        yield events.DllOnline(resource.name)
    if may_complete_offline(rules, state, name):
        yield events.DllOffline(resource.name)
    if resource.state is ResourceState.OFFLINE_PENDING:
        yield events.DllTerminate(resource.name)


def _of_checkpoints(
    state: ClusterState, rules: Rulebook, name: Folded, resource: Resource
) -> Iterator[InternalEvent]:
    for checkpoint in restorable(rules, state, name):
        yield events.RestoreCheckpoint(resource.name, checkpoint.given)
    to_store = {entry.name: entry for entry in capturable(rules, state, name)}
    to_store |= {entry.name: entry for entry in unsaved(rules, state, name)}
    for _, checkpoint in sorted(to_store.items()):
        yield events.CaptureCheckpoint(resource.name, checkpoint.given)
    for checkpoint in _in_flight(resource):
        yield events.StoreSnapshot(resource.name, checkpoint.given)
    for checkpoint, _ in _possible_snapshots(rules, state, name):
        yield events.TakeSnapshot(resource.name, checkpoint.given)


def _of_group(state: ClusterState, group: Folded) -> Iterator[InternalEvent]:
    entry = state.groups[group]
    for node in failover_targets(state, group):
        yield events.FailoverClusterGroup(entry.name, state.nodes[node].name)
    if failback_target(state, group) is not None:
        yield events.FailbackClusterGroup(entry.name)
