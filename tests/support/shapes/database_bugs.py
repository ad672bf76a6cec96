"""Faulty clusters whose bug is in a deletion or a backup. The attributes are as in `bugs`.

A language model wrote and labelled them.
"""
# ruff: noqa: D102

from tests.support.shapes.cluster import Cluster, path


class DeletionKeepsCopies(Cluster):
    """The copies outlive their resource, and a root that is added again finds its old one."""

    about = "formula 4b"
    breaks = "DELETED-WITH-RESOURCE"

    def delete_resource(self, resource):
        copies = self.copies[resource]
        super().delete_resource(resource)
        self.copies[resource] = copies

    def _first_copy(self, r, root):
        if root not in self.copies[r]:
            self._store(r, root)


class LoadKeepsLaterRoots(Cluster):
    """A root that was added after the backup is still listed after its restore."""

    about = "formula 9b"
    breaks = "RESTORE-DATABASE IN-BACKUP"

    def _load(self, database):
        for r in database["groups"]:
            roots = database["roots"][r]
            roots += [root for root in self.roots.get(r, ()) if root not in roots]
        super()._load(database)


class RemovalSharedKey(Cluster):
    """Removing a root also drops the copy that another resource has of it."""

    about = "drop, shared key"
    breaks = "DELETE-REGISTRY"

    def remove_checkpoint(self, resource, key):
        for copies in self.copies.values():
            copies.pop(path(key), None)
        super().remove_checkpoint(resource, key)


class BackupSecondRoot(Cluster):
    """A backup has only the copy of each resource's first root."""

    about = "backup, second root"
    breaks = "IN-BACKUP RESTORE-DATABASE"

    def back_up(self):
        super().back_up()
        for r, copies in self.backup["copies"].items():
            for root in self.roots[r][1:]:
                copies.pop(root, None)


class LoadDeletion(Cluster):
    """A restore of the database does not bring back the copies of a deleted resource."""

    about = "load, deletion"
    breaks = "RESTORE-DATABASE IN-BACKUP"

    def _load(self, database):
        for r in database["groups"].keys() - self.groups.keys():
            database["copies"][r] = {}
        super()._load(database)


BUGS = [DeletionKeepsCopies, LoadKeepsLaterRoots, RemovalSharedKey, BackupSecondRoot, LoadDeletion]
