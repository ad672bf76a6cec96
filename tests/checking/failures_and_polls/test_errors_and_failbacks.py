"""Requests that return an error, and groups that fail back. Each still has to save its keys."""

import pytest

from clusckpt import check
from clusckpt.checking import CheckOptions
from clusckpt.checking.options import decision_for
from clusckpt.oracle.decision import BudgetedLines
from tests.support.oracle.histories.tiny_logs import tiny_log

WRITTEN = "1 online A 0, 5 set N1 5"
RUNNING = "1 Started A N1, 5 set N1 5"
PREFERS_N1 = {"groups": [{"name": "G", "owner": "N1", "preferred_owners": ["N1", "N2"]}]}


def verdicts(lines, node, **header):
    """Return the verdicts if a node has the 5 in the end, and if it has lost it."""
    logs = (tiny_log(*lines.split(", "), f"99 read {node} {value}", **header) for value in (5, 1))
    options = CheckOptions(other_readings=False, strict=True)
    decisions = (decision_for(log.header, BudgetedLines(log.lines), options) for log in logs)
    return [done.judgement.kind.value for done in decisions]


@pytest.mark.long(
    keep=[
        "*N2, 22 poll A Failed N2-5038",
        "9 move G N2 {}, 12 poll G N2*",
        "*ng N2, 12 poll A Failed-5038",
        "* A Failed, 13 poll G N2-5942",
    ]
)
@pytest.mark.parametrize("status", [5038, 5942, 1722])
@pytest.mark.parametrize(
    "lines",
    [
        "9 move G N2 {}, 12 poll A Failed N2",
        "9 move G N2 {}, 12 poll G Failed N2",
        "9 move G N2 {}, 12 poll A Failed, 13 poll G N2",
        "9 move G N2 {}, 12 poll G N2, 13 poll A Failed",
        "9 move G N2 {}, 10 poll A OfflinePending N1, 11 poll A OnlinePending N2, 12 poll A Failed",
        "9-20 move G N2 {}, 12 poll A Failed N2, 22 poll A Failed N2",
        "2 move G N2 5, 3 poll A Online N1, 9 move G N2 {}, 12 poll A Failed N2",
        "2 move G N2 0, 3 poll G N2, 4 move G N1 0, 9 move G N2 {}, 12 poll A Failed N2",
    ],
)
def test_a_poll_of_the_target_makes_the_save_of_a_failed_move_due(lines, status):
    log = f"{WRITTEN}, {lines.format(status)}, 30 online A 0, 31 poll G N2"

    assert verdicts(log, "N2") == ["conforms", "violates"]


@pytest.mark.parametrize(
    ("lines", "node"),
    [
        ("9 move G N2 5038, 12 poll A Failed N2, 20 poll A Online N1", "N1"),
        ("9 move G N2 5038, 12 poll A Failed N2, 20 poll A Online N2", "N2"),
        ("9-20 move G N2 5038, 12 poll A Failed N2, 22 poll A Online N1", "N1"),
        ("9-20 move G N2 1460, 12 poll A OnlinePending N2, 22 poll A Online N2", "N2"),
    ],
)
def test_the_save_stays_due_if_the_cluster_restarts_the_resource(lines, node):
    assert verdicts(f"{WRITTEN}, {lines}", node) == ["conforms", "violates"]


@pytest.mark.parametrize(
    "lines",
    [
        "9 move G N2 5038, 12 poll A Failed N1, 20 poll A Online N2",
        "9 move G N2 5, 12 poll A Failed N1, 20 poll A Online N2",
        "6 NodeCrash N1, 9 move G N2 1722, 12 poll A Failed N2, 20 poll A Online N2",
    ],
)
def test_a_failure_on_the_old_node_may_lose_the_write(lines):
    assert verdicts(f"{WRITTEN}, {lines}", "N2") == ["conforms", "conforms"]


