"""Faulty clusters. Each has one bug of control flow.

`about` is the conjunct of a formula, or the duty and the shape. `breaks` has the broken rule, and
then others that are a true name for the same bug. A language model wrote and labelled them.
"""
# ruff: noqa: ARG002, D102

from tests.support.shapes.cluster import Cluster, Deferred, is_prefix_sibling, path, under


class NeverCaptures(Cluster):
    """No online change is captured; only a stop saves."""

    about = "formula 1b"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        pass


class CapturesWhileOffline(Cluster):
    """A change on the owner reaches the copy of an offline resource."""

    about = "formula 2a"
    breaks = "OFFLINE-OVERWRITTEN"

    def _changed(self, node, key, how):
        super()._changed(node, key, how)
        for r in self.groups:
            if self.status[r] == "Offline" and self._node(r) == node and how != "restore":
                for root in self.roots[r]:
                    if under(root, key):
                        self._store(r, root)


class MovesWithoutStop(Cluster):
    """A move changes the owner, and its resources just keep running."""

    about = "formula 3a, 3c"
    breaks = "RESTORE-BEFORE-ONLINE KB-RESTORE-AT-ONLINE"

    def move(self, group, node):
        self.owners[group] = node
        for r in self._members(group):
            if self.status[r] == "Failed":
                self._start(r)


class DeletionKeepsList(Cluster):
    """A recreated resource inherits the list of roots, without copies."""

    about = "formula 4a"
    breaks = "DELETED-WITH-RESOURCE"

    def delete_resource(self, resource):
        roots = self.roots[resource]
        super().delete_resource(resource)
        self.roots[resource] = roots


class BackupOmitsRootWithoutCopy(Cluster):
    """A backup lists only the roots that have a stored copy."""

    about = "formula 5b"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def back_up(self):
        super().back_up()
        self.backup["roots"] = {r: [*self.copies[r]] for r in self.groups}


class BackupReadsRegistry(Cluster):
    """A backup takes the trees on the owner, and not the stored copies."""

    about = "formula 5d"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def back_up(self):
        super().back_up()
        for r, copies in self.backup["copies"].items():
            for root in copies:
                copies[root] = self._tree(self._node(r), root) or copies[root]


class ArrivalDoesNotOverwrite(Cluster):
    """A root that a running resource of the node also has is not restored."""

    about = "formula 6a"
    breaks = "INSTANCES"

    def _restore(self, r, root):
        if not any(root in self.roots[x] for x in self._running(self._node(r))):
            super()._restore(r, root)


class NoFirstCopyWhileOffline(Cluster):
    """A root that is added to a stopped resource gets no first copy."""

    about = "formula 8b"
    breaks = "KB-CAPTURE-AT-ADD"

    def _first_copy(self, r, root):
        if self.status[r] == "Online":
            self._store(r, root)


class LoadLeavesRunning(Cluster):
    """A restore of the database does not stop what runs on its node."""

    about = "formula 9a"
    breaks = "RESTORE-DATABASE"

    def restore_backup(self, node):
        running = self._running(node)
        super().restore_backup(node)
        self.status.update({r: "Online" for r in running if r in self.groups})


class LoadKeepsLaterCopy(Cluster):
    """A root without a copy in the backup keeps the copy that it got later."""

    about = "formula 9c"
    breaks = "RESTORE-DATABASE IN-BACKUP"

    def _load(self, database):
        for r in database["groups"]:
            database["copies"][r] = self.copies.get(r, {}) | database["copies"][r]
        super()._load(database)


class PassiveWriteIsDropped(Cluster):
    """A value under a root of an online resource cannot be written on another node."""

    about = "formula 10a"
    breaks = "LOCAL-REGISTRY"

    def set_value(self, node, key, name, value):
        away = [r for r in self.groups if self.status[r] == "Online" and self._node(r) != node]
        if not any(under(root, path(key)) for r in away for root in self.roots[r]):
            super().set_value(node, key, name, value)


class AdditionReplacesList(Cluster):
    """Adding a root forgets the other roots of the resource."""

    about = "formula 11"
    breaks = "ADD-REGISTRY"

    def add_checkpoint(self, resource, key):
        self.roots[resource].clear()
        self.copies[resource].clear()
        super().add_checkpoint(resource, key)


class RootDeletionDropsCopy(Cluster):
    """A capture that finds no root deletes the stored copy."""

    about = "formula 12b"
    breaks = "ROOT-DELETED"

    def _capture(self, r, root, key, how):
        self.copies[r].pop(root, None)
        self._store(r, root)


class DeletionPurgesBackup(Cluster):
    """Deleting a resource also deletes its copies in the backup."""

    about = "formula 13"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def delete_resource(self, resource):
        super().delete_resource(resource)
        if self.backup and resource in self.backup["copies"]:
            self.backup["copies"][resource] = {}


