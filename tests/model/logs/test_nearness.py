"""Which lines of a log may be close to each other, and what a poll of Pending may be about."""

import pytest
from msgspec.structs import replace

from clusckpt import WINDOWS_OBSERVED_RULES
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.evidence import may_show_stop
from clusckpt_model.logs.moments import moments_of
from tests.support.oracle.histories.tiny_logs import tiny_log


def log_of(*lines, skew=0):
    trace = tiny_log(*lines)
    header = replace(trace.header, skew=skew)
    return Log(header, moments_of(header, trace.lines), WINDOWS_OBSERVED_RULES, None)


@pytest.mark.parametrize(("node", "is_near"), [("N1", False), ("N2", True)])
def test_the_skew_brings_only_lines_of_different_clocks_closer(node, is_near):
    log = log_of("1 set N1 5", f"12 set {node} 6", skew=2)
    first, *_, last = log.moments

    assert log.is_near(first, last, 10) is is_near


@pytest.mark.parametrize(("owner", "expected"), [(None, True), ("N1", True), ("N2", False)])
def test_a_poll_of_pending_may_show_a_stop_only_on_its_node(owner, expected):
    log = log_of("1 Started A N1 1", "10 Stopped A N1", "11 poll A Pending N1")

    assert may_show_stop(log, log.moments[-1], log.resources["A"], owner) is expected
