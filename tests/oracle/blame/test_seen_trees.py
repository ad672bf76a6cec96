"""The simple run from which reports take their earlier trees agrees with the model."""

from random import Random

import pytest
from msgspec.structs import replace

from clusckpt.oracle.blame.seen_trees import SeenTrees
from clusckpt.oracle.blame.slots import data_at
from clusckpt.oracle.decision.judgement import replay
from clusckpt.oracle.verdict import VerdictKind
from clusckpt_model.cluster import CallRefused, ModelCluster
from clusckpt_model.names import fold
from clusckpt_model.registry import key_path
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.states import state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

NODES = ("N1", "N2", "N3")
OTHER, SUBKEY = "Software\\Other", f"{KEY}\\Sub"


def random_header(rng):
    """B has its own root, that of A, or one inside it. D depends on A."""
    roots = {"A": KEY, "B": rng.choice([OTHER, KEY, SUBKEY]), "D": OTHER}
    resources = [
        {"name": name, "group": "H" if name == "B" else "G", "registry_checkpoints": [{"key": key}]}
        for name, key in roots.items()
    ]
    resources[2]["dependencies"] = ["A"]
    groups = [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N2"}]
    registry = {node: {KEY: {"X": 1}, SUBKEY: {}, OTHER: {"X": int(node[1])}} for node in NODES}
    cluster = {"nodes": NODES, "groups": groups, "resources": resources}
    return tiny_log(cluster=cluster, registry=registry).header, roots


def random_event(rng, roots):
    node, resource = rng.choice(NODES), rng.choice("ABD")
    key, name = rng.choice([KEY, OTHER, SUBKEY]), rng.choice("XY")
    code = rng.choice([ControlCode.ADD_REGISTRY_CHECKPOINT, ControlCode.DELETE_REGISTRY_CHECKPOINT])
    notation = rng.choice([code.published_name, code.value])
    return rng.choice(
        [
            *[events.RegSetValueEx(node, key, name, rng.randrange(100))] * 5,
            *[events.OnlineClusterResource(resource)] * 3,
            *[events.MoveClusterGroup(rng.choice("GH"), node)] * 2,
            events.RegDeleteValue(node, key, name),
            *[events.RegDeleteTree(node, SUBKEY)] * (roots["B"] != SUBKEY),
            events.OfflineClusterResource(resource),
            events.FailClusterResource(resource),
            events.NodeCrash(node),
            events.NodeJoin(node),
            events.BackupClusterDatabase("D:\\b"),
            events.RestoreClusterDatabase("D:\\b", node, force=True),
            rng.choice([events.DeleteClusterResource("B"), events.CreateClusterResource("B", "H")]),
            events.ClusterResourceControl(resource, notation, roots[resource]),
        ]
    )


def observation_of(state):
    """Return the states and owners. The nodes are named without data, so that starts finish."""
    return Observation(
        states={r.name: state_label(r.state) for r in state.resources.values()},
        owners={g.name: state.nodes[g.owner].name for g in state.groups.values()},
        registry={node: {} for node in NODES},
    )


def written(tree):
    """Return a registry of the simple run as an observation has it."""
    keys = {}
    for key in (KEY, OTHER, SUBKEY):
        path = key_path(key)
        values = {name: data_at(tree, (path, name)) for name in "XY"}
        numbers = {
            name: data and int.from_bytes(data[1], "little") for name, data in values.items()
        }
        keys[key] = numbers if data_at(tree, (path, None)) else None
    return keys


def random_run(seed):
    """Return a trace with the calls, states and owners of the model, and the simple run's trees.

    The model has choices, such as the order in which two instances restore a shared key. So the
    trees need not be those of this one run of the model, but some run must have them.
    """
    rng = Random(seed)  # noqa: S311 - seeded
    header, roots = random_header(rng)
    model = ModelCluster(header, WINDOWS_OBSERVED_RULES)
    trees = SeenTrees(model.snapshot)
    lines = []
    for number in range(2, 52):
        # The simple run captures every change at once.
        event = events.CaptureDelayPasses() if number % 2 else random_event(rng, roots)
        try:
            status = model.perform(event)
        except CallRefused:
            continue
        if status is not Status.ERROR_SUCCESS:
            continue
        seen = observation_of(model.snapshot)
        trees.apply(TraceLine(number, event, 0, seen))
        registry = {node: written(trees.nodes[fold(node)]) for node in NODES}
        lines.append(TraceLine(number, event, None, replace(seen, registry=registry)))
    return header, lines


@pytest.mark.long(keep=["20"])
@pytest.mark.parametrize("first", [0, 20])
def test_the_model_allows_every_tree(first):
    for seed in range(first, first + 20):
        report = replay(*random_run(seed), WINDOWS_OBSERVED_RULES)

        assert report.kind is VerdictKind.CONFORMS, (seed, report.violation)
