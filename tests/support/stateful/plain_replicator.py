"""A small registry replicator that manages its own cluster, with only the required methods."""
# ruff: noqa: D102, D107 - kept as a user would write it

from copy import deepcopy


def is_under(key, root):
    return f"{key}\\".startswith(f"{root}\\")


class Replicator:
    """Keeps names in lower case, because the registry ignores case."""

    def __init__(self, cluster, registry):
        self.keys = {
            node: {
                key.lower(): {name.lower(): value for name, value in values.items()}
                for key, values in tree.items()
            }
            for node, tree in registry.items()
        }
        self.resources = {resource.name: resource for resource in cluster.resources}
        self.owners = {group.name: group.owner for group in cluster.groups}
        self.running, self.copies = set(), {}
        for resource in self.resources:
            self.save(resource)

    def set_value(self, node, key, name, value):
        self.create(self.keys[node], key.lower())[name.lower()] = value

    def read_key(self, node, key):
        return self.keys[node].get(key.lower())

    def online(self, resource):
        if resource not in self.running:
            self.restore(resource)
            self.running.add(resource)

    def offline(self, resource):
        if resource in self.running:
            self.running.remove(resource)
            self.save(resource)

    def move(self, group, node):
        if node == self.owners[group]:
            return
        moving = sorted(name for name in self.running if self.resources[name].group == group)
        for resource in moving:
            self.offline(resource)
        self.owners[group] = node
        for resource in moving:
            self.online(resource)

    def save(self, resource):
        for keys, root in self.roots(resource):
            if root in keys:
                self.copies[resource, root] = {
                    key: dict(keys[key]) for key in keys if is_under(key, root)
                }

    def restore(self, resource):
        for keys, root in self.roots(resource):
            if copy := self.copies.get((resource, root)):
                self.create(keys, root)
                for key in [key for key in keys if is_under(key, root)]:
                    del keys[key]
                keys.update(deepcopy(copy))

    def roots(self, name):
        resource = self.resources[name]
        keys = self.keys[self.owners[resource.group]]
        return [(keys, root.key.lower()) for root in resource.registry_checkpoints]

    def create(self, keys, key):
        if parent := key.rpartition("\\")[0]:
            self.create(keys, parent)
        return keys.setdefault(key, {})
