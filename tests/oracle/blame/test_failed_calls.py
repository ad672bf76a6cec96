"""A refused call or a full quorum is a cause until a line shows that the stored copy is right."""

import json

import pytest

from tests.support.commands import run, unwrapped

KEY = "Software\\App"
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1"],
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [{"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY}]}],
}
HEADER = {"format": "clusckpt-trace/1", "cluster": CLUSTER, "registry": {"N1": {KEY: {"v": 1}}}}
ONLINE = {"call": "OnlineClusterResource", "resource": "R", "returned": 0}
FULL = {"call": "QuorumChange", "quorum": "full"}
ROOM = {"call": "QuorumChange", "quorum": "online"}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "v", "value": 2}
REFUSED = {"call": "DeleteClusterResource", "resource": "R", "returned": 5019}


def stored(value):
    return {"call": "CaptureDelayPasses", "observed": {"stored": {"R": {KEY: {KEY: {"v": value}}}}}}


@pytest.mark.parametrize(
    ("lines", "cause", "is_named"),
    [
        ([FULL, WRITE, stored(None)], "the quorum was full", True),
        ([FULL, WRITE, stored(1), ROOM, stored(1)], "the quorum was full", True),
        ([FULL, WRITE, ROOM, stored(2), stored(1)], "the quorum was full", False),
        ([REFUSED, stored(None)], "the refused DeleteClusterResource", True),
        ([REFUSED, stored(1), stored(None)], "the refused DeleteClusterResource", False),
    ],
)
def test_a_failure_is_named_if_it_can_explain_the_data(lines, cause, is_named, tmp_path):
    trace = tmp_path / "trace.jsonl"
    trace.write_text("\n".join(map(json.dumps, [HEADER, ONLINE, *lines])), encoding="utf-8")
    result = run("check", "--strict", trace)

    assert result.returncode == 1
    assert (cause in unwrapped(result.stdout)) == is_named
