"""Infer the events that an incomplete log omits.

A trace's header can declare that some kinds of events are missing. If a line then matches no state,
the oracle tries inserting events of those kinds before and after the line.

Event log entries imply causes too. A failed restore (events 1024 and 1121) implies that a resource
was coming online while its tree or key container was blocked. A capture implies that the tree of an
online resource changed, and a failed capture (event 1080, as in KB897666) that its root was
deleted. No event is inferred for a condition that already holds in a state.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.following.explicit.state_set import States
from clusckpt.oracle.verdict import Assumption
from clusckpt_model.blocking import blocked_keys
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, parse_path
from clusckpt_model.registry import RegistryKey, canonical, find, observed_matches
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.state import Checkpoint, ClusterState
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Missing, Observation, ObservedKey, TraceLine

CAPTURED: Final = 0
"""A placeholder event ID for a capture that logged no failure."""

CheckpointReport = tuple[int, Folded, Checkpoint]
"""An event log ID, with the resource and the checkpoint that the entry is about."""


def blocking_events(state: ClusterState, line: TraceLine) -> Iterator[AnyEvent]:
    """Yield the events that would block the keys and containers whose restore failed.

    Args:
        state: the state before those events.
        line: the line, with its event log entries.
    """
    for number, resource, entry in _checkpoint_reports(state, line):
        node = state.nodes[_observed_owner(state, line, resource)]
        if number == REGISTRY_RESTORE_FAILED and not blocked_keys(node, entry.folded_root):
            yield events.RegOpenKeyEx(node.name, entry.given, entry.view)
        if number == CRYPTO_RESTORE_FAILED and container_id(entry.given) not in node.locked:
            yield events.CryptSetProvParam(node.name, entry.given, writable=False)


def online_requests(state: ClusterState, line: TraceLine) -> Iterator[AnyEvent]:
    """Yield the requests that bring online each resource that a line shows restoring or capturing.

    An online resource that moves to another node needs none: it comes online there automatically.
    """
    for number, resource, _ in _checkpoint_reports(state, line):
        current = state.resources[resource]
        restored = number in (REGISTRY_RESTORE_FAILED, CRYPTO_RESTORE_FAILED)
        stays = _observed_owner(state, line, resource) == state.owner_of(resource)
        if current.state is ResourceState.ONLINE and restored and stays:
            yield events.OfflineClusterResource(current.name)
            yield events.OnlineClusterResource(current.name)
        if current.state in (ResourceState.OFFLINE, ResourceState.FAILED):
            yield events.OnlineClusterResource(current.name)


def implied_writes(state: ClusterState, line: TraceLine) -> Iterator[AnyEvent]:
    """Yield a write of an unknown value for each capture, and a deletion for each failed one."""
    for number, resource, entry in _checkpoint_reports(state, line):
        node = state.nodes[_observed_owner(state, line, resource)]
        root_exists = entry.root and find(node.registry, entry.root) is not None
        if number == SAVE_FAILED and root_exists:
            yield events.RegDeleteTree(node.name, entry.given, entry.view)
        if number == CAPTURED and entry.root:
            value = f"changed before line {line.number}"
            yield events.RegSetValueEx(node.name, entry.given, "unknown", value, entry.view)


def _checkpoint_reports(state: ClusterState, line: TraceLine) -> Iterator[CheckpointReport]:
    """Yield the checkpoints that a line mentions in event log entries or as a capture."""
    logged = () if line.observed is None else line.observed.logged or ()
    reports = [(entry.id, entry.resource, entry.about) for entry in logged]
    if isinstance(line.event, events.CaptureCheckpoint) and not reports:
        reports.append((CAPTURED, line.event.resource, line.event.checkpoint))
    for number, name, about in reports:
        resource = state.resources.get(fold(name or ""))
        if resource is None or about is None:
            continue
        for entry in resource.checkpoints.values():
            if fold(entry.given) == fold(about):
                yield number, fold(resource.name), entry


def _observed_owner(state: ClusterState, line: TraceLine, resource: Folded) -> Folded:
    """Return the observed owner of a resource, or else its owner in the state."""
    seen = {} if line.observed is None else line.observed.owners
    owners = {fold(group): fold(node) for group, node in seen.items()}
    return owners.get(state.resources[resource].group, state.owner_of(resource))


_REQUEST_BY_STATE: dict[str, Callable[[str], AnyEvent]] = {
    "Online": events.OnlineClusterResource,
    "Offline": events.OfflineClusterResource,
    "Failed": events.FailClusterResource,
}
"""The request that leads to each resource state, by the state's label."""


_MAX_SAMPLES = 3
"""The most states from which missing events are inferred."""


