"""A simulated application with several threads on a simulated cluster, and the logs of its nodes.

It uses nothing of clusckpt. Each group has one resource with one tree: a dictionary of keys.
"""

import json
from dataclasses import dataclass, field
from itertools import count
from random import Random

FAULTS = ("no save", "merge", "cached", "torn", "prune", "deaf", "stale read", "two nodes")
NODES = ("N1", "N2", "N3")
SUBKEYS = ("", "\\Conf", "\\Conf\\Net", "\\Jobs\\1", "\\Jobs\\2")


@dataclass(frozen=True)
class Workload:
    """What to simulate. Fractions are probabilities, and `calls` is the number in one run."""

    threads: int = 4
    runs: int = 4
    calls: int = 24
    groups: int = 1
    keys: int = len(SUBKEYS)
    names: int = 3
    values: int = 0
    """The number of different values; 0 for a new one in every write."""
    deletions: float = 0.25
    creations: float = 0.1
    reads: float = 0
    time_outs: float = 0
    deaths: float = 0.3
    early_stops: float = 0
    observes_at_stop: bool = False
    """Whether `Stopped` shows the last tree. It needs `early_stops` to be 0."""
    skew: float = 0
    capture_delay: float | None = None
    whole: str = "whole_tree"
    fault: str | None = None
    fault_from: int = 0
    """The first run that has the fault."""


@dataclass
class Recording:
    """A header, and the log of each clock."""

    header: dict
    logs: dict = field(default_factory=dict)

    def lines(self, shuffle=None):
        """Return the logs one after the other, or interleaved by a random generator."""
        if shuffle is None:
            return [line for log in self.logs.values() for line in log]
        turns = [clock for clock, log in self.logs.items() for _ in log]
        shuffle.shuffle(turns)
        logs = {clock: iter(log) for clock, log in self.logs.items()}
        return [next(logs[clock]) for clock in turns]

    def text(self, shuffle=None):
        """Return the trace file."""
        return "".join(json.dumps(line) + "\n" for line in (self.header, *self.lines(shuffle)))


def one_thread(**changes):
    """Return a workload whose logs `survives.py` can decide: one thread writes to one key."""
    return Workload(threads=1, keys=1, names=4, creations=0, observes_at_stop=True, **changes)


def random_workload(seed, fault=None):
    """Return a small workload. Consecutive seeds have 1 to 8 threads."""
    rng = Random(f"workload {seed}")  # noqa: S311 - repeatable
    return Workload(
        threads=1 + seed % 8,
        calls=16 if seed % 8 > 4 else 24,
        groups=rng.choice([1, 1, 2]),
        keys=rng.choice([3, 5] if fault == "prune" else [1, 3, 5]),
        values=rng.choice([0, 0, 2, 3]),
        reads=0.2 if fault == "stale read" else rng.choice([0, 0, 0.15]),
        time_outs=rng.choice([0, 0, 0.1]),
        deaths=0.7 if fault in {"torn", "deaf"} else 0.3,
        early_stops=rng.choice([0, 0.5]),
        skew=0 if fault in {"deaf", "two nodes"} else rng.choice([0, 0.3, 3]),
        capture_delay=0.1 if fault == "deaf" else rng.choice([None, None, 0.3]),
        fault=fault,
    )


def simulate(seed, workload):
    """Return the header and the logs of one simulated cluster."""
    rng = Random(seed)  # noqa: S311 - repeatable
    offsets = {node: rng.uniform(0, workload.skew * 0.99) for node in NODES}
    apps = [_Application(f"R{n}", rng, workload, offsets) for n in range(workload.groups)]
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": NODES,
        "groups": [{"name": f"G{app.name}", "owner": "N1"} for app in apps],
        "resources": [
            {"name": app.name, "group": f"G{app.name}", "registry_checkpoints": [{"key": app.root}]}
            for app in apps
        ],
    }
    header = {"format": "clusckpt-trace/1", "cluster": cluster, "skew": workload.skew}
    header["registry"] = {"N1": {app.root: {"Port": 1} for app in apps}}
    if workload.capture_delay:
        header["capture_delay"] = workload.capture_delay
    recording = Recording(header)
    logged = [entry for app in apps for entry in app.simulate()]
    for node, line in sorted(logged, key=lambda entry: entry[1].get("done", entry[1]["at"])):
        recording.logs.setdefault(node, []).append(line)
    return recording


