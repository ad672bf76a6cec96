"""The plain search of the definition decides the stored logs, and some that use its rarer parts."""

import pytest

from clusckpt.files.traces.trace_file import load_trace
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.logs.moments import moments_of
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching

LOGS = matching(TEST_DATA / "traces/starts-and-deaths", "*/*.jsonl")
CHANGES_THE_CLUSTER = ("25-", "26-", "43-")


def conforms(trace, *rules, allows_failures=False):
    return find_run(Definition.of(trace, *rules, allows_failures=allows_failures)) is not None


@pytest.mark.gate(
    keep=[
        "*-start.bad",
        "*-start.ok",
        "03-*",
        "13-*",
        "25-*",
        "26-*",
        "28-*",
        "29-shared-deaf-unlogged-crash.ok",
        "34-*",
        "37-nested-deaf-death.bad",
        "*-death.ok",
        "42-*",
        "43-*",
        "49-poll-before-the-crash-is-noticed.ok",
        "62-*",
        "63-*",
        "75-rule6-start-dies-no-poll.ok",
        "80-intent-line-before-each-write.ok",
        "alarm-*",
        "error-1-advice-with-unknown-write.bad",
        "pass-1-restore-on-the-old-node.bad",
        "q01-online-without-started.ok",
        "*-stopped.ok",
        "q06-unknown-offline-edit.bad",
        "q07-restore-long-before-started.bad",
        "q08-capture-delay-in-shutdown.ok",
        "q09-move-as-a-reason.bad",
        "q11-start-write-never-captured.ok",
        "q13-old-node-after-a-mate-moved.ok",
        "q14-sharer-stopped-long-ago.bad",
        "q15-idle-group-moves.ok",
    ]
)
@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_stored_log(path):
    if path.name.startswith(CHANGES_THE_CLUSTER):
        with pytest.raises(ValueError, match="the definition does not cover"):
            conforms(load_trace(path))
    else:
        assert conforms(load_trace(path)) == path.stem.endswith(".ok")


BOX, SUBKEY = "1\\Provider\\Box", f"{KEY}\\Sub"


def call(at, name, /, **fields):
    return {"at": at, "done": at, "call": name, **fields}


def change(at, name, /, key=KEY, returned=0, **fields):
    return call(at, name, node="N1", key=key, returned=returned, **fields)


def look(at, **observed):
    return call(at, "Observe", observed=observed)


def stored(at, value):
    return look(at, stored={"A": {KEY: None if value is None else {KEY: {"X": value}}}})


def subkey(at, values):
    return look(at, registry={"N1": {SUBKEY: values}})


def keys(at, node, label):
    return look(at, containers={node: {BOX: label}})


def move(at, **observed):
    return call(at, "MoveClusterGroup", group="G", node="N2", returned=997, observed=observed)


START, ONLINE = "1 Started A N1", "1 online A 0"
CREATE, NEW_KEYS = change(2, "RegCreateKeyEx", SUBKEY), {"container": BOX, "keys": "new"}
MANY = [change(2 + n / 100, "RegSetValueEx", name=f"v{n}", value=n) for n in range(40)]

