"""Internal events: the restores, captures and DLL calls that the Cluster service starts itself.

Traces rarely record these events, so `internal_events` lists those that are enabled in a state. A
handler returns no outcome if its event is not enabled.
"""

from collections.abc import Iterator
from dataclasses import replace

from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Move, Rulebook, Transition
from clusckpt_model.rules.capture import commit_snapshot, is_exportable, monitored_copy, try_capture
from clusckpt_model.rules.removal import without_copies
from clusckpt_model.state import (
    STOPPED,
    Checkpoint,
    CheckpointName,
    ClusterState,
    Copy,
    Quorum,
    Resource,
)
from clusckpt_model.steps.dependencies import should_auto_start, should_auto_stop
from clusckpt_model.steps.elementary import (
    RUNNING,
    complete_offline,
    complete_online,
    may_complete_offline,
    may_complete_online,
    save,
    sorted_checkpoints,
    terminate,
    unsaved,
)
from clusckpt_model.steps.outcome import Outcome, outcome
from clusckpt_model.steps.ownership import failback_target, failover_targets, groups_that_may_move
from clusckpt_model.steps.restore import restorable, try_restore
from clusckpt_model.steps.side_effects import RESEND, resendable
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

_NO_OUTCOMES: frozenset[Outcome] = frozenset()


def restore_checkpoint(
    rules: Rulebook, state: ClusterState, event: RestoreCheckpoint
) -> frozenset[Outcome]:
    """Handle RestoreCheckpoint: try to restore one checkpoint."""
    name = fold(event.resource)
    rule = RuleID.RESTORE_BEFORE_ONLINE
    if name not in state.resources:
        return _NO_OUTCOMES
    return frozenset(
        outcome(Status.ERROR_SUCCESS, result, rule)
        for checkpoint in restorable(rules, state, name)
        if rules.names(event.checkpoint, checkpoint)
        for result in try_restore(rules, Transition(state), name, checkpoint)
    )


def dll_online(rules: Rulebook, state: ClusterState, event: DllOnline) -> frozenset[Outcome]:
    """Handle DllOnline: the resource DLL's Online entry point has run."""
    name = fold(event.resource)
    if name not in state.resources or not may_complete_online(rules, state, name):
        return _NO_OUTCOMES
    return _success(complete_online(rules, Transition(state), name), RuleID.RESTORE_BEFORE_ONLINE)


def dll_offline(rules: Rulebook, state: ClusterState, event: DllOffline) -> frozenset[Outcome]:
    """Handle DllOffline: the resource DLL's Offline entry point has run."""
    name = fold(event.resource)
    if name not in state.resources or not may_complete_offline(rules, state, name):
        return _NO_OUTCOMES
    return _success(complete_offline(rules, Transition(state), name), RuleID.OFFLINE_STATES)


def dll_terminate(_: Rulebook, state: ClusterState, event: DllTerminate) -> frozenset[Outcome]:
    """Handle DllTerminate: Offline exceeded PendingTimeout, so Terminate has run instead."""
    name = fold(event.resource)
    resource = state.resources.get(name)
    if resource is None or resource.state is not ResourceState.OFFLINE_PENDING:
        return _NO_OUTCOMES
    return _success(terminate(Transition(state), name), RuleID.OFFLINE_STATES)


def capture_checkpoint(
    rules: Rulebook, state: ClusterState, event: CaptureCheckpoint
) -> frozenset[Outcome]:
    """Handle CaptureCheckpoint: try to capture a checkpoint. A failed capture stays pending.

    For a resource that is going offline, the event can also be the save at offline.
    """
    name = fold(event.resource)
    if name not in state.resources:
        return _NO_OUTCOMES
    captures = [
        (_delayed_capture(rules, Transition(state), name, entry), RuleID.CAPTURE_ONLINE)
        for entry in capturable(rules, state, name)
        if rules.names(event.checkpoint, entry)
    ]
    saves = [
        (save(Transition(state), name, entry), RuleID.KB_SAVE_AT_OFFLINE)
        for entry in unsaved(rules, state, name)
        if rules.names(event.checkpoint, entry)
    ]
    captures += [
        (Transition(state, (Move(RESEND, (name, entry.name)),)), RuleID.CAPTURE_ONLINE)
        for entry in resendable(rules, state, name)
        if rules.names(event.checkpoint, entry)
    ]
    captures += [
        (Transition(state), RuleID.CAPTURE_ONLINE)
        for entry, is_stored in _harmless(rules, state, name)
        if is_stored and rules.names(event.checkpoint, entry)
    ]
    return frozenset(
        outcome(Status.ERROR_SUCCESS, transition, rule) for transition, rule in (*captures, *saves)
    )


