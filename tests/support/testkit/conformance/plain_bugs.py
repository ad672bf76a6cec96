"""The plain way to break each of the seven rules and key containers, as a class or an adapter."""
# ruff: noqa: D101, D102 - each name says what goes wrong

from msgspec.structs import replace

from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.adapter import Answer
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.register import RuleID
from tests.support.stateful.full_replicator import CONTAINER, ROOT, FullReplicator, upper


class NeverCaptures(FullReplicator):
    def wait(self):
        pass


class KeepsOfflineChanges(FullReplicator):
    def set_value(self, node, *arguments):
        super().set_value(node, *arguments)
        for resource, entry in self.database.items():
            if self._host(resource) == node and self.states[resource] != "Online":
                for checkpoint in entry.listed:
                    self._save(resource, *checkpoint)


class NoRestoreAfterAMove(FullReplicator):
    moved = frozenset()

    def _take_over(self, group, node):
        if node != self.owners[group]:
            self.moved |= {*self._members(group)}
        super()._take_over(group, node)

    def _start(self, resource):
        super()._start(resource)
        self.moved -= {resource}

    def _restore(self, resource, kind, name):
        if resource not in self.moved:
            super()._restore(resource, kind, name)


class InheritsCheckpoints(FullReplicator):
    deleted = ()

    def delete_resource(self, resource):
        self.deleted += ((resource, self.database[resource]),)
        super().delete_resource(resource)

    def create_resource(self, resource, group):
        super().create_resource(resource, group)
        if old := dict(self.deleted).get(resource):
            self.database[resource].listed = old.listed
            self.database[resource].copies = old.copies


class BackupWithoutCopies(FullReplicator):
    def back_up(self):
        super().back_up()
        for entry in self.backup.values():
            entry.copies.clear()


class NoOverwrite(NoRestoreAfterAMove):
    def _restore(self, resource, kind, name):
        is_in_use = any(
            self.states[other] == "Online" and self._host(other) == self._host(resource)
            for other, entry in self.database.items()
            if (kind, name) in entry.listed and entry.group != self.database[resource].group
        )
        base = NoRestoreAfterAMove if is_in_use else FullReplicator
        base._restore(self, resource, kind, name)  # noqa: SLF001 - a base class


class ControlCodeFailsTheResource(FullReplicator):
    def _add(self, resource, kind, name):
        super()._add(resource, kind, name)
        FullReplicator.fail(self, resource)


class KeysNeverArrive(FullReplicator):
    def _restore(self, resource, kind, name):
        if kind != CONTAINER or name in self.containers[self._host(resource)]:
            super()._restore(resource, kind, name)


PLAIN_BUGS = {
    RuleID.CAPTURE_ONLINE: NeverCaptures,
    RuleID.OFFLINE_OVERWRITTEN: KeepsOfflineChanges,
    RuleID.RESTORE_BEFORE_ONLINE: NoRestoreAfterAMove,
    RuleID.DELETED_WITH_RESOURCE: InheritsCheckpoints,
    RuleID.IN_BACKUP: BackupWithoutCopies,
    RuleID.INSTANCES: NoOverwrite,
    RuleID.NOT_PASSED_TO_DLL: ControlCodeFailsTheResource,
    RuleID.CRYPTO_CONTAINERS: KeysNeverArrive,
}


class Adapter:
    """Serves such a class with statuses and stored copies, and records each program's calls."""

    def __init__(self, kind, without=()):
        """Declare none of the calls and observations in `without`."""
        self.system = ObjectSystem(kind, plain_clusters=True)
        self.close = self.system.close
        self.without = {"list_subkeys", *without}
        self.programs = []

    def initialize(self):
        own = self.system.initialize()
        calls = tuple(name for name in own.calls if name not in self.without)
        observes = tuple(name for name in (*own.observes, "stored") if name not in self.without)
        return replace(own, calls=calls, observes=observes)

    def reset(self, start):
        self.system.reset(start)
        self.programs.append([])

    def call(self, event):
        answer = self.system.call(event)
        self.programs[-1].append(type(event).__name__)
        return Answer(0) if isinstance(event, ClusterResourceControl) else answer

    def observe(self, wanted):
        stored = {
            resource: {root: self._copy(resource, root, keys) for root, keys in roots.items()}
            for resource, roots in wanted.stored.items()
            if resource in self.system.target.database
        }
        return replace(self.system.observe(wanted), stored=stored)

    def _copy(self, resource, root, keys):
        tree = self.system.target.database[resource].copies.get((ROOT, upper(root)))
        if not tree:
            return None
        shown = dict.fromkeys(keys)
        for key, names in keys.items():
            if upper(key) in tree:
                shown[key] = {name: tree[upper(key)].get(upper(name)) for name in names}
        return shown
