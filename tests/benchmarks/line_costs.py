"""Benchmark traces with much state that most lines do not touch, against an ordinary trace.

Each shape is legal, and `size` scales the part that must not affect the cost of a line.
"""

import argparse
import sys
from collections.abc import Callable, Iterator
from functools import partial
from itertools import count, islice
from pathlib import Path
from random import Random
from statistics import median
from tempfile import TemporaryDirectory

from rich.console import Console
from rich.table import Table

from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.benchmarks.oracle import REALISTIC, WIDTH, checked, timed
from tests.benchmarks.width import save

BASE = REALISTIC / "one-fci.jsonl"
EVENTS = 2000
TARGET = 10
MOVE_PERIOD = 40


class _Cluster:
    """One group on two nodes, in which every key has one value."""

    def __init__(self, resources, keys, others=()):
        self.resources, self.values = resources, dict.fromkeys(keys, 0)
        self.owner, self.other = "N1", "N2"
        self._keys, self._others = list(keys), others
        self._chance, self._numbers = Random(0), count(1)  # noqa: S311 - the same trace every time

    def start(self):
        cluster = {
            "format": "clusckpt-cluster/1",
            "nodes": ["N1", "N2"],
            "groups": [{"name": "G", "owner": "N1"}],
            "resources": self.resources,
        }
        registry = {key: {"v": 0} for key in (*self.values, *self._others)}
        nodes = {"N1": registry, "N2": {}}
        yield {"format": "clusckpt-trace/1", "cluster": cluster, "registry": nodes}
        for resource in self.resources:
            name = resource["name"]
            seen = {"states": {name: "Online"}}
            yield {"call": "OnlineClusterResource", "resource": name, "observed": seen}

    def write(self):
        key = self._chance.choice(self._keys)
        value = self.values[key] = next(self._numbers)
        return {
            "call": "RegSetValueEx",
            "node": self.owner,
            "key": key,
            "name": "v",
            "value": value,
        }

    def arrival(self, keys):
        """Change the owner, and return what is observed there."""
        self.owner, self.other = self.other, self.owner
        return {
            "states": {resource["name"]: "Online" for resource in self.resources},
            "registry": {self.owner: {key: {"v": self.values[key]} for key in keys}},
        }

    def writes_and_moves(self):
        while True:
            yield from (self.write() for _ in range(MOVE_PERIOD - 1))
            seen = self.arrival(self.values)
            yield {"call": "MoveClusterGroup", "group": "G", "node": self.owner, "observed": seen}


def _resource(name, roots=(), dependencies=()):
    return {
        "name": name,
        "group": "G",
        "dependencies": list(dependencies),
        "registry_checkpoints": [{"key": root} for root in roots],
    }


def backups(size):
    """A backup to a new path after every 20 lines, up to `size` of them."""
    roots = [f"Software\\App{number}" for number in range(3)]
    cluster = _Cluster([_resource("R", roots)], roots)
    yield from cluster.start()
    lines = cluster.writes_and_moves()
    for number in range(size):
        yield from islice(lines, 19)
        yield {"call": "BackupClusterDatabase", "path": f"C:\\Backup{number}", "returned": 0}
    yield from lines


def file_server(size):
    """An address, a name, and `size` shares, each with its disk and its root."""
    roots = [f"Software\\Share{number}" for number in range(size)]
    resources = [_resource("IP"), _resource("Name", dependencies=["IP"])]
    resources += [_resource(f"D{number}") for number in range(size)]
    resources += [
        _resource(f"S{number}", [root], ["Name", f"D{number}"]) for number, root in enumerate(roots)
    ]
    cluster = _Cluster(resources, roots)
    yield from cluster.start()
    yield from cluster.writes_and_moves()


def open_keys(size):
    """`size` keys stay open outside the only checkpoint."""
    others = [f"Software\\Tools\\T{number}" for number in range(size)]
    cluster = _Cluster([_resource("R", ["Software\\App"])], ["Software\\App"], others)
    yield from cluster.start()
    yield from ({"call": "RegOpenKeyEx", "node": "N1", "key": key, "returned": 0} for key in others)
    yield from cluster.writes_and_moves()


def big_tree(size):
    """Timed writes to `size` subkeys of one root. Each crash shows a key that has not changed."""
    keys = [f"Software\\App\\K{number}" for number in range(size)]
    cluster = _Cluster([_resource("R", ["Software\\App"])], keys, ["Software\\App\\Fixed"])
    cluster.values["Software\\App\\Fixed"] = 0
    yield from cluster.start()
    for number in count():
        line = cluster.write()
        if number % 400 == 398:
            node = cluster.owner
            seen = cluster.arrival(["Software\\App\\Fixed"]) | {"whole_tree": False}
            line = {"call": "NodeCrash", "node": node, "observed": seen}
        elif number % 400 == 399:
            line = {"call": "NodeJoin", "node": cluster.other}
        yield line | {"at": number / 10}


SHAPES: dict[str, tuple[Callable[[int], Iterator[dict[str, object]]], int]] = {
    "backups": (backups, 100),
    "shares of a file server": (file_server, 40),
    "open keys": (open_keys, 300),
    "subkeys of a root": (big_tree, 1000),
}
"""Each generator with its size in the benchmark."""


def trace_of(shape, size, events=EVENTS):
    """Return the header and the lines of a trace as objects."""
    return list(islice(shape(size), events + 1))


def _seconds(path, options):
    seconds, status = timed(partial(checked, path, WINDOWS_OBSERVED, *options))
    if status:
        message = f"{path}: status {status} for a trace that conforms"
        raise RuntimeError(message)
    return seconds


def main(arguments=None):
    """Run the benchmark and print the results."""
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmarks.line_costs", description=__doc__
    )
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--events", type=int, default=EVENTS, help="default: %(default)s")
    parser.add_argument("--scale", type=float, default=1, help="multiplies every size")
    chosen = parser.parse_args(arguments)
    title = f"CPU time of `clusckpt check` relative to one-fci.jsonl (target: {TARGET}); medians"
    table = Table("shape", "default", "--strict", title=title)
    _seconds(BASE, ())  # imports everything
    with TemporaryDirectory() as folder:
        for name, (shape, size) in SHAPES.items():
            scaled = int(size * chosen.scale)
            path = save(Path(folder) / "trace.jsonl", trace_of(shape, scaled, chosen.events))
            ratios = [
                median(
                    _seconds(path, options) / _seconds(BASE, options) for _ in range(chosen.rounds)
                )
                for options in ((), ("--strict",))
            ]
            table.add_row(f"{scaled:,} {name}", *(f"{ratio:.1f}" for ratio in ratios))
    Console(highlight=False, width=None if sys.stdout.isatty() else WIDTH).print(table)
    return 0


if __name__ == "__main__":
    sys.exit(main())
