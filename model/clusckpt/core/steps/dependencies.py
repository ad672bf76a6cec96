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
from clusckpt.core.steps.restore import completed
from clusckpt_spec.api.states import ResourceState


def in_dependency_order(state: ClusterState, group: Folded) -> list[Folded]:
    """The resources of a group, each after those it depends on, otherwise in order of name."""
    left, order = state.members(group), list[Folded]()
    while left:
        ready = next(name for name in left if state.resources[name].dependencies.isdisjoint(left))
        left.remove(ready)
        order.append(ready)
    return order


def needed(state: ClusterState, name: Folded) -> list[Folded]:
    """What has to begin to come online for a resource: what it needs and does not run, then it."""
    resting = [one for one in _above(state, name) if state.resources[one].state not in RUNNING]
    order = in_dependency_order(state, state.resources[name].group)
    return [one for one in order if one in resting or one == name]


def dependents(state: ClusterState, name: Folded) -> list[Folded]:
    """What depends on a resource and runs, each before those it depends on."""
    order = reversed(in_dependency_order(state, state.resources[name].group))
    return [
        one for one in order if state.resources[one].state in RUNNING and name in _above(state, one)
    ]


def wanted(state: ClusterState, name: Folded) -> bool:
    """Whether the cluster service brings a resource online by itself, now.

    Its persistent state is Online, or that of something that depends on it; and all that it
    depends on is online, or coming online.
    """
    if not may_begin_online(state, name):
        return False
    started = (ResourceState.ONLINE, ResourceState.ONLINE_PENDING)
    if any(state.resources[one].state not in started for one in _needs(state, name)):
        return False
    return any(
        state.resources[one].persistent_online and (one == name or name in _above(state, one))
        for one in state.members(state.resources[name].group)
    )


def _above(state: ClusterState, name: Folded) -> set[Folded]:
    """Everything that a resource of a group depends on, directly or not."""
    found: set[Folded] = set()
    waiting = _needs(state, name)
    while waiting:
        one = waiting.pop()
        if one not in found:
            found.add(one)
            waiting += _needs(state, one)
    return found


def _needs(state: ClusterState, name: Folded) -> list[Folded]:
    """What a resource depends on, as far as its group still has it."""
    resource = state.resources[name]
    return [
        one
        for one in resource.dependencies
        if one in state.resources and state.resources[one].group == resource.group
    ]


def all_online(
    rules: Rulebook, transition: Transition, names: Sequence[Folded]
) -> frozenset[Transition]:
    """Every transition in which the pending ones of these resources have come online, or failed."""
    ends = frozenset({transition})
    for name in names:
        reached: dict[ClusterState, Transition] = {}
        for one in ends:
            for end in completed(rules, one, name):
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
