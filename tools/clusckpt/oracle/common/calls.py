"""Facts about one event or line that several stages need."""

from typing import Final

from clusckpt.files.traces.trace_line import status_number
from clusckpt_model.buffers import read_string
from clusckpt_model.names import Folded, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import Event
from clusckpt_spec.formats.trace import UNKNOWN, LoggedEvent, Observation, TraceLine

_ABOUT_CHECKPOINTS: Final = frozenset({REGISTRY_RESTORE_FAILED, SAVE_FAILED, CRYPTO_RESTORE_FAILED})


def resource_of(event: Event) -> Folded:
    """Return the resource that an event names, or an empty name."""
    return fold(getattr(event, "resource", ""))


def input_text(event: events.ClusterResourceControl) -> str | None:
    """Return the input of a control code, also if it is given as the bytes of a proper string."""
    if event.input_bytes is None:
        return event.input
    string = read_string(bytes.fromhex(event.input_bytes))
    return None if string.flaws else string.text


def is_on_checkpoint(event: Event, cluster: Cluster, resource: Folded | None = None) -> bool:
    """Return whether a call is on a key under a checkpoint of one resource, or else of any."""
    if not isinstance(event, events.KeyEvent):
        return False
    path = key_path(event.key, event.view, cluster.platform)
    resources = (own for own in cluster.resources if resource in {None, fold(own.name)})
    roots = (*own.registry_checkpoints for own in resources)
    return any(lies_under(key_path(own.key, own.view, cluster.platform), path) for own in roots)


def is_online_trigger(event: events.Event | type[events.Event]) -> bool:
    """Return whether a resource may have come online after an event that a test can cause.

    This excludes a change of the quorum or of the whole database.
    """
    traits = event.traits
    is_external = traits.origin != "service"
    return is_external and traits.starts != "none" and not traits.can_change("quorum", "lists")


def call_failed(line: TraceLine) -> bool:
    """Return whether a line's call returned an error, so that nothing should have changed."""
    succeeded = (Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING)
    returned = line.returned
    return returned is not None and returned != UNKNOWN and status_number(returned) not in succeeded


def may_be_pending(line: TraceLine) -> bool:
    """Return whether a line's call may have left its work unfinished."""
    returned = line.returned
    if not returned:
        return False
    return returned == UNKNOWN or status_number(returned) == Status.ERROR_IO_PENDING


def polled_state(line: TraceLine, resource: Folded, group: Folded | None) -> str | None:
    """Return the state that a line shows of a resource, or else of its group."""
    seen = line.observed or Observation()
    own = (state for name, state in seen.states.items() if fold(name) == resource)
    of_group = (state for name, state in seen.groups.items() if fold(name) == group)
    return next(own, None) or next(of_group, None)


def polled_owners(line: TraceLine, group: Folded | None) -> set[Folded]:
    """Return the owner that a line shows of a group, or an empty set."""
    polled = line.observed.owners.items() if line.observed else ()
    return {fold(node) for name, node in polled if fold(name) == group}


def checkpoint_events(seen: Observation | None) -> list[LoggedEvent]:
    """Return the entries of the event log that concern a checkpoint. All others are ignored."""
    entries = (seen and seen.logged) or ()
    return [entry for entry in entries if entry.id in _ABOUT_CHECKPOINTS]
