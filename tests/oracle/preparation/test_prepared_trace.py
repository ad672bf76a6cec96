"""A trace is prepared once: as plain events, or as a history if the file has no fixed order."""

import pytest

from clusckpt.oracle.preparation import prepare
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

ONLINE = {"call": "OnlineClusterResource", "resource": "A", "returned": 0}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5, "returned": 0}


def prepared(*lines, **header):
    trace = tiny_log(*lines, **header)
    return prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)


def test_plain_lines_are_not_read():
    trace = tiny_log(ONLINE, WRITE)
    lines = iter(trace.lines)

    assert prepare(trace.header, lines, WINDOWS_OBSERVED_RULES).history is None
    assert len([*lines]) == 2


@pytest.mark.parametrize(
    ("lines", "is_timed", "has_choices"),
    [
        (["1 Started A N1", "2 set N1 5"], True, False),
        ([ONLINE | {"at": 1, "done": 3}, WRITE | {"at": 2}], True, True),
        ([ONLINE, WRITE | {"returned": "unknown"}], False, True),
    ],
    ids=["an application's lines", "calls that overlap", "an unknown outcome"],
)
def test_history(lines, is_timed, has_choices):
    history = prepared(*lines).history

    assert (history.is_timed, history.has_choices) == (is_timed, has_choices)


def test_lines_of_a_history_are_in_the_order_of_their_times():
    trace = prepared("3 Stopped A N1", "1 Started A N1", "2 set N1 5")

    assert [line.number for line in trace.lines] == [3, 4, 2]


def test_call_with_an_unknown_outcome_may_have_no_effect():
    _, write = prepared(ONLINE, WRITE | {"returned": "unknown"}).history.ways.values()

    assert [type(step.event).__name__ for step in write] == ["RegSetValueEx", "Observe"]


def test_other_rules_share_the_history():
    trace = prepared("1 Started A N1")

    assert trace.under(MSCS_PAGE_RULES).history is trace.history
