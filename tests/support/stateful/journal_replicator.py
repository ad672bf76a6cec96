"""A registry replicator with one agent per node and a journal per checkpoint.

Each agent watches the roots of the resources that are online on its node. A registry change
marks a watch as dirty. The agent's watcher thread then compares the tree with its baseline (the
tree as last stored) and appends the difference to the root's journal on the quorum. After a few
appends, the journal is compacted into a new snapshot. A restore replays the snapshot and the
appended batches. One cluster lock orders all requests and captures.

A model wrote it, with its bugs and valid variants, from the documentation alone and without sight
of the test generators. Do not adapt it to them.

Paths are tuples of case-folded components. A tree is `{path: {folded name: Value}}`.
"""

import json
import threading
from dataclasses import dataclass
from typing import NamedTuple

from clusckpt_spec.formats.values import RawValue

BUGS = {
    # Change detection
    "watch_not_recursive": "The watch covers the root key, but not its subkeys.",
    "value_delete_not_notified": "The deletion of a value does not mark the watch as dirty.",
    "diff_ignores_type": "The diff compares bytes only, and misses a change of type alone.",
    "diff_skips_empty_keys": "A new key is journaled only through its values; empty keys are lost.",
    # Serialization and the journal
    "string_cut_at_nul": "The journal writes REG_SZ as a C string, which ends at the first NUL.",
    "expand_sz_stored_as_sz": "The journal has one string type, so REG_EXPAND_SZ becomes REG_SZ.",
    "snapshot_drops_default_value": "The snapshot writer skips the value whose name is empty.",
    "compaction_drops_last_batch": "Compaction omits the newest batch, but truncates all of them.",
    "replay_deletes_by_prefix": "Replay of a key deletion also hits siblings with the same prefix.",
    # Restore
    "restore_keeps_extra_subkeys": "A restore leaves local subkeys that the stored copy lacks.",
    "restore_skipped_if_current": "A node skips the restore if the journal has not advanced since.",
    # Failover
    "failover_reads_snapshot_only": "A failover restores the snapshot without the later batches.",
    "failover_does_not_watch": "A failover starts the resource without watching its roots.",
    "stale_baseline_on_failback": "An agent that hosts a root again diffs against an old baseline.",
    # Rejoin
    "rejoin_keeps_watches": "A rejoined agent resumes the watches that it had before the crash.",
    "rejoin_without_watcher": "A rejoined agent does not start its watcher thread again.",
    # Life cycle
    "offline_drops_pending": "Offline closes the watches without a final capture.",
    "fail_keeps_watching": "The watches of a failed resource stay open and capture later edits.",
    # Checkpoint list
    "readd_reuses_journal": "Removal leaves the journal, and a later add takes it as the copy.",
    "add_online_not_watched": "A root that is added while online is not watched until a restart.",
}

VARIANTS = {
    "immediate_capture": "Every change is journaled before the registry call returns.",
    "restart_after_fail": "A failed resource is restarted at once on the same node.",
    "failover_to_last_node": "Groups fail over to the last node that is up, not the first.",
    "no_status_methods": "The object has no `state` and `owner` methods.",
}

CAPTURE_INTERVAL = 0.25  # Seconds between passes of a watcher; `wait` starts a pass at once.
COMPACT_AFTER = 4  # Batches that a journal collects before it takes a new snapshot.
ONLINE, OFFLINE, FAILED = "Online", "Offline", "Failed"


def fold(name):
    """Fold case as the registry does: one character at a time, with no expansions."""
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in name)


def parse(key):
    """Return the path of a key."""
    return tuple(fold(key).split("\\"))


def under(root, path):
    """Tell whether `path` is `root` or one of its subkeys."""
    return path[: len(root)] == root


