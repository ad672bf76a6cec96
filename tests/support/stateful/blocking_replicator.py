"""The patch replicator with open and denied keys, and with bugs that concern only those."""

from tests.support.stateful import patch_replicator
from tests.support.stateful.patch_replicator import fold, is_under

BUGS = {
    "denied_subkey_not_read": "A copy lacks each subkey that the service may not write.",
    "open_subkey_not_read": "A copy lacks each subkey that is open.",
    "denial_ends_watch": "Denying a subkey ends the watch of its root.",
    "open_key_not_watched": "A change to a key that is open causes no capture.",
    "closing_drops_changes": "Closing a key discards the changes that await a capture.",
    "blocked_on_any_node": "A subkey that is blocked on another node blocks a restore.",
    "blocked_by_prefix": "A blocked key whose name begins with a root's blocks its restore.",
    "restore_goes_around": "A restore replaces everything except the denied subkeys.",
    "subkey_stays_denied": "Only a root can be made writable again.",
    "handles_survive_crash": "A node that joins again still has its open handles.",
    "deleted_key_stays_blocked": "Deleting a key keeps its handles and permissions.",
}
VARIANTS = {
    "forced": "No key blocks a restore.",
    "only_denials_block": "A restore overrides open handles, but not permissions.",
}


class Replicator(patch_replicator.Replicator):
    """Skips the restore of a root that has an open or denied key, and starts the resource."""

    def __init__(self, cluster, registry, bug=None, variant=None):
        """Start with no open or denied key."""
        self.flaw, self.policy = bug, variant
        self.opened, self.denied = set(), set()  # (node, key)
        super().__init__(cluster, registry)

    def open_handle(self, node, key):
        """Keep a key open."""
        self.opened.add((node, fold(key)))

    def close_handles(self, node, key):
        """Close a key."""
        self.opened.discard((node, fold(key)))
        if self.flaw == "closing_drops_changes":
            for place in self._watching(node, fold(key)):
                self.watches[place].dirty = False

    def set_writable(self, node, key, writable):
        """Allow or deny write access."""
        key = fold(key)
        if not writable:
            self.denied.add((node, key))
            if self.flaw == "denial_ends_watch" and not self._is_root(key):
                for place in self._watching(node, key):
                    del self.watches[place]
        elif self.flaw != "subkey_stays_denied" or self._is_root(key):
            self.denied.discard((node, key))

    def delete_key(self, node, key):
        """Delete a key with its handles and permissions."""
        if fold(key) in self.hives[node] and self.flaw != "deleted_key_stays_blocked":
            for blocks in (self.opened, self.denied):
                blocks -= {at for at in blocks if at[0] == node and is_under(at[1], fold(key))}
        super().delete_key(node, key)

    def crash(self, node):
        """Stop a node, which closes its handles."""
        if self.flaw != "handles_survive_crash":
            self.opened = {place for place in self.opened if place[0] != node}
        super().crash(node)

    def _is_root(self, key):
        return any(key in roots for roots in self.roots.values())

    def _watching(self, node, key):
        return [
            at for at, watch in self.watches.items() if watch.node == node and is_under(key, at[1])
        ]

    def _subtrees(self, blocks, node, root):
        """Return the keys of a node that are at or below a blocked subkey of a root."""
        tops = [key for at, key in blocks if at == node and key != root and is_under(key, root)]
        hive = self.hives[node]
        return {key: hive[key] for key in hive if any(is_under(key, top) for top in tops)}

    def _notify(self, node, key):
        if self.flaw != "open_key_not_watched" or (node, key) not in self.opened:
            super()._notify(node, key)

    def _capture(self, resource, root, watch):
        watch.dirty = False
        self._save(resource, root)

    def _save(self, resource, root):
        node = self._host(resource)
        unread = {"denied_subkey_not_read": self.denied, "open_subkey_not_read": self.opened}
        hidden, whole = self._subtrees(unread.get(self.flaw, ()), node, root), self.hives[node]
        self.hives[node] = {key: values for key, values in whole.items() if key not in hidden}
        super()._save(resource, root)
        self.hives[node] = whole

    def _restore(self, resource, root):
        node = self._host(resource)
        if self.flaw == "restore_goes_around":
            kept = self._subtrees(self.denied, node, root)
            super()._restore(resource, root)
            for key, values in kept.items():
                self._create(node, key)
                self.hives[node][key] = values
            return
        blocks = {"forced": set(), "only_denials_block": self.denied}
        covers = str.startswith if self.flaw == "blocked_by_prefix" else is_under
        if not any(
            covers(key, root)
            and (at == node or (self.flaw == "blocked_on_any_node" and key != root))
            for at, key in blocks.get(self.policy, self.opened | self.denied)
        ):
            super()._restore(resource, root)
