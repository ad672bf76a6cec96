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
    assert report([ONLINE, move("A1"), read("A1", value)], owner="B1").status == status


def write(node):
    return {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "Who", "value": "new"}


ONLY_B_WORKS = seen(states={"Agent A": "Offline", "Agent B": "Online", "Payroll": "Online"})
IS_ON_B1 = seen(owners={"Pay": "B1"})
CRASH = {"call": "NodeCrash", "node": "B1"}
TIMEOUT = {"returned": 1460}
A_IS_ONLINE = seen(states={"Agent A": "Online"})
A_IS_OFFLINE = seen(states={"Agent A": "Offline"})
FAILED_START = ONLINE | {"resource": "Agent A", "returned": 5038}
STOP = ONLINE | {"call": "OfflineClusterResource"}
PENDING, IS_ONLINE = {"returned": 997}, seen(states={"Payroll": "Online"})
AT_HOME = [write("A1"), read("A1", "new")]
SURVIVES = [write("B1"), move("A1"), read("A1", "new")]

WITHOUT_OWNERS = {
    "polled": ([ONLINE, move("B1"), A_IS_OFFLINE, *SURVIVES], 3),
    "polled later": ([ONLINE, move("B1"), *SURVIVES, move("B1"), A_IS_OFFLINE], 3),
    "failed start": ([ONLINE, move("B1"), FAILED_START, *SURVIVES], 3),
    "polled during a start": ([ONLINE | PENDING, A_IS_OFFLINE, IS_ONLINE, *AT_HOME], 0),
    "polled during a timed move": (
        [
            ONLINE | {"at": 1, "done": 2},
            move("B1") | {"at": 10, "done": 20},
            A_IS_OFFLINE | {"at": 15, "done": 15},
            read("B1", "A1") | {"at": 30, "done": 30},
        ],
        0,
    ),
    "polled as a timed move begins": (
        [
            ONLINE | {"at": 1, "done": 2},
            A_IS_OFFLINE | {"at": 9, "done": 15},
            move("B1") | {"at": 10, "done": 20},
            write("A1") | {"at": 30, "done": 30},
        ],
        0,
    ),
    "online at the next poll": (
        [ONLINE, move("B1"), A_IS_OFFLINE, A_IS_ONLINE, *SURVIVES],
        0,
    ),
    "online after the next move": (
        [ONLINE, move("B1"), A_IS_OFFLINE, *SURVIVES, A_IS_ONLINE],
        3,
    ),
    "polled after a timed move": (
        timed(ONLINE, move("B1"), A_IS_OFFLINE, *SURVIVES),
        3,
    ),
    "online within a move that is logged at its end": (
        [
            ONLINE | {"at": 1, "done": 2},
            move("B1") | {"at": 10, "done": 20},
            A_IS_OFFLINE | {"at": 30, "done": 30},
            write("B1") | {"at": 40, "done": 40},
            A_IS_ONLINE | {"at": 49, "done": 55},
            move("A1") | {"at": 50, "done": 60},
            read("A1", "new") | {"at": 70, "done": 70},
        ],
        3,
    ),
    "the polls come first in the file": (
        [
            A_IS_OFFLINE | {"at": 30, "done": 30},
            ONLINE | {"at": 1, "done": 2},
            move("B1") | {"at": 10, "done": 20},
            write("B1") | {"at": 40, "done": 40},
        ],
        3,
    ),
    "online after a move with an error": (
        [ONLINE, move("B1"), A_IS_OFFLINE, write("B1"), move("A1") | TIMEOUT, A_IS_ONLINE],
        3,
    ),
    "polled with its dependent as the move home begins": (
        [
            *timed(ONLINE, move("B1"), ONLY_B_WORKS),
            move("A1") | {"at": 300, "done": 310},
            ONLY_B_WORKS | {"at": 301, "done": 301},
            write("A1") | {"at": 400, "done": 400},
        ],
        0,
    ),
    "the dependent was polled within its start": (
        [
            ONLINE | {"at": 1, "done": 9},
            seen(states={"Payroll": "OnlinePending"}) | {"at": 5, "done": 5},
            move("B1") | {"at": 10, "done": 20},
            A_IS_OFFLINE | {"at": 30, "done": 30},
            write("B1") | {"at": 40, "done": 40},
        ],
        3,
    ),
    "online after a crash": (
        [ONLINE, move("B1"), A_IS_OFFLINE, write("B1"), CRASH, A_IS_ONLINE],
        3,
    ),
    "polled in the second in which the move returns": (
        [
            ONLINE | {"at": 1, "done": 2},
            move("B1") | {"at": 10, "done": 20},
            A_IS_OFFLINE | {"at": 20, "done": 20},
            write("B1") | {"at": 40, "done": 40},
        ],
        3,
    ),
    "idle after a refused move home": (
        [ONLINE, write("A1"), move("B1"), move("A1") | {"returned": 5}, ONLY_B_WORKS],
        0,
    ),
    "idle after a crash of its own node": (
        [
            ONLINE,
            write("A1"),
            CRASH | {"node": "A1"},
            ONLY_B_WORKS,
            IS_ON_B1,
        ],
        0,
    ),
    "idle after a move that takes place despite an error": (
        [
            ONLINE,
            move("B1") | {"returned": 258},
            ONLY_B_WORKS,
            IS_ON_B1,
            write("B1"),
        ],
        3,
    ),
    "online on the old node while a move is pending": (
        [ONLINE, move("B1") | {"returned": 997}, A_IS_ONLINE, ONLY_B_WORKS, IS_ON_B1, write("B1")],
        3,
    ),
    "the old owner is polled while a move is pending": (
        [
            *(ONLINE, A_IS_ONLINE, write("A1"), move("B1") | {"returned": 997}),
            *(seen(owners={"Pay": "A1"}), ONLY_B_WORKS, IS_ON_B1),
        ],
        0,
    ),
    "polled in full before a pending move home has begun": (
        [
            *(ONLINE, move("B1"), write("B1"), move("A1") | {"returned": 997}),
            seen(**ONLY_B_WORKS["observed"], owners={"Pay": "B1"}),
            seen(states={"Agent A": "Online"}, owners={"Pay": "A1"}),
        ],
        3,
    ),
    "stopped for a pending move, after a poll of its dependent": (
        [
            *(ONLINE, A_IS_ONLINE, write("A1"), move("B1") | {"returned": 997}),
            seen(states={"Payroll": "Online"}, owners={"Pay": "A1"}),
            seen(states={"Agent A": "Offline"}, owners={"Pay": "A1"}),
            IS_ON_B1,
        ],
        0,
    ),
    "idle after a move to any other node": (
        [ONLINE, write("A1"), move(None), ONLY_B_WORKS, move("A1"), read("A1", "new")],
        0,
    ),
    "polled within the time that a crash is given": (
        [
            *timed(ONLINE),
            seen(states={"Payroll": "Online"}, owners={"Pay": "B1"}) | {"at": 90, "done": 90},
            seen(states={"Agent A": "Offline"}, owners={"Pay": "B1"}) | {"at": 91, "done": 91},
            CRASH | {"node": "A1", "at": 31, "done": 92},
            write("B1") | {"at": 200, "done": 200},
        ],
        3,
    ),
    "slower than its dependent": ([ONLINE, ONLY_B_WORKS, A_IS_ONLINE, *AT_HOME], 0),
    "never seen idle": ([ONLINE, move("B1"), *SURVIVES], 0),
    "offline before the start": ([A_IS_OFFLINE, ONLINE, write("A1"), read("A1", "new")], 0),
    "offline after the stop": ([ONLINE, write("A1"), STOP, A_IS_OFFLINE, read("A1", "new")], 0),
    "used only at home": (
        [ONLINE, write("A1"), move("B1"), A_IS_OFFLINE, move("A1"), read("A1", "new")],
        0,
    ),
}


@pytest.mark.parametrize(("lines", "status"), WITHOUT_OWNERS.values(), ids=WITHOUT_OWNERS)
def test_an_alternative_that_can_run_anywhere_is_idle_where_it_is_seen_so(lines, status):
    assert report(lines, sites=(None, None)).status == status
