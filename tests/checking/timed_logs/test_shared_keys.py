"""Verdicts on logs of instances that share a key, and of starts that take time."""

import json
from pathlib import Path

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.commands import run
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA, matching

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/shared-keys"
KEY = "Software\\Acme"
VIOLATIONS = {
    "rule6-skip-3.bad": "N1-B.jsonl:1",
    "rule6-crash-skip-2.bad": "N1-B.jsonl:1",
    "stop-order-2.bad": "N1-Api.jsonl:40",
    "offline-edit-kept": ":5",
    "ignored-move": ":4",
    "shared-w3-s1.bad": ":288",
    "backup-w3-s1.bad": ":187",
    "stored-w3-s2.bad": ":156",
}


def name_of(path):
    return path.name.removesuffix(".jsonl")


@pytest.mark.long(keep=["*-True", "rule6-[lw]*", "offline-edit-*"])
@pytest.mark.parametrize("strict", [True, False])
@pytest.mark.parametrize("path", matching(DATA, "constructed/*", "recorded/*"), ids=name_of)
def test_verdict(path, strict):
    files = sorted(path.glob("*.jsonl")) or [path]
    report = clusckpt.check(files, strict=strict, other_readings=False)
    (trace,), lines = report.traces, str(report).splitlines()

    assert (trace.warnings, trace.assumptions) == ((), ())
    assert len(lines) < 60
    if name_of(path) in {"stop-order-2.bad", "ignored-move"} and not strict:
        assert (report.status, trace.reason) == (3, "unexpected-line")
    elif place := VIOLATIONS.get(name_of(path)):
        assert report.status == 1
        assert lines[0].endswith(f"{place} (windows-observed)")
    else:
        assert report.status == 0
        is_shared = "rule6" in name_of(path) or "shared" in name_of(path)
        assert any("clusckpt review" in advice for advice in trace.advice) == is_shared


def started(at, resource, node, **values):
    seen = {"registry": {node: {KEY: values}}, "whole_tree": True}
    return {"at": at, "call": "Started", "resource": resource, "node": node, "observed": seen}


def stopped(at, resource, node):
    return {"at": at, "call": "Stopped", "resource": resource, "node": node}


def write(at, node="N1"):
    return {"at": at, "call": "RegSetValueEx", "node": node, "key": KEY, "name": "Port", "value": 9}


def poll(at, state, owner="N1"):
    return {
        "at": at,
        "call": "Observe",
        "observed": {"states": {"A": state}, "owners": {"G": owner}},
    }


def checked(*lines, strict=True, check=clusckpt.check):
    """A starts with Port 1 on N1, and B with Port 2 on N2."""
    header = (DATA / "constructed/rule6-logged-crash.jsonl").read_text().splitlines()[0]
    trace = parse_trace("\n".join([header, *map(json.dumps, lines)]), "log")
    return check(trace, strict=strict, other_readings=False, allow_untested=True).traces[0]


FIRST = started(1, "A", "N1", Port=1)
RAN, KEPT = [FIRST, stopped(5, "A", "N1")], started(402, "A", "N1", Port=9)
CRASH = {"at": 5, "call": "NodeCrash", "node": "N1"}


@pytest.mark.long(
    keep=["lines13-violates", "lines12-conforms", "lines9-conforms", "lines2-conforms"]
)
@pytest.mark.parametrize(
    ("lines", "verdict"),
    [
        ([*RAN, poll(399, "OnlinePending"), write(400), KEPT], "conforms"),
        ([*RAN, write(400), poll(401, "OnlinePending"), KEPT], "violates"),
        ([*RAN, write(400), KEPT | {"at": 399, "done": 402}], "conforms"),
        ([*RAN, write(400), KEPT | {"at": 401, "done": 402}], "violates"),
        ([*RAN, started(9, "B", "N1", Port=2), write(400), KEPT], "conforms"),
        ([*RAN, started(9, "B", "N2", Port=2), write(400), KEPT], "violates"),
        (
            [*RAN, started(9, "B", "N1", Port=2), stopped(10, "B", "N1"), write(400), KEPT],
            "violates",
        ),
        ([FIRST, CRASH, write(6, "N2"), started(9, "A", "N2", Port=9)], "violates"),
        ([FIRST, CRASH, write(6, "N2"), started(9, "A", "N2", Port=1)], "conforms"),
        ([FIRST, write(400), KEPT | {"at": 399, "done": 402}], "conforms"),
        ([FIRST, started(6, "B", "N1", Port=1)], "violates"),
        ([FIRST, started(1.2, "B", "N1", Port=1)], "conforms"),
        ([FIRST, poll(2, "OnlinePending"), poll(4, "OfflinePending"), RAN[1]], "conforms"),
        ([FIRST, poll(2, "Offline"), RAN[1]], "violates"),
        ([*RAN, poll(6, "Offline", "N2"), poll(7, "OnlinePending", "N2")], "conforms"),
    ],
)
def test_a_start_takes_time_only_where_the_log_gives_a_reason(lines, verdict):
    assert checked(*lines, check=check_by_the_rules).verdict == verdict


def test_a_pass_names_the_overwrite():
    lost, review = checked(FIRST, started(6, "B", "N1", Port=2)).advice

    assert lost.startswith(f"A lost Port = 1 in {KEY} on N1 at <trace 1>:3, when B started")
    assert "clusckpt review" in review
    assert checked(FIRST, started(6, "B", "N2", Port=2)).advice == ()


