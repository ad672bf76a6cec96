"""A small correct cluster: immediate capture, a save at each stop, and all four features.

Each duty is one method, so that a faulty subclass changes one thing. A key is a tuple of names in
upper case. `cause` and `done` are facts that a faulty subclass may branch on.
"""
# ruff: noqa: ARG002, D102, D107

from collections import Counter
from copy import deepcopy


def fold(name):
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in name)


def path(key):
    return tuple(fold(key).split("\\"))


def under(root, key):
    return key[: len(root)] == root


def is_prefix_sibling(root, key):
    """Whether `key` is at or below App2, for the root App. Only faulty subclasses ask."""
    return "\\".join(key).startswith("\\".join(root)) and not under(root, key)


class Cluster:
    """Conforms under kb174070."""

    checkpoint_features = ("deletion", "backups", "containers", "lists")

    def __init__(self, cluster, registry):
        self.nodes = list(cluster.nodes)
        self.down = set()
        self.data = {node: {} for node in self.nodes}
        self.containers = {node: {} for node in self.nodes}
        self.owners = {group.name: group.owner for group in cluster.groups}
        self.groups = {r.name: r.group for r in cluster.resources}
        self.status = dict.fromkeys(self.groups, "Offline")
        self.roots = {
            r.name: [path(c.key) for c in r.registry_checkpoints] for r in cluster.resources
        }
        self.copies = {r: {} for r in self.groups}  # by resource and root
        self.keys = {r: {} for r in self.groups}  # by resource and container
        self.backup = None
        self.cause = None  # why a resource starts or stops: "request", "move" or "crash"
        self.done = Counter()  # the calls so far, including the present one
        self.added = set()  # the (resource, root) pairs from add_checkpoint
        for node, tree in registry.items():
            for key, values in tree.items():
                self._create(node, path(key))
                self.data[node][path(key)] = {fold(n): (n, v) for n, v in values.items()}
        for r, roots in self.roots.items():
            for root in roots:
                self._store(r, root)

    # Helpers

    def _node(self, r):
        return self.owners[self.groups[r]]

    def _members(self, group):
        return [r for r in self.groups if self.groups[r] == group]

    def _running(self, node):
        return [r for r in self.groups if self.status[r] == "Online" and self._node(r) == node]

    def _tree(self, node, root):
        return {k: dict(v) for k, v in self.data[node].items() if under(root, k)}

    def _create(self, node, key):
        for length in range(1, len(key) + 1):
            self.data[node].setdefault(key[:length], {})

    def _erase(self, node, root):
        self.data[node] = {k: v for k, v in self.data[node].items() if not under(root, k)}

    def _store(self, r, root):
        if tree := self._tree(self._node(r), root):
            self.copies[r][root] = tree

    # Duties

    def _changed(self, node, key, how):
        """`how` is "set", "create", "delete_value", "delete_key" or "restore"."""
        for r in self._running(node):
            for root in self.roots[r]:
                if under(root, key) or under(key, root):
                    self._capture(r, root, key, how)

    def _capture(self, r, root, key, how):
        self._store(r, root)

    def _save(self, r, root):
        self._store(r, root)

    def _restore(self, r, root):
        node = self._node(r)
        self._clear(r, root)
        self._create(node, root)
        self.data[node].update({k: dict(v) for k, v in self.copies[r][root].items()})

    def _clear(self, r, root):
        self._erase(self._node(r), root)

    def _restore_keys(self, r, container):
        self.containers[self._node(r)][container] = self.keys[r][container]

    def _save_keys(self, r, container):
        if container in self.containers[self._node(r)]:
            self.keys[r][container] = self.containers[self._node(r)][container]

    def _first_copy(self, r, root):
        self._store(r, root)

    def _start(self, r):
        stored = [root for root in self.roots[r] if root in self.copies[r]]
        for root in stored:
            self._restore(r, root)
        for root in stored:
            self._changed(self._node(r), root, "restore")
        for container in self.keys[r]:
            self._restore_keys(r, container)
        self.status[r] = "Online"

    def _stop(self, r):
        for root in self.roots[r]:
            self._save(r, root)
        for container in self.keys[r]:
            self._save_keys(r, container)
        self.status[r] = "Offline"

    def _hand_over(self, group, node):
        self.owners[group] = node

    # The registry

    def create_key(self, node, key):
        if path(key) not in self.data[node]:
            self._create(node, path(key))
            self._changed(node, path(key), "create")

    def set_value(self, node, key, name, value):
        self._create(node, path(key))
        values = self.data[node][path(key)]
        values[fold(name)] = (values.get(fold(name), (name,))[0], value)
        self._changed(node, path(key), "set")

    def delete_value(self, node, key, name):
        if self.data[node].get(path(key), {}).pop(fold(name), None):
            self._changed(node, path(key), "delete_value")

    def delete_key(self, node, key):
        if path(key) in self.data[node]:
            self._erase(node, path(key))
            self._changed(node, path(key), "delete_key")

    def read_key(self, node, key):
        values = self.data[node].get(path(key))
        return None if values is None else dict(values.values())

    def list_subkeys(self, node, key):
        parent = path(key)
        return [k[-1] for k in self.data[node] if k[:-1] == parent]

    # Resources, groups and nodes

    def wait(self):
        pass

    def online(self, resource):
        self.cause = "request"
        if self.status[resource] != "Online":
            self._start(resource)

    def offline(self, resource):
        self.cause = "request"
        if self.status[resource] == "Online":
            self._stop(resource)

    def fail(self, resource):
        if self.status[resource] == "Online":
            self.status[resource] = "Failed"

    def move(self, group, node):
        if node == self.owners[group]:
            return
        self.cause = "move"
        self.done["move"] += 1
        moving = [r for r in self._members(group) if self.status[r] != "Offline"]
        for r in moving:
            if self.status[r] == "Online":
                self._stop(r)
        self._hand_over(group, node)
        for r in moving:
            self._start(r)

    def crash(self, node):
        self.cause = "crash"
        self.done["crash"] += 1
        self.down.add(node)
        target = next(n for n in self.nodes if n not in self.down)
        moving = self._running(node)
        for r in moving:
            self.status[r] = "Offline"
        for group in [g for g in self.owners if self.owners[g] == node]:
            self._hand_over(group, target)
        for r in moving:
            self._start(r)

    def join(self, node):
        self.down.discard(node)

    def state(self, resource):
        return self.status[resource]

    def owner(self, group):
        return self.owners[group]

    # Checkpoints

    def add_checkpoint(self, resource, key):
        self.roots[resource].append(path(key))
        self.added.add((resource, path(key)))
        self._first_copy(resource, path(key))

    def remove_checkpoint(self, resource, key):
        if path(key) in self.roots[resource]:
            self.roots[resource].remove(path(key))
            self.copies[resource].pop(path(key), None)

    def checkpoints(self, resource):
        return [*("\\".join(root) for root in self.roots[resource]), *self.keys[resource]]

    def create_resource(self, resource, group):
        self.groups[resource] = group
        self.status[resource] = "Offline"
        for table, empty in ((self.roots, []), (self.copies, {}), (self.keys, {})):
            table.setdefault(resource, empty)

    def delete_resource(self, resource):
        for table in (self.groups, self.status, self.roots, self.copies, self.keys):
            del table[resource]

    # Backups

    def _database(self):
        return deepcopy({n: getattr(self, n) for n in ("groups", "roots", "copies", "keys")})

    def back_up(self):
        self.done["back_up"] += 1
        self.backup = self._database()

    def _load(self, database):
        vars(self).update(database)

    def restore_backup(self, node):
        self.done["restore_backup"] += 1
        self._load(deepcopy(self.backup))
        self.status = dict.fromkeys(self.groups, "Offline")
        self.owners = dict.fromkeys(self.owners, node)
        self.down = set(self.nodes) - {node}

    # Key containers

    def generate_keys(self, node, container, keys):
        self.containers[node][fold(container)] = keys

    def read_container(self, node, container):
        return self.containers[node].get(fold(container))

    def add_crypto_checkpoint(self, resource, container):
        self.keys[resource][fold(container)] = self.read_container(self._node(resource), container)

    def remove_crypto_checkpoint(self, resource, container):
        self.keys[resource].pop(fold(container), None)


class Deferred(Cluster):
    """Conforms under windows-observed: captures at wait(), so that the save at a stop matters."""

    def __init__(self, cluster, registry):
        self.due = set()
        super().__init__(cluster, registry)

    def _capture(self, r, root, key, how):
        self.due.add((r, root))

    def _start(self, r):
        self.due = {entry for entry in self.due if entry[0] != r}
        super()._start(r)

    def wait(self):
        for r, root in self.due:
            if self.status.get(r) == "Online" and root in self.roots[r]:
                self._store(r, root)
        self.due.clear()
