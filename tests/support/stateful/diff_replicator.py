"""A replicator whose restore applies a difference, with bugs that fixed pools of names miss.

The generators were developed with these bugs in view, so finding them shows no more than that.
"""

import re
import unicodedata
from fnmatch import fnmatchcase
from functools import reduce
from operator import xor

from clusckpt_model.names import fold

BUGS = {
    "slash_in_key": "A restore splits a key name at a slash.",
    "xor_digest": "A restore compares digests in which two equal changes cancel.",
    "shared_debounce": "A change to one root cancels the pending capture of another.",
    "watch_recreated": "A recreated subkey is not watched again.",
    "delete_as_pattern": "A restore deletes the keys that match a removed key as a pattern.",
    "normalized_names": "The store normalizes value names to NFC.",
    "numeric_text": "The store reads text that is a number back as that number's text.",
    "equal_roots_share_a_copy": "Removing a checkpoint removes every copy with the same data.",
    "rename_unseen": "A restore skips a root that has the same values in other keys.",
}
SEARCHED_BUGS = ["slash_in_key", "xor_digest", "shared_debounce", "watch_recreated"]
"""The tests require that these are found. The others are for a benchmark."""

VARIANTS = {}


def is_under(root, key):
    """Return whether a key is a root or one of its subkeys."""
    return f"{key}\\".startswith(f"{root}\\")


class Replicator:
    """Captures at `wait`, and keeps all names folded."""

    def __init__(self, cluster, registry, bug=None):
        """Store the first copy of each root."""
        self.bug, self.nodes, self.down = bug, cluster.nodes, set()
        self.keys = {node: {} for node in cluster.nodes}
        self.groups = {entry.name: entry.group for entry in cluster.resources}
        self.owners = {group.name: group.owner for group in cluster.groups}
        self.states = dict.fromkeys(self.groups, "Offline")
        self.copies, self.pending, self.unwatched = {}, set(), set()
        for node, tree in registry.items():
            for key, values in tree.items():
                self._create(node, fold(key)).update({fold(n): v for n, v in values.items()})
        for entry in cluster.resources:
            for root in entry.registry_checkpoints:
                self.add_checkpoint(entry.name, root.key)

    def _create(self, node, key):
        if parent := key.rpartition("\\")[0]:
            self._create(node, parent)
        return self.keys[node].setdefault(key, {})

    def _node(self, resource):
        return self.owners[self.groups[resource]]

    def _tree(self, resource, root):
        keys = self.keys[self._node(resource)]
        return {key: dict(values) for key, values in keys.items() if is_under(root, key)}

    def _changed(self, node, key):
        for resource, root in self.copies:
            is_watched = self.states[resource] == "Online" and self._node(resource) == node
            if is_watched and (is_under(root, key) or is_under(key, root)):
                if self.bug == "shared_debounce":
                    self.pending = {pair for pair in self.pending if pair[1] == root}
                self.pending.add((resource, root))

    def _save(self, resource, root):
        self.pending.discard((resource, root))
        if tree := self._tree(resource, root):
            self.copies[resource, root] = {
                key: dict(map(self._stored, values.items())) for key, values in tree.items()
            }

    def _stored(self, item):
        name, value = item
        if self.bug == "numeric_text" and re.fullmatch("[+-]?[0-9]{1,9}", str(value)):
            value = type(value)(int(value))
        return unicodedata.normalize("NFC", name) if self.bug == "normalized_names" else name, value

    def _is_current(self, local, copy):
        def contents(tree):
            return sorted(repr(item) for values in tree.values() for item in values.items())

        def digest(tree):
            parts = (hash(repr(value)) for values in tree.values() for value in values.values())
            return reduce(xor, parts, 0), {key: set(values) for key, values in tree.items()}

        if self.bug == "rename_unseen":
            return len(local) == len(copy) and contents(local) == contents(copy)
        return digest(local) == digest(copy) if self.bug == "xor_digest" else local == copy

    def _restore(self, resource, root):
        node, local = self._node(resource), self._tree(resource, root)
        if (copy := self.copies[resource, root]) is None or self._is_current(local, copy):
            return
        for key, values in copy.items():
            path = key.replace("/", "\\") if self.bug == "slash_in_key" else key
            self._create(node, path)
            self.keys[node][path] = dict(values)
        for gone in local.keys() - copy.keys():
            for key in local:
                if key == gone or (self.bug == "delete_as_pattern" and fnmatchcase(key, gone)):
                    self.keys[node].pop(key, None)
        self._changed(node, root)

    def set_value(self, node, key, name, value):
        """Set a value."""
        is_watched = (node, fold(key)) not in self.unwatched or fold(key) not in self.keys[node]
        self._create(node, fold(key))[fold(name)] = value
        if is_watched:
            self._changed(node, fold(key))

    def read_key(self, node, key):
        """Return the values of a key."""
        return self.keys[node].get(fold(key))

    def delete_value(self, node, key, name):
        """Delete a value."""
        if self.keys[node].get(fold(key), {}).pop(fold(name), None) is not None:
            self._changed(node, fold(key))

    def delete_key(self, node, key):
        """Delete a key with its subkeys."""
        for gone in [other for other in self.keys[node] if is_under(fold(key), other)]:
            del self.keys[node][gone]
            self._changed(node, gone)
            if self.bug == "watch_recreated":
                self.unwatched.add((node, gone))

    def online(self, resource):
        """Restore the roots of a resource, and start it."""
        if self.states[resource] != "Online":
            for pair in [pair for pair in self.copies if pair[0] == resource]:
                self._restore(*pair)
            self.states[resource] = "Online"
            self.unwatched.clear()

    def offline(self, resource):
        """Save the roots of a resource, and stop it."""
        if self.states[resource] == "Online":
            for pair in [pair for pair in self.copies if pair[0] == resource]:
                self._save(*pair)
            self.states[resource] = "Offline"

    def fail(self, resource):
        """Stop a resource without a save."""
        if self.states[resource] == "Online":
            self.states[resource] = "Failed"
            self.pending = {pair for pair in self.pending if pair[0] != resource}

    def _relocate(self, group, node, stop, restarted):
        members = [
            name
            for name, own in self.groups.items()
            if own == group and self.states[name] in restarted
        ]
        for name in members:
            stop(name)
        self.owners[group] = node
        for name in members:
            self.online(name)

    def move(self, group, node):
        """Move a group."""
        if node != self.owners[group]:
            self._relocate(group, node, self.offline, {"Online", "Failed"})

    def crash(self, node):
        """Fail the groups of a node over."""
        self.down.add(node)
        target = next(other for other in self.nodes if other not in self.down)
        for group in [group for group, owner in self.owners.items() if owner == node]:
            self._relocate(group, target, self.fail, {"Online", "Failed"})

    def join(self, node):
        """Start a crashed node."""
        self.down.discard(node)

    def wait(self):
        """Capture every pending change."""
        for pair in sorted(self.pending):
            self._save(*pair)

    def add_checkpoint(self, resource, key):
        """Add a root."""
        self.copies[resource, fold(key)] = None
        self._save(resource, fold(key))

    def remove_checkpoint(self, resource, key):
        """Remove a root."""
        copy = self.copies.pop((resource, fold(key)))
        self.pending.discard((resource, fold(key)))
        for pair, other in self.copies.items():
            is_equal = copy and other and [*copy.values()] == [*other.values()]
            if is_equal and self.bug == "equal_roots_share_a_copy":
                self.copies[pair] = None

    def state(self, resource):
        """Return the state of a resource."""
        return self.states[resource]

    def owner(self, group):
        """Return the owner of a group."""
        return self.owners[group]
