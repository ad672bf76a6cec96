"""A concrete cluster that can make each choice of docs/reference/classes.md, and some bugs in data.

Like its base class, it imports nothing from the product.
"""
# ruff: noqa: D101, D102, D107 - the names say what they do

from tests.support.stateful import full_replicator
from tests.support.stateful.full_replicator import CONTAINER, ROOT, FullReplicator, is_under, upper


class ContractCluster(FullReplicator):
    """Calls `choose` with a list of options wherever the manual allows several."""

    def __init__(self, cluster, registry, choose):
        super().__init__(cluster, registry)
        self.choose = choose
        self.opened = set()
        self.denied = set()

    def _may(self):
        return self.choose([False, True])

    def _hosts(self, group):
        return [node for node in self.nodes if self._can_host(group, node)]

    def _capture_early(self):
        for resource, entry in self.database.items():
            for kind, name in entry.listed:
                if self.states[resource] == "Online" and self._may():
                    self._save(resource, kind, name)

    def set_value(self, node, key, name, value):
        super().set_value(node, key, name, value)
        self._capture_early()

    def create_key(self, node, key):
        super().create_key(node, key)
        self._capture_early()

    def delete_value(self, node, key, name):
        super().delete_value(node, key, name)
        self._capture_early()

    def delete_key(self, node, key):
        super().delete_key(node, key)
        self._capture_early()

    def generate_keys(self, node, container, keys):
        super().generate_keys(node, container, keys)
        self._capture_early()

    def open_handle(self, node, key):
        self.opened.add((node, upper(key)))

    def close_handles(self, node, key):
        self.opened.discard((node, upper(key)))

    def set_writable(self, node, key, writable):
        change = self.denied.discard if writable else self.denied.add
        change((node, upper(key)))

    def fail(self, resource):
        if self.states[resource] != "Online":
            return
        super().fail(resource)
        if self._may():
            group = self.database[resource].group
            self.move(group, self.choose(self._hosts(group)))
            self._start(resource)

    def crash(self, node):
        self.opened = {handle for handle in self.opened if handle[0] != node}
        super().crash(node)

    def _fail_over(self):
        for group, owner in self.owners.items():
            if owner in self.down and self._hosts(group):
                self.owners[group] = self.choose(self._hosts(group))
                for resource in self._members(group):
                    needed = [resource, *self.database[resource].needs]
                    stays_failed = "Failed" in map(self.states.get, needed) and self._may()
                    if self.database[resource].wanted_online and not stays_failed:
                        self._start(resource)

    def back_up(self):
        super().back_up()
        for resource, entry in self.backup.items():  # A provider may restart without its dependent.
            entry.wanted_online |= self.states[resource] == "Online"

    def _read_backup(self):
        database = super()._read_backup()
        for entry in database.values():
            entry.wanted_online = entry.wanted_online and self._may()
        return database

    def _delete(self, node, root):
        super()._delete(node, root)
        self.opened -= self._blocks(node, root)
        self.denied -= self._blocks(node, root)

    def _blocks(self, node, root):
        blocks = self.opened | self.denied
        return {(host, key) for host, key in blocks if host == node and is_under(key, root)}

    def _restore(self, resource, kind, name):
        if not (self._blocks(self._host(resource), name) and self._may()):
            super()._restore(resource, kind, name)


class BackupOmitsCopies(full_replicator.BackupOmitsCopies, ContractCluster):
    pass


class LateBackup(ContractCluster):
    def restore_backup(self, node):
        for resource in self.backup.keys() & self.database.keys():
            self.backup[resource].copies = dict(self.database[resource].copies)
        super().restore_backup(node)


class NeverRestoresRoots(ContractCluster):
    def _restore(self, resource, kind, name):
        if kind != ROOT:
            super()._restore(resource, kind, name)


class NeverRestoresContainers(ContractCluster):
    def _restore(self, resource, kind, name):
        if kind != CONTAINER:
            super()._restore(resource, kind, name)


class NoRestoreAfterFailure(ContractCluster):
    def _restore(self, resource, kind, name):
        if self.states[resource] != "Failed":
            super()._restore(resource, kind, name)


class NoRestoreWhileANodeIsDown(ContractCluster):
    def _restore(self, resource, kind, name):
        if not self.down:
            super()._restore(resource, kind, name)


class KeepsFirstCopy(ContractCluster):
    def _save(self, resource, kind, name):
        if (kind, name) not in self.database[resource].copies:
            super()._save(resource, kind, name)


class AddTakesNoCopy(ContractCluster):
    def add_checkpoint(self, resource, key):
        self.database[resource].listed[ROOT, upper(key)] = key


class CapturesWhileStopped(ContractCluster):
    def _capture_early(self):
        for resource, entry in self.database.items():
            for kind, name in entry.listed:
                self._save(resource, kind, name)


BUGS = (
    BackupOmitsCopies,
    LateBackup,
    NeverRestoresRoots,
    NeverRestoresContainers,
    NoRestoreAfterFailure,
    NoRestoreWhileANodeIsDown,
    KeepsFirstCopy,
    AddTakesNoCopy,
    CapturesWhileStopped,
)
