"""A cluster of plain dicts with deletion, backups, key containers and lists, and twelve bugs.

It follows docs/reference/classes.md and imports nothing from the product. The bugs were chosen
without reading the test generators.
"""
# ruff: noqa: D102, D107 - kept as a user would write it

from copy import deepcopy
from dataclasses import dataclass, field
from functools import lru_cache

ROOT = "root"
CONTAINER = "container"


@lru_cache(maxsize=4096)
def upper(name):
    return "".join(c.upper() if len(c.upper()) == 1 else c for c in name)


def is_under(key, root):
    return f"{key}\\".startswith(f"{root}\\")


@dataclass
class Entry:
    """A resource in the cluster database. Checkpoints are indexed by kind and upper-case name."""

    group: str
    hosts: list
    needs: list = field(default_factory=list)
    wanted_online: bool = False
    listed: dict = field(default_factory=dict)
    copies: dict = field(default_factory=dict)


class FullReplicator:
    """Captures roots at `wait`, and saves roots and containers at a stop."""

    checkpoint_features = ("deletion", "backups", "containers", "lists")

    def __init__(self, cluster, registry):
        self.nodes = list(cluster.nodes)
        self.down = set()
        self.keys = {node: {} for node in self.nodes}
        self.containers = {node: {} for node in self.nodes}
        self.owners = {group.name: group.owner for group in cluster.groups}
        self.database = {}
        self.states = {}
        self.backup = None
        for node, tree in registry.items():
            for key, values in tree.items():
                self._create(node, upper(key)).update({upper(n): v for n, v in values.items()})
        for resource in cluster.resources:
            hosts = list(resource.possible_owners or self.nodes)
            self.database[resource.name] = Entry(resource.group, hosts, list(resource.dependencies))
            self.states[resource.name] = "Offline"
            for root in resource.registry_checkpoints:
                self._add(resource.name, ROOT, root.key)
            for container in resource.crypto_checkpoints:
                self._add(resource.name, CONTAINER, container)

    # A node's registry and key containers

    def set_value(self, node, key, name, value):
        self._create(node, upper(key))[upper(name)] = value

    def create_key(self, node, key):
        self._create(node, upper(key))

    def delete_value(self, node, key, name):
        self.keys[node].get(upper(key), {}).pop(upper(name), None)

    def delete_key(self, node, key):
        self._delete(node, upper(key))

    def read_key(self, node, key):
        values = self.keys[node].get(upper(key))
        return None if values is None else dict(values)

    def list_subkeys(self, node, key):
        wanted = upper(key)
        parts = (path.rpartition("\\") for path in self.keys[node] if path.startswith(wanted))
        return [name for parent, _, name in parts if parent == wanted]

    def open_handle(self, node, key):
        """Do nothing: no handle blocks a restore here."""

    def close_handles(self, node, key):
        """Do nothing, like `open_handle`."""

    def set_writable(self, node, key, writable):
        """Do nothing: the service can write every key."""

    def generate_keys(self, node, container, keys):
        self.containers[node][upper(container)] = keys

    def read_container(self, node, container):
        return self.containers[node].get(upper(container))

    # Resources and nodes

    def online(self, resource):
        self.database[resource].wanted_online = True
        self._start(resource)

    def offline(self, resource):
        for name in [resource, *self._stop(resource)]:
            self.database[name].wanted_online = False

    def fail(self, resource):
        if self.states[resource] == "Online":
            self.states[resource] = "Failed"

    def move(self, group, node):
        if node == self.owners[group] or not self._can_host(group, node):
            return
        for resource in self._members(group):
            self._stop(resource)
        self._take_over(group, node)

    def crash(self, node):
        self.down.add(node)
        for resource, state in self.states.items():
            if state == "Online" and self._host(resource) == node:
                self.states[resource] = "Offline"
        self._fail_over()

    def join(self, node):
        self.down.discard(node)
        for group, owner in self.owners.items():
            if owner == node:
                self._take_over(group, node)
        self._fail_over()

    def wait(self):
        for resource, entry in self.database.items():
            for kind, name in entry.listed:
                if kind == ROOT and self.states[resource] == "Online":
                    self._save(resource, kind, name)

    def state(self, resource):
        return self.states[resource]

    def owner(self, group):
        return self.owners[group]

    def close(self):
        """Do nothing: everything is in memory."""

    # The cluster database

    def add_checkpoint(self, resource, key):
        self._add(resource, ROOT, key)

    def remove_checkpoint(self, resource, key):
        self._remove(resource, ROOT, key)

    def add_crypto_checkpoint(self, resource, container):
        self._add(resource, CONTAINER, container)

    def remove_crypto_checkpoint(self, resource, container):
        self._remove(resource, CONTAINER, container)

    def checkpoints(self, resource):
        entry = self.database.get(resource)
        return sorted(entry.listed.values()) if entry else []

    def create_resource(self, resource, group):
        self.database[resource] = Entry(group, self.nodes)
        self.states[resource] = "Offline"

    def delete_resource(self, resource):
        del self.database[resource]
        del self.states[resource]

    def back_up(self):
        self.backup = deepcopy(self.database)

    def restore_backup(self, node):
        self.database = self._read_backup()
        self.states = dict.fromkeys(self.database, "Offline")
        self.down = set(self.nodes) - {node}
        for group in self.owners:
            if self._can_host(group, node):
                self._take_over(group, node)

    # Helpers

    def _read_backup(self):
        return deepcopy(self.backup)

    def _create(self, node, key):
        parent = key
        while parent and parent not in self.keys[node]:
            self.keys[node][parent] = {}
            parent = parent.rpartition("\\")[0]
        return self.keys[node][key]

    def _delete(self, node, root):
        self.keys[node] = {k: v for k, v in self.keys[node].items() if not is_under(k, root)}

    def _host(self, resource):
        return self.owners[self.database[resource].group]

    def _members(self, group):
        return [name for name, entry in self.database.items() if entry.group == group]

    def _can_host(self, group, node):
        is_possible = all(node in self.database[name].hosts for name in self._members(group))
        return is_possible and node not in self.down

    def _fail_over(self):
        for group, owner in self.owners.items():
            hosts = [node for node in self.nodes if self._can_host(group, node)]
            if owner in self.down and hosts:
                self._take_over(group, hosts[0])

    def _take_over(self, group, node):
        self.owners[group] = node
        for resource in self._members(group):
            if self.database[resource].wanted_online:
                self._start(resource)

    def _start(self, resource):
        entry = self.database[resource]
        if self.states[resource] == "Online" or self._host(resource) in self.down:
            return
        for needed in entry.needs:
            self._start(needed)
        for kind, name in entry.copies:
            self._restore(resource, kind, name)
        self.states[resource] = "Online"

    def _stop(self, resource):
        """Stop a resource after its dependents, and return all that were stopped."""
        if self.states[resource] != "Online":
            return []
        stopped = [resource]
        for name, entry in self.database.items():
            if resource in entry.needs:
                stopped += self._stop(name)
        for kind, name in self.database[resource].listed:
            self._save(resource, kind, name)
        self.states[resource] = "Offline"
        return stopped

    def _add(self, resource, kind, given):
        self.database[resource].listed[kind, upper(given)] = given
        self._save(resource, kind, upper(given))

    def _remove(self, resource, kind, given):
        self.database[resource].listed.pop((kind, upper(given)), None)
        self.database[resource].copies.pop((kind, upper(given)), None)

    def _save(self, resource, kind, name):
        node = self._host(resource)
        copies = self.database[resource].copies
        if kind == CONTAINER and name in self.containers[node]:
            copies[kind, name] = self.containers[node][name]
        elif kind == ROOT and name in self.keys[node]:
            tree = self.keys[node]
            copies[kind, name] = {key: dict(tree[key]) for key in tree if is_under(key, name)}

    def _restore(self, resource, kind, name):
        node = self._host(resource)
        copy = self.database[resource].copies[kind, name]
        if kind == CONTAINER:
            self.containers[node][name] = copy
        else:
            self._delete(node, name)
            for key, values in copy.items():
                self._create(node, key).update(values)


