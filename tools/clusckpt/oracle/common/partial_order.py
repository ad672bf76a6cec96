"""Partial-order reduction: skip orderings of internal steps that cannot affect the result.

A resource that was observed online but is still pending in a candidate must finish coming online.
If no other resource has a checkpoint on anything that it restores, its steps are independent of all
other steps. They can then be taken first, instead of in every possible interleaving.
"""

from collections.abc import Iterable, Iterator

from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import Checkpoint, ClusterState, Resource
from clusckpt_model.steps import internal_events
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import TraceLine

ONLINE = state_label(ResourceState.ONLINE)


def observed_online(line: TraceLine) -> frozenset[Folded]:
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
    enabled = list(internal_events(state, rules))
    for name in _independent_pending(state, online):
        of_resource = [event for event in enabled if _belongs_to(event, state.resources[name])]
        if of_resource:
            return of_resource
    return enabled


def _independent_pending(state: ClusterState, online: frozenset[Folded]) -> Iterator[Folded]:
    """Yield the resources that must come online and can do so independently of the others."""
    for name in sorted(_pending_with_dependencies(state, online)):
        providers = (state.resources.get(other) for other in state.resources[name].dependencies)
        ready = all(
            provider is not None and provider.state is ResourceState.ONLINE
            for provider in providers
        )
        if ready and not shares_data(state, name):
            yield name


def _pending_with_dependencies(state: ClusterState, names: Iterable[Folded]) -> set[Folded]:
    """Return the named resources that are pending, and transitively their pending dependencies."""
    pending: set[Folded] = set()
    stack = list(names)
    while stack:
        name = stack.pop()
        resource = state.resources.get(name)
        if resource and resource.state is ResourceState.ONLINE_PENDING and name not in pending:
            pending.add(name)
            stack += resource.dependencies
    return pending


def _belongs_to(event: InternalEvent, resource: Resource) -> bool:
    return getattr(event, "resource", None) == resource.name


def shares_data(state: ClusterState, name: Folded) -> bool:
    """Return whether another resource has a checkpoint on anything that this resource restores."""
    checkpoints = state.resources[name].checkpoints.values()
    if not state.resources[name].checkpoints:
        return False
    others = (
        *resource.checkpoints.values()
        for other, resource in state.resources.items()
        if other != name
    )
    return any(
        _checkpoints_overlap(checkpoint, other) for other in others for checkpoint in checkpoints
    )


def _checkpoints_overlap(checkpoint: Checkpoint, other: Checkpoint) -> bool:
    if checkpoint.root and other.root:
        return overlap(checkpoint.folded_root, other.folded_root)
    return checkpoint.name.kind is other.name.kind and container_id(
        checkpoint.given
    ) == container_id(other.given)
