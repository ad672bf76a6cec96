"""The plain search on logs that add a checkpoint or restore the database.

The model has their conventions, and `Problem` adds the actions of those two events.
"""

import pytest

from clusckpt.oracle.decision.engines import history_of
from clusckpt.oracle.ordering.problem import Problem
from clusckpt.oracle.preparation.prepared_trace import prepare
from clusckpt_model.logs.definition import find_run
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.database_logs import CASES
from tests.support.oracle.histories.restart_logs import without_done
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

STOPPED = ["1 Started A N1", "2 Stopped A N1", "3 poll A Offline"]


def conforms(*lines, **header):
    return has_run(tiny_log(*lines, **header))


def has_run(trace):
    prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
    return find_run(Problem(prepared, history_of(prepared), is_ordinary=True)) is not None


def call(at, kind, **fields):
    return {"at": at, "done": at, "call": kind, "returned": 0, **fields}


@pytest.mark.parametrize("name", CASES)
def test_a_log_has_a_run_only_if_it_is_right(name):
    lines, header, is_right = CASES[name]

    assert conforms(*lines, **header) is is_right


def test_recreated_copies_come_from_a_node_that_a_line_shows():
    lines = [*STOPPED, "4 set N1 5", call(5, "RecreateCheckpoints", resource="A"), "6 online A"]

    assert conforms(*lines, "7 Started A N1 5")
    assert not conforms(*lines, "7 Started A N1 2")


def test_a_change_outside_the_checkpoint_does_not_show_the_owner():
    keys = call(5, "CryptGenKey", node="N2", container="1\\Provider\\Keys", keys="new")

    assert not conforms(*STOPPED, "4 remove A", keys, "6 add A", "7 online A", "8 Started A N1 2")


def test_a_logged_failover_shows_the_owner():
    failover = {"at": 5, "call": "FailoverClusterGroup", "group": "G", "node": "N2"}
    start = ["6 add A", "7 online A", "8 Started A N1 2"]

    assert conforms(*STOPPED, "4 remove A", failover, *start)


@pytest.mark.parametrize(("value", "is_right"), [(5, True), (2, False)])
def test_a_log_may_end_with_the_stored_copy_of_an_edit(value, is_right):
    copy = {"at": 7, "call": "Observe", "observed": {"stored": {"A": {KEY: {KEY: {"X": value}}}}}}

    assert conforms(*STOPPED, "4 remove A", "5 set N1 5", "6 add A", copy) is is_right


def test_a_restore_without_a_time_allows_no_late_restart():
    restore = {"call": "RestoreClusterDatabase", "path": "D:\\Backup", "node": "N1", "returned": 0}
    lines = ["1 online A 0", "2 backup", "3 set N1 5", restore | {"force": True}]

    assert conforms(*lines, "900 read N1 1")
    assert not conforms(*lines, "900 read N1 5", "901 read N1 1")


@pytest.mark.parametrize(("time", "is_right"), [(979, True), (981, False)])
def test_a_restore_without_done_lasts_until_the_next_line_that_has_a_time(time, is_right):
    join = {"call": "NodeJoin", "node": "N2"}
    lines = ["1 online A 0", "2 backup", "3 set N1 5", "200 restore N1", join, "800 set N2 7"]
    trace = tiny_log(*lines, f"{time} read N1 5", "2000 read N1 1")

    assert has_run(without_done(trace)) is is_right


def test_a_restore_without_done_may_outlast_reads_of_the_registry():
    lines = ["1 online A 0", "2 backup", "3 set N1 5", "200 restore N1", "300 read N1 5"]
    trace = tiny_log(*lines, "981 read N1 5", "2000 read N1 1")

    assert has_run(without_done(trace))
    assert not has_run(trace)


def test_a_restore_without_done_needs_no_line_that_certainly_follows_it():
    restore = call(200, "RestoreClusterDatabase", path="D:\\Backup", node="N1", force=True)
    lines = ["1 online A 0", "10 backup", restore | {"done": None}]

    assert conforms(*lines, "201 read N1 1", skew=2)
    assert not conforms(*lines, "201 read N1 5", skew=2)
