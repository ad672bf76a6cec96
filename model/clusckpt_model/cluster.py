"""The model as a mutable object. Each method is one event of `step`, followed by `settle`.

`clusckpt.ReferenceCluster` adds a convenient constructor, the validation of arguments, and `print`.
"""

from collections import Counter
from dataclasses import replace
from typing import Any

from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, fold, parse_path
from clusckpt_model.parts import Part, parts_by_group
from clusckpt_model.registry import RegistryKey, canonical, find
from clusckpt_model.registry.serialization import written_tree, written_value
from clusckpt_model.rules import Rulebook
from clusckpt_model.settling import settle, text_of_effect
from clusckpt_model.state import PENDING, ClusterState, Container
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Header, Observation, ObservedTree, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenTree, WrittenValue

DEFAULT_BACKUP = "Backup"

_HIVES = (
    "HKLM",
    "HKEY_",
    "COMPUTER\\HK",
    "MY COMPUTER\\HK",
    "REGISTRY::",
    "MICROSOFT.POWERSHELL.CORE\\REGISTRY::",
)

_FOR_ONE_PART = (
    events.OnlineClusterResource
    | events.OfflineClusterResource
    | events.FailClusterResource
    | events.MoveClusterGroup
)
_FOR_ALL_PARTS = events.NodeCrash | events.NodeJoin


class CallRefused(RuntimeError):
    """The cluster refused a call, such as the deletion of an online resource."""

    def __init__(self, *args: object) -> None:
        """Take the message. A built-in exception has no signature for `inspect`."""
        super().__init__(*args)


