"""A cluster class that follows docs/reference/classes.md, without `Copier` or the model."""
# ruff: noqa: D102, D107

from copy import deepcopy

OPTIONAL = ("wait", "fail", "crash", "join", "state", "owner", "list_subkeys", "delete_key")


def cluster_class(quirk="", methods=OPTIONAL):
    """Return the class with one bug, and only some of the optional methods."""
    missing = dict.fromkeys(set(OPTIONAL) - set(methods))
    return type("Cluster", (PlainCluster,), {"quirk": quirk, **missing})


def _path(key):
    return tuple(key.lower().split("\\"))


class PlainCluster:
    """Each registry maps the path of a key to its values."""

    quirk = ""

    def __init__(self, cluster, registry):
        self.up, self.keys = [*cluster.nodes], {node: {} for node in cluster.nodes}
        for node, tree in registry.items():
            for key, values in tree.items():
                self._create(node, _path(key)).update({n.lower(): v for n, v in values.items()})
        self.resources = {resource.name: resource for resource in cluster.resources}
        self.hosts = {group.name: group.owner or self.up[0] for group in cluster.groups}
        self.states, self.copies = dict.fromkeys(self.resources, "Offline"), {}
        for name in self.resources:
            self._save(name)

    def _create(self, node, path):
        return [self.keys[node].setdefault(path[: n + 1], {}) for n in range(len(path))][-1]

    def _node(self, name):
        return self.hosts[self.resources[name].group]

    def _roots(self, name):
        owner = None if self.quirk == "one copy for a key name" else name
        return [(owner, _path(root.key)) for root in self.resources[name].registry_checkpoints]

    def _tree(self, node, root):
        return {
            path: values for path, values in self.keys[node].items() if path[: len(root)] == root
        }

    def _in(self, *states):
        return [name for name, state in self.states.items() if state in states]

    def _save(self, name):
        for owner, root in self._roots(name):
            if tree := deepcopy(self._tree(self._node(name), root)):
                if self.quirk == "capture without subkeys":
                    tree = {root: tree[root]}
                self.copies[owner, root] = tree

    def _restore(self, name, node):
        for owner, root in self._roots(name):
            if (owner, root) in self.copies:
                for path in self._tree(node, root):
                    del self.keys[node][path]
                for path, values in self.copies[owner, root].items():
                    self._create(node, path).update(values)

    def _start(self, name, cause):
        if self.quirk != f"no restore at {cause}":
            self._restore(name, self._node(name))
        self.states[name] = "Online"

    def set_value(self, node, key, name, value):
        self._create(node, _path(key))[name.lower()] = value
        for resource in self._in("Offline") if self.quirk == "capture while offline" else ():
            self._save(resource)

    def delete_key(self, node, key):
        for path in self._tree(node, _path(key)):
            del self.keys[node][path]

    def read_key(self, node, key):
        return self.keys[node].get(_path(key))

    def list_subkeys(self, node, key):
        parent = _path(key)
        return [path[-1] for path in self.keys[node] if path[:-1] == parent]

    def online(self, resource):
        if self.states[resource] != "Online":
            self._start(resource, "a restart" if self.states[resource] == "Failed" else "a start")

    def offline(self, resource):
        if self.states[resource] == "Online":
            self._save(resource)
        self.states[resource] = "Offline"

    def move(self, group, node):
        members = [name for name, r in self.resources.items() if r.group == group]
        if self.hosts[group] == node:
            return
        moving = [name for name in self._in("Online", "Failed") if name in members]
        for name in moving:
            self.offline(name)
        self.hosts[group] = node
        for name in moving:
            self._start(name, "a move")

    def wait(self):
        for name in () if self.quirk == "skip capture" else self._in("Online"):
            self._save(name)

    def fail(self, resource):
        self.states[resource] = "Failed"

    def crash(self, node):
        self.up.remove(node)
        moving = [name for name in self._in("Online") if self._node(name) == node]
        self.hosts = {g: self.up[0] if host == node else host for g, host in self.hosts.items()}
        for name in moving:
            self._start(name, "a failover")

    def join(self, node):
        self.up.append(node)

    def state(self, resource):
        return self.states[resource]

    def owner(self, group):
        return self.hosts[group]
