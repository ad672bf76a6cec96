"""Each example log in the manual has the verdict that it states, with default settings."""

import json
import re

import pytest

import clusckpt
from tests.support.project.documents import page

KEY = "Software\\Acme"
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1", "N2"],
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [{"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]}],
}
HEADER = {
    "format": "clusckpt-trace/1",
    "cluster": CLUSTER,
    "capture_delay": 60,
    "registry": {node: {KEY: {"X": 1}} for node in CLUSTER["nodes"]},
}


def seen(node, value):
    return {"observed": {"registry": {node: {KEY: {"X": int(value)}}}, "whole_tree": True}}


def life(call, node):
    return {"call": call, "resource": "A", "node": node}


def request(call, status, **fields):
    return {"call": call, **fields, "returned": int(status or 0)}


def checkpoint(verb):
    code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
    return request("ClusterResourceControl", 0, resource="A", code=code, input=KEY)


LINES = {
    r"Started on (\w+), reads (\d+)": lambda node, value: life("Started", node) | seen(node, value),
    r"(Stopped|Alive) on (\w+)": life,
    r"write (\d+) on (\w+)": lambda value, node: request(
        "RegSetValueEx", 0, node=node, key=KEY, name="X", value=int(value)
    ),
    r"read (\d+) on (\w+)": lambda value, node: {"call": "Observe", **seen(node, value)},
    r"poll: (\w+) on (\w+)": lambda state, node: {
        "call": "Observe",
        "observed": {"states": {"A": state}, "owners": {"G": node}},
    },
    r"request: start(?:, returns (\d+))?": lambda status: request(
        "OnlineClusterResource", status, resource="A"
    ),
    r"request: stop": lambda: request("OfflineClusterResource", 0, resource="A"),
    r"request: move to (\w+)(?:, returns (\d+))?": lambda node, status: request(
        "MoveClusterGroup", status, group="G", node=node
    ),
    r"request: add the checkpoint": lambda: checkpoint("ADD"),
    r"request: remove the checkpoint": lambda: checkpoint("DELETE"),
    r"request: back up": lambda: request("BackupClusterDatabase", 0, path="D:\\B"),
    r"request: restore the backup on (\w+), with force": lambda node: request(
        "RestoreClusterDatabase", 0, node=node, path="D:\\B", force=True
    ),
    r"NodeCrash of (\w+)": lambda node: {"call": "NodeCrash", "node": node},
}
EXAMPLES = [
    example
    for name in ("verdicts", "logs", "limits")
    for example in re.findall(r"```text\n([^`]*?)=> (.*)\n```", page(f"reference/{name}.md"))
]


def entry(line):
    time, text = line.split(maxsplit=1)
    (fields,) = (
        make(*match.groups())
        for pattern, make in LINES.items()
        if (match := re.fullmatch(pattern, text))
    )
    return {"at": int(time), "done": int(time), **fields}


def answer(lines, folder, **options):
    path = folder / "log.jsonl"
    entries = [HEADER, *map(entry, lines.splitlines())]
    path.write_text("".join(json.dumps(line) + "\n" for line in entries), encoding="utf-8")
    (result,) = clusckpt.check(path, **options).traces
    return f"{result.verdict} ({result.reason})" if result.reason else f"{result.verdict}"


@pytest.mark.long(keep=["1", "0", "9", "12"])
@pytest.mark.parametrize(("lines", "verdict"), EXAMPLES, ids=range(len(EXAMPLES)))
def test_an_example_has_the_verdict_that_it_states(lines, verdict, tmp_path):
    assert answer(lines, tmp_path) == verdict


def test_the_examples_are_found():
    assert {verdict.split()[0] for _, verdict in EXAMPLES} >= {"conforms", "violates", "undecided"}
    assert len(EXAMPLES) >= 12
