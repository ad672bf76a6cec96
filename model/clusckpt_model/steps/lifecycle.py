"""Handlers for the API calls that create, start, stop, fail and delete a resource."""

from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Change, Move, Part, Rulebook, Transition
from clusckpt_model.rules.clause import clause
from clusckpt_model.state import ClusterState, Resource
from clusckpt_model.steps.dependencies import (
    all_offline,
    all_online,
    resources_to_start,
    running_dependents,
    should_auto_start,
    should_auto_stop,
)
from clusckpt_model.steps.elementary import (
    RUNNING,
    begin_offline,
    begin_online,
    delete,
    fail,
    may_begin_online,
    set_persistent_state,
    terminate,
    with_failures_cleared,
)
from clusckpt_model.steps.outcome import Outcome, outcome, precondition_failure, unchanged
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    BringOnline,
    CreateClusterResource,
    DeleteClusterResource,
    Died,
    FailClusterResource,
    OfflineClusterResource,
    OnlineClusterResource,
    TakeOffline,
)
from clusckpt_spec.register.record import RuleID

_PENDING = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)


def bring_online(
    rules: Rulebook, state: ClusterState, event: OnlineClusterResource
) -> frozenset[Outcome]:
    """Handle OnlineClusterResource, which may return before the resource is online.

    [MS-CMRP] ApiOnlineResource: dependencies come online first, and the persistent state becomes
    Online even if this attempt fails. A failed restore can make the attempt fail.
    """
    name = fold(event.resource)
    rule = RuleID.ONLINE_STATES
    if failure := precondition_failure(state, name, rule):
        return failure
    if state.resources[name].state in _PENDING:
        return unchanged(Status.ERROR_INVALID_STATE, state, rule)
    return frozenset().union(
        *(
            _online_outcomes(rules, set_persistent_state(state, names, online=True), name)
            for names in _persistent_changes(name, resources_to_start(state, name))
        )
    )


def _persistent_changes(name: Folded, affected: list[Folded]) -> list[list[Folded]]:
    """Return the sets of resources whose persistent state a request for `name` may change.

    No source says whether that includes the others that it starts or stops.
    """
    return [[name], affected] if len(affected) > 1 else [[name]]


def _online_outcomes(rules: Rulebook, state: ClusterState, name: Folded) -> frozenset[Outcome]:
    rule = RuleID.ONLINE_STATES
    pending = Status.ERROR_IO_PENDING
    if state.resources[name].state is ResourceState.ONLINE:
        return unchanged(Status.ERROR_SUCCESS, state, rule) | unchanged(pending, state, rule)
    starting = resources_to_start(state, name)
    if not all(may_begin_online(state, resource) for resource in starting):
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    accepted = Transition(state)
    for resource in starting:
        accepted = begin_online(accepted, resource)
    ends = {
        outcome(status, end, rule)
        for end in all_online(rules, accepted, starting)
        for status in _online_statuses(end.state.resources[name])
    }
    if rules.of_product and any(end.status is Status.UNSPECIFIED_FAILURE for end in ends):
        # No document says which other roots are restored before the one that fails.
        ends.add(outcome(Status.UNSPECIFIED_FAILURE, accepted, rule))
    return frozenset({outcome(pending, accepted, rule), *ends})


def _online_statuses(resource: Resource) -> tuple[Status, ...]:
    """Return the statuses of a call that ends in a state. No failure code is documented."""
    if resource.state is ResourceState.ONLINE:
        return (Status.ERROR_SUCCESS,)
    if resource.state is ResourceState.ONLINE_PENDING:
        return (Status.ERROR_IO_PENDING,)
    return Status.UNSPECIFIED_FAILURE, Status.ERROR_IO_PENDING


def take_offline(
    rules: Rulebook, state: ClusterState, event: OfflineClusterResource
) -> frozenset[Outcome]:
    """Handle OfflineClusterResource, which may return before the resource is offline.

    Dependent resources go offline first.
    """
    name = fold(event.resource)
    rule = RuleID.OFFLINE_STATES
    if failure := precondition_failure(state, name, rule):
        return failure
    if state.resources[name].state in _PENDING:
        return unchanged(Status.ERROR_INVALID_STATE, state, rule)
    return frozenset().union(
        *(
            _offline_outcomes(rules, set_persistent_state(state, names, online=False), name)
            for names in _persistent_changes(name, [*running_dependents(state, name), name])
        )
    )


