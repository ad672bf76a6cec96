"""Random short tests for `watch`, and a class that always restores its first copy."""
# ruff: noqa: D102

from contextlib import closing
from copy import deepcopy

from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.formats.cluster import Resource
from tests.support.classes.plain_cluster import PlainCluster

KEY = "Software\\Acme"
ALL_OUTSIDE = "every write is outside the checkpoints"
CLUSTERS = (
    SmallCluster(),
    SmallCluster(nodes=["N1", "N2", "N3"]),
    SmallCluster(resources={"SQL": [KEY], "Web": ["Software\\Web"]}, groups={"Web": "H"}),
    SmallCluster(resources={"SQL": [KEY], "Web": [KEY]}),
    SmallCluster(resources={"SQL": [KEY], "Web": [KEY + "\\Db"]}, groups={"Web": "H"}),
)


class WithDatabase(PlainCluster):
    """A correct cluster that also has backups, and can delete resources."""

    checkpoint_features = ("backups", "deletion")
    backup = None

    def back_up(self):
        self.backup = deepcopy((self.resources, self.copies, self._in("Online", "Failed")))

    def restore_backup(self, node):
        self.resources, self.copies, wanted = deepcopy(self.backup)
        self.states = dict.fromkeys(self.resources, "Offline")
        self.up = [node]
        self.hosts = dict.fromkeys(self.hosts, node)
        for name in wanted:
            self._start(name, "a restore")

    def create_resource(self, resource, group):
        self.resources[resource] = Resource(resource, group)
        self.states[resource] = "Offline"

    def delete_resource(self, resource):
        del self.resources[resource], self.states[resource]


class KeepsFirstCopy(WithDatabase):
    """Never stores a change."""

    def _save(self, name):
        first = {**self.copies}
        super()._save(name)
        self.copies |= first


def random_calls(random, cluster, length=8):
    """Return valid calls, whose only writes set fresh values under a root of the cluster."""
    system = WithDatabase(*cluster.initial)
    calls = []
    for value in range(2, length + 2):
        method, *arguments = random.choice([*_valid_calls(random, cluster, system, value)])
        getattr(system, method)(*arguments)
        calls.append((method, *arguments))
    return calls


def _valid_calls(random, cluster, system, value):
    """Yield each kind of call that is valid now, and the important ones several times."""
    resource = random.choice([*cluster.resources])
    group = cluster.groups.get(resource, "G")
    node = random.choice(system.up)
    key = cluster.resources[resource][0] + random.choice(["", "\\Db"])
    for target in node, system.owner(group), system.owner(group):
        yield "set_value", target, key, random.choice(["Port", "Size"]), value
    yield from [("wait",), ("back_up",), ("move", group, node)]
    yield from (("join", other) for other in cluster.nodes if other not in system.up)
    if len(system.up) > 1:
        yield "crash", node
    if system.backup:
        yield "restore_backup", node
    if resource not in system.states:
        yield "create_resource", resource, group
    elif system.state(resource) == "Online":
        yield from [("offline", resource), ("fail", resource)]
    else:
        yield from [("online", resource)] * 8
        yield "delete_resource", resource


def outcome(system, calls, cluster=None, **options):
    """Return the rule that a test breaks or None, and the note on survival.

    It may be undecided only because it shows no more than an allowed loss. If it writes only after
    the deletion of a resource, `ALL_OUTSIDE` takes the place of the note.
    """
    with closing(CheckpointOracle(**options)) as oracle:
        watched = oracle.watch(system, cluster)
        try:
            for method, *arguments in calls:
                getattr(watched, method)(*arguments)
            oracle.check()
        except RuleBroken as error:
            return error.rule, ""
        has_deletion = any(call[0] == "delete_resource" for call in calls)
        if has_deletion and oracle._case.writes.keys_if_all_outside:  # noqa: SLF001
            return None, ALL_OUTSIDE
        if "no read shows a write that survived a start" not in oracle.undecided_reason:
            oracle.warn(fail=True)
        return None, oracle.survival_note
