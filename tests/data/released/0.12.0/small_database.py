# ruff: noqa: D102, D107
"""A small cluster with deletion, backups, key containers and lists of checkpoints."""

from copy import deepcopy


def is_under(root, name):
    return f"{name}\\".startswith(f"{root}\\")


class SmallDatabase:
    """Keeps everything in dicts. Names are in upper case, because case is ignored."""

    checkpoint_features = ("deletion", "backups", "containers", "lists")
    excluded_inputs = ("non-ascii-names",)  # str.upper differs from the registry there

    def __init__(self, cluster, registry):
        self.data = {node: {} for node in cluster.nodes}
        self.owners = {group.name: group.owner for group in cluster.groups}
        self.groups = {}
        self.copies = {}  # by resource and root
        self.stored_keys = {}  # by resource and container
        self.containers = {node: {} for node in cluster.nodes}
        self.running = set()
        for node, tree in registry.items():
            for key, values in tree.items():
                self.data[node][key.upper()] = {name.upper(): values[name] for name in values}
        for resource in cluster.resources:
            self.create_resource(resource.name, resource.group)
            for root in resource.registry_checkpoints:
                self._save(resource.name, root.key.upper())

    def _create_key(self, node, key):
        while key:
            self.data[node].setdefault(key, {})
            key = key.rpartition("\\")[0]

    def _save(self, resource, root):
        data = self.data[self.owners[self.groups[resource]]]
        tree = {name: data[name] for name in data if is_under(root, name)}
        self.copies[resource][root] = deepcopy(tree) or self.copies[resource].get(root)

    def set_value(self, node, key, name, value):
        self._create_key(node, key.upper())
        self.data[node][key.upper()][name.upper()] = value

    def read_key(self, node, key):
        return self.data[node].get(key.upper())

    def online(self, resource):
        if resource in self.running:
            return
        node = self.owners[self.groups[resource]]
        for root, copy in self.copies[resource].items():
            if copy:
                others = {k: v for k, v in self.data[node].items() if not is_under(root, k)}
                self.data[node] = others | deepcopy(copy)
                self._create_key(node, root)
        self.containers[node] |= self.stored_keys[resource]
        self.running.add(resource)

    def offline(self, resource):
        if resource in self.running:
            self.running.remove(resource)
            for root in self.copies[resource]:
                self._save(resource, root)

    def move(self, group, node):
        if node != self.owners[group]:
            moving = sorted(name for name in self.running if self.groups[name] == group)
            for resource in moving:
                self.offline(resource)
            self.owners[group] = node
            for resource in moving:
                self.online(resource)

    def create_resource(self, resource, group):
        self.groups[resource] = group
        self.copies[resource] = {}
        self.stored_keys[resource] = {}

    def delete_resource(self, resource):
        del self.groups[resource]
        del self.copies[resource]
        del self.stored_keys[resource]

    def back_up(self):
        self.backup = deepcopy((self.groups, self.copies, self.stored_keys))

    def restore_backup(self, node):
        self.groups, self.copies, self.stored_keys = deepcopy(self.backup)
        self.owners = dict.fromkeys(self.owners, node)
        self.running.clear()

    def generate_keys(self, node, container, keys):
        self.containers[node][container.upper()] = keys

    def read_container(self, node, container):
        return self.containers[node].get(container.upper())

    def add_crypto_checkpoint(self, resource, container):
        node = self.owners[self.groups[resource]]
        self.stored_keys[resource][container.upper()] = self.read_container(node, container)

    def remove_crypto_checkpoint(self, resource, container):
        del self.stored_keys[resource][container.upper()]

    def checkpoints(self, resource):
        return [*self.copies[resource], *self.stored_keys[resource]]
