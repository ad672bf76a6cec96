"""Event log entries, rare events and time limits in a timed log."""

import pytest

from tests.support.checking.ordinary_traces import only
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


@pytest.mark.parametrize(
    ("entry", "verdict"),
    [
        ({"id": 1024}, "conforms"),
        ({"id": 1024, "resource": "a", "about": KEY.upper()}, "conforms"),
        ({"id": 1024, "about": "Software\\Other"}, "violates"),
    ],
)
def test_only_an_entry_about_the_checkpoint_excuses_a_failed_restore(entry, verdict):
    opened = {"at": 0, "done": 0, "call": "RegOpenKeyEx", "node": "N2", "key": KEY}
    seen = {"logged": [entry], "registry": {"N2": {KEY: {"X": 2}}}}
    move = {"at": 3, "done": 4, "call": "MoveClusterGroup", "group": "G", "node": "N2"}
    log = tiny_log(opened, "1 online A 0", "2 set N1 5", move | {"returned": 0, "observed": seen})

    assert only(log, strict=True).verdict == verdict


@pytest.mark.parametrize(("quorum", "verdict"), [("full", "conforms"), ("online", "violates")])
def test_a_full_quorum_excuses_a_lost_save(quorum, verdict):
    change = {"at": 2, "done": 2, "call": "QuorumChange", "quorum": quorum}
    log = tiny_log("1 Started A N1", change, "3 set N1 5", "4 Stopped A N1", "5 Started A N2 1")

    assert only(log, strict=True, check=check_by_the_rules).verdict == verdict


@pytest.mark.parametrize(("skew", "verdict"), [(5, "conforms"), (0, "violates")])
def test_the_capture_delay_allows_for_the_skew(skew, verdict):
    crash = {"at": 65, "done": 65, "call": "NodeCrash", "node": "N1", "clock": "N2"}
    poll = {"at": 64, "done": 64, "call": "Observe", "clock": "N1"}
    alive = poll | {"observed": {"registry": {"N1": {KEY: {"X": 5}}}}}
    log = tiny_log("1 Started A N1", "2 set N1 5", alive, crash, "90 Started A N2 1", skew=skew)

    assert only(log, strict=True, check=check_by_the_rules).verdict == verdict


def test_a_resource_without_a_log_may_be_slow_beside_one_that_has_a_log():
    log = tiny_log("1 Started A N1", "2 online B", "300 set N2 5", "301 read N2 2")

    assert only(log, strict=True).verdict == "violates"
    assert only(log).verdict == "undecided"
    assert only(log).assumptions
