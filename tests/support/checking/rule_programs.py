"""Random programs that test one rule, and their traces on a cluster of plain dicts.

The traces are written here, from the state of that cluster, without the product's test runner.
"""

import json

import msgspec

from clusckpt.pytest_plugin import SmallCluster
from clusckpt.testkit.systems.methods import event_of
from clusckpt_spec.register import RuleID
from tests.support.stateful.full_replicator import FullReplicator, is_under
from tests.support.testkit.conformance.plain_bugs import PLAIN_BUGS

KEY = "SOFTWARE\\APP"
SUBKEY = f"{KEY}\\DB"
BOX = "1\\\\BOX"
NODES = ("N1", "N2")
ONLINE = ("online", "R")
OFFLINE = ("offline", "R")
WAIT = ("wait",)
MOVE = ("move", "G", "N2")
BACK = ("move", "G", "N1")


class RestoresOnlyKeys(FullReplicator):
    """Creates the keys of the stored copy, but none of its values."""

    def _restore(self, resource, kind, name):
        for key in self.database[resource].copies.get((kind, name)) or ():
            self._create(self._host(resource), key)


BUGS = [*PLAIN_BUGS.items(), (RuleID.RESTORE_BEFORE_ONLINE, RestoresOnlyKeys)]


def _write(random, node, name=None):
    key = random.choice([KEY, SUBKEY])
    name = name or random.choice(["PORT", "SIZE"])
    return "set_value", node, key, name, random.randrange(10, 10**9)


def draw_program(random, rule):
    """Return a cluster, and calls after which its whole trees would show the rule's plain bug."""
    writes = [_write(random, "N1") for _ in range(random.randint(1, 3))]
    if rule is not RuleID.OFFLINE_OVERWRITTEN and random.random() < 0.2:  # its bug is in set_value
        writes = [("delete_value", "N1", KEY, "PORT")]
    crash = [WAIT, ("crash", "N1")]
    arrival = random.choice([[MOVE], crash, [OFFLINE, MOVE, ONLINE]])
    restart = random.choice([crash, [WAIT, ("fail", "R"), ONLINE, MOVE]])
    used = random.choice([[], [ONLINE, _write(random, "N1"), OFFLINE]])
    recreate = [("delete_resource", "R"), ("create_resource", "R", "G")]
    roll_back = [OFFLINE, ("restore_backup", "N1"), ONLINE]
    add_keys = [("generate_keys", "N1", BOX, "k"), ("add_crypto_checkpoint", "R", BOX)]
    calls = {
        RuleID.CAPTURE_ONLINE: [ONLINE, *writes, *restart],
        RuleID.OFFLINE_OVERWRITTEN: [*writes, ONLINE],
        RuleID.RESTORE_BEFORE_ONLINE: [ONLINE, *writes, *arrival],
        RuleID.DELETED_WITH_RESOURCE: [*writes, *recreate, _write(random, "N1", "NEW"), ONLINE],
        RuleID.IN_BACKUP: [("back_up",), ONLINE, *writes, *roll_back],
        RuleID.INSTANCES: [("online", "Q"), ONLINE, *writes, *arrival],
        RuleID.NOT_PASSED_TO_DLL: [ONLINE, *add_keys],
        RuleID.CRYPTO_CONTAINERS: [*add_keys, ONLINE, *arrival],
    }[rule]
    registry = {"N1": {KEY: {"PORT": 1, "MODE": 1}}}
    if rule is RuleID.INSTANCES or random.random() < 0.5:
        registry["N2"] = {KEY: {"PORT": random.choice([1, 2])}}
    cluster = SmallCluster(resources={"R": [KEY]}, registry=registry)
    if rule is RuleID.INSTANCES:
        cluster = cluster(resources={"R": [KEY], "Q": [KEY]}, groups={"Q": "H"}, owners={"H": "N2"})
    return cluster, [*used, *calls]


def with_noise(random, calls):
    """Insert valid calls, which can hide the bug or cause the same changes as the rule."""
    calls = [*calls]
    for _ in range(random.randint(1, 3)):
        write = _write(random, random.choice(NODES))
        restart = [OFFLINE, write, ONLINE]
        noise = random.choice([[WAIT], [write], [MOVE, BACK], restart, [*restart, MOVE, BACK]])
        position = random.randint(0, len(calls))
        before = {method for method, *_ in calls[:position]}
        after = {method for method, *_ in calls[position:]}
        is_node_down = before & {"crash", "restore_backup"}
        if not is_node_down and "create_resource" not in after:
            calls[position:position] = noise
    return calls


def whole_trees(system):
    """Return an observation of everything on the nodes that are up."""
    up = [node for node in NODES if node not in system.down]
    registry = {node: {KEY: None} for node in up}
    for node in up:
        registry[node] |= {k: values for k, values in system.keys[node].items() if is_under(k, KEY)}
    containers = {node: {BOX: system.read_container(node, BOX)} for node in up}
    return {"registry": registry, "containers": containers, "whole_tree": True}


def partial_read(random, system):
    """Return a true observation, which leaves out some nodes, keys and values."""

    def some(mapping):
        return {name: item for name, item in mapping.items() if random.random() < 0.7}

    whole = whole_trees(system)
    registry = {
        node: {key: values and some(values) for key, values in some(tree).items()}
        for node, tree in some(whole["registry"]).items()
    }
    return {"registry": registry, "containers": some(whole["containers"])}


def trace_text(kind, cluster, calls, read, unread=()):
    """Return the trace of calls on a class. `unread` has the indexes of those without a read."""
    system = kind(*cluster.initial)
    lines = [msgspec.json.encode(cluster.header).decode()]
    for index, (method, *arguments) in enumerate(calls):
        getattr(system, method)(*arguments)
        line = msgspec.to_builtins(event_of(method, *arguments))
        line["observed"] = {"states": system.states, "owners": system.owners}
        if index not in unread:
            line["observed"] |= read(system)
        if method == "add_crypto_checkpoint":
            line["returned"] = 0
        lines.append(json.dumps(line))
    return "\n".join(lines) + "\n"