class ModelCluster:
    """A cluster that follows the rules. Each call returns when the cluster has settled.

    Attributes:
        snapshot: the present state, which is immutable.
    """

    def __init__(self, header: Header, rules: Rulebook) -> None:
        """Start with every node up and every resource offline."""
        self.snapshot = initial_state(header)
        self._header = header
        self._rules = rules
        self._calls: list[tuple[events.AnyEvent, Status, ClusterState]] = []
        self._parts: dict[Folded, Part] = {}
        self._divided: ClusterState | None = None  # the latest state for which `_parts` is right

    def perform(self, event: events.AnyEvent) -> Status:
        """Apply any event, and return its status.

        Raises:
            CallRefused: if the event cannot happen at all, such as the crash of a crashed node.
        """
        whole = self.snapshot
        own = self._part_of(event)
        outcome = self._choose(own.cut_from(whole) if own else whole, event)
        if outcome is None:
            message = f"{event} cannot happen in the present state{self._why_refused(event)}"
            raise CallRefused(message)
        if own:
            self.snapshot = own.pasted_into(whole, self._settled(outcome, event))
        elif isinstance(event, _FOR_ALL_PARTS) and self._parts:
            state = outcome.state
            for part in {part.groups[0]: part for part in self._parts.values()}.values():
                settled = self._settled(replace(outcome, state=part.cut_from(state)), event)
                state = part.pasted_into(state, settled)
            self.snapshot = state
        else:
            self.snapshot = self._settled(outcome, event)
        if not event.traits.can_change("lists", "resources"):
            self._divided = self.snapshot
        self._calls.append((event, outcome.status, self.snapshot))
        return outcome.status

    def _part_of(self, event: events.AnyEvent) -> Part | None:
        """Bring `_parts` up to date, and return the only part that an event concerns, if any."""
        state = self.snapshot
        # Some readings keep a copy after its checkpoint is gone, and no part has that copy.
        has_parts = not (
            self._rules.keeps_removed_copies or self._rules.reading.deletes_in_two_steps
        )
        if state is not self._divided:
            self._parts = {}
        if has_parts and not self._parts and isinstance(event, _FOR_ONE_PART | _FOR_ALL_PARTS):
            self._parts = parts_by_group(state)
        if isinstance(event, events.MoveClusterGroup):
            return self._parts.get(fold(event.group))
        if isinstance(event, _FOR_ONE_PART) and fold(event.resource) in state.resources:
            return self._parts.get(state.resources[fold(event.resource)].group)
        return None

    def _settled(self, outcome: Outcome, event: events.AnyEvent) -> ClusterState:
        recovers = not isinstance(event, events.FailClusterResource)
        return settle(outcome, event, self._rules, self._choose, recovers=recovers)[0]

    def _choose(self, state: ClusterState, event: events.AnyEvent) -> Outcome | None:
        outcomes = step(state, event, self._rules)
        least = min(map(_rank, outcomes), default=None)
        best = [outcome for outcome in outcomes if _rank(outcome) == least]
        return best[0] if len(best) == 1 else min(best, key=text_of_effect, default=None)

    def _require(self, event: events.AnyEvent) -> None:
        if (status := self.perform(event)) not in {Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING}:
            message = f"{event} returned {status.name}{self._why_refused(event)}"
            raise CallRefused(message)

    def _why_refused(self, event: events.AnyEvent) -> str:
        """Return the end of the message for a refused event."""
        needs_node = isinstance(event, events.NodeCrash | events.RestoreClusterDatabase)
        node = self.snapshot.nodes.get(fold(getattr(event, "node", "")))
        return f": {node.name} is down" if needs_node and node and not node.up else ""

    def _control(self, resource: str, code: ControlCode, given: str) -> None:
        name = f"CLUSCTL_RESOURCE_{code.name}"
        self._require(events.ClusterResourceControl(resource, name, given))

    def close(self) -> None:
        """Do nothing: the cluster holds no file, thread or connection, and stays usable."""

    # What applications do on a node

    def set_value(self, node: str, key: str, name: str, value: WrittenValue) -> None:
        """Set a value, creating the key and its parents."""
        self._require(events.RegSetValueEx(node, key, name, value))

    def create_key(self, node: str, key: str) -> None:
        """Create a key and its parents."""
        self._require(events.RegCreateKeyEx(node, key))

    def delete_value(self, node: str, key: str, name: str) -> None:
        """Delete a value, if it exists."""
        self.perform(events.RegDeleteValue(node, key, name))

    def delete_key(self, node: str, key: str) -> None:
        """Delete a key with its subkeys, if it exists."""
        self.perform(events.RegDeleteTree(node, key))

    def generate_keys(self, node: str, container: str, keys: str) -> None:
        r"""Put new keys in the container `Type\Name\Key`. `keys` is a label for them."""
        self._require(events.CryptGenKey(node, container, keys))

    def open_handle(self, node: str, key: str) -> None:
        """Keep an existing key open."""
        self._require(events.RegOpenKeyEx(node, key))

    def close_handles(self, node: str, key: str) -> None:
        """Close any handles of a key."""
        self.perform(events.RegCloseKey(node, key))

    def set_writable(self, node: str, key: str, writable: bool) -> None:  # noqa: FBT001
        """Allow or deny the Cluster service write access to an existing key."""
        self._require(events.RegSetKeySecurity(node, key, writable))

    # Resources and nodes. `state` and `owner` show whether a request had its effect.

    def online(self, resource: str) -> None:
        """Restore the checkpoints of a resource and start it, after its dependencies."""
        self.perform(events.OnlineClusterResource(resource))

    def offline(self, resource: str) -> None:
        """Stop a resource in order, after its dependents."""
        self.perform(events.OfflineClusterResource(resource))

    def fail(self, resource: str) -> None:
        """Stop an online resource without a save, and leave it failed."""
        self.perform(events.FailClusterResource(resource))

    def move(self, group: str, node: str) -> None:
        """Move a group, if the node can run all of its resources."""
        self.perform(events.MoveClusterGroup(group, node))

    def crash(self, node: str) -> None:
        """Stop a node without a save. Its groups fail over."""
        self._require(events.NodeCrash(node))

    def join(self, node: str) -> None:
        """Start a crashed node again. Groups that prefer it fail back."""
        self._require(events.NodeJoin(node))

    def wait(self) -> None:
        """Let the capture delay pass."""
        self._require(events.CaptureDelayPasses())

    # The cluster database

    def add_checkpoint(self, resource: str, key: str) -> None:
        """Add a registry checkpoint."""
        self._control(resource, ControlCode.ADD_REGISTRY_CHECKPOINT, key)

    def remove_checkpoint(self, resource: str, key: str) -> None:
        """Remove a registry checkpoint."""
        self._control(resource, ControlCode.DELETE_REGISTRY_CHECKPOINT, key)

    def add_crypto_checkpoint(self, resource: str, container: str) -> None:
        """Add a checkpoint for a key container."""
        self._control(resource, ControlCode.ADD_CRYPTO_CHECKPOINT, container)

    def remove_crypto_checkpoint(self, resource: str, container: str) -> None:
        """Remove the checkpoint of a key container."""
        self._control(resource, ControlCode.DELETE_CRYPTO_CHECKPOINT, container)

    def create_resource(self, resource: str, group: str) -> None:
        """Create an offline resource without checkpoints."""
        self._require(events.CreateClusterResource(resource, group))

    def delete_resource(self, resource: str) -> None:
        """Delete a resource that is offline or failed."""
        self._require(events.DeleteClusterResource(resource))

    def back_up(self, path: str = DEFAULT_BACKUP) -> None:
        """Back up the cluster database. No file is written."""
        self._require(events.BackupClusterDatabase(path))

    def restore_backup(self, node: str, path: str = DEFAULT_BACKUP) -> None:
        """Restore the cluster database on a node. The other nodes are down until they `join`."""
        self._require(events.RestoreClusterDatabase(path, node, force=True))

    # Observations

    def _key(self, node: str, key: str) -> RegistryKey | None:
        return find(self.snapshot.nodes[fold(node)].registry, canonical(parse_path(key)))

    def read_key(self, node: str, key: str) -> dict[str, WrittenValue] | None:
        """Return the values of a key, or None if it does not exist."""
        if (found := self._key(node, key)) is None:
            return None
        return {value.name: written_value(value) for _, value in sorted(found.values.items())}

    def list_subkeys(self, node: str, key: str) -> list[str]:
        """Return the names of the direct subkeys of a key."""
        found = self._key(node, key)
        return [] if found is None else sorted(name for name, _ in found.subkeys.values())

    def read_container(self, node: str, container: str) -> str | None:
        """Return the label of the keys in a container, or None if it does not exist."""
        found = self.snapshot.nodes[fold(node)].containers.get(container_id(container))
        return found.keys if found else None

    def state(self, resource: str) -> str:
        """Return Online, Offline or Failed."""
        return self.snapshot.resource_state(resource)

    def owner(self, group: str) -> str:
        """Return the node that owns a group."""
        return self.snapshot.nodes[self.snapshot.groups[fold(group)].owner].name

    def checkpoints(self, resource: str) -> list[str]:
        """Return the roots and containers of a resource. A deleted resource has none."""
        found = self.snapshot.resources.get(fold(resource))
        return sorted(entry.given for entry in found.checkpoints.values()) if found else []

    def stored_copy(self, resource: str, checkpoint: str) -> WrittenTree | Any:  # noqa: ANN401
        """Return the quorum's copy of a root as `{key: values}`, a container's label, or None.

        The caller knows which to expect, so `Any` lets it index a tree without a cast.
        """
        for (owner, name), copy in self.snapshot.copies.items():
            if owner == fold(resource) and fold(name.folded) == fold(checkpoint):
                if isinstance(copy, Container):
                    return copy.keys
                return self.snapshot.stored_copy(resource, checkpoint)
        return None

    @property
    def trace(self) -> Trace:
        """The calls so far, each with its status and what could be observed after it."""
        lines = (
            TraceLine(number, event, status.name, _observation(state))
            for number, (event, status, state) in enumerate(self._calls, 2)
        )
        return Trace(self._header, tuple(lines))


