"""Record traces: disturb the cluster while the application or an operator changes settings."""

import json
import time
from typing import NamedTuple

from cluster import add, add_settings
from lab import NODES, wait_until
from registry import read_values

KEY = "Software\\Lab\\App"
REGISTRY = {"N1": {KEY: {"Port": 1433}}}
DESIGN = {
    "format": "clusckpt-cluster/1",
    "nodes": NODES,
    "groups": [{"name": "G", "owner": "N1"}],
    "resources": [{"name": "App", "group": "G", "registry_checkpoints": [{"key": KEY}]}],
}
PROCESS = "App.process"  # the Pacemaker resource of the application; App is its Replicator


def owner_and_other(cluster):
    owner = cluster.locations()["G"]
    return owner, next(node for node in NODES if node != owner)


def move(cluster):
    cluster.move("G", owner_and_other(cluster)[1])


def standby(cluster):
    owner, _ = owner_and_other(cluster)
    for value in ("on", "off"):
        cluster.command("crm_attribute", "--node", owner, "--name=standby", "--update", value)
        cluster.settle()


def kill_application(cluster):
    owner, _ = owner_and_other(cluster)
    log = cluster.lab.folder / owner / "application.jsonl"
    starts = log.read_text().count('"Started"')
    cluster.lab.run_on(owner, "sh", "-c", "kill -KILL $(cat /run/application.pid)")
    wait_until(lambda: log.read_text().count('"Started"') > starts, "the application to restart")
    cluster.settle()


def crash_and_rejoin(cluster):
    owner, _ = owner_and_other(cluster)
    cluster.crash(owner)
    cluster.join(owner)


class Scenario(NamedTuple):
    """`is_ordered` makes Pacemaker start the application after the agent, and stop it before."""

    variant: str
    steps: list
    is_ordered: bool = True
    has_application: bool = True

    @property
    def is_correct(self):
        return self.variant == "correct" and self.is_ordered


# Three of the faults depend on timing, so the application gives them several chances.
SCENARIOS = {
    "moves": Scenario("correct", [move, standby, move]),
    "failures": Scenario("correct", [kill_application, crash_and_rejoin, move]),
    "merge": Scenario("merge", [move] * 2),
    "no-order": Scenario("correct", [move] * 4, is_ordered=False),
    "no-save-at-stop": Scenario("no-save-at-stop", [move] * 4),
    "quick-check": Scenario("quick-check", [move] * 6),
    "one-write": Scenario("no-save-at-stop", [], has_application=False),
}


def record(cluster, name):
    """Run a scenario and return its trace."""
    scenario = SCENARIOS[name]
    # The nodes share one clock, so the header needs no skew.
    header = {"format": "clusckpt-trace/1", "title": name, "cluster": DESIGN, "registry": REGISTRY}
    run = run_application if scenario.has_application else write_once_and_move
    configuration = cluster.prepare(DESIGN, REGISTRY, scenario.variant)
    return json.dumps(header) + "\n" + run(cluster, configuration, scenario)


def write_once_and_move(cluster, configuration, _scenario):
    """Act as an operator who changes one setting, and return the lines of the trace."""
    lines = []

    def log(call, **fields):
        lines.append(json.dumps({"call": call, **fields}) + "\n")

    def observe():
        node = cluster.locations()["App"]
        values = read_values(cluster.agents[node].registry.path(KEY))
        return {"states": {"App": "Online"}, "registry": {node: {KEY: values}}, "exact": True}

    cluster.configure(configuration)
    cluster.set_role("Started", ["App"])
    log("OnlineClusterResource", resource="App", observed=observe())
    cluster.agents["N1"].registry.set_value(KEY, "Port", 1434)
    log("RegSetValueEx", node="N1", key=KEY, name="Port", value=1434)
    cluster.move("G", "N2")
    log("MoveClusterGroup", group="G", node="N2", observed=observe())
    cluster.set_role("Stopped", ["App"])
    return "".join(lines)


def run_application(cluster, configuration, scenario):
    """Take the steps while the application writes, and return its logs."""
    after = ["App"] if scenario.is_ordered else []
    process = configuration.add_member(PROCESS, "G", "Application", after)
    add_settings(process, "instance_attributes", {"resource": "App", "key": KEY})
    monitor = {"name": "monitor", "interval": "2s"}
    add(add(process, "operations", "App.operations"), "op", "App.monitor", monitor)
    logs = [cluster.lab.folder / node / "application.jsonl" for node in NODES]
    for log in logs:
        log.write_text("")

    cluster.configure(configuration)
    cluster.set_role("Started", ["App", PROCESS])
    for step in scenario.steps:
        time.sleep(1)  # let the application write
        step(cluster)
    cluster.set_role("Stopped", ["App", PROCESS])
    return "".join(log.read_text() for log in logs)