@pytest.mark.long
def test_an_overwrite_names_only_what_was_lost_and_advice_that_works(tmp_path, monkeypatch):
    """A0 has written both of its jobs again by the time that A1 logs its start."""
    monkeypatch.chdir(DATA / "python-processes/overwrite")
    report = clusckpt.check("header.jsonl", "N0.jsonl", "N1.jsonl", strict=True)
    design = tmp_path / "cluster.json"
    cluster = json.loads(Path("header.jsonl").read_text())["cluster"]
    for resource in cluster["resources"]:
        resource["possible_owners"] = cluster["nodes"]
    design.write_text(json.dumps(cluster))
    lost, review = report.traces[0].advice

    assert_facts(
        lost,
        "A0 lost",
        "Database = 'data0' in Software\\Litware",
        "N0",
        "N0.jsonl:33",
        "A1 started",
        "restored",
    )
    assert_facts(
        review,
        "CKPT-INSTANCES allows",
        "its own key",
        '"cluster"',
        "header",
        "cluster.json",
        "possible_owners",
    )
    assert review.endswith(" clusckpt review cluster.json")
    assert (result := run("review", design)).returncode == 1
    assert "repair" in result.stdout.lower()


def test_a_value_is_lost_unless_it_is_replaced_before_the_start_ends():
    later = checked(FIRST, started(6, "B", "N1", Port=2), write(7))

    assert later.advice[0].startswith("A lost Port = 1 ")
    assert checked(FIRST, write(5), started(6, "B", "N1", Port=9)).advice == ()
    assert (
        checked(FIRST, write(5), started(6, "B", "N1", Port=2))
        .advice[0]
        .startswith("A lost Port = 9 ")
    )


def test_an_overwrite_names_three_values_and_counts_the_rest():
    writes = [write(2 + index) | {"name": name} for index, name in enumerate("WXYZ")]
    lost, _ = checked(FIRST, *writes, started(9, "B", "N1", Port=2)).advice

    assert lost.startswith(
        f"A lost Port = 1 in {KEY}, W = 9 in {KEY}, X = 9 in {KEY} and 2 other values on N1 at "
    )


def test_a_value_that_no_line_wrote_is_named(monkeypatch):
    """N1 was killed after a write, and before the only line for it."""
    monkeypatch.chdir(DATA / "python-processes/killed")
    report = clusckpt.check("header.jsonl", "N0.jsonl", "N1.jsonl", strict=True)

    assert report.status == 1
    assert (
        "warning N0.jsonl:15: no line wrote A0_job2 = 380002, and the header does not have it; if "
        'a process was killed during that write, log each write twice: with "begin" before it and '
        '"end" after it'
    ) in str(report).splitlines()


@pytest.mark.parametrize("old", [1, {"type": "REG_DWORD", "hex": "01000000"}])
def test_an_old_value_is_not_called_unwritten(old):
    trace = checked(FIRST, write(2), write(200) | {"value": 8}, started(201, "A", "N2", Port=old))

    assert (trace.verdict, trace.warnings) == ("violates", ())


def test_an_unwritten_value_is_blamed_on_the_log_only_after_a_death():
    wrong = started(9, "A", "N2", Port=7)

    assert [warning.kind for warning in checked(FIRST, wrong).warnings] == ["no write"]
    assert checked(*RAN, wrong).warnings == ()


REQUEST = {"at": 7, "call": "OnlineClusterResource", "resource": "A", "returned": 997}


@pytest.mark.parametrize(
    ("before", "kinds"),
    [
        ([poll(7, "OnlinePending", "N2")], []),
        ([poll(7, "OnlinePending", "N2"), poll(7.5, "Online", "N2")], []),
        ([REQUEST], []),
        ([], ["no start"]),
        ([REQUEST | {"at": 0.5}], ["no start"]),
    ],
)
def test_a_write_during_a_logged_start_needs_no_earlier_started(before, kinds):
    pid = write(8, "N2") | {"name": "Pid"}
    trace = checked(FIRST, CRASH, *before, pid, started(9, "A", "N2", Port=2, Pid=9))

    assert (trace.verdict, [warning.kind for warning in trace.warnings]) == ("violates", kinds)


def test_a_trace_without_times_names_the_overwrite_too():
    online = [{"call": "OnlineClusterResource", "resource": name} for name in "AB"]
    advice = checked(*online, {"call": "NodeCrash", "node": "N2"}).advice

    assert advice[0].startswith(f"A lost Port = 1 in {KEY} on N1 at <trace 1>:4")


@pytest.mark.parametrize(
    ("state", "verdict"), [("Online", "violates"), ("OnlinePending", "conforms")]
)
def test_a_read_after_a_pending_move_counts_unless_a_poll_excuses_it(state, verdict):
    online = {"at": 1, "call": "OnlineClusterResource", "resource": "A", "returned": 0}
    move = {
        "at": 2,
        "done": 3,
        "call": "MoveClusterGroup",
        "group": "G",
        "node": "N2",
        "returned": 997,
    }
    read = {"at": 5, "call": "Observe", "observed": {"registry": {"N2": {KEY: {"Port": 2}}}}}

    assert (
        checked(online, move, read, poll(6, state, "N2"), poll(7, "Online", "N2")).verdict
        == verdict
    )
