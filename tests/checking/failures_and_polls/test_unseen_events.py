"""A report says where its verdict depends on something that no line shows."""

import html

import pytest

import clusckpt
from tests.support.commands import run
from tests.support.messages import assert_facts
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "traces/polls"
CONDITIONAL = "allowed only if"
UNSEEN = "cannot show what happens between them"
WRITTEN = "1 online A 0, 5 set N1 5"


def checked(log, *more, **header):
    if isinstance(log, str):
        log = tiny_log(*log.split(", "), *more, **header)
    (trace,) = clusckpt.check(log, strict=True, other_readings=False).traces
    assert not trace.errors
    return trace


def advice(trace, words):
    return [text for text in trace.advice if words in text]


def read(at, node, values, key=KEY):
    seen = {"registry": {node: {key: values}}, "whole_tree": True}
    return {"at": at, "call": "Observe", "observed": seen}


@pytest.mark.parametrize("path", matching(DATA, "ambiguous/*"), ids=lambda path: path.stem)
def test_a_wrong_verdict_says_what_it_rests_on(path):
    trace = checked(path)

    is_doubted = bool(advice(trace, CONDITIONAL)) or trace.reason == "lost-write"
    counts = is_doubted, len(advice(trace, UNSEEN))
    assert counts == ((1, 0) if path.stem.endswith(".bad") else (0, 1))


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_every_format_has_the_sentences(form, tmp_path):
    names = "restart-between-polls.ok", "move-error-then-restart-loses-write.bad"
    paths = [str(DATA / f"ambiguous/{name}.jsonl") for name in names]
    output = tmp_path / "report"
    options = "--reading", "windows-observed", "--format", form, "--output", str(output)

    run("check", "--strict", *options, *paths)

    text = " ".join(html.unescape(output.read_text("utf-8")).split())
    assert_facts(text, UNSEEN, "Started and Stopped", CONDITIONAL)
    assert "is taken to have failed" in text


@pytest.mark.long(keep=["1 Started A N1, 5 set N1 5, *", "*poll A Online N1, 99 read N1"])
@pytest.mark.parametrize(
    "lines",
    [
        f"{WRITTEN}, 6 poll A Failed N1, 7 poll A Online N1, 99 read N1",
        f"{WRITTEN}, 6 read N1 5, 7 poll A Online N2, 99 read N2",
        f"{WRITTEN}, 6 poll A Online N2, 7 poll A Online N1, 99 read N1",
        f"{WRITTEN}, 6 poll A Online N2, 7 move G N1 0, 99 read N1",
        f"{WRITTEN}, 6 poll A Failed N1, 7 poll A Failed N2, 8 online A 0, 99 read N2",
        "1 Started A N1, 5 set N1 5, 9 Started A N2",
        "1 Started A N1, 5 set N1 5, 6 poll A Failed, 7 Stopped A N1, 9 Started A N2",
    ],
)
def test_a_pass_names_a_write_only_if_it_was_lost(lines):
    kept, lost = checked(f"{lines} 5"), checked(f"{lines} 1")

    assert (kept.reason or "nothing-tested", advice(kept, " lost ")) == ("nothing-tested", [])
    assert kept.verdict != "violates"
    (text,) = advice(lost, CONDITIONAL)
    assert_facts(text, KEY, "1 write", "from <trace 1>:3 on")


def test_a_loss_in_a_stop_that_only_a_poll_shows_is_named():
    trace = checked(f"{WRITTEN}, 6 poll A OfflinePending N1, 7 poll A Online N1, 99 read N1 1")

    assert trace.verdict == "undecided"
    assert "the write of line 3 was lost" in trace.decisive


@pytest.mark.parametrize(
    "write",
    [
        {"call": "RegDeleteValue", "key": KEY, "name": "X"},
        {"call": "RegSetValueEx", "key": KEY, "name": "New", "value": 5},
        {"call": "RegSetValueEx", "key": f"{KEY}\\Sub", "name": "New", "value": 5},
        {"call": "RegCreateKeyEx", "key": f"{KEY}\\Sub"},
    ],
)
def test_any_lost_write_is_named_despite_a_later_one(write):
    later = {"at": 7, "call": "RegSetValueEx", "node": "N2", "key": KEY, "name": "Y", "value": 7}
    lines = {"at": 5, "node": "N1", **write}, "6 poll A Online N2", later

    trace = checked("1 online A 0", *lines, read(9, "N2", {"X": 1, "Y": 7}))

    assert_facts(*advice(trace, CONDITIONAL), "1 write", "from <trace 1>:3 on")


