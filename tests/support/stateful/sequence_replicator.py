"""A registry replicator that uploads deltas, with bugs that need a sequence of calls.

A tree is a flat dict from `(key, value name)` to `(spelling, data)`. The key and the name are
case-folded, and the name `None` marks the key itself. A delta has the same form, with `None` for
a deleted entry. A stored copy is a snapshot and a short chain of deltas.

Each root of an online resource has a tracker. A capture compares the owner's tree with the
tracker's baseline and uploads the difference. A restore replaces the owner's tree. Dependencies,
possible owners and blocked restores are not supported.

A model wrote the bugs from the documentation alone, without reading the test generators. They
imitate common kinds of bugs in file synchronizers and replicated databases. Do not adapt them to
the generators.
"""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from functools import lru_cache

BUGS = {
    "echo_filter_left_armed": "A restore mutes the next change to each value that it writes, so "
    "the first real change to that value on the new owner is lost.",
    "restart_from_download_cache": "A failed resource that restarts without a move restores the "
    "tree that its node last downloaded, without the changes captured since.",
    "set_and_delete_cancel": "A write and a deletion of a value between two captures cancel each "
    "other, even if the stored copy has the value.",
    "recreated_key_merged": "A key that is deleted and recreated between two captures keeps its "
    "old contents in the stored copy.",
    "rename_keeps_source": "A capture takes a deleted value and a new value with the same data "
    "for a rename, and does not delete the old name.",
    "tombstone_blocks_same_data": "A value that is recreated with the data of its tombstone is "
    "discarded as a late duplicate.",
    "tombstones_expire": "A tombstone expires after two more uploads, so a node that missed the "
    "deletion keeps the value when it becomes the owner.",
    "tombstones_outlive_checkpoint": "A removed checkpoint leaves its tombstones, which delete "
    "entries from the first copy when the root is added again.",
    "shared_data_freed": "Equal data is stored once without a reference count, so changing or "
    "deleting one value loses the other values with that data.",
    "known_tree_not_uploaded": "A node does not upload a tree that it has uploaded before, even "
    "if the stored copy has changed since.",
    "compaction_prefers_oldest": "The compaction of four deltas applies them newest first, so a "
    "value that changed more than once gets its oldest data.",
    "upload_counter_reset": "A node numbers its uploads from 1 again after it joins, and the "
    "store discards those whose numbers it has already seen.",
    "outbox_replayed_at_join": "A node that joins uploads the changes that were pending at its "
    "crash, over the changes of the next owner.",
    "higher_version_wins": "A restore keeps a local value whose write counter is higher than "
    "that of the last captured change to it.",
    "scan_cache_shared": "Resources with the same root share one scan cache on a node, so only "
    "the first of them captures a change.",
}

VARIANTS = {
    "capture_every_second_edit": "Every second edit captures all pending changes.",
    "capture_before_failure": "Pending captures finish just before a failure or a crash.",
}

ONLINE, OFFLINE, FAILED = "Online", "Offline", "Failed"
MAX_DELTAS = 4
TOMBSTONE_LIFETIME = 2


@lru_cache(maxsize=4096)
def fold(name):
    """Return the form of a name that ignores case, letter by letter."""
    return "".join(letter.upper() if len(letter.upper()) == 1 else letter for letter in name)


def is_under(key, root):
    """Return whether a folded key is the root or one of its subkeys."""
    return key == root or key.startswith(root + "\\")


def diff(old, new):
    """Return the delta from one tree to another."""
    return {entry: new.get(entry) for entry in old | new if old.get(entry) != new.get(entry)}


def apply(tree, deltas):
    """Return a tree after a series of deltas."""
    for delta in deltas:
        tree = tree | delta
    return {entry: item for entry, item in tree.items() if item}


def data_of(tree, entries):
    """Return the data of those entries that are values in a tree."""
    return [tree[entry][1] for entry in entries if entry[1] is not None and entry in tree]


