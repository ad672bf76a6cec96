"""An in-process adapter around the cluster class (docs/reference/adapter-protocol.md)."""
# ruff: noqa: D102, D107

from copy import deepcopy

from clusckpt.testkit.systems.methods import OPERATIONS, method_of
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ADAPTER_PROTOCOL, Answer, Capabilities, Implementation
from clusckpt_spec.formats.trace import LoggedEvent, Observation
from tests.support.route_matrix.cluster import OPTIONAL_METHODS, Resource, cluster_class

_CALLS = (
    *("CreateClusterResource", "DeleteClusterResource", "QuorumChange", "LoseStoredCopy"),
    *("BackupClusterDatabase", "RestoreClusterDatabase"),
)
_OBSERVERS = {"state": "states", "owner": "owners"} | {
    part: part for part in ("stored", "checkpoints", "logged")
}
ADAPTER_FEATURES = (*OPTIONAL_METHODS, *_CALLS, "stored", "checkpoints", "logged", "statuses")


def _require(condition):
    if not condition:
        raise SystemFault(Fault(FaultKind.UNSUPPORTED, "call", "not possible here", ""))


class Adapter:
    """Adds the cluster database to the class. It refuses every request that would have to fail."""

    def __init__(self, quirks, features):
        self.quirks, self.features = quirks, features

    def initialize(self):
        calls = {
            kind.__name__
            for name, (kind, _) in OPERATIONS.items()
            if name in self.features or name not in OPTIONAL_METHODS
        }
        calls |= {*_CALLS, "list_subkeys"} & set(self.features)
        observes = [part for name, part in _OBSERVERS.items() if name in self.features]
        return Capabilities(
            ADAPTER_PROTOCOL,
            Implementation("Adapter"),
            tuple(sorted(calls)),
            ("registry", *observes),
            platform="x64",
        )

    def reset(self, start):
        for given in start.cluster.resources:
            _require(not (given.dependencies or given.possible_owners or given.crypto_checkpoints))
            _require(all(root.view == "native" for root in given.registry_checkpoints))
        self.cluster, self.backups = cluster_class(self.quirks)(start.cluster, start.registry), {}

    def call(self, event):
        _require(self._is_possible(event))
        self.cluster.failed_restores.clear()
        if (method := method_of(event)) in OPERATIONS:
            getattr(self.cluster, method)(*(getattr(event, name) for name in OPERATIONS[method][1]))
        else:
            self._change_database(event)
        if "statuses" not in self.features:
            return Answer()
        has_failed = method == "online" and self.cluster.state(event.resource) == "Failed"
        return Answer("ERROR_RESOURCE_FAILED" if has_failed else "ERROR_SUCCESS")

    def _is_possible(self, event):  # noqa: C901, PLR0911, PLR0912 - one case for each call
        cluster = self.cluster
        resource = cluster.resources.get(getattr(event, "resource", None))
        match event:
            case events.CreateClusterResource():
                return resource is None
            case events.NodeJoin(node=node):
                return node not in cluster.up
            case object(resource=_) if resource is None:
                return False
            case object(node=node) if node not in cluster.up:
                return False
            case object(view=view) if view != "native":
                return False
            case events.NodeCrash():
                return len(cluster.up) > 1
            case events.OfflineClusterResource():
                return resource.state != "Failed"
            case events.FailClusterResource():
                return resource.state == "Online"
            case events.DeleteClusterResource():
                return resource.state == "Offline"
            case events.QuorumChange(quorum=quorum):
                return quorum != "lost"
            case events.RestoreClusterDatabase(path=path, force=force):
                return path in self.backups and (force or len(cluster.up) == 1)
            case events.BackupClusterDatabase(path=path):
                return "." not in path
            case events.RegDeleteValue(node=node, key=key, name=name):
                return cluster.fold(name) in map(cluster.fold, cluster.read_key(node, key) or ())
            case events.RegDeleteTree() | events.RegOpenKeyEx() | events.RegSetKeySecurity():
                return cluster.read_key(event.node, event.key) is not None
            case events.ClusterResourceControl(code=code, input=key):
                is_for_a_root = key and method_of(event) in OPERATIONS
                if not is_for_a_root or event != type(event)(resource.name, code, key):
                    return False
                is_listed = cluster.path(key) in resource.roots
                if method_of(event) == "remove_checkpoint":
                    return is_listed
                exists = cluster.read_key(cluster.owner(resource.group), key) is not None
                return exists and not is_listed and not cluster.is_quorum_full
        return True

    def _change_database(self, event):  # noqa: C901 - one case for each call
        cluster, quirks = self.cluster, self.quirks
        match event:
            case events.CreateClusterResource(resource=name, group=group):
                cluster.resources[name] = Resource(name, group)
                for old in (backup[name] for backup, _ in self.backups.values() if name in backup):
                    if "bring back the checkpoints of a deleted resource" in quirks:
                        cluster.resources[name].roots = dict(old.roots)
            case events.DeleteClusterResource(resource=name):
                for root in cluster.resources.pop(name).roots:
                    if "keep the checkpoint of a deleted resource" not in quirks:
                        cluster.copies.pop((name, root), None)
            case events.BackupClusterDatabase(path=path):
                copies = {} if "lose checkpoints in a backup" in quirks else cluster.copies
                self.backups[path] = deepcopy((cluster.resources, copies))
                if "backs up resources as if at rest" in quirks:
                    _set_offline(self.backups[path][0])
            case events.RestoreClusterDatabase(path=path, node=node):
                cluster.resources, cluster.copies = deepcopy(self.backups[path])
                cluster.up, cluster.owners = [node], dict.fromkeys(cluster.owners, node)
                _set_offline(cluster.resources)
            case events.QuorumChange(quorum=quorum):
                cluster.is_quorum_full = quorum == "full"
            case events.LoseStoredCopy(resource=name, checkpoint=key):
                cluster.copies.pop((name, cluster.path(key)), None)

    def observe(self, wanted):
        cluster, resources = self.cluster, self.cluster.resources
        logged = tuple(LoggedEvent(1024, *failure) for failure in cluster.failed_restores)
        return Observation(
            states={name: cluster.state(name) for name in wanted.states if name in resources},
            owners={group: cluster.owner(group) for group in wanted.owners},
            registry={
                node: self._read(cluster.trees[node], keys)
                for node, keys in wanted.registry.items()
                if node in cluster.up
            },
            stored={
                name: {
                    root: self._read(cluster.copies.get((name, cluster.path(root))), keys)
                    for root, keys in roots.items()
                }
                for name, roots in wanted.stored.items()
                if name in resources
            },
            checkpoints={
                name: tuple(resources[name].roots.values())
                for name in wanted.checkpoints
                if name in resources
            },
            logged=logged if wanted.logged else None,
        )

    def _read(self, tree, keys):
        if tree is None:
            return None
        fold, seen = self.cluster.fold, dict.fromkeys(keys)
        for key, names in keys.items():
            if found := tree.get(self.cluster.path(key)):
                seen[key] = {name: found.values.get(fold(name), (name, None))[1] for name in names}
        return seen

    def list_subkeys(self, node, key):
        return self.cluster.list_subkeys(node, key)

    def close(self):
        pass


def _set_offline(resources):
    for resource in resources.values():
        resource.state = "Offline"
