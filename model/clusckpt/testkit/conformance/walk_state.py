"""What a random walk knows: the state of the cluster, and the data that it has written."""

from clusckpt.core.names import SEPARATOR, Folded, fold, is_under
from clusckpt.files.trace_line import status_number
from clusckpt.testkit.conformance.checked_run import CheckedRun
from clusckpt.testkit.systems.objects import method_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent, RegDeleteTree, RegDeleteValue, RegSetValueEx
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.formats.values import WrittenTree, WrittenValue


class KnownCluster:
    """The state of the cluster, as far as the calls and observations of a run show it."""

    def __init__(self, run: CheckedRun) -> None:
        """Start with the initial state of the run's program."""
        self._run, self._read = run, 0
        cluster = run.program.start.cluster
        self.nodes = cluster.nodes
        self.down: list[str] = []
        self.online: set[str] = set()
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.owners = {group.name: group.owner or self.nodes[0] for group in cluster.groups}
        self.roots = {
            resource.name: [root.key for root in resource.registry_checkpoints]
            for resource in cluster.resources
        }

    @property
    def up(self) -> list[str]:
        """The nodes that have not crashed."""
        return [node for node in self.nodes if node not in self.down]

    def update(self) -> None:
        """Read the lines that are new, including those of calls that the walk did not choose."""
        for line in self._run.lines[self._read :]:
            if line.returned is None or status_number(line.returned) in {0, 997}:
                self._apply(line)
            seen = line.observed or Observation()
            self.owners |= seen.owners
            self.online -= seen.states.keys()
            self.online |= {name for name, state in seen.states.items() if state == "Online"}
        self._read = len(self._run.lines)

    def _apply(self, line: TraceLine) -> None:
        match event := line.event:
            case events.OnlineClusterResource():
                self.online.add(event.resource)
            case events.OfflineClusterResource() | events.FailClusterResource():
                self.online.discard(event.resource)
            case events.MoveClusterGroup(group=group, node=str(node)):
                self.owners[group] = node
            case events.NodeJoin(node=node) if node in self.down:
                self.down.remove(node)
            case events.NodeCrash(node=node):
                self.down.append(node)
                if len(self.up) == 1:
                    self.owners = dict.fromkeys(self.owners, self.up[0])
            case events.ClusterResourceControl(input=str(key)) if event.resource in self.roots:
                others = [root for root in self.roots[event.resource] if fold(root) != fold(key)]
                changed = {"add_checkpoint": [*others, key], "remove_checkpoint": others}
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
