"""One planted fault for each pair of a duty and a shape, as wrappers around one correct class.

A fault is a mixin that breaks one duty wherever `self.hits(resource, root)`. A shape is such a
test. Nothing here is imported from the generators.
"""
# ruff: noqa: D101, D102, D107, SLF001

from collections import Counter
from copy import deepcopy

from tests.support.shapes.cluster import Deferred, fold, is_prefix_sibling, path, under


class Correct(Deferred):
    """Records the facts that the shapes ask about."""

    crash_lasts = False

    def __init__(self, cluster, registry):
        self.recreated, self.started_by, self.times = set(), {}, Counter()
        super().__init__(cluster, registry)

    def create_resource(self, resource, group):
        self.recreated.add(resource)
        super().create_resource(resource, group)

    def _start(self, r):
        self.started_by[r] = self.cause
        super()._start(r)

    def has_crashed(self, r):
        """Most duties come right after a start, so a fault can end with the next one."""
        return self.done["crash"] if self.crash_lasts else self.started_by.get(r) == "crash"

    def trees(self, r, root):
        """Return what a transfer would replace, and what it would be replaced with."""
        return self.copies[r].get(root, {}), self._tree(self._node(r), root)

    def hits(self, r, root):
        self.times[r, root] += 1
        return self.shape(r, root)


def _differing(system, r, root):
    one, other = system.trees(r, root)
    return [key for key in {*one, *other} if one.get(key) != other.get(key)]


def _loses_value(system, r, root):
    old, new = system.trees(r, root)
    return any(old[key].keys() - new[key].keys() for key in old.keys() & new.keys())


def _loses_key(system, r, root):
    old, new = system.trees(r, root)
    return bool(new and old.keys() - new.keys())


def _is_second_group(system, r, _root):
    return system.groups[r] != next(iter(system.owners))


SHAPES = {
    "second root": lambda s, r, root: root in s.roots[r][1:] or root in [*s.keys[r]][1:],
    "deep subkey": lambda s, r, root: any(len(k) > len(root) + 2 for k in _differing(s, r, root)),
    "deleted value": _loses_value,
    "deleted key": _loses_key,
    "second resource": lambda s, r, _: r != s._members(s.groups[r])[0],
    "recreated": lambda s, r, _: r in s.recreated,
    "second group": _is_second_group,
    "third node": lambda s, r, _: s._node(r) in s.nodes[2:],
    "second time": lambda s, r, root: s.times[r, root] > 1,
    "after a crash": lambda s, r, _: s.has_crashed(r),
    "second group after a crash": lambda s, r, _: s.has_crashed(r) and _is_second_group(s, r, _),
    "added root": lambda s, r, root: (r, root) in s.added,
    "no copy": lambda s, r, root: root not in s.copies[r],
    "inner root": lambda s, r, root: any(under(p, root) for p in s.roots[r] if p != root),
    "outer root": lambda s, r, root: any(under(root, p) for p in s.roots[r] if p != root),
    "sibling": lambda s, r, root: any(is_prefix_sibling(root, k) for k in s.data[s._node(r)]),
    "shared key": lambda s, r, root: any(
        root in (*s.roots[other], *s.keys[other]) for other in s.groups if other != r
    ),
}


class SkipsCapture(Correct):
    def _capture(self, r, root, key, how):
        if how == "restore" or not self.hits(r, root):
            super()._capture(r, root, key, how)


class CapturesOffline(Correct):
    wrong_state = "Offline"

    def _changed(self, node, key, how):
        super()._changed(node, key, how)
        for r in self.groups if how != "restore" else ():
            if (self.status[r], self._node(r)) == (self.wrong_state, node):
                for root in self.roots[r]:
                    if under(root, key) and self.hits(r, root):
                        self._store(r, root)


class CapturesFailed(CapturesOffline):
    wrong_state = "Failed"


class CapturesElsewhere(Correct):
    def _changed(self, node, key, how):
        super()._changed(node, key, how)
        for r in self.groups if how != "restore" else ():
            if self.status[r] == "Online" and self._node(r) != node:
                for root in self.roots[r]:
                    if under(root, key) and self.hits(r, root):
                        self.copies[r][root] = self._tree(node, root)
                        self.due.discard((r, root))


class SkipsFirstCopy(Correct):
    crash_lasts = True

    def _first_copy(self, r, root):
        if not self.hits(r, root):
            super()._first_copy(r, root)


class FirstCopyFromFirstGroup(Correct):
    crash_lasts = True

    def _first_copy(self, r, root):
        super()._first_copy(r, root)
        if self.hits(r, root):
            self.copies[r][root] = self._tree(next(iter(self.owners.values())), root)


class CapturesOnThirdNode(Correct):
    def _changed(self, node, key, how):
        super()._changed(node, key, how)
        for r in self.groups if node in self.nodes[2:] else ():
            for root in self.roots[r] if self.status[r] == "Online" else ():
                if under(root, key) and self._node(r) != node and self.hits(r, root):
                    self.copies[r][root] = self._tree(node, root)


class SkipsSave(Correct):
    def _save(self, r, root):
        if not self.hits(r, root):
            super()._save(r, root)


class SkipsRestore(Correct):
    def trees(self, r, root):
        return super().trees(r, root)[::-1]

    def _restore(self, r, root):
        if not self.hits(r, root):
            super()._restore(r, root)


