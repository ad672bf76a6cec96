"""A correct cluster passes, however it fails and however slowly it stops."""

import json

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import load_trace
from clusckpt.pytest_plugin.oracle import RuleBroken
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/failures-and-slow-clusters"
LOGS = matching(DATA, "polled/*", "borderline/*")
SHOWN_FAILURES = ["died-poll-failed", "killed-poll-failed", "start-fails-polled", "stop-times-out"]
DOUBTED = {
    "at-out-of-order.ok": ("undecided", "unexpected-line"),
    "refused-request.bad": ("violates", "unexpected-line"),
    "same-second-565.bad": ("violates", "no-end-times"),
}
"""The verdict with `strict`, and the reason without it."""
LIMITS = {
    "long-heartbeat": "one minute",
    "slow-start-reads-first": "three minutes",
    "write-in-slow-shutdown": "three minutes",
}


def checked(trace, check=clusckpt.check, **options):
    report = check(
        trace, **{"strict": True, "other_readings": False, "allow_untested": True} | options
    )
    assert not report.unreadable
    return report.traces[0]


def changed(path, folder, **fields):
    header, rest = path.read_text("utf-8").split("\n", 1)
    (copy := folder / path.name).write_text(f"{json.dumps(json.loads(header) | fields)}\n{rest}")
    return copy


def time_out_advice(trace):
    return [text for text in trace.advice if "pending_timeout" in text]


@pytest.mark.long(keep=["*.bad*", "long-*", "died-*", "move-to-paused.ok"])
@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_stored_log(path):
    strict, default = checked(path), checked(path, strict=False)

    if path.stem in DOUBTED:
        assert (strict.verdict, default.reason) == DOUBTED[path.stem]
    elif path.stem.endswith(".ok"):
        assert (strict.verdict, default.verdict) == ("conforms", "conforms")
        assert not default.assumptions
    else:
        assert strict.verdict == "violates"
        assert default.verdict == "violates" or default.reason in {"unusual-run", "unexpected-line"}


def test_a_killed_application_on_pacemaker_conforms():
    assert (
        checked(matching(TEST_DATA / "traces/pacemaker-with-polls", "header.*", "*.ok/*")).verdict
        == "conforms"
    )


@pytest.mark.parametrize("name", [*SHOWN_FAILURES, "move-to-paused"])
def test_only_check_allows_an_outside_cause(name, tmp_path):
    path = DATA / f"polled/{name}.ok.jsonl"
    trace, rules = load_trace(path), WINDOWS_OBSERVED_RULES

    assert checked(path, assume_failures=False).verdict == "violates"
    assert checked(changed(path, tmp_path, conform={})).verdict == "violates"
    assert clusckpt.replay(trace.header, trace.lines, rules).violation


@pytest.mark.long(keep=["long-heartbeat-one minute", "slow-start-reads-first-three minutes"])
@pytest.mark.parametrize(("name", "length"), LIMITS.items())
def test_a_violation_names_the_length_that_it_rests_on(name, length, tmp_path):
    path = DATA / f"needs-pending-timeout/{name}.jsonl"
    trace, short = checked(path), checked(changed(path, tmp_path, pending_timeout=90))

    assert (trace.verdict, short.verdict) == ("violates", "violates")
    assert_facts(*time_out_advice(trace), length, "not a rule of Windows")
    assert_facts(*time_out_advice(short), "90 seconds")
    assert time_out_advice(checked(path, strict=False))
    longer = checked(changed(path, tmp_path, pending_timeout=600))
    is_slow = name == "write-in-slow-shutdown"
    assert (longer.verdict, longer.reason) == (
        ("undecided", "slow-stop") if is_slow else ("conforms", "")
    )


@pytest.mark.parametrize("name", ["failed-edit", "1024-day-before", "open-move-offline-edit"])
def test_a_longer_time_out_is_not_advised_if_it_does_not_help(name, tmp_path):
    path = DATA / f"borderline/{name}.bad.jsonl"

    assert not time_out_advice(checked(path))
    assert checked(changed(path, tmp_path, pending_timeout=10**6)).verdict == "violates"


def test_a_longer_time_out_is_advised_although_a_later_line_violates_too():
    lines = ["1 Started A N1", "2 Stopped A N1", "400 set N1 6", "500 Started A N2 6"]

    assert time_out_advice(checked(tiny_log(*lines, "501 read N2 7")))


@pytest.mark.parametrize("seconds", [0, -1, "600"])
def test_pending_timeout_is_a_positive_number(seconds, tmp_path):
    path = changed(
        DATA / "needs-pending-timeout/long-heartbeat.jsonl", tmp_path, pending_timeout=seconds
    )

    report = clusckpt.check(path)

    assert (report.status, report.unreadable[0].allowed) == (2, "a number above 0 or null")