@pytest.mark.parametrize("status", [1702, 1717, 1723, 1747, 1818])
@pytest.mark.parametrize("state", ["Online", "Offline"])
def test_a_request_may_take_effect_despite_a_transport_error(status, state):
    log = f"{WRITTEN}, 9 offline A {status}, 12 poll A {state}, 20 online A 0"

    assert verdicts(log, "N1") == ["conforms", "violates"]


@pytest.mark.parametrize("node", ["N1", "N2"])
@pytest.mark.parametrize(
    "lines",
    [
        "9-30 move G N2 5038, 10 Stopped A N1, 20 Started A {}",
        "9-12 move G N2 5038, 10 Stopped A N1, 13 poll A OnlinePending, 20 Started A {}",
        "9-12 move G N2 5038, 10 Stopped A N1, 15 online A, 20 Started A {}",
        "9 Stopped A N1, 10 online A 5038, 20 Started A {}",
        "8 offline A, 9 Stopped A N1, 10-30 online A 5038, 20 Started A {}, 31 poll A Online",
    ],
)
def test_started_explains_status_5038_but_no_lost_write(lines, node):
    assert verdicts(f"{RUNNING}, {lines.format(node)}", node) == ["conforms", "violates"]


@pytest.mark.long(keep=["A OfflinePending-1.*", "A OfflinePending N2-9 poll A*"])
@pytest.mark.parametrize("cluster", [{}, PREFERS_N1], ids=["no preference", "preferred owners"])
@pytest.mark.parametrize(
    "lines",
    [
        "3 NodeCrash N1, 9 poll A Online N2, 10 NodeJoin N1",
        "1.5-8 NodeCrash N1, 9 poll A Online N2, 10 NodeJoin N1",
        "3 NodeCrash N1, 9 poll A Online, 10 NodeJoin N1",
        "3 NodeCrash N1, 9 read N2 1, 10 NodeJoin N1",
        "9 poll A Online N2",
    ],
)
@pytest.mark.parametrize("stop", ["A OfflinePending N2", "A OfflinePending"])
def test_a_group_fails_back_after_its_node_has_joined(lines, stop, cluster):
    failback = f"9.5 set N2 5, 9.7 poll A Online, 20 poll {stop}, 30 poll A Online N1"
    log = f"1 online A 0, 2 poll A Online N1, {lines}, {failback}"

    assert verdicts(log, "N1", cluster=cluster) == ["conforms", "violates"]


@pytest.mark.long(
    keep=[
        "*-A Offline N2-no preference",
        "*-G Pending N2-preferred owners",
        "15-25-A OfflinePending N2-no preference",
    ]
)
@pytest.mark.parametrize("cluster", [{}, PREFERS_N1], ids=["no preference", "preferred owners"])
@pytest.mark.parametrize("stop", ["A OfflinePending N2", "A Offline N2", "G Pending N2"])
@pytest.mark.parametrize("join", ["15", "15-25"])
def test_a_failback_does_not_begin_before_the_join(join, stop, cluster):
    failover = "1 online A 0, 2 poll A Online N1, 3 NodeCrash N1, 9 poll A Online N2"
    log = f"{failover}, 10 set N2 5, {join} NodeJoin N1, 20 poll {stop}, 30 poll A Online N1"

    assert verdicts(log, "N1", cluster=cluster) == ["conforms", "violates"]


def test_the_crash_of_another_node_does_not_hide_a_restart():
    log = f"{WRITTEN}, 6 poll A Online N1, 7 NodeCrash N2, 9 poll A {{}} N1, 20 poll A Online N1"

    assert verdicts(log.format("OnlinePending"), "N1") == ["conforms", "conforms"]
    assert verdicts(log.format("Online"), "N1") == ["conforms", "violates"]


@pytest.mark.parametrize(
    ("poll", "inferred"), [("Failed", "failure"), ("Online", "refused request")]
)
def test_an_error_is_taken_as_a_refusal_only_if_no_poll_shows_a_failure(poll, inferred):
    log = tiny_log("1 online A 0", "3 offline A 5018", f"4 poll A {poll}")

    (report,) = check(log, strict=True, other_readings=False).traces

    assert [record.kind for record in report.inferred] == [inferred]