def _offline_outcomes(rules: Rulebook, state: ClusterState, name: Folded) -> frozenset[Outcome]:
    rule = RuleID.OFFLINE_STATES
    if state.resources[name].state is ResourceState.OFFLINE:
        return unchanged(Status.ERROR_SUCCESS, state, rule)
    if state.resources[name].state is ResourceState.FAILED:
        ends = with_failures_cleared(Transition(state), [name])
        outcomes = {outcome(Status.ERROR_RESOURCE_FAILED, end, rule) for end in ends}
        if rules.reading.may_stop_failed_resource:  # Status 0 means that it is offline now.
            outcomes |= {outcome(Status.ERROR_SUCCESS, end, rule) for end in ends[1:]}
        return frozenset(outcomes)
    stopping = [*running_dependents(state, name), name]
    if any(
        state.resources[resource].state is ResourceState.ONLINE_PENDING for resource in stopping
    ):
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    accepted = _begin_stopping(rules, Transition(state), stopping)
    end = all_offline(rules, accepted, stopping)
    statuses = (Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING)
    return frozenset(
        {outcome(Status.ERROR_IO_PENDING, accepted, rule)}
        | {outcome(status, end, rule) for status in statuses}
    )


def _begin_stopping(rules: Rulebook, transition: Transition, names: list[Folded]) -> Transition:
    """Put those of some resources that are online into the offline pending state."""
    for name in names:
        if transition.state.resources[name].state is ResourceState.ONLINE:
            transition = begin_offline(rules, transition, name)
    return transition


def fail_resource(
    rules: Rulebook, state: ClusterState, event: FailClusterResource
) -> frozenset[Outcome]:
    """Handle FailClusterResource, which also represents a failure that the service detects.

    No source says whether the dependents keep running, or whether a pending resource can be failed.
    """
    name = fold(event.resource)
    rule = RuleID.OFFLINE_STATES
    if failure := precondition_failure(state, name, rule):
        return failure
    refusal = unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    if state.resources[name].state not in RUNNING:
        return refusal
    failed = fail(Transition(state), name)
    ends = failed, _begin_stopping(rules, failed, running_dependents(state, name))
    outcomes = frozenset(outcome(Status.ERROR_SUCCESS, end, rule) for end in ends)
    return outcomes | refusal if state.resources[name].state in _PENDING else outcomes


def die(_: Rulebook, state: ClusterState, event: Died) -> frozenset[Outcome]:
    """Handle Died. Unlike a failure, it allows no restart or failover that no line records."""
    name = fold(event.resource)
    rule = RuleID.OFFLINE_STATES
    if failure := precondition_failure(state, name, rule):
        return failure
    transition = terminate(Transition(set_persistent_state(state, [name], online=False)), name)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


@clause(RuleID.DELETE_STATES)
def delete_resource(
    rules: Rulebook, state: ClusterState, event: DeleteClusterResource
) -> frozenset[Outcome]:
    """Handle DeleteClusterResource. The resource must be stopped and have no dependents.

    [MS-CMRP] can delete a failed resource, but the function's own page requires it to be offline.
    """
    name = fold(event.resource)
    rule = RuleID.DELETE_STATES
    if failure := precondition_failure(state, name, rule):
        return failure
    if state.resources[name].state is ResourceState.ONLINE:
        return unchanged(Status.ERROR_RESOURCE_ONLINE, state, rule)
    if state.resources[name].state in _PENDING:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    if any(name in other.dependencies for other in state.resources.values()):
        return unchanged(Status.ERROR_DEPENDENT_RESOURCE_EXISTS, state, rule)
    deleted = frozenset(
        {outcome(Status.ERROR_SUCCESS, delete(rules, Transition(state), name), rule)}
    )
    if state.resources[name].state is ResourceState.FAILED:
        return deleted | unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    return deleted


def create_resource(
    _: Rulebook, state: ClusterState, event: CreateClusterResource
) -> frozenset[Outcome]:
    """Handle CreateClusterResource. The new resource is offline and inherits no checkpoints."""
    name = fold(event.resource)
    group = fold(event.group)
    rule = RuleID.DELETED_WITH_RESOURCE
    if not state.is_served:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    if group not in state.groups:
        return unchanged(Status.ERROR_GROUP_NOT_FOUND, state, rule)
    owner = state.nodes[state.groups[group].owner]
    if name in state.resources or not owner.up:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    all_nodes = frozenset(state.nodes)
    transition = Transition(state).to(
        state.with_resource(name, Resource(event.resource, group, all_nodes)),
        Change(Part.STATE, name, rule),
        Change(Part.LIST, name, rule),
        move=Move("create", (name,)),
    )
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


def auto_start(_: Rulebook, state: ClusterState, event: BringOnline) -> frozenset[Outcome]:
    """Handle BringOnline: the Cluster service starts a resource without an API call.

    See `should_auto_start` for the conditions.
    """
    name = fold(event.resource)
    if name not in state.resources or not should_auto_start(state, name):
        return frozenset()
    transition = begin_online(Transition(state), name)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, RuleID.ONLINE_STATES)})


def auto_stop(rules: Rulebook, state: ClusterState, event: TakeOffline) -> frozenset[Outcome]:
    """Handle TakeOffline: the Cluster service stops a resource of a group that is moving.

    The persistent state stays as it is. See `should_auto_stop` for the conditions.
    """
    name = fold(event.resource)
    if name not in state.resources or not should_auto_stop(state, name):
        return frozenset()
    transition = begin_offline(rules, Transition(state), name)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, RuleID.MOVE_GROUP)})
