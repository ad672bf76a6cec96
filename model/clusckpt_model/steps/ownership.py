"""Events that affect group ownership: move, failover, failback, node crash and node join."""

from collections.abc import Iterator
from dataclasses import replace

from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Change, Move, Part, Rulebook, Transition
from clusckpt_model.rules.clause import clause
from clusckpt_model.state import ClusterState, Quorum
from clusckpt_model.steps.dependencies import (
    all_offline,
    all_online,
    in_dependency_order,
    resources_to_start,
)
from clusckpt_model.steps.elementary import (
    RUNNING,
    begin_online,
    can_host,
    crash,
    join,
    with_failures_cleared,
)
from clusckpt_model.steps.outcome import Outcome, outcome, unchanged
from clusckpt_model.steps.side_effects import replicate_captures
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    FailbackClusterGroup,
    FailoverClusterGroup,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
)
from clusckpt_spec.register.record import RuleID

_RULE = RuleID.MOVE_GROUP
_NO_OUTCOMES: frozenset[Outcome] = frozenset()
_PENDING = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)


def move_group(rules: Rulebook, state: ClusterState, event: MoveClusterGroup) -> frozenset[Outcome]:
    """Handle MoveClusterGroup: move a group to the given node, or to any that can host it."""
    group = fold(event.group)
    if not state.is_served:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, _RULE)
    if group not in state.groups:
        return unchanged(Status.ERROR_GROUP_NOT_FOUND, state, _RULE)
    if event.node is not None:
        return _move_to(rules, state, group, fold(event.node))
    owner = state.groups[group].owner
    others = [node for node in state.nodes if node != owner and can_host(state, group, node)]
    if not others:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, _RULE)
    return frozenset().union(*(_move_to(rules, state, group, node) for node in others))


def _move_to(
    rules: Rulebook, state: ClusterState, group: Folded, node: Folded
) -> frozenset[Outcome]:
    """Take a group offline, transfer it, and return each resource to its persistent state.

    [MS-CMRP] ApiMoveGroup: the call may return before the move ends, and the group may end in a
    different state, because a resource can fail to come online on the new owner.

    In one outcome the call only sets the group's `target`. The internal events TakeOffline,
    DllOffline, FailoverClusterGroup and BringOnline then carry out the move.
    """
    members = in_dependency_order(state, group)
    pending = any(state.resources[name].state in _PENDING for name in members)
    refusal = _NO_OUTCOMES
    if not can_host(state, group, node) or pending or state.groups[group].target is not None:
        refusal = unchanged(Status.UNSPECIFIED_FAILURE, state, _RULE)
    if state.groups[group].owner == node:
        return unchanged(Status.ERROR_SUCCESS, state, _RULE) | refusal
    if refusal:
        return refusal
    accepted = Transition(state.with_target(group, node))
    outcomes = {outcome(Status.ERROR_IO_PENDING, accepted, _RULE)}
    for transferred in _stop_and_transfer(rules, Transition(state), group, node):
        outcomes.update(_start_members(rules, transferred, members))
    return frozenset(outcomes)


def _start_members(
    rules: Rulebook, transition: Transition, members: list[Folded]
) -> Iterator[Outcome]:
    """Yield the outcomes of a move whose group has been transferred.

    MoveClusterGroup: success means only that the owner has changed, and the call can fail if the
    group cannot be brought online there.
    """
    started = list[Folded]()
    for name in members:
        if transition.state.resources[name].persistent_online:
            for starting in resources_to_start(transition.state, name):
                transition = begin_online(transition, starting)
                started.append(starting)
    yield outcome(Status.ERROR_IO_PENDING, transition, _RULE)
    yield outcome(Status.ERROR_SUCCESS, transition, _RULE)
    for end in all_online(rules, transition, members):
        yield outcome(Status.ERROR_SUCCESS, end, _RULE)
        if any(end.state.resources[name].state is ResourceState.FAILED for name in started):
            yield outcome(Status.UNSPECIFIED_FAILURE, end, _RULE)


def _stop_and_transfer(
    rules: Rulebook, transition: Transition, group: Folded, node: Folded
) -> list[Transition]:
    """Take a group offline, dependents first, and transfer it to another node.

    Checkpoints that are saved on the way are replicated before the owner changes. On the new node,
    failed resources may reach their persistent state Offline.
    """
    before = transition.state
    members = in_dependency_order(transition.state, group)
    transition = all_offline(rules, transition, list(reversed(members)))
    ends = replicate_captures(rules, before, transition) if rules.has_side_effects else [transition]
    return [*with_failures_cleared(transfer(end, group, node), members) for end in ends]


