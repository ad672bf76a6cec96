"""Faulty replacements for `step` that mishandle delayed captures and saves."""

from dataclasses import replace

from clusckpt.testkit.planted.clauses import merged
from clusckpt_model.names import Folded
from clusckpt_model.registry import RegistryKey, find
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import Checkpoint, ClusterState, Copies, Quorum
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureCheckpoint,
    CaptureDelayPasses,
    DllTerminate,
    RegistryWrite,
    StoreSnapshot,
)

Outcomes = frozenset[Outcome]

_CAPTURES = (CaptureCheckpoint, StoreSnapshot, CaptureDelayPasses)


def kept_what_was_deleted(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Merge each delayed capture into the old copy, so that deleted data stays in it."""
    outcomes = step(state, event, rules)
    if not isinstance(event, _CAPTURES):
        return outcomes
    return frozenset(replace(outcome, state=_merged(state, outcome.state)) for outcome in outcomes)


def armed_once(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Never renew the change notification of a tree after its first capture.

    The resource's `saved` field is reused to record that the notification has fired.
    """
    outcomes = step(state, event, rules)
    return frozenset(
        replace(outcome, state=_disarmed(state, outcome.state)) for outcome in outcomes
    )


def captured_after_offline(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Capture the trees of offline resources when the timer expires."""
    outcomes = step(state, event, rules)
    if not isinstance(event, CaptureDelayPasses):
        return outcomes
    return frozenset(
        replace(
            outcome,
            state=replace(outcome.state, copies=_trees(outcome.state, ResourceState.OFFLINE)),
        )
        for outcome in outcomes
    )


def saved_when_terminated(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Save the trees of a resource that is terminated after an offline timeout."""
    if isinstance(event, DllTerminate):
        state = replace(state, copies=_trees(state, ResourceState.OFFLINE_PENDING))
    return step(state, event, rules)


def captured_without_room(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Store a copy although the quorum is full."""
    if state.quorum is not Quorum.FULL or not isinstance(event, RegistryWrite):
        return step(state, event, rules)
    outcomes = step(replace(state, quorum=Quorum.ONLINE), event, rules)
    return frozenset(
        replace(outcome, state=replace(outcome.state, quorum=Quorum.FULL)) for outcome in outcomes
    )


def _merged(before: ClusterState, after: ClusterState) -> ClusterState:
    copies = after.copies
    for key, copy in after.copies.items():
        was = before.copies.get(key)
        if isinstance(copy, RegistryKey) and isinstance(was, RegistryKey):
            copies = copies.insert(key, merged(was, copy))
    return replace(after, copies=copies)


def _disarmed(before: ClusterState, after: ClusterState) -> ClusterState:
    for name, resource in after.resources.items():
        was = before.resources.get(name)
        online = resource.state is ResourceState.ONLINE
        if was is not None and was.state is ResourceState.ONLINE and online:
            fired = was.saved | (was.dirty - resource.dirty)
            deaf = replace(resource, saved=fired, dirty=resource.dirty - fired)
            after = after.with_resource(name, deaf)
    return after


def _trees(state: ClusterState, wanted: ResourceState) -> Copies:
    """Return the stored copies after capturing every resource that is in a given state."""
    copies = state.copies
    for name, resource in state.resources.items():
        if resource.state is wanted:
            for entry in resource.checkpoints.values():
                tree = _tree(state, name, entry)
                if tree is not None:
                    copies = copies.insert((name, entry.name), tree)
    return copies


def _tree(state: ClusterState, name: Folded, entry: Checkpoint) -> RegistryKey | None:
    return find(state.nodes[state.owner_of(name)].registry, entry.root) if entry.root else None
