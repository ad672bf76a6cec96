"""A replicator that ships operations: it logs each change, and applies the log to its copy."""

import re
from fnmatch import fnmatchcase

from tests.support.stateful.plain_replicator import Replicator as Plain
from tests.support.stateful.plain_replicator import is_under


def _like(text, pattern):
    return re.fullmatch(re.escape(pattern).replace("_", ".").replace("%", ".*"), text)


BUGS = {
    "merges_writes_into_the_first": "a set, a delete and a set become a set and a delete",
    "deletes_values_first": "a batch applies its value deletions before its writes",
    "deletes_keys_last": "a batch applies its key deletions after its writes",
    "like_below_key": "a key deletion finds subkeys with an unescaped SQL LIKE",
    "glob_for_value": "a value deletion takes the name for a glob",
    "dot_in_key": "a key deletion takes a dot for any character",
}
VARIANTS = {"merges_writes_into_the_last": "only the last write of a value is shipped"}


class Replicator(Plain):
    """Takes a full copy only at the start, and of a root that has been deleted or overwritten."""

    def __init__(self, cluster, registry, bug=None, variant=None):
        """Start with empty logs."""
        self.mode, self.logs = bug or variant, {}
        super().__init__(cluster, registry)

    def _log(self, node, kind, key, name=None, value=None):
        for (resource, root), log in [*self.logs.items()]:
            if self.owners[self.resources[resource].group] == node:
                if kind == "key" and is_under(root, key):
                    del self.logs[resource, root]
                elif is_under(key, root):
                    log.append((kind, key, name, value))

    def set_value(self, node, key, name, value):
        """Write and log."""
        super().set_value(node, key, name, value)
        self._log(node, "set", key.lower(), name.lower(), value)

    def delete_value(self, node, key, name):
        """Delete and log."""
        (self.read_key(node, key) or {}).pop(name.lower(), None)
        self._log(node, "value", key.lower(), name.lower())

    def delete_key(self, node, key):
        """Delete and log."""
        for below in [other for other in self.keys[node] if is_under(other, key.lower())]:
            del self.keys[node][below]
        self._log(node, "key", key.lower())

    def restore(self, resource):
        """Start a log for each root that now equals its copy."""
        super().restore(resource)
        self._log(self.owners[self.resources[resource].group], "key", "software")
        for keys, root in self.roots(resource):
            if self.copies.get((resource, root)) == {k: keys[k] for k in keys if is_under(k, root)}:
                self.logs[resource, root] = []

    def wait(self):
        """Ship every log."""
        for resource in self.running:
            self.save(resource)

    def save(self, resource):
        """Apply the log of each root to its copy."""
        before = {**self.copies}
        super().save(resource)
        for _, root in self.roots(resource):
            if (own := (resource, root)) in self.logs:
                copy = before[own]
                for operation in self._batch(self.logs[own]):
                    self._apply(copy, *operation)
                self.copies[own] = {key: copy[key] for key in copy if is_under(key, root)}
                self.logs[own] = []

    def _batch(self, log):
        match self.mode:
            case "merges_writes_into_the_first":
                return {operation[:3]: operation for operation in log}.values()
            case "merges_writes_into_the_last":
                last = {operation[:3]: index for index, operation in enumerate(log)}
                return [log[index] for index in sorted(last.values())]
            case "deletes_values_first":
                return sorted(log, key=lambda operation: operation[0] != "value")
            case "deletes_keys_last":
                return sorted(log, key=lambda operation: operation[0] == "key")
        return log

    def _apply(self, copy, kind, key, name, value):
        if kind == "set":
            self.create(copy, key)[name] = value
        for other in [*copy.get(key, ())] if kind == "value" else ():
            if other == name or (self.mode == "glob_for_value" and fnmatchcase(other, name)):
                del copy[key][other]
        for other in [*copy] if kind == "key" else ():
            wrong = {
                "like_below_key": _like(other, f"{key}\\%"),
                "dot_in_key": re.fullmatch(".".join(map(re.escape, key.split("."))), other),
            }
            if is_under(other, key) or wrong.get(self.mode):
                del copy[other]
