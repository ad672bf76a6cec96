"""Decide an application's log by listing every version of its tree. It uses nothing of clusckpt.

    python every_version.py TRACE

Each resource has one root and a group of its own, and `Started` shows the whole tree. The log
conforms if its runs have an order in which each begins with a version that the last can leave.
"""

import json
import sys
from functools import cache
from math import inf
from pathlib import Path


def is_in(key, top):
    return f"{key}\\".startswith(f"{top}\\")


def entries(keys):
    """Return a tree as a dictionary with the entry (key, None) for each key."""
    return {
        (key, name): json.dumps(data)
        for key, values in keys.items()
        for name, data in [(None, None), *values.items()]
    }


def after(tree, line, root):
    """Return the tree after a call, or None if its result is wrong."""
    if line["call"] == "Observe":
        ((key, values),) = line["seen"].items()
        is_right = ((key, None) in tree) == (values is not None) and all(
            tree.get((key, name), "null") == json.dumps(data)
            for name, data in (values or {}).items()
        )
        return tree if is_right else None
    key, status = line["key"], 0
    if line["call"] == "RegDeleteTree":
        result = {place: data for place, data in tree.items() if not is_in(place[0], key)}
        status = 2 * (result == tree)
    elif line["call"] == "RegDeleteValue":
        result = {place: data for place, data in tree.items() if place != (key, line["name"])}
        status = 2 * (result == tree)
    else:
        result = tree | entries({key: {line["name"]: line["value"]} if "name" in line else {}})
        while is_in(key := key.rpartition("\\")[0], root):
            result[key, None] = "null"
    return result if line["returned"] in {status, "unknown"} else None


def versions_left(run, root, delay):
    """Return the trees that a run can leave behind; none if its own results are impossible.

    A state is the set of calls that have happened, as a bit mask, with the tree.
    """
    calls = run["calls"]
    ends = [call.get("done", inf) for call in calls]
    earlier = [sum(1 << n for n, end in enumerate(ends) if end < call["at"]) for call in calls]
    limit = run.get("stop", run["alive"] - delay)
    captured = sum(1 << n for n, end in enumerate(ends) if end < limit)
    layers = [{(0, frozenset(run["tree"].items())): set()}]
    for _ in calls:
        layers.append({})
        for state in layers[-2]:
            done, tree = state[0], dict(state[1])
            for n in (n for n, mask in enumerate(earlier) if done & (mask | 1 << n) == mask):
                without_effect = tree if calls[n].get("returned") == "unknown" else None
                for result in filter(None, [after(tree, calls[n], root), without_effect]):
                    reached = done | 1 << n, frozenset(result.items())
                    layers[-1].setdefault(reached, set()).add(state)
    # Only a state on the way to a complete order counts.
    states, found = set(layers[-1]), set()
    for layer in reversed(layers):
        found |= {tree for done, tree in states if done & captured == captured}
        states = {before for state in states for before in layer[state]}
    return found


def runs_of(resource, root, lines):
    runs, latest = [], {}
    for line in sorted(lines, key=lambda line: line["at"]):
        shown = line.get("observed", {}).get("registry") or {line["node"]: {}}
        ((node, seen),) = shown.items()
        if line.get("resource") == resource and line["call"] == "Started":
            latest[node] = {"node": node, "start": line["at"], "alive": line["at"], "calls": []}
            latest[node]["tree"] = entries(seen)
            runs.append(latest[node])
        elif line.get("resource") == resource:
            latest[node]["stop"] = line["at"]
        elif is_in(line.get("key") or min(seen, default=""), root):
            latest[node]["calls"].append(line | {"seen": seen})
            latest[node]["alive"] = max(latest[node]["alive"], line.get("done", line["at"]))
    return runs


def resource_conforms(header, resource, lines):
    root, skew = resource["registry_checkpoints"][0]["key"], header.get("skew", 0)
    runs = runs_of(resource["name"], root, lines)
    left = [versions_left(run, root, header.get("capture_delay", 60) + skew) for run in runs]
    (initial,) = (keys[root] for keys in header["registry"].values() if root in keys)
    left.append({frozenset(entries({root: initial}).items())})

    def can_precede(run, other):
        return run.get("stop", run["alive"]) <= other["start"] + skew * (
            run["node"] != other["node"]
        )

    @cache
    def can_finish(last, rest):
        return not rest or any(
            frozenset(runs[n]["tree"].items()) in left[last]
            and all(can_precede(runs[n], runs[other]) for other in rest - {n})
            and can_finish(n, rest - {n})
            for n in rest
        )

    return all(left) and can_finish(-1, frozenset(range(len(runs))))


def conforms(header, lines):
    return all(resource_conforms(header, entry, lines) for entry in header["cluster"]["resources"])


if __name__ == "__main__":
    first, *others = map(json.loads, Path(sys.argv[1]).read_text(encoding="utf-8").splitlines())
    sys.exit(not conforms(first, others))