@clause(RuleID.MOVE_GROUP, RuleID.FAILOVER)
def transfer(transition: Transition, group: Folded, node: Folded) -> Transition:
    """Change the owner of a group. This is a move if the old owner is up, and else a failover."""
    state = transition.state
    action = "move" if state.nodes[state.groups[group].owner].up else "failover"
    rule = RuleID.MOVE_GROUP if action == "move" else RuleID.FAILOVER
    groups = state.groups.insert(group, replace(state.groups[group], owner=node, target=None))
    change = Change(Part.OWNER, group, rule)
    return transition.to(replace(state, groups=groups), change, move=Move(action, (group, node)))


def crash_node(_: Rulebook, state: ClusterState, event: NodeCrash) -> frozenset[Outcome]:
    """Handle NodeCrash: stop a node, which closes all its registry handles."""
    node = fold(event.node)
    if not state.nodes[node].up:
        return _NO_OUTCOMES
    transition = _close_handles(crash(Transition(state), node), node)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, RuleID.FAILOVER)})


def _close_handles(transition: Transition, node: Folded) -> Transition:
    host = transition.state.nodes[node]
    freed = sorted(host.opened - host.denied)
    transition = transition.to(transition.state.with_node(node, replace(host, opened=frozenset())))
    for key in freed:
        transition = transition.to(transition.state, move=Move("unblock", (node, key)))
    return transition


def join_node(_: Rulebook, state: ClusterState, event: NodeJoin) -> frozenset[Outcome]:
    """Handle NodeJoin: bring a node back up, unless the quorum is lost."""
    node = fold(event.node)
    if state.nodes[node].up or state.quorum is Quorum.LOST:
        return _NO_OUTCOMES
    return frozenset(
        {outcome(Status.ERROR_SUCCESS, join(Transition(state), node), RuleID.FAILOVER)}
    )


def fail_over_group(
    rules: Rulebook, state: ClusterState, event: FailoverClusterGroup
) -> frozenset[Outcome]:
    """Handle FailoverClusterGroup: take a group offline and transfer it to another node."""
    group = fold(event.group)
    node = fold(event.node)
    if node not in failover_targets(state, group):
        return _NO_OUTCOMES
    ends = _stop_and_transfer(rules, Transition(state), group, node)
    rule = RuleID.FAILOVER if state.groups[group].target is None else _RULE
    return frozenset(outcome(Status.ERROR_SUCCESS, end, rule) for end in ends)


def groups_that_may_move(state: ClusterState) -> list[Folded]:
    """Return the groups that may have a target for a failover or a failback, sorted by name.

    Asking for the targets of every group would take quadratic time.
    """
    failed = {own.group for own in state.resources.values() if own.state is ResourceState.FAILED}
    return [
        name
        for name, group in sorted(state.groups.items())
        if name in failed
        or group.target is not None
        or not state.nodes[group.owner].up
        or any(node != group.owner for node in group.preferred[:1])
    ]


def failover_targets(state: ClusterState, group: Folded) -> list[Folded]:
    """Return the nodes to which a group can fail over now, sorted by name.

    MsCS/failover: a group fails over if its owner is down or one of its resources has failed.
    [MS-CMRP] ApiMoveGroup: a moving group is transferred when all are offline or failed.
    """
    owner = state.groups[group].owner
    target = state.groups[group].target
    states = {state.resources[name].state for name in state.members(group)}
    if target is not None:
        return [target] if states.isdisjoint(RUNNING) else []
    failed = ResourceState.FAILED in states and not states & set(_PENDING)
    if state.nodes[owner].up and not failed:
        return []
    return [node for node in sorted(state.nodes) if node != owner and can_host(state, group, node)]


def fail_back_group(
    rules: Rulebook, state: ClusterState, event: FailbackClusterGroup
) -> frozenset[Outcome]:
    """Handle FailbackClusterGroup: move a group to the most preferred node that can host it.

    MsCS/failback: a group returns to a preferred node that has rejoined the cluster.
    """
    group = fold(event.group)
    node = failback_target(state, group)
    if node is None:
        return _NO_OUTCOMES
    ends = _stop_and_transfer(rules, Transition(state), group, node)
    return frozenset(outcome(Status.ERROR_SUCCESS, end, RuleID.FAILOVER) for end in ends)


def failback_target(state: ClusterState, group: Folded) -> Folded | None:
    """Return the best available node that a group prefers to its owner, or None.

    A group does not fail back while it is moving, its owner is down or a resource is pending.
    """
    entry = state.groups[group]
    pending = any(state.resources[name].state in _PENDING for name in state.members(group))
    if pending or entry.target is not None or not state.nodes[entry.owner].up:
        return None
    for node in entry.preferred:
        if node == entry.owner:
            return None
        if can_host(state, group, node):
            return node
    return None
