"""A whole cluster in one small class, and subclasses whose faults a report has to describe."""
# ruff: noqa: D102, D107 - docs/reference/classes.md describes the methods

from copy import deepcopy


def fold(text):
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in text)


def under(key, root):
    return (key + "\\").startswith(root + "\\")


class Correct:
    """It captures only at a wait and at a stop."""

    def __init__(self, cluster, registry):
        self.owners = {g.name: g.owner for g in cluster.groups}
        self.groups = {r.name: r.group for r in cluster.resources}
        self.states = dict.fromkeys(self.groups, "Offline")
        self.keys, self.down = {node: {} for node in cluster.nodes}, set()
        self.copies = {name: {} for name in self.groups}
        for node, tree in registry.items():
            for key, values in tree.items():
                self.keys[node][fold(key)] = {fold(name): value for name, value in values.items()}
        for resource in cluster.resources:
            for checkpoint in resource.registry_checkpoints:
                self.add_checkpoint(resource.name, checkpoint.key)

    def _registry(self, resource):
        return self.keys[self.owners[self.groups[resource]]]

    def _make(self, keys, key):
        if "\\" in key:
            self._make(keys, key.rpartition("\\")[0])
        return keys.setdefault(key, {})

    def _drop(self, keys, root):
        for key in [key for key in keys if under(key, root)]:
            del keys[key]

    def _save(self, resource, roots=None):
        keys = self._registry(resource)
        for root in roots or self.copies[resource]:
            if root in keys:
                self.copies[resource][root] = {
                    k: dict(v) for k, v in keys.items() if under(k, root)
                }

    def _members(self, group, *states):
        return [r for r, g in self.groups.items() if g == group and self.states[r] in states]

    def set_value(self, node, key, name, value):
        self._make(self.keys[node], fold(key))[fold(name)] = value

    def create_key(self, node, key):
        self._make(self.keys[node], fold(key))

    def read_key(self, node, key):
        return self.keys[node].get(fold(key))

    def list_subkeys(self, node, key):
        key = fold(key)
        return [
            name
            for parent, _, name in (k.rpartition("\\") for k in self.keys[node])
            if parent == key
        ]

    def delete_value(self, node, key, name):
        self.keys[node].get(fold(key), {}).pop(fold(name), None)

    def delete_key(self, node, key):
        self._drop(self.keys[node], fold(key))

    def state(self, resource):
        return self.states[resource]

    def owner(self, group):
        return self.owners[group]

    def online(self, resource):
        if self.states[resource] != "Online":
            keys = self._registry(resource)
            for root, tree in self.copies[resource].items():
                if tree:
                    self._make(keys, root)
                    self._drop(keys, root)
                    keys.update(deepcopy(tree))
            self.states[resource] = "Online"

    def offline(self, resource):
        if self.states[resource] == "Online":
            self._save(resource)
            self.states[resource] = "Offline"

    def move(self, group, node):
        if node != self.owners[group]:
            moving = self._members(group, "Online", "Failed")
            for resource in moving:
                self.offline(resource)
            self.owners[group] = node
            for resource in moving:
                self.online(resource)

    def wait(self):
        for resource in [r for r, state in self.states.items() if state == "Online"]:
            self._save(resource)

    def fail(self, resource):
        if self.states[resource] == "Online":
            self.states[resource] = "Failed"

    def crash(self, node):
        self.down.add(node)
        for group in [g for g, owner in self.owners.items() if owner == node]:
            self.owners[group] = next(n for n in self.keys if n not in self.down)
            for resource in self._members(group, "Online"):
                self.states[resource] = "Offline"
                self.online(resource)

    def join(self, node):
        self.down.discard(node)

    def add_checkpoint(self, resource, key):
        self.copies[resource][fold(key)] = None
        self._save(resource, [fold(key)])

    def remove_checkpoint(self, resource, key):
        self.copies[resource].pop(fold(key), None)


class SavesBeforeItRestores(Correct):
    """A start saves the node's own tree over the stored copy, and then restores that."""

    def online(self, resource):
        if self.states[resource] != "Online":
            self._save(resource)
        super().online(resource)


class StopDoesNotSave(Correct):
    """A stop does not save."""

    def offline(self, resource):
        if self.states[resource] == "Online":
            self.states[resource] = "Offline"


class MissingRootDropsTheCopy(Correct):
    """A capture that finds no root deletes the stored copy."""

    def _save(self, resource, roots=None):
        super()._save(resource, roots)
        for root in roots or self.copies[resource]:
            if root not in self._registry(resource):
                self.copies[resource][root] = None


class Clobbers(Correct):
    """A write of the value Last deletes the values of another key."""

    def set_value(self, node, key, name, value):
        super().set_value(node, key, name, value)
        if name == "Last":
            self.keys[node]["SOFTWARE\\ACME"].clear()