def _rank(outcome: Outcome) -> tuple[int, ...]:
    """Prefer success, then no failure, then finished work, then the fewest optional changes."""
    states = [resource.state for resource in outcome.state.resources.values()]
    return (
        outcome.begins_move,
        outcome.status is not Status.ERROR_SUCCESS,
        len(outcome.logged) + states.count(ResourceState.FAILED),
        sum(move.action == "terminate" for move in outcome.moves),
        sum(state in PENDING for state in states),
        len(outcome.changes),
    )


def _observation(state: ClusterState) -> Observation | None:
    if not state.is_served:
        return None
    resources = sorted(resource.name for resource in state.resources.values())
    nodes = sorted(node.name for node in state.nodes.values() if node.up)
    return Observation(
        states={name: state.resource_state(name) for name in resources},
        owners={g.name: state.nodes[g.owner].name for _, g in sorted(state.groups.items())},
        registry={node: _observed(state.registry(node)) for node in nodes},
        containers={
            node: {name: container.keys for name, container in sorted(containers.items())}
            for node in nodes
            if (containers := state.nodes[fold(node)].containers)
        },
        stored={name: copies for name in resources if (copies := _stored_trees(state, fold(name)))},
        exact=True,
    )


def _stored_trees(state: ClusterState, resource: Folded) -> dict[str, ObservedTree | None]:
    """Return the stored copy of each root, with keys that start with the root as it was added.

    A trace cannot name a path that is listed in both views (A10), or a malformed one (A8). The
    copy of a missing key (A6) is neither a tree nor no copy, and is left out too.
    """
    entries = state.resources[resource].checkpoints.values()
    count = Counter(fold(entry.given) for entry in entries)
    trees: dict[str, ObservedTree | None] = {}
    for entry in sorted(entries, key=lambda entry: entry.given):
        is_path = entry.root and all(entry.root) and not fold(entry.given).startswith(_HIVES)
        copy = state.copies.get((resource, entry.name))
        if is_path and count[fold(entry.given)] == 1 and isinstance(copy, RegistryKey | None):
            root = parse_path(entry.given)
            trees[entry.given] = None if copy is None else _observed(written_tree(copy, root))
    return trees


def _observed(tree: WrittenTree) -> ObservedTree:
    return {key: {**values} for key, values in tree.items()}
