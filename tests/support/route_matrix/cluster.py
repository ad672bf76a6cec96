"""A cluster class that follows docs/reference/classes.md, without `Copier` or the model."""
# ruff: noqa: D102, D107

from copy import deepcopy
from dataclasses import dataclass, field

OPTIONAL_METHODS = (
    *("delete_value", "delete_key", "wait", "fail", "crash", "join"),
    *("add_checkpoint", "remove_checkpoint", "open_handle", "close_handles", "set_writable"),
    *("state", "owner", "list_subkeys"),
)


def cluster_class(quirks, features=OPTIONAL_METHODS):
    """Return the class with some bugs or valid variants, and only some optional methods."""
    missing = set(OPTIONAL_METHODS) - set(features)
    members = {
        name: member
        for name, member in vars(Cluster).items()
        if name not in {*missing, "__dict__", "__weakref__"}
    }
    return type("Cluster", (), members | {"quirks": frozenset(quirks)})


@dataclass
class Key:
    """A key's name as it was written, and the (name, value) pairs by folded name."""

    name: str
    values: dict = field(default_factory=dict)


@dataclass
class Resource:
    """`roots` maps paths to their spelling. `dirty` and `unwatched` are sets of those paths."""

    name: str
    group: str
    roots: dict = field(default_factory=dict)
    state: str = "Offline"
    dirty: set = field(default_factory=set)
    unwatched: set = field(default_factory=set)


def _is_under(path, root):
    return path[: len(root)] == root


