"""A pass names a write that was lost around a start, a stop or a move."""

import re
from collections import Counter

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.simulation.runs import VIEWS, Run
from tests.support.simulation.stray_writes import PlainLog

pytestmark = pytest.mark.usefixtures("no_slices")

NOTE = re.compile(
    r"lost the write of <trace 1>:(\d+), as <trace 1>:(\d+) shows; that (?:is|may be) "
)
ONLINE = "1-2 online A 0"
FAILED = f"{ONLINE}, 3 poll A Online N1, 5 poll A Failed N1"


def report_on(trace):
    report = check_by_the_rules(trace, strict=True, other_readings=False)
    return report.passed, " ".join(str(report).split())


def named_lines(text):
    return [(int(write), int(read)) for write, read in NOTE.findall(text)]


def named_by(log):
    """Return the times of the write and the read that the note on a passing log names."""
    trace = tiny_log(*log.split(", "))
    has_passed, text = report_on(trace)
    assert has_passed
    times = {line.number: line.at for line in trace.lines}
    return [(times[write], times[read]) for write, read in named_lines(text)]


@pytest.mark.parametrize(
    "log",
    [
        "1-20 online A 0, 10 set N1 5, 50-60 move G N2 0, 99 read N2 1",
        "1-20 online A 0, 10 set N1 5, 99 read N1 1",
        "1 online A, 10 set N1 5, 30 poll A Online, 99 read N1 1",
        "1-20 online A 0, 9 set N1 4, 10 set N1 5, 99 read N1 1, 100 read N1 1",
        f"{ONLINE}, 5-30 move G N2 0, 10 set N1 5, 99 read N2 1",
        f"{ONLINE}, 5-30 move G N2 0, 10 set N2 5, 99 read N2 1",
        f"{ONLINE}, 5 move G N2, 10 set N1 5, 30 poll A Online N2, 99 read N2 1",
        f"{ONLINE}, 3 set N1 4, 5-30 offline A 0, 10 set N1 5, 50-51 online A 0, 99 read N1 4",
        f"{ONLINE}, 5 offline A, 10 set N1 5, 20 poll A Offline, 50-51 online A 0, 99 read N1 1",
        "1 Started A N1 1, 5 Stopped A N1, 10 set N1 5, 99 Started A N2 1",
        "10 set N1 5, 99 Started A N1 1",
        "1 Started A N1 1, 5 Stopped A N1, 10 set N1 5, 90-100 online A 0, 99 Started A N1 1",
        f"{ONLINE}, 5 move G N2, 6 poll A Online, 10 set N1 5, 30 poll G N2, 99 read N2 1",
        f"{ONLINE}, 5 move G N2, 6 poll A Online N1, 10 set N1 5, 30 poll G N2, 99 read N2 1",
        f"{ONLINE}, 5 move G N2, 6 poll A OfflinePending N1, 10 set N2 5, 99 read N2 1",
        "1-20 online A 0, 10 set N1 5, 99 read N1 1, 100 set N1 6, 101 read N1 6",
        f"{FAILED}, 10 set N1 5, 30 poll A OnlinePending N1, 40 poll A Online N1, 99 read N1 1",
    ],
)
def test_the_lost_write_and_its_read_are_named(log):
    assert named_by(log) == [(10, 99)]


@pytest.mark.parametrize(
    "log",
    [
        # The write has survived, was replaced, or was not read.
        "1-20 online A 0, 10 set N1 5, 50-60 move G N2 0, 99 read N2 5",
        "1-20 online A 0, 10 set N1 5, 30 set N1 1, 50-60 move G N2 0, 99 read N2 1",
        "1-20 online A 0, 10 set N1 5, 30 set N1 6, 50-60 move G N2 0, 99 read N2 6",
        "1-20 online A 0, 10 set N1 5, 50-60 move G N2 0, 99 read N1 5",
        "1-20 online A 0, 10 set N1 1, 99 read N1 1",
        "1-20 online A 0, 10 set N1 5, 30-31 offline A 0, 40 set N1 1, 99 read N1 1",
        # The read may have come first, or is on the node that the resource was leaving.
        "1-20 online A 0, 10-40 set N1 5, 30 read N1 1",
        f"{ONLINE}, 5-30 move G N2 0, 10 set N2 5, 12 read N1 1",
        # The start of another instance has overwritten it.
        f"{ONLINE}, 3-4 move H N1 0, 5-30 online B 0, 10 set N1 5, 99 read N1 2",
        # The write was certainly offline, or on another node.
        "10 set N1 5, 20-21 online A 0, 99 read N1 1",
        "1-20 online A 0, 10 set N2 5, 50-60 move G N2 0, 99 read N2 1",
        f"{ONLINE}, 5-6 offline A 0, 10 set N1 5, 50-51 online A 0, 99 read N1 1",
        f"{ONLINE}, 5 offline A, 8 poll A Offline, 10 set N1 5, 50 online A, 99 Started A N1 1",
        f"{ONLINE}, 5 move G N2, 8 poll A Online N2, 10 set N1 5, 99 read N2 1",
        f"{FAILED}, 10 set N1 5, 20 poll A Offline N1, 40 poll A Online N1, 99 read N1 1",
        f"{FAILED}, 6 offline A 0, 10 set N1 5, 20-50 online A 0, 30 poll G Pending, 99 read N1 1",
        "1 Started A N1 1, 5 Stopped A N1, 400 set N1 5, 999 Started A N1 1",
    ],
)
def test_other_writes_get_no_note(log):
    assert named_by(log) == []


def test_a_write_within_the_skew_of_a_start_gets_the_note():
    trace = tiny_log("1-9 online A 0", "10 set N1 5", "99 read N1 1", skew=2)

    has_passed, text = report_on(trace)

    assert has_passed
    assert named_lines(text) == [(3, 4)]