def test_a_loss_by_a_logged_failure_is_unconditional_and_hides_no_other():
    logged = "6 FailClusterResource A, 7 poll A Failed N1, 8 poll A Online N1, 9 read N1 1"

    trace = checked(f"{WRITTEN}, {logged}, 10 set N1 6, 11 poll A Online N2, 12 read N2 1")

    first, second = advice(trace, " lost ")
    assert_facts(first, "from <trace 1>:3 on", "allowed, because")
    assert_facts(second, "from <trace 1>:8 on", CONDITIONAL, "failover")


@pytest.mark.parametrize(
    "edit",
    ["5 set N2 5", "4 poll A Failed N1, 5 set N1 5", "4 offline A 0, 5 set N1 5, 6 online A 0"],
)
def test_an_offline_change_is_not_lost_by_a_later_failover(edit):
    trace = checked(f"1 online A 0, {edit}, 8 poll A Online N2, 9 read N2 1")

    assert trace.inferred
    assert not advice(trace, " lost 1 write")


@pytest.mark.parametrize(
    ("lines", "last", "is_said"),
    [
        (WRITTEN, "9 read N1 1", True),
        (WRITTEN, "9 read N1 2", True),
        (WRITTEN, "9 poll G Offline", True),
        (WRITTEN, "9 move G N2 5038", True),
        (f"{WRITTEN}, 6 Started B N2", "9 poll A Offline", True),
        (WRITTEN, "9 read N1 99", False),
        (WRITTEN, read(9, "N1", {}), False),
        (WRITTEN, read(9, "N1", None), False),
        (WRITTEN, read(9, "N1", {"X": 1}, "Software\\Other"), False),
        (WRITTEN, "9 NodeJoin N2", False),
        ("1 Started A N1, 5 set N1 5, 6 online B 0, 10 Stopped A N1", "9 poll A Offline", False),
        ("1 Started A N1, 5 set N1 5", "9 read N1 1", False),
    ],
)
def test_a_violation_mentions_polls_only_if_they_could_mislead(lines, last, is_said):
    trace = checked(lines, last)

    assert (trace.verdict, len(advice(trace, UNSEEN))) == ("violates", is_said)


def test_a_trace_that_a_test_saved_has_every_call():
    trace = checked(WRITTEN, "9 read N1 1", conform={"settled": True})

    assert (trace.verdict, advice(trace, UNSEEN)) == ("violates", [])


@pytest.mark.parametrize("path", matching(DATA, "without-done/*"), ids=lambda path: path.stem)
def test_a_failure_in_a_trace_without_done_gets_advice(path):
    trace = checked(path)

    assert (trace.verdict, advice(trace, UNSEEN)) == ("violates", [])
    assert advice(trace, 'add "at" and "done"')


@pytest.mark.parametrize(
    ("lines", "is_refused"),
    [
        ("1 Started A N1, 2 move G N2 1460, 3 Stopped A N1, 4 Started A N2", False),
        ("1 Started A N1, 2-9 move G N2 5942, 3 Stopped A N1, 4 Started A N1", False),
        ("1 Started A N1, 2 offline A 1460, 3 poll A Online, 4 Stopped A N1", False),
        ("1 online A 1460, 400 Started A N1", False),
        ("1 online A 0, 2 move G N2 5942, 3 poll A OnlinePending N1", False),
        ("1 Started A N1, 2 move G N2 5, 3 move G N2, 4 Stopped A N1, 5 Started A N2", True),
        ("1 online A 0, 2 move G N2 5, 3 poll A Online N1", True),
    ],
)
def test_a_request_is_not_called_refused_if_lines_show_its_effect(lines, is_refused):
    (found,) = (found for found in checked(lines).inferred if found.kind.endswith("request"))

    assert (found.kind == "refused request") is is_refused
    assert ("is taken as refused" if is_refused else "may have taken effect") in found.text
