"""What a random walk knows: the state of the cluster, and the data that it has written."""

from typing import NamedTuple

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.testkit.systems.methods import method_of
from clusckpt_model.names import SEPARATOR, Folded, fold, is_under
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent, RegDeleteTree, RegDeleteValue, RegSetValueEx
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.formats.values import WrittenTree, WrittenValue


class Block(NamedTuple):
    """A key that is open on a node, or to which the Cluster service is denied write access."""

    node: str
    key: str
    is_denial: bool

    def call(self, *, release: bool = False) -> AnyEvent:
        """Return the call that begins or ends it."""
        if self.is_denial:
            return events.RegSetKeySecurity(self.node, self.key, writable=release)
        return (events.RegCloseKey if release else events.RegOpenKeyEx)(self.node, self.key)


class KnownCluster:
    """The state of the cluster, as far as the calls and observations of a run show it."""

    def __init__(self, cluster: Cluster) -> None:
        """Start with the state after a reset."""
        self.nodes = cluster.nodes
        self.down: list[str] = []
        self.online: set[str] = set()
        self.blocks: list[Block] = []
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.owners = {group.name: group.owner or self.nodes[0] for group in cluster.groups}
        self.roots = {
            resource.name: [root.key for root in resource.registry_checkpoints]
            for resource in cluster.resources
        }
        self._roots_in_backup = self.roots

    @property
    def up(self) -> list[str]:
        """The nodes that have not crashed."""
        return [node for node in self.nodes if node not in self.down]

    def hosted_roots(self, node: str, *, online: bool = True) -> set[tuple[str, str]]:
        """Return each online, or each stopped, resource of a node with each of its roots."""
        return {
            (resource, root)
            for resource, roots in self.roots.items()
            if self.owners[self.groups[resource]] == node and (resource in self.online) is online
            for root in roots
        }

    def follow(self, line: TraceLine) -> None:
        """Apply a call and its observation."""
        if has_succeeded(line):
            self._apply(line.event)
            self._apply_to_blocks(line.event)
            self._apply_to_database(line.event)
        seen = line.observed or Observation()
        self.owners |= seen.owners
        self.online -= seen.states.keys()
        self.online |= {name for name, state in seen.states.items() if state == "Online"}

    def _apply_to_database(self, event: AnyEvent) -> None:
        if isinstance(event, events.BackupClusterDatabase):
            self._roots_in_backup = dict(self.roots)
        elif isinstance(event, events.RestoreClusterDatabase):
            self.roots = dict(self._roots_in_backup)
            self.online.clear()
            for node in self.up:
                if node != event.node:
                    self.follow(TraceLine(0, events.NodeCrash(node)))

    def _apply_to_blocks(self, event: AnyEvent) -> None:
        match event:
            case events.RegOpenKeyEx() | events.RegCloseKey() | events.RegSetKeySecurity():
                block = Block(event.node, event.key, isinstance(event, events.RegSetKeySecurity))
                self.blocks = [other for other in self.blocks if other != block]
                if event == block.call():
                    self.blocks.append(block)
            case events.NodeCrash(node=node):
                self.blocks = [kept for kept in self.blocks if kept.is_denial or kept.node != node]
            case RegDeleteTree(node=node, key=key, view="native"):
                self.blocks = [
                    kept for kept in self.blocks if kept.node != node or not is_under(key, kept.key)
                ]

    def _apply(self, event: AnyEvent) -> None:
        match event:
            case events.OnlineClusterResource():
                self.online.add(event.resource)
            case events.OfflineClusterResource() | events.FailClusterResource():
                self.online.discard(event.resource)
            case events.DeleteClusterResource(resource=resource) if resource in self.roots:
                self.roots[resource] = []
            case events.MoveClusterGroup(group=group, node=str(node)):
                self.owners[group] = node
            case events.NodeJoin(node=node) if node in self.down:
                self.down.remove(node)
            case events.NodeCrash(node=node):
                self.down.append(node)
                if len(self.up) == 1:
                    self.owners = dict.fromkeys(self.owners, self.up[0])
            case events.ClusterResourceControl(input=str(text)) if event.resource in self.roots:
                key = SEPARATOR.join(filter(None, text.split(SEPARATOR)))  # A8 may accept it
                others = [root for root in self.roots[event.resource] if fold(root) != fold(key)]
                changed = {
                    "add_checkpoint": [*others, key] if key else others,
                    "remove_checkpoint": others,
                }
                self.roots[event.resource] = changed.get(
                    method_of(event), self.roots[event.resource]
                )


class Tree:
    """The keys and values that the online resources should have, with each value's history."""

    def __init__(self, initial: WrittenTree) -> None:
        """Start with the given keys."""
        self.keys: dict[Folded, str] = {}
        self.values: dict[tuple[Folded, Folded], tuple[str, str]] = {}
        self.history: dict[tuple[Folded, Folded], list[WrittenValue]] = {}
        self.latest: tuple[str, str] | None = None
        for key, values in initial.items():
            self.keys[fold(key)] = key
            for name, value in values.items():
                self.apply(RegSetValueEx("", key, name, value))
        self.latest = None

    def apply(self, event: AnyEvent) -> None:
        """Record a write or a deletion. `latest` is its place, even if that is now gone."""
        match event:
            case RegSetValueEx(key=key, name=name, value=value):
                self.latest = self.values[fold(key), fold(name)] = key, name
                self.history.setdefault((fold(key), fold(name)), []).append(value)
                while key:
                    self.keys.setdefault(fold(key), key)
                    key = key.rpartition(SEPARATOR)[0]
            case RegDeleteValue(key=key, name=name):
                self.values.pop((fold(key), fold(name)), None)
                self.latest = key, name
            case RegDeleteTree(key=key):
                self.keys = {at: text for at, text in self.keys.items() if not is_under(key, at)}
                self.values = {at: slot for at, slot in self.values.items() if at[0] in self.keys}
                self.latest = key, "Port"