class _Application:
    def __init__(self, name, rng, workload, offsets):
        self.name, self.rng, self.workload, self.offsets = name, rng, workload, offsets
        self.root, self.numbers, self.logged = f"Software\\Lab\\{name}", count(100), []
        self.stored, self.left = {self.root: {"Port": 1}}, {}
        self.node, self.fault = "N1", None

    def simulate(self):
        now = 1 + self.rng.random()
        for number in range(self.workload.runs):
            self.fault = self.workload.fault if number >= self.workload.fault_from else None
            end, previous = self.run(now), self.node
            self.node = self.rng.choice(NODES)
            is_early = self.fault == "two nodes" and self.node != previous and number % 2
            now = (now + end) / 2 if is_early else end + self.rng.uniform(0.05, 1)
            now += 3 * (self.fault == "two nodes" and not is_early)
        return self.logged

    def log(self, at, done=None, **fields):
        times = {"at": at} if done is None else {"at": at, "done": done}
        times = {name: round(time + self.offsets[self.node], 6) for name, time in times.items()}
        self.logged.append((self.node, times | fields))

    def restored(self):
        tree, old = self.stored, self.left.get(self.node, {})
        if self.fault == "merge":
            return {key: old.get(key, {}) | tree.get(key, {}) for key in old | tree}
        if self.fault == "prune":
            return {key: tree[key] for key in tree if any(tree[k] for k in tree if key in k)}
        return old if old and self.fault == "cached" else tree

    def run(self, start):
        """Restore the tree, use it, capture it, and return the time at which the run ends."""
        rng, workload, versions = self.rng, self.workload, [(start, self.restored())]
        seen = {"registry": {self.node: versions[0][1]}, workload.whole: True}
        self.log(start, call="Started", resource=self.name, node=self.node, observed=seen)
        calls, dies = self.calls(start), rng.random() < workload.deaths
        end = max(done for *_, done in calls) + 0.01
        end = rng.uniform(max((start + end) / 2, end - 1), end) if dies else end
        for effect, at, done in calls:
            fields, tree = self.call(versions)
            is_read, times_out = fields["call"] == "Observe", rng.random() < workload.time_outs
            if effect < end and not (times_out and rng.random() < 0.5):
                versions.append((effect, tree))
            if done < end and not times_out:
                self.log(at, done, **fields)
            elif at < end and not is_read:
                self.log(at, done if done < end else None, **fields | {"returned": "unknown"})
        since = end - (workload.capture_delay or 5) * 0.99
        if not dies:
            is_early = rng.random() < workload.early_stops
            since = rng.uniform(max((start + end) / 2, end - 1), end) if is_early else end
            last = seen | {"registry": {self.node: versions[-1][1]}}
            shown = {"observed": last} if workload.observes_at_stop else {}
            self.log(since, call="Stopped", resource=self.name, node=self.node, **shown)
        self.left[self.node], self.stored = versions[-1][1], self.captured(versions, since, dies)
        return end

    def captured(self, versions, since, dies):
        trees, oldest = [tree for _, tree in versions], sum(t < since for t, _ in versions[1:])
        if self.fault == ("deaf" if dies else "no save"):
            return trees[0 if dies else max(oldest - 3, 0)]
        tree = self.rng.choice(trees[oldest:])
        if self.fault == "torn" and dies:
            other = self.rng.choice(trees[oldest:])
            return {
                key: values | {name: v for name, v in other.get(key, {}).items() if name == "v0"}
                for key, values in tree.items()
            }
        return tree

    def calls(self, start):
        """Return when each call takes effect, begins and returns."""
        rng, found, free = self.rng, [], [start] * self.workload.threads
        for _ in range(self.workload.calls):
            thread = free.index(min(free))
            at = free[thread] + rng.uniform(0.001, 0.05)
            free[thread] = at + rng.uniform(0.01, 0.2)
            found.append((rng.uniform(at + 1e-4, free[thread] - 1e-4), at, free[thread]))
        return sorted(found)

    def call(self, versions):
        """Return the fields of a random call, and the tree after it."""
        rng, workload, tree = self.rng, self.workload, versions[-1][1]
        key = self.root + rng.choice(SUBKEYS[: workload.keys])
        name, fields = f"v{rng.randrange(workload.names)}", {"node": self.node, "key": key}
        if rng.random() < workload.reads:
            values = (rng.choice(versions)[1] if self.fault == "stale read" else tree).get(key)
            shown = values if values is None else {name: values.get(name)}
            return {"call": "Observe", "observed": {"registry": {self.node: {key: shown}}}}, tree
        if rng.random() < workload.deletions:
            if key != self.root and rng.random() < 0.3:
                after = {other: values for other, values in tree.items() if key not in other}
                return fields | {"call": "RegDeleteTree", "returned": 2 * (after == tree)}, after
            values = {n: data for n, data in tree.get(key, {}).items() if n != name}
            after = tree | {key: values} if key in tree else tree
            fields |= {"call": "RegDeleteValue", "name": name, "returned": 2 * (after == tree)}
            return fields, after
        tree = {max(self.root, key.rpartition("\\")[0], key=len): {}, key: {}} | tree
        if rng.random() < workload.creations:
            return fields | {"call": "RegCreateKeyEx", "returned": 0}, tree
        value = rng.randrange(workload.values) if workload.values else next(self.numbers)
        fields |= {"call": "RegSetValueEx", "name": name, "value": value, "returned": 0}
        return fields, tree | {key: tree[key] | {name: value}}
