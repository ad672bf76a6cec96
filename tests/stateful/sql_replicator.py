"""A registry replicator on an SQL database, with planted bugs and valid variants.

One SQLite database in memory has a table of keys and a table of values. Each row belongs to a
store: the registry of a node, or the stored copy of a checkpoint. One routine makes a key of one
store equal to that of another, and writes only the rows that differ. Captures and restores both
use it.

While a resource is online, each of its checkpoints watches the owner and queues the paths of the
keys that change. `wait` transfers those keys. The whole tree is scanned instead for the first
capture after a restore, after an overflow of the queue, and at an orderly offline.

A model wrote it, with its bugs and valid variants, from the documentation alone and without sight
of the test generators. Do not adapt it to them.
"""

import itertools
import sqlite3
import unicodedata

from clusckpt_spec.formats.values import RawValue

BUGS = {
    "string_cut_at_nul": "A capture treats a string as a C string and cuts it at the first NUL.",
    "empty_data_is_null": "A capture takes data of length zero for NULL and omits the value.",
    "expand_sz_becomes_sz": "A capture stores a REG_EXPAND_SZ value with the type REG_SZ.",
    "names_normalized": "A capture converts value names to Unicode normal form C.",
    "empty_keys_omitted": "A capture omits a subkey that has no values and no subkeys.",
    "type_not_compared": "A transfer skips a value whose data is equal, though its type differs.",
    "value_deletion_not_queued": "The deletion of a value does not notify the watches.",
    "subtree_deletion_queues_top": "The deletion of a key queues that key, but not its subkeys.",
    "overflow_not_rescanned": "A full queue drops further changes and does not ask for a scan.",
    "nonempty_key_not_pruned": "A restore cannot delete a surplus key that has subkeys.",
    "restore_skipped_if_current": "No restore is done on a node that had the latest generation.",
    "prefix_without_separator": "A scan also takes in siblings whose names start with the root's.",
    "like_not_escaped": "A scan uses LIKE without escapes, so _ and % in a root match other keys.",
    "first_watch_only": "A change is queued only for the first checkpoint that covers it.",
    "unwatch_by_path": "The removal of a checkpoint ends the watches of others on the same root.",
    "added_root_not_watched": "A root added to an online resource is unwatched until a restart.",
    "removed_copy_reused": "A removal leaves the copy, and a later addition merges into it.",
    "watch_stays_on_crashed_node": "After a failover, the watches are still on the crashed node.",
    "failover_skips_groups": "A failover shortens its list while looping, and so skips groups.",
    "rejoin_uploads_stale_tree": "A node that rejoins saves the roots it ran when it crashed.",
}

VARIANTS = {
    "immediate_capture": "Every change is captured before the call returns.",
    "inner_roots_first": "Nested roots are restored from the inside out.",
    "restart_at_once": "A resource that fails is restored and restarted at once.",
    "failover_revives": "A crash sends groups to the last node up, and starts failed resources.",
}

QUEUE_LIMIT = 32

SCHEMA = """
CREATE TABLE keys (store INTEGER, path TEXT, PRIMARY KEY (store, path)) WITHOUT ROWID;
CREATE TABLE vals (
    store INTEGER, path TEXT, id BLOB, name BLOB, kind TEXT, data BLOB,
    PRIMARY KEY (store, path, id)
) WITHOUT ROWID;
"""


def _fold(name):
    """Removes the differences of case, letter by letter."""
    if name.isascii():
        return name.upper()
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in name)


def _under(path, root):
    return path == root or path.startswith(root + "\\")


def _bytes(text):
    return text.encode("utf-8", "surrogatepass")


def _text(data):
    return data.decode("utf-8", "surrogatepass")


def _encode(value):
    """Returns the columns `kind` and `data` of a value."""
    if isinstance(value, RawValue):
        return value.type, _bytes(value.hex)
    if isinstance(value, str):
        return "string", _bytes(value)
    return "number", b"%d" % value


def _decode(kind, data):
    if kind == "number":
        return int(data)
    if kind == "string":
        return _text(data)
    return RawValue(type=kind, hex=_text(data))