class SavesAtOfflineMove(Correct):
    def move(self, group, node):
        for r in self._members(group) if node != self.owners[group] else ():
            for root in self.roots[r] if self.status[r] == "Offline" else ():
                if self.hits(r, root):
                    self._store(r, root)
        super().move(group, node)


class RemovalKeepsEntry(Correct):
    crash_lasts = True

    def remove_checkpoint(self, resource, key):
        if not self.hits(resource, path(key)):
            super().remove_checkpoint(resource, key)


class RemovalDropsOthers(Correct):
    crash_lasts = True

    def remove_checkpoint(self, resource, key):
        if self.hits(resource, path(key)):
            for copies in self.copies.values():
                copies.clear()
        super().remove_checkpoint(resource, key)


class DeletionKeepsEntry(Correct):
    crash_lasts = True

    def delete_resource(self, resource):
        kept = [root for root in self.roots[resource] if self.hits(resource, root)]
        copies = {root: copy for root, copy in self.copies[resource].items() if root in kept}
        super().delete_resource(resource)
        self.roots[resource], self.copies[resource] = kept, copies


class DeletionDropsOthers(Correct):
    crash_lasts = True

    def delete_resource(self, resource):
        if any(self.hits(resource, root) for root in self.roots[resource]):
            for copies in self.copies.values():
                copies.clear()
        super().delete_resource(resource)


class DropsCopyOfDeletedRoot(Correct):
    crash_lasts = True

    def delete_key(self, node, key):
        for r in self._running(node):
            if path(key) in self.roots[r] and self.hits(r, path(key)):
                self.copies[r].pop(path(key), None)
        super().delete_key(node, key)


class BackupOmits(Correct):
    crash_lasts = True
    earlier = None

    def trees(self, r, root):
        earlier = self.earlier["copies"].get(r, {}) if self.earlier else {}
        return earlier.get(root, {}), self.copies[r].get(root, {})

    def back_up(self):
        self.earlier = self.backup
        super().back_up()
        for r, roots in self.roots.items():
            for root in (root for root in roots if self.hits(r, root)):
                self.backup["roots"][r].remove(root)
                self.backup["copies"][r].pop(root, None)


class LoadKeepsLaterCopy(Correct):
    crash_lasts = True

    def trees(self, r, root):
        return self.backup["copies"][r].get(root, {}), self.copies[r][root]

    def _load(self, database):
        for r in database["groups"].keys() & self.groups.keys():
            for root in (root for root in self.copies[r] if self.hits(r, root)):
                database["copies"][r][root] = deepcopy(self.copies[r][root])
        super()._load(database)


class ArrivalDoesNotOverwrite(SkipsRestore):
    def hits(self, r, root):
        is_in_use = any(root in self.roots[other] for other in self._running(self._node(r)))
        return is_in_use and super().hits(r, root)


class SkipsKeys(Correct):
    def _restore_keys(self, r, container):
        if not self.hits(r, container):
            super()._restore_keys(r, container)


class RemovalKeepsKeys(Correct):
    crash_lasts = True

    def remove_crypto_checkpoint(self, resource, container):
        if not self.hits(resource, fold(container)):
            super().remove_crypto_checkpoint(resource, container)


class BackupOmitsKeys(Correct):
    crash_lasts = True

    def back_up(self):
        super().back_up()
        for r, keys in self.keys.items():
            for container in (name for name in keys if self.hits(r, name)):
                del self.backup["keys"][r][container]


_DATA = {"deep subkey", "deleted value", "deleted key"}
_CRASH = {"after a crash", "second group after a crash"}
_KEYS = {*_DATA, "added root", "no copy", "inner root", "outer root", "sibling"}

FAULTS = {
    SkipsCapture: set(),
    CapturesOffline: set(),
    CapturesFailed: {"no copy"},
    CapturesElsewhere: set(),
    SkipsFirstCopy: {"deleted value", "deleted key"},
    FirstCopyFromFirstGroup: SHAPES.keys() - {"second group", "third node"},
    CapturesOnThirdNode: SHAPES.keys() - {"second root", "second group"},
    SkipsSave: set(),
    SkipsRestore: {"no copy", "inner root"},
    SavesAtOfflineMove: set(),
    RemovalKeepsEntry: _DATA,
    RemovalDropsOthers: {*_DATA, *_CRASH, "no copy", "recreated"},
    DeletionKeepsEntry: _DATA,
    DeletionDropsOthers: {*_KEYS, *_CRASH, "recreated", "second time"},
    DropsCopyOfDeletedRoot: {*_DATA, "no copy", "inner root"},
    BackupOmits: set(),
    LoadKeepsLaterCopy: {"no copy"},
    ArrivalDoesNotOverwrite: {"no copy", "inner root", "outer root", "sibling"},
    SkipsKeys: _KEYS,
    RemovalKeepsKeys: _KEYS,
    BackupOmitsKeys: _KEYS,
}
"""Each fault, with the shapes that make no sense for it, or in which no program has it.

For example, the restore of an outer root hides that of an inner one, and the programs for nested
roots have no other resource whose copies a deletion could drop.
"""

PAIRS = {
    f"{fault.__name__}: {name}": type(fault.__name__, (fault,), {"shape": shape})
    for fault, senseless in FAULTS.items()
    for name, shape in SHAPES.items()
    if name not in senseless
}
