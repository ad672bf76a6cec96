"""Every status and outcome that docs/reference/events.md lists is accepted, and others are not.

The statuses are read from the page. Each clause of a `returned` cell needs a situation below.
"""

import json
import re

import pytest
from msgspec.structs import replace

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.decision.judgement import replay
from clusckpt.oracle.following.follower import Follower
from clusckpt.oracle.verdict import VerdictKind
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.project import documents
from tests.support.samples import TEST_DATA

PAGE = documents.page("reference/events.md")
VERDICTS = TEST_DATA / "traces/documented-outcomes"

KEY, OTHER, FREE, MISSING = (f"Software\\{name}" for name in ("App", "Other", "Free", "Missing"))
BOX = "1\\\\Box"
DEEP = "\\".join(["Level"] * 33)
LONG = "Long"
"""A placeholder for a name that is too long, which a trace file cannot contain."""
SOME_FAILURE = 31
"""A failing status that no source mentions."""

HEADER = {
    "format": "clusckpt-trace/1",
    "cluster": {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2", "N3"],
        "groups": [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N3"}],
        "resources": [
            {
                "name": "R",
                "group": "G",
                "possible_owners": ["N1", "N2"],
                "registry_checkpoints": [{"key": KEY}, {"key": OTHER}],
            },
            {"name": "D", "group": "G", "dependencies": ["R"]},
            {"name": "L", "group": "H", "possible_owners": ["N3"]},
        ],
    },
    "registry": {
        "N1": {KEY: {"v": 1}, OTHER: {"v": 1}, FREE: {}, "Software\\Wow6432Node\\Free": {}},
        "N2": {KEY: {"v": 5}, OTHER: {"v": 5}},
    },
}


def call(name, returned=None, observed=None, /, **parameters):
    """Return a trace line."""
    line = {"call": name, "returned": returned, "observed": observed, **parameters}
    return {field: value for field, value in line.items() if value is not None}


def states(**labels):
    return {"states": labels}


def on_n2(**values):
    """Return an observation of the value `v` of the roots on N2."""
    return {"registry": {"N2": {f"Software\\{key}": {"v": v} for key, v in values.items()}}}


def online(resource="R", returned=0, observed=None):
    return call("OnlineClusterResource", returned, observed, resource=resource)


def offline(resource="R", returned=0, observed=None):
    return call("OfflineClusterResource", returned, observed, resource=resource)


def fail(resource="R", observed=None):
    return call("FailClusterResource", 0, observed, resource=resource)


def delete(resource):
    return call("DeleteClusterResource", 0, resource=resource)


def move(node="N2", returned=0, observed=None):
    return call("MoveClusterGroup", returned, observed, group="G", node=node)


def write(value, key=KEY, name="v"):
    return call("RegSetValueEx", 0, node="N1", key=key, name=name, value=value)


def on_key(name, key, node="N1", **parameters):
    return call(name, 0, node=node, key=key, **parameters)


def code(name, text=None, **parameters):
    name = f"CLUSCTL_RESOURCE_{name}"
    return call("ClusterResourceControl", 0, resource="R", code=name, input=text, **parameters)


def generate(container, node="N1", keys="first", **parameters):
    return call("CryptGenKey", 0, node=node, container=container, keys=keys, **parameters)


def protect(container, node="N1"):
    return call("CryptSetProvParam", 0, node=node, container=container, writable=False)


def crash(node, observed=None):
    return call("NodeCrash", 0, observed, node=node)


def quorum(state):
    return call("QuorumChange", 0, quorum=state)


def back_up(path="D:\\Backup"):
    return call("BackupClusterDatabase", 0, path=path)


def restore(node="N1", **parameters):
    return call("RestoreClusterDatabase", 0, path="D:\\Backup", node=node, **parameters)


def create(resource="New", group="G"):
    return call("CreateClusterResource", 0, resource=resource, group=group)


def while_pending(line, resource="R"):
    """Make a call, before and after which a resource is seen coming online."""
    pending = states(**{resource: "OnlinePending"})
    return [online(resource, 997, pending), line | {"observed": line.get("observed", {}) | pending}]


OPEN = on_key("RegOpenKeyEx", KEY)
OPEN_ON_N2 = on_key("RegOpenKeyEx", KEY, "N2")
ADD_BOX = [generate(BOX), code("ADD_CRYPTO_CHECKPOINT", BOX)]
LOSE = call("LoseStoredCopy", 0, resource="R", checkpoint=KEY)
RECREATE = call("RecreateCheckpoints", 0, resource="R")
CLEAR = call("RegDeleteTree", 0, node="N1", key=KEY)
STOPPING = states(R="OfflinePending")


def _adds(name):
    add = code(name, FREE)
    return {
        "": [[add]],
        "it is already listed": [[add, add]],
        "the key does not exist": [[code(name, MISSING)]],
    }


def _lists(name):
    return {
        "": [[*ADD_BOX, code(name, output_size=1000)]],
        "the buffer is too small": [[*ADD_BOX, code(name, output_size=4)]],
        "a NULL buffer with a nonzero size": [[code(name, output_size=1000, output_null=True)]],
    }


SITUATIONS = {
    "RegCreateKeyEx": {
        "": [[on_key("RegCreateKeyEx", MISSING)], [on_key("RegCreateKeyEx", KEY)]],
        "a name is too long": [[on_key("RegCreateKeyEx", LONG)]],
        "more than 32 levels are missing": [[on_key("RegCreateKeyEx", DEEP)]],
    },
    "RegSetValueEx": {
        "": [[write(2)], [write(1)], [write(1, MISSING)]],
        "a name is too long": [[write(1, LONG)], [write(1, name=LONG)]],
        "more than 32 levels are missing, or the data exceeds 1 MB": [
            [write(1, DEEP)],
            [write("x" * 2**19)],
        ],
    },
    "RegDeleteValue": {
        "": [[on_key("RegDeleteValue", KEY) | {"name": "v"}]],
        "the key or value does not exist": [
            [on_key("RegDeleteValue", KEY) | {"name": "w"}],
            [on_key("RegDeleteValue", MISSING) | {"name": "v"}],
        ],
    },
    "RegDeleteTree": {"": [[CLEAR], [OPEN, CLEAR]], "the key does not exist": [[CLEAR, CLEAR]]},
    "CryptGenKey": {"": [[generate(BOX)], [generate(BOX), generate(BOX, keys="second")]]},
    "RegOpenKeyEx": {"": [[OPEN], [OPEN, OPEN]], "the key does not exist": [[CLEAR, OPEN]]},
    "RegCloseKey": {
        "no handle is open": [[on_key("RegCloseKey", KEY)], [OPEN, on_key("RegCloseKey", KEY)]]
    },
    "RegSetKeySecurity": {
        "": [[on_key("RegSetKeySecurity", KEY, writable=False)]],
        "the key does not exist": [[on_key("RegSetKeySecurity", MISSING, writable=True)]],
    },
    "CryptSetProvParam": {
        "": [[generate(BOX), protect(BOX)]],
        "the container does not exist": [[protect(BOX)]],
    },
    "CreateClusterResource": {
        "": [[create()], [delete("D"), create("D")]],
        "the name is in use, or the group's owner is down": [
            [create("r")],
            [crash("N3"), create(group="H")],
        ],
    },
    "OnlineClusterResource": {
        "the resource comes online or already was": [
            [online(observed=states(R="Online"))],
            [online(), online(observed=states(R="Online"))],
            [online(), fail(), online(observed=states(R="Online"))],
        ],
        "it or a dependency ends up failed": [
            [OPEN, online(observed=states(R="Failed"))],
            [OPEN, online("D", observed=states(R="Failed", D="Failed"))],
            [OPEN, online("D", observed=states(R="Failed", D="Offline"))],
        ],
        "its owner is down or cannot host it": [[crash("N3"), online("L")]],
        "it is pending": [while_pending(online())],
    },
    "OfflineClusterResource": {
        "": [[online(), offline(observed=states(R="Offline"))]],
        "it was already offline": [[offline()]],
        "it had failed and stays so": [[online(), fail(), offline(observed=states(R="Failed"))]],
        "it had failed and is offline now": [
            # The first request rules out a restart.
            [
                online(),
                fail(),
                offline(returned=5038, observed=states(R="Failed")),
                offline(observed=states(R="Offline")),
            ],
        ],
        "it is pending": [while_pending(offline())],
        "a dependent is coming online": [[online(), *while_pending(offline(), "D")]],
    },
    "FailClusterResource": {
        "": [[online(), fail()]],
        "it is not running": [[fail()]],
        "it is pending": [while_pending(fail())],
    },
    "DeleteClusterResource": {
        "": [[delete("D")]],
        "it is online": [[online("D"), delete("D")]],
        "another resource depends on it": [[delete("R")]],
        "it is pending": [while_pending(delete("L"), "L")],
        "it has failed": [
            [online("L"), fail("L"), offline("L", 5038, states(L="Failed")), delete("L")]
        ],
    },
    "MoveClusterGroup": {
        "": [
            [move(observed={"owners": {"G": "N2"}})],
            [online(), move(None, observed=states(R="Online") | {"owners": {"G": "N2"}})],
            [online(), move(observed=states(R="OnlinePending") | {"owners": {"G": "N2"}})],
        ],
        "the group is already there": [[move("N1")]],
        "the node is down or cannot host the group, or if the group is pending or already moving": [
            [crash("N2"), move()],
            [move("N3")],
            while_pending(move(observed={"owners": {"G": "N1"}})),
            [online(), move(returned=997, observed=STOPPING), move(observed=STOPPING)],
        ],
        "a resource fails to come online on the new node": [
            [online(), OPEN_ON_N2, move(observed=states(R="Failed") | {"owners": {"G": "N2"}})]
        ],
    },
    "BackupClusterDatabase": {
        "": [[back_up()], [back_up(), back_up()]],
        "the path names a backup file": [[back_up("D:\\Backup\\quolog.log")]],
    },
    "RestoreClusterDatabase": {
        "": [[back_up(), restore(force=True)], [back_up(), crash("N2"), crash("N3"), restore()]],
        "other nodes are up and `force` is not set": [[back_up(), restore()]],
        "the quorum is lost": [[back_up(), quorum("lost"), restore()]],
        "there is no backup, or the node is down": [
            [restore(force=True)],
            [back_up(), crash("N2"), restore("N2", force=True)],
        ],
    },
    "NodeCrash": {"": [[crash("N1")]]},
    "NodeJoin": {"": [[crash("N1"), call("NodeJoin", 0, node="N1")]]},
    "QuorumChange": {"": [[quorum("full")], [quorum("lost")], [quorum("online")]]},
    "LoseStoredCopy": {"": [[LOSE], [LOSE, LOSE]]},
    "RecreateCheckpoints": {"": [[RECREATE]], "the quorum is full": [[quorum("full"), RECREATE]]},
    "CaptureDelayPasses": {"": [[call("CaptureDelayPasses", 0)]]},
    "ADD_REGISTRY_CHECKPOINT": _adds("ADD_REGISTRY_CHECKPOINT"),
    "ADD_REGISTRY_CHECKPOINT_64BIT": _adds("ADD_REGISTRY_CHECKPOINT_64BIT"),
    "ADD_REGISTRY_CHECKPOINT_32BIT": _adds("ADD_REGISTRY_CHECKPOINT_32BIT"),
    "DELETE_REGISTRY_CHECKPOINT": {
        "": [[code("DELETE_REGISTRY_CHECKPOINT", KEY)]],
        "it is not listed": [[code("DELETE_REGISTRY_CHECKPOINT", FREE)]],
        "the input is not a root": [[code("DELETE_REGISTRY_CHECKPOINT", "\\" + KEY)]],
    },
    "GET_REGISTRY_CHECKPOINTS": _lists("GET_REGISTRY_CHECKPOINTS"),
    "ADD_CRYPTO_CHECKPOINT": {
        "": [ADD_BOX],
        "it does not exist": [ADD_BOX[1:]],
        "its keys are not exportable": [[generate(BOX, exportable=False), ADD_BOX[1]]],
        "it is already listed": [[*ADD_BOX, ADD_BOX[1]]],
    },
    "DELETE_CRYPTO_CHECKPOINT": {
        "": [[*ADD_BOX, code("DELETE_CRYPTO_CHECKPOINT", BOX)]],
        "it is not listed": [[code("DELETE_CRYPTO_CHECKPOINT", BOX)]],
    },
    "GET_CRYPTO_CHECKPOINTS": _lists("GET_CRYPTO_CHECKPOINTS"),
    "ADD_CRYPTO_CHECKPOINT_EX": {"": [[generate(BOX), code("ADD_CRYPTO_CHECKPOINT_EX", BOX)]]},
    "TYPE_GET_REGISTRY_CHECKPOINTS": {
        "": [[code("TYPE_GET_REGISTRY_CHECKPOINTS", output_size=1000)]]
    },
    "TYPE_GET_CRYPTO_CHECKPOINTS": {"": [[code("TYPE_GET_CRYPTO_CHECKPOINTS", output_size=1000)]]},
}
"""For each call and condition on the page, traces whose last line makes the call under it."""

FATAL = {"it or a dependency ends up failed", "a resource fails to come online on the new node"}
"""The conditions that need a reading in which a failed restore is fatal."""

ANY_FAILURE = {5001, 5007, 5019}

ALSO_ALLOWED = {
    # Without a quorum, no node is up either.
    ("RestoreClusterDatabase", "the quorum is lost"): {SOME_FAILURE},
    # The dependent may have finished before the call, and be starting again after it.
    ("OfflineClusterResource", "a dependent is coming online"): {0, 997},
}
"""Statuses for another condition that no trace can rule out."""


def documented_statuses():
    """Return the statuses that the tables of the page list for each call and condition."""
    found = {}
    for name, cell in re.findall(r"^\| `([A-Z]\w+)` \|.*\|.*\| (.*) \|$", PAGE, re.MULTILINE):
        for clause in () if name == "ClusterResourceControl" else cell.split("; "):
            listed, condition = re.fullmatch(
                r"(.*?)(?:(?:, even)? (?:if|for) (.*))?", clause
            ).groups("")
            words = re.split(r", | or ", listed)
            statuses = {SOME_FAILURE if word == "fails" else int(word) for word in words}
            if statuses & ANY_FAILURE:
                statuses.add(SOME_FAILURE)
            found[name.removeprefix("CLUSCTL_RESOURCE_"), condition] = statuses
    return found


DOCUMENTED = documented_statuses()


def trace_of(lines):
    return parse_trace("\n".join(map(json.dumps, (HEADER, *lines))), "trace.jsonl")


def is_accepted(lines, rules=WINDOWS_OBSERVED_RULES):
    """Return whether the model explains a trace. The oracle must say the same."""
    trace = trace_of(lines)
    *before, last = trace.lines
    overlong = {field: LONG * 5000 for field, value in lines[-1].items() if value == LONG}
    steps = [*before, replace(last, event=replace(last.event, **overlong))]
    verdict = Follower(trace.header, rules).follow_all(steps).kind

    assert verdict is not VerdictKind.UNDECIDED
    assert replay(trace.header, steps, rules).kind is verdict
    return verdict is VerdictKind.CONFORMS


def accepted_statuses(lines, candidates, rules=WINDOWS_OBSERVED_RULES):
    """Return those of some statuses that the last line may return."""
    *before, last = lines
    return {
        status
        for status in candidates
        if is_accepted([*before, last | {"returned": status}], rules)
    }


def test_every_documented_status_has_a_situation():
    covered = {(name, condition) for name in SITUATIONS for condition in SITUATIONS[name]}

    assert covered == set(DOCUMENTED)


@pytest.mark.parametrize(("name", "condition"), DOCUMENTED)
def test_exactly_the_documented_statuses_are_accepted(name, condition):
    expected = DOCUMENTED[name, condition] | ALSO_ALLOWED.get((name, condition), set())
    rules = MSCS_PAGE_RULES if condition in FATAL else WINDOWS_OBSERVED_RULES
    for lines in SITUATIONS[name][condition]:
        assert accepted_statuses(lines, {0, 997, SOME_FAILURE, *expected}, rules) == expected, lines


ADD_FREE = code("ADD_REGISTRY_CHECKPOINT", FREE)
REQUESTS = [
    create(),
    online(),
    offline(),
    delete("D"),
    move(),
    back_up(),
    restore(force=True),
    code("DELETE_REGISTRY_CHECKPOINT", KEY),
]
LIST = code("GET_REGISTRY_CHECKPOINTS", output_size=1000)


@pytest.mark.parametrize("line", [*REQUESTS, ADD_FREE, LIST, fail(), RECREATE], ids=str)
def test_requests_fail_while_no_node_is_up(line):
    lines = [back_up(), quorum("lost"), line]

    assert accepted_statuses(lines, {0, 997, SOME_FAILURE}) == {SOME_FAILURE}


@pytest.mark.parametrize(
    ("line", "expected"),
    [*((line, {0, SOME_FAILURE}) for line in REQUESTS), (ADD_FREE, {SOME_FAILURE}), (LIST, {0})],
    ids=str,
)
def test_requests_may_fail_while_the_quorum_is_full(line, expected):
    assert accepted_statuses([back_up(), quorum("full"), line], {0, SOME_FAILURE}) == expected


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([delete("D"), online("D")], {5007, SOME_FAILURE}),
        ([code("ADD_REGISTRY_CHECKPOINT", "\\" + FREE)], {SOME_FAILURE}),
        ([code("DELETE_REGISTRY_CHECKPOINT")], {SOME_FAILURE}),
        ([ADD_FREE | {"access": "Read"}], {SOME_FAILURE}),
        ([code("GET_REGISTRY_CHECKPOINTS", output_size=0, output_null=True)], {0, 234}),
        # Several errors apply.
        ([CLEAR, code("ADD_REGISTRY_CHECKPOINT", KEY)], {183, SOME_FAILURE}),
        ([quorum("full"), code("ADD_REGISTRY_CHECKPOINT", KEY)], {183, SOME_FAILURE}),
        ([quorum("full"), ADD_BOX[1]], {2148073494, SOME_FAILURE}),
        ([quorum("lost"), back_up("D:\\Backup\\quolog.log")], {267, SOME_FAILURE}),
        ([restore()], {5056, SOME_FAILURE}),
        (while_pending(move("N1")), {0, SOME_FAILURE}),
    ],
    ids=str,
)
def test_statuses_that_the_text_gives(lines, expected):
    assert accepted_statuses(lines, {0, 997, SOME_FAILURE, *expected}) == expected


