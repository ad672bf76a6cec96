"""Logs of applications with threads get their verdict."""

import json
import re

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.commands import run
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/several-writers"

FIRST_VIOLATION = {
    "recorded/8-threads.bad": 140,
    "recorded/cached.bad": 29,
    "recorded/deaf-10s.bad": 27,
    "recorded/merge.bad": 28,
    # Its times go back between two joined logs, so each group is checked alone, and A is first.
    "recorded/no-save-skew.bad": 367,
    "recorded/prune.bad": None,
    "recorded/torn.bad": 90,
    "recorded/8-threads.ok": None,
    "recorded/crash-after-stopped.ok": 28,
    "recorded/crashes.ok": None,
    "recorded/skew.ok": None,
    "recorded/stopped-early.ok": None,
    "recorded/split-heal": 419,
    "constructed/access-denied": None,
    "constructed/crash-after-stopped": 5,
    "constructed/crash-after-stopped-logged": None,
    "constructed/cut-last-line": None,
    "constructed/death-group-online": None,
    "constructed/death-late-capture": None,
    "constructed/duplicate-stopped": 6,
    "constructed/few-values": None,
    "constructed/ignored-move": 5,
    "constructed/lost-subkey": None,
    "constructed/mid-run": 4,
    "constructed/milliseconds": None,
    "constructed/mixed-time-origins": 6,
    "constructed/node-case": 5,
    "constructed/pairs-16": 37,
    "constructed/split-brain": 3,
    "constructed/stringify-AB-cut": 288,
    "constructed/threads-as-clocks": None,
    "constructed/write-after-stopped": None,
}
"""`test_whole_trees_and_failed_writes.py` has the lost subkeys, once the log shows whole trees."""

UNDECIDED = {
    "constructed/crash-after-stopped-logged": "no read shows a write that survived",
    "constructed/lost-subkey": "leaves out",
    "constructed/threads-as-clocks": "then stopped its resource",
    "recorded/prune.bad": "leaves out",
}

UNEXPECTED = {
    "constructed/duplicate-stopped",
    "constructed/ignored-move",
    "constructed/mid-run",
    "constructed/stringify-AB-cut",
}
"""These violate only in strict mode, because a line that the log lacks may explain them."""

DEFECTS = {
    "constructed/cut-last-line": "cut line",
    "constructed/duplicate-stopped": "duplicate",
    "constructed/mid-run": "no start",
    "constructed/mixed-time-origins": "times",
    "constructed/threads-as-clocks": "clocks",
}


def report_on(trace, **options):
    source = DATA / f"{trace}.jsonl" if isinstance(trace, str) else trace
    return clusckpt.check(source, other_readings=False, **options).traces[0]


def text_of(name):
    return (DATA / f"{name}.jsonl").read_text(encoding="utf-8")


@pytest.mark.long(
    keep=["constructed/*", "recorded/*-??-True", "recorded/cached.bad*", "recorded/crashes.ok*"]
)
@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize(("name", "line"), FIRST_VIOLATION.items())
def test_verdict(name, line, strict):
    report = report_on(name, strict=strict)

    verdict = "violates" if line else "undecided" if name in UNDECIDED else "conforms"
    if name in UNEXPECTED and not strict:
        assert (report.verdict, report.reason) == ("undecided", "unexpected-line")
        return

    assert (report.verdict, report.assumptions) == (verdict, ())
    assert UNDECIDED.get(name, "") in report.decisive
    assert next((violation.line for violation in report.violations), None) == line
    assert next((warning.kind for warning in report.warnings), None) == DEFECTS.get(name)
    assert report.slice is None or len(report.slice.lines) <= 16


def test_a_read_is_a_sign_of_life():
    name = "constructed/old-capture-after-read"

    assert report_on(name, strict=True).verdict == "violates"
    assert [assumption.kind for assumption in report_on(name).assumptions] == ["late capture"]