class Value(NamedTuple):
    """A value with its spelled name. `raw` tells whether the client gave it as a RawValue."""

    name: str
    type: str
    data: bytes
    raw: bool

    @classmethod
    def from_client(cls, name, value):
        """Convert an int, a str or a RawValue."""
        if isinstance(value, int):
            return cls(name, "REG_DWORD", value.to_bytes(4, "little"), False)
        if isinstance(value, str):
            return cls(name, "REG_SZ", (value + "\0").encode("utf-16-le", "surrogatepass"), False)
        return cls(name, value.type, bytes.fromhex(value.hex), True)

    def to_client(self):
        """Return the value in the form in which it was written."""
        if self.raw:
            return RawValue(self.type, self.data.hex())
        if self.type == "REG_DWORD":
            return int.from_bytes(self.data, "little")
        return self.data.decode("utf-16-le", "surrogatepass")[:-1]

    def same(self, other):
        """Tell whether `other` has the same type and data."""
        return other is not None and (self.type, self.data) == (other.type, other.data)


class Journal:
    """The stored copy of one root: a snapshot and the batches appended since, as JSON lines."""

    def __init__(self, bug):
        self.bug = bug
        self.snapshot = None
        self.batches = []
        self.version = None  # A token that is replaced by every write.

    def write_snapshot(self, tree):
        """Store a whole tree, and truncate the batches."""
        records = []
        for path in sorted(tree):
            records.append(("create", path))
            for name, value in tree[path].items():
                if name or self.bug != "snapshot_drops_default_value":
                    records.append(("set", path, value))
        self.snapshot = self._encode(records)
        self.batches = []
        self.version = object()

    def append(self, records):
        """Append one batch atomically, and compact the journal when it is long enough."""
        self.batches.append(self._encode(records))
        self.version = object()
        if len(self.batches) >= COMPACT_AFTER:
            count = len(self.batches)
            if self.bug == "compaction_drops_last_batch":
                count -= 1
            self.write_snapshot(self.replay(count))

    def replay(self, count=None):
        """Return the tree after `count` batches (all by default), or None if there is no copy."""
        if self.snapshot is None:
            return None
        tree = {}
        for line in [self.snapshot, *self.batches[:count]]:
            for action, path, *fields in json.loads(line):
                self._apply(tree, action, tuple(path), fields)
        return tree

    def _encode(self, records):
        """Serialize records as one line."""
        rows = []
        for action, path, *fields in records:
            if action == "set":
                value = fields[0]
                if self.bug == "string_cut_at_nul" and value.type == "REG_SZ" and not value.raw:
                    value = Value.from_client(value.name, value.to_client().partition("\0")[0])
                if self.bug == "expand_sz_stored_as_sz" and value.type == "REG_EXPAND_SZ":
                    value = value._replace(type="REG_SZ")
                fields = [value.name, value.type, value.data.hex(), value.raw]
            rows.append([action, path, *fields])
        return json.dumps(rows)

    def _apply(self, tree, action, path, fields):
        """Apply one record to a tree."""
        if action == "create":
            tree.setdefault(path, {})
        elif action == "set":
            name, kind, data, raw = fields
            tree.setdefault(path, {})[fold(name)] = Value(name, kind, bytes.fromhex(data), raw)
        elif action == "unset":
            tree.get(path, {}).pop(fields[0], None)
        else:
            for other in list(tree):
                if self.bug == "replay_deletes_by_prefix":
                    doomed = "\\".join(other).startswith("\\".join(path))
                else:
                    doomed = under(path, other)
                if doomed:
                    del tree[other]


@dataclass
class Watch:
    """An agent's subscription to one root. `baseline` is the tree that the journal holds."""

    root: tuple
    journal: Journal
    baseline: dict | None
    dirty: bool = False