REQUESTS = [
    {"call": "MoveClusterGroup", "group": "G", "node": "N2"},
    {"call": "OfflineClusterResource", "resource": "A"},
    {"call": "OnlineClusterResource", "resource": "A"},
]


@pytest.mark.long(keep=["in order-OnlineClusterResource"])
@pytest.mark.parametrize("call", REQUESTS, ids=lambda call: call["call"])
@pytest.mark.parametrize("times", [{}, {"at": 1, "done": 1}], ids=["in order", "timed"])
def test_a_refused_request_changes_nothing(call, times):
    def verdict(status, state="Online"):
        seen = {"observed": {"states": {"A": state}, "owners": {"G": "N1"}}}
        lines = REQUESTS[2] | {"returned": 0}, call | {"returned": status} | seen
        return checked(
            tiny_log(*(line | times for line in lines)), check=check_by_the_rules
        ).verdict

    refusals = 5, 87, 1722, 5960, "ERROR_ACCESS_DENIED", 0x80070005 - 2**32, 0x80004005
    assert {verdict(status) for status in refusals} == {"conforms"}
    assert {verdict(status) for status in (5023, 5007, 5038, 0x8007139F)} == {"violates"}
    assert verdict(70, "Offline") == "violates"


def test_other_calls_cannot_be_refused():
    line = {"call": "FailClusterResource", "resource": "A", "returned": 5}

    assert checked(tiny_log(REQUESTS[2] | {"returned": 0}, line)).verdict == "violates"


@pytest.mark.parametrize("status", [5, 112, 5038])
def test_a_failed_request_does_not_excuse_an_offline_change(status):
    full, back = (
        {"at": n, "call": "QuorumChange", "quorum": q} for n, q in [(1, "full"), (3, "online")]
    )
    lines = full, f"2 online A {status}", back, "5 set N1 7"

    assert checked(tiny_log(*lines, "9 Started A N1 1")).verdict == "conforms"
    assert checked(tiny_log(*lines, "9 Started A N1 7")).verdict == "violates"


def test_a_capture_that_found_the_quorum_full_is_not_overdue():
    full = {"at": 9, "call": "QuorumChange", "quorum": "full"}
    lines = "1 Started A N1", "2 set N1 5", "100 Stopped A N1", "110 Started A N2 1"

    assert checked(tiny_log(*lines, full), check=check_by_the_rules).verdict == "conforms"
    assert (
        checked(tiny_log(*lines, full | {"at": 90}), check=check_by_the_rules).verdict == "violates"
    )


def test_status_5_can_still_be_that_of_a_failed_restore():
    deny = {"call": "RegSetKeySecurity", "node": "N1", "key": KEY, "writable": False}
    poll = {"call": "Observe", "observed": {"states": {"A": "Failed"}}}
    trace = tiny_log(deny, REQUESTS[2] | {"returned": 5}, poll)

    assert (
        checked(trace, strict=False, reading="mscs-page", check=check_by_the_rules).verdict
        == "conforms"
    )


def test_saw_rejects_a_refusal(checkpoint_oracle, checkpoint_cluster):
    checkpoint_oracle.begin(checkpoint_cluster())
    with checkpoint_oracle.breaks("CKPT-MOVE-GROUP"), pytest.raises(RuleBroken):
        checkpoint_oracle.saw("MoveClusterGroup", group="G", node="N2", returned=70)


OPEN = {"at": 3, "call": "RegOpenKeyEx", "node": "N2", "key": KEY, "returned": 0}


def entry(at):
    return {"at": at, "call": "Observe", "observed": {"logged": [{"id": 1024, "resource": "A"}]}}


@pytest.mark.parametrize(
    ("lines", "verdict"),
    [
        ([OPEN, entry(15)], "conforms"),
        ([OPEN, "30 Stopped A N2", entry(40)], "conforms"),
        ([OPEN], "violates"),
        ([entry(25)], "violates"),
        ([OPEN | {"key": "Software"} | {"node": "N1"}, entry(25)], "violates"),
        ([OPEN, entry(5)], "violates"),
        ([OPEN, "30 Stopped A N2", "40 Started A N1", entry(50)], "violates"),
    ],
    ids=["in progress", "latest", "no entry", "no block", "other node", "early", "late"],
)
def test_event_1024_excuses_one_start_with_a_blocked_key(lines, verdict):
    run = "1 Started A N1", "2 set N1 5", "10 Stopped A N1", "20 Started A N2 2"

    assert checked(tiny_log(*run, *lines)).verdict == verdict
