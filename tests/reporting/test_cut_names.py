"""A name that is cut to fit a picture keeps the place at which it differs from a similar one."""

import json
import re

import pytest

from tests.support.commands import run

KEY = "Software\\Acme"
NAMES = {
    "start": "{}-PRODUCTION-EUROPE-WEST-SQLCLUSTER-OF-THE-HEAD-OFFICE-DATABASE-NODE",
    "middle": "PRODUCTION-EUROPE-WEST-SQLCLUSTER-{}-OF-THE-HEAD-OFFICE-DATABASE-NODE",
    "end": "PRODUCTION-EUROPE-WEST-SQLCLUSTER-OF-THE-HEAD-OFFICE-DATABASE-NODE-{}",
}


@pytest.fixture(params=NAMES)
def cluster(request):
    """Two resources that share a key, on nodes whose long names differ in one digit."""
    nodes = [NAMES[request.param].format(digit) for digit in "78"]
    owners = dict(zip("AB", nodes, strict=True))
    shared = {"possible_owners": nodes, "registry_checkpoints": [{"key": KEY}]}
    return {
        "format": "clusckpt-cluster/1",
        "nodes": nodes,
        "groups": [{"name": name, "owner": node} for name, node in owners.items()],
        "resources": [{"name": name, "group": name, **shared} for name in owners],
    }


def digits_in_cut_names(texts):
    return {digit for text in texts if "…" in text for digit in re.findall(r"\d", text)}


def test_the_lanes_of_a_timeline_differ(cluster, tmp_path):
    header = {"format": "clusckpt-trace/1", "cluster": cluster}
    start = {"call": "OnlineClusterResource", "resource": "A", "returned": 0}
    (path := tmp_path / "trace.jsonl").write_text(f"{json.dumps(header)}\n{json.dumps(start)}\n")

    page = run("check", path, "--format", "html").stdout

    assert digits_in_cut_names(re.findall(r'"lane-title"[^>]*>([^<]*)', page)) == {"7", "8"}


def test_the_nodes_of_a_map_differ(cluster, tmp_path):
    (path := tmp_path / "cluster.json").write_text(json.dumps(cluster))

    picture = run("review", path, "--format", "svg").stdout

    assert digits_in_cut_names(re.findall(r'<text class="host"[^>]*>([^<]*)', picture)) == {
        "7",
        "8",
    }