class Agent:
    """The registry of one node, its watches and its watcher. Callers hold the cluster lock."""

    def __init__(self, name, keys, lock, bug, immediate):
        self.name, self.lock, self.bug, self.immediate = name, lock, bug, immediate
        self.up = True
        self.hive = {}
        self.watches = {}  # By journal.
        self.retired = {}  # The last closed watch, by journal.
        self.synced = {}  # The version that this node last read or wrote, by journal.
        self.threads = []
        self.wake = None  # The event of the running watcher, or None.
        for key, values in keys.items():
            self._create(parse(key)).update(
                (fold(name), Value.from_client(name, value)) for name, value in values.items()
            )

    # The local registry

    def _create(self, path):
        """Create a key with its parents, and return its values."""
        for length in range(1, len(path) + 1):
            self.hive.setdefault(path[:length], {})
        return self.hive[path]

    def tree(self, root):
        """Return a copy of a tree, which is empty if the root is missing."""
        return {path: dict(values) for path, values in self.hive.items() if under(root, path)}

    def set_value(self, path, value):
        """Set a value. Writing the same data again is not a change."""
        created = [path[:n] for n in range(1, len(path) + 1) if path[:n] not in self.hive]
        values = self._create(path)
        old = values.get(fold(value.name))
        values[fold(value.name)] = value._replace(name=old.name) if old else value
        if not value.same(old):
            self._notify([*created, path])

    def delete_value(self, path, name):
        """Delete a value if it exists."""
        old = self.hive.get(path, {}).pop(fold(name), None)
        if old is not None and self.bug != "value_delete_not_notified":
            self._notify([path])

    def delete_key(self, path):
        """Delete a key and its subkeys."""
        doomed = list(self.tree(path))
        for other in doomed:
            del self.hive[other]
        self._notify(doomed)

    def restore(self, root, journal, count=None):
        """Replace the tree under a root with its stored copy, if there is one."""
        stored = journal.replay(count)
        if stored is None:
            return
        if self.bug == "restore_skipped_if_current" and self.synced.get(journal) is journal.version:
            return
        local = list(self.tree(root))
        if self.bug != "restore_keeps_extra_subkeys":
            for path in local:
                del self.hive[path]
        for path, values in stored.items():
            self._create(path)
            self.hive[path] = values
        self.synced[journal] = journal.version
        self._notify([*local, *stored])

    # Change detection

    def watch(self, root, journal):
        """Start to watch a root."""
        baseline = journal.replay()
        if self.bug == "stale_baseline_on_failback" and journal in self.retired:
            baseline = self.retired[journal].baseline
        self.watches[journal] = Watch(root, journal, baseline)

    def unwatch(self, journal):
        """Stop watching a root. A pending change is dropped."""
        if journal in self.watches:
            self.retired[journal] = self.watches.pop(journal)

    def _notify(self, paths):
        """Mark the watches that cover any of the changed keys."""
        for watch in self.watches.values():
            if self.bug == "watch_not_recursive":
                watch.dirty |= watch.root in paths
            else:
                watch.dirty |= any(under(watch.root, path) for path in paths)
        if self.immediate:
            self._capture_dirty()

    def _diff(self, old, new):
        """Return the records that turn one tree into another."""
        records = [("delete", path) for path in sorted(old) if path not in new]
        for path in sorted(new):
            before = old.get(path, {})
            if path not in old and self.bug != "diff_skips_empty_keys":
                records.append(("create", path))
            records += [("unset", path, name) for name in before if name not in new[path]]
            for name, value in new[path].items():
                if self.bug == "diff_ignores_type":
                    same = name in before and before[name].data == value.data
                else:
                    same = value.same(before.get(name))
                if not same:
                    records.append(("set", path, value))
        return records

    def _capture(self, watch):
        """Bring a journal up to date. If the root is missing, the stored copy stays as it is."""
        watch.dirty = False
        tree = self.tree(watch.root)
        if not tree:
            return
        if watch.baseline is None:
            watch.journal.write_snapshot(tree)
        elif records := self._diff(watch.baseline, tree):
            watch.journal.append(records)
        watch.baseline = tree
        self.synced[watch.journal] = watch.journal.version

    def save(self, root, journal):
        """Capture a root now, whether or not it is dirty."""
        self._capture(self.watches.get(journal) or Watch(root, journal, journal.replay()))

    def _capture_dirty(self):
        """Capture every root that has a pending change."""
        for watch in self.watches.values():
            if watch.dirty:
                self._capture(watch)

    # The watcher thread

    def start(self):
        """Start the watcher."""
        self.wake = threading.Event()
        thread = threading.Thread(
            target=self._run, args=(self.wake,), name=f"watcher-{self.name}", daemon=True
        )
        self.threads.append(thread)
        thread.start()

    def stop(self):
        """Tell the watcher to exit without another pass."""
        if self.wake is not None:
            self.wake.set()
            self.wake = None

    def busy(self):
        """Tell whether the watcher is running and has work to do."""
        return self.wake is not None and any(watch.dirty for watch in self.watches.values())

    def _run(self, wake):
        """Make a pass on each tick or request, until this watcher is stopped."""
        while True:
            wake.wait(CAPTURE_INTERVAL)
            with self.lock:
                if self.wake is not wake:
                    return
                wake.clear()
                self._capture_dirty()
                self.lock.notify_all()


