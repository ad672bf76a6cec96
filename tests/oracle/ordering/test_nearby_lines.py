"""A poll may lag behind a line that is near it, whichever other lines the log has."""

import pytest

from clusckpt_model.logs.definition import Definition
from clusckpt_spec.formats.events import MoveClusterGroup
from tests.support.oracle.histories.tiny_logs import tiny_log


@pytest.mark.parametrize("later", [[], ["11 move G N2"], ["11 move G N2", "12 move G N2"]])
@pytest.mark.parametrize(("begin", "is_near"), [(5, True), (15, False)])
def test_a_long_call_counts_although_later_calls_end_before_it(later, begin, is_near):
    move = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "at": begin, "done": 20}
    trace = tiny_log(move | {"returned": 0}, "10 poll G N1", *later)
    log = Definition.of(trace).log
    poll = next(moment for moment in log.other_lines if moment.begin == 10)

    assert log.is_just_after(poll, MoveClusterGroup, log.groups["G"], 1) is is_near
