"""Dependencies: what is online before a resource, and offline after it.

MsCS/resource-dependencies: dependencies exist only inside one group; a dependent goes offline
before, and comes online after, all of its dependencies.
"""

from collections.abc import Sequence

from clusckpt.core.names import Folded
from clusckpt.core.rules import Rulebook, Transition
from clusckpt.core.state import ClusterState
from clusckpt.core.steps.elementary import (
    RUNNING,
    begin_offline,
    complete_offline,
    may_begin_online,
    save,
    unsaved,
)
from clusckpt.core.steps.restore import finish_online
from clusckpt_spec.api.states import ResourceState


def in_dependency_order(state: ClusterState, group: Folded) -> list[Folded]:
    """The resources of a group, each after those it depends on, otherwise in order of name."""
    left, order = state.members(group), list[Folded]()
    while left:
        ready = next(name for name in left if state.resources[name].dependencies.isdisjoint(left))
        left.remove(ready)
        order.append(ready)
    return order


def resources_to_start(state: ClusterState, name: Folded) -> list[Folded]:
    """What has to begin to come online for a resource: what it needs and does not run, then it."""
    stopped = [
        other
        for other in _transitive_dependencies(state, name)
        if state.resources[other].state not in RUNNING
    ]
    order = in_dependency_order(state, state.resources[name].group)
    return [other for other in order if other in stopped or other == name]


def running_dependents(state: ClusterState, name: Folded) -> list[Folded]:
    """What depends on a resource and runs, each before those it depends on."""
    order = reversed(in_dependency_order(state, state.resources[name].group))
    return [
        other
        for other in order
        if state.resources[other].state in RUNNING
        and name in _transitive_dependencies(state, other)
    ]


def should_auto_start(state: ClusterState, name: Folded) -> bool:
    """Whether the cluster service brings a resource online by itself, now.

    Its persistent state is Online, or that of something that depends on it; and all that it
    depends on is online, or coming online.
    """
    if not may_begin_online(state, name):
        return False
    started = (ResourceState.ONLINE, ResourceState.ONLINE_PENDING)
    if any(
        state.resources[other].state not in started for other in _direct_dependencies(state, name)
    ):
        return False
    return any(
        state.resources[other].persistent_online
        and (other == name or name in _transitive_dependencies(state, other))
        for other in state.members(state.resources[name].group)
    )


def _transitive_dependencies(state: ClusterState, name: Folded) -> set[Folded]:
    """Everything that a resource of a group depends on, directly or not."""
    visited: set[Folded] = set()
    waiting = _direct_dependencies(state, name)
    while waiting:
        provider = waiting.pop()
        if provider not in visited:
            visited.add(provider)
            waiting += _direct_dependencies(state, provider)
    return visited


def _direct_dependencies(state: ClusterState, name: Folded) -> list[Folded]:
    """What a resource depends on, as far as its group still has it."""
    resource = state.resources[name]
    return [
        provider
        for provider in resource.dependencies
        if provider in state.resources and state.resources[provider].group == resource.group
    ]


def all_online(
    rules: Rulebook, transition: Transition, names: Sequence[Folded]
) -> frozenset[Transition]:
    """Every transition in which the pending ones of these resources have come online, or failed."""
    ends = frozenset({transition})
    for name in names:
        reached: dict[ClusterState, Transition] = {}
        for previous in ends:
            for end in finish_online(rules, previous, name):
                reached.setdefault(end.state, end)
        ends = frozenset(reached.values())
    return ends


def all_offline(rules: Rulebook, transition: Transition, names: Sequence[Folded]) -> Transition:
    """The transition in which these resources have gone offline in good order, dependents first."""
    for name in names:
        if transition.state.resources[name].state is ResourceState.ONLINE:
            transition = begin_offline(rules, transition, name)
        if transition.state.resources[name].state is ResourceState.OFFLINE_PENDING:
            for checkpoint in unsaved(rules, transition.state, name):
                transition = save(transition, name, checkpoint)
            transition = complete_offline(rules, transition, name)
    return transition
