"""Behavior that a conformance run must tolerate or not test, because no document specifies it."""

from clusckpt.oracle.common import tolerant_rulebook
from clusckpt_model.backups import backup_id
from clusckpt_model.names import fold
from clusckpt_model.state import ClusterState, Quorum
from clusckpt_model.steps.elementary import RUNNING
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent

__all__ = ["is_unspecified", "tolerant_rulebook"]

_CODE = events.ClusterResourceControl


def is_unspecified(state: ClusterState, event: AnyEvent) -> bool:
    """Whether no document gives the result of a call in a state. Only `error_paths` sends it."""
    resource = state.resources.get(fold(getattr(event, "resource", "")))
    only_reads = isinstance(event, _CODE) and not control_code(event.code).needs_all_access
    if event.traits.origin == "request" and not only_reads:
        group = state.groups.get(fold(getattr(event, "group", resource.group if resource else "")))
        is_owner_down = state.is_served and group is not None and not state.nodes[group.owner].up
        if is_owner_down or state.quorum is Quorum.FULL:
            return True
    match event:
        case events.RestoreClusterDatabase(node=node, path=path):
            return not state.nodes[fold(node)].up or backup_id(path) not in state.backups
        case events.FailClusterResource(resource=name) if resource is not None:
            dependents = (
                other for other in state.resources.values() if fold(name) in other.dependencies
            )
            return resource.state not in RUNNING or any(
                other.state in RUNNING for other in dependents
            )
        case _:
            return False
