"""Which calls must succeed on a Python object, which has no status to refuse one with."""

from copy import deepcopy
from dataclasses import dataclass, field
from typing import Any, Literal

from clusckpt.files.key_checks import container_fault
from clusckpt.testkit.systems.methods import BACKUP, event_of, method_of
from clusckpt_model.containers import container_id, parse_container
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent


@dataclass
class ConfiguredResource:
    """A resource as the calls so far have left it, with the spelling of each checkpoint.

    `state` is what the last request led to. It is used only if the object cannot be asked.
    """

    name: str
    group: str
    providers: frozenset[Folded] = frozenset()
    roots: dict[Folded, str] = field(default_factory=dict)
    containers: dict[Folded, str] = field(default_factory=dict)
    state: Literal["Offline", "Online", "Failed", "Unknown"] = "Offline"


class Preconditions:
    """Follows the calls on one object. It only selects calls, and decides no verdict."""

    def __init__(self, cluster: Cluster, target: Any) -> None:  # noqa: ANN401 - the user's class
        """Start with the state of a new object."""
        self._target = target
        self._nodes = cluster.nodes
        self._down: set[Folded] = set()
        self._backups: dict[Folded, dict[Folded, ConfiguredResource]] = {}
        self.resources = {
            fold(resource.name): ConfiguredResource(
                resource.name,
                resource.group,
                frozenset(map(fold, resource.dependencies)),
                {fold(root.key): root.key for root in resource.registry_checkpoints},
            )
            for resource in cluster.resources
        }

    def is_up(self, node: str) -> bool:
        """Return whether a node is a member of the cluster."""
        return fold(node) not in self._down

    def record(self, event: AnyEvent) -> None:
        """Note the effect of a valid call that has been made."""
        match event:
            case events.NodeCrash(node=node) | events.NodeJoin(node=node):
                self._down ^= {fold(node)}
            case events.OnlineClusterResource():
                self._start(fold(event.resource))
            case events.OfflineClusterResource():
                self._stop(fold(event.resource))
            case events.FailClusterResource():
                self.resources[fold(event.resource)].state = "Failed"
            case events.ClusterResourceControl(input=str(name)):
                self._add_or_remove(event, name)
            case events.CreateClusterResource(resource=name, group=group):
                self.resources[fold(name)] = ConfiguredResource(name, group)
            case events.DeleteClusterResource():
                del self.resources[fold(event.resource)]
            case events.BackupClusterDatabase():
                self._backups[fold(event.path)] = deepcopy(self.resources)
            case events.RestoreClusterDatabase():
                self._restore(event)

    def _start(self, name: Folded) -> None:
        self.resources[name].state = "Online"
        for provider in self.resources[name].providers:
            if self.resources[provider].state in {"Offline", "Unknown"}:
                self._start(provider)

    def _stop(self, name: Folded) -> None:
        self.resources[name].state = "Offline"
        for dependent in self._dependents(name):
            if self.resources[dependent].state == "Online":
                self._stop(dependent)

    def _dependents(self, name: Folded) -> list[Folded]:
        return [other for other, resource in self.resources.items() if name in resource.providers]

    def _add_or_remove(self, event: events.ClusterResourceControl, name: str) -> None:
        resource = self.resources[fold(event.resource)]
        checkpoints = resource.containers if "crypto" in method_of(event) else resource.roots
        if fold(name) in checkpoints:
            del checkpoints[fold(name)]
        else:
            checkpoints[fold(name)] = name

    def _restore(self, event: events.RestoreClusterDatabase) -> None:
        self._down = set(map(fold, self._nodes)) - {fold(event.node)}
        self.resources = deepcopy(self._backups[fold(event.path)])
        for resource in self.resources.values():
            if resource.state != "Offline":
                resource.state = "Unknown"  # The cluster may start it again.

    def are_met(self, event: AnyEvent) -> bool:
        """Return whether a call can succeed, and has only the fields that its method takes."""
        if hasattr(event, "resource"):
            return self._suits_resource(event, fold(event.resource))
        node = getattr(event, "node", "")
        if isinstance(event, events.NodeJoin):
            return not self.is_up(node)
        is_native = getattr(event, "view", "native") == "native"
        return is_native and node is not None and self.is_up(node) and self._suits_node(event)

    def can_be_generated(self, event: AnyEvent) -> bool:
        """Return whether every class must accept a call whose preconditions are met.

        A test of the user's own may do more, because its author knows the class.
        """
        match event:
            case events.DeleteClusterResource():  # The sources differ on a failed resource.
                return self._state(fold(event.resource)) == "Offline"
            case events.BackupClusterDatabase() | events.RestoreClusterDatabase():
                return event.path == BACKUP  # A class keeps one backup.
            case events.ClusterResourceControl(input=str(name)) if "crypto" in method_of(event):
                return SEPARATOR not in parse_container(name).key  # The readings differ (A21).
            case _:
                return True

    def _suits_node(self, event: AnyEvent) -> bool:
        match event:
            case events.NodeCrash():
                return len(self._down) + 1 < len(self._nodes)
            case events.RestoreClusterDatabase():
                return event.force and fold(event.path) in self._backups
            case events.CryptGenKey():
                return event.exportable
            case events.RegOpenKeyEx() | events.RegSetKeySecurity():
                return self._target.read_key(event.node, event.key) is not None
            case _:
                return True

    def _suits_resource(self, event: AnyEvent, name: Folded) -> bool:
        if name not in self.resources:
            return isinstance(event, events.CreateClusterResource)
        match event:
            case events.CreateClusterResource():
                return False
            case events.DeleteClusterResource():
                return self._state(name) != "Online" and not self._dependents(name)
            case events.OfflineClusterResource():
                return self._state(name) != "Failed"
            case events.ClusterResourceControl():
                return self._suits_checkpoints(event, self.resources[name])
            case _:
                return True

    def _suits_checkpoints(
        self, event: events.ClusterResourceControl, resource: ConfiguredResource
    ) -> bool:
        method = method_of(event)
        name = event.input
        if method == "checkpoints":
            return event == event_of(method, event.resource)
        if not name or event != type(event)(event.resource, event.code, name):
            return False
        if method == "remove_checkpoint":
            return fold(name) in resource.roots
        if method == "remove_crypto_checkpoint":
            return fold(name) in resource.containers
        if method == "add_checkpoint":
            is_well_formed = "" not in name.split(SEPARATOR)
            is_listed = fold(name) in resource.roots
            read = self._target.read_key
        else:
            is_well_formed = not container_fault(name)
            is_listed = container_id(name) in map(container_id, resource.containers)
            read = self._target.read_container
        if is_listed or not is_well_formed:
            return False
        return all(read(node, name) is not None for node in self._possible_owners(resource))

    def _state(self, name: Folded) -> object:
        resource = self.resources[name]
        if callable(getattr(self._target, "state", None)):
            return self._target.state(resource.name)
        return resource.state

    def _possible_owners(self, resource: ConfiguredResource) -> list[str]:
        if callable(getattr(self._target, "owner", None)):
            return [self._target.owner(resource.group)]
        return [*filter(self.is_up, self._nodes)]
