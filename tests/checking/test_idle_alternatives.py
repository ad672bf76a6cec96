"""A verdict that may rest on the restore of an idle alternative is undecided, and others stay."""

import json

import pytest

import clusckpt
from clusckpt.files.trace_file import parse_trace

KEY, BOX = "Software\\Site", "1\\\\Box"
ONLINE = {"call": "OnlineClusterResource", "resource": "Payroll", "returned": 0}
RECREATE = {"call": "RecreateCheckpoints", "resource": "Agent A", "returned": 0}


def move(node):
    return {"call": "MoveClusterGroup", "group": "Pay", "node": node, "returned": 0}


def seen(**observed):
    return {"call": "Observe", "observed": observed}


def read(node, value, key=KEY):
    return seen(registry={node: {key: {"Who": value}}})


def control(verb, **fields):
    code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
    call = {"call": "ClusterResourceControl", "resource": "Agent A", "code": code, "returned": 0}
    return call | (fields or {"input": KEY})


def report(lines, *others, owner="A1"):
    agent = {"registry_checkpoints": [{"key": KEY}], "crypto_checkpoints": [BOX]}
    resources = [
        {"name": "Agent A", "group": "Pay", "possible_owners": ["A1"], **agent},
        {"name": "Agent B", "group": "Pay", "possible_owners": ["B1"]},
        {"name": "Payroll", "group": "Pay", "dependency_sets": [["Agent A", "Agent B"]]},
        *others,
    ]
    nodes = ["A1", "B1"]
    cluster = {"nodes": nodes, "groups": [{"name": "Pay", "owner": owner}], "resources": resources}
    header = {
        "format": "clusckpt-trace/1",
        "cluster": {"format": "clusckpt-cluster/1", **cluster},
        "registry": {node: {KEY: {"Who": node}, "Own": {"Who": node}} for node in nodes},
        "containers": {node: {BOX: node} for node in nodes},
    }
    return clusckpt.check(
        parse_trace("\n".join(map(json.dumps, [header, *lines])), "log"), strict=True
    )


AS_BYTES = f"{KEY}\0".encode("utf-16-le").hex()
WHO_A1 = {"Who": "A1"}

IN_B = {
    "kept key": ([read("B1", "B1")], 3),
    "overwritten key": ([read("B1", "A1")], 3),
    "overwritten container": ([seen(containers={"B1": {BOX: "A1"}})], 3),
    "recreated copy": ([RECREATE, move("A1"), read("A1", "A1")], 3),
    "added again": ([control("DELETE"), control("ADD"), move("A1"), read("A1", "A1")], 3),
    "added as bytes": (
        [control("DELETE"), control("ADD", input_bytes=AS_BYTES), move("A1"), read("A1", "A1")],
        3,
    ),
    "parent added": (
        [control("ADD", input="Software"), seen(stored={"Agent A": {"Software": {KEY: WHO_A1}}})],
        3,
    ),
    "right in its own site": ([move("A1"), read("A1", "A1")], 0),
    "wrong in its own site": ([move("A1"), read("A1", "B1")], 1),
    "another key": ([read("B1", "A1"), read("B1", "A1", "Own")], 1),
    "another list": ([read("B1", "A1"), seen(checkpoints={"Agent A": []})], 1),
}


@pytest.mark.parametrize(("lines", "status"), IN_B.values(), ids=IN_B)
def test_after_a_move_to_the_idle_node(lines, status):
    result = report([ONLINE, move("B1"), *lines])

    assert result.status == status
    assert ('of the alternative "Agent A"' in str(result)) == (status == 3)


def test_an_alternative_is_also_idle_on_a_first_owner_that_is_no_target():
    write = {"call": "RegSetValueEx", "node": "B1", "key": KEY, "name": "Who", "value": "new"}
    disk = {"name": "Disk", "group": "Pay", "possible_owners": ["A1"]}

    assert report([write, ONLINE, read("B1", "B1")], disk, owner="B1").status == 3


def test_a_service_on_two_nodes_is_still_a_violation():
    started = {"call": "Started", "resource": "Payroll"}
    lines = [
        started | {"node": "A1", "at": 1},
        read("B1", "B1") | {"at": 2},
        started | {"node": "B1", "at": 5},
        started | {"call": "Stopped", "node": "A1", "at": 7},
    ]

    assert report(lines).status == 1
