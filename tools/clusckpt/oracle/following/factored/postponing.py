"""Partial-order reduction for a slow move in the ordinary run.

While a move may take any time, each of n resources can be in three states on each of two nodes, so
the control states grow as 3**n. A line usually depends on few of the resources. An optional step of
any other resource can as well be taken during a later line, so the state before that step stands
for the states after it.

For example, a group with resources R1 to R10 is moving, and a line writes to the key of R1. What
matters is how far R1 has got, so only its steps are explored. But R1 cannot start on the new node
until all the others have stopped. `enabling_steps` therefore lets them stop too, in one fixed order
instead of every order.
"""

from collections.abc import Collection, Iterable, Iterator
from collections.abc import Set as AbstractSet

from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.following.factored.component import Product
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt_model.names import Folded
from clusckpt_model.state import STOPPED, ClusterState
from clusckpt_spec.formats.events import InternalEvent


def cells_with_changes(product: Product) -> Iterator[Cell]:
    """Yield the cells that may have something to capture."""
    for cell, states in product.cells.items():
        shapes = {shape for shape, _ in states.rows}
        resources = (*shape.state.resources.values() for shape in shapes)
        if any(resource.dirty or resource.doubtful for resource in resources):
            yield cell


def enabling_steps(
    state: ClusterState, wanted: Iterable[Folded], optional: Collection[InternalEvent]
) -> set[InternalEvent]:
    """Return the postponed steps that must be taken so that the wanted resources can go on.

    For each wanted resource, these are the steps of one of the resources that it waits for. It has
    to wait for all of those, so their order makes no difference.
    """
    able = {*map(resource_of, optional)}
    first = {min(able & _awaited(state, name), default=None) for name in wanted}
    return {event for event in optional if resource_of(event) in first}


def _awaited(state: ClusterState, name: Folded) -> AbstractSet[Folded]:
    """Return the resources that must start or stop before a resource can go on."""
    members = state.members(state.resources[name].group)
    is_moving = state.is_moving(name)
    if is_moving and state.resources[name].state in STOPPED:
        return {*members}
    found = set[Folded]()
    waiting = [name]
    while waiting:
        current = waiting.pop()
        for other in members:
            dependent, provider = (other, current) if is_moving else (current, other)
            if provider in state.resources[dependent].dependencies and other not in found:
                found.add(other)
                waiting.append(other)
    return found
