"""Failures that lines show, and starts and stops that take long: what they allow, and no more."""

import pytest

from clusckpt_model.logs.definition import Definition, find_run
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

START, WRITE, STOP = "1 Started A N1", "2 set N1 5", "10 Stopped A N1"


def conforms(lines, *, allows_failures=True, **header):
    log = Definition.of(tiny_log(*lines, **header), allows_failures=allows_failures)
    return find_run(log) is not None


def poll(at, owner=None, **states):
    seen = {"states": states, "owners": {"G": owner} if owner else {}}
    return {"at": at, "done": at, "call": "Observe", "observed": seen}


def request(at, done, call, returned=0, **fields):
    return {"at": at, "done": done, "call": call, "returned": returned, **fields}


def stop_request(at, done, returned=0):
    return request(at, done, "OfflineClusterResource", returned, resource="A")


def move_request(at, done, returned=0):
    return request(at, done, "MoveClusterGroup", returned, group="G", node="N2")


# The first lines, then last lines that are allowed, and last lines that are not.
FAILURES = {
    "killed, and the log ends": ([START], ["9 poll A Failed"], ["9 poll A Offline", STOP]),
    "killed, and seen on another node": ([START], ["9 poll G N2"], ["9 poll G N2", STOP]),
    "killed after a move that returned late": (
        [move_request(0, 5), "1 Started A N2", "6 poll A Online"],
        ["9 poll G N1"],
        ["9 poll G N1", "10 Stopped A N2"],
    ),
    "killed, and seen restarting": (
        [START, "2 poll A Online"],
        ["9 poll A OnlinePending"],
        ["9 poll A OnlinePending", STOP],
    ),
    "a write is lost at a failure": (
        [START, WRITE],
        ["500 poll A Failed", "501 Started A N1 1"],
        ["499 set N1 6", "500 poll A Failed", "501 Started A N1 1"],
    ),
    "the save at Stopped stays due": (
        [START, WRITE, STOP, "11 poll A Failed"],
        ["20 Started A N2 5"],
        ["20 Started A N2 1"],
    ),
    "a poll of Online ends the failure": (
        [START, WRITE, "5 poll A Failed"],
        [STOP, "20 Started A N2 1"],
        ["6 poll A Online", STOP, "20 Started A N2 1"],
    ),
    "Stopped after the failure has no save": (
        [START, WRITE, "9 poll A Failed"],
        [STOP, "20 Started A N2 1"],
        ["300 Stopped A N1", "310 Started A N2 1"],
    ),
    "a failed request that overlaps Stopped": (
        [
            START,
            WRITE,
            STOP,
            stop_request(9, 200, 5038) | {"observed": {"states": {"A": "Failed"}}},
        ],
        ["210 Started A N1 5"],
        ["210 Started A N1 1"],
    ),
    "a change after a terminated service is overwritten": (
        [START, "9 poll A Failed", STOP, "20 poll A Failed", "21 set N1 6"],
        ["30 Started A N1 1"],
        ["30 Started A N1 6"],
    ),
    "a dependent's start does not show a death": (
        [START, WRITE, "90 Started D N1", "100 set N1 6", "101 poll A Failed", "102 Stopped D N1"],
        ["110 Started A N2 5"],
        ["110 Started A N2 1"],
    ),
    "a capture that was due before the failure": (
        [START, WRITE, "100 poll A Failed", "101 Stopped A N1"],
        ["110 Started A N2 5"],
        ["110 Started A N2 1"],
    ),
    "a start fails after its restore": (
        ["1 set N1 5", "2 read N1 1"],
        ["3 poll A Failed", "9 Started A N1 1"],
        ["3 poll A Offline", "9 Started A N1 1"],
    ),
    "a change while Failed is overwritten": (
        ["1 poll A Failed", WRITE],
        ["9 Started A N1 1"],
        ["9 Started A N1 5"],
    ),
    "a start returns an error": (
        ["1 online A 5018"],  # For 5038, Started would be enough.
        ["2 poll A Failed", "9 Started A N1"],
        ["2 poll A Offline", "9 Started A N1"],
    ),
    "a start without a log returns an error": (
        ["1 online A 5038"],
        ["2 poll A Failed"],
        ["2 poll A Online"],
    ),
    "a resource without a log fails": (
        ["1 online A 0", WRITE, "3 poll A Online"],
        ["9 poll A OfflinePending", "10 poll A Failed", "11 poll A Online", "12 read N1 1"],
        ["9 poll A OfflinePending", "11 poll A Online", "12 read N1 1"],
    ),
    "a resource without a log restarts": (
        ["1 online A 0", "2 poll A Online"],
        ["9 poll A OnlinePending"],
        ["9 poll A Offline"],
    ),
    "the start of a move shows no failure": (
        ["1 online A 0", WRITE, "3 poll A Online"],
        ["9 poll A OnlinePending", "11 poll A Online", "12 read N1 1"],
        [move_request(4, 10), "9 poll A OnlinePending", "11 poll A Online", "12 read N2 1"],
    ),
    "a stop without a log fails": (
        ["1 online A 0", WRITE, "3 poll A Online", "4 offline A", "9 poll A Failed"],
        ["10 online A 0", "11 read N1 5"],
        ["10 online A 0", "11 read N1 1"],
    ),
    "a resource without a log dies": (
        ["1 online A 0", "2 Died A"],
        ["3 poll A Failed", "90 poll A Online"],
        ["90 read N2 1"],
    ),
    "a dependent stops with its provider": (
        ["1 online D 0"],
        [poll(9, A="Failed", D="Offline")],
        [poll(9, A="Online", D="Offline")],
    ),
    "a group shows the failure": (
        ["1 Started A N1", "2 Started D N1"],
        ["9 poll G Failed", "20 Started A N1"],
        ["9 poll G Offline", "20 Stopped D N1"],
    ),
    "a provider without a log stops with its group": (
        ["1 Started D N1", WRITE, "3 Stopped D N1", "9 poll A Offline", "20 set N1 6"],
        ["30 Started D N1 5"],
        ["30 Started D N1 6"],
    ),
    "a provider without a log fails to start": (
        ["1 Started D N1", "2 offline A", "3 Stopped D N1", "4 poll A Offline", "5 online D 5018"],
        ["6 poll A Failed", poll(7, A="OnlinePending", D="Offline"), "9 Started D N1"],
        [poll(7, A="OnlinePending", D="Offline"), "9 Started D N1"],
    ),
    "a dependent that has no keys restarts": (
        [START, "2 poll D Online"],
        ["3 poll D Failed", "4 poll D Online", STOP],
        ["3 poll A Offline", STOP],
    ),
}