# The lines, and then a last line that is allowed and one that is not.
PAIRS = {
    "deleted value": (
        [START, *MANY],
        change(3, "RegDeleteValue", name="v7"),
        change(3, "RegDeleteValue", name="v7", returned=2),
    ),
    "value that is missing": (
        [START],
        change(3, "RegDeleteValue", name="Y", returned=2),
        change(3, "RegDeleteValue", name="Y"),
    ),
    "created key": ([START, CREATE], subkey(3, {}), subkey(3, None)),
    "deleted tree": (
        [START, CREATE, change(3, "RegDeleteTree", SUBKEY)],
        subkey(4, None),
        subkey(4, {}),
    ),
    "refused write": (
        [START, change(2, "RegSetValueEx", returned=5, name="X", value=5)],
        "3 read N1 1",
        "3 read N1 5",
    ),
    "stored copy after the delay": ([START, "2 set N1 5"], stored(99, 5), stored(99, 1)),
    "stored copy that exists": ([START], stored(2, 1), stored(2, None)),
    "logged delay": (
        [START, "2 set N1 5", call(3, "CaptureDelayPasses")],
        stored(4, 5),
        stored(4, 1),
    ),
    "refused move": (["1 online A", "2 poll A OnlinePending"], "3 move G N2 5023", "3 poll G N2"),
    "move that cannot be refused": ([ONLINE], "2 move G N2 0", "2 move G N2 5023"),
    "start that cannot be refused": ([], "2 online A 0", "2 online A 5023"),
    "stop that is refused": (["1 online A"], "2 offline A 5023", "2 poll A Failed"),
    "move in progress": ([ONLINE, "2 move G N2"], "3 poll G N1", "3 poll A Failed"),
    "poll with the request": (
        [ONLINE],
        move(2, states={"A": "OfflinePending"}),
        move(2, states={"A": "Failed"}),
    ),
    "poll during the next request": (
        [
            "1 online A",
            "2 poll A Online",
            call(3, "OfflineClusterResource", resource="A") | {"done": 5},
        ],
        "4 poll A OfflinePending",
        "4 poll A OnlinePending",
    ),
    "crash during a slow start": (
        ["1 online A", "2 poll A OnlinePending", "3 NodeCrash N1"],
        "9 poll G N2",
        "99 poll G N1",
    ),
    "crash long after a start": ([ONLINE, "300 NodeCrash N1"], "301 read N2 1", "301 read N2 2"),
    "poll just before Stopped": (
        [START, "2 poll A OfflinePending"],
        "3 Stopped A N1",
        "3 poll A Online",
    ),
    "state on the line of a start": (
        [],
        call(1, "Started", resource="A", node="N1", observed={"states": {"A": "OnlinePending"}}),
        call(1, "Started", resource="A", node="N1", observed={"owners": {"G": "N2"}}),
    ),
    "group that is online": ([START], "2 poll G Online", "2 poll G Offline"),
    "group that is partly online": (
        ["1 poll D Offline", "2 online A 0"],
        "3 poll G PartialOnline",
        "3 poll G Failed",
    ),
    "group that is pending": (["1 online D"], "2 poll G Pending", "2 poll G Failed"),
    "provider without a log": (["1 Started D N1"], "2 poll A Online", "2 poll A Offline"),
    "dependent without a log": (
        ["1 online D", "2 Started A N1", "3 poll D Online", "4 Stopped A N1"],
        "5 poll D Offline",
        "300 poll D Online",
    ),
    "failure of a provider": (
        ["1 online D 0", "2 FailClusterResource A"],
        "3 poll A Failed",
        "3 poll A OfflinePending",
    ),
    "failure with a status": (
        [ONLINE, call(2, "FailClusterResource", resource="A", returned=0)],
        "3 poll A Online",
        "3 poll A OfflinePending",
    ),
    "request that never returned": (
        [call(1, "Observe"), "2 online A unknown"],
        "500 poll A Online",
        "500 poll A Failed",
    ),
    "offline change long after a poll": (
        [START, "2 poll A Online", "900 set N2 5"],
        "901 Started A N2 1",
        "901 Started A N2 5",
    ),
    "offline change long after a request": (
        [
            call(0, "OnlineClusterResource", resource="A", returned=0) | {"done": 2},
            START,
            "900 set N2 5",
        ],
        "901 Started A N2 1",
        "901 Started A N2 5",
    ),
    "offline change soon after a poll": (
        [START, "2 poll A Online", "9 set N2 5"],
        "10 Started A N2 1",
        "10 Started A N2 5",
    ),
    "offline change soon after a request": (
        [
            call(0, "OnlineClusterResource", resource="A", returned=0) | {"done": 2},
            START,
            "9 set N2 5",
        ],
        "10 Started A N2 1",
        "10 Started A N2 5",
    ),
    "offline change long after a poll that lags": (
        [START, "2 poll A OnlinePending", "900 set N2 5"],
        "901 Started A N2 1",
        "901 Started A N2 5",
    ),
    "write in a polled start soon after a death": (
        [START, "9 poll A OnlinePending", "10 set N2 5"],
        "11 Started A N2 5",
        "11 Started A N2 2",
    ),
    "poll of the next lifetime": (
        [START, "2 set N1 5", "200 poll A Online"],
        "201 Started A N2 1",
        "900 Started A N2 1",
    ),
    "first lifetime without Started": (
        ["1 online A 0", "2 set N1 5"],
        "901 Started A N2 5",
        "901 Started A N2 2",
    ),
    "logged death": ([START, "2 set N1 5", "3 Died A"], "4 Started A N2 1", "4 Stopped A N1"),
}


@pytest.mark.parametrize(("lines", "allowed", "forbidden"), PAIRS.values(), ids=PAIRS)
def test_last_line(lines, allowed, forbidden):
    assert conforms(tiny_log(*lines, allowed))
    assert not conforms(tiny_log(*lines, forbidden))


@pytest.mark.parametrize(("label", "expected"), [("new", True), ("old", False)])
def test_key_container_is_saved_at_a_stop(label, expected):
    cluster = {"resources": [{"name": "A", "group": "G", "crypto_checkpoints": [BOX]}]}
    change_keys = call(2, "CryptGenKey", node="N1", **NEW_KEYS)
    lines = START, change_keys, "3 Stopped A N1", "4 Started A N2", keys(5, "N2", label)

    assert conforms(tiny_log(*lines, cluster=cluster, containers={"N1": {BOX: "old"}})) == expected


@pytest.mark.parametrize(
    ("rules", "expected"), [(WINDOWS_OBSERVED_RULES, True), (MSCS_PAGE_RULES, False)]
)
def test_crash_loses_a_write_only_if_captures_are_delayed(rules, expected):
    log = tiny_log(START, "2 set N1 5", "3 NodeCrash N1", "4 Started A N2 1")

    assert conforms(log, rules) == expected


def test_log_finds_every_root_and_provider_once():
    dependencies = {"A": [], "B": ["A"], "D": ["A", "B"]}
    resources = [
        {"name": name, "group": "G", "dependencies": own} for name, own in dependencies.items()
    ]
    additions = [
        call(
            1,
            "ClusterResourceControl",
            resource="A",
            code=f"CLUSCTL_RESOURCE_ADD_{kind}_CHECKPOINT",
            input=name,
        )
        for kind, name in [("REGISTRY", KEY), ("REGISTRY", KEY.upper()), ("CRYPTO", BOX)]
    ]
    trace = tiny_log(*additions, cluster={"resources": resources})
    log = Log(trace.header, moments_of(trace.header, trace.lines), MSCS_PAGE_RULES, None)

    assert [own.given for own in log.checkpoints] == [KEY, BOX]
    assert [own.name for own in log.resources["D"].providers] == ["A", "B"]
    assert log.resources["D"].state.value(log.initial_state()) == "Offline"


def test_written_data_has_the_first_and_the_written_values():
    definition = Definition.of(tiny_log("1 Started A N1", "2 set N1 5", "3 set N1 5"))
    values = [data for (_, name), data in definition.accesses.written_data if name == "X"]

    assert sorted(content[0] for _, content in values) == [1, 2, 5]