@pytest.mark.parametrize(("state", "lines"), [("OnlinePending", [(3, 4)]), ("Offline", [])])
def test_a_trace_without_times_gets_the_note_too(state, lines):
    call = "OnlineClusterResource" if state == "OnlinePending" else "OfflineClusterResource"
    seen = {"states": {"A": "Online"}, "registry": {"N1": {KEY: {"X": 1}}}}
    last = {"call": "Observe"} if lines else {"call": "OnlineClusterResource", "resource": "A"}
    trace = tiny_log(
        {"call": call, "resource": "A", "observed": {"states": {"A": state}}},
        {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5},
        last | {"observed": seen},
    )

    has_passed, text = report_on(trace)

    assert has_passed
    assert named_lines(text) == lines


def test_a_failure_keeps_its_own_note():
    lines = "1-20 online A 0", "21 set N1 5", "22 NodeCrash N1", "99 Started A N2 1"

    _, text = report_on(tiny_log(*lines))

    assert "without an orderly stop" in text
    assert not named_lines(text)


def test_an_offline_edit_of_another_value_hides_no_loss():
    edit = {"call": "RegSetValueEx", "node": "N2", "key": KEY, "name": "Z", "value": 3, "at": 80}
    lines = ONLINE, "21 set N1 5", "22 NodeCrash N1", "60 poll A Online N2", "70-71 offline A 0"

    _, text = report_on(tiny_log(*lines, edit, "99 read N2 1"))

    assert "lost 1 write" in text


def test_the_note_names_a_key_that_has_all_the_lost_writes():
    write = {"call": "RegSetValueEx", "node": "N1", "name": "X", "value": 5, "at": 21, "done": 21}
    writes = [write | {"key": f"{KEY}\\{name}"} for name in ("One", "Two")]
    seen = {"registry": {"N2": {KEY: {"X": 1}}}, "whole_tree": True}
    start = {"call": "Started", "resource": "A", "node": "N2", "observed": seen, "at": 99}

    _, text = report_on(tiny_log("1 Started A N1 1", *writes, "22 NodeCrash N1", start))

    assert f"{KEY} lost 2 writes" in text


def test_a_deletion_that_an_offline_write_undoes_is_not_lost():
    key = f"{KEY}\\Sub"
    start = {"N1": {KEY: {"X": 1}, key: {"X": 1}}}
    deletion = {"call": "RegDeleteTree", "node": "N1", "key": key, "at": 10}
    edit = deletion | {"call": "RegSetValueEx", "name": "Y", "value": 5, "at": 50}
    read = {"call": "Observe", "observed": {"registry": {"N1": {key: {"Y": 5}}}}, "at": 60}
    trace = tiny_log("1-20 online A 0", deletion, "30-31 offline A 0", edit, read, registry=start)

    has_passed, text = report_on(trace)

    assert has_passed
    assert not named_lines(text)


def compared(seed, view):
    """Return how the note on one simulated log compares with the plain checker."""
    run = Run(seed, kind="stray writes")
    log = PlainLog(run.text(view))
    has_passed, text = report_on(parse_trace(run.text(view), "simulated"))
    if not has_passed:  # A stray write can look like an application on a second node.
        return "not a pass"
    for number, read in named_lines(text):
        named = [write for write in log.writes if number in write.numbers]
        if named and not log.shows_loss(named[0], read):
            return "note without a loss"
    pending = (write for write in log.writes if write.begin in run.pending_writes)
    if not any(map(log.is_certainly_lost, pending)):
        return "no certain loss"
    return "named" if re.search(r" lost (the|\d+) write", text) else "loss without a note"


@pytest.mark.long(keep=["range(10, 14)"])
@pytest.mark.parametrize("seeds", [range(10, 14), range(100, 150)], ids=str)
def test_the_note_agrees_with_a_plain_checker_on_simulated_logs(seeds):
    views = [view for view in VIEWS if view != "vendor"]
    results = Counter(compared(seed, views[seed % len(views)]) for seed in seeds)

    assert results.keys() <= {"named", "no certain loss", "not a pass"}
    assert results["named"]


def test_a_loss_that_only_a_harmless_capture_allows_tests_no_restore():
    capture = {"call": "CaptureCheckpoint", "resource": "A", "checkpoint": KEY, "at": 11}
    lines = "30 poll A Online", "50-60 move G N2 0", "99 read N2 1"
    trace = tiny_log("1 online A", "10 set N1 5", capture, *lines)

    report = check_by_the_rules(trace, strict=True, require=["CKPT-RESTORE-BEFORE-ONLINE"])

    assert report.status == 3
    assert "too many" not in str(report)
    assert "the first" not in str(report)


def test_the_default_verdict_has_the_note():
    lines = "3 set N1 4", "5-30 move G N2 0", "10 set N1 5", "99 read N2 4"

    report = clusckpt.check(tiny_log(ONLINE, *lines))

    assert report.passed
    assert named_lines(" ".join(str(report).split())) == [(5, 6)]


@pytest.mark.parametrize(("deaths", "rest"), [(12, "lost 2 more"), (35, "lost 25 more")])
def test_the_count_of_further_losses(deaths, rest):
    lines = ["1 Started A N1 1"]
    for number in range(1, deaths + 1):
        lines.append(f"{10 * number} set N1 {number + 100}")
        lines.append(f"{10 * number + 5} Started A N1 1")

    report = clusckpt.check(tiny_log(*lines), strict=True, other_readings=False)

    assert report.traces[0].verdict == "undecided"  # No write has survived.
    assert str(report).count("lost 1 write") == 10
    assert rest in str(report)