@dataclass
class Resource:
    """A resource in the cluster database, with the journal of each root."""

    group: str
    roots: dict
    state: str = OFFLINE


class Replicator:
    """The cluster service. `bug` is a name from BUGS, and `variant` is one from VARIANTS."""

    def __init__(self, cluster, registry, bug=None, variant=None):
        if bug is not None and bug not in BUGS:
            raise ValueError(f"unknown bug {bug!r}")
        if variant is not None and variant not in VARIANTS:
            raise ValueError(f"unknown variant {variant!r}")
        self.bug, self.variant = bug, variant
        self._lock = threading.Condition()
        immediate = variant == "immediate_capture"
        self._agents = {
            fold(node): Agent(node, registry.get(node, {}), self._lock, bug, immediate)
            for node in cluster.nodes
        }
        self._owners = {
            fold(group.name): self._agents[fold(group.owner or cluster.nodes[0])]
            for group in cluster.groups
        }
        self._resources = {}
        self._orphans = {}  # Journals that are on the quorum but in no checkpoint list.
        for resource in cluster.resources:
            self._resources[fold(resource.name)] = Resource(fold(resource.group), {})
            for checkpoint in resource.registry_checkpoints:
                self.add_checkpoint(resource.name, checkpoint.key)
        for agent in self._agents.values():
            agent.start()

    # The registry

    def set_value(self, node, key, name, value):
        """Set a value, creating the key and its parents."""
        with self._lock:
            self._agents[fold(node)].set_value(parse(key), Value.from_client(name, value))

    def read_key(self, node, key):
        """Return the values of a key, or None if there is no such key."""
        with self._lock:
            values = self._agents[fold(node)].hive.get(parse(key))
            return None if values is None else {v.name: v.to_client() for v in values.values()}

    def delete_value(self, node, key, name):
        """Delete a value."""
        with self._lock:
            self._agents[fold(node)].delete_value(parse(key), name)

    def delete_key(self, node, key):
        """Delete a key with its subkeys."""
        with self._lock:
            self._agents[fold(node)].delete_key(parse(key))

    def wait(self):
        """Return when the watchers have captured every pending change."""
        with self._lock:
            while busy := [agent for agent in self._agents.values() if agent.busy()]:
                for agent in busy:
                    agent.wake.set()
                if not self._lock.wait(10):
                    raise TimeoutError("a watcher does not respond")

    # Resources and groups

    def _members(self, group, *states):
        """Return the resources of a group that are in one of the states."""
        return [r for r in self._resources.values() if r.group == group and r.state in states]

    def _start(self, resource, failover=False):
        """Restore all roots on the owner, outer roots first, and only then watch them."""
        agent = self._owners[resource.group]
        count = 0 if failover and self.bug == "failover_reads_snapshot_only" else None
        for root in sorted(resource.roots):
            agent.restore(root, resource.roots[root], count)
        if not (failover and self.bug == "failover_does_not_watch"):
            for root, journal in resource.roots.items():
                agent.watch(root, journal)
        resource.state = ONLINE

    def _stop(self, resource):
        """Save all roots and close their watches."""
        agent = self._owners[resource.group]
        for root, journal in resource.roots.items():
            if self.bug != "offline_drops_pending":
                agent.save(root, journal)
            agent.unwatch(journal)
        resource.state = OFFLINE

    def online(self, resource):
        """Restore the roots of a resource and start it."""
        with self._lock:
            entry = self._resources[fold(resource)]
            if entry.state != ONLINE:
                self._start(entry)

    def offline(self, resource):
        """Save the roots of a resource and stop it."""
        with self._lock:
            entry = self._resources[fold(resource)]
            if entry.state == ONLINE:
                self._stop(entry)

    def fail(self, resource):
        """Stop a resource without a save."""
        with self._lock:
            entry = self._resources[fold(resource)]
            if entry.state != ONLINE:
                return
            if self.bug != "fail_keeps_watching":
                for journal in entry.roots.values():
                    self._owners[entry.group].unwatch(journal)
            entry.state = FAILED
            if self.variant == "restart_after_fail":
                self._start(entry)

    def move(self, group, node):
        """Move a group, and start its online and failed resources on the new owner."""
        with self._lock:
            group, target = fold(group), self._agents[fold(node)]
            if self._owners[group] is target:
                return
            wanted = self._members(group, ONLINE, FAILED)
            for resource in self._members(group, ONLINE):
                self._stop(resource)
            self._owners[group] = target
            for resource in wanted:
                self._start(resource)

    @property
    def state(self):
        """`state(resource)` returns "Online", "Offline" or "Failed"."""
        if self.variant == "no_status_methods":
            raise AttributeError("state")
        return lambda resource: self._resources[fold(resource)].state

    @property
    def owner(self):
        """`owner(group)` returns the node that owns a group."""
        if self.variant == "no_status_methods":
            raise AttributeError("owner")
        return lambda group: self._owners[fold(group)].name

    # Membership

    def crash(self, node):
        """Stop a node without a save, and fail its groups over."""
        with self._lock:
            agent = self._agents[fold(node)]
            agent.up = False
            agent.stop()
            survivors = [other for other in self._agents.values() if other.up]
            target = survivors[-1 if self.variant == "failover_to_last_node" else 0]
            for group in [group for group, owner in self._owners.items() if owner is agent]:
                self._owners[group] = target
                for resource in self._members(group, ONLINE):
                    self._start(resource, failover=True)

    def join(self, node):
        """Start a crashed node. It owns nothing, so it watches nothing."""
        with self._lock:
            agent = self._agents[fold(node)]
            if agent.up:
                return
            agent.up = True
            if self.bug != "rejoin_keeps_watches":
                agent.watches.clear()
            if self.bug != "rejoin_without_watcher":
                agent.start()

    # The checkpoint list

    def add_checkpoint(self, resource, key):
        """Add a root, and take its first copy from the owner."""
        with self._lock:
            entry, root = self._resources[fold(resource)], parse(key)
            if root in entry.roots:
                return
            agent = self._owners[entry.group]
            journal = self._orphans.pop((fold(resource), root), None) or Journal(self.bug)
            entry.roots[root] = journal
            if journal.snapshot is None:
                agent.save(root, journal)
            if entry.state == ONLINE and self.bug != "add_online_not_watched":
                agent.watch(root, journal)

    def remove_checkpoint(self, resource, key):
        """Remove a root and its stored copy."""
        with self._lock:
            entry, root = self._resources[fold(resource)], parse(key)
            journal = entry.roots.pop(root, None)
            if journal is None:
                return
            self._owners[entry.group].unwatch(journal)
            if self.bug == "readd_reuses_journal":
                self._orphans[fold(resource), root] = journal

    def close(self):
        """Stop all watcher threads, and wait for them to exit."""
        with self._lock:
            for agent in self._agents.values():
                agent.stop()
        for agent in self._agents.values():
            for thread in agent.threads:
                thread.join()
