"""The steps that a Python class is not assumed to take unseen, if it lacks `state` or `owner`.

The model may restart or move a group at any time. docs/reference/classes.md allows that only in a
call that gives a cause for it. What a class does show is compared with the whole model.
"""

from collections.abc import Iterable
from typing import Final

from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation

Steps = tuple[type[events.AnyEvent], ...]

_RECOVERY: Final = (events.BringOnline, events.FailoverClusterGroup, events.FailbackClusterGroup)
_MAY_RESTART: Final = (ResourceState.FAILED, ResourceState.ONLINE_PENDING)  # A start can fail.


def shows_placement(seen: Observation) -> bool:
    """Return whether an observation has both states and owners."""
    return bool(seen.states and seen.owners)


def excluded_before_call(seen: Observation) -> Steps:
    """Return the steps that did not happen between the previous call and this one.

    For example, a class restores nothing when it moves a failed resource. An unseen failover just
    before the call would excuse that, because the move would have nothing to do.
    """
    return () if shows_placement(seen) else _RECOVERY


def excluded_in_call(
    event: events.AnyEvent, seen: Observation, states: Iterable[ClusterState]
) -> Steps:
    """Return the steps that did not follow an event, given the states right after it.

    For example, the model may restart a resource that was just taken offline, for the sake of a
    dependent. The next `online` would then have nothing to restore.
    """
    if seen.states or isinstance(event, events.RestoreClusterDatabase | events.NodeJoin):
        return ()
    can_start = event.traits.starts != "none" or isinstance(event, events.CaptureDelayPasses)
    return () if can_start and any(map(_has_cause_to_recover, states)) else _RECOVERY


def _has_cause_to_recover(state: ClusterState) -> bool:
    if any(resource.state in _MAY_RESTART for resource in state.resources.values()):
        return True
    return any(
        group.preferred or not state.nodes[group.owner].up for group in state.groups.values()
    )
