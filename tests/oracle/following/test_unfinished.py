"""Later lines show which work was still unfinished."""

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle.following.ordinary.unfinished import unfinished_work
from clusckpt_model.names import fold
from tests.support.checking.ordinary_traces import OFFLINE, trace_file


@pytest.fixture
def unfinished_before(tmp_path):
    """A function that returns the groups and resources that one line shows to be unfinished."""

    def names(line):
        trace = load_trace(trace_file(tmp_path, line))
        work = unfinished_work(trace.header.cluster, trace.lines, WINDOWS_OBSERVED_RULES).get(-1)
        return {*work.groups, *work.states} if work else set()

    return names


def test_only_the_refusal_of_a_busy_group_shows_unfinished_work(unfinished_before):
    assert unfinished_before(OFFLINE | {"returned": "ERROR_INVALID_STATE"}) == {fold("G")}
    assert not unfinished_before(OFFLINE | {"returned": 5})


def test_a_failed_restore_shows_a_start_only_if_it_names_the_resource(unfinished_before):
    def logged(**entry):
        return unfinished_before({"call": "Observe", "observed": {"logged": [entry]}})

    assert logged(id=1024, resource="R") == {fold("R")}
    assert not logged(id=1024)
