"""Find the cells that have to take part in a step of the control state.

Running every step in every cell would make a step as slow as the component is large. A cell can be
skipped if the step neither changes its data nor depends on it.

For example, R1 has the root A and R2 the root B, and both run on N1. When R1 finishes its start,
only the cell of A takes part, because it has to be restored by then. A crash of N1 involves both
cells. A crash of N2 involves neither, unless the reading sends copies to other nodes, or a key is
open or denied.
"""

from collections.abc import Collection, Mapping
from itertools import islice
from operator import attrgetter
from typing import Any

from clusckpt.oracle.following.factored.cell import CellStates
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent


def affected_cells(
    before: ClusterState, cells: Mapping[Cell, CellStates], event: AnyEvent, outcome: Outcome
) -> list[Cell]:
    """Return the cells that must take part in a step of the control state."""
    reach = event.traits.reach
    # The control state takes these only for coupled data or for a name that no cell has.
    if reach in {"key", "container", "checkpoint"} and not event.traits.can_change("states"):
        return []
    if isinstance(event, (events.ClusterResourceControl, events.CreateClusterResource)):
        return []
    if reach == "cluster":
        return [
            cell for cell, states in cells.items() if not _is_bystander(before, cell, states, event)
        ]
    named = {move.arguments[0] for move in outcome.moves if move.arguments}
    if reach == "group":
        named = set(outcome.state.members(fold(attrgetter("group")(event)))) if named else named
        if isinstance(event, events.FailoverClusterGroup) and _is_at_rest(before, named, cells):
            return []
    return [cell for cell in cells if not named.isdisjoint(cell.resources)]


def cause_of(before: ClusterState, event: AnyEvent) -> Folded | None:
    """Return the resource through which an event reaches others: the named or a failed one."""
    if isinstance(event, events.FailoverClusterGroup):
        members = before.members(fold(event.group))
        failed = ResourceState.FAILED
        return next((name for name in members if before.resources[name].state is failed), None)
    return fold(attrgetter("resource")(event)) if event.traits.reach == "resource" else None


def _is_at_rest(
    before: ClusterState, members: Collection[Any], cells: Mapping[Cell, CellStates]
) -> bool:
    """Whether a group can change its owner with nothing to save, restore or capture."""
    return all(
        before.resources[name].state is ResourceState.OFFLINE for name in members
    ) and not any(states.model.rules.has_side_effects for states in islice(cells.values(), 1))


def _is_bystander(before: ClusterState, cell: Cell, states: CellStates, event: AnyEvent) -> bool:
    """Whether a node comes or goes without changing a cell's data or its internal steps."""
    if states.model.rules.spreads_copies:
        return False
    if isinstance(event, events.NodeJoin):
        # The first node to return drops the copies of removed checkpoints.
        return before.is_served
    if not isinstance(event, events.NodeCrash):
        return False
    node = fold(event.node)
    return not any(
        name in before.resources and before.owner_of(name) == node for name in cell.resources
    ) and not any(shape.is_blocked for shape, _ in states.rows)
