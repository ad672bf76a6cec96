"""Time the model and the commands on clusters of many roles, and on long logs.

    python -m tests.benchmarks.scale

To compare two versions, run it with the packages of each on the path.
"""

import json
import os
import random
import subprocess
import sys
import tempfile
import time
import uuid
from contextlib import closing
from pathlib import Path

from rich.console import Console

from clusckpt import ReferenceCluster
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/benchmarks"
EXAMPLES = Path(__file__).parents[2] / "docs" / "examples"
CONSOLE = Console(highlight=False, soft_wrap=True)
KEY = "Software\\Litware"


def seconds(action):
    """Return the CPU time of a function."""
    start = time.process_time()
    action()
    return time.process_time() - start


def model(roles, keys):
    """Return a cluster after its starts, a move and a crash, and the seconds of each of those."""
    resources = {f"R{n}": [f"Software\\V{n}\\K{k}" for k in range(keys)] for n in range(roles)}
    groups = {name: f"G{name}" for name in resources}
    cluster = ReferenceCluster(resources=resources, groups=groups)
    start = seconds(lambda: [*map(cluster.online, resources)])
    cluster.set_value("N1", resources["R0"][0], "a", 1)
    move = seconds(lambda: cluster.move("GR0", "N2"))
    cluster.move("GR0", "N1")
    return cluster, (start, move, seconds(lambda: cluster.crash("N1")))


def day(count):
    """Yield the lines of an application's log: four runs, with two lines for each write."""
    rng = random.Random(1)  # noqa: S311 - repeatable
    values = {f"V{number}": number for number in range(30)}
    resource = {"name": "Fax", "group": "G", "registry_checkpoints": [{"key": KEY}]}
    cluster = {"format": "clusckpt-cluster/1", "nodes": ["N1", "N2"], "groups": [{"name": "G"}]}
    header = {"format": "clusckpt-trace/1", "capture_delay": 30, "skew": 0.5}
    yield header | {
        "cluster": cluster | {"resources": [resource]},
        "registry": {"N1": {KEY: values}},
    }
    now = 0
    for node in ("N1", "N2") * 2:
        now += 20
        run = {"resource": "Fax", "node": node}
        seen = {"registry": {node: {KEY: values}}, "whole_tree": True}
        yield {"at": now, "call": "Started", **run, "observed": seen}
        for _ in range(count // 8):
            now += 0.01 + rng.expovariate(1 / 1.7)
            name = rng.choice([*values])
            values[name] = rng.randrange(10**6)
            call = uuid.UUID(int=rng.getrandbits(128)).hex
            write = {"call": "RegSetValueEx", "node": node, "key": KEY, "name": name}
            yield {"begin": call, "at": now, **write, "value": values[name]}
            yield {"end": call, "at": now + 0.002, **write, "value": values[name], "returned": 0}
        yield {"at": now + 1, "call": "Stopped", **run}


def design(roles):
    """Return a design of four nodes, in which every tenth role shares a key with the next."""
    names = [f"App{number}" for number in range(roles)]
    keys = [f"Software\\Vendor\\App{number - (number % 10 == 1)}" for number in range(roles)]
    nodes = ["N1", "N2", "N3", "N4"]
    return {
        "format": "clusckpt-cluster/1",
        "nodes": nodes,
        "groups": [{"name": name, "owner": nodes[n % 4]} for n, name in enumerate(names)],
        "resources": [
            {"name": name, "group": name, "registry_checkpoints": [{"key": key}]}
            for name, key in zip(names, keys, strict=True)
        ],
    }


def watched(roles):
    """Start some roles under `watch`, and write to each and move it."""
    keys = {f"App{number}": [f"Software\\App{number}"] for number in range(roles)}
    cluster = SmallCluster(resources=keys, groups={name: f"G{name}" for name in keys})
    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(ReferenceCluster, cluster)
        for name, (key,) in keys.items():
            system.online(name)
            system.set_value("N1", key, "Port", 2)
            system.move(f"G{name}", "N2")


def other_commands(folder, factor):
    """Time `conform`, `prove`, `explain` and the plugin on `factor` times a usual size."""
    copier = f"{EXAMPLES / 'replicator.py'}:Replicator"
    budget = str(20 * factor)
    command(f"conform with {budget} programs", "conform", "--budget", budget, copier)
    path = Path(folder, "design.json")
    roles = 10 * factor
    path.write_text(json.dumps(design(roles)), "utf-8")
    query = "--invariant", EXAMPLES / "own_data.py"
    command(f"prove --design with {roles} roles", "prove", *query, "--design", path)
    facts = "--key", "Software\\Vendor\\App0", "--then", "failover", "--service", "App0"
    command(f"explain with {roles} roles", "explain", *facts, "--file", path)
    watched(1)  # It imports the oracle.
    CONSOLE.print(f"watch with {roles} roles: {seconds(lambda: watched(roles)):.2f} s")


def command(title, *arguments, python=sys.executable):
    """Print the CPU time, the peak memory and the exit status of a command."""
    words = [python, "-m", "clusckpt", *arguments]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(words, **quiet) as process:  # noqa: S603
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    cost = f"{used.ru_utime + used.ru_stime:.2f} s, {used.ru_maxrss // 1024} MiB"
    CONSOLE.print(f"{title}: {cost}, status {process.returncode}")


def main():
    """Print one line for each measurement. With `--small`, leave out the largest clusters."""
    for roles in (50, 500) if "--small" in sys.argv else (50, 500, 800, 8000):
        _, times = model(roles, 1)
        CONSOLE.print(
            "{} roles: all starts {:.3f} s, a move {:.4f} s, a crash {:.3f} s".format(roles, *times)
        )
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "trace.jsonl")
        for keys in (1, 10):
            model(50, keys)[0].save_trace(path)
            command(f"check of 50 roles with {keys} keys each", "check", path)
        for count in (100, 100_000):
            path.write_text("".join(json.dumps(line) + "\n" for line in day(count)), "utf-8")
            command(f"check of a log of {count} lines", "check", path)
        for factor in (1, 10):
            other_commands(folder, factor)
    command(
        "review of 50 roles that share ten keys",
        "review",
        TEST_DATA / "designs/benchmarks/c50x10.json",
    )
    command("an omitted value in 2,000 lines", "check", DATA / "big-tree.jsonl.gz")


if __name__ == "__main__":
    main()