# Deletion


class RecreatedNameInheritsCopies(FullReplicator):
    """Deletion leaves the stored copies, and a new resource of that name restores them."""

    def __init__(self, cluster, registry):
        self.left_behind = {}
        super().__init__(cluster, registry)

    def delete_resource(self, resource):
        self.left_behind[resource] = self.database[resource].copies
        super().delete_resource(resource)

    def create_resource(self, resource, group):
        super().create_resource(resource, group)
        self.database[resource].copies = self.left_behind.pop(resource, {})


class DeletionClearsTheGroup(FullReplicator):
    """Deletion removes the stored copies of every resource in the group."""

    def delete_resource(self, resource):
        for member in self._members(self.database[resource].group):
            self.database[member].copies.clear()
        super().delete_resource(resource)


class DeletionReachesTheBackup(FullReplicator):
    """Deletion also removes the resource's stored copies from the backup."""

    def delete_resource(self, resource):
        if self.backup and resource in self.backup:
            self.backup[resource].copies.clear()
        super().delete_resource(resource)


# Backups


class BackupOmitsCopies(FullReplicator):
    """The backup has the lists of checkpoints, but no stored copies."""

    def back_up(self):
        super().back_up()
        for entry in self.backup.values():
            entry.copies.clear()


class SecondBackupKeepsOldCopies(FullReplicator):
    """A backup does not overwrite a copy that the previous backup has."""

    def back_up(self):
        previous = self.backup or {}
        super().back_up()
        for resource in previous.keys() & self.backup.keys():
            copies = self.backup[resource].copies
            for checkpoint in previous[resource].copies.keys() & copies.keys():
                copies[checkpoint] = previous[resource].copies[checkpoint]