def test_two_runs_at_once_are_named():
    (violation,) = report_on("constructed/split-brain").violations

    assert_facts(violation.cause, "line 4", "App", "N1", "N2", "line 3", "two nodes")


def test_report_says_how_to_log_a_crash_after_stopped():
    name = "recorded/crash-after-stopped.ok"
    crash = {"call": "NodeCrash", "node": "N1", "at": 1798422789.1}
    logged = parse_trace(text_of(name) + json.dumps(crash), name)

    (advice,) = report_on(name, strict=True).advice
    assert_facts(
        advice,
        "line 28",
        "allowed if N1 crashed",
        "after Stopped",
        "line 27",
        "before the last capture",
    )
    assert '{"call": "NodeCrash", "node": "N1", "at": TIME}' in advice
    assert report_on(logged, strict=True).verdict == "conforms"


@pytest.mark.parametrize(
    ("name", "is_advised"),
    [
        ("constructed/crash-after-stopped", True),
        ("recorded/merge.bad", False),
        ("recorded/torn.bad", False),
    ],
)
def test_a_crash_is_suggested_only_if_it_explains_the_line(name, is_advised):
    assert any("NodeCrash" in text for text in report_on(name).advice) == is_advised


@pytest.mark.long(keep=["deaf-10s.bad"])
@pytest.mark.parametrize("name", ["merge.bad", "deaf-10s.bad"])
def test_slice_has_only_the_wrong_value_and_violates(name, tmp_path):
    done = run("check", str(DATA / f"recorded/{name}.jsonl"), "--slice", str(tmp_path))
    path = tmp_path / f"{name}.slice.jsonl"
    writes = [line.event for line in clusckpt.load_trace(path).lines if line.event.traits.is_write]

    assert len({(write.key, write.name) for write in writes}) == 1
    assert "rerun    clusckpt check --strict " in done.stderr
    assert report_on(path, strict=True).verdict == "violates"


@pytest.mark.long
def test_violation_is_reported_if_slicing_runs_out_of_work(monkeypatch):
    monkeypatch.setattr("clusckpt.checking.trace_check.ADDITION_SHARE", 0)

    assert [violation.line for violation in report_on("recorded/torn.bad").violations] == [90]


def test_replay_applies_the_stated_delay_to_overlapping_calls():
    trace = clusckpt.load_trace(DATA / "recorded/deaf-10s.bad.jsonl")
    report = clusckpt.replay(trace.header, trace.lines, clusckpt.WINDOWS_OBSERVED_RULES)

    assert report.violation.line == 27


def many_writes(count, seen, **fields):
    """Return a run in which all writes overlap, and a start that sees one value."""
    header, start, write, stop, last = map(
        json.loads, text_of("constructed/node-case").splitlines()
    )
    writes = [write | {"at": 2 + n / count, "value": n + 2} | fields for n in range(count)]
    last["observed"]["registry"]["N2"]["Software\\Acme"]["Port"] = seen
    return parse_trace("\n".join(map(json.dumps, [header, start, *writes, stop, last])), "many")


@pytest.mark.long
@pytest.mark.parametrize(("seen", "verdict"), [(7, "conforms"), (0, "unexpected-line")])
@pytest.mark.parametrize(
    ("count", "fields"), [(5_000, {"returned": "unknown", "done": None}), (20_000, {})]
)
def test_thousands_of_overlapping_writes_need_little_work(count, fields, seen, verdict):
    report = report_on(many_writes(count, seen, **fields), budget=0.02)

    assert (report.reason or report.verdict) == verdict


@pytest.mark.parametrize("strict", [False, True])
def test_undecided_report_shows_the_line_where_it_stopped(strict):
    report = clusckpt.check(
        DATA / "recorded/8-threads.bad.jsonl", strict=strict, other_readings=False, budget=0.001
    )
    first, *rest = str(report).splitlines()
    text = " ".join(" ".join(rest).split())

    assert first.endswith(": work-budget")
    assert re.fullmatch(r"cause the work budget ran out at line \d+; .* --budget", text)