@pytest.mark.parametrize(("lines", "allowed", "forbidden"), FAILURES.values(), ids=FAILURES)
def test_failure_that_a_line_shows(lines, allowed, forbidden):
    assert conforms([*lines, *allowed])
    assert not conforms([*lines, *forbidden])
    assert not conforms([*lines, *allowed], allows_failures=False)


def test_a_disk_is_not_offline_while_its_application_runs():
    application = {"name": "A", "group": "G", "dependencies": ["Disk"]}
    cluster = {"resources": [{"name": "Disk", "group": "G"}, application]}

    assert conforms([START, poll(2, Disk="Failed"), STOP], cluster=cluster)
    assert conforms([START, STOP, poll(11, Disk="Offline"), "20 Started A N1"], cluster=cluster)
    assert not conforms([START, poll(2, Disk="Offline"), STOP], cluster=cluster)


def fail(**states):
    call = {"at": 2, "done": 3, "call": "FailClusterResource", "resource": "A"}
    return call | {"observed": {"states": states}}


LATE_WRITE = ["400 set N1 6", "500 Started A N2 6"]
EARLY_READ = ["20 read N2 1", "500 Started A N2 1"]

LOGGED = {
    "Stopped after FailClusterResource": (
        [START, WRITE, "9 FailClusterResource A"],
        [STOP, "11 poll A Failed", "20 Started A N1 1"],
        ["300 Stopped A N1"],
    ),
    "a terminated service still writes": (
        [START, "2 FailClusterResource A", "3 set N1 5", "100 Stopped A N1"],
        ["110 Started A N1 5"],
        ["110 Started A N1 7"],
    ),
    "a pending stop fails before its save": (
        ["1 online A 0", WRITE, "3 offline A", "4 poll A OfflinePending"],
        ["9 FailClusterResource A", "10 online A 0", "11 read N1 1"],
        ["10 online A 0", "11 read N1 1"],
    ),
    "a poll lags behind Died": (
        [START, "9 Died A"],
        ["60 poll A Online", "900 Started A N1"],
        [poll(99, "N2", A="Online"), STOP],
    ),
    "a poll lags behind an unlogged crash": (
        [START, WRITE],
        [poll(120, "N1", A="Online"), "130 Started A N2 1"],
        [poll(125, "N1", A="Online"), "130 Started A N2 1"],
    ),
    "Online before Failed is about the old lifetime": (
        [START, WRITE, "150 poll A Online"],
        ["170 Started A N2 1"],
        ["160 poll A OnlinePending", "170 Started A N2 1"],
    ),
    "Online does not show a death": (
        [START, WRITE, "10 poll A Online", "120 set N1 6"],
        ["130 Started A N2 5"],
        ["130 Started A N2 1"],
    ),
    "a poll that lags behind Started does not show a death": (
        [START, WRITE, "3 poll A OnlinePending", "9 poll A Online", "120 set N1 6"],
        ["130 Started A N2 5"],
        ["130 Started A N2 1"],
    ),
    "a read of its own write": (
        [START, WRITE],
        ["100 read N1 1", "109 Started A N1 1"],
        ["100 read N1 5", "109 Started A N1 1"],
    ),
    "a dependent waits for its provider": (
        ["1 online D"],
        [poll(2, A="OnlinePending", D="Offline")],
        [poll(2, A="OnlinePending", D="Online")],
    ),
    "a group that is pending after Stopped": (
        [START, STOP, "11 poll G Pending"],
        ["20 set N2 6", "30 Started A N2 6"],
        ["400 set N2 6", "410 Started A N2 6"],
    ),
    "a group that is pending on its new node": (
        [START, STOP],
        [
            "11 poll G N2",
            "12 poll A Offline",
            "13 poll G Pending",
            "400 set N2 6",
            "410 Started A N2 6",
        ],
        ["11 poll G N2", "400 set N2 6", "410 Started A N2 6"],
    ),
    "a polled stop": (
        [START, STOP],
        ["250 poll A OfflinePending", *LATE_WRITE],
        ["200 poll A OfflinePending", *LATE_WRITE],
    ),
    "a polled stop still saves": (
        [START, WRITE, STOP, "250 poll A OfflinePending"],
        ["500 Started A N2 5"],
        ["500 Started A N2 1"],
    ),
    "a stop request in progress": (
        [START, STOP],
        [stop_request(9, 450), *LATE_WRITE],
        [stop_request(9, 450, "unknown"), *LATE_WRITE],
    ),
    "a refused request": (
        [START, STOP],
        [stop_request(9, 450), *LATE_WRITE],
        [stop_request(9, 450, 5023), *LATE_WRITE],
    ),
    "a poll of Online lags behind FailClusterResource": (
        [START, "5 FailClusterResource A"],
        ["60 poll A Online", "101 set N1 5", "150 Stopped A N1", "160 Started A N2 1"],
        ["100 poll A Online", "101 set N1 5", "150 Stopped A N1", "160 Started A N2 1"],
    ),
    "what FailClusterResource itself observes does not lag": (
        ["1 online A 0"],
        [fail(A="Online"), "4 set N1 5", "5 move G N2", "300 read N2 5"],
        [fail(A="Online"), "4 set N1 5", "5 move G N2", "300 read N2 1"],
    ),
    "a later request": (
        [START, STOP],
        [move_request(9, 450), *LATE_WRITE],
        [move_request(390, 450), *LATE_WRITE],
    ),
    "a move excuses no write on its target": (
        [START, STOP, move_request(9, 600), "400 set N2 6"],
        ["500 Started A N2 1"],
        ["500 Started A N2 6"],
    ),
    "a start during a move": (
        [START, STOP],
        [move_request(9, 450), *EARLY_READ],
        [move_request(9, 30), *EARLY_READ],
    ),
    "a polled start": (
        [START, STOP],
        ["100 poll A OnlinePending", *EARLY_READ],
        ["490 poll A OnlinePending", *EARLY_READ],
    ),
    "an application that never logs its end": (
        [START, "2 move G N2"],
        ["250 poll A OfflinePending", "300 set N1 5"],
        ["300 set N1 5"],
    ),
}