class BackupReadsTheRegistry(FullReplicator):
    """The backup takes each root from the owner's registry, even for an offline resource."""

    def back_up(self):
        live = deepcopy(self.database)
        for resource, entry in self.database.items():
            for kind, name in entry.listed:
                if kind == ROOT:
                    self._save(resource, kind, name)
        super().back_up()
        self.database = live


class RestoredDatabaseIsTheBackup(FullReplicator):
    """A restore uses the backup in place, so later changes show in a second restore."""

    def _read_backup(self):
        return self.backup


# Key containers


class ExistingContainerIsKept(FullReplicator):
    """A restore creates a missing container, but does not replace the keys of an existing one."""

    def _restore(self, resource, kind, name):
        if kind == ROOT or name not in self.containers[self._host(resource)]:
            super()._restore(resource, kind, name)


class RemovedContainerIsRestored(FullReplicator):
    """Removing a container's checkpoint leaves its stored copy, which is still restored."""

    def remove_crypto_checkpoint(self, resource, container):
        self.database[resource].listed.pop((CONTAINER, upper(container)), None)


class ContainersShareOneFile(FullReplicator):
    """All containers of a resource are stored in one file, so the last one saved wins."""

    def _save(self, resource, kind, name):
        super()._save(resource, kind, name)
        copies = self.database[resource].copies
        if kind == CONTAINER and (kind, name) in copies:
            for other in copies:
                if other[0] == CONTAINER:
                    copies[other] = copies[kind, name]


# Lists of checkpoints


class ListShowsOnlyStoredCopies(FullReplicator):
    """The list is read from the stored copies, so it omits a root that has no copy yet."""

    def checkpoints(self, resource):
        entry = self.database.get(resource)
        return sorted(entry.listed[checkpoint] for checkpoint in entry.copies) if entry else []


class RestoreMergesLists(FullReplicator):
    """A checkpoint that was added after the backup is still listed after its restore."""

    def _read_backup(self):
        database = super()._read_backup()
        for resource in database.keys() & self.database.keys():
            database[resource].listed |= self.database[resource].listed
        return database


BUGS = (
    RecreatedNameInheritsCopies,
    DeletionClearsTheGroup,
    DeletionReachesTheBackup,
    BackupOmitsCopies,
    SecondBackupKeepsOldCopies,
    BackupReadsTheRegistry,
    RestoredDatabaseIsTheBackup,
    ExistingContainerIsKept,
    RemovedContainerIsRestored,
    ContainersShareOneFile,
    ListShowsOnlyStoredCopies,
    RestoreMergesLists,
)


# Valid variants


class StaysOfflineAfterRestore(FullReplicator):
    """Nothing starts after a restore of the database until it is asked to."""

    def _read_backup(self):
        database = super()._read_backup()
        for entry in database.values():
            entry.wanted_online = False
        return database


class MonitorsContainers(FullReplicator):
    """Captures containers at `wait` too, and lists its checkpoints as a set, in upper case."""

    def wait(self):
        for resource, entry in self.database.items():
            for kind, name in entry.listed:
                if self.states[resource] == "Online":
                    self._save(resource, kind, name)

    def checkpoints(self, resource):
        return {name for _, name in self.database[resource].listed}


class ShowsOnlyData(FullReplicator):
    """Reports no states, owners or lists, and cannot crash or join a node."""

    checkpoint_features = ("deletion", "backups", "containers")
    state = owner = crash = join = None

    def delete_resource(self, resource):
        assert self.states[resource] == "Offline"
        super().delete_resource(resource)


VARIANTS = (StaysOfflineAfterRestore, MonitorsContainers, ShowsOnlyData)
Replicator = FullReplicator
