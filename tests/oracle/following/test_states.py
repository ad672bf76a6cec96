"""The states that the factored follower keeps, and its advice about missing events."""

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.missing.log import IncompleteLog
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


@pytest.mark.parametrize(
    ("missing", "hint"), [("ownership", "the owner of G"), ("lifecycle", "the state of R")]
)
def test_the_advice_names_an_observation_that_reveals_the_missing_events(missing, hint, tmp_path):
    trace = load_trace(trace_file(tmp_path, online(), missing=[missing]))
    log = IncompleteLog(trace.header, WINDOWS_OBSERVED_RULES)
    log.lines += trace.lines

    assert f"{hint} at line 2" in log.advice(0)


def test_a_backup_is_forgotten_after_its_last_use(states_after):
    backup = {"call": "BackupClusterDatabase", "path": "B"}
    restore = {"call": "RestoreClusterDatabase", "path": "B", "node": "N1"}
    states = states_after(online(), backup, restore)
    products = [product for part in states.components.values() for product in part.products]

    assert {len(product.control.state.backups) for product in products} == {0}