@pytest.mark.parametrize(("lines", "allowed", "forbidden"), LOGGED.values(), ids=LOGGED)
@pytest.mark.parametrize("allows_failures", [True, False])
def test_steps_happen_only_at_times_that_the_lines_allow(
    lines, allowed, forbidden, allows_failures
):
    assert conforms([*lines, *allowed], allows_failures=allows_failures)
    assert not conforms([*lines, *forbidden], allows_failures=allows_failures)


@pytest.mark.parametrize(
    "lines",
    [
        [START, STOP, *LATE_WRITE],
        [START, STOP, *EARLY_READ],
        [START, "9 NodeCrash N1", poll(300, "N1", A="Online")],
        [START, WRITE, poll(300, "N1", A="Online"), "310 Started A N2 1"],
    ],
)
def test_pending_timeout_replaces_both_lengths(lines):
    assert conforms(lines, pending_timeout=600)
    assert not conforms(lines)
    assert not conforms(lines, pending_timeout=200)


def test_pending_timeout_can_be_shorter():
    lines = [START, STOP, "100 set N1 6", "500 Started A N2 6"]

    assert conforms(lines)
    assert not conforms(lines, pending_timeout=30)


def test_a_poll_that_may_precede_a_start_does_not_excuse_its_save():
    lines = [START, WRITE, STOP, "20 Started A N2 1"]

    assert conforms([*lines, "4 poll A Failed"], skew=2)
    assert not conforms([*lines, "1.5 poll A Failed"], skew=2)


