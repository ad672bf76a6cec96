"""What `pace` needs to know of the deadlines that `following.ordinary.restarts` computes."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from clusckpt_model.names import Folded
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.states import ResourceState


class Restarts(NamedTuple):
    """The resources that may be waiting to restart after a restore of the database.

    Attributes:
        node: where it was restored. On another node, the group's arrival explains a start.
        is_in_time: for each resource, whether its restart can still come.
    """

    node: Folded
    is_in_time: Mapping[Folded, bool]

    def applies(self, name: Folded, state: ClusterState, expected: ResourceState) -> bool:
        """Return whether a resource has a deadline, and is in some state on the restored node."""
        if name not in self.is_in_time or name not in state.resources:
            return False
        return state.resources[name].state is expected and state.owner_of(name) == self.node

    def has_expired_since(self, earlier: Restarts) -> bool:
        """Return whether some deadline has passed between an earlier line and this one."""
        late = (name for name, is_in_time in self.is_in_time.items() if not is_in_time)
        return any(map(earlier.is_in_time.get, late))

    def in_progress(self, state: ClusterState) -> frozenset[Folded]:
        """Return the resources whose restart has begun, and has not finished."""
        starting = ResourceState.ONLINE_PENDING
        return frozenset(name for name in self.is_in_time if self.applies(name, state, starting))


NO_RESTARTS: Final = Restarts(Folded(""), {})
