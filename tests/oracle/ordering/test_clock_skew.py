"""Lines from skewed clocks are checked in exactly the orders that their timestamps allow."""

import pytest

from clusckpt import check
from clusckpt.oracle import Report, VerdictKind, replay
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.preparation.history import History
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    MoveClusterGroup,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from tests.support.oracle.histories.tiny_logs import tiny_log

KEY = "Software\\Acme"
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("G", owner="N1"),),
    (Resource("A", group="G", registry_checkpoints=(RegistryCheckpoint(KEY),)),),
)
WRITE, MOVE = RegSetValueEx("N1", KEY, "v", "new"), MoveClusterGroup("G", "N2")
SEEN = Observation(registry={"N2": {KEY: {"v": "new"}}})


def _replayed(skew: float | None, *moments: tuple[AnyEvent, float, str]) -> Report:
    """Replay a trace in which A comes online, timed lines follow, and a move shows the value."""
    header = Header(TRACE_FORMAT, CLUSTER, registry={"N1": {KEY: {"v": "old"}}}, skew=skew)
    lines = [TraceLine(2, OnlineClusterResource("A"), 0, None, 0.0, "N1")]
    for number, (event, at, clock) in enumerate(moments, start=3):
        seen = SEEN if event is MOVE else None
        lines.append(TraceLine(number, event, 0, seen, at, clock))
    return replay(header, lines, MSCS_PAGE_RULES)


def test_lines_within_the_skew_may_be_reordered() -> None:
    """A move that one node logs a second before a write may have come after it."""
    report = _replayed(2.0, (MOVE, 10.0, "N2"), (WRITE, 11.0, "N1"))

    assert report.kind is VerdictKind.CONFORMS
    assert report.explained == 3


def test_lines_far_apart_are_in_order() -> None:
    """Positive control: five seconds exceed the allowed clock skew."""
    report = _replayed(2.0, (MOVE, 10.0, "N2"), (WRITE, 15.0, "N1"))

    assert report.kind is VerdictKind.VIOLATES
    assert report.violation is not None
    assert report.violation.line == 3


def test_lines_of_one_clock_are_in_order() -> None:
    """Clock skew applies only between different nodes."""
    report = _replayed(2.0, (MOVE, 10.0, "N1"), (WRITE, 10.5, "N1"))

    assert report.kind is VerdictKind.VIOLATES


def test_file_order_applies_without_a_skew() -> None:
    assert _replayed(None, (MOVE, 10.0, "N2"), (WRITE, 11.0, "N1")).kind is VerdictKind.VIOLATES
    assert _replayed(None, (WRITE, 11.0, "N1"), (MOVE, 10.0, "N2")).kind is VerdictKind.CONFORMS


def test_trace_that_fits_no_order_violates() -> None:
    """A value that was never written is wrong in every order."""
    other = RegSetValueEx("N1", KEY, "v", "third")
    report = _replayed(2.0, (MOVE, 10.0, "N2"), (other, 11.0, "N1"))

    assert report.kind is VerdictKind.VIOLATES


def test_a_search_that_is_cut_short_is_undecided():
    """With any budget the verdict is right or undecided: an order that was not tried may fit."""
    header = Header(TRACE_FORMAT, CLUSTER, skew=2.0)
    lines = [
        TraceLine(2, OnlineClusterResource("A"), 0, None, 0.0, "N1"),
        TraceLine(3, MOVE, 0, None, 10.0, "N2"),
        TraceLine(4, WRITE, 0, None, 11.0, "N1"),
        TraceLine(5, OnlineClusterResource("A"), None, SEEN, 20.0, "N1"),
    ]
    assert replay(header, lines, MSCS_PAGE_RULES).kind is VerdictKind.CONFORMS

    kinds = set()
    for units in range(0, 40_000, 500):
        with work_budget(units):
            kinds.add(replay(header, lines, MSCS_PAGE_RULES).kind)

    assert kinds == {VerdictKind.UNDECIDED, VerdictKind.CONFORMS}


def test_logs_may_be_concatenated():
    """The last line of the file belongs before lines that are far apart from each other."""
    other = RegSetValueEx("N2", KEY, "w", 1)
    report = _replayed(2.0, (MOVE, 10.0, "N2"), (other, 50.0, "N2"), (WRITE, 5.0, "N1"))

    assert (report.kind, report.order) == (VerdictKind.CONFORMS, ((5, 3, 4),))


def test_a_clock_may_step_back():
    """Timestamps that contradict the order of one clock's lines do not constrain other clocks."""
    other = RegSetValueEx("N2", KEY, "w", 1)
    report = _replayed(2.0, (MOVE, 30.0, "N2"), (other, 10.0, "N2"), (WRITE, 20.0, "N1"))

    assert report.kind is VerdictKind.CONFORMS


def test_a_long_window_is_searched_completely():
    """Sixty lines of unknown order have few prefixes if they come from two clocks."""
    writes = [(RegSetValueEx("N2", KEY, "w", n), 10 + n / 100, "N2") for n in range(58)]
    wrong = RegSetValueEx("N1", KEY, "v", "third")

    assert _replayed(2.0, (MOVE, 10.0, "N2"), *writes, (WRITE, 11.0, "N1")).explained == 61
    assert _replayed(2.0, (MOVE, 10.0, "N2"), *writes, (wrong, 11.0, "N1")).violation.line == 3


def test_line_without_a_timestamp_is_not_reordered() -> None:
    """It also separates the lines before it from the lines after it."""
    lines = [
        TraceLine(2, WRITE, 0, None, 10.0, "N1"),
        TraceLine(3, WRITE, 0),
        TraceLine(4, MOVE, 0, None, 10.0, "N2"),
    ]

    assert not History(Header(TRACE_FORMAT, CLUSTER, skew=60.0), lines).has_choices


@pytest.mark.parametrize(("last", "verdict"), [(5, "conforms"), (7, "violates")])
def test_a_read_on_another_clock_does_not_reorder_the_writes_of_one_node(last, verdict):
    """The skew lets the first read follow both writes, but the 5 still replaces the 7."""
    seen = {"registry": {"N1": {KEY: {"X": 5}}}}
    read = {"at": 10, "done": 10, "call": "Observe", "clock": "N2", "observed": seen}
    lines = "1 Started A N1", read, "12 set N1 7", "13 set N1 5", f"30 read N1 {last}"

    (report,) = check(tiny_log(*lines, skew=5), other_readings=False, allow_untested=True).traces

    assert report.verdict == verdict
