"""A simulated cluster whose applications write all the time, and the logs that they would write.

It uses nothing of clusckpt. Each resource has one key. A run ends in order, or dies and loses some
of its last writes.
"""

import json
from dataclasses import dataclass, field
from itertools import count
from random import Random

BUGS = ("no save at stop", "merging restore", "no restore", "stale copy")
NAMES = ("Port", "Seq", "Temp", "Mode")


@dataclass
class Shape:
    """What to simulate. `writes` is the mean number in one run of one resource."""

    runs: int = 4
    writes: int = 6
    writers: int = 1
    groups: int = 1
    members: int = 1
    nodes: int = 2
    deaths: float = 0.3
    deletes: float = 0.15
    skew: float = 0
    values: int = 0
    """The number of different values; 0 for a new one in every write."""
    operator: bool = False
    application: bool = True
    bug: str | None = None
    bug_from: int = 0
    """The first run that has the bug."""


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


def key_of(resource):
    return f"Software\\Lab\\{resource}"


def record(seed, shape):
    """Return the logs of one simulated run."""
    return _Recorder(Random(seed), shape).recording()  # noqa: S311 - repeatable


class _Recorder:
    def __init__(self, rng, shape):
        self.rng, self.shape, self.numbers = rng, shape, count(1000)
        self.nodes = [f"N{number + 1}" for number in range(shape.nodes)]
        self.groups = {
            f"G{group}": [f"R{group}{member}" for member in range(shape.members)]
            for group in range(shape.groups)
        }
        resources = [name for members in self.groups.values() for name in members]
        self.copies = {name: {"Port": 1} for name in resources}
        self.trees = {("N1", name): {"Port": 1} for name in resources}
        self.offsets = {node: rng.uniform(0, shape.skew) for node in (*self.nodes, "operator")}
        self.logged = []

    def recording(self):
        for group, members in self.groups.items():
            self.simulate(group, members)
        resources = [
            {"name": name, "group": group, "registry_checkpoints": [{"key": key_of(name)}]}
            for group, members in self.groups.items()
            for name in members
        ]
        cluster = {
            "format": "clusckpt-cluster/1",
            "nodes": self.nodes,
            "groups": [{"name": group, "owner": "N1"} for group in self.groups],
            "resources": resources,
        }
        registry = {"N1": {key_of(name): {"Port": 1} for name in self.copies}}
        header = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry}
        found = Recording(header | {"skew": self.shape.skew})
        # A line is written when its call returns.
        for line in sorted(self.logged, key=lambda line: line.get("done", line["at"])):
            found.logs.setdefault(line["clock"], []).append(line)
        return found

    def log(self, clock, call, at, done=None, **fields):
        times = {"at": at} if done is None else {"at": at, "done": done}
        times = {name: round(time + self.offsets[clock], 5) for name, time in times.items()}
        self.logged.append({"clock": clock, **times, "call": call, **fields})

    def simulate(self, group, members):
        rng, shape, node, now, request = self.rng, self.shape, "N1", 1.0, None
        for number in range(shape.runs):
            bug = shape.bug if number >= shape.bug_from else None
            dies = number < shape.runs - 1 and rng.random() < shape.deaths
            starts = {name: now + rng.uniform(0.1, 0.5) for name in members}
            if shape.operator and number == 0:
                for name, at in starts.items():
                    self.log(
                        "operator", "OnlineClusterResource", now, at, resource=name, returned=0
                    )
            elif request:
                done = max(starts.values()) + rng.uniform(0, 1)
                self.log(
                    "operator",
                    "MoveClusterGroup",
                    request,
                    done,
                    group=group,
                    node=node,
                    returned=0,
                )
            ends = [self.run(name, node, starts[name], dies=dies, bug=bug) for name in members]
            others = [other for other in self.nodes if other != node]
            is_moved = shape.operator and not dies
            request = (
                max(min(ends) - rng.uniform(0, 1), max(starts.values()) + 1e-3)
                if is_moved
                else None
            )
            now = max(*ends, request or 0) + rng.uniform(1, 3)
            node = rng.choice(others if shape.operator else [*others, *others, node])

    def run(self, name, node, start, *, dies, bug):
        """Restore a resource's key, write to it, and return the time at which the run ends."""
        tree = self.trees.setdefault((node, name), {})
        if bug != "no restore" or not tree:
            kept = tree if bug == "merging restore" else {}
            tree = self.trees[node, name] = kept | self.copies[name]
        self.announce("Started", name, node, start, tree)
        calls, versions = self.calls(start), [dict(tree)]
        end = max(done for _, _, done in calls) + 0.01
        if dies:
            end = self.rng.uniform(max(start, end - 1), end)
        for effect, at, done in sorted(calls):
            fields = self.write(tree if effect < end else dict(tree))
            if effect < end:
                versions.append(dict(tree))
            if at < end:
                result = {"done": done} if done < end else {"returned": "unknown"}
                self.log(node, at=at, node=node, key=key_of(name), **fields | result)
        if not dies:
            self.announce("Stopped", name, node, end, tree)
        if dies:
            self.copies[name] = self.rng.choice(versions[-8:])
        elif bug != "stale copy":
            self.copies[name] = versions[-2 if bug == "no save at stop" else -1]
        return end

    def announce(self, call, name, node, at, tree):
        seen = {"registry": {node: {key_of(name): {value: tree.get(value) for value in NAMES}}}}
        if self.shape.application:
            self.log(node, call, at, resource=name, node=node, observed=seen)
        else:
            states = {"states": {name: "Online"}} if call == "Started" else {}
            self.log(node, "Observe", at, observed=seen | states)

    def calls(self, start):
        """Return when each write takes effect, begins and returns."""
        rng, found = self.rng, []
        for _ in range(self.shape.writers):
            now = start
            each = self.shape.writes // self.shape.writers
            for _ in range(rng.randint(max(1, each // 2), max(1, each + each // 2))):
                at = now + rng.uniform(0.001, 0.02)
                now = at + rng.uniform(0.05, 0.3)
                found.append((rng.uniform(at, now), at, now))
        return found

    def write(self, tree):
        name = self.rng.choice(NAMES)
        if self.rng.random() < self.shape.deletes:
            returned = 2 if tree.pop(name, None) is None else 0
            return {"call": "RegDeleteValue", "name": name, "returned": returned}
        values = self.shape.values
        tree[name] = self.rng.randrange(values) if values else next(self.numbers)
        return {"call": "RegSetValueEx", "name": name, "value": tree[name], "returned": 0}
