"""What a capture stores, in the definition of a timed log."""

import pytest

from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.logs.evidence import reaches_own_line
from clusckpt_model.logs.moments import moments_of
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


@pytest.mark.parametrize(
    "rules", [MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES], ids=["page", "windows"]
)
@pytest.mark.parametrize(
    ("values", "is_allowed"), [({"X": 5}, True), ({"X": None}, False), (None, False)]
)
def test_a_deleted_root_does_not_replace_the_stored_copy(rules, values, is_allowed):
    deletion = {"at": 4, "done": 4, "call": "RegDeleteTree", "node": "N1", "key": KEY}
    seen = {"at": 7, "done": 7, "call": "Observe", "observed": {"registry": {"N2": {KEY: values}}}}
    before = ["1 Started A N1", "2 set N1 5", "3 CaptureDelayPasses", deletion | {"returned": 0}]
    log = tiny_log(*before, "5 Stopped A N1", "6 Started A N2", seen)

    assert (find_run(Definition.of(log, rules)) is not None) == is_allowed


@pytest.mark.parametrize(("parent", "is_allowed"), [({}, True), (None, False)])
def test_a_restore_creates_every_parent_of_the_root(parent, is_allowed):
    root = f"{KEY}\\Deep"
    resource = {"name": "A", "group": "G", "registry_checkpoints": [{"key": root}]}
    seen = {"at": 4, "done": 4, "call": "Observe", "observed": {"registry": {"N2": {KEY: parent}}}}
    lines = ["1 Started A N1", "2 Stopped A N1", "3 Started A N2", seen]
    log = tiny_log(*lines, cluster={"resources": [resource]}, registry={"N1": {root: {"X": 1}}})

    assert (find_run(Definition.of(log)) is not None) == is_allowed


@pytest.mark.parametrize(("started", "is_reached"), [(101, True), (1000, False)])
def test_a_write_during_a_restart_belongs_to_it_if_started_follows_soon(started, is_reached):
    trace = tiny_log("1 Started A N1", "2 Stopped A N1", "100 set N1 5", f"{started} Started A N1")
    moments = moments_of(trace.header, trace.lines)
    log = Log(trace.header, moments, WINDOWS_OBSERVED_RULES, None)
    write = next(moment for moment in moments if moment.line.at == 100)

    assert reaches_own_line(log, write, log.resource_of(trace.lines[0].event)) == is_reached
