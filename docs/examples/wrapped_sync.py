"""Map the methods and values of clusckpt to those of `settings_sync.py`, and back."""

from settings_sync import Service, Setting, Store

from clusckpt import Copier


class WrappedSync:
    def __init__(self, cluster, registry):
        self.stores = {node: Store() for node in cluster.nodes}
        for node, tree in registry.items():
            for key, values in tree.items():
                self.stores[node].make(key.split("\\"))
                for name, value in values.items():
                    self.set_value(node, key, name, value)
        self.owners = {group.name: group.owner or cluster.nodes[0] for group in cluster.groups}
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.services = {}
        for resource in cluster.resources:
            paths = [root.key.split("\\") for root in resource.registry_checkpoints]
            self.services[resource.name] = Service(self.stores[self.owners[resource.group]], paths)

    def set_value(self, node, key, name, value):
        kind, data = Copier.to_bytes(value)  # from an int, a str or a RawValue
        self.stores[node].put(key.split("\\"), Setting(name, kind, data))

    def read_key(self, node, key):
        try:
            settings = self.stores[node].get(key.split("\\"))
        except KeyError:
            return None
        return {name: Copier.from_bytes(kind, data) for name, kind, data in settings}

    def delete_key(self, node, key):
        self.stores[node].erase(key.split("\\"))

    def online(self, resource):
        self.services[resource].activate()

    def offline(self, resource):
        self.services[resource].deactivate()

    def move(self, group, node):
        if self.owners[group] == node:
            return
        self.owners[group] = node
        members = [self.services[name] for name, own in self.groups.items() if own == group]
        active = [service for service in members if service.is_active]
        for service in members:
            service.deactivate()
            service.store = self.stores[node]
        for service in active:
            service.activate()
