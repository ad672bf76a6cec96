"""A verdict that may rest on the restore of an idle alternative is undecided, and others stay."""

import json

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace

pytestmark = pytest.mark.usefixtures("no_slices")

KEY, BOX = "Software\\Site", "1\\\\Box"
ONLINE = {"call": "OnlineClusterResource", "resource": "Payroll", "returned": 0}
RECREATE = {"call": "RecreateCheckpoints", "resource": "Agent A", "returned": 0}


def move(node):
    return {"call": "MoveClusterGroup", "group": "Pay", "node": node, "returned": 0}


def seen(**observed):
    return {"call": "Observe", "observed": observed}


def read(node, value, key=KEY):
    return seen(registry={node: {key: {"Who": value}}})


def polled(node, state="Online"):
    return seen(states={"Agent A": state}, owners={"Pay": node})


def timed(*lines):
    return [line | {"at": 100 * n, "done": 100 * n + 1} for n, line in enumerate(lines)]


def control(verb, **fields):
    code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
    call = {"call": "ClusterResourceControl", "resource": "Agent A", "code": code, "returned": 0}
    return call | (fields or {"input": KEY})


def report(lines, *others, owner="A1", sites=(["A1"], ["B1"])):
    agent = {"registry_checkpoints": [{"key": KEY}], "crypto_checkpoints": [BOX]}
    resources = [
        {"name": "Agent A", "group": "Pay", "possible_owners": sites[0], **agent},
        {"name": "Agent B", "group": "Pay", "possible_owners": sites[1]},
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
        parse_trace("\n".join(map(json.dumps, [header, *lines])), "log"),
        strict=True,
        allow_untested=True,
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
    "not polled in its own site": ([move("A1"), read("A1", "A1")], 3),
    "right in its own site": ([move("A1"), polled("A1"), read("A1", "A1")], 0),
    "wrong in its own site": ([move("A1"), polled("A1"), read("A1", "B1")], 1),
    "another key": ([read("B1", "A1"), read("B1", "A1", "Own")], 1),
    "another list": ([read("B1", "A1"), seen(checkpoints={"Agent A": []})], 1),
}


@pytest.mark.long(
    keep=["overwritten container", "parent added", "overwritten key", "not polled in its own site"]
)
@pytest.mark.parametrize(("lines", "status"), IN_B.values(), ids=IN_B)
def test_after_a_move_to_the_idle_node(lines, status):
    result = report([ONLINE, move("B1"), *lines])

    assert result.status == status
    assert ('of the alternative "Agent A"' in str(result)) == (status == 3)


def test_an_alternative_is_also_idle_on_a_first_owner_that_is_no_target():
    disk = {"name": "Disk", "group": "Pay", "possible_owners": ["A1"]}

    assert report([write("B1"), ONLINE, read("B1", "B1")], disk, owner="B1").status == 3


def test_a_service_on_two_nodes_is_still_a_violation():
    started = {"call": "Started", "resource": "Payroll"}
    lines = [
        started | {"node": "A1", "at": 1},
        read("B1", "B1") | {"at": 2},
        started | {"node": "B1", "at": 5},
        started | {"call": "Stopped", "node": "A1", "at": 7},
    ]

    assert report(lines).status == 1


@pytest.mark.parametrize(("value", "status"), [("A1", 3), ("B1", 0)])
def test_a_first_copy_need_not_come_from_the_idle_node(value, status):
    lines = [ONLINE, move("A1"), polled("A1"), read("A1", value)]

    assert report(lines, owner="B1").status == status


def write(node):
    return {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "Who", "value": "new"}


def started(node, second):
    return {"call": "Started", "resource": "Agent A", "node": node, "at": second}


SURVIVES = [write("B1"), move("A1"), read("A1", "new")]
LOST = [write("B1"), move("A1"), read("A1", "A1")]
ON_A1, ON_B1 = polled("A1"), polled("B1")

WITHOUT_OWNERS = {
    "never polled": ([ONLINE, move("B1"), *SURVIVES], 3),
    "polled on both nodes": ([ONLINE, ON_A1, move("B1"), ON_B1, *SURVIVES], 0),
    "a loss between such nodes": ([ONLINE, ON_A1, move("B1"), ON_B1, *LOST], 1),
    "polled at the end": ([ONLINE, move("B1"), *SURVIVES, ON_A1, move("B1"), ON_B1], 0),
    "polled with times": (timed(ONLINE, ON_A1, move("B1"), ON_B1, *SURVIVES), 0),
    "polled on one node": ([ONLINE, ON_A1, move("B1"), *SURVIVES], 3),
    "a loss from the other node": ([ONLINE, ON_A1, move("B1"), *LOST], 3),
    "polled without the owner": (
        [ONLINE, ON_A1, move("B1"), seen(states={"Agent A": "Online"}), *SURVIVES],
        3,
    ),
    "polled as offline": ([ONLINE, ON_A1, move("B1"), polled("B1", "Offline"), *SURVIVES], 3),
    "used only where it was polled": (
        [ONLINE, ON_A1, write("A1"), move("B1"), move("A1"), read("A1", "new")],
        0,
    ),
    "started where it is used": (
        [started("A1", 1), write("A1") | {"at": 2}, read("A1", "new") | {"at": 3}],
        0,
    ),
}


@pytest.mark.long(
    keep=["started where it is used", "never polled", "polled as offline", "polled on one node"]
)
@pytest.mark.parametrize(("lines", "status"), WITHOUT_OWNERS.values(), ids=WITHOUT_OWNERS)
def test_an_alternative_may_be_idle_wherever_no_line_shows_it_online(lines, status):
    result = report(lines, sites=(None, None))

    assert result.status == status
    assert ('of the alternative "Agent A"' in str(result)) == (status == 3)
