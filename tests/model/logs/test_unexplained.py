"""A poll shows a failure or a failover only if the logged lines do not explain it."""

import pytest

from clusckpt.files.traces.trace_file import load_trace
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.definition import Definition, find_run, shows_copy
from clusckpt_model.logs.evidence import is_retried, is_seen_elsewhere
from clusckpt_model.logs.moments import moments_of
from clusckpt_model.logs.requests import is_polled_as_failed, shows_recovery
from clusckpt_model.logs.unexplained import Unexplained
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching

POLLS = TEST_DATA / "traces/polls"
NEEDS_CHECK = ("vendor-", "untimed-", "stop-of-failed", "error", "refused", "locked", "paused")
"""Only `check` gives a meaning to internal steps, to refusals and to lines without times."""
LOGS = [
    path
    for path in matching(POLLS, "failovers-and-errors/*", "borderline/*.jsonl")
    if not any(word in path.name for word in NEEDS_CHECK)
]


def conforms(lines, *, allows_failures=True, **header):
    log = Definition.of(tiny_log(*lines, **header), allows_failures=allows_failures)
    return find_run(log) is not None


def poll(at, state, owner="N1"):
    part = "groups" if state in {"Pending", "PartialOnline"} else "states"
    seen = {part: {"G" if part == "groups" else "A": state}, "owners": {"G": owner}}
    return {"at": at, "done": at, "call": "Observe", "observed": seen}


@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_stored_log(path):
    assert (find_run(Definition.of(load_trace(path))) is not None) == path.stem.endswith(".ok")


ONLINE, START = ["1 online A 0", poll(20, "Online")], "1 Started A N1"

