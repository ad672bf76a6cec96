"""`check` follows a write to the read that loses or omits it, wherever the log has that read."""

import pytest

import clusckpt
from tests.support.commands import unwrapped
from tests.support.messages import assert_facts
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

ONLY_A_LOSS = "no read shows a write that survived a start"
ALL_OUTSIDE = "every write is outside the checkpoints"


def check(text, *more, **header):
    """Check a log in the short notation, which `more` lines may follow."""
    return clusckpt.check(tiny_log(*text.split(", "), *more, **header), other_readings=False)


def assert_no_doubt(report):
    """The log may be too short to test a rule, but shows no loss and no write outside."""
    assert report.status == 0 or report.traces[0].reason == "nothing-tested"


def assert_undecided(report, *facts):
    assert report.status == 3
    assert_facts(unwrapped(str(report)), *facts)


def write(at, node, name, value, **fields):
    fields |= {"node": node, "key": KEY, "name": name, "value": value}
    return {"call": "RegSetValueEx", "at": at, "done": at, **fields}


def read(at, node, tree, **flags):
    return {"call": "Observe", "at": at, "done": at, "observed": {"registry": {node: tree}} | flags}


# Losses

READS = {
    "before Started": "1 Started A N1, 2 set N1 5, 9 read N2 {}, 10 Started A N2",
    "before a poll": "1 online A 0, 2 set N1 5, 9 read N2 {}, 10 poll A Online N2",
    "after Stopped": "1 Started A N1, 2 set N1 5, 9 Started A N2, 10 Stopped A N2, 11 read N2 {}",
    "after a request to stop": (
        "1 online A 0, 2 set N1 5, 3 NodeCrash N1, 9 poll A Online N2, 10 offline A 0, "
        "11 read N2 {}"
    ),
    "of a write after a poll of the owner": (
        "1 online A 0, 9 poll G N2, 10 set N2 5, 11 FailClusterResource A, 20 Started A N2 {}"
    ),
}
"""Logs whose only read shows either the written value, 5, or the initial one, 1."""


@pytest.mark.parametrize("name", READS)
def test_a_log_passes_only_if_its_read_shows_the_write(name):
    assert_no_doubt(check(READS[name].format(5)))
    assert_undecided(check(READS[name].format(1)), "was lost", ONLY_A_LOSS)


@pytest.mark.parametrize(
    "log",
    [
        "1 Started A N1, 2 set N1 5, 3600 read N2 {}, 3700 Started A N2",
        "1 online A 0, 2 set N1 5, 3600 read N2 {}, 3700 poll A Online N2",
    ],
    ids=["Started", "a poll"],
)
def test_an_old_write_is_dated_by_a_read_that_precedes_the_start(log):
    assert check(log.format(5)).status == 0
    assert_undecided(check(log.format(1)), "undated-death", "line 4 shows")


def test_a_write_during_a_start_does_not_excuse_the_loss_of_a_later_one():
    log = (
        "1 online A 0, 2 set N1 3, 3 offline A 0, "
        "10 online A, 12 set N1 4, 15 poll A Online N1, 16 set N1 6, "
        "3600 poll A Online N2, 3601 read N2 {}"
    )

    assert check(log.format(6)).status == 0
    assert_undecided(check(log.format(3)), "undated-death", "line 10 shows")


def test_a_value_from_before_the_checkpoint_is_no_survivor_of_a_later_write():
    log = (
        "1 remove A, 2 set N1 7, 3 add A, 4 Started A N1, 5 set N1 5, 6 NodeCrash N1, "
        "9 Started A N2 {}"
    )

    assert check(log.format(5)).status == 0
    assert_undecided(check(log.format(7)), "line 6 was lost", ONLY_A_LOSS)


@pytest.mark.parametrize(
    "log",
    [
        "1 online A 0, 5 set N1 5, 5.2 move G N2 0, 9 read N2 {}",
        "1 online A 0, 5 set N1 5, 5.2 offline A 0, 7 online A 0, 9 read N1 {}",
    ],
    ids=["move", "restart"],
)
def test_a_loss_that_only_skew_allows_is_no_pass(log):
    assert_no_doubt(check(log.format(5), skew=0.5))
    assert_undecided(check(log.format(1), skew=0.5), "lost-write", "line 3 was lost")


@pytest.mark.parametrize("pending", ["2 online B 0, 3 move H N1", "2 move H N1 0, 3 online B"])
@pytest.mark.parametrize("value", [2, 5], ids=["overwritten", "kept"])
def test_the_pending_start_of_another_instance_may_overwrite_a_write(pending, value):
    log = f"1 online A 0, {pending}, 4 set N1 5, 9 poll H N1, 10 poll B Online, 11 read N1 {value}"

    assert_no_doubt(check(log))


# Writes outside the checkpoints


def test_a_checkpoint_that_was_removed_before_a_write_does_not_cover_it():
    log = "2 online A 0, 3 set N1 5, 9 read N1 5"

    assert_no_doubt(check(log))
    assert_undecided(check(f"1 remove A, {log}"), ALL_OUTSIDE, "initial checkpoints")


def test_a_later_checkpoint_covers_only_a_write_on_the_owner():
    log = "1 remove A, 2 set {} 5, 3 add A, 4 online A 0, 5 move G N2 0, 9 read N2 {}"

    assert check(log.format("N1", 5)).status == 0
    assert_undecided(check(log.format("N2", 1)), ALL_OUTSIDE)


def test_the_reason_names_the_view_of_a_write_outside_the_checkpoints():
    report = check("1 online A 0", write(2, "N1", "X", 5, view="32"), "3 read N1 1")

    assert_undecided(report, ALL_OUTSIDE, f"{KEY} in the 32-bit view")


# Omissions

MOVED = "1 online A 0", write(2, "N1", "Y", 5), "3 move G N2 0"


def test_writing_a_default_over_a_missing_value_does_not_hide_the_omission():
    default = write(5, "N2", "Y", 0), read(6, "N2", {KEY: {"X": 1, "Y": 0}})

    assert check(*MOVED, read(4, "N2", {KEY: {"X": 1, "Y": 5}}), *default).status == 0
    assert_undecided(check(*MOVED, read(4, "N2", {KEY: {"X": 1}}), *default), "line 5 leaves out")


def test_a_whole_tree_without_its_key_gets_advice_that_decides_it():
    report = check(*MOVED, read(4, "N2", {}, whole_tree=True))

    assert_undecided(report, 'leaves out "Y"', "list the checkpointed key", "null")
    assert check(*MOVED, read(4, "N2", {KEY: None}, whole_tree=True)).status == 1


def test_a_read_that_lists_no_key_reads_no_data():
    log = "1 online A 0, 2 set N1 5, 3 move G N2 0"

    assert check(log, read(4, "N2", {KEY: {"X": 5}})).status == 0
    assert_undecided(check(log, read(4, "N2", {})), "omitted-value")
