"""Faulty replacements for `step` that mishandle restores, resource states, moves and the quorum."""

from dataclasses import replace

from rpds import HashTrieMap

from clusckpt.testkit.planted.clauses import restores_no_tree
from clusckpt.testkit.systems.model import Behaviour
from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import RegistryKey, find, put_key
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import STOPPED, ClusterState, Node, Resource
from clusckpt_model.steps import Outcome, step
from clusckpt_model.steps.restore import restore_blocker
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    CreateClusterResource,
    DeleteClusterResource,
    DllOnline,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    OfflineClusterResource,
    OnlineClusterResource,
    QuorumChange,
    RecreateCheckpoints,
    RestoreClusterDatabase,
)

Outcomes = frozenset[Outcome]

_NOT_RESTORED = 1024
"""The event ID for a failed registry restore."""


def always_blocked(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Fail every restore that can fail. That is valid, and makes a bug in the failure show."""
    return frozenset(
        outcome for outcome in step(state, event, rules) if not _overrides_a_block(outcome, rules)
    )


def _overrides_a_block(outcome: Outcome, rules: Rulebook) -> bool:
    state = outcome.state
    restored = {move.arguments for move in outcome.moves if move.action == "restore"}
    if not restored:
        return False
    return any(
        restore_blocker(rules, state, name, state.owner_of(name), entry) is not None
        for name, resource in state.resources.items()
        for entry in resource.checkpoints.values()
        if (name, entry.name) in restored
    )


def failed_silently(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Continue after a failed restore without logging an event."""
    outcomes = always_blocked(state, event, rules)
    return frozenset(replace(outcome, logged=frozenset()) for outcome in outcomes)


def restored_half_way(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Replace the values of the root before a restore fails on an open key."""
    outcomes = always_blocked(state, event, rules)
    return frozenset(replace(outcome, state=_half_restored(outcome)) for outcome in outcomes)


def _half_restored(outcome: Outcome) -> ClusterState:
    state = outcome.state
    failures = {
        (entry.resource, entry.about) for entry in outcome.logged if entry.id == _NOT_RESTORED
    }
    for name, given in sorted(failures):
        if name in state.resources:
            for entry in state.resources[name].checkpoints.values():
                copy = state.copies.get((name, entry.name))
                node = state.owner_of(name)
                there = find(state.nodes[node].registry, entry.root) if entry.root else None
                if entry.given == given and isinstance(copy, RegistryKey) and there is not None:
                    half = put_key(
                        state.nodes[node].registry, entry.root, there.with_values_of(copy)
                    )
                    state = state.with_registry(node, half)
    return state


def resurrected(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Give a new resource the checkpoints that a resource of the same name has in a backup."""
    outcomes = step(state, event, rules)
    if not isinstance(event, CreateClusterResource) or fold(event.resource) in state.resources:
        return outcomes
    return frozenset(
        replace(outcome, state=_from_backups(outcome.state, event)) for outcome in outcomes
    )


def _from_backups(state: ClusterState, event: CreateClusterResource) -> ClusterState:
    name = fold(event.resource)
    for _, backup in sorted(state.backups.items(), key=lambda item: item[0]):
        old = backup.resources.get(name)
        if old is not None and name in state.resources:
            new = replace(state.resources[name], checkpoints=old.checkpoints)
            state = state.with_resource(name, new)
    return state


def independent(*kinds: type[AnyEvent]) -> Behaviour:
    """Return a step function in which the given requests ignore dependencies."""

    def behave(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
        if not isinstance(event, kinds):
            return step(state, event, rules)
        loose = state
        for name, resource in state.resources.items():
            loose = loose.with_resource(name, replace(resource, dependencies=frozenset()))
        outcomes = step(loose, event, rules)
        return frozenset(
            replace(outcome, state=_with_dependencies(state, outcome.state)) for outcome in outcomes
        )

    return behave


def _with_dependencies(before: ClusterState, after: ClusterState) -> ClusterState:
    """Return `after` with the dependencies of `before`."""
    for name, resource in after.resources.items():
        was = before.resources.get(name)
        if was is not None:
            bound = replace(resource, dependencies=was.dependencies)
            after = after.with_resource(name, bound)
    return after


def recreated_elsewhere(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Recreate stored copies from a node other than the owner."""
    name = fold(event.resource) if isinstance(event, RecreateCheckpoints) else Folded("")
    others = [] if name not in state.resources else sorted({*state.nodes} - {state.owner_of(name)})
    if not others:
        return step(state, event, rules)
    group = state.resources[name].group
    elsewhere = state.groups.insert(group, replace(state.groups[group], owner=others[0]))
    outcomes = step(replace(state, groups=elsewhere), event, rules)
    return frozenset(
        replace(outcome, state=replace(outcome.state, groups=state.groups)) for outcome in outcomes
    )


def run_on_without_quorum(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Record the loss of the quorum, but keep everything running."""
    outcomes = step(state, event, rules)
    if not isinstance(event, QuorumChange):
        return outcomes
    return frozenset(
        replace(outcome, state=replace(state, quorum=outcome.state.quorum)) for outcome in outcomes
    )


def not_replicated(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Never replicate a capture to the other nodes."""
    outcomes = step(state, event, rules)
    return frozenset(
        replace(outcome, state=_with_nodes(state, event, outcome.state)) for outcome in outcomes
    )


def _with_nodes(before: ClusterState, event: AnyEvent, after: ClusterState) -> ClusterState:
    """Revert the registry changes on every node except the one that the event names."""
    named = fold(getattr(event, "node", None) or "")
    nodes: HashTrieMap[Folded, Node] = after.nodes
    for name, node in after.nodes.items():
        if name != named:
            nodes = nodes.insert(name, replace(node, registry=before.nodes[name].registry))
    return replace(after, nodes=nodes)


def restarted_without_restore(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Restart a failed resource on the same node without restoring its trees.

    The resource's `left` field is reused to record the node on which it failed.
    """
    name = _name(event)
    if _state_of(state, event, FailClusterResource) not in (None, *STOPPED):
        here = replace(state.resources[name], left=state.owner_of(name))
        return step(state.with_resource(name, here), event, rules)
    resource = state.resources.get(name)
    if resource is None or resource.left != state.owner_of(name):
        return step(state, event, rules)
    outcomes = step(state, event, replace(rules, restoration=restores_no_tree))
    if not isinstance(event, DllOnline):
        return outcomes
    return frozenset(
        replace(outcome, state=_clear_failed_node(outcome.state, name)) for outcome in outcomes
    )


def _clear_failed_node(state: ClusterState, name: Folded) -> ClusterState:
    """Clear the record of the node on which a resource failed."""
    return state.with_resource(name, replace(state.resources[name], left=None))


def accepted_twice(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Accept a second online request while the first is pending."""
    return _with_status(
        step(state, event, rules),
        _state_of(state, event, OnlineClusterResource) is ResourceState.ONLINE_PENDING,
        Status.ERROR_IO_PENDING,
    )


def failed_counts_as_offline(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Return success for taking a failed resource offline, although it stays failed."""
    return _with_status(
        step(state, event, rules),
        _state_of(state, event, OfflineClusterResource) is ResourceState.FAILED,
        Status.ERROR_SUCCESS,
    )


def deleted_while_online(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Delete a resource even if it is online."""
    if _state_of(state, event, DeleteClusterResource) is ResourceState.ONLINE:
        name = _name(event)
        state = state.with_resource(name, _at_rest(state.resources[name]))
    return step(state, event, rules)


def left_offline_by_a_move(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Take a group's resources offline for a move, and do not bring them back online."""
    outcomes = step(state, event, rules)
    if not isinstance(event, MoveClusterGroup):
        return outcomes
    pending = [
        outcome
        for outcome in outcomes
        if outcome.status is Status.ERROR_IO_PENDING and not outcome.begins_move
    ]
    ended = frozenset(
        replace(
            outcome, status=Status.ERROR_SUCCESS, state=_rested(outcome.state, fold(event.group))
        )
        for outcome in pending
    )
    return ended or outcomes


def online_after_a_crash(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Keep reporting the resources of a crashed node as running."""
    outcomes = step(state, event, rules)
    if not isinstance(event, NodeCrash):
        return outcomes
    return frozenset(
        replace(outcome, state=replace(outcome.state, resources=state.resources))
        for outcome in outcomes
    )


def lists_restored_alone(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Restore the checkpoint lists from a backup, but keep the current stored copies."""
    outcomes = step(state, event, rules)
    if not isinstance(event, RestoreClusterDatabase):
        return outcomes
    return frozenset(
        replace(outcome, state=replace(outcome.state, copies=state.copies)) for outcome in outcomes
    )


def _state_of(
    state: ClusterState, event: AnyEvent, request: type[AnyEvent]
) -> ResourceState | None:
    """Return the state of the resource that an event addresses, if it is of type `request`."""
    resource = state.resources.get(_name(event)) if isinstance(event, request) else None
    return None if resource is None else resource.state


def _name(event: AnyEvent) -> Folded:
    return fold(getattr(event, "resource", ""))


def _with_status(outcomes: Outcomes, wrongly: bool, status: Status) -> Outcomes:  # noqa: FBT001
    """Replace the status of all outcomes if `wrongly` is true."""
    return (
        frozenset(replace(outcome, status=status) for outcome in outcomes) if wrongly else outcomes
    )


def _at_rest(resource: Resource) -> Resource:
    return replace(resource, state=ResourceState.OFFLINE, restored=frozenset())


def _rested(state: ClusterState, group: Folded) -> ClusterState:
    for name in state.members(group):
        if state.resources[name].state is ResourceState.ONLINE_PENDING:
            state = state.with_resource(name, _at_rest(state.resources[name]))
    return state
