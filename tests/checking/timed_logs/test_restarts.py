"""A start that no line states excuses no lost write."""

import pytest

from tests.support.checking.timed_lines import (
    HEADER,
    KEY,
    in_every_order,
    outcome,
    poll,
    read,
    request,
    sample,
    seen,
    write,
)
from tests.support.samples import TEST_DATA
from tests.support.simulation.saved_forms import write_files

DATA = TEST_DATA / "traces/restarts"
EXPECTED = {
    "failed-stop-polled.ok": "unexpected-line",
    "lost-write-alarm.ok": "conforms",
    "passive-read.ok": "lost-write",
    "restart-after-failure.bad": "lost-write",
    "restart-after-polled-failure.bad": "lost-write",
    "restart-then-early-move.bad": "lost-write",
    "restart-then-pending-move.bad": "lost-write",
    "restart-with-only-at.bad": "lost-write",
    "stop-of-provider.bad": "lost-write",
    "stop-without-start.bad": "lost-write",
    "unseen-failover.bad": "lost-write",
    "write-vanishes-after-failover.bad": "lost-write",
}


@pytest.mark.parametrize("name", EXPECTED)
def test_sample(name):
    assert outcome(sample(DATA, name)) == EXPECTED[name]


@pytest.mark.parametrize(
    ("next_lines", "expected"),
    [
        ([], "lost-write"),
        ([poll(115, "Failed")], "conforms"),
        ([request(115, "OnlineClusterResource", resource="A")], "conforms"),
        ([poll(115, "Online"), read(116, "N1", Port=4)], "conforms"),
    ],
)
def test_an_edit_after_a_failure_needs_a_line_that_shows_it_offline(next_lines, expected, tmp_path):
    before = [request(1, "OnlineClusterResource", resource="A"), write(5, "N1", 4)]
    before += poll(90, "Online"), poll(100, "Failed"), write(111, "N1", 5)
    move = request(120, "MoveClusterGroup", group="G", node="N2")
    after = [move, poll(126, "Online", "N2"), read(127, "N2", Port=4)]

    assert in_every_order(tmp_path, [*before, *next_lines, *after]) == expected


STOP = request(50, "OfflineClusterResource", resource="A")
MOVE = request(50, "MoveClusterGroup", group="G", node="N2")


def edit_and_start(tmp_path, *lines, node="N1", left_out=(), **options):
    start = request(60, "OnlineClusterResource", resource="A")
    rows = HEADER, *lines, start, read(70, node, Port=1)
    header, *kept = ({name: row[name] for name in row if name not in left_out} for row in rows)
    return outcome(write_files(header, [kept], tmp_path / "log"), **options)


@pytest.mark.parametrize("left_out", [(), ("done", "skew")])
@pytest.mark.parametrize(
    ("first", "expected"),
    [
        ([], "lost-write"),
        ([poll(1, "Offline")], "conforms"),
        ([request(1, "OfflineClusterResource", resource="A")], "conforms"),
    ],
)
def test_a_stop_without_a_start_excuses_no_earlier_write(first, expected, left_out, tmp_path):
    assert edit_and_start(tmp_path, *first, write(5, "N1", 5), STOP, left_out=left_out) == expected


def test_a_script_stops_the_resource_within_the_skew(tmp_path):
    start = request(51.01, "OnlineClusterResource", resource="A")
    lines = write(49.99, "N1", 5), STOP, start, read(52.02, "N1", Port=1)

    assert in_every_order(tmp_path, [line | {"clock": "N1"} for line in lines]) == "lost-write"


@pytest.mark.parametrize("stop", [STOP | {"returned": "unknown"}, STOP | {"returned": 1722}, MOVE])
def test_any_request_that_may_stop_the_resource_counts(stop, tmp_path):
    node = stop.get("node", "N1")

    assert edit_and_start(tmp_path, write(5, "N1", 5), stop, node=node) == "lost-write"


@pytest.mark.parametrize(
    ("lines", "node"),
    [
        ([write(5, "N1", 5)], "N1"),
        ([MOVE, write(55, "N2", 5)], "N2"),
        ([write(5, "N2", 5), MOVE], "N2"),
    ],
)
def test_an_edit_needs_no_poll_if_no_request_may_have_stopped_its_writer(lines, node, tmp_path):
    assert edit_and_start(tmp_path, *lines, node=node) == "conforms"


def test_a_complete_log_begins_with_every_resource_offline(tmp_path):
    assert edit_and_start(tmp_path, write(5, "N1", 5), STOP, strict=True) == "conforms"


def test_so_does_a_test(checkpoint_oracle, checkpoint_cluster):
    checkpoint_oracle.begin(checkpoint_cluster(resources={"A": [KEY]}))
    start = request(60, "OnlineClusterResource", resource="A")
    checkpoint_oracle.saw(**write(5, "N1", 5))
    for line in STOP, start:
        checkpoint_oracle.saw(**line)
    checkpoint_oracle.saw("Observe", at=70, done=70, **seen("N1", Port=1))
    checkpoint_oracle.check()

    assert [verdict.value for verdict, _ in checkpoint_oracle.verdicts()] == ["conforms"]