def failed_restore(number, about):
    return {"logged": [{"id": number, "resource": "R", "about": about}]}


def keys_on_n2(label):
    return {"containers": {"N2": {BOX: label}}}


FAILED_AND_OFFLINE = [online(), fail(), offline(returned=5038, observed=states(R="Failed"))]
BOTH_OPEN = [online(), OPEN_ON_N2, on_key("RegOpenKeyEx", OTHER, "N2")]
READ_ONLY = [online(), on_key("RegSetKeySecurity", KEY, "N2", writable=False)]
PROTECTED = [*ADD_BOX, online(), generate(BOX, "N2", "local"), protect(BOX, "N2")]
TWO_WRITES = [online(), write(2), write(2, OTHER)]
ON_N2 = states(R="Online") | {"owners": {"G": "N2"}}

ALLOWED = {
    "an open key does not block": [*BOTH_OPEN, move(observed=on_n2(App=1, Other=1))],
    "one of two open keys blocks": [
        *BOTH_OPEN,
        move(observed=on_n2(App=1, Other=5) | failed_restore(1024, OTHER)),
    ],
    "a read-only key does not block": [*READ_ONLY, move(observed=on_n2(App=1))],
    "a read-only key blocks": [
        *READ_ONLY,
        move(observed=on_n2(App=5) | failed_restore(1024, KEY)),
    ],
    "a read-only container does not block": [*PROTECTED, move(observed=keys_on_n2("first"))],
    "a read-only container blocks": [
        *PROTECTED,
        move(observed=keys_on_n2("local") | failed_restore(1121, BOX)),
    ],
    "a failure outlasts a move": [*FAILED_AND_OFFLINE, move(observed=states(R="Failed"))],
    "a move clears a failure": [*FAILED_AND_OFFLINE, move(observed=states(R="Offline"))],
    "a failover clears a failure": [
        *FAILED_AND_OFFLINE,
        crash("N1", states(R="Offline") | {"owners": {"G": "N2"}}),
    ],
    "an offline request clears a failure": [
        online(),
        fail(),
        offline(returned=5038, observed=states(R="Offline")),
    ],
    "a failed resource restarts in place": [online(), fail(observed=states(R="Online"))],
    "a failed resource restarts elsewhere": [online(), fail(observed=ON_N2)],
    "dependents outlive a failure": [online("D"), fail(observed=states(R="Failed", D="Online"))],
    "dependents stop at a failure": [online("D"), fail(observed=states(R="Failed", D="Offline"))],
    "a started dependency stays persistently offline": [
        online("D"),
        offline("D"),
        move(observed=states(R="Offline", D="Offline")),
    ],
    "a started dependency becomes persistently online": [
        online("D"),
        offline("D"),
        move(observed=states(R="Online", D="Offline")),
    ],
    "a stopped dependent stays persistently online": [
        online("D"),
        offline(),
        move(observed=states(R="Online", D="Online")),
    ],
    "a stopped dependent becomes persistently offline": [
        online("D"),
        offline(),
        move(observed=states(R="Offline", D="Offline")),
    ],
    "a pending move is still on the old node": [
        online(),
        move(returned=997, observed=states(R="Online") | {"owners": {"G": "N1"}}),
    ],
    "only the root that was written later is captured": [
        *TWO_WRITES,
        crash("N1", ON_N2 | on_n2(App=1, Other=2)),
    ],
    "a capture runs between two writes": [
        online(),
        write(2),
        write(2, name="w"),
        crash("N1", ON_N2 | {"registry": {"N2": {KEY: {"v": 2, "w": None}}}}),
    ],
}

