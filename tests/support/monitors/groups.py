"""Monitors for resource requests, dependency order, moves and failover.

The agreement check does not cover groups, dependencies, preferred owners, statuses or persistent
states. The dependency order is from MsCS "Resource Dependencies".
"""

from collections.abc import Iterator
from itertools import product
from typing import Final

from clusckpt_model.names import Folded, fold
from clusckpt_model.state import STOPPED, ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    DeleteClusterResource,
    DllOffline,
    FailbackClusterGroup,
    FailClusterResource,
    FailoverClusterGroup,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
)
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
from tests.support.monitors.monitor import Violation, monitor_of, violation, wrong_refusal
from tests.support.monitors.restores import online_may_fail

_PENDING: Final = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)
_RUNNING: Final = (ResourceState.ONLINE, *_PENDING)

_ORDERLY: Final = (
    OfflineClusterResource,
    DllOffline,
    MoveClusterGroup,
    FailoverClusterGroup,
    FailbackClusterGroup,
)
"""The events that take a resource offline after its dependents."""

_Answer = tuple[Status, ResourceState]


@monitor_of(RuleID.ONLINE_STATES)
def online_answers(
    reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that an online request is accepted in a stable state, and refused in a pending one.

    An accepted request sets the persistent state. All providers must be able to come online first.
    """
    if not isinstance(event, OnlineClusterResource):
        return
    name = fold(event.resource)
    allowed = _online_answers(before, name)
    if (Status.ERROR_IO_PENDING, ResourceState.ONLINE_PENDING) in allowed:
        statuses = Status.UNSPECIFIED_FAILURE, Status.ERROR_IO_PENDING
        if _provider_failed(reading, before, outcome.state, name):
            allowed += product(statuses, STOPPED)
        elif online_may_fail(reading, before, outcome.state, name):
            allowed += product(statuses, [ResourceState.FAILED])
    yield from _wrong_answer(RuleID.ONLINE_STATES, before, outcome, name, allowed)
    if allowed and not _persists(outcome.state, name, online=True):
        got = f"the persistent state of {name} is Offline"
        yield violation(RuleID.ONLINE_STATES, got, "its persistent state is Online")


@monitor_of(RuleID.OFFLINE_STATES)
def offline_answers(
    reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check the status and the resulting state of offline and fail requests."""
    rule = RuleID.OFFLINE_STATES
    if isinstance(event, OfflineClusterResource):
        name = fold(event.resource)
        allowed = _offline_answers(reading, before, name)
        yield from _wrong_answer(rule, before, outcome, name, allowed)
        if allowed and not _persists(outcome.state, name, online=False):
            yield violation(
                rule, f"the persistent state of {name} is Online", "its persistent state is Offline"
            )
    if isinstance(event, FailClusterResource):
        name = fold(event.resource)
        runs = _is_in(before, name, *_RUNNING)
        failed = [(Status.ERROR_SUCCESS, ResourceState.FAILED)] if runs else []
        if _is_in(before, name, *_PENDING):
            failed.append((Status.UNSPECIFIED_FAILURE, before.resources[name].state))
        yield from _wrong_answer(rule, before, outcome, name, failed)


@monitor_of(RuleID.DELETE_STATES)
def deletes_what_nothing_needs(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a deletion succeeds exactly for a stopped resource without dependents."""
    if not isinstance(event, DeleteClusterResource):
        return
    name, rule = fold(event.resource), RuleID.DELETE_STATES
    refusal = _refused_deletion(before, name)
    if _is_in(before, name, ResourceState.FAILED) and outcome.status is not Status.ERROR_SUCCESS:
        refusal = refusal or Status.UNSPECIFIED_FAILURE  # a failed resource need not be deletable
    if refusal is not None:
        yield from wrong_refusal(rule, before, outcome, refusal)
    elif outcome.status is not Status.ERROR_SUCCESS or name in outcome.state.resources:
        got = f"deleting {name} returned {outcome.status.name}"
        yield violation(rule, got, f"ERROR_SUCCESS, and {name} is deleted")


@monitor_of(RuleID.MOVE_GROUP)
def move_answers(
    reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a group moves to an active possible owner and regains its persistent states."""
    if not isinstance(event, MoveClusterGroup):
        return
    group, after, rule = fold(event.group), outcome.state, RuleID.MOVE_GROUP
    refusal = _refused_move(before, event)
    is_stuck = refusal is Status.ERROR_SUCCESS and (
        _is_busy(before, group) or before.groups[group].owner not in _hosts_of(before, group)
    )
    if is_stuck and outcome.status is not Status.ERROR_SUCCESS:
        refusal = Status.UNSPECIFIED_FAILURE
    if refusal is not None:
        yield from wrong_refusal(rule, before, outcome, refusal)
        return
    hosts, owner = _new_hosts(before, event), after.groups[group].owner
    target = after.groups[group].target
    if outcome.status is Status.ERROR_IO_PENDING and target in hosts:
        if after.with_target(group, None) != before:
            yield violation(rule, f"accepting the move of {group} changed more", "only its target")
    elif owner not in hosts or target is not None:
        yield violation(rule, f"{group} is on {owner}", f"{group} on one of {sorted(hosts)}")
    elif outcome.status not in (Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING) and not any(
        _is_in(after, name, ResourceState.FAILED) and online_may_fail(reading, before, after, name)
        for name in after.members(group)
    ):
        yield violation(rule, outcome.status.name, "ERROR_SUCCESS or ERROR_IO_PENDING")
    else:
        yield from _wrong_return(reading, before, outcome, group)


@monitor_of(RuleID.FAILOVER)
def failover_has_a_reason(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a group fails over only if its owner is down, a resource failed, or it moves.

    A failback must go to an active possible owner that is preferred over the current one.
    """
    if isinstance(event, FailoverClusterGroup | FailbackClusterGroup):
        group = fold(event.group)
        new, targets = outcome.state.groups[group].owner, _targets(before, event, group)
        if new not in targets:
            yield violation(
                RuleID.FAILOVER,
                f"{type(event).__name__} moved {group} to {new}",
                f"{group} on one of {sorted(targets)}, and only after a move or failure",
            )


@monitor_of(RuleID.ONLINE_STATES)
def online_after_dependencies(
    _reading: Reading, before: ClusterState, _event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a resource comes online only when all its providers are online."""
    after = outcome.state
    for name, resource in sorted(after.resources.items()):
        stayed = _is_online(before, name) and before.owner_of(name) == after.owner_of(name)
        if not _is_online(after, name) or stayed:
            continue
        for other in sorted(resource.dependencies & set(after.resources)):
            if not _is_online(after, other):
                yield violation(
                    RuleID.ONLINE_STATES,
                    f"{name} is online while {other} is {_state_name(after, other)}",
                    f"{name} waits for {other}, on which it depends",
                )


@monitor_of(RuleID.OFFLINE_STATES)
def offline_after_dependents(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that an orderly offline leaves no dependent running.

    A resource that fails or is terminated does not wait for its dependents.
    """
    after = outcome.state
    if not isinstance(event, _ORDERLY):
        return
    for name in sorted(after.resources):
        if not _is_in(before, name, *_RUNNING) or not _is_in(after, name, ResourceState.OFFLINE):
            continue
        for other in sorted(_dependents(after, name)):
            between = _dependencies(after, other) & _dependents(after, name)
            held_up = any(not _is_in(after, other, *_RUNNING) for other in between)
            if _is_in(after, other, *_RUNNING) and not held_up:
                yield violation(
                    RuleID.OFFLINE_STATES,
                    f"{name} is offline while its dependent {other} is {_state_name(after, other)}",
                    f"{other} goes offline before {name}",
                )


def _is_in(state: ClusterState, name: Folded, *those: ResourceState) -> bool:
    resource = state.resources.get(name)
    return resource is not None and resource.state in those


def _is_online(state: ClusterState, name: Folded) -> bool:
    return _is_in(state, name, ResourceState.ONLINE)


def _state_name(state: ClusterState, name: Folded) -> str:
    return state_label(state.resources[name].state)


def _persists(state: ClusterState, name: Folded, *, online: bool) -> bool:
    """Return whether a resource exists and has the given persistent state."""
    return name in state.resources and state.resources[name].persistent_online is online


def _online_answers(before: ClusterState, name: Folded) -> list[_Answer]:
    """Return the allowed (status, state) pairs for an online request; none if it is refused."""
    if name not in before.resources or not before.is_served:
        return []
    resource, owner = before.resources[name], before.owner_of(name)
    if resource.state is ResourceState.ONLINE:
        return [(Status.ERROR_SUCCESS, resource.state), (Status.ERROR_IO_PENDING, resource.state)]
    if resource.state not in STOPPED:
        return []
    at_rest = {
        other for other in _dependencies(before, name) if not _is_in(before, other, *_RUNNING)
    }
    possible = [before.resources[other].possible_owners for other in {name, *at_rest}]
    if not before.nodes[owner].up or not all(owner in owners for owners in possible):
        return [(Status.UNSPECIFIED_FAILURE, resource.state)]
    return [
        (Status.ERROR_SUCCESS, ResourceState.ONLINE),
        (Status.ERROR_IO_PENDING, ResourceState.ONLINE_PENDING),
    ]


def _offline_answers(reading: Reading, before: ClusterState, name: Folded) -> list[_Answer]:
    """Return the allowed (status, state) pairs for an offline request; none if it is refused."""
    if name not in before.resources or not before.is_served:
        return []
    state = before.resources[name].state
    if state is ResourceState.OFFLINE:
        return [(Status.ERROR_SUCCESS, state)]
    if state is ResourceState.FAILED:
        is_up = before.nodes[before.owner_of(name)].up
        answers = [(Status.ERROR_RESOURCE_FAILED, end) for end in (STOPPED if is_up else [state])]
        if is_up and reading.may_stop_failed_resource:
            answers.append((Status.ERROR_SUCCESS, ResourceState.OFFLINE))
        return answers
    if state is not ResourceState.ONLINE:
        return []
    if any(
        _is_in(before, other, ResourceState.ONLINE_PENDING) for other in _dependents(before, name)
    ):
        return [(Status.UNSPECIFIED_FAILURE, state)]
    return [
        (Status.ERROR_SUCCESS, ResourceState.OFFLINE),
        (Status.ERROR_IO_PENDING, ResourceState.OFFLINE),
        (Status.ERROR_IO_PENDING, ResourceState.OFFLINE_PENDING),
    ]


def _wrong_answer(
    rule: RuleID, before: ClusterState, outcome: Outcome, name: Folded, allowed: list[_Answer]
) -> Iterator[Violation]:
    """Check an outcome against the allowed pairs. If there are none, it must be a refusal."""
    if not allowed:
        yield from wrong_refusal(rule, before, outcome, _refused_request(before, name))
        return
    after = outcome.state
    if not any(
        status.satisfied_by(outcome.status) and _is_in(after, name, state)
        for status, state in allowed
    ):
        now = _state_name(after, name) if name in after.resources else "gone"
        yield violation(
            rule,
            f"{outcome.status.name}, and {name} is {now}",
            " or ".join(f"{status.name} and {state_label(state)}" for status, state in allowed),
        )


def _refused_request(before: ClusterState, name: Folded) -> Status:
    if before.is_served and name not in before.resources:
        return Status.ERROR_RESOURCE_NOT_FOUND
    pending = before.is_served and _is_in(before, name, *_PENDING)
    return Status.ERROR_INVALID_STATE if pending else Status.UNSPECIFIED_FAILURE


def _refused_deletion(before: ClusterState, name: Folded) -> Status | None:
    """Return the status with which a deletion must fail, or None if it must succeed."""
    if not before.is_served:
        return Status.UNSPECIFIED_FAILURE
    if name not in before.resources:
        return Status.ERROR_RESOURCE_NOT_FOUND
    if _is_online(before, name):
        return Status.ERROR_RESOURCE_ONLINE
    if not _is_in(before, name, *STOPPED):
        return Status.UNSPECIFIED_FAILURE
    needed = any(name in other.dependencies for other in before.resources.values())
    return Status.ERROR_DEPENDENT_RESOURCE_EXISTS if needed else None


def _refused_move(before: ClusterState, event: MoveClusterGroup) -> Status | None:
    """Return the status of a move that must change nothing, or None if the group must move."""
    group = fold(event.group)
    if not before.is_served:
        return Status.UNSPECIFIED_FAILURE
    if group not in before.groups:
        return Status.ERROR_GROUP_NOT_FOUND
    if event.node is not None and fold(event.node) == before.groups[group].owner:
        return Status.ERROR_SUCCESS
    is_refused = _is_busy(before, group) or not _new_hosts(before, event)
    return Status.UNSPECIFIED_FAILURE if is_refused else None


def _is_busy(state: ClusterState, group: Folded) -> bool:
    """Return whether a group is moving, or has a pending resource."""
    pending = any(_is_in(state, name, *_PENDING) for name in state.members(group))
    return pending or state.groups[group].target is not None


def _new_hosts(before: ClusterState, event: MoveClusterGroup) -> set[Folded]:
    """Return the nodes to which a group may be moved."""
    hosts = _hosts_of(before, fold(event.group)) - {before.groups[fold(event.group)].owner}
    return hosts if event.node is None else hosts & {fold(event.node)}


def _hosts_of(state: ClusterState, group: Folded) -> set[Folded]:
    """Return the active nodes that are possible owners of every resource in a group."""
    hosts = {name for name, node in state.nodes.items() if node.up}
    for name in state.members(group):
        hosts &= state.resources[name].possible_owners
    return hosts


def _targets(
    before: ClusterState, event: FailoverClusterGroup | FailbackClusterGroup, group: Folded
) -> set[Folded]:
    """Return the nodes to which a group may fail over or back; none if it has no reason to."""
    entry, members = before.groups[group], before.members(group)
    hosts, down = _hosts_of(before, group) - {entry.owner}, not before.nodes[entry.owner].up
    if any(_is_in(before, name, *_PENDING) for name in members):
        return set()
    if entry.target is not None:
        runs = any(_is_online(before, name) for name in members)
        return set() if runs or isinstance(event, FailbackClusterGroup) else hosts & {entry.target}
    if isinstance(event, FailoverClusterGroup):
        failed = any(_is_in(before, name, ResourceState.FAILED) for name in members)
        return hosts if down or failed else set()
    preferred = list(entry.preferred)
    if entry.owner in preferred:
        preferred = preferred[: preferred.index(entry.owner)]
    return set([node for node in preferred if node in hosts and not down][:1])


def _wrong_return(
    reading: Reading, before: ClusterState, outcome: Outcome, group: Folded
) -> Iterator[Violation]:
    """Check that each resource is in its persistent state once a move has completed.

    The providers of a resource that should be online also come online. An online may fail (A25,
    A27), and its dependents then wait or give up. The call may return before the resources start.
    """
    after, members = outcome.state, before.members(group)
    persistent = {name for name in members if before.resources[name].persistent_online}
    wanted = persistent.union(*(_dependencies(before, name) for name in persistent))
    for name in members:
        idle = not _is_online(after, name) and not _has_reason_to_wait(reading, before, after, name)
        if idle if name in wanted else _is_in(after, name, *_RUNNING):
            yield violation(
                RuleID.MOVE_GROUP,
                f"{name} is {_state_name(after, name)} after the move of {group}",
                f"{name} {'Online' if name in wanted else 'not running'}, its persistent state",
            )


def _has_reason_to_wait(
    reading: Reading, before: ClusterState, after: ClusterState, name: Folded
) -> bool:
    """Return whether it is still starting, or its own failure or a provider's has stopped it."""
    return (
        _is_in(after, name, ResourceState.ONLINE_PENDING)
        or (
            _is_in(after, name, ResourceState.FAILED)
            and online_may_fail(reading, before, after, name)
        )
        or _provider_failed(reading, before, after, name)
    )


def _provider_failed(
    reading: Reading, before: ClusterState, after: ClusterState, name: Folded
) -> bool:
    """Return whether a provider has failed in a restore."""
    return name in after.resources and any(
        _is_in(after, other, ResourceState.FAILED)
        and online_may_fail(reading, before, after, other)
        for other in _dependencies(after, name)
    )


def _dependencies(state: ClusterState, name: Folded) -> set[Folded]:
    """Return the direct and indirect providers of a resource within its group."""
    group, found, waiting = state.resources[name].group, set[Folded](), [name]
    while waiting:
        for other in state.resources[waiting.pop()].dependencies - found:
            if other in state.resources and state.resources[other].group == group:
                found.add(other)
                waiting.append(other)
    return found


def _dependents(state: ClusterState, name: Folded) -> set[Folded]:
    """Return the direct and indirect dependents of a resource within its group."""
    return {other for other in state.resources if name in _dependencies(state, other)}
