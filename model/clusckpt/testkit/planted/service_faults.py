"""Faulty conduct of the cluster service: each function takes the place of the step."""

from __future__ import annotations

from dataclasses import replace

from rpds import HashTrieMap

from clusckpt.core.names import Folded, fold
from clusckpt.core.registry import RegistryKey, find, put_key
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import RESTING, ClusterState, Node, Resource
from clusckpt.core.steps import Outcome, step
from clusckpt.testkit.planted.clauses import restores_no_tree
from clusckpt.testkit.systems.model import Behaviour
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
"""The event that tells of a tree that was not restored."""


def failed_silently(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A restore that fails is survived, and no event tells of it."""
    return frozenset(replace(one, logged=frozenset()) for one in step(state, event, rules))


def restored_half_way(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A restore that meets an open key has replaced the values of the root by then."""
    outcomes = step(state, event, rules)
    return frozenset(replace(one, state=_half_restored(one)) for one in outcomes)


def _half_restored(outcome: Outcome) -> ClusterState:
    state = outcome.state
    told = {(one.resource, one.about) for one in outcome.logged if one.id == _NOT_RESTORED}
    for name, given in sorted(told):
        for entry in state.resources[name].checkpoints.values() if name in state.resources else ():
            copy, node = state.copies.get((name, entry.name)), state.owner_of(name)
            there = find(state.nodes[node].registry, entry.root) if entry.root else None
            if entry.given == given and isinstance(copy, RegistryKey) and there is not None:
                half = put_key(state.nodes[node].registry, entry.root, there.with_values_of(copy))
                state = state.with_registry(node, half)
    return state


def resurrected(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A resource that is created gets the checkpoints that one of its name has in a backup."""
    outcomes = step(state, event, rules)
    if not isinstance(event, CreateClusterResource) or fold(event.resource) in state.resources:
        return outcomes
    return frozenset(replace(one, state=_from_backups(one.state, event)) for one in outcomes)


def _from_backups(state: ClusterState, event: CreateClusterResource) -> ClusterState:
    name = fold(event.resource)
    for _, backup in sorted(state.backups.items(), key=lambda one: one[0]):
        old = backup.resources.get(name)
        if old is not None and name in state.resources:
            new = replace(state.resources[name], checkpoints=old.checkpoints)
            state = state.with_resource(name, new)
    return state


def independent(*kinds: type[AnyEvent]) -> Behaviour:
    """A behaviour in which some requests mind no dependency."""

    def behave(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
        if not isinstance(event, kinds):
            return step(state, event, rules)
        loose = state
        for name, resource in state.resources.items():
            loose = loose.with_resource(name, replace(resource, dependencies=frozenset()))
        outcomes = step(loose, event, rules)
        return frozenset(replace(one, state=_bound(state, one.state)) for one in outcomes)

    return behave


def _bound(before: ClusterState, after: ClusterState) -> ClusterState:
    """The state with the dependencies that there were before."""
    for name, resource in after.resources.items():
        was = before.resources.get(name)
        if was is not None:
            bound = replace(resource, dependencies=was.dependencies)
            after = after.with_resource(name, bound)
    return after


def recreated_elsewhere(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """The recovery tool copies what another node has, not what the owner has."""
    name = fold(event.resource) if isinstance(event, RecreateCheckpoints) else Folded("")
    others = [] if name not in state.resources else sorted({*state.nodes} - {state.owner_of(name)})
    if not others:
        return step(state, event, rules)
    group = state.resources[name].group
    elsewhere = state.groups.insert(group, replace(state.groups[group], owner=others[0]))
    outcomes = step(replace(state, groups=elsewhere), event, rules)
    return frozenset(
        replace(one, state=replace(one.state, groups=state.groups)) for one in outcomes
    )


def run_on_without_quorum(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """The loss of the quorum is marked_dirty, and everything runs on."""
    outcomes = step(state, event, rules)
    if not isinstance(event, QuorumChange):
        return outcomes
    return frozenset(
        replace(one, state=replace(state, quorum=one.state.quorum)) for one in outcomes
    )


def kept_to_itself(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """What is captured reaches no other node."""
    outcomes = step(state, event, rules)
    return frozenset(replace(one, state=_with_nodes(state, event, one.state)) for one in outcomes)


def _with_nodes(before: ClusterState, event: AnyEvent, after: ClusterState) -> ClusterState:
    """The state in which only the node that an event names has another registry than before."""
    named = fold(getattr(event, "node", None) or "")
    nodes: HashTrieMap[Folded, Node] = after.nodes
    for name, node in after.nodes.items():
        if name != named:
            nodes = nodes.insert(name, replace(node, registry=before.nodes[name].registry))
    return replace(after, nodes=nodes)


def restarted_as_it_is(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A failed resource is restarted on its node with the trees that it failed with.

    The node is noted where other products note the one on which a resource was last.
    """
    name = _name(event)
    if _state_of(state, event, FailClusterResource) not in (None, *RESTING):
        here = replace(state.resources[name], left=state.owner_of(name))
        return step(state.with_resource(name, here), event, rules)
    resource = state.resources.get(name)
    if resource is None or resource.left != state.owner_of(name):
        return step(state, event, rules)
    outcomes = step(state, event, replace(rules, restoration=restores_no_tree))
    if not isinstance(event, DllOnline):
        return outcomes
    return frozenset(replace(one, state=_forgotten(one.state, name)) for one in outcomes)


def _forgotten(state: ClusterState, name: Folded) -> ClusterState:
    """The state in which nothing is noted of where a resource failed."""
    return state.with_resource(name, replace(state.resources[name], left=None))


def accepted_twice(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A second request to come online is accepted while the first goes on."""
    return _answered(
        step(state, event, rules),
        _state_of(state, event, OnlineClusterResource) is ResourceState.ONLINE_PENDING,
        Status.ERROR_IO_PENDING,
    )


def failed_counts_as_offline(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A request to take a failed resource offline succeeds, and it stays failed."""
    return _answered(
        step(state, event, rules),
        _state_of(state, event, OfflineClusterResource) is ResourceState.FAILED,
        Status.ERROR_SUCCESS,
    )


def deleted_while_online(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A resource is deleted although it is online."""
    if _state_of(state, event, DeleteClusterResource) is ResourceState.ONLINE:
        name = _name(event)
        state = state.with_resource(name, _at_rest(state.resources[name]))
    return step(state, event, rules)


def left_offline_by_a_move(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A move takes the resources of its group offline and does not bring them back."""
    outcomes = step(state, event, rules)
    if not isinstance(event, MoveClusterGroup):
        return outcomes
    pending = [one for one in outcomes if one.status is Status.ERROR_IO_PENDING]
    ended = frozenset(
        replace(one, status=Status.ERROR_SUCCESS, state=_rested(one.state, fold(event.group)))
        for one in pending
    )
    return ended or outcomes


def online_after_a_crash(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """What ran on a node that went down still counts as running."""
    outcomes = step(state, event, rules)
    if not isinstance(event, NodeCrash):
        return outcomes
    return frozenset(
        replace(one, state=replace(one.state, resources=state.resources)) for one in outcomes
    )


def lists_restored_alone(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """A restored database has the lists of the backup and the copies of today."""
    outcomes = step(state, event, rules)
    if not isinstance(event, RestoreClusterDatabase):
        return outcomes
    return frozenset(
        replace(one, state=replace(one.state, copies=state.copies)) for one in outcomes
    )


def _state_of(
    state: ClusterState, event: AnyEvent, request: type[AnyEvent]
) -> ResourceState | None:
    """The state of the resource that a request of this kind is about, if the event is one."""
    resource = state.resources.get(_name(event)) if isinstance(event, request) else None
    return None if resource is None else resource.state


def _name(event: AnyEvent) -> Folded:
    return fold(getattr(event, "resource", ""))


def _answered(outcomes: Outcomes, wrongly: bool, status: Status) -> Outcomes:  # noqa: FBT001
    """The outcomes, with another status if the answer is to be wrong."""
    return frozenset(replace(one, status=status) for one in outcomes) if wrongly else outcomes


def _at_rest(resource: Resource) -> Resource:
    return replace(resource, state=ResourceState.OFFLINE, restored=frozenset())


def _rested(state: ClusterState, group: Folded) -> ClusterState:
    for name in state.members(group):
        if state.resources[name].state is ResourceState.ONLINE_PENDING:
            state = state.with_resource(name, _at_rest(state.resources[name]))
    return state