FORBIDDEN = {
    "an open key blocks another root": [
        online(),
        OPEN_ON_N2,
        move(observed=ON_N2 | on_n2(Other=5)),
    ],
    "a closed key blocks": [
        online(),
        OPEN_ON_N2,
        on_key("RegCloseKey", KEY, "N2"),
        move(observed=ON_N2 | on_n2(App=5)),
    ],
    "a restore is logged as failed and has an effect": [
        *BOTH_OPEN,
        move(observed=ON_N2 | on_n2(App=1) | failed_restore(1024, KEY)),
    ],
    "a move starts a failed resource that was taken offline": [
        *FAILED_AND_OFFLINE,
        move(observed=states(R="Online")),
    ],
    "a move leaves a persistently online resource offline": [
        online(),
        move(observed=states(R="Offline")),
    ],
    "a successful move has not changed the owner": [
        write(2),
        move(observed={"owners": {"G": "N1"}}),
    ],
    "a dependent stops without a failure": [
        online("D"),
        call("Observe", None, states(D="Offline")),
    ],
    "a stopped node crashes": [crash("N2"), crash("N2")],
}


@pytest.mark.parametrize("name", ALLOWED)
def test_an_outcome_that_the_text_allows_passes_without_an_assumption(name):
    assert is_accepted(ALLOWED[name])
    assert (
        check_by_the_rules(trace_of(ALLOWED[name]), strict=True, other_readings=False).status == 0
    )


@pytest.mark.parametrize("name", FORBIDDEN)
def test_an_outcome_that_the_text_forbids_is_rejected_at_its_line(name):
    assert is_accepted(FORBIDDEN[name][:-1])
    assert not is_accepted(FORBIDDEN[name])


@pytest.mark.parametrize(
    ("name", "verdict"),
    [
        ("open-key-restored", "conforms"),
        ("privileged-restore", "conforms"),
        ("pending-when-online", "conforms"),
        ("move-clears-failure", "conforms"),
        # A40: one root's copy has a later write without an earlier one.
        ("mixed-capture", "violates"),
    ],
)
def test_recorded_traces(name, verdict):
    report = check_by_the_rules(VERDICTS / f"{name}.jsonl", strict=True, other_readings=False)

    assert report.traces[0].verdict == verdict
