"""Lines of a log with times, for resource A in group G, and what `check` says of them."""

from itertools import permutations

import clusckpt
from tests.support.samples import matching
from tests.support.simulation.saved_forms import write_files

KEY = "Software\\Acme"
HEADER = {
    "format": "clusckpt-trace/1",
    "capture_delay": 60,
    "cluster": {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [{"name": "A", "group": "G", "registry_checkpoints": ["Software\\Acme"]}],
    },
    "registry": {"N1": {"Software\\Acme": {"Port": 1}}, "N2": {"Software\\Acme": {"Port": 1}}},
}


def sample(folder, name):
    """Return the files of a sample, which is one file or a folder."""
    return (
        matching(folder / name, "*")
        if (folder / name).is_dir()
        else matching(folder, f"{name}.jsonl")
    )


def in_every_order(folder, *files, **options):
    """Return the one outcome that some files of lines have, in whichever order they are given."""
    found = set()
    for order in permutations(files):
        own = folder / str(len([*folder.iterdir()]))
        found.add(outcome(write_files(HEADER, order, own), **options))
    (only,) = found
    return only


def outcome(paths, **options):
    """Return the reason's code, or else the verdict."""
    (trace,) = clusckpt.check(paths, other_readings=False, **options).traces
    return trace.reason or trace.verdict


def seen(node, **values):
    return {"registry": {node: {KEY: values}}, "whole_tree": True}


def started(at, node, **values):
    event = {"call": "Started", "resource": "A", "node": node}
    return {"at": at, **event, "observed": seen(node, **values)}


def stopped(at, node):
    return {"at": at, "call": "Stopped", "resource": "A", "node": node}


def write(at, node, value):
    event = {"call": "RegSetValueEx", "node": node, "key": KEY, "name": "Port", "value": value}
    return {"at": at, "done": at, **event, "returned": 0}


def read(at, node, **values):
    return {"at": at, "done": at, "call": "Observe", "observed": seen(node, **values)}


def poll(at, state, node="N1"):
    return {
        "at": at,
        "call": "Observe",
        "observed": {"states": {"A": state}, "owners": {"G": node}},
    }


def request(at, call, **fields):
    return {"at": at, "done": at + 1, "call": call, **fields, "returned": 0}
