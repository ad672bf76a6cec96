"""A line that logs an internal step is decided, although other lines overlap it."""

import pytest

from tests.support.checking.ordinary_traces import only
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

# A write that never returned gives the log more than one run.
START = ["1 online A 0", "2 set N1 5", "3 set N2 9 unknown"]
PREFERS_N2 = {"groups": [{"name": "G", "owner": "N1", "preferred_owners": ["N2", "N1"]}]}


def step(at, call, **fields):
    subject = {"group": "G"} if call.endswith("Group") else {"resource": "A"}
    checkpoint = {"checkpoint": KEY.upper()} if call.endswith(("Checkpoint", "Snapshot")) else {}
    return {"at": at, "done": at, "call": call, **subject, **checkpoint, **fields}


CRASH, CAPTURE = "9 NodeCrash N1", step(4, "CaptureCheckpoint")
STORIES = {
    "a logged capture has happened": ([CAPTURE, CRASH], "20 read N2 5", "20 read N2 1"),
    "a capture in two steps": (
        [step(4, "TakeSnapshot"), "5 set N1 6", step(6, "StoreSnapshot"), CRASH],
        "20 read N2 5",
        "20 read N2 1",
    ),
    "a terminated stop has no save": (
        ["4 offline A", step(5, "DllTerminate"), "6 online A 0"],
        "7 read N1 1",
        "7 read N1 7",
    ),
    "a finished stop has": (
        ["4 offline A", step(5, "DllOffline"), "6 online A 0"],
        "7 read N1 5",
        "7 read N1 1",
    ),
    "a failback saves": ([step(4, "FailbackClusterGroup")], "7 read N2 5", "7 read N2 1"),
    "a restore needs a start": ([], CAPTURE, step(4, "RestoreCheckpoint")),
    "a restart after a failure": (
        ["4 FailClusterResource A", step(5, "BringOnline"), step(6, "DllOnline")],
        "7 read N1 1",
        "7 read N1 7",
    ),
}


@pytest.mark.long(
    keep=[
        "a restore needs a start",
        "a terminated stop has no save",
        "a finished stop has",
        "a failback saves",
    ]
)
@pytest.mark.parametrize(("lines", "allowed", "forbidden"), STORIES.values(), ids=STORIES)
def test_step_is_taken_as_the_hidden_step_that_it_names(lines, allowed, forbidden):
    logs = (tiny_log(*START, *lines, last, cluster=PREFERS_N2) for last in (allowed, forbidden))

    assert [only(log, strict=True, check=check_by_the_rules).verdict for log in logs] == [
        "conforms",
        "violates",
    ]


@pytest.mark.parametrize(("value", "verdict"), [(5, "conforms"), (1, "violates")])
def test_steps_beside_the_lines_of_an_application(value, verdict):
    start = [step(0, "BringOnline"), step(0.5, "RestoreCheckpoint"), "1 Started A N1"]
    stop = [step(4, "TakeOffline"), "5 Stopped A N1", step(6, "DllOffline")]
    move = [step(7, "FailoverClusterGroup", node="N2"), f"9 Started A N2 {value}"]
    log = tiny_log(*start, step(2, "DllOnline"), "3 set N1 5", *stop, *move, skew=0.1)

    assert only(log, strict=True).verdict == verdict


@pytest.mark.parametrize(("value", "verdict"), [(5, "conforms"), (2, "violates")])
def test_a_failover_within_the_skew_of_a_death(value, verdict):
    failover = [step(11, "FailoverClusterGroup", node="N2"), step(11.2, "BringOnline")]
    failover.append(step(11.4, "DllOnline"))
    failover = [line | {"clock": "N2"} for line in failover]
    lines = [*START[:2], CAPTURE, "10 Died A", *failover, f"20 read N2 {value}"]

    assert only(tiny_log(*lines, skew=2), strict=True).verdict == verdict
