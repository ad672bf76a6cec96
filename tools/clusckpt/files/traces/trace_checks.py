"""Validate the header, events and observations of a trace: names exist and keys are well formed.

A node, group or resource must be in the header's cluster, unless an event has created that
resource. Keys and values need not exist, because events create them.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Self

from clusckpt.files.designs.cluster_checks import cluster_faults
from clusckpt.files.keys.key_checks import (
    KnownNames,
    bytes_fault,
    container_fault,
    container_faults,
    crypto_fault,
    duplicate_faults,
    invalid_name_faults,
    length_fault,
    reference_faults,
    spelling_fault,
    stored_faults,
    tree_faults,
    value_fault,
    value_name_fault,
)
from clusckpt.files.syntax.locations import Fault, LocatedFault
from clusckpt.messages.text import did_you_mean, listed, quoted
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED
from clusckpt_spec.api.control_codes import UnknownControlCode, control_code
from clusckpt_spec.api.states import GroupState, ResourceState, group_label, state_label
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    ContainerEvent,
    CreateClusterResource,
    KeyEvent,
    RegDeleteValue,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Header, Observation


@dataclass(frozen=True, slots=True)
class ClusterNames:
    """The names that the events of a trace may use."""

    node: KnownNames
    group: KnownNames
    resource: KnownNames

    @classmethod
    def of(cls, cluster: Cluster) -> Self:
        """Collect the names of a cluster."""
        return cls(
            KnownNames("node", cluster.nodes),
            KnownNames("group", (group.name for group in cluster.groups)),
            KnownNames("resource", (resource.name for resource in cluster.resources)),
        )

    def learn(self, event: AnyEvent) -> None:
        """Add a resource that an event creates. Deleted resources remain valid names."""
        if isinstance(event, CreateClusterResource):
            self.resource.learn(event.resource)


def header_faults(header: Header) -> Iterator[LocatedFault]:
    """Yield every fault of a header that matches the schema."""
    for location, fault in cluster_faults(header.cluster):
        yield ("cluster", *location), fault
    nodes = KnownNames("node", header.cluster.nodes)
    yield from reference_faults("registry", header.registry, nodes, "node")
    for node, tree in header.registry.items():
        yield from tree_faults(("registry", node), tree)
    yield from reference_faults("containers", header.containers, nodes, "node")
    for node, containers in header.containers.items():
        yield from container_faults(("containers", node), containers)


def event_faults(event: AnyEvent, names: ClusterNames) -> Iterator[LocatedFault]:
    """Yield every fault of an event that matches the schema."""
    for field in ("node", "group", "resource"):
        name = getattr(event, field, None)
        creates = field == "resource" and isinstance(event, CreateClusterResource)
        if name is not None and not creates:
            kind: KnownNames = getattr(names, field)
            yield from kind.unknown([((field,), name)])
    if isinstance(event, CreateClusterResource):
        yield from invalid_name_faults("resource", [(("resource",), event.resource)])
    if isinstance(event, KeyEvent) and (fault := spelling_fault(event.key)):
        yield ("key",), fault
    if isinstance(event, RegSetValueEx) and (fault := value_fault(event.value)):
        yield ("value",), fault
    if isinstance(event, ContainerEvent) and (fault := container_fault(event.container)):
        yield ("container",), fault
    if isinstance(event, ClusterResourceControl):
        yield from _control_faults(event, names)


def _control_faults(event: ClusterResourceControl, names: ClusterNames) -> Iterator[LocatedFault]:
    if event.host_node is not None:
        yield from names.node.unknown([(("host_node",), event.host_node)])
    if event.input is not None and event.input_bytes is not None:
        problem = 'both "input" and "input_bytes" in one control call'
        allowed = "either the string or the bytes of the input buffer"
        yield ("input_bytes",), Fault(problem, allowed, "remove one of the two fields")
    if fault := bytes_fault(event.input_bytes):
        yield ("input_bytes",), fault


def length_faults(event: AnyEvent) -> Iterator[LocatedFault]:
    """Yield a fault for each name that is too long for the registry.

    This is separate from `event_faults` because an implementation may be sent such a name, which it
    must reject.
    """
    for field, fault in _lengths(event):
        if fault is not None:
            yield (field,), fault


def _lengths(event: AnyEvent) -> Iterator[tuple[str, Fault | None]]:
    if isinstance(event, KeyEvent):
        yield "key", length_fault(event.key)
    if isinstance(event, RegSetValueEx | RegDeleteValue):
        yield "name", value_name_fault(event.name)
    if isinstance(event, ClusterResourceControl) and _takes_registry_key(event.code):
        yield "input", length_fault(event.input or "")


def _takes_registry_key(code: str | int) -> bool:
    """Return whether a control code takes a registry key as input."""
    try:
        return "REGISTRY" in control_code(code).name
    except UnknownControlCode:  # The model reports this when the call is replayed.
        return False


MAX_EVENT_ID = 65535
"""An event ID has 16 bits. Higher bits that some tools show are the severity and source."""

_RESOURCE_STATES = tuple(map(state_label, ResourceState))
_GROUP_STATES = tuple(map(group_label, GroupState))


def observation_faults(observation: Observation, names: ClusterNames) -> Iterator[LocatedFault]:
    """Yield every fault of an observation that matches the schema."""
    yield from reference_faults("states", observation.states, names.resource, "resource")
    for resource, label in observation.states.items():
        if fault := _state_fault(label, _RESOURCE_STATES, "Get-ClusterResource"):
            yield ("states", resource), fault
    yield from reference_faults("owners", observation.owners, names.group, "group")
    yield from names.node.unknown(
        (("owners", group), node) for group, node in observation.owners.items()
    )
    yield from reference_faults("registry", observation.registry, names.node, "node")
    for node, tree in observation.registry.items():
        yield from tree_faults(("registry", node), tree)
    yield from reference_faults("containers", observation.containers, names.node, "node")
    for node, containers in observation.containers.items():
        yield from container_faults(("containers", node), containers)
    yield from reference_faults("stored", observation.stored, names.resource, "resource")
    for resource, roots in observation.stored.items():
        yield from stored_faults(("stored", resource), roots)
    yield from reference_faults("checkpoints", observation.checkpoints, names.resource, "resource")
    if fault := bytes_fault(observation.output):
        yield ("output",), fault
    yield from _group_faults(observation, names)
    yield from _log_faults(observation, names)
    yield from _backup_faults(observation)


def _group_faults(observation: Observation, names: ClusterNames) -> Iterator[LocatedFault]:
    yield from reference_faults("groups", observation.groups, names.group, "group")
    for group, label in observation.groups.items():
        if fault := _state_fault(label, _GROUP_STATES, "Get-ClusterGroup"):
            yield ("groups", group), fault


def _log_faults(observation: Observation, names: ClusterNames) -> Iterator[LocatedFault]:
    for index, event in enumerate(observation.logged or ()):
        if not 0 <= event.id <= MAX_EVENT_ID:
            allowed = f"an event ID from 0 to {MAX_EVENT_ID}"
            advice = "use the ID shown in the event log, such as 1024"
            yield ("logged", index, "id"), Fault(f"invalid event ID {event.id}", allowed, advice)
        if event.id == CRYPTO_RESTORE_FAILED and event.about and crypto_fault(event.about):
            problem = f"the container {quoted(event.about)} without its type and provider"
            advice = 'write it as in the list of checkpoints, or leave "about" out'
            yield ("logged", index, "about"), Fault(problem, r"Type\Name\Key", advice)
        if event.resource is not None:
            yield from names.resource.unknown([(("logged", index, "resource"), event.resource)])


def _backup_faults(observation: Observation) -> Iterator[LocatedFault]:
    paths = [(("backup_files", path), path) for path in observation.backup_files]
    yield from invalid_name_faults("backup", paths)
    yield from duplicate_faults("backup", paths)
    for path, files in observation.backup_files.items():
        named = [(("backup_files", path, index), file) for index, file in enumerate(files)]
        yield from invalid_name_faults("file", named)
        yield from duplicate_faults("file", named)


def _state_fault(label: str, labels: Iterable[str], shown_by: str) -> Fault | None:
    labels = tuple(labels)
    if label in labels:
        return None
    advice = did_you_mean(label, labels, f"use the state name that {shown_by} prints")
    return Fault(f"unknown state {quoted(label)}", listed(labels), advice)
