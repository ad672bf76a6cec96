"""Read the short notation for logs that the docstrings of `clusckpt_model.logs` use."""

import json
import re

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt_model.logs import checkpoint_rules, conventions

KEY = "Software\\Acme"
BACKUP = "D:\\Backup"


def guard_tables():
    """Return the guards that state rules, and the others, each with its documented example."""
    pattern = r"(?ms)^([a-z ]+):$.*?Example: (.*?)\n(?!    )"
    return [
        {name: re.findall("`(.*?)`", lines) for name, lines in re.findall(pattern, module.__doc__)}
        for module in (checkpoint_rules, conventions)
    ]


def guard_examples():
    """Return the lines of each example, by the name of its guard."""
    rules, others = guard_tables()
    return rules | others


def claimed_verdicts(*paths):
    """Return each whole log that a text follows with "conforms" or "violates", and that word."""
    text = " ".join(word for path in paths for word in path.read_text(encoding="utf-8").split())
    claims = re.findall(r"(`1 [^`]+`(?:, `[^`]+`)*) (conforms|violates)\b", text)
    return sorted({(lines.replace("`", ""), verdict) for lines, verdict in claims})


def tiny_log(*lines, **header):
    """Return a trace. A line is a text such as `2 set N1 5`, or a dictionary.

    Beyond that notation, `9-20 move G N2` lasts for a time, and `3 poll A Online N1` has the owner.
    """
    words = {word for line in lines if isinstance(line, str) for word in line.split()}
    root = {"registry_checkpoints": [{"key": KEY}]}
    resources = [{"name": "A", "group": "G", **root}]
    resources += [{"name": "B", "group": "H", **root}] * ("B" in words)
    resources += [{"name": "D", "group": "G", "dependencies": ["A"]}] * ("D" in words)
    groups = [
        {"name": "G", "owner": "N1"},
        *[{"name": "H", "owner": "N2"}] * bool({"B", "H"} & words),
    ]
    cluster = {"nodes": ["N1", "N2"], "groups": groups, "resources": resources}
    first = {
        "format": "clusckpt-trace/1",
        "cluster": {"format": "clusckpt-cluster/1", **cluster, **header.pop("cluster", {})},
        "registry": {"N1": {KEY: {"X": 1}}, "N2": {KEY: {"X": 2}}},
    }
    entries = [_entry(*line.split()) if isinstance(line, str) else line for line in lines]
    return parse_trace("\n".join(map(json.dumps, [first | header, *entries])), "tiny")


def _entry(time, word, *arguments):
    fields = _FIELDS[word](*arguments) if word in _FIELDS else {"node": arguments[0]}
    begin, _, end = time.partition("-")
    times = {"at": float(begin)} | ({} if "unknown" in arguments else {"done": float(end or begin)})
    return {"call": word, **times, **fields}


def _seen(node, value):
    return {"observed": {"registry": {node: {KEY: {"X": int(value)}}}}}


def _run(resource, node, value=None):
    return {"resource": resource, "node": node, **(_seen(node, value) if value else {})}


def _set(node, value, returned=0):
    fields = {"node": node, "key": KEY, "name": "X", "value": int(value), "returned": returned}
    return {"call": "RegSetValueEx", **fields}


def _poll(name, label, owner=None):
    part = "owners" if label.startswith("N") else "groups" if name in "GH" else "states"
    owners = {"owners": {"G": owner}} if owner else {}
    return {"call": "Observe", "observed": {part: {name: label}, **owners}}


def _request(call, *fields, usual="997", **fixed):
    def entry(*arguments):
        status = arguments[len(fields)] if arguments[len(fields) :] else usual
        named = fixed | dict(zip(fields, arguments, strict=False))
        return {"call": call, **named, "returned": int(status) if status.isdigit() else status}

    return entry


def _list_change(verb):
    code = f"CLUSCTL_RESOURCE_{verb}_REGISTRY_CHECKPOINT"
    return _request("ClusterResourceControl", "resource", usual="0", code=code, input=KEY)


_FIELDS = {
    "Started": _run,
    "Stopped": _run,
    "Alive": lambda name, node, due=None: _run(name, node) | ({"next": int(due)} if due else {}),
    "Died": lambda resource: {"resource": resource},
    "FailClusterResource": lambda resource: {"resource": resource},
    "CaptureDelayPasses": dict,
    "set": _set,
    "read": lambda node, value: {"call": "Observe", "clock": node, **_seen(node, value)},
    "poll": _poll,
    "online": _request("OnlineClusterResource", "resource"),
    "offline": _request("OfflineClusterResource", "resource"),
    "move": _request("MoveClusterGroup", "group", "node"),
    "create": _request("CreateClusterResource", "resource", "group", usual="0"),
    "delete": _request("DeleteClusterResource", "resource", usual="0"),
    "add": _list_change("ADD"),
    "remove": _list_change("DELETE"),
    "backup": _request("BackupClusterDatabase", usual="0", path=BACKUP),
    "restore": _request("RestoreClusterDatabase", "node", usual="0", path=BACKUP, force=True),
}
