"""Where the resources of a watched object run after each of its calls."""

from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.trace import TraceLine


class Placement:
    """Follows the observed states and owners.

    A class need not have `state` and `owner`. Without them, each call is taken to do what
    docs/reference/classes.md describes. No verdict depends on this.
    """

    def __init__(self, cluster: Cluster) -> None:
        """Start with every node up and every resource offline."""
        self._resources = {fold(resource.name): resource for resource in cluster.resources}
        self._backups: dict[Folded, dict[Folded, Resource]] = {}
        self._up = [*map(fold, cluster.nodes)]
        self._states: dict[Folded, str] = {}
        self._owners: dict[Folded, Folded] = {}
        for group in cluster.groups:
            hosts = self._hosts(fold(group.name)) or self._up
            self._owners[fold(group.name)] = fold(group.owner or hosts[0])

    def owner(self, resource: Folded) -> Folded:
        """Return the node that owns the group of a resource."""
        return self._owners[fold(self._resources[resource].group)]

    def running(self) -> set[tuple[Folded, Folded]]:
        """Return each online resource with its node."""
        online = (name for name in self._resources if self._states.get(name) == "Online")
        return {(name, self.owner(name)) for name in online if self.owner(name) in self._up}

    def follow(self, line: TraceLine) -> None:
        """Apply a call, and then what was observed after it."""
        self._follow_request(line.event)
        self._follow_membership(line.event)
        for group, node in self._owners.items():
            if node not in self._up:
                self._owners[group] = next(iter(self._hosts(group)), node)
        if seen := line.observed:
            self._states |= {fold(name): state for name, state in seen.states.items()}
            self._owners |= {fold(group): fold(node) for group, node in seen.owners.items()}

    def _follow_request(self, event: events.Event) -> None:
        match event:
            case events.OnlineClusterResource(resource=name) if fold(name) in self._resources:
                self._start(fold(name))
            case events.OfflineClusterResource(resource=name):
                self._stop(fold(name))
            case events.FailClusterResource(resource=name):
                if self._states.get(fold(name)) == "Online":
                    self._states[fold(name)] = "Failed"
            case events.MoveClusterGroup(group=group, node=str(node)):
                self._move(fold(group), fold(node))

    def _follow_membership(self, event: events.Event) -> None:
        match event:
            case events.NodeCrash(node=node):
                self._up = [other for other in self._up if other != fold(node)]
            case events.NodeJoin(node=node):
                self._up.append(fold(node))
            case events.CreateClusterResource(resource=name, group=group):
                self._resources[fold(name)] = Resource(name, group)
            case events.DeleteClusterResource(resource=name):
                self._states.pop(fold(name), None)
            case events.BackupClusterDatabase(path=path):
                self._backups[fold(path)] = {**self._resources}
            case events.RestoreClusterDatabase(path=path, node=node):
                self._resources |= self._backups.get(fold(path), {})
                self._states.clear()
                self._up = [fold(node)]

    def _start(self, name: Folded) -> None:
        self._states[name] = "Online"
        for provider in map(fold, self._resources[name].dependencies):
            if self._states.get(provider) != "Online":
                self._start(provider)

    def _stop(self, name: Folded) -> None:
        self._states[name] = "Offline"
        for other, resource in self._resources.items():
            if self._states.get(other) == "Online" and name in map(fold, resource.dependencies):
                self._stop(other)

    def _move(self, group: Folded, node: Folded) -> None:
        if node != self._owners[group] and node in self._hosts(group):
            self._owners[group] = node
            for name, resource in self._resources.items():
                if fold(resource.group) == group and self._states.get(name) == "Failed":
                    self._start(name)

    def _hosts(self, group: Folded) -> list[Folded]:
        hosts = self._up
        for resource in self._resources.values():
            if fold(resource.group) == group and resource.possible_owners:
                hosts = [node for node in hosts if node in map(fold, resource.possible_owners)]
        return hosts
