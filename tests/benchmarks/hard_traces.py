"""Generate traces that are hard for the full search: shared roots, few observations, gaps, skew.

An ordinary cluster produces them. With a bug, the last line shows the first value of a root,
although later values must have been captured. Omitted events may excuse that.
"""

from dataclasses import dataclass
from itertools import count
from random import Random

NODES = ("N1", "N2")
KINDS = {
    "RegSetValueEx": "registry",
    "OnlineClusterResource": "lifecycle",
    "OfflineClusterResource": "lifecycle",
    "MoveClusterGroup": "ownership",
}
"""The calls that a log can lack, with their names in the header's `missing`."""


@dataclass(frozen=True)
class Shape:
    """The resources of one group, the roots that they share, and what the log leaves out."""

    resources: int = 5
    roots: int = 3
    events: int = 200
    roots_each: int = 1
    nested: bool = False
    states: bool = False
    missing: tuple[str, ...] = ()
    skew: float | None = None
    bug: bool = True
    clocks: int = 3


SHAPES = {
    "eight resources on one root": Shape(8, 1, 60),
    "nested roots": Shape(4, 4, 300, nested=True),
    "shared roots, 2,000 events": Shape(events=2000),
    "100 resources": Shape(100, 50, 400),
    "missing events": Shape(5, 3, 400, missing=("lifecycle", "ownership")),
    "clock skew": Shape(5, 3, 300, skew=3),
    "a clock for each line": Shape(5, 3, 2000, skew=3, clocks=10**6),
}
"""Shapes that use up most of the work budget, each in a different search."""


def hard_trace(shape):
    """Return the header and the lines of a trace as objects."""
    chance = Random(0)  # noqa: S311 - the same trace every time
    keys = [
        "Software\\App" + ("\\K" * number if shape.nested else str(number))
        for number in range(shape.roots)
    ]
    names = [f"R{number}" for number in range(shape.resources)]
    resources = [
        {
            "name": name,
            "group": "G",
            "dependencies": chance.sample(names[:at], min(at, chance.randrange(2))),
            "registry_checkpoints": [
                {"key": keys[(at + more) % len(keys)]} for more in range(shape.roots_each)
            ],
        }
        for at, name in enumerate(names)
    ]
    keys = keys[: shape.resources + shape.roots_each - 1]
    header = {
        "format": "clusckpt-trace/1",
        "cluster": {
            "format": "clusckpt-cluster/1",
            "nodes": NODES,
            "groups": [{"name": "G", "owner": NODES[0]}],
            "resources": resources,
        },
        "registry": {NODES[0]: {key: {"a": 0, "b": 0} for key in keys}},
        "missing": shape.missing,
        "skew": shape.skew,
    }
    *lines, last = _lines(shape, chance, names, keys)
    lines = [
        line
        for line in lines
        if KINDS.get(line["call"]) not in shape.missing or chance.randrange(4)
    ]
    for at, line in enumerate((*lines, last) if shape.skew else ()):
        line.update(at=float(at), clock=f"C{chance.randrange(shape.clocks)}")
    return [header, *lines, last]


def _lines(shape, chance, names, keys):
    (owner, other), values = NODES, count(1)
    data = {key: {"a": 0, "b": 0} for key in keys}

    def states(*shown):
        return {"states": dict.fromkeys(shown, "Online")} if shape.states else {}

    def seen():
        return {"registry": {other: {key: dict(data[key]) for key in keys}}, **states(*names)}

    def online(name):
        return _call("OnlineClusterResource", resource=name, returned=0, observed=states(name))

    def write(key, name):
        data[key][name] = next(values)
        return _call("RegSetValueEx", node=owner, key=key, name=name, value=data[key][name])

    lines, delay = [*map(online, names)], _call("CaptureDelayPasses")
    while len(lines) < shape.events - 5:
        kind = chance.randrange(20)
        if kind == 0:
            lines += [dict(delay), _call("NodeCrash", node=owner, observed=seen())]
            lines.append(_call("NodeJoin", node=owner))
        elif kind == 1:
            lines.append(
                _call("MoveClusterGroup", group="G", node=other, returned=0, observed=seen())
            )
        elif kind == 2:
            lines += [_call("OfflineClusterResource", resource=names[-1]), online(names[-1])]
        else:
            lines.append(write(chance.choice(keys), chance.choice("ab")))
        owner, other = (other, owner) if kind in {0, 1} else (owner, other)
    lines += [write(keys[0], "a"), delay]
    if shape.bug:
        data[keys[0]]["a"] = 0
    return [*lines, _call("MoveClusterGroup", group="G", node=other, returned=0, observed=seen())]


def _call(call, **fields):
    return {"call": call, **{name: value for name, value in fields.items() if value != {}}}
