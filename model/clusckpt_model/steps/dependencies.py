"""Resource dependencies, and the order in which they make resources start and stop.

MsCS/resource-dependencies: dependencies exist only within a group. A resource comes online after
all its dependencies and goes offline before them.
"""

from collections.abc import Iterable, Sequence
from functools import lru_cache
from graphlib import TopologicalSorter
from heapq import heappop, heappush

from clusckpt_model.names import Folded
from clusckpt_model.rules import Rulebook, Transition
from clusckpt_model.state import ClusterState
from clusckpt_model.steps.elementary import (
    RUNNING,
    begin_offline,
    complete_offline,
    fail,
    may_begin_online,
    save,
    terminate,
    unsaved,
)
from clusckpt_model.steps.restore import distinct, finish_online
from clusckpt_spec.api.states import ResourceState

_STARTED = (ResourceState.ONLINE, ResourceState.ONLINE_PENDING)


def in_dependency_order(state: ClusterState, group: Folded) -> list[Folded]:
    """Return a group's resources in topological order, dependencies first and ties by name."""
    providers = {name: _direct_dependencies(state, name) for name in state.members(group)}
    sorter = TopologicalSorter(providers)
    ready = list[Folded]()
    order = list[Folded]()
    sorter.prepare()
    while sorter.is_active():
        for name in sorter.get_ready():
            heappush(ready, name)
        order.append(heappop(ready))
        sorter.done(order[-1])
    return order


def resources_to_start(state: ClusterState, name: Folded) -> list[Folded]:
    """Return a resource's stopped dependencies in start order, followed by the resource."""
    stopped = {
        other
        for other in transitive_dependencies(state, [name])
        if state.resources[other].state not in RUNNING
    }
    order = in_dependency_order(state, state.resources[name].group) if stopped else [name]
    return [other for other in order if other in stopped or other == name]


def running_dependents(state: ClusterState, name: Folded) -> list[Folded]:
    """Return the running resources that depend on a resource, in the order in which they stop."""
    dependents: dict[Folded, None] = {}
    for other in in_dependency_order(state, state.resources[name].group):
        if any(
            needed == name or needed in dependents for needed in _direct_dependencies(state, other)
        ):
            dependents[other] = None
    return [other for other in reversed(dependents) if state.resources[other].state in RUNNING]


@lru_cache(maxsize=16)
def wanted_online(state: ClusterState) -> frozenset[Folded]:
    """Return the resources whose persistent state is Online, and all their dependencies."""
    persistent = [name for name, resource in state.resources.items() if resource.persistent_online]
    return frozenset(persistent).union(transitive_dependencies(state, persistent))


def should_auto_start(state: ClusterState, name: Folded) -> bool:
    """Return whether the Cluster service may now start a resource without an API call.

    The resource or one of its dependents must have the persistent state Online, and all its
    dependencies must be online or coming online. Nothing starts in a moving group.
    """
    if not may_begin_online(state, name) or state.is_moving(name):
        return False
    if any(
        state.resources[other].state not in _STARTED for other in _direct_dependencies(state, name)
    ):
        return False
    return state.resources[name].persistent_online or name in wanted_online(state)


def should_auto_stop(state: ClusterState, name: Folded) -> bool:
    """Return whether the Cluster service may now take a resource offline for a move.

    The resource must be online, and none of its dependents may be online or coming online.
    """
    if not state.is_moving(name) or state.resources[name].state is not ResourceState.ONLINE:
        return False
    return not any(
        name in other.dependencies and other.state in _STARTED for other in state.resources.values()
    )


def transitive_dependencies(state: ClusterState, names: Iterable[Folded]) -> set[Folded]:
    """Return the direct and indirect dependencies of some resources."""
    visited: set[Folded] = set()
    waiting = [*_direct_dependencies(state, name) for name in names]
    while waiting:
        provider = waiting.pop()
        if provider not in visited:
            visited.add(provider)
            waiting += _direct_dependencies(state, provider)
    return visited


def _direct_dependencies(state: ClusterState, name: Folded) -> list[Folded]:
    """Return the direct dependencies of a resource that still exist in its group."""
    resource = state.resources[name]
    return [
        provider
        for provider in resource.dependencies
        if provider in state.resources and state.resources[provider].group == resource.group
    ]


def all_online(
    rules: Rulebook, transition: Transition, names: Sequence[Folded]
) -> frozenset[Transition]:
    """Return every way in which the pending resources among `names` can come online or fail."""
    ends = frozenset({transition})
    for name in names:
        reached = (
            *_with_dependents_given_up(previous, finished, name)
            for previous in ends
            for finished in finish_online(rules, previous, name)
        )
        ends = distinct(reached, name)
    return ends


def _with_dependents_given_up(
    before: Transition, after: Transition, name: Folded
) -> list[Transition]:
    """If a resource has just failed, its waiting dependents keep waiting, fail or go offline."""
    was = before.state.resources[name].state
    now = after.state.resources[name].state
    if was is not ResourceState.ONLINE_PENDING or now is not ResourceState.FAILED:
        return [after]
    failed = offline = after
    for other in running_dependents(after.state, name):
        if after.state.resources[other].state is ResourceState.ONLINE_PENDING:
            failed = fail(failed, other)
            offline = terminate(fail(offline, other), other)
    return [after, failed, offline]


def all_offline(rules: Rulebook, transition: Transition, names: Sequence[Folded]) -> Transition:
    """Take resources through an orderly offline. `names` must list dependents first."""
    for name in names:
        if transition.state.resources[name].state is ResourceState.ONLINE:
            transition = begin_offline(rules, transition, name)
        if transition.state.resources[name].state is ResourceState.OFFLINE_PENDING:
            for checkpoint in unsaved(rules, transition.state, name):
                transition = save(transition, name, checkpoint)
            transition = complete_offline(rules, transition, name)
    return transition