class CaptureSecondRoot(Cluster):
    """Only the first root of a resource is captured."""

    about = "capture, second root"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if root == self.roots[r][0]:
            self._store(r, root)


class CaptureDepth3(Cluster):
    """A change three levels below the root starts no capture."""

    about = "capture, depth 3"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if len(key) < len(root) + 3:
            self._store(r, root)


class CaptureKeyDeletion(Cluster):
    """Deleting a subkey starts no capture."""

    about = "capture, deletion"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if how != "delete_key":
            self._store(r, root)


class CaptureSecondGroup(Cluster):
    """Only the resources of the first group are captured."""

    about = "capture, second group"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if self.groups[r] == next(iter(self.owners)):
            self._store(r, root)


class CaptureAfterCrash(Cluster):
    """A resource that a crash has moved is not captured until its next start."""

    about = "capture, crash"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _start(self, r):
        vars(self).setdefault("started_by", {})[r] = self.cause
        super()._start(r)

    def _capture(self, r, root, key, how):
        if self.started_by[r] != "crash":
            self._store(r, root)


class CaptureNestedRoots(Cluster):
    """Of two nested roots of a resource, only the outer one is captured."""

    about = "capture, nested roots"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if not any(other != root and under(other, root) for other in self.roots[r]):
            self._store(r, root)


class SaveSecondResource(Deferred):
    """A move saves only the first resource of the group."""

    about = "save, second resource"
    breaks = "KB-SAVE-AT-OFFLINE"

    def _save(self, r, root):
        if self.cause != "move" or r == self._members(self.groups[r])[0]:
            self._store(r, root)


class SaveSecondStop(Deferred):
    """A root is saved only at its first stop."""

    about = "save, second time"
    breaks = "KB-SAVE-AT-OFFLINE"

    def _save(self, r, root):
        self.done["save", r, root] += 1
        if self.done["save", r, root] == 1:
            self._store(r, root)


class SaveAddedRoot(Deferred):
    """A stop saves only the roots that the cluster began with."""

    about = "save, added root"
    breaks = "KB-SAVE-AT-OFFLINE"

    def _save(self, r, root):
        if (r, root) not in self.added:
            self._store(r, root)


class RestoreKeyDeletion(Cluster):
    """A restore replaces the keys of the copy, and leaves other subkeys."""

    about = "restore, deletion"
    breaks = "TREE-REPLACED RESTORE-BEFORE-ONLINE KB-RESTORE-AT-ONLINE OFFLINE-OVERWRITTEN"

    def _clear(self, r, root):
        pass


class RestoreSecondResource(Cluster):
    """A move or a crash restores only the first resource of the group."""

    about = "restore, second resource"
    breaks = "RESTORE-BEFORE-ONLINE KB-RESTORE-AT-ONLINE OFFLINE-OVERWRITTEN"

    def _restore(self, r, root):
        if self.cause == "request" or r == self._members(self.groups[r])[0]:
            super()._restore(r, root)


class RestoreThirdNode(Cluster):
    """Nothing is restored on the third node."""

    about = "restore, third node"
    breaks = "RESTORE-BEFORE-ONLINE KB-RESTORE-AT-ONLINE OFFLINE-OVERWRITTEN"

    def _restore(self, r, root):
        if self._node(r) not in self.nodes[2:]:
            super()._restore(r, root)


class RestorePrefixSibling(Cluster):
    """A restore of App also deletes App2."""

    about = "restore, App and App2"
    breaks = "LOCAL-REGISTRY TREE-REPLACED"

    def _clear(self, r, root):
        node = self._node(r)
        for key in [k for k in self.data[node] if is_prefix_sibling(root, k)]:
            self._erase(node, key)
        super()._clear(r, root)


class DeletionSecondRoot(Cluster):
    """Deleting a resource drops only its first root."""

    about = "drop, second root"
    breaks = "DELETED-WITH-RESOURCE"

    def delete_resource(self, resource):
        roots, copies = self.roots[resource][1:], self.copies[resource]
        super().delete_resource(resource)
        self.roots[resource] = roots
        self.copies[resource] = {p: copies[p] for p in roots if p in copies}


class DeletionSharedKey(Cluster):
    """Deleting a resource also drops the copy that another resource has of the same root."""

    about = "drop, shared key"
    breaks = "DELETED-WITH-RESOURCE"

    def delete_resource(self, resource):
        for root in self.roots[resource]:
            for copies in self.copies.values():
                copies.pop(root, None)
        super().delete_resource(resource)