@pytest.mark.parametrize("online", ["0.5 online A", "9 online A"], ids=["overlaps", "follows"])
def test_a_request_for_a_running_resource_does_not_show_a_death(online):
    lines = [START, online, "10 set N1 5", "400 set N1 6"]

    assert conforms([*lines, "410 Started A N2 5"], skew=2)
    assert not conforms([*lines, "410 Started A N2 1"], skew=2)


def test_a_poll_that_may_precede_a_start_does_not_show_its_death():
    lines = [
        START,
        "5 set N1 5",
        {"at": 99, "call": "Observe", "observed": {"stored": {"A": {KEY: {KEY: {"X": 1}}}}}},
    ]

    assert conforms([*lines, "1.5 poll A Failed", "100 poll A Failed"], skew=2)
    assert not conforms([*lines, "1.5 poll A Failed"], skew=2)


@pytest.mark.parametrize("state", ["OnlinePending", "Failed", "Offline"])
def test_a_poll_that_overlaps_started_does_not_show_a_death(state):
    lines = [START, WRITE, f"2.5 poll A {state}", "9 poll A Online", "120 set N1 6"]

    assert conforms([*lines, "130 Started A N2 5"], skew=2)
    assert not conforms([*lines, "130 Started A N2 1"], skew=2)


def test_a_poll_of_a_dependent_does_not_revive_its_provider():
    lines = [START, "2 Started D N1", "3 Died A", "4 poll D Online", "5 Stopped D N1"]

    assert conforms([*lines, "9 Started A N1"])


def test_a_death_keeps_the_deadline_of_a_snapshot():
    copy = {"stored": {"A": {KEY: {KEY: {"X": 1}}}}}
    lines = [START, WRITE, {"at": 3, "call": "Observe", "observed": copy}]

    assert not conforms([*lines, poll(200, "N1", A="Online"), "210 Started A N2 1"])


@pytest.mark.parametrize("failure", ["2 FailClusterResource A", "2 Died A"])
@pytest.mark.parametrize("end", ["Failed", "Offline"])
def test_a_poll_of_online_is_a_restart_once_a_poll_has_shown_the_end(failure, end):
    before = ["1 online A 0", failure]
    after = [poll(30, "N1", A="Online"), "34 set N1 5", "500 move G N2 0", poll(501, A="Online")]

    assert conforms([*before, f"3 poll A {end}", *after, "502 read N2 5"])
    assert not conforms([*before, f"3 poll A {end}", *after, "502 read N2 1"])
    assert conforms([*before, *after, "502 read N2 1"])  # The poll of Online may lag.


def test_an_application_may_be_stopping_after_a_poll_of_failed():
    lines = [START, "2 FailClusterResource A", "3 poll A Failed", "4 poll A OfflinePending"]

    assert conforms(lines, allows_failures=False)


def test_a_poll_may_lag_behind_a_crash_for_a_minute():
    crash = [START, "2 NodeCrash N1"]

    assert conforms([*crash, poll(61.5, "N1", A="Online")])
    assert not conforms([*crash, poll(62.5, "N1", A="Online")])


def test_started_outranks_a_state_on_its_own_line():
    """The application can run before the cluster shows that its start has begun."""
    started = {"at": 1, "done": 1, "call": "Started", "resource": "A", "node": "N1"}

    assert conforms([started | {"observed": {"states": {"A": "Offline"}}}], allows_failures=False)
    assert not conforms([started, poll(2, A="Offline")], allows_failures=False)
