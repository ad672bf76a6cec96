"""Short traces for the tests of the ordinary run."""

import json

from clusckpt import check

KEY = "Software\\App"


def only(trace, check=check, **options):
    """Return the report on one trace."""
    return check(trace, other_readings=False, **options).traces[0]


def trace_file(folder, *lines, **header):
    """Write a trace of a resource R in the group G, whose value `v` starts as 1 on N1."""
    resource = {"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY}]}
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [resource],
    }
    first = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": {"N1": {KEY: {"v": 1}}}}
    path = folder / "trace.jsonl"
    path.write_text("\n".join(map(json.dumps, [first | header, *lines])), encoding="utf-8")
    return path


def online(returned=0, **more):
    """Return a request to bring R online."""
    return {"call": "OnlineClusterResource", "resource": "R", "returned": returned, **more}


DELAY = {"call": "CaptureDelayPasses"}
OFFLINE = {"call": "OfflineClusterResource", "resource": "R"}