class RemovalNestedRoots(Cluster):
    """Removing a root also drops the copy of a root below it."""

    about = "drop, nested roots"
    breaks = "DELETE-REGISTRY"

    def remove_checkpoint(self, resource, key):
        for root in [p for p in self.copies[resource] if under(path(key), p)]:
            del self.copies[resource][root]
        super().remove_checkpoint(resource, key)


class BackupSubkey(Cluster):
    """A backup has the values of each root, but not its subkeys."""

    about = "backup, subkey"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def back_up(self):
        super().back_up()
        for copies in self.backup["copies"].values():
            for root in copies:
                copies[root] = {root: copies[root][root]}


class BackupSecondResource(Cluster):
    """A backup has only the copies of each group's first resource."""

    about = "backup, second resource"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def back_up(self):
        super().back_up()
        for group in self.owners:
            for r in self._members(group)[1:]:
                self.backup["copies"][r] = {}


class LoadSecondTime(Cluster):
    """The restored database is the backup itself, so a second restore brings later changes."""

    about = "load, second time (13)"
    breaks = "RESTORE-DATABASE IN-BACKUP"

    def restore_backup(self, node):
        super().restore_backup(node)
        self._load(self.backup)


class LoadSecondGroup(Cluster):
    """A restore of the database replaces only the copies of the first group."""

    about = "load, second group"
    breaks = "RESTORE-DATABASE IN-BACKUP"

    def _load(self, database):
        for r, group in database["groups"].items():
            if group != next(iter(self.owners)) and r in self.copies:
                database["copies"][r] = self.copies[r]
        super()._load(database)


class KeysSecondContainer(Cluster):
    """A start restores only the first container."""

    about = "containers, second root"
    breaks = "CRYPTO-CONTAINERS"

    def _restore_keys(self, r, container):
        if container == next(iter(self.keys[r])):
            super()._restore_keys(r, container)


class KeysAfterCrash(Cluster):
    """A start after a crash restores no container."""

    about = "containers, crash"
    breaks = "CRYPTO-CONTAINERS"

    def _restore_keys(self, r, container):
        if self.cause != "crash":
            super()._restore_keys(r, container)


class KeysSurviveDeletion(Cluster):
    """A recreated resource inherits the containers of the deleted one."""

    about = "containers, drop"
    breaks = "DELETED-WITH-RESOURCE"

    def delete_resource(self, resource):
        keys = self.keys[resource]
        super().delete_resource(resource)
        self.keys[resource] = keys


class KeysNotInBackup(Cluster):
    """A backup has no containers."""

    about = "containers, backup"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def back_up(self):
        super().back_up()
        self.backup["keys"] = {r: {} for r in self.groups}


class SecondRootIsCapturedLate(Deferred):
    """The first root is captured at once, but the others only at wait()."""

    about = "capture, second root"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if root == self.roots[r][0]:
            self._store(r, root)
        else:
            super()._capture(r, root, key, how)


class DeletionIsCapturedLate(Deferred):
    """A write is captured at once, but a deletion only at wait()."""

    about = "capture, deletion"
    breaks = "CAPTURE-ONLINE KB-CAPTURE-ONLINE"

    def _capture(self, r, root, key, how):
        if how.startswith("delete"):
            super()._capture(r, root, key, how)
        else:
            self._store(r, root)


BUGS = [
    NeverCaptures,
    CapturesWhileOffline,
    MovesWithoutStop,
    DeletionKeepsList,
    BackupOmitsRootWithoutCopy,
    BackupReadsRegistry,
    ArrivalDoesNotOverwrite,
    NoFirstCopyWhileOffline,
    LoadLeavesRunning,
    LoadKeepsLaterCopy,
    PassiveWriteIsDropped,
    AdditionReplacesList,
    RootDeletionDropsCopy,
    DeletionPurgesBackup,
    CaptureSecondRoot,
    CaptureDepth3,
    CaptureKeyDeletion,
    CaptureSecondGroup,
    CaptureAfterCrash,
    CaptureNestedRoots,
    SaveSecondResource,
    SaveSecondStop,
    SaveAddedRoot,
    RestoreKeyDeletion,
    RestoreSecondResource,
    RestoreThirdNode,
    RestorePrefixSibling,
    DeletionSecondRoot,
    DeletionSharedKey,
    RemovalNestedRoots,
    BackupSubkey,
    BackupSecondResource,
    LoadSecondTime,
    LoadSecondGroup,
    KeysSecondContainer,
    KeysAfterCrash,
    KeysSurviveDeletion,
    KeysNotInBackup,
]
"""They violate mscs-page, kb174070 and windows-observed."""

MSCS_PAGE_ONLY = [
    SecondRootIsCapturedLate,
    DeletionIsCapturedLate,
]
"""They violate mscs-page, but windows-observed allows them."""
