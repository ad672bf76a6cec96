"""The states that the factored follower keeps."""

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.factory import follow_watched
from clusckpt_spec.formats.events import OnlineClusterResource
from tests.support.checking.ordinary_traces import online, trace_file


@pytest.fixture
def states_after(tmp_path):
    """A function that returns the states of the full search after some lines."""

    def follow(*lines):
        trace = load_trace(trace_file(tmp_path, *lines))
        follower = FactoredFollower(trace.header, WINDOWS_OBSERVED_RULES)
        assert follower.follow_all(trace.lines).rejection is None
        return follower._now.states  # noqa: SLF001 - no report shows the states

    return follow


def test_a_backup_is_forgotten_after_its_last_use(states_after):
    backup = {"call": "BackupClusterDatabase", "path": "B"}
    restore = {"call": "RestoreClusterDatabase", "path": "B", "node": "N1"}
    states = states_after(online(), backup, restore)
    products = [product for part in states.components.values() for product in part.products]

    assert {len(product.control.state.backups) for product in products} == {0}


def test_a_call_that_can_finish_in_no_state_keeps_every_state(states_after):
    states = states_after(
        {
            "call": "OnlineClusterResource",
            "resource": "R",
            "observed": {"states": {"R": "OnlinePending"}},
        }
    )
    event = OnlineClusterResource("R")

    for component in states.components.values():
        kept = component.settled(event, is_partial=False, is_class=False)
        assert len(kept.products) == len(component.products) > 0


class _LineCounter:
    """A watcher that counts the lines, and is done before the first one if it is told so."""

    def __init__(self, *, stops):
        self.stops = stops
        self.is_done = False
        self.lines = 0

    def before(self, _):
        self.is_done = self.stops

    def after(self, _):
        self.lines += 1

    def finish(self, _):
        self.is_done = True


def test_a_watcher_that_is_done_hides_no_line_from_the_next_one(tmp_path):
    trace = load_trace(trace_file(tmp_path, online(), online()))
    watchers = [_LineCounter(stops=True), _LineCounter(stops=False)]

    follow_watched(FactoredFollower(trace.header, WINDOWS_OBSERVED_RULES), trace.lines, watchers)

    assert [watcher.lines for watcher in watchers] == [0, 2]
