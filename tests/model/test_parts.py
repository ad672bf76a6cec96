"""Settling one part at a time gives what settling the whole cluster gives."""

from itertools import count
from random import Random

import pytest

from clusckpt_model import cluster, parts
from clusckpt_model.cluster import CallRefused, ModelCluster
from clusckpt_model.rules import rulebook
from clusckpt_model.settling import settle
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.readings import READINGS

NODES = "N1", "N2", "N3"
KEYS = [f"Software\\{key}" for key in ("A", "A\\Sub", "B", "V\\C", "V\\D", "E", "F")]
CONTAINERS = "1\\\\One", "1\\\\Two"


class _WholeCluster(ModelCluster):
    def perform(self, event):
        outcome = self._choose(self.snapshot, event)
        if outcome is None:
            raise CallRefused
        recovers = not isinstance(event, events.FailClusterResource)
        self.snapshot, _ = settle(outcome, event, self._rules, self._choose, recovers=recovers)
        return outcome.status


def random_header(random):
    groups = [
        Group(f"G{n}", random.choice(NODES), tuple(random.sample(NODES, random.randint(0, 2))))
        for n in range(4)
    ]
    resources = [
        Resource(
            f"R{n}",
            f"G{n % 4}",
            dependencies=("R0",) if n == 4 else (),
            registry_checkpoints=(RegistryCheckpoint(random.choice(KEYS)),),
            crypto_checkpoints=tuple(random.sample(CONTAINERS, random.random() < 0.3)),
        )
        for n in range(5)
    ]
    registry = {node: {key: {"v": number} for key in KEYS} for number, node in enumerate(NODES[:2])}
    containers = {"N1": dict.fromkeys(CONTAINERS, "first")}
    design = Cluster(CLUSTER_FORMAT, NODES, tuple(groups), tuple(resources))
    return Header(TRACE_FORMAT, design, registry=registry, containers=containers)


def random_event(random, values):
    node, key = random.choice(NODES), random.choice(KEYS)
    resource = f"R{random.randrange(6)}"  # The last does not exist at first.
    code = f"CLUSCTL_RESOURCE_{random.choice(['ADD', 'DELETE'])}_REGISTRY_CHECKPOINT"
    return random.choice(
        [
            *[events.OnlineClusterResource(resource)] * 5,
            *[events.MoveClusterGroup(f"G{random.randrange(5)}", node)] * 3,
            *[events.RegSetValueEx(node, key, "v", next(values))] * 4,
            *[events.NodeCrash(node), events.NodeJoin(node), events.NodeJoin(node)],
            events.OfflineClusterResource(resource),
            events.FailClusterResource(resource),
            events.RegDeleteTree(node, key),
            events.RegOpenKeyEx(node, key),
            events.CryptGenKey(node, random.choice(CONTAINERS), f"keys {next(values)}"),
            events.ClusterResourceControl(resource, code, key),
            events.CreateClusterResource(resource, "G1"),
            events.DeleteClusterResource(resource),
            events.CaptureDelayPasses(),
            events.QuorumChange(random.choice(["online", "online", "full"])),
            events.BackupClusterDatabase("Backup"),
            events.RestoreClusterDatabase("Backup", node, force=True),
        ]
    )


def result(model, event):
    try:
        return model.perform(event), model.snapshot
    except CallRefused:
        return None


def first_difference(reading, seeds):
    rules = rulebook(READINGS[reading])
    for seed in range(seeds):
        random, values = Random(seed), count(10)  # noqa: S311 - repeatable
        header = random_header(random)
        divided, whole = ModelCluster(header, rules), _WholeCluster(header, rules)
        for _ in range(40):
            event = random_event(random, values)
            if result(divided, event) != result(whole, event):
                return seed, event
    return None


@pytest.mark.long(keep=["*-10"])
@pytest.mark.parametrize("seeds", [10, 100])
@pytest.mark.parametrize("reading", READINGS)
def test_random_calls_give_the_same_states(reading, seeds):
    assert first_difference(reading, seeds) is None


def test_the_comparison_notices_parts_that_ignore_a_shared_key(monkeypatch):
    numbers = count()
    monkeypatch.setattr(parts, "_place", lambda _: (str(next(numbers)),))

    assert first_difference("windows-observed", 30)


def test_a_call_does_not_look_at_independent_groups(monkeypatch):
    sizes_seen = []

    def counting(outcome, *arguments, **options):
        sizes_seen.append(len(outcome.state.resources))
        return settle(outcome, *arguments, **options)

    names = [f"R{number}" for number in range(20)]
    resources = (Resource(n, n, registry_checkpoints=(RegistryCheckpoint(n),)) for n in names)
    design = Cluster(CLUSTER_FORMAT, NODES, tuple(map(Group, names)), tuple(resources))
    model = ModelCluster(Header(TRACE_FORMAT, design), rulebook(READINGS["windows-observed"]))
    monkeypatch.setattr(cluster, "settle", counting)
    model.online("R1")
    model.crash("N1")

    assert (model.owner("R1"), model.state("R1"), max(sizes_seen)) == ("N2", "Online", 1)