class _Database:
    """The rows of all stores. Paths are folded, and a row is (name, kind, data)."""

    def __init__(self):
        self.connection = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
        self.connection.executescript(SCHEMA)

    def run(self, statement, *arguments):
        """Executes a statement and returns its rows."""
        return self.connection.execute(statement, arguments).fetchall()

    def exists(self, store, path):
        """Tells whether a key exists."""
        return bool(self.run("SELECT 1 FROM keys WHERE store = ? AND path = ?", store, path))

    def select(self, store, root, condition, *arguments):
        """Lists the root and the paths that meet a condition, parents first."""
        query = f"SELECT path FROM keys WHERE store = ? AND (path = ? OR {condition}) ORDER BY path"
        return [path for (path,) in self.run(query, store, root, *arguments)]

    def tree(self, store, root):
        """Lists the paths of a tree. The character after the backslash is the bracket."""
        return self.select(store, root, "path >= ? AND path < ?", root + "\\", root + "]")

    def create(self, store, path):
        """Creates a key and its parents, and returns the paths that are new."""
        created = []
        while path and not self.exists(store, path):
            self.run("INSERT INTO keys VALUES (?, ?)", store, path)
            created.append(path)
            path = path.rpartition("\\")[0]
        return created

    def drop(self, store, path):
        """Deletes one key with its values, but not its subkeys."""
        self.run("DELETE FROM keys WHERE store = ? AND path = ?", store, path)
        self.run("DELETE FROM vals WHERE store = ? AND path = ?", store, path)

    def clear(self, store):
        """Deletes all rows of a store."""
        self.run("DELETE FROM keys WHERE store = ?", store)
        self.run("DELETE FROM vals WHERE store = ?", store)

    def rows(self, store, path):
        """Returns the rows of a key by folded name."""
        query = "SELECT id, name, kind, data FROM vals WHERE store = ? AND path = ?"
        return {
            _text(ident): (_text(name), kind, data)
            for ident, name, kind, data in self.run(query, store, path)
        }

    def put(self, store, path, name, kind, data):
        """Writes a value."""
        statement = "INSERT OR REPLACE INTO vals VALUES (?, ?, ?, ?, ?, ?)"
        self.run(statement, store, path, _bytes(_fold(name)), _bytes(name), kind, data)

    def remove(self, store, path, ident):
        """Deletes a value by its folded name."""
        statement = "DELETE FROM vals WHERE store = ? AND path = ? AND id = ?"
        self.run(statement, store, path, _bytes(ident))


class _Checkpoint:
    """One root of one resource, with its watch."""

    def __init__(self, resource, root, store):
        self.resource, self.root, self.store = resource, root, store
        self.watched = None  # The node whose changes are queued.
        self.queue = set()
        self.rescan = True  # Whether the next capture must scan the whole tree.
        self.current = set()  # The nodes that gave or got the latest generation of the copy.