# The first lines, then last lines that are allowed, and last lines that are not.
INFERRED = {
    "a crash takes a minute to notice": (
        [*ONLINE, "30 set N1 5"],
        [poll(140, "Online"), poll(170, "Online", "N2"), "171 read N2 1"],
        [poll(160, "Online"), poll(190, "Online", "N2"), "191 read N2 1"],
    ),
    "a poll of the owner alone needs the restore": (
        [*ONLINE, "90 poll G N2"],
        ["99 read N2 1"],
        ["99 read N2 2"],
    ),
    "states and owners on separate lines": (
        [*ONLINE, "80 set N2 5", "90 poll A Online", "91 poll G N2"],
        ["92 move G N1 0", "93 read N1 5"],
        ["92 move G N1 0", "93 read N1 2"],
    ),
    "polls of the owner are signs of life": (
        [*ONLINE, "30 set N1 5"],
        ["900 poll G N2", "901 read N2 1"],
        ["800 poll G N1", "900 poll G N2", "901 read N2 1"],
    ),
    "a failover after a request excuses no save": (
        [*ONLINE, "30 set N1 5", "31 offline A 0", poll(90, "Offline", "N2"), "91 online A 0"],
        ["92 read N2 5"],
        ["92 read N2 1"],
    ),
    "a change while failed does not survive a failover": (
        [*ONLINE, poll(50, "Failed"), "60 set N1 5", poll(90, "Online", "N2")],
        ["91 read N2 1"],
        ["91 read N2 5"],
    ),
    "a restart that fails leads to a failover": (
        [*ONLINE, "30 set N1 5", "200 FailClusterResource A", poll(210, "OnlinePending")],
        [poll(250, "Online", "N2"), "251 read N2 5"],
        [poll(250, "Online", "N2"), "251 read N2 1"],
    ),
    "so does one that the label of the group shows": (
        [*ONLINE, poll(50, "Failed"), "60 set N1 5", poll(70, "Failed"), poll(80, "Pending")],
        [poll(120, "Online", "N2"), "121 read N2 1"],
        [poll(120, "Online", "N2"), "121 read N2 2"],
    ),
    "a start that fails after a failover leads to another": (
        [*ONLINE, "30 set N1 5", poll(190, "Online"), poll(200, "Failed")],
        [poll(210, "OnlinePending", "N2"), poll(250, "Online"), "251 read N1 5"],
        [poll(210, "OnlinePending", "N2"), poll(250, "Online"), "251 read N1 1"],
    ),
    "a node that restarts a resource had not crashed before the failure": (
        [*ONLINE, "30 set N1 5", poll(110, "Online"), poll(120, "Failed"), poll(130, "Online")],
        [poll(200, "Online", "N2"), "201 read N2 5"],
        [poll(200, "Online", "N2"), "201 read N2 1"],
    ),
    "but it may crash right after the restart": (
        [*ONLINE, poll(120, "Failed"), poll(130, "Online"), "131 set N1 5", poll(140, "Online")],
        [poll(200, "Online", "N2"), "201 read N2 1"],
        [poll(200, "Online", "N2"), "201 read N2 2"],
    ),
    "a logged crash explains the loss": (
        [*ONLINE, "30 set N1 5", "900 NodeCrash N1", poll(930, "Failed", "N2"), "940 online A 0"],
        ["941 read N2 5"],
        ["941 read N2 1"],
    ),
    "a failure and one retry before the first poll": (
        [*ONLINE, "30 set N1 5", "40 read N1 1"],
        [poll(50, "Failed")],
        [poll(45, "Online"), poll(50, "Failed")],
    ),
    "a retry between polls without an owner": (
        [*ONLINE, "30 FailClusterResource A", "31 poll A Failed", "40 set N1 5", "50 read N1 1"],
        ["60 poll A Failed"],
        ["60 poll A Failed", "61 read N1 5"],
    ),
    "a retry on another node": (
        [*ONLINE, poll(50, "Failed"), poll(90, "Failed")],
        ["91 read N2 1"],
        ["91 read N2 7"],
    ),
    "a stop that nobody requested saves": (
        [*ONLINE, "21 set N1 5", poll(22, "Online"), poll(30, "OfflinePending")],
        [poll(40, "Offline", "N2"), poll(50, "Online", "N2"), "51 read N2 5"],
        [poll(40, "Offline", "N2"), poll(50, "Online", "N2"), "51 read N2 1"],
    ),
    "the polls of one unlogged move show no second one": (
        [*ONLINE, "30 poll A OfflinePending", "40 set N2 5", "50 poll A OnlinePending"],
        ["60 poll A Online", "61 read N1 1"],
        [poll(60, "Online"), "61 read N1 5"],
    ),
    "such a stop is a part of a restart": (
        [*ONLINE, poll(30, "OfflinePending"), poll(40, "Offline")],
        [poll(50, "Offline"), poll(60, "Online")],
        [poll(50, "Offline"), "55 online A 0", poll(60, "Online")],
    ),
    "a later requested stop is another one": (
        [*ONLINE, "21 set N1 5", poll(30, "OfflinePending"), poll(40, "Online", "N2")],
        ["41 read N2 5", "50 offline A 0", poll(60, "Offline", "N2")],
        ["41 read N2 5", poll(60, "Offline", "N2")],
    ),
    "a failback long after a move": (
        [*ONLINE, "30 move G N2 0"],
        [poll(400, "Online")],
        [poll(200, "Online")],
    ),
    "a failure soon after a move": (
        [*ONLINE, "30 move G N2 0", poll(40, "OnlinePending")],
        [poll(50, "Failed")],
        [poll(50, "Online")],
    ),
    "a dependent waits while the group fails over": (
        ["1 online D 0", "5 poll A Failed", "6 poll D Offline"],
        [poll(9, "OnlinePending", "N2")],
        [poll(9, "Online", "N2"), "10 read N2 2"],
    ),
    "a polled start without Started captures nothing": (
        [START, poll(50, "Failed"), poll(60, "Online"), "61 set N1 5", poll(70, "Failed")],
        ["80 Started A N1 1"],
        ["80 Started A N1 5"],
    ),
    "nor does a requested one": (
        ["1 online A", poll(2, "OnlinePending"), "3 set N1 5", poll(9, "Failed")],
        ["20 Started A N1 1"],
        ["20 Started A N1 5"],
    ),
    "unless another instance made the change": (
        [START, "2 Started B N2", "3 move G N2", "4 Stopped A N1", "6 set N2 5"],
        ["9 poll A Failed", "20 Started A N1 5"],
        ["9 poll A Failed", "20 Started A N1 2"],
    ),
    "a stop may come before any poll of Online": (
        ["1 online A", "30 poll A Offline"],
        ["60 poll A Online"],
        ["900 poll A Offline"],
    ),
    "a start that never logs Started is the old lifetime": (
        [START, "100 Started A N2", poll(110, "Online")],
        [poll(200, "Online")],
        [poll(200, "Online"), poll(500, "Online")],
    ),
    "a poll of the first owner does not show that a second instance has ended": (
        [START, "100 Started A N2", "110 poll G N1"],
        ["120 poll A Offline", "130 set N2 5"],
        ["130 set N1 5"],
    ),
    "a new owner does not show that the old process has ended": (
        [START],
        [poll(50, "Offline"), "60 Started A N2", "70 set N1 5"],
        [poll(50, "Offline", "N2"), "60 Started A N2", "70 set N1 5"],
    ),
}