def capturable(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """Return the checkpoints of a resource that may be captured now, sorted by name.

    A capture needs a change that the service may have noticed. For example, if a resource has the
    roots A and B, and only A was written since its last capture, this returns A.
    """
    resource = state.resources[name]
    watched = _is_monitored(rules, resource)
    # A `doubtful` change is one that may be captured, but need not be.
    names = (resource.dirty | resource.doubtful) if watched else frozenset()
    if rules.reading.may_monitor_recreated_root:
        names |= resource.severed  # The root was deleted, and may be watched again (A45).
    if resource.state is ResourceState.ONLINE_PENDING:
        names &= resource.restored  # Before its restore, a tree is the node's old one.
    # Some readings also copy a tree without a change, such as on a timer.
    if (rules.of_product or rules.captures_any_time) and resource.state is ResourceState.ONLINE:
        names |= _out_of_date(state, name)
        names |= {entry.name for entry in resendable(rules, state, name)}
    if any((name, root) not in state.copies for root in resource.checkpoints):
        names |= {entry.name for entry, is_stored in _harmless(rules, state, name) if not is_stored}
    return [entry for entry in sorted_checkpoints(resource) if entry.name in names]


def _harmless(
    rules: Rulebook, state: ClusterState, name: Folded
) -> Iterator[tuple[Checkpoint, bool]]:
    """Yield each root whose capture would replace no data, and whether it has a stored copy."""
    resource = state.resources[name]
    if rules.harmless_captures and resource.state is ResourceState.ONLINE:
        for entry in resource.checkpoints.values():
            tree = monitored_copy(state, name, entry) if entry.root else None
            copy = state.copies.get((name, entry.name))
            if tree is not None and copy in (None, tree):
                yield entry, copy is not None


def _out_of_date(state: ClusterState, name: Folded) -> frozenset[CheckpointName]:
    """Return the checkpoints whose stored copy is missing or differs from the owner's contents.

    A checkpoint that was not restored is skipped: a capture would destroy its good stored copy.
    For a container, this capture stands for the optional save at offline. Like that save, it is
    skipped only after a failed restore, and not under a reading whose starts restore nothing.
    """
    resource = state.resources[name]
    containers = {entry.name for entry in resource.checkpoints.values() if not entry.root}
    replaceable = resource.restored | (containers - resource.failed)
    return frozenset(
        entry.name
        for entry in resource.checkpoints.values()
        if (local := monitored_copy(state, name, entry)) is not None
        if (copy := state.copies.get((name, entry.name))) is None
        or (entry.name in replaceable and copy != local)
    )


def take_snapshot(
    rules: Rulebook, state: ClusterState, event: events.TakeSnapshot
) -> frozenset[Outcome]:
    """Handle TakeSnapshot: read a changed checkpoint in order to store it later (A1)."""
    name = fold(event.resource)
    outcomes = _NO_OUTCOMES
    if name not in state.resources:
        return _NO_OUTCOMES
    resource = state.resources[name]
    for entry, tree in _possible_snapshots(rules, state, name):
        if rules.names(event.checkpoint, entry):
            after = replace(resource, snapshots=resource.snapshots.insert(entry.name, tree))
            move = Move("take_snapshot", (name, entry.name))
            outcomes |= _success(
                Transition(state.with_resource(name, after), (move,)), RuleID.CAPTURE_ONLINE
            )
    return outcomes


def _possible_snapshots(
    rules: Rulebook, state: ClusterState, name: Folded
) -> Iterator[tuple[Checkpoint, Copy]]:
    """Yield each changed checkpoint that has no snapshot in flight, with its current contents."""
    resource = state.resources[name]
    changed = (resource.dirty | resource.doubtful).difference(resource.snapshots)
    if changed and rules.delays_captures:
        for entry in capturable(rules, state, name):
            tree = monitored_copy(
                state, name, entry, allow_recreated=rules.reading.may_monitor_recreated_root
            )
            if entry.name in changed and tree is not None and is_exportable(tree):
                yield entry, tree


def store_snapshot(
    rules: Rulebook, state: ClusterState, event: events.StoreSnapshot
) -> frozenset[Outcome]:
    """Handle StoreSnapshot: make the snapshot the stored copy, if the quorum is writable."""
    name = fold(event.resource)
    rule = RuleID.CAPTURE_ONLINE
    if name not in state.resources:
        return _NO_OUTCOMES
    return frozenset(
        outcome(Status.ERROR_SUCCESS, commit_snapshot(Transition(state), name, entry), rule)
        for entry in _storable_snapshots(state.resources[name])
        if rules.names(event.checkpoint, entry)
    )


def _storable_snapshots(resource: Resource) -> list[Checkpoint]:
    """Return the checkpoints whose snapshot can be stored now; never before their restore."""
    starting = resource.state is ResourceState.ONLINE_PENDING
    return [
        resource.checkpoints[name]
        for name in sorted(resource.snapshots)
        if not starting or name in resource.restored
    ]


def let_delay_pass(
    rules: Rulebook, state: ClusterState, _: CaptureDelayPasses
) -> frozenset[Outcome]:
    """Handle CaptureDelayPasses: store all snapshots, then do all mandatory captures (A1)."""
    transition = Transition(state)
    for name, resource in sorted(state.resources.items()):
        for checkpoint in _storable_snapshots(resource):
            transition = commit_snapshot(transition, name, checkpoint)
    if not rules.reading.may_skip_capture:
        for name, checkpoint in _mandatory_captures(rules, transition.state):
            transition = _delayed_capture(rules, transition, name, checkpoint)
    return _success(transition, RuleID.CAPTURE_ONLINE)


def drop_copies(_: Rulebook, state: ClusterState, event: DropStoredCopies) -> frozenset[Outcome]:
    """Handle DropStoredCopies: drop a deleted resource's stored copies in a separate step (A42)."""
    name = fold(event.resource)
    if name in state.resources or not any(key[0] == name for key in state.copies):
        return _NO_OUTCOMES
    return _success(Transition(without_copies(state, name)), RuleID.DELETED_WITH_RESOURCE)


def _success(transition: Transition, rule: RuleID) -> frozenset[Outcome]:
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


def _is_monitored(rules: Rulebook, resource: Resource) -> bool:
    """Return whether the Cluster service can capture for a resource in its current state."""
    failed = rules.reading.captures_while_failed
    return resource.state in (
        ResourceState.ONLINE,
        ResourceState.ONLINE_PENDING,
        ResourceState.OFFLINE_PENDING,
    ) or (failed and resource.state is ResourceState.FAILED)


def _mandatory_captures(
    rules: Rulebook, state: ClusterState
) -> Iterator[tuple[Folded, Checkpoint]]:
    """Yield the checkpoints that must be captured now. A recreated root may be exempt (A45)."""
    for name, resource in sorted(state.resources.items()):
        if _must_capture(rules, resource):
            optional = resource.severed if rules.reading.may_monitor_recreated_root else frozenset()
            for checkpoint in capturable(rules, state, name):
                if checkpoint.name in resource.dirty - optional:
                    yield name, checkpoint


def _must_capture(rules: Rulebook, resource: Resource) -> bool:
    """Return whether a resource's dirty checkpoints must be captured in its state (A3, A29)."""
    if resource.state is ResourceState.FAILED:
        return rules.reading.captures_while_failed
    online = resource.state is ResourceState.ONLINE
    return online or rules.reading.captures_pending_changes


def _delayed_capture(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: Checkpoint
) -> Transition:
    """Try a delayed capture. Log a failure if the root is missing or the quorum is not writable."""
    state = transition.state
    allow_recreated = rules.reading.may_monitor_recreated_root
    exists = monitored_copy(state, name, checkpoint, allow_recreated=allow_recreated) is not None
    if exists and state.quorum is Quorum.ONLINE:
        transition = transition.to(state, move=Move("capture", (name, checkpoint.name)))
    return try_capture(
        transition, name, checkpoint, RuleID.CAPTURE_ONLINE, allow_recreated=allow_recreated
    )


def internal_events(state: ClusterState, rules: Rulebook) -> Iterator[InternalEvent]:
    """Yield the internal events that are enabled in a state, in a deterministic order.

    Args:
        state: the cluster.
        rules: the rulebook, which carries the reading.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> from clusckpt_model.steps.step import step
    >>> (crashed,) = step(two_nodes(), events.NodeCrash("N1"))
    >>> list(internal_events(crashed.state, MSCS_PAGE_RULES))
    [FailoverClusterGroup(group='GA', node='N2')]
    """
    yield from steps_of_resources(state, rules)
    yield from owner_changes(state)
    yield from late_deletions(state, rules)


def steps_of_resources(state: ClusterState, rules: Rulebook) -> Iterator[InternalEvent]:
    """Yield the enabled starts, stops, captures and restores."""
    for name, resource in sorted(state.resources.items()):
        if resource.state in RUNNING or resource.dirty or resource.doubtful:
            yield from _resource_events(state, rules, name, resource)
        if resource.state in STOPPED and should_auto_start(state, name):
            yield events.BringOnline(resource.name)


def owner_changes(state: ClusterState) -> Iterator[InternalEvent]:
    """Yield the enabled failovers and failbacks."""
    for group in groups_that_may_move(state):
        yield from _group_events(state, group)


def late_deletions(state: ClusterState, rules: Rulebook) -> Iterator[InternalEvent]:
    """Yield the removals of copies that have outlived their resource."""
    if rules.reading.deletes_in_two_steps:
        for name in sorted({key[0] for key in state.copies} - set(state.resources)):
            yield events.DropStoredCopies(name)


def _resource_events(
    state: ClusterState, rules: Rulebook, name: Folded, resource: Resource
) -> Iterator[InternalEvent]:
    if resource.checkpoints:
        yield from _checkpoint_events(state, rules, name, resource)
    if may_complete_online(rules, state, name):
        yield events.DllOnline(resource.name)
    if may_complete_offline(rules, state, name):
        yield events.DllOffline(resource.name)
    if should_auto_stop(state, name):
        yield events.TakeOffline(resource.name)
    # A test resource stops when asked, and a move is orderly. Assuming that the resource hung would
    # excuse a missing save. A trace can still record that it did.
    is_stopping = resource.state is ResourceState.OFFLINE_PENDING
    if is_stopping and not (rules.of_product or state.is_moving(name)):
        yield events.DllTerminate(resource.name)


def _checkpoint_events(
    state: ClusterState, rules: Rulebook, name: Folded, resource: Resource
) -> Iterator[InternalEvent]:
    for checkpoint in restorable(rules, state, name):
        yield events.RestoreCheckpoint(resource.name, checkpoint.given)
    to_store = {entry.name: entry for entry in capturable(rules, state, name)}
    to_store |= {entry.name: entry for entry in unsaved(rules, state, name)}
    for _, checkpoint in sorted(to_store.items()):
        yield events.CaptureCheckpoint(resource.name, checkpoint.given)
    for checkpoint in _storable_snapshots(resource):
        yield events.StoreSnapshot(resource.name, checkpoint.given)
    for checkpoint, _ in _possible_snapshots(rules, state, name):
        yield events.TakeSnapshot(resource.name, checkpoint.given)


def _group_events(state: ClusterState, group: Folded) -> Iterator[InternalEvent]:
    entry = state.groups[group]
    for node in failover_targets(state, group):
        yield events.FailoverClusterGroup(entry.name, state.nodes[node].name)
    if failback_target(state, group) is not None:
        yield events.FailbackClusterGroup(entry.name)
