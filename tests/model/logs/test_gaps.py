"""Each guard of the usual run rejects a log that has a possible run, because of its own gap."""

import re

import pytest

from clusckpt_model.logs import gaps
from clusckpt_model.logs.actions import Action
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.logs.moments import moments_of
from clusckpt_model.logs.times import Gap
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import tiny_log

DOCUMENTED = {
    name: ", ".join(re.findall("`(.*?)`", lines))
    for name, lines in re.findall(r"(?ms)^([a-z ]+):$.*?Example: (.*?)$", gaps.__doc__)
}
POLLED = "1 online A 0, 2 poll A Online N1, 3 set N1 5"
UNUSUAL = [
    *((gap, DOCUMENTED[guard]) for gap, guard in gaps.GUARDS.items()),
    (Gap.TIME_OF_DEATH, f"{POLLED}, 900 poll A Online N2, 901 read N2 1"),
    (Gap.TIME_OF_DEATH, f"{POLLED}, 900 poll A Failed, 901 poll A Online N1, 902 read N1 1"),
    (Gap.TIME_OF_DEATH, "1 Started A N1, 2 set N1 5, 60 Alive A N1 5, 600 Started A N2 1"),
    (Gap.TIME_OF_DEATH, "1 Started A N1, 2 set N1 5, 3 Alive A N1, 600 Started A N2 1"),
    (Gap.TIME_OF_DEATH, "1 Started A N1, 2 Alive A N1 5, 99 set N1 5, 600 Started A N2 1"),
    (
        Gap.TIME_OF_DEATH,
        "1 Started A N1, 2 Alive A N1 5, 3 Started A N1, 4 set N1 5, 600 Started A N2 1",
    ),
    (Gap.STOP_OR_DEATH, "1 Started A N1, 2 set N1 5, 3 offline A 0, 9 Started A N1 1"),
    (
        Gap.LENGTH_OF_STOP,
        (
            "1 online A 0, 2 poll A Online, 3 offline A 997, 99 set N1 5, 100 poll A Offline, "
            "101 online A 0, 102 poll A Online, 103 read N1 5"
        ),
    ),
]
USUAL = [
    "1 Started A N1, 2 set N1 5, 30 Started A N2 1",
    "1 Started A N1, 2 set N1 5, 600 Started A N2 5",
    "1 Started A N1, 2 set N1 5, 50 Alive A N1 5, 600 Started A N2 1",
    "1 Started A N1, 2 set N1 5, 3 move G N2 997, 9 Started A N2 5",
    "1 Started A N1, 2 set N1 5, 3 move G N2 5, 9 Started A N2 1",
    "1 Started A N1, 2 set N1 5, 3 move G N2 997, 5 poll A Failed, 9 Started A N2 1",
    "1 Started A N1, 2 Stopped A N1, 30 set N1 5, 99 Started A N1 5",
    f"{POLLED}, 60 poll A Online N2, 61 read N2 1",
    f"{POLLED}, 100 set N2 7, 900 poll A Online N2, 901 read N2 7",
]


def has_run(log, *usual):
    return find_run(Definition.of(tiny_log(*log.split(", ")), usual=frozenset(usual))) is not None


@pytest.mark.parametrize(("gap", "log"), UNUSUAL)
def test_a_log_that_needs_an_unusual_filling(gap, log):
    assert not has_run(log, gap)
    assert has_run(log, *(set(Gap) - {gap}))


@pytest.mark.parametrize("log", USUAL)
def test_a_similar_log_has_a_usual_run(log):
    assert has_run(log, *Gap)


def test_a_poll_of_another_group_is_no_sign_of_a_death():
    log = "1 Started A N1, 2 set N1 5, 3 Stopped A N1, 600 poll H N2, 601 Started A N1 5"

    assert has_run(log, *Gap)


def test_a_death_that_no_line_has_shown_comes_after_a_control_code():
    trace = tiny_log("1 Started A N1", "2 remove A")
    moments = moments_of(trace.header, trace.lines)
    log = Log(trace.header, moments, WINDOWS_OBSERVED_RULES, 60, usual=frozenset(Gap))
    expected = Action().needs("late death", log.resources["A"].unlogged_death_node.is_unset)

    assert gaps.has_died_late(log, moments[1]).guards == expected.guards
