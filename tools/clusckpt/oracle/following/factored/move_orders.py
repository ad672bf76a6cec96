"""Partial-order reduction for a move in the full search.

The resources of a moving group stop and start in any order. If the next observation needs a step
in every run, and the step shares no data with other steps, it can be taken first.
"""

from collections.abc import Collection, Sequence

from clusckpt.oracle.common.calls import resource_of
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import GroupState, ResourceState, group_label, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import InternalEvent
from clusckpt_spec.formats.trace import Observation

_ORDER = (
    ResourceState.ONLINE_PENDING,
    ResourceState.ONLINE,
    ResourceState.OFFLINE_PENDING,
    ResourceState.OFFLINE,
)
_RANKS = {state_label(state): rank for rank, state in enumerate(_ORDER)}
"""The states in the order in which a resource passes them on the old node."""

_STARTED = frozenset(map(state_label, _ORDER[:2]))
_Stop = events.TakeOffline | events.DllOffline


class MoveOrders:
    """Chooses the steps of some moving groups that can lead to one observation."""

    def __init__(
        self, groups: Collection[Folded], seen: Observation, shared: Collection[Folded]
    ) -> None:
        """`shared` has the resources that share a cell."""
        self._groups, self._shared = sorted(groups), shared
        self._states = {fold(name): label for name, label in seen.states.items()}
        self._owners = {fold(group): fold(node) for group, node in seen.owners.items()}
        online = group_label(GroupState.ONLINE)
        self._online = {fold(group) for group, label in seen.groups.items() if label == online}

    def ample(
        self, state: ClusterState, possible: Sequence[InternalEvent]
    ) -> Sequence[InternalEvent]:
        """Return the possible steps, without those that another order makes unnecessary."""
        # A coupled checkpoint can fail its resource, after which the order matters.
        if any(resource.checkpoints for resource in state.resources.values()):
            return possible
        for group in self._groups:
            members = state.members(group)
            steps = [event for event in possible if resource_of(event) in members]
            needed: Sequence[InternalEvent]
            if state.groups[group].target is None:
                needed = self._needed_starts(state, group, steps)
            else:
                stops = [event for event in steps if isinstance(event, _Stop)]
                stops = [stop for stop in stops if fold(stop.resource) not in self._shared]
                must_leave = self._must_leave(state, group)
                needed = [
                    stop for stop in stops if must_leave or self._differs(state, stop.resource)
                ]
                # Any of these stops means that the whole group leaves, so one stands for all.
                final = [stop for stop in stops if self._shown(state, fold(stop.resource))]
                possible = [event for event in possible if needed or event not in final[1:]]
            if needed:
                return needed[:1]
        return possible

    def must_go_on(self, state: ClusterState) -> bool:
        """Return whether the observation contradicts the owner or a state in a moving group."""
        return any(
            self._has_other_owner(state, group)
            or any(self._differs(state, name) for name in state.members(group))
            for group in self._groups
        )

    def _needed_starts(
        self, state: ClusterState, group: Folded, steps: Sequence[InternalEvent]
    ) -> Sequence[InternalEvent]:
        """Return the steps that the observation needs in a group that cannot move again."""
        states = {state.resources[name].state for name in state.members(group)}
        entry = state.groups[group]
        if ResourceState.FAILED in states or entry.preferred[:1] not in {(), (entry.owner,)}:
            return ()
        return [
            event
            for event in steps
            if isinstance(event, events.BringOnline | events.DllOnline)
            if (shown := self._shown(state, name := fold(event.resource))) in _STARTED
            if shown != state_label(state.resources[name].state)
            if isinstance(event, events.BringOnline) or name not in self._shared
        ]

    def _must_leave(self, state: ClusterState, group: Folded) -> bool:
        """Return whether the observation is possible only after the transfer."""
        return self._has_other_owner(state, group) or any(
            _RANKS.get(self._shown(state, name) or "", len(_RANKS))
            < _RANKS.get(state_label(state.resources[name].state), len(_RANKS))
            for name in state.members(group)
        )

    def _has_other_owner(self, state: ClusterState, group: Folded) -> bool:
        return self._owners.get(group) not in {None, state.groups[group].owner}

    def _differs(self, state: ClusterState, resource: str) -> bool:
        name = fold(resource)
        return self._shown(state, name) not in {None, state_label(state.resources[name].state)}

    def _shown(self, state: ClusterState, name: Folded) -> str | None:
        if state.resources[name].group in self._online:
            return state_label(ResourceState.ONLINE)
        return self._states.get(name)
