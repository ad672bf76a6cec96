"""Classify events by the part of the cluster that they reach.

Code that dispatches on these classes ends in `assert_never`, so a new event type is a type error
until it is listed here.
"""

from collections.abc import Collection, Mapping
from itertools import islice
from typing import Any, assert_never

from clusckpt.core.names import fold
from clusckpt.core.state import ClusterState
from clusckpt.core.steps import Outcome
from clusckpt.core.steps.internal import CaptureStep
from clusckpt.oracle.factored.cell import CellStates, KeyEvent
from clusckpt.oracle.factored.layout import Cell
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent

ContainerEvent = events.CryptGenKey | events.CryptSetProvParam
CheckpointEvent = CaptureStep | events.RestoreCheckpoint | events.LoseStoredCopy
ResourceEvent = (
    events.CreateClusterResource
    | events.OnlineClusterResource
    | events.OfflineClusterResource
    | events.FailClusterResource
    | events.DeleteClusterResource
    | events.RecreateCheckpoints
    | events.BringOnline
    | events.DllOnline
    | events.DllOffline
    | events.DllTerminate
    | events.DropStoredCopies
)
GroupEvent = events.MoveClusterGroup | events.FailoverClusterGroup | events.FailbackClusterGroup
ClusterEvent = (
    events.NodeCrash
    | events.NodeJoin
    | events.CaptureDelayPasses
    | events.QuorumChange
    | events.BackupClusterDatabase
    | events.RestoreClusterDatabase
)
"""Events that happen in every component."""

_NO_EFFECT_ON_CELLS = (
    KeyEvent
    | ContainerEvent
    | CaptureStep
    | events.ClusterResourceControl
    | events.LoseStoredCopy
    | events.CreateClusterResource
)
"""The control state takes these only for coupled data or for a name that no cell has."""


def affected_cells(
    before: ClusterState, cells: Mapping[Cell, CellStates], event: AnyEvent, outcome: Outcome
) -> list[Cell]:
    """Return the cells that must take part in a step of the control state."""
    if isinstance(event, _NO_EFFECT_ON_CELLS):
        return []
    if isinstance(event, ClusterEvent):
        return [
            cell for cell, states in cells.items() if not _is_bystander(before, cell, states, event)
        ]
    named = {move.arguments[0] for move in outcome.moves if move.arguments}
    if isinstance(event, GroupEvent):
        named = set(outcome.state.members(fold(event.group))) if named else named
        if isinstance(event, events.FailoverClusterGroup) and _is_at_rest(before, named, cells):
            return []
    elif not isinstance(event, ResourceEvent | events.RestoreCheckpoint):
        assert_never(event)
    return [cell for cell in cells if not named.isdisjoint(cell.resources)]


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
