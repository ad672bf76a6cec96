"""Partial-order reduction: skip orderings of internal steps that cannot affect the result.

A resource that was observed online but is still pending in a candidate must finish coming online.
If no other resource has a checkpoint on anything that it restores, its steps are independent of all
other steps. They can then be taken first, instead of in every possible interleaving.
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
    """Return the resources that were observed online after a line."""
    states = {} if line.observed is None else line.observed.states
    return frozenset(fold(name) for name, label in states.items() if label == ONLINE)


def ample_steps(
    state: ClusterState, rules: Rulebook, online: frozenset[Folded]
) -> list[InternalEvent]:
    """Return an ample set: the enabled internal steps, without those that can be postponed.

    Args:
        state: the cluster.
        rules: the rulebook of the reading to apply.
        online: the resources observed online. States in which they are not online may be omitted.
    """
    every = list(internal_events(state, rules))
    for name in _finishing(state, online):
        own = [event for event in every if _is_of(event, state.resources[name])]
        if own:
            return own
    return every


def _finishing(state: ClusterState, online: frozenset[Folded]) -> Iterator[Folded]:
    """Yield the resources that must come online and can do so independently of the others."""
    for name in sorted(_pending(state, online)):
        waits_for = (state.resources.get(one) for one in state.resources[name].dependencies)
        ready = all(one is not None and one.state is ResourceState.ONLINE for one in waits_for)
        if ready and not _is_shared(state, name):
            yield name


def _pending(state: ClusterState, names: Iterable[Folded]) -> set[Folded]:
    """Return the named resources that are pending, and transitively their pending dependencies."""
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
    """Return whether another resource has a checkpoint on anything that this resource restores."""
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
