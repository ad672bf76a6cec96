"""Traces in which one resource moves once, and their verdict on every route."""

import json
from contextlib import suppress

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt_spec.readings import WINDOWS_OBSERVED

KEY = "Software\\Acme"
SUB, DEEP = f"{KEY}\\Sub", f"{KEY}\\Sub\\Deep"
ONLINE = {"call": "OnlineClusterResource", "resource": "R", "observed": {"states": {"R": "Online"}}}
MOVE = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0}


def text_of(*lines, view="native", **header):
    resource = {"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY, "view": view}]}
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [resource],
    }
    registry = {"N1": {KEY: {"v": 0}, "Software\\Wow6432Node\\Acme": {"v": 0}}}
    first = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry, **header}
    return "".join(f"{json.dumps(line)}\n" for line in (first, ONLINE, *lines))


def call(kind, key, **fields):
    return {"call": kind, "node": "N1", "key": key, **fields}


def write(key, **fields):
    return call("RegSetValueEx", key, name="v", value=1) | fields


def read(tree, **fields):
    registry = {"N2": {KEY: {"v": 0}} | tree}
    return {
        "call": "Observe",
        "observed": {
            "states": {"R": "Online"},
            "owners": {"G": "N2"},
            "registry": registry,
            **fields,
        },
    }


def checker(tmp_path):
    """Return a function that checks a text, and asserts that every route gives one verdict."""

    def checked(text):
        path = tmp_path / "trace.jsonl"
        path.write_text(text, encoding="utf-8")
        options = {"reading": "windows-observed", "assume_failures": False, "allow_untested": True}
        (report,) = clusckpt.check(path, **options).traces
        trace = parse_trace(text, "trace")
        oracle = CheckpointOracle([WINDOWS_OBSERVED], allow_untested=True)
        (in_memory,) = clusckpt.check(trace, **options).traces
        rules = clusckpt.WINDOWS_OBSERVED_RULES
        replayed = clusckpt.replay(trace.header, trace.lines, rules, allow_untested=True)
        oracle.begin(trace.header)
        with suppress(RuleBroken):
            for line in map(json.loads, text.splitlines()[1:]):
                oracle.saw(line.pop("call"), **line.pop("observed", {}), **line)

        assert report.verdict == in_memory.verdict == replayed.kind == oracle.judgement.kind
        assert (report.advice, report.errors) == (in_memory.advice, ())
        return report

    return checked