class Cluster:
    """Captures at `wait` and at a stop. A tree maps paths, tuples of folded names, to keys."""

    quirks = frozenset()

    def __init__(self, cluster, registry):
        self.up, self.trees = [*cluster.nodes], {node: {} for node in cluster.nodes}
        self.owners = {group.name: group.owner or self.up[0] for group in cluster.groups}
        self.first_owners = dict(self.owners)
        self.resources, self.copies, self.handles, self.denied = {}, {}, set(), set()
        self.late_restores, self.failed_restores = [], []
        self.is_quorum_full, self.early_restores = False, 0
        for node, tree in registry.items():
            for key, values in tree.items():
                written = {self.fold(name): (name, value) for name, value in values.items()}
                self._create(node, key).values.update(written)
        for given in cluster.resources:
            roots = {self.path(root.key): root.key for root in given.registry_checkpoints}
            self.resources[given.name] = resource = Resource(given.name, given.group, roots)
            for root in roots:
                if tree := self._subtree(self._host(resource), root):
                    self.copies[resource.name, root] = deepcopy(tree)

    def fold(self, name):
        convert = str.lower if "compares names in lower case" in self.quirks else str.upper
        return "".join(convert(letter) if len(convert(letter)) == 1 else letter for letter in name)

    def path(self, key):
        return tuple(self.fold(key).split("\\"))

    def _create(self, node, key):
        path = self.path(key)
        for depth, name in enumerate(key.split("\\"), 1):
            self.trees[node].setdefault(path[:depth], Key(name))
        return self.trees[node][path]

    def _subtree(self, node, root):
        return {path: key for path, key in self.trees[node].items() if _is_under(path, root)}

    def _host(self, resource):
        return self.owners[resource.group]

    def _hosted(self, node):
        return [resource for resource in self.resources.values() if self._host(resource) == node]

    def _restores_early(self, choice):
        if f"sometimes {choice}" in self.quirks:
            self.early_restores += 1
            return self.early_restores % 2 == 1
        return choice in self.quirks

    def _capture(self, resource, root):
        if self.is_quorum_full and "capture on a full quorum" not in self.quirks:
            return
        resource.dirty.discard(root)
        if not (tree := deepcopy(self._subtree(self._host(resource), root))):
            return
        if "capture without subkeys" in self.quirks:
            tree = {root: tree[root]}
        if "keep deleted keys in the copy" in self.quirks:
            tree = self.copies.get((resource.name, root), {}) | tree
        if "watch a tree once" in self.quirks:
            resource.unwatched.add(root)
        self.copies[resource.name, root] = tree
        if "one copy for a key name" in self.quirks:
            self.copies |= {place: tree for place in self.copies if place[1] == root}
        is_kept = "keep what is captured from the peer" in self.quirks
        if self._restores_early("replicates eagerly") and not is_kept:
            for node in self.up:
                if node != self._host(resource):
                    self._restore(resource, root, node)

    def _changed(self, node, path, *, is_deletion=False):
        for resource in () if "skip capture" in self.quirks else self._hosted(node):
            gone = {root for root in resource.roots if is_deletion and _is_under(root, path)}
            if "hold on to a deleted root" in self.quirks:
                resource.unwatched |= gone
            roots = {root for root in resource.roots if _is_under(path, root)} - resource.unwatched
            if resource.state == "Online":
                resource.dirty |= roots
                roots = self._due_at_a_change(resource, roots)
            elif "capture while offline" not in self.quirks:
                continue
            for root in sorted(roots):
                self._capture(resource, root)

    def _due_at_a_change(self, resource, changed):
        if "captures every tree at any change" in self.quirks:
            return changed | {root for name, root in self.copies if name == resource.name}
        if "captures all that waits at any change" in self.quirks:
            return resource.dirty
        return changed if "captures at once, though it may wait" in self.quirks else ()

    def _restore(self, resource, root, node):
        if (resource.name, root) not in self.copies:
            return
        old, new = self._subtree(node, root), deepcopy(self.copies[resource.name, root])
        for path in old.keys() & new.keys():
            if "merge instead of replace" in self.quirks:
                new[path].values = old[path].values | new[path].values
            if "restores into the names that are there" in self.quirks:
                new[path].name, values = old[path].name, new[path].values
                for name in values.keys() & old[path].values.keys():
                    values[name] = (old[path].values[name][0], values[name][1])
        for path in () if "merge instead of replace" in self.quirks else old:
            del self.trees[node][path]
        self._create(node, resource.roots[root])
        self.trees[node] |= new
        if "stray subkey" in self.quirks:
            self._create(node, resource.roots[root] + "\\Scratch")

    def _restore_for_start(self, resource, root):
        """Return whether the resource may start."""
        node = self._host(resource)
        if (resource.name, root) not in self.copies:
            is_fatal = "a missing copy is fatal" in self.quirks
            return not is_fatal or "come online without a copy" in self.quirks
        if "blocked restore" in self.quirks and any(
            at == node and _is_under(path, root) for at, path in self.handles | self.denied
        ):
            if "survive a failed restore silently" not in self.quirks:
                self.failed_restores.append((resource.name, resource.roots[root]))
            is_fatal = "a failed restore is fatal" in self.quirks
            return not is_fatal or "survive a failed restore against the MUST" in self.quirks
        if "restore to the old node" in self.quirks:
            node = self.first_owners[resource.group]
        if "restore on the wrong node" in self.quirks:
            node = next((other for other in self.trees if other != node), node)
        if "restore after online" in self.quirks:
            self.late_restores.append((deepcopy(resource), root, node))
            return True
        watched = [
            (other, path, self._subtree(node, path))
            for other in self._hosted(node)
            if other.state == "Online" and "captures what another resource restored" in self.quirks
            for path in other.roots
        ]
        self._restore(resource, root, node)
        for other, path, before in watched:
            if before != self._subtree(node, path):
                self._capture(other, path)
        return True

    def _start(self, resource, *, restores=True):
        resource.dirty, resource.unwatched = set(), set()
        results = [self._restore_for_start(resource, root) for root in resource.roots if restores]
        resource.state = "Online" if all(results) else "Failed"

    def _stop(self, resource):
        for root in resource.roots if resource.state == "Online" else ():
            is_refreshed = "saves at offline, though the page does not ask for it" in self.quirks
            is_refreshed &= (resource.name, root) in self.copies
            if is_refreshed or "no save at offline" not in self.quirks:
                self._capture(resource, root)
        resource.state = "Offline"

    def set_value(self, node, key, name, value):
        values = self._create(node, key).values
        name, old = values.get(self.fold(name), (name, None))
        values[self.fold(name)] = (name, value)
        if old != value:
            self._changed(node, self.path(key))

    def delete_value(self, node, key, name):
        found = self.trees[node].get(self.path(key))
        if found and found.values.pop(self.fold(name), None):
            self._changed(node, self.path(key))

    def delete_key(self, node, key):
        deleted = self._subtree(node, self.path(key))
        for path in deleted:
            del self.trees[node][path]
            self.handles.discard((node, path))
            self.denied.discard((node, path))
        if deleted:
            self._changed(node, self.path(key), is_deletion=True)

    def read_key(self, node, key):
        found = self.trees[node].get(self.path(key))
        return found and dict(found.values.values())

    def list_subkeys(self, node, key):
        parent = self.path(key)
        return [found.name for path, found in self.trees[node].items() if path[:-1] == parent]

    def online(self, resource):
        if self.resources[resource].state != "Online":
            self._start(self.resources[resource])

    def offline(self, resource):
        self._stop(self.resources[resource])

    def move(self, group, node):
        if self.owners[group] == node:
            return
        members = [resource for resource in self.resources.values() if resource.group == group]
        running = [resource for resource in members if resource.state != "Offline"]
        for resource in running:
            self._stop(resource)
        self.owners[group] = node
        for resource in members:
            if resource not in running and self._restores_early("restores at the move"):
                for root in resource.roots:
                    self._restore(resource, root, node)
        for resource in running:
            self._start(resource)

    def wait(self):
        while self.late_restores:
            self._restore(*self.late_restores.pop())
        for resource in self.resources.values():
            is_late = "capture after the resource is offline" in self.quirks
            due = {"Online": resource.dirty, "Offline": resource.roots if is_late else ()}
            for root in sorted(due.get(resource.state, ())):
                self._capture(resource, root)

    def fail(self, resource):
        if self.resources[resource].state == "Online":
            self.resources[resource].state = "Failed"
            if "restarts at once" in self.quirks:
                self._start(self.resources[resource])

    def crash(self, node):
        self.up.remove(node)
        self.handles = {handle for handle in self.handles if handle[0] != node}
        states = ("Online", "Failed") if "restarts at a failover" in self.quirks else ("Online",)
        running = [resource for resource in self._hosted(node) if resource.state in states]
        self.owners |= {group: self.up[0] for group, at in self.owners.items() if at == node}
        for resource in running:
            resource.state = "Offline"
        for resource in () if "no failover" in self.quirks else running:
            self._start(resource, restores="no restore at failover" not in self.quirks)

    def join(self, node):
        self.up.append(node)

    def add_checkpoint(self, resource, key):
        found = self.resources[resource]
        if "pass codes to the resource DLL" in self.quirks and found.state == "Online":
            found.state = "Failed"
            return
        found.roots[self.path(key)] = key
        self._capture(found, self.path(key))

    def remove_checkpoint(self, resource, key):
        self.resources[resource].roots.pop(self.path(key), None)
        self.resources[resource].dirty.discard(self.path(key))
        self.copies.pop((resource, self.path(key)), None)

    def open_handle(self, node, key):
        self.handles.add((node, self.path(key)))

    def close_handles(self, node, key):
        self.handles.discard((node, self.path(key)))

    def set_writable(self, node, key, writable):
        (self.denied.discard if writable else self.denied.add)((node, self.path(key)))

    def state(self, resource):
        state = self.resources[resource].state
        return "OnlinePending" if state == "Online" and "always pending" in self.quirks else state

    def owner(self, group):
        return self.owners[group]
