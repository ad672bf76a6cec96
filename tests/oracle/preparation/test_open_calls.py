"""Until when a call that never returned can take effect."""

import pytest

from clusckpt.oracle.preparation.history import History
from clusckpt_model.logs.moments import precedes
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
from clusckpt_spec.formats.events import NodeCrash, RegDeleteTree
from clusckpt_spec.formats.trace import TRACE_FORMAT, UNKNOWN, Header, TraceLine


@pytest.mark.parametrize("clock", ["N1", "N2"])
@pytest.mark.parametrize("crashed", ["N1", "N2"])
def test_an_open_call_ends_before_the_crash_of_its_own_node_only(crashed: str, clock: str) -> None:
    """It does not matter which clock gives the time of the crash."""
    header = Header(TRACE_FORMAT, Cluster(CLUSTER_FORMAT, ("N1", "N2"), (), ()))
    lines = [
        TraceLine(2, RegDeleteTree("N1", "Software\\Acme"), UNKNOWN, at=1, clock="N1"),
        TraceLine(3, NodeCrash(crashed), at=5, clock=clock, done=5),
    ]

    call, crash = History(header, lines).steps

    assert precedes(call.moment, crash.moment) == (crashed == "N1")
