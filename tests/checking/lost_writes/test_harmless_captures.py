"""A log may show the capture of a root without a copy, and that of a tree that equals its copy."""

import json

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.idle_alternatives import with_times

KEY, BOX = "App", "1\\\\Box"
WITH_COPY = {"registry": {"N1": {KEY: {"Port": 1}}}, "containers": {"N1": {BOX: "k"}}}
ONLINE = {"call": "OnlineClusterResource", "resource": "A", "returned": 0}
WAIT = {"call": "CaptureDelayPasses"}
CRASH = {"call": "NodeCrash", "node": "N1"}
CAPTURE = {"call": "CaptureCheckpoint", "resource": "A", "checkpoint": KEY}
RESTORE = "CKPT-RESTORE-BEFORE-ONLINE"


def write(port):
    return {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "Port", "value": port}


def on_n2(port):
    seen = {"states": {"A": "Online"}, "registry": {"N2": {KEY: port and {"Port": port}}}}
    return {"call": "Observe", "observed": seen}


def trace(header, lines, form=list):
    resource = {"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]}
    cluster = {"format": "clusckpt-cluster/1", "nodes": ["N1", "N2"]}
    cluster["groups"] = [{"name": "G", "owner": "N1"}]
    cluster["resources"] = [resource | {"crypto_checkpoints": [BOX] if header else []}]
    first = {"format": "clusckpt-trace/1", "cluster": cluster, **header}
    return parse_trace("\n".join(map(json.dumps, form([first, *lines]))), "log")


FIRST_COPY = [write(1), ONLINE, WAIT, CRASH, on_n2(1)]
LOGS = {
    "first copy": ({}, FIRST_COPY, 0),
    "no first copy": ({}, [write(1), ONLINE, WAIT, CRASH, on_n2(None)], 0),
    "first copy while offline": ({}, [write(1), CAPTURE], 1),
    "first copy of nothing": ({}, [ONLINE, CAPTURE], 1),
    "first copy of old data": ({}, [write(2), write(1), ONLINE, WAIT, CRASH, on_n2(2)], 1),
    "write after a first copy": ({}, [write(1), ONLINE, write(2), WAIT, CRASH, on_n2(1)], 1),
    "equal tree": (WITH_COPY, [ONLINE, CAPTURE, CAPTURE], 0),
    "equal tree while offline": (WITH_COPY, [CAPTURE], 1),
    "equal container": (WITH_COPY, [ONLINE, CAPTURE | {"checkpoint": BOX}], 1),
    "write after an equal tree": (WITH_COPY, [ONLINE, CAPTURE, write(2), WAIT, CRASH, on_n2(1)], 1),
}


@pytest.mark.long(
    keep=[
        "equal tree while offline-*",
        "equal tree-list",
        "first copy of nothing-list",
        "first copy while offline-list",
        "write after*-list",
    ]
)
@pytest.mark.parametrize("form", [list, with_times])
@pytest.mark.parametrize(("header", "lines", "status"), LOGS.values(), ids=LOGS)
def test_only_a_capture_that_replaces_no_data_needs_no_change(header, lines, status, form):
    assert check_by_the_rules(trace(header, lines, form), strict=True).status == status


def test_the_ordinary_check_accepts_a_first_copy():
    assert clusckpt.check(trace({}, FIRST_COPY)).status == 0


def test_saw_accepts_both_captures(checkpoint_oracle):
    checkpoint_oracle.begin(trace({}, []).header)
    for line in (write(1), ONLINE, CAPTURE, CAPTURE, CRASH):
        checkpoint_oracle.saw(**line)
    checkpoint_oracle.saw("Observe", **on_n2(1)["observed"])

    assert checkpoint_oracle.judgement.kind.value == "conforms"


@pytest.mark.parametrize(
    ("lines", "status"), [(FIRST_COPY, 3), ([ONLINE, write(1), WAIT, CRASH, on_n2(1)], 0)]
)
def test_a_first_copy_tests_a_rule_only_if_a_change_required_it(lines, status):
    assert clusckpt.check(trace({}, lines), strict=True, require=[RESTORE]).status == status


def test_a_harmless_capture_hides_no_rule_that_a_later_line_tests():
    lines = [ONLINE, CAPTURE, write(2), WAIT, CRASH, on_n2(2)]

    assert clusckpt.check(trace(WITH_COPY, lines), strict=True, require=[RESTORE]).status == 0
