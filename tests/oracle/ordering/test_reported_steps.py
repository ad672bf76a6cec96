"""The steps of a report show each call as the log has it, and each read where it can be true."""

import pytest

from clusckpt.oracle import VerdictKind
from clusckpt.oracle.decision.passes import full_report
from clusckpt.oracle.preparation import prepare
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats import events
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

ONLINE = {"call": "OnlineClusterResource", "resource": "A", "returned": 0}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5, "returned": 0}


def seen(value):
    return {"observed": {"registry": {"N1": {KEY: {"X": value}}}}}


def accepted_steps(*lines):
    trace = tiny_log(*lines)
    report = full_report(prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES))
    assert report.kind is VerdictKind.CONFORMS
    return report.run


def test_calls_that_overlap_nothing_are_one_step_each_with_their_status_and_observation():
    steps = accepted_steps("1 online A 0", WRITE | {"at": 2, "done": 3} | seen(5))

    assert [(step.number, step.returned) for step in steps] == [(2, 0), (3, 0)]
    assert steps[-1].observed


def test_an_observation_comes_after_the_overlapping_write_that_it_saw():
    steps = accepted_steps("1 online A 0", WRITE | {"at": 2, "done": 6} | seen(6), "4 set N1 6")

    assert [(step.number, bool(step.observed)) for step in steps[1:]] == [
        (3, False),
        (4, False),
        (3, True),
    ]


def test_a_write_without_an_outcome_that_a_read_contradicts_is_left_out():
    steps = accepted_steps(ONLINE, WRITE | {"returned": "unknown"}, {"call": "Observe"} | seen(1))

    assert not any(isinstance(step.event, events.RegSetValueEx) for step in steps)


def test_a_move_that_no_line_logs_belongs_to_the_start_that_shows_it():
    steps = accepted_steps("1 Started A N1", "2 Stopped A N1", "3 Started A N2", "4 set N2 5")
    moves = [step for step in steps if isinstance(step.event, events.MoveClusterGroup)]

    assert [step.number for step in moves if step.event.node == "N2"] == [4]


@pytest.mark.parametrize(("value", "has_effect"), [(5, True), (1, False)])
def test_a_write_that_never_returned_is_without_effect_only_if_the_run_omits_it(value, has_effect):
    lines = "1 Started A N1", "3 set N1 5 unknown", f"4 read N1 {value}", "5 Stopped A N1"
    trace = tiny_log(*lines, "9 Started A N2 2")

    report = full_report(prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES))
    is_marked = any(step.variant for step in report.run if step.number == 3)

    assert report.kind is VerdictKind.VIOLATES
    assert is_marked != has_effect
