"""The nodes on which a log shows an alternative idle, compared with a simulation that knows."""
# ruff: noqa: D102, D107, S311

import json
from random import Random

import pytest

from clusckpt.files.trace_file import parse_trace
from clusckpt.oracle.preparation.seen_idle import SeenIdle
from clusckpt_model.names import fold

HOME, NODES = "N1", ["N1", "N2", "N3"]
PARTS = ["A", "App", "owner"]
RESOURCES = [
    {"name": "A", "group": "G"},
    {"name": "B", "group": "G"},
    {"name": "App", "group": "G", "dependency_sets": [["A", "B"]]},
]


class Simulation:
    """A group whose alternative A runs only on HOME. A poll can come between any two steps."""

    def __init__(self, seed, choose_parts, *, waits):
        self.random = Random(seed)
        self.choose_parts = choose_parts
        self.waits = waits
        self.owner = self.first_owner = self.random.choice(NODES)
        self.states = {"A": "Offline", "App": "Offline"}
        self.lines = []
        self.time = 0
        self.shown_idle = set()
        self.is_shown_at_home = False
        self.is_in_call = False
        self.call(self.start, call="OnlineClusterResource", resource="App")
        for _ in range(6):
            self.random.choice([self.move, self.move, self.restart, self.fail, self.refuse])()

    def poll(self):
        parts = self.choose_parts(self.random)
        observed = {"states": {name: self.states[name] for name in self.states if name in parts}}
        if "owner" in parts:
            observed["owners"] = {"G": self.owner}
        self.time += 1
        self.lines.append({"call": "Observe", "observed": observed, "at": self.time})
        self.is_shown_at_home |= observed["states"].get("A") == "Online" and not self.is_in_call
        is_idle = observed["states"] == {"A": "Offline", "App": "Online"}
        if is_idle and ("owner" in parts or not self.is_in_call):
            self.shown_idle.add(self.owner)

    def step(self, **states):
        self.states |= states
        while self.random.random() < 0.5:
            self.poll()

    def call(self, work, **line):
        self.time += 1
        line |= {"at": self.time, "done": self.time, "returned": 997}
        waits = self.waits(self.random)
        if not waits:
            self.lines.append(line | ({"returned": None} if "Fail" in line["call"] else {}))
        self.is_in_call = True
        self.step()
        work()
        self.is_in_call = False
        if waits:
            self.time += 1
            self.lines.append(line | {"done": self.time, "returned": 0})
        self.step()

    def start(self):
        if self.owner == HOME:
            self.step(A="Online")
        self.step(App="Online")

    def go_to(self, node):
        self.step(App="Offline")
        self.step(A="Offline")
        self.owner = node
        self.step()
        self.start()

    def move(self):
        node = self.random.choice([node for node in NODES if node != self.owner])
        self.call(lambda: self.go_to(node), call="MoveClusterGroup", group="G", node=node)

    def restart(self):
        self.call(lambda: self.step(App="Offline"), call="OfflineClusterResource", resource="App")
        self.call(self.start, call="OnlineClusterResource", resource="App")

    def fail(self):
        if not self.waits(self.random):
            node = self.random.choice(NODES)
            self.call(lambda: self.go_to(node), call="FailClusterResource", resource="App")

    def refuse(self):
        self.time += 1
        line = {"call": "OfflineClusterResource", "resource": "App", "returned": 5}
        self.lines.append(line | {"at": self.time, "done": self.time})

    def found(self):
        groups = [{"name": "G", "owner": self.first_owner}]
        cluster = {"format": "clusckpt-cluster/1", "nodes": NODES, "groups": groups}
        header = {"format": "clusckpt-trace/1", "cluster": cluster | {"resources": RESOURCES}}
        trace = parse_trace("\n".join(map(json.dumps, [header, *self.lines])), "log")
        seen = SeenIdle(trace.header)
        for line in trace.lines:
            seen.read(line)
        doubted = set().union(*(owners for _, owners in seen.sightings()))
        return {node for node in NODES if fold(node) in doubted}


def sometimes(random):
    return random.random() < 0.5


def always(_):
    return True


POLLS = {
    "everything, at any time": (lambda _: PARTS, sometimes),
    "no owner, with calls that wait": (lambda _: PARTS[:2], always),
}


@pytest.mark.parametrize(("choose_parts", "waits"), POLLS.values(), ids=POLLS)
def test_exactly_the_nodes_that_the_polls_show_are_found(choose_parts, waits):
    runs = [Simulation(seed, choose_parts, waits=waits) for seed in range(200)]

    assert [run.found() for run in runs] == [run.shown_idle for run in runs]
    assert {len(run.shown_idle) for run in runs} == {0, 1, 2}


def test_polls_of_one_resource_doubt_no_node_on_which_it_is_seen_online():
    def choose_parts(random):
        return [random.choice(PARTS), "owner"]

    runs = [Simulation(seed, choose_parts, waits=sometimes) for seed in range(300)]
    found = [run.found() for run in runs if run.is_shown_at_home]

    assert set().union(*found) == {"N2", "N3"}


def test_a_round_of_such_polls_shows_an_idle_node_after_any_calls():
    for seed in range(200):
        run = Simulation(seed, lambda _: ["owner"], waits=sometimes)
        for name in ("A", "App", "A"):
            run.choose_parts = lambda _, name=name: [name, "owner"]
            run.poll()

        assert run.found() == {run.owner} - {HOME}
