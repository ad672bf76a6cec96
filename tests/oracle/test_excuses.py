"""Small facts on which the oracle's excuses and shortcuts rest."""

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, check
from clusckpt.oracle.conclusion import TrackedLines
from clusckpt.oracle.following.factored.layout import Cell
from clusckpt.oracle.following.factored.projection import _covered
from clusckpt.oracle.ordering.covered_choices import _may_have_failed
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.moments import moments_of
from clusckpt_spec.formats.events import QuorumChange
from clusckpt_spec.formats.trace import TraceLine
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.samples import TEST_DATA


@pytest.mark.parametrize(
    ("states", "has_faults"), [(["online"], False), (["full"], True), (["full", "online"], True)]
)
def test_a_quorum_that_was_once_full_can_explain_an_old_loss(states, has_faults):
    lines = [TraceLine(number, QuorumChange(state)) for number, state in enumerate(states, 2)]
    tracked = TrackedLines(tiny_log("1 set N1 5").header, lines)

    assert [*tracked] == lines
    assert tracked.writes.has_faults is has_faults


@pytest.mark.parametrize(("state", "has_failed"), [("Online", False), ("Failed", True)])
def test_a_poll_of_failed_shows_a_failure(state, has_failed):
    trace = tiny_log("1 Started A N1 1", f"10 poll A {state} N1")
    log = Log(trace.header, moments_of(trace.header, trace.lines), WINDOWS_OBSERVED_RULES, None)

    assert _may_have_failed(log) is has_failed


def test_a_cell_has_only_the_open_keys_below_its_roots():
    below, other = ("SOFTWARE", "ACME", "SUB"), ("SOFTWARE", "OTHER")

    assert _covered(frozenset({below, other}), Cell(roots=frozenset({below[:2]}))) == {below}


@pytest.mark.parametrize(
    ("name", "outcome", "inferences"),
    [
        ("gaps/backup-fails.bad", "violates", 0),
        ("pacemaker-moves-and-crashes/move-offline-pending", "nothing-tested", 0),
        ("starts-and-deaths/documented/75-rule6-start-dies-no-poll.ok", "conforms", 0),
        ("failures-and-slow-clusters/polled/start-fails-polled.ok", "conforms", 1),
    ],
)
def test_a_log_needs_no_more_excuses_than_its_lines_show(name, outcome, inferences):
    (trace,) = check(TEST_DATA / f"traces/{name}.jsonl", other_readings=False).traces

    assert (trace.reason or trace.verdict, len(trace.inferred)) == (outcome, inferences)


def test_the_stop_of_a_failed_resource_is_carried_out_although_it_returns_an_error():
    failure = "1 Started A N1 1", "2 set N1 5", "90 FailClusterResource A", "95 poll A Failed N1"
    stop = "100-102 offline A 5038", "105 poll A Offline N1"

    assert check(tiny_log(*failure, *stop, "110 Started A N2 5"), other_readings=False).passed
