"""Measure how the oracle's cost grows with the number of roots and resources.

Every root is written in each round. Then the groups move, or their node crashes. Each measurement
starts with empty caches, and excludes imports. `python -m tests.benchmarks.oracle --width`
runs it.
"""

import gc
import json
import tracemalloc
from contextlib import suppress
from functools import partial
from itertools import count
from statistics import median
from time import process_time

from rich.table import Table

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle import replay
from clusckpt.oracle.following.factored.transitions import shared_transitions
from clusckpt.oracle.minimization.minimize import minimize_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt_spec.readings import WINDOWS_OBSERVED

SIZES = ((1, 1), (1, 8), (1, 64), (1, 640), (1, 7), (8, 7), (80, 7))
"""Resources, and roots per resource."""

WORKLOADS = {"moves": (1, False), "crashes": (1, True), "bursts": (8, True)}
"""Unobserved writes per root and round, and whether the node crashes."""

ROUNDS = 3
WRONG = 999_999


def wide_trace(resources, roots, workload, *, legal=True):
    """Return the lines of a trace as objects. An illegal one has a wrong value in its last line."""
    writes, crashes = WORKLOADS[workload]
    keys = {f"R{r}": [f"Software\\App{r}\\K{k}" for k in range(roots)] for r in range(resources)}
    every = [key for own in keys.values() for key in own]
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": f"G{name}", "owner": "N1"} for name in keys],
        "resources": [
            {
                "name": name,
                "group": f"G{name}",
                "registry_checkpoints": [{"key": key} for key in own],
            }
            for name, own in keys.items()
        ],
    }
    lines = [
        {
            "format": "clusckpt-trace/1",
            "cluster": cluster,
            "registry": {"N1": {key: {"v": 0} for key in every}},
        }
    ]
    lines += [{"call": "OnlineClusterResource", "resource": name, "returned": 0} for name in keys]
    owner, other, counter, kept = "N1", "N2", count(1), dict.fromkeys(every, 0)

    def seen(names):
        tree = {key: {"v": kept[key]} for name in names for key in keys[name]}
        return {"states": dict.fromkeys(names, "Online"), "registry": {other: tree}}

    for number in range(ROUNDS):
        if crashes and number:
            lines.append({"call": "NodeJoin", "node": other})
        for index, key in enumerate(every):
            values = [kept[key], *(next(counter) for _ in range(writes))]
            lines += [
                {"call": "RegSetValueEx", "node": owner, "key": key, "name": "v", "value": value}
                for value in values[1:]
            ]
            kept[key] = values[(index + number) % len(values) if crashes else -1]
        if crashes:
            lines.append({"call": "NodeCrash", "node": owner, "observed": seen(keys)})
        else:
            lines += [
                {
                    "call": "MoveClusterGroup",
                    "group": f"G{name}",
                    "node": other,
                    "returned": 0,
                    "observed": seen([name]),
                }
                for name in keys
            ]
        owner, other = other, owner
    if not legal:
        lines[-1]["observed"]["registry"][owner][every[-1]] = {"v": WRONG}
    return lines


def save(path, lines):
    """Write a trace and return its path."""
    path.write_text("".join(json.dumps(line) + "\n" for line in lines), encoding="utf-8")
    return path


def through_plugin(trace):
    """Report every line to the pytest oracle; return the exit status that `check` would have."""
    oracle = CheckpointOracle([WINDOWS_OBSERVED])
    oracle.begin(trace.header)
    with suppress(RuleBroken):
        for line in trace.lines:
            oracle.saw(line.event, returned=line.returned, observed=line.observed)
    return {"conforms": 0, "violates": 1}.get(oracle.verdicts()[-1][0], 3)


def _minimized(path):
    trace, rules = load_trace(path), WINDOWS_OBSERVED_RULES
    violation = replay(trace.header, trace.lines, rules).violation
    return minimize_trace(trace.header, trace.lines, rules, violation).is_shortest


def _seconds(work, expected):
    shared_transitions.cache_clear()
    gc.collect()
    began = process_time()
    assert work() == expected
    return process_time() - began


def _peak_memory(work):
    tracemalloc.start()
    _seconds(work, 0)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    return peak


def _ratio(numerators, denominators):
    ratios = [a / b for a, b in zip(numerators, denominators, strict=True)]
    return f"{median(ratios):.1f} ({min(ratios):.1f}-{max(ratios):.1f})"


def width_table(folder, check, rounds, sizes=SIZES):
    """Measure every workload and size. `check` runs the command on a file."""
    table = Table(
        "workload",
        "resources x roots",
        "legal, s",
        "time : row above",
        "memory : row above",
        "minimized : legal",
        "report : legal",
        "plugin : check",
        "same, violating",
        title="processor time: median (min-max)",
    )
    for workload in WORKLOADS:
        above = None
        for resources, roots in sizes:
            legal, wrong = (
                save(
                    folder / f"{is_legal}.jsonl",
                    wide_trace(resources, roots, workload, legal=is_legal),
                )
                for is_legal in (True, False)
            )
            jobs = (
                (partial(check, legal), 0),
                (partial(_minimized, wrong), True),
                (partial(check, wrong), 1),
                (partial(through_plugin, load_trace(legal)), 0),
                (partial(through_plugin, load_trace(wrong)), 1),
            )
            runs = [[_seconds(*job) for job in jobs] for _ in range(rounds + (above is None))]
            base, minimized, report, plugin, plugin_wrong = zip(*runs[-rounds:], strict=True)
            memory, growth = _peak_memory(jobs[0][0]), ("", "")
            if above and above[0] < resources * roots:
                growth = _ratio(base, above[1]), f"{memory / above[2]:.1f}"
            ratios = map(
                _ratio,
                (minimized, report, plugin, plugin_wrong),
                (base, base, base, report),
                strict=True,
            )
            table.add_row(
                workload, f"{resources} x {roots}", f"{median(base):.2f}", *growth, *ratios
            )
            above = resources * roots, base, memory
    return table
