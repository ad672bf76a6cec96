"""The exhaustive search may show a violation only if it tries every missing event."""

import pytest

from clusckpt import load_trace
from clusckpt.oracle.following.missing.exhaustive import can_enumerate
from tests.support.checking.ordinary_traces import KEY, online, trace_file

ADD = {
    "call": "ClusterResourceControl",
    "resource": "R",
    "code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT",
    "input": f"{KEY}2",
}


@pytest.mark.parametrize(
    ("missing", "line", "is_complete"),
    [("hindrances", online(), True), ("hindrances", ADD, False), ("lifecycle", ADD, True)],
)
def test_the_hindrances_of_an_added_root_cannot_be_listed(missing, line, is_complete, tmp_path):
    trace = load_trace(trace_file(tmp_path, line, missing=[missing]))

    assert can_enumerate(trace.header, trace.lines) == is_complete
