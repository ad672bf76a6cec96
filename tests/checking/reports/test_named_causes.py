"""`check` blames a capture only if a change needed one, and still diagnoses the lost setting."""

import pytest

import clusckpt
from clusckpt_spec.register import RuleID
from tests.support.messages import assert_facts
from tests.support.oracle.histories.tiny_logs import tiny_log


def check(text):
    log = tiny_log(*text.split(", "))
    (trace,) = clusckpt.check(log, strict=True, other_readings=False).traces
    return trace


@pytest.mark.parametrize(
    "log",
    [
        "1 online A 0, 3 read N1 9",
        "1 online A 0, 2 NodeCrash N1, 3 poll A Online N2, 4 read N2 9",
    ],
    ids=["first start", "failover"],
)
def test_wrong_data_from_the_initial_copy_is_blamed_on_the_restore(log):
    assert check(log).violations[0].rule == RuleID.RESTORE_BEFORE_ONLINE


def test_wrong_data_after_a_change_is_blamed_on_the_capture():
    trace = check("1 online A 0, 2 set N1 5, 3 move G N2 0, 4 read N2 9")

    assert trace.violations[0].rule == RuleID.CAPTURE_ONLINE


def test_a_violation_that_is_named_after_its_cause_keeps_its_diagnosis():
    """The start shows the violation, but the capture is the likelier cause."""
    trace = check("1 online A 0, 2 set N1 5, 3 offline A 0, 4 online A 0, 5 read N1 1")

    assert trace.violations[0].rule == RuleID.CAPTURE_ONLINE
    assert_facts(" ".join(trace.lost_setting), "Line 3", "X is set on N1", "Line 6")