@dataclass
class StoredCopy:
    """The stored copy of one root of one resource."""

    snapshot: dict
    deltas: list = field(default_factory=list)
    revision: int = 0
    tombstones: dict = field(default_factory=dict)  # entry: (revision, deleted item)
    versions: dict = field(default_factory=dict)  # entry: write counter at its last upload
    accepted: Counter = field(default_factory=Counter)  # node: number of its last upload
    sent: list = field(default_factory=list)  # (node, tree) of each upload
    downloads: dict = field(default_factory=dict)  # node: the tree that it last restored


@dataclass
class Tracker:
    """The changes to one root of an online resource since its last capture."""

    baseline: dict
    restored: set = field(default_factory=set)
    written: set = field(default_factory=set)
    deleted_keys: set = field(default_factory=set)


class Replicator:
    """A cluster with registry checkpoints, and at most one bug and one valid variant."""

    def __init__(self, cluster, registry, bug=None, variant=None):
        """Load the registries, and take the first copy of each root."""
        if bug not in {None, *BUGS} or variant not in {None, *VARIANTS}:
            message = f"unknown bug or variant: {bug}, {variant}"
            raise ValueError(message)
        self.bug, self.variant, self.edits = bug, variant, 0
        self.nodes, self.down = list(cluster.nodes), set()
        self.owners = {group.name: group.owner or self.nodes[0] for group in cluster.groups}
        self.groups = {resource.name: resource.group for resource in cluster.resources}
        self.states = dict.fromkeys(self.groups, OFFLINE)
        self.roots = {resource: [] for resource in self.groups}
        self.copies, self.trackers, self.old_tombstones = {}, {}, {}  # by (resource, root)
        self.scans = {}  # (node, root): the tree at the last scan
        self.uploads = Counter()  # node: number of its last upload
        self.outboxes = defaultdict(list)  # node: the (copy, delta) pairs pending at its crash
        self.versions = defaultdict(Counter)  # node: {entry: write counter}
        self.hives = {node: {} for node in self.nodes}  # key: {name: (spelling, data)}
        for node, keys in registry.items():
            for key, values in keys.items():
                self._create(node, key).update({fold(n): (n, data) for n, data in values.items()})
        for resource in cluster.resources:
            for root in resource.registry_checkpoints:
                self.add_checkpoint(resource.name, root.key)

    def read_key(self, node, key):
        """Return the values of a key, or None if there is no such key."""
        items = self.hives[node].get(fold(key))
        return items and dict(item for name, item in items.items() if name is not None)

    def list_subkeys(self, node, key):
        """Return the names of the direct subkeys of a key."""
        paths = (items[None][0].rpartition("\\") for items in self.hives[node].values())
        return [name for parent, _, name in paths if fold(parent) == fold(key)]

    def set_value(self, node, key, name, value):
        """Set a value, and create the key and its parents."""
        items, entry = self._create(node, key), (fold(key), fold(name))
        items[fold(name)] = (items.get(fold(name), (name,))[0], value)
        self.versions[node][entry] += 1
        for tracker in self._trackers_on(node).values():
            tracker.written.add(entry)
        self._edited()

    def delete_value(self, node, key, name):
        """Delete a value if it exists."""
        self.hives[node].get(fold(key), {}).pop(fold(name), None)
        self._edited()

    def delete_key(self, node, key):
        """Delete a key with its subkeys if it exists."""
        self._drop(node, fold(key))
        for tracker in self._trackers_on(node).values():
            tracker.deleted_keys.add(fold(key))
        self._edited()

    def online(self, resource):
        """Restore the roots of a resource on its owner, and start it."""
        if self.states[resource] != ONLINE:
            for root in sorted(self.roots[resource], key=len):
                self.trackers[resource, root] = self._restore(resource, root)
            self.states[resource] = ONLINE

    def offline(self, resource):
        """Save the roots of an online resource, and stop it."""
        if self.states[resource] == ONLINE:
            for root in self.roots[resource]:
                self._capture(resource, root)
            self._stop(resource, OFFLINE)

    def fail(self, resource):
        """Stop an online resource without a save."""
        if self.states[resource] == ONLINE:
            if self.variant == "capture_before_failure":
                self.wait()
            self._stop(resource, FAILED)

    def move(self, group, node):
        """Give a group to a node, and start its online and failed resources there."""
        if node != self.owners[group]:
            moving = self._members(group, ONLINE, FAILED)
            for resource in moving:
                self.offline(resource)
                self.states[resource] = OFFLINE
            self._hand_over(group, node, moving)

    def crash(self, node):
        """Stop a node without a save, and start its online resources on another node."""
        if self.variant == "capture_before_failure":
            self.wait()
        self.down.add(node)
        for (resource, root), tracker in self._trackers_on(node).items():
            if (tree := self._scan(node, root)) and (copy := self.copies.get((resource, root))):
                self.outboxes[node].append((copy, diff(tracker.baseline, tree)))
        survivor = next(other for other in self.nodes if other not in self.down)
        for group in [group for group, owner in self.owners.items() if owner == node]:
            running = self._members(group, ONLINE)
            for resource in running:
                self._stop(resource, OFFLINE)
            self._hand_over(group, survivor, running)

    def join(self, node):
        """Start a crashed node again, and discard the changes that were pending on it."""
        if node in self.down and self.bug == "upload_counter_reset":
            self.uploads[node] = 0
        self.down.discard(node)
        for copy, delta in self.outboxes.pop(node, []):
            if self.bug == "outbox_replayed_at_join":
                self._upload(node, copy, delta)

    def wait(self):
        """Capture every root of every online resource."""
        for resource, root in list(self.trackers):
            self._capture(resource, root)

    def add_checkpoint(self, resource, key):
        """Add a root, and take its first copy from the owner."""
        root = fold(key)
        if root in self.roots[resource]:
            return
        self.roots[resource].append(root)
        if tree := self._scan(self._host(resource), root):
            stale = self.old_tombstones.pop((resource, root), {})
            self.copies[resource, root] = StoredCopy(apply(tree, [dict.fromkeys(stale)]))
        if self.states[resource] == ONLINE:
            self.trackers[resource, root] = Tracker(tree)

    def remove_checkpoint(self, resource, key):
        """Remove a root and its stored copy."""
        root = fold(key)
        self.roots[resource] = [other for other in self.roots[resource] if other != root]
        self.trackers.pop((resource, root), None)
        copy = self.copies.pop((resource, root), None)
        if copy and self.bug == "tombstones_outlive_checkpoint":
            self.old_tombstones[resource, root] = copy.tombstones

    def state(self, resource):
        """Return "Online", "Offline" or "Failed"."""
        return self.states[resource]

    def owner(self, group):
        """Return the node that owns a group."""
        return self.owners[group]

    def _host(self, resource):
        return self.owners[self.groups[resource]]

    def _members(self, group, *states):
        return [r for r, own in self.groups.items() if own == group and self.states[r] in states]

    def _trackers_on(self, node):
        return {pair: t for pair, t in self.trackers.items() if self._host(pair[0]) == node}

    def _hand_over(self, group, node, resources):
        self.owners[group] = node
        for resource in resources:
            self.online(resource)

    def _stop(self, resource, state):
        self.states[resource] = state
        for root in self.roots[resource]:
            del self.trackers[resource, root]

    def _edited(self):
        self.edits += 1
        if self.variant == "capture_every_second_edit" and self.edits % 2 == 0:
            self.wait()

    def _create(self, node, key):
        parts = key.split("\\")
        for end in range(1, len(parts) + 1):
            path = "\\".join(parts[:end])
            items = self.hives[node].setdefault(fold(path), {None: (path, None)})
        return items

    def _drop(self, node, root):
        self.hives[node] = {k: v for k, v in self.hives[node].items() if not is_under(k, root)}

    def _scan(self, node, root):
        keys = [(key, items) for key, items in self.hives[node].items() if is_under(key, root)]
        return {(key, name): item for key, items in keys for name, item in items.items()}

    def _capture(self, resource, root):
        node, tracker = self._host(resource), self.trackers[resource, root]
        tree, copy = self._scan(node, root), self.copies.get((resource, root))
        if not tree or (self.bug == "scan_cache_shared" and self.scans.get((node, root)) == tree):
            return
        self.scans[node, root] = tree
        if copy is None:
            self.copies[resource, root] = StoredCopy(tree)
        elif delta := diff(tracker.baseline, tree):
            if self.bug == "known_tree_not_uploaded":
                if (node, tree) in copy.sent:
                    return
                copy.sent.append((node, tree))
            omitted = self._omitted(tracker, tree, delta)
            self._upload(node, copy, {e: item for e, item in delta.items() if e not in omitted})
            tracker.restored -= delta.keys()
        self.trackers[resource, root] = Tracker(tree, tracker.restored)

    def _omitted(self, tracker, tree, delta):
        """Return the entries that a bug leaves out of a delta."""
        old, deleted = tracker.baseline, delta.keys() - tree.keys()
        if self.bug == "echo_filter_left_armed":
            return tracker.restored
        if self.bug == "set_and_delete_cancel":
            return {entry for entry in deleted & tracker.written if (entry[0], None) in tree}
        if self.bug == "recreated_key_merged":
            recreated = [key for key in tracker.deleted_keys if (key, None) in tree]
            return {entry for entry in deleted if any(is_under(entry[0], k) for k in recreated)}
        if self.bug == "rename_keeps_source":
            added = data_of(tree, delta.keys() - old.keys())
            return {entry for entry in deleted if old[entry][1] in added}
        return set()

    def _upload(self, node, copy, delta):
        if not delta:
            return
        self.uploads[node] += 1
        if self.uploads[node] <= copy.accepted[node]:
            return
        copy.accepted[node] = self.uploads[node]
        old = apply(copy.snapshot, copy.deltas)
        if self.bug == "tombstone_blocks_same_data":
            dead = {e: item for e, (_, item) in copy.tombstones.items() if e[1] is not None}
            delta = {e: item for e, item in delta.items() if not item or dead.get(e) != item}
        if self.bug == "shared_data_freed":
            freed = data_of(old, delta)
            delta = {entry: None for entry, item in old.items() if item[1] in freed} | delta
        copy.revision += 1
        for entry, item in delta.items():
            copy.versions[entry] = self.versions[node][entry]
            if item:
                copy.tombstones.pop(entry, None)
            elif entry in old:
                copy.tombstones[entry] = (copy.revision, old[entry])
        copy.deltas.append(delta)
        if len(copy.deltas) == MAX_DELTAS:
            step = -1 if self.bug == "compaction_prefers_oldest" else 1
            copy.snapshot, copy.deltas = apply(copy.snapshot, copy.deltas[::step]), []

    def _restore(self, resource, root):
        node, copy = self._host(resource), self.copies.get((resource, root))
        if copy is None:
            return Tracker({})
        local, tree = self._scan(node, root), apply(copy.snapshot, copy.deltas)
        if self.bug == "restart_from_download_cache" and self.states[resource] == FAILED:
            tree = copy.downloads.get(node, tree)
        copy.downloads[node] = self.scans[node, root] = tree
        kept = {e: item for e, item in local.items() if self._is_kept(node, copy, e, item)}
        self._drop(node, root)
        for (key, name), item in (tree | kept).items():
            self._create(node, item[0] if name is None else key)[name] = item
            self.versions[node][key, name] = copy.versions.get((key, name), 0)
        return Tracker(tree, {e for e in tree if e[1] is not None and local.get(e) != tree[e]})

    def _is_kept(self, node, copy, entry, item):
        """Return whether a bug lets a local entry survive a restore."""
        if self.bug == "tombstones_expire" and entry in copy.tombstones:
            revision, deleted = copy.tombstones[entry]
            return item == deleted and copy.revision - revision >= TOMBSTONE_LIFETIME
        if self.bug == "higher_version_wins" and entry in copy.versions:
            return self.versions[node][entry] > copy.versions[entry]
        return False