def assume_missing_events(
    states: States, line: TraceLine, kinds: Sequence[Missing]
) -> tuple[States, Assumption] | None:
    """Return the first assumption that makes a rejected line match, with its states, or None.

    Args:
        states: the possible states before the line.
        line: the line that matches none of them.
        kinds: the kinds of events that the log lacks.
    """
    unobserved = replace(line, observed=None)
    after, rejection = states.after(unobserved)
    for assumed in assumptions(after.samples(line)[:_MAX_SAMPLES], line, kinds):
        if rejection is not None and not assumed.before:
            continue
        result = _apply_assumption(assumed, states, after, line)
        if result is not None:
            return result, assumed
    return None


def _apply_assumption(
    assumed: Assumption, before: States, after: States, line: TraceLine
) -> States | None:
    """Return the states after a line under an assumption, or None if it still does not match."""
    steps = [TraceLine(line.number, event) for event in assumed.events]
    if assumed.before:
        steps.append(line)
    else:
        steps[-1] = replace(steps[-1], observed=line.observed)
    states = before if assumed.before else after
    for step in steps:
        states, rejection = states.after(step)
        if rejection is not None:
            return None
    return states


def assumptions(
    after: Sequence[Candidate], line: TraceLine, kinds: Sequence[Missing]
) -> Iterator[Assumption]:
    """Yield sequences of unlogged events that could explain a line, the most likely first.

    Args:
        after: the candidates after the line that are nearest to the observation.
        line: the line that matches none of them.
        kinds: the kinds of events that the log lacks.
    """
    for candidate in after:
        inferred = tuple(dict.fromkeys(_inferred_events(candidate.state, line, kinds)))
        if not inferred:
            continue
        yield Assumption(line.number, inferred, before=False)
        yield Assumption(line.number, inferred, before=True)
        for node in sorted(entry.name for entry in candidate.state.nodes.values()):
            elsewhere = tuple(_on_node(node, event) for event in inferred)
            if elsewhere != inferred:
                yield Assumption(line.number, elsewhere, before=True)


def _inferred_events(
    state: ClusterState, line: TraceLine, kinds: Sequence[Missing]
) -> Iterator[AnyEvent]:
    """Yield, in order, the events of these kinds that would make a state match a line."""
    seen = line.observed or Observation()
    if "hindrances" in kinds:
        yield from blocking_events(state, line)
    if "ownership" in kinds:
        yield from _ownership_events(state, seen)
    if "lifecycle" in kinds:
        yield from _lifecycle_events(state, seen)
        yield from online_requests(state, line)
    if "registry" in kinds:
        yield from _registry_events(state, seen)
        yield from implied_writes(state, line)


def _ownership_events(state: ClusterState, seen: Observation) -> Iterator[AnyEvent]:
    for group, node in seen.owners.items():
        if state.groups[fold(group)].owner != fold(node):
            yield events.MoveClusterGroup(group, node)


def _lifecycle_events(state: ClusterState, seen: Observation) -> Iterator[AnyEvent]:
    for name, label in seen.states.items():
        resource = state.resources.get(fold(name))
        if (
            resource is not None
            and state_label(resource.state) != label
            and label in _REQUEST_BY_STATE
        ):
            yield _REQUEST_BY_STATE[label](name)


def _registry_events(state: ClusterState, seen: Observation) -> Iterator[AnyEvent]:
    for node, tree in seen.registry.items():
        for text, key in tree.items():
            current = find(state.nodes[fold(node)].registry, canonical(parse_path(text)))
            if not observed_matches(current, key):
                yield from _writes_to_match(node, text, key, current)


def _writes_to_match(
    node: str, text: str, key: ObservedKey, current: RegistryKey | None
) -> Iterator[AnyEvent]:
    """Yield the writes that make a key match its observation."""
    if key is None:
        yield events.RegDeleteTree(node, text)
        return
    if current is None:
        yield events.RegCreateKeyEx(node, text)
    for name, written in key.items():
        if observed_matches(current, {name: written}):
            continue
        if written is not None:
            yield events.RegSetValueEx(node, text, name, written)
        elif current is not None:
            yield events.RegDeleteValue(node, text, name)


def _on_node(node: str, event: AnyEvent) -> AnyEvent:
    """Return a registry write redirected to another node; any other event is unchanged.

    If N2 shows data that no line wrote, the missing write may have been on N1, before a move. An
    inferred write always names its key in the native view, so there is no view to keep.
    """
    match event:
        case events.RegSetValueEx():
            return events.RegSetValueEx(node, event.key, event.name, event.value)
        case events.RegDeleteValue():
            return events.RegDeleteValue(node, event.key, event.name)
        case events.RegCreateKeyEx():
            return events.RegCreateKeyEx(node, event.key)
        case events.RegDeleteTree():
            return events.RegDeleteTree(node, event.key)
        case _:
            return event
