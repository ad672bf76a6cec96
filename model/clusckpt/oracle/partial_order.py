"""Partial-order reduction: steps of the cluster service of which the order makes no difference.

A resource that was seen online, and that is still on its way there, has to finish. While it does,
it neither changes what others can do nor the reverse, if nothing of what it restores is theirs as
well. So its steps can be taken before all others, instead of in every order among them.
"""

from collections.abc import Iterable, Iterator

from clusckpt.core.containers import container_id
from clusckpt.core.names import Folded, fold, overlap
from clusckpt.core.rules import Rulebook
from clusckpt.core.state import Checkpoint, ClusterState, Resource
from clusckpt.core.steps import internal_events
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import TraceLine

ONLINE = state_label(ResourceState.ONLINE)


def seen_online(line: TraceLine) -> frozenset[Folded]:
    """The resources that were seen online after a line."""
    states = {} if line.observed is None else line.observed.states
    return frozenset(fold(name) for name, label in states.items() if label == ONLINE)


def ample_steps(
    state: ClusterState, rules: Rulebook, online: frozenset[Folded]
) -> list[InternalEvent]:
    """What the cluster service may do next, without what can as well be done later.

    Args:
        state: the cluster.
        rules: the rulebook of the reading to judge by.
        online: the resources that were seen online; states in which they are not may be left out.
    """
    every = list(internal_events(state, rules))
    for name in _finishing(state, online):
        own = [event for event in every if _is_of(event, state.resources[name])]
        if own:
            return own
    return every


def _finishing(state: ClusterState, online: frozenset[Folded]) -> Iterator[Folded]:
    """The resources that have to come online before all seen ones are, and that nobody disturbs."""
    for name in sorted(_pending(state, online)):
        waits_for = (state.resources.get(one) for one in state.resources[name].dependencies)
        ready = all(one is not None and one.state is ResourceState.ONLINE for one in waits_for)
        if ready and not _is_shared(state, name):
            yield name


def _pending(state: ClusterState, names: Iterable[Folded]) -> set[Folded]:
    """Those that are still coming online, with what they wait for that is still coming online."""
    found: set[Folded] = set()
    waiting = list(names)
    while waiting:
        name = waiting.pop()
        resource = state.resources.get(name)
        if resource and resource.state is ResourceState.ONLINE_PENDING and name not in found:
            found.add(name)
            waiting += resource.dependencies
    return found


def _is_of(event: InternalEvent, resource: Resource) -> bool:
    return getattr(event, "resource", None) == resource.name


def _is_shared(state: ClusterState, name: Folded) -> bool:
    """Whether another resource has a checkpoint on something that this one restores."""
    own = state.resources[name].checkpoints.values()
    others = (
        entry
        for other, resource in state.resources.items()
        if other != name
        for entry in resource.checkpoints.values()
    )
    return any(_meet(one, other) for other in others for one in own)


def _meet(one: Checkpoint, other: Checkpoint) -> bool:
    if one.root and other.root:
        return overlap(one.folded_root, other.folded_root)
    return one.name.kind is other.name.kind and container_id(one.given) == container_id(other.given)
