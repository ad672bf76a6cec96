"""Random traces of `FullReplicator` and its bugs, with backups, deletions and key containers."""

from contextlib import suppress
from random import Random

from clusckpt.oracle.common import Policy, tolerant_rulebook
from clusckpt.oracle.decision import LiveCheck
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.stateful.full_replicator import ROOT, FullReplicator, upper

NODES = ("N1", "N2")
ROOTS = {"A": ("App", "Extra"), "B": ("Other",)}
KEYS = ("App", "Extra", "Other")
BOXES = ("1\\\\Box", "1\\\\Safe")
HEADER = Header(
    TRACE_FORMAT,
    Cluster(
        CLUSTER_FORMAT,
        NODES,
        (Group("G", "N1"),),
        tuple(
            Resource(name, "G", registry_checkpoints=(RegistryCheckpoint(roots[0]),))
            for name, roots in ROOTS.items()
        ),
    ),
    registry={"N1": {key: {"v": key} for key in KEYS}, "N2": {"App": {"v": "old"}}},
)


def _code(name):
    return lambda resource, given: events.ClusterResourceControl(
        resource, f"CLUSCTL_RESOURCE_{name}_CHECKPOINT", given
    )


EVENTS = {
    "set_value": events.RegSetValueEx,
    "generate_keys": events.CryptGenKey,
    "online": events.OnlineClusterResource,
    "offline": events.OfflineClusterResource,
    "move": events.MoveClusterGroup,
    "join": events.NodeJoin,
    "wait": events.CaptureDelayPasses,
    "create_resource": events.CreateClusterResource,
    "delete_resource": events.DeleteClusterResource,
    "back_up": lambda: events.BackupClusterDatabase("D:\\b"),
    "restore_backup": lambda node: events.RestoreClusterDatabase("D:\\b", node, force=True),
    "add_checkpoint": _code("ADD_REGISTRY"),
    "remove_checkpoint": _code("DELETE_REGISTRY"),
    "add_crypto_checkpoint": _code("ADD_CRYPTO"),
    "remove_crypto_checkpoint": _code("DELETE_CRYPTO"),
}


def possible_calls(system, number):
    """Yield the calls that must succeed, each as the name of a method and its arguments."""
    owner = system.owner("G")
    yield from [("wait",), ("back_up",)]
    yield from (("set_value", owner, key, "v", number) for key in KEYS)
    yield from (("generate_keys", owner, box, f"keys {number}") for box in BOXES)
    for node in NODES:
        yield ("join", node) if node in system.down else ("move", "G", node)
        if system.backup is not None and node not in system.down:
            yield "restore_backup", node
    for name in ROOTS:
        if name not in system.database:
            yield from [("create_resource", name, "G")] * 3
        elif system.state(name) == "Online":
            yield "offline", name
        else:
            yield from [("online", name)] * 3
            yield "delete_resource", name
    yield from _list_changes(system, owner)


def _list_changes(system, owner):
    if "A" not in system.database:
        return
    for given in (*ROOTS["A"], *BOXES):
        noun = "crypto_checkpoint" if given in BOXES else "checkpoint"
        if given in system.database["A"].listed.values():
            yield f"remove_{noun}", "A", given
        elif system.read_key(owner, given) or system.read_container(owner, given):
            yield f"add_{noun}", "A", given


def _observation(system, parts):
    nodes = [node for node in NODES if node not in system.down]
    stored = {}
    lists = {}
    for name, entry in system.database.items():
        stored[name] = {root: entry.copies.get((ROOT, upper(root))) for root in ROOTS[name]}
        lists[name] = tuple(root for root in system.checkpoints(name) if root in KEYS)
    return Observation(
        states=dict(system.states),
        owners=dict(system.owners),
        registry={node: {key: system.read_key(node, key) for key in KEYS} for node in nodes},
        containers={n: {box: system.read_container(n, box) for box in BOXES} for n in nodes},
        stored=stored if "stored" in parts else {},
        checkpoints=lists if "lists" in parts else {},
    )


def record(kind, calls, parts=()):
    """Return the lines of some calls on a class. `parts` may have "stored" and "lists"."""
    system = kind(HEADER.cluster, HEADER.registry)
    lines = []
    for number, (method, *arguments) in enumerate(calls, 2):
        getattr(system, method)(*arguments)
        lines.append(TraceLine(number, EVENTS[method](*arguments), 0, _observation(system, parts)))
    return lines


def random_calls(kind, seed, length=25):
    """Return calls that a class accepts."""
    rng = Random(seed)  # noqa: S311 - seeded
    system = kind(HEADER.cluster, HEADER.registry)
    calls = []
    for number in range(2, length + 2):
        calls.append(rng.choice([*possible_calls(system, number)]))
        method, *arguments = calls[-1]
        getattr(system, method)(*arguments)
    return calls


def violation_in(lines):
    """Return the first violation with its causes, or None."""
    check = LiveCheck(
        HEADER,
        Policy((tolerant_rulebook(WINDOWS_OBSERVED),), calls_finish=True, tries_open_choices=False),
    )
    for line in lines:
        check.follow(line)
        if check.is_rejected:
            break
    return check.judgement.deciding_report.violation


def differing_runs(kind, parts):
    """Yield random calls on which a class differs from the correct one, with its lines."""
    for seed in range(2000):
        calls = random_calls(kind, seed)
        lines = record(kind, calls, parts)
        with suppress(KeyError):  # The correct class lacks a resource that the calls use.
            if lines == record(FullReplicator, calls, parts):
                continue
        yield calls, lines