@pytest.mark.parametrize(("lines", "allowed", "forbidden"), INFERRED.values(), ids=INFERRED)
def test_a_poll_allows_only_the_inferences_that_explain_it(lines, allowed, forbidden):
    assert conforms([*lines, *allowed])
    assert not conforms([*lines, *forbidden])


def test_the_start_of_another_member_does_not_use_up_a_failure():
    log = log_of(
        "1 online D 0", "30 FailClusterResource A", "40 poll D OnlinePending", "90 poll G N2"
    )

    assert not Unexplained(log).news(log.other_lines[-1], log.groups["G"]).may_move


def test_no_failover_is_inferred_without_outside_causes():
    assert not conforms([*ONLINE, poll(90, "Online", "N2")], allows_failures=False)


@pytest.mark.parametrize("label", ["PartialOnline", "Pending", "Failed"])
def test_a_sibling_does_not_hide_the_writes_of_an_application_that_is_seen_online_again(label):
    application = {"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]}
    cluster = {"resources": [{"name": "Side", "group": "G"}, application]}
    polls = "5 poll G Online", f"30 poll G {label}", "60 poll G Online"
    lines = [START, *polls, "100 set N1 5", "900 NodeCrash N1"]

    assert conforms([*lines, "930 Started A N2 5"], cluster=cluster)
    assert not conforms([*lines, "930 Started A N2 1"], cluster=cluster)


def test_a_poll_that_overlaps_a_logged_failure_shows_no_earlier_death():
    lines = [START, "2 set N1 5", "900 FailClusterResource A"]
    overlapping = poll(899, "Failed") | {"done": 901}

    assert not conforms([*lines, overlapping, "910 Started A N2 1"])


def test_the_stop_of_a_later_start_does_not_extend_an_earlier_stop():
    later = [
        "7000 online A 0",
        poll(7010, "Online"),
        "7020 offline A",
        poll(7030, "OfflinePending"),
    ]
    lines = [START, "100 Stopped A N1", "3600 set N1 5", *later]

    assert conforms([*lines, "7200 Started A N1 1"])
    assert not conforms([*lines, "7200 Started A N1 5"])


def test_a_log_may_begin_during_a_run():
    lines = [poll(1, "Online"), "2 set N1 5", poll(200, "Failed"), "210 Started A N2 5"]

    assert conforms(lines)


def test_pending_soon_before_the_next_start_does_not_extend_an_earlier_stop():
    lines = [START, "100 Stopped A N1", "3600 set N1 5", poll(7190, "Pending")]

    assert conforms([*lines, "7200 Started A N1 1"])
    assert not conforms([*lines, "7200 Started A N1 5"])


def test_pending_long_before_the_next_start_may_still_be_the_stop():
    lines = [START, "100 Stopped A N1", "300 set N1 5", poll(400, "Pending")]

    assert conforms([*lines, "7200 Started A N1 5"])


def test_a_long_move_may_hang_before_its_stop():
    lines = [*ONLINE, "30 move G N2 0"]

    assert not conforms([*lines, poll(40, "OfflinePending", "N2"), poll(50, "Online", "N2")])
    assert conforms([*lines, poll(40, "Online", "N2"), poll(900, "OfflinePending", "N2")])


def test_the_first_poll_can_show_a_failover():
    lines = ["1 online A 0", poll(900, "Online", "N2")]

    assert conforms([*lines, "901 read N2 1"])
    assert not conforms([*lines, "901 read N2 2"])


def test_a_node_that_joins_explains_no_new_owner():
    lines = [*ONLINE, "30 NodeCrash N2", "40 NodeJoin N2", poll(90, "Online", "N2")]

    assert conforms(lines)
    assert not conforms(lines, allows_failures=False)


def test_a_resource_without_a_checkpoint_can_fail():
    cluster = {"resources": [{"name": "A", "group": "G"}]}

    assert conforms([*ONLINE, poll(50, "Failed")], cluster=cluster)
    assert not conforms([*ONLINE, poll(50, "Failed")], cluster=cluster, allows_failures=False)


def test_a_member_stays_offline_while_its_provider_stops():
    def states(at, provider, dependent):
        seen = {"states": {"A": provider, "D": dependent}}
        return {"at": at, "done": at, "call": "Observe", "observed": seen}

    lines = ["1 online D 0", states(5, "Online", "Online"), states(10, "Online", "OfflinePending")]
    lines += (states(at, "OfflinePending", "Offline") for at in (100, 200, 300))

    assert conforms(lines)
    assert not conforms([*lines, *(states(at, "Offline", "Offline") for at in (400, 700))])


@pytest.mark.parametrize("request_end", [{"done": 103, "returned": 0}, {"returned": 997}])
def test_pending_during_a_stop_shows_no_failure_of_another_member(request_end):
    application = {"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]}
    application["dependencies"] = ["Disk"]
    cluster = {"resources": [{"name": "Disk", "group": "G"}, application]}
    stop = {"at": 101, "call": "OfflineClusterResource", "resource": "A", **request_end}
    lines = ["1 online Disk 0", "2 online A 0", "20 poll G Online", "90 set N1 5", stop]
    lines += [poll(102, "Pending"), poll(110, "PartialOnline"), "120 online A 0"]

    assert conforms([*lines, "130 read N1 5"], cluster=cluster)
    assert not conforms([*lines, "130 read N1 1"], cluster=cluster)


def log_of(*lines, **header):
    trace = tiny_log(*lines, **header)
    moments = moments_of(trace.header, trace.lines)
    return Log(trace.header, moments, WINDOWS_OBSERVED_RULES, 60, allows_failures=True)


def test_an_unpolled_restore_can_show_in_a_shared_key_or_a_container():
    containers = {"at": 30, "call": "Observe", "observed": {"containers": {"N2": {"1\\\\B": None}}}}
    middles = [], ["30 online B 0"], [containers]
    logs = [log_of(*ONLINE, *middle, poll(40, "Online")) for middle in middles]

    assert [is_seen_elsewhere(log, log.groups["G"]) for log in logs] == [False, True, True]


@pytest.mark.parametrize(
    ("lines", "is_explained"),
    [
        (["1 online A 31", poll(5, "OnlinePending"), poll(9, "Failed")], True),
        (["1 online A 31", poll(5, "Offline"), poll(9, "Failed")], False),
        (["1 online A 31", poll(5, "OnlinePending"), poll(900, "Failed")], False),
        (["1 NodeCrash N1", poll(5, "Failed")], False),
    ],
)
def test_only_its_own_result_explains_the_error_of_a_request(lines, is_explained):
    log = log_of(*lines)

    assert is_polled_as_failed(log, log.other_lines[0]) is is_explained


def test_steps_of_the_service_say_what_a_log_can_show():
    failover = {"at": 11, "call": "FailoverClusterGroup", "group": "G", "node": "N2", "clock": "N2"}
    snapshot = {"at": 12, "call": "TakeSnapshot", "resource": "A", "checkpoint": KEY}
    log = log_of("10 Died A", failover, snapshot, skew=2)

    assert shows_recovery(log, log.other_lines[0], log.groups["G"])
    assert [shows_copy(moment.line) for moment in log.other_lines] == [False, False, True]


def test_a_full_quorum_is_no_cause_of_a_move():
    full = {"at": 30, "call": "QuorumChange", "quorum": "full"}
    log = log_of(*ONLINE, full, poll(90, "Online", "N2"))

    assert Unexplained(log).news(log.other_lines[-1], log.groups["G"]).may_move


def test_a_group_that_is_suddenly_offline_may_have_lost_its_node():
    start = ["1 online A 0", "2 poll A Online", "30 set N1 5", "35 poll A Online"]
    restart = ["60 poll A Offline", "70 poll A Online"]

    assert conforms([*start, "45 poll A Online", *restart, "80 read N2 1"])
    assert not conforms([*start, "45 poll A OfflinePending", *restart, "80 read N2 1"])
    late = ["300 poll A Online", "310 poll A Offline", "320 poll A Online", "330 read N2 1"]
    assert not conforms([*start, *late])


@pytest.mark.parametrize(("value", "is_allowed"), [(5, True), (1, False)])
def test_a_group_that_was_leaving_may_come_back_with_its_data(value, is_allowed):
    move = ["1 online A 0", "2 set N1 5", "3 move G N2", poll(4, "OfflinePending")]
    back = [poll(40, "OnlinePending"), poll(50, "Online"), f"51 read N1 {value}"]

    assert conforms([*move, *back]) is is_allowed
    assert not conforms([*move, *back], allows_failures=False)


def test_a_read_of_a_shared_key_does_not_end_a_move_that_polls_wait_for():
    move = ["1 online A 0", "2 online B 0", "3 move G N2"]
    arrived = poll(20, "Online", "N2")

    assert conforms([*move, poll(4, "OfflinePending"), "10 read N2 2", arrived, "21 read N2 1"])
    assert not conforms([*move, poll(4, "OfflinePending"), arrived, "21 read N2 2"])
    assert not conforms([*move, "10 read N2 2", arrived, "21 read N2 1"])


@pytest.mark.parametrize("is_restored", [True, False])
def test_a_restored_database_explains_another_owner_after_a_move(is_restored):
    restore = {"at": 9, "call": "RestoreClusterDatabase", "path": "C:\\B", "node": "N1"}
    log = log_of("2 move G N2 0", *([restore] if is_restored else []), "20 poll G N1")

    news = Unexplained(log).news(log.other_lines[-1], log.groups["G"])

    assert news.contradicts_move is not is_restored


@pytest.mark.parametrize(
    ("lines", "is_allowed"),
    [
        (["1 online A", "5 online D", "8 poll A OnlinePending"], True),
        (["1 online A", "5 online D", "6 set N1 5", "9 poll A Online", "10 read N1 1"], True),
        (["1 online D 0", "2 offline D", "5 offline A", "8 poll D OfflinePending"], True),
        (["1 online A 0", "5 online D", "6 set N1 5", "9 poll A Online", "10 read N1 1"], False),
        (["1 online A", "2 set N1 5", "400 online D", "401 poll A Online", "402 read N1 1"], False),
        (["1 online A", "2 set N1 5", "3 move G N2", "9 poll A Online", "10 read N2 1"], False),
        (["1 online A", "2 poll A Online", "3 set N1 5", "5 online D", "10 read N1 1"], False),
    ],
)
def test_a_script_may_make_several_requests_before_it_polls(lines, is_allowed):
    assert conforms(lines) is is_allowed


@pytest.mark.parametrize(("crash", "is_allowed"), [(30, True), (600, False)])
def test_a_write_that_never_returned_does_not_excuse_the_same_write_later(crash, is_allowed):
    writes = ["1 Started A N1", "2 set N1 5 unknown", "3 set N1 5"]

    assert conforms([*writes, f"{crash} NodeCrash N1", "700 Started A N2 1"]) is is_allowed


@pytest.mark.parametrize(("value", "is_allowed"), [(5, True), (1, False)])
def test_a_stop_that_nobody_requested_explains_only_one_new_owner(value, is_allowed):
    start = ["1 online A 0", "2 set N1 5", poll(3, "Online"), poll(30, "OfflinePending")]
    moves = [poll(60, "OnlinePending", "N2"), poll(90, "OnlinePending"), poll(120, "Online")]

    assert conforms([*start, *moves, f"121 read N1 {value}"]) is is_allowed


@pytest.mark.parametrize(("value", "is_allowed"), [(5, True), (1, False)])
def test_a_provider_that_is_online_again_excuses_no_later_restart(value, is_allowed):
    provider = {"name": "Name", "group": "G", "registry_checkpoints": [{"key": "Software\\Name"}]}
    own = {"name": "A", "group": "G", "dependencies": ["Name"]}
    resources = [provider, own | {"registry_checkpoints": [{"key": KEY}]}]
    failure = ["1 online A 0", "2 poll G Online", "10 poll G Failed", "40 poll G Online"]
    later = ["50 set N1 5", "60 poll G Online", f"200 read N1 {value}"]

    assert conforms([*failure, *later], cluster={"resources": resources}) is is_allowed


@pytest.mark.parametrize(("value", "is_allowed"), [(1, True), (5, False)])
def test_a_write_that_a_crash_may_have_cut_off_ends_with_it(value, is_allowed):
    crash = ["10 set N1 5 unknown", "10.2 NodeCrash N1", "50 NodeJoin N1"]

    assert conforms([*crash, "60 read N1 1", f"70 read N1 {value}"], skew=1) is is_allowed


@pytest.mark.parametrize(("start", "is_contradiction"), [(30, False), (900, True)])
def test_a_start_soon_after_a_poll_explains_another_owner_after_a_move(start, is_contradiction):
    log = log_of("2 move G N2 0", "20 poll G N1", f"{start} Started A N1")

    news = Unexplained(log).news(log.other_lines[1], log.groups["G"])

    assert news.contradicts_move is is_contradiction


@pytest.mark.parametrize(("container", "is_allowed"), [({}, True), ({"1\\\\B": None}, False)])
def test_a_read_of_a_container_shows_that_a_slow_start_is_over(container, is_allowed):
    read = {"at": 2, "call": "Observe", "observed": {"containers": {"N1": container}}}
    lines = ["1 online A", read, "3 set N1 5", "9 poll A Online", "10 read N1 1"]

    assert conforms(lines) is is_allowed


@pytest.mark.parametrize(
    ("lines", "is_explained"),
    [
        ("2 online A 5038, 900 Started A N1", True),
        ("2 online D 5038, 9 Started A N1", True),
        ("2 online A 5, 9 Started A N1", False),
        ("2 online A 5038, 9 Started B N1", False),
        ("2 online A 5038, 3 Stopped A N1, 9 Started A N1", False),
        ("2 offline A 5038, 9 Started A N1", False),
        ("2 move G N2 5038, 3 Stopped A N1, 900 Started A N1", True),
        ("2 move G N2 5038, 3 Stopped A N1", False),
        ("2 move G N2 5038, 800 Stopped A N1, 900 Started A N1", False),
        ("2 move G N2 5038, 3 move G N2, 4 Stopped A N1, 9 Started A N2", False),
    ],
)
def test_which_started_line_explains_status_5038(lines, is_explained):
    log = Definition.of(tiny_log(*lines.split(", "))).log

    assert is_retried(log, log.other_lines[0]) is is_explained


@pytest.mark.parametrize(("value", "is_allowed"), [(5, True), (1, False)])
def test_a_failback_is_no_part_of_the_failover_before_it(value, is_allowed):
    failover = ["30 NodeCrash N1", "40 poll A Online", "41 set N2 5", "50 NodeJoin N1"]
    failback = [poll(60, "OfflinePending", "N2"), poll(70, "Online"), f"80 read N1 {value}"]

    assert conforms([*ONLINE, *failover, *failback]) is is_allowed


@pytest.mark.parametrize(("value", "is_allowed"), [(5, True), (1, False)])
@pytest.mark.parametrize("stop", ["G Pending N2", "A Offline N2"])
def test_a_failback_saves_the_writes_from_before_the_join(stop, value, is_allowed):
    failover = ["30 NodeCrash N1", "40 poll A Online N2", "41 set N2 5", "50 NodeJoin N1"]
    failback = [f"60 poll {stop}", "70 poll A Online N1", f"80 read N1 {value}"]

    assert conforms([*ONLINE, *failover, *failback]) is is_allowed
