"""Which later lines show that a request has not finished."""

from clusckpt_model.logs.definition import Definition, find_run
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


def test_a_refused_request_shows_that_a_move_is_still_in_progress():
    """Without the refusal, the move must have restored the data long before the read."""
    start = ["1 online A 0", "2 move G N2"]

    def conforms(*lines):
        return find_run(Definition.of(tiny_log(*start, *lines))) is not None

    assert conforms("99 read N2 2", "100 offline A ERROR_INVALID_STATE")
    assert not conforms("99 read N2 2")


def has_run(*lines):
    return find_run(Definition.of(tiny_log(*lines))) is not None


def test_a_later_restart_does_not_explain_a_failed_start_of_a_running_resource():
    """The request had nothing to start, so the second `Started` is not its retry."""
    lines = ["1 Started A N1", "5 Stopped A N1", "9 Started A N1"]

    assert has_run(*lines, "7 online A 5038")
    assert not has_run(*lines, "3 online A 5038")


def test_a_join_after_a_poll_does_not_explain_it_by_a_failback():
    """A failback waits for the join. This stop is earlier, so it must not wait for it."""
    lines = ["1 online A 0", "5 poll A Online N1", "100 NodeCrash N1", "120 poll A Online N2"]
    lines += ["290 poll A Online N2", "298 poll A OfflinePending N2", "330 poll A Online N2"]

    assert has_run(*lines, "9000 NodeJoin N1")


def test_a_slow_request_that_reads_the_data_itself_has_waited_for_its_work():
    """Otherwise the move could last until the poll, and the read could precede the restore."""

    def has_run_with(value):
        move = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "at": 2, "done": 9}
        move |= {"returned": 997, "observed": {"registry": {"N2": {KEY: {"X": value}}}}}
        return has_run("1 online A 0", move, "20 poll A Online N2")

    assert has_run_with(1)
    assert not has_run_with(2)
