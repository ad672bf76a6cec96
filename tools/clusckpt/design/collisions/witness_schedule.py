"""The events of a witness (at most eight), and the parts of the state that it observes.

Across nodes, the schedule follows Microsoft's "Checkpointing" page: both instances are online and
store their data, then the group of one moves to the other's node. On a single node, they take
turns. Key containers are not monitored for changes (A39), so each resource's keys must exist before
its copy is captured.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from clusckpt.design.collisions.roots import CheckpointedRoot
from clusckpt.design.collisions.witness_setup import MARKER_VALUE, Roles, keys_of, marker_of
from clusckpt_model.containers import container_id
from clusckpt_model.names import fold, join_path
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find
from clusckpt_model.rules import Part
from clusckpt_model.state import CheckpointKind, ClusterState, Container, Copy
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.states import state_label
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    CryptGenKey,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Observation, ObservedKey, ObservedTree

MAX_EVENTS = 8
"""The collision theorem's bound on the length of a witness."""


def schedule(roles: Roles) -> tuple[AnyEvent, ...]:
    """Return the events that lose data, starting from the state that `initial_header` describes."""
    crypto = roles.key.root.kind is CheckpointKind.CRYPTO
    if roles.elsewhere is not None:
        return tuple(_across_nodes(roles, roles.elsewhere, with_writes=not crypto))
    return tuple(_containers_in_turn(roles) if crypto else _writes_in_turn(roles))


def _across_nodes(roles: Roles, other_node: str, *, with_writes: bool) -> Iterator[AnyEvent]:
    yield OnlineClusterResource(roles.replaced.resource)
    yield OnlineClusterResource(roles.replacing.resource)
    if with_writes:
        yield _write(roles, roles.replaced, roles.node)
        yield _write(roles, roles.replacing, other_node)
    yield MoveClusterGroup(roles.replacing.group, roles.node)


def _writes_in_turn(roles: Roles) -> Iterator[AnyEvent]:
    start = OnlineClusterResource(roles.replaced.resource)
    if roles.replaced_first:
        yield start
    yield OnlineClusterResource(roles.replacing.resource)
    yield _write(roles, roles.replacing, roles.node)
    yield OfflineClusterResource(roles.replacing.resource)
    if not roles.replaced_first:
        yield start
    yield _write(roles, roles.replaced, roles.node)
    yield OnlineClusterResource(roles.replacing.resource)


def _containers_in_turn(roles: Roles) -> Iterator[AnyEvent]:
    """Generate and capture the overwritten resource's own keys, then bring both online."""
    name = roles.replaced.resource
    given = roles.replaced.given
    yield CryptGenKey(roles.node, given, keys_of(roles.replaced))
    for code in (ControlCode.DELETE_CRYPTO_CHECKPOINT, ControlCode.ADD_CRYPTO_CHECKPOINT):
        yield ClusterResourceControl(name, code.published_name, given)
    yield OnlineClusterResource(name)
    yield OnlineClusterResource(roles.replacing.resource)


def _write(roles: Roles, writer: CheckpointedRoot, node: str) -> AnyEvent:
    return RegSetValueEx(node, roles.key.text, MARKER_VALUE, marker_of(writer))


Snapshot = dict[tuple[Part, str], str | None]
"""Observed values by state part and subject (node, resource or group); None means absent."""


@dataclass(frozen=True, slots=True)
class Effect:
    """A change that an event made to an observed value of a node, resource or group."""

    part: Part
    subject: str
    before: str | None
    after: str | None


def snapshot(state: ClusterState, roles: Roles) -> Snapshot:
    """Return the values that the witness observes in a state."""
    entries = roles.replaced, roles.replacing
    values: Snapshot = {}
    for entry in entries:
        values[Part.OWNER, entry.group] = state.nodes[state.groups[fold(entry.group)].owner].name
    for entry in entries:
        values[Part.STATE, entry.resource] = state_label(
            state.resources[fold(entry.resource)].state
        )
    for node in roles.nodes:
        if roles.key.root.kind is CheckpointKind.REGISTRY:
            values[Part.REGISTRY, node] = _value_of(_contested_key(state, roles, node))
        else:
            container = state.nodes[fold(node)].containers.get(container_id(roles.key.given))
            values[Part.CONTAINER, node] = None if container is None else container.keys
    for entry in entries:
        copy = state.copies.get((fold(entry.resource), entry.checkpoint))
        values[Part.COPY, entry.resource] = _value_in_copy(copy, entry, roles.key)
    return values


def effects(before: Snapshot, after: Snapshot) -> tuple[Effect, ...]:
    """Return the differences between two snapshots."""
    return tuple(
        Effect(part, subject, before[part, subject], now)
        for (part, subject), now in after.items()
        if before[part, subject] != now
    )


def observation(state: ClusterState, roles: Roles) -> Observation:
    """Return the observed values in the format of a trace."""
    values = snapshot(state, roles)
    registry: dict[str, ObservedTree] = {
        node: {roles.key.text: _observed_key(_contested_key(state, roles, node), value)}
        for (part, node), value in values.items()
        if part is Part.REGISTRY
    }
    return Observation(
        states={name: text for (part, name), text in values.items() if part is Part.STATE and text},
        owners={name: text for (part, name), text in values.items() if part is Part.OWNER and text},
        registry=registry,
        containers={
            node: {roles.key.given: value}
            for (part, node), value in values.items()
            if part is Part.CONTAINER
        },
        stored={
            entry.resource: {entry.given: _observed_copy(state, roles, entry)}
            for entry in (roles.replaced, roles.replacing)
            if entry.root.kind is CheckpointKind.REGISTRY
        },
    )


def _observed_copy(
    state: ClusterState, roles: Roles, entry: CheckpointedRoot
) -> ObservedTree | None:
    """Return the contested key in a stored copy, named in the view of its checkpoint."""
    copy = state.copies.get((fold(entry.resource), entry.checkpoint))
    if not isinstance(copy, RegistryKey):
        return None
    below = roles.key.path[len(entry.path) :]
    key = find(copy, below)
    return {join_path((entry.given, *below)): _observed_key(key, _value_of(key))}


def _observed_key(key: RegistryKey | None, value: str | None) -> ObservedKey:
    return None if key is None else {MARKER_VALUE: value}


def _contested_key(state: ClusterState, roles: Roles, node: str) -> RegistryKey | None:
    return find(state.nodes[fold(node)].registry, roles.key.path)


def _value_in_copy(copy: Copy | None, entry: CheckpointedRoot, key: CheckpointedRoot) -> str | None:
    """Return the value that a stored copy holds at the contested key."""
    if copy is None or isinstance(copy, Container):
        return None if copy is None else copy.keys
    tree = copy if isinstance(copy, RegistryKey) else EMPTY_KEY
    return _value_of(find(tree, key.path[len(entry.path) :]))


def _value_of(key: RegistryKey | None) -> str | None:
    value = None if key is None else key.values.get(fold(MARKER_VALUE))
    if value is None:
        return None
    return value.content.decode("utf-16-le", "surrogatepass").removesuffix("\0")