class Replicator:
    """The system under test. `bug` is a name in BUGS, and `variant` is a name in VARIANTS."""

    def __init__(self, cluster, registry, bug=None, variant=None):
        if bug is not None and bug not in BUGS:
            raise ValueError(f"unknown bug: {bug}")
        if variant is not None and variant not in VARIANTS:
            raise ValueError(f"unknown variant: {variant}")
        self.bug, self.variant = bug, variant
        self.db = _Database()
        self.numbers = itertools.count()
        self.stores = {node: next(self.numbers) for node in cluster.nodes}
        self.owners = {group.name: group.owner or cluster.nodes[0] for group in cluster.groups}
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.states = dict.fromkeys(self.groups, "Offline")
        self.down = {}  # For each crashed node, the resources that it ran.
        self.checkpoints = {}
        self.copy_stores = {}
        for node, keys in registry.items():
            for key, values in keys.items():
                self.db.create(self.stores[node], _fold(key))
                for name, value in values.items():
                    self.db.put(self.stores[node], _fold(key), name, *_encode(value))
        for resource in cluster.resources:
            for checkpoint in resource.registry_checkpoints:
                self.add_checkpoint(resource.name, checkpoint.key)

    # The registry of a node

    def set_value(self, node, key, name, value):
        """Sets a value, and creates the key and its parents."""
        store, path = self.stores[node], _fold(key)
        created = self.db.create(store, path)
        old, new = self.db.rows(store, path).get(_fold(name)), _encode(value)
        if old is None or old[1:] != new:
            self.db.put(store, path, old[0] if old else name, *new)
            self._notify(node, created or [path])

    def read_key(self, node, key):
        """Returns the values of a key, or None if there is no such key."""
        store, path = self.stores[node], _fold(key)
        if not self.db.exists(store, path):
            return None
        rows = self.db.rows(store, path).values()
        return {name: _decode(kind, data) for name, kind, data in rows}

    def delete_value(self, node, key, name):
        """Deletes a value."""
        store, path = self.stores[node], _fold(key)
        if _fold(name) in self.db.rows(store, path):
            self.db.remove(store, path, _fold(name))
            if self.bug != "value_deletion_not_queued":
                self._notify(node, [path])

    def delete_key(self, node, key):
        """Deletes a key with its subkeys."""
        paths = self.db.tree(self.stores[node], _fold(key))
        for path in paths:
            self.db.drop(self.stores[node], path)
        self._notify(node, paths[:1] if self.bug == "subtree_deletion_queues_top" else paths)

    # Resources, groups and nodes

    def online(self, resource):
        """Restores the roots of a resource on its owner, and starts it."""
        if self.states[resource] == "Online":
            return
        node = self._host(resource)
        checkpoints = sorted(
            self._checkpoints_of(resource),
            key=lambda checkpoint: checkpoint.root.count("\\"),
            reverse=self.variant == "inner_roots_first",
        )
        changed = []
        for checkpoint in checkpoints:
            changed += self._restore(checkpoint, node)
        self._notify(node, changed)
        for checkpoint in checkpoints:
            checkpoint.watched = checkpoint.watched or node
            checkpoint.rescan = True
        self.states[resource] = "Online"

    def offline(self, resource):
        """Saves the roots of an online resource, and stops it."""
        if self.states[resource] == "Online":
            for checkpoint in self._checkpoints_of(resource):
                self._capture(checkpoint, self._host(resource), scan=True)
            self._stop(resource, "Offline")

    def move(self, group, node):
        """Moves a group in order. Its online and failed resources come online on the node."""
        if self.owners[group] == node:
            return
        moving = [name for name in self._members(group) if self.states[name] != "Offline"]
        for resource in moving:
            self.offline(resource)
        self.owners[group] = node
        for resource in moving:
            self.online(resource)

    def wait(self):
        """Captures every queued change."""
        for checkpoint in self.checkpoints.values():
            if checkpoint.queue:
                self._capture(checkpoint, self._host(checkpoint.resource), checkpoint.rescan)

    def fail(self, resource):
        """Stops an online resource without a save."""
        if self.states[resource] == "Online":
            self._stop(resource, "Failed")
            if self.variant == "restart_at_once":
                self.online(resource)

    def crash(self, node):
        """Stops a node without a save, and sends its groups to a node that is up."""
        hosted = [name for name in self.groups if self._host(name) == node]
        running = self.down[node] = [name for name in hosted if self.states[name] == "Online"]
        for resource in running:
            self._stop(resource, "Offline", unwatch=self.bug != "watch_stays_on_crashed_node")
        revives = self.variant == "failover_revives"
        target = [other for other in self.stores if other not in self.down][-1 if revives else 0]
        orphans = [group for group, owner in self.owners.items() if owner == node]
        for group in orphans if self.bug == "failover_skips_groups" else list(orphans):
            orphans.remove(group)
            self.owners[group] = target
            for resource in self._members(group):
                if resource in running or (revives and self.states[resource] == "Failed"):
                    self.online(resource)

    def join(self, node):
        """Starts a crashed node again."""
        interrupted = self.down.pop(node, [])
        if self.bug == "rejoin_uploads_stale_tree":
            for resource in interrupted:
                for checkpoint in self._checkpoints_of(resource):
                    self._capture(checkpoint, node, scan=True)

    def add_checkpoint(self, resource, key):
        """Adds a root, and takes its first copy from the owner."""
        ident = resource, _fold(key)
        if ident in self.checkpoints:
            return
        if ident not in self.copy_stores:
            self.copy_stores[ident] = next(self.numbers)
        checkpoint = self.checkpoints[ident] = _Checkpoint(*ident, self.copy_stores[ident])
        node = self._host(resource)
        self._capture(checkpoint, node, scan=True, first=True)
        if self.states[resource] == "Online" and self.bug != "added_root_not_watched":
            checkpoint.watched = node

    def remove_checkpoint(self, resource, key):
        """Removes a root and its stored copy."""
        checkpoint = self.checkpoints.pop((resource, _fold(key)), None)
        if checkpoint is None:
            return
        if self.bug != "removed_copy_reused":
            self.db.clear(checkpoint.store)
        if self.bug == "unwatch_by_path":
            for other in self.checkpoints.values():
                if other.root == checkpoint.root:
                    other.watched = None

    def state(self, resource):
        """Returns "Online", "Offline" or "Failed"."""
        return self.states[resource]

    def owner(self, group):
        """Returns the node that owns a group."""
        return self.owners[group]

    def close(self):
        """Closes the database."""
        self.db.connection.close()

    def _host(self, resource):
        return self.owners[self.groups[resource]]

    def _members(self, group):
        return [name for name in self.groups if self.groups[name] == group]

    def _checkpoints_of(self, resource):
        return [each for each in self.checkpoints.values() if each.resource == resource]

    def _stop(self, resource, state, unwatch=True):
        self.states[resource] = state
        for checkpoint in self._checkpoints_of(resource):
            checkpoint.queue.clear()
            if unwatch:
                checkpoint.watched = None

    # Change detection and transfer

    def _notify(self, node, paths):
        """Queues changed keys for the checkpoints that watch them."""
        for path in paths:
            for checkpoint in self.checkpoints.values():
                if checkpoint.watched != node or not _under(path, checkpoint.root):
                    continue
                if len(checkpoint.queue) < QUEUE_LIMIT:
                    checkpoint.queue.add(path)
                elif self.bug != "overflow_not_rescanned":
                    checkpoint.rescan = True
                if self.bug == "first_watch_only":
                    break
        if self.variant == "immediate_capture":
            self.wait()

    def _scan(self, store, root):
        """Lists the keys of a store that a transfer of a whole tree covers."""
        if self.bug == "prefix_without_separator":
            return self.db.select(store, root, "instr(path, ?) = 1", root)
        if self.bug == "like_not_escaped":
            return self.db.select(store, root, "path LIKE ?", root + "\\%")
        return self.db.tree(store, root)

    def _capture(self, checkpoint, node, scan, first=False):
        """Transfers the whole tree, or only the queued keys, to the stored copy."""
        source, target, root = self.stores[node], checkpoint.store, checkpoint.root
        paths, checkpoint.queue = checkpoint.queue, set()
        if not self.db.exists(source, root):
            checkpoint.rescan = True
            return
        if scan:
            paths = set(self._scan(source, root))
            if not first:
                paths.update(self._scan(target, root))
        for path in sorted(paths):
            rows = self._export(source, path, root)
            if rows is None:
                self.db.drop(target, path)
            else:
                self._write(target, path, rows, prune=not first)
        checkpoint.rescan = False
        checkpoint.current = {node}

    def _export(self, store, path, root):
        """Returns the rows that the stored copy gets for a key, or None for no key."""
        if not self.db.exists(store, path):
            return None
        rows = {}
        for name, kind, data in self.db.rows(store, path).values():
            if self.bug == "string_cut_at_nul" and kind == "string":
                data = data.partition(b"\0")[0]
            if self.bug == "empty_data_is_null" and not data:
                continue
            if self.bug == "expand_sz_becomes_sz" and kind == "REG_EXPAND_SZ":
                kind = "REG_SZ"
            if self.bug == "names_normalized":
                name = unicodedata.normalize("NFC", name)
            rows[_fold(name)] = name, kind, data
        if self.bug == "empty_keys_omitted" and not rows and path != root:
            if self.db.tree(store, path) == [path]:
                return None
        return rows

    def _restore(self, checkpoint, node):
        """Replaces the tree on a node with the stored copy, and returns the changed paths."""
        source, target, root = checkpoint.store, self.stores[node], checkpoint.root
        if not self.db.exists(source, root):
            return []
        if self.bug == "restore_skipped_if_current" and node in checkpoint.current:
            return []
        wanted = self._scan(source, root)
        changed = []
        for path in sorted(set(self._scan(target, root)).difference(wanted)):
            if self.bug == "nonempty_key_not_pruned" and self.db.tree(target, path) != [path]:
                continue
            self.db.drop(target, path)
            changed.append(path)
        for path in wanted:
            changed += self._write(target, path, self.db.rows(source, path))
        checkpoint.current.add(node)
        return changed

    def _write(self, store, path, rows, prune=True):
        """Gives a key these rows, writing only differences, and returns the changed paths."""
        created = self.db.create(store, path)
        old = self.db.rows(store, path)
        start = 2 if self.bug == "type_not_compared" else 1
        surplus = [ident for ident in old if prune and ident not in rows]
        fresh = [
            row
            for ident, row in rows.items()
            if ident not in old or old[ident][start:] != row[start:]
        ]
        for ident in surplus:
            self.db.remove(store, path, ident)
        for row in fresh:
            self.db.put(store, path, *row)
        return created or ([path] if surplus or fresh else [])
