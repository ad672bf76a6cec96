"""Benchmark `clusckpt check` against a replay loop specialized to one small model.

The model has two nodes and two applications with one checkpointed key each, and covers writes,
immediate or delayed captures, and moves. Both checkers process the same files alternately in one
process and must agree. The result is the ratio of their CPU times.
"""

import argparse
import gc
import io
import json
import os
import random
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import redirect_stderr, redirect_stdout
from functools import partial
from itertools import product
from math import prod
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from time import thread_time

from rich.console import Console
from rich.table import Table

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind, load_trace
from clusckpt.cli.app import app
from clusckpt.oracle import replay
from clusckpt.oracle.following.factored.transitions import shared_transitions
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED, Reading
from tests.benchmarks.hard_traces import SHAPES, hard_trace
from tests.benchmarks.width import SIZES, save, width_table
from tests.support.samples import TEST_DATA

WIDTH = 150
"""The table width when the output is not a terminal."""

REALISTIC = TEST_DATA / "traces/large-or-incomplete"
HARD = REALISTIC.with_name("slow-to-decide")

NODES = ("N1", "N2")
NAMES = ("A", "B")

READINGS = (MSCS_PAGE, WINDOWS_OBSERVED)
"""The first reading captures immediately and the second after a delay."""

NEW = (1 << 32) - 1
KINDS = {"three values": (3, 1), "every value new": (NEW, 1), "eight values a key": (NEW, 8)}
"""The workloads: the number of distinct data values written, and the number of values per key."""


MOVES, LOOKS, CAPTURES = 0.03, 0.03, 0.2
"""The probabilities that an event is a move, that a write is followed by an observation of the
stored copy, and that a delayed capture happens before the next write."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. The exit status is always 0."""
    chosen = _parser().parse_args(arguments)
    console = Console(highlight=False, width=None if sys.stdout.isatty() else WIDTH)
    if chosen.shapes:
        console.print(shapes_table(chosen.rounds))
        return 0
    title = "CPU time ratios of `clusckpt check`: median (min to max)"
    ratios = "legal : plain replay", "last change lost : legal", "legal, median seconds"
    table = Table("trace", "reading", "events", *ratios, title=title)
    sizes = chosen.events // 100, chosen.events // 10, chosen.events
    with TemporaryDirectory() as folder:
        if chosen.width:
            check = partial(checked, reading=WINDOWS_OBSERVED)
            shapes = [size for size in SIZES if prod(size) <= chosen.roots]
            console.print(width_table(Path(folder), check, chosen.rounds, shapes))
            return 0
        legal, lost = Path(folder) / "legal.jsonl", Path(folder) / "lost.jsonl"
        for reading, kind, events in product(READINGS, KINDS, sizes):
            for path in (legal, lost):
                write_trace(path, events, *KINDS[kind], later=is_later(reading), lost=path is lost)
            measured = compared(legal, lost, reading, chosen.rounds)
            table.add_row(kind, reading.name, f"{events:,}", *measured)
    console.print(table)
    return 0


def shapes_table(rounds: int) -> Table:
    """Compare realistic traces in pairs, and `check` with the library's `replay`."""

    def command(name: str, *options: str) -> Callable[[], int]:
        return partial(checked, REALISTIC / f"{name}.jsonl", WINDOWS_OBSERVED, *options)

    def library() -> int:
        trace = load_trace(REALISTIC / "fci-sparse.jsonl")
        report = replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
        return int(report.kind is not VerdictKind.CONFORMS)

    shapes = (
        ("sparse / dense FCI, 70 events", command("fci-sparse"), command("fci-dense"), 3),
        (
            "400 / 100 events with subkey deletions",
            command("deletes-400"),
            command("deletes-100"),
            5,
        ),
        ("ten FCIs / one, 600 events", command("ten-fci"), command("one-fci"), 3),
        ("check / replay on the sparse FCI", command("fci-sparse"), library, 1.5),
        ("JSON / text, one FCI", command("one-fci", "--format", "json"), command("one-fci"), 2),
    )
    title = "CPU time ratios on realistic traces: median (min to max)"
    table = Table("comparison", "ratio", "target", "median seconds", title=title)
    for name, first, second, target in shapes:
        pairs = [(_conforming(first), _conforming(second)) for _ in range(rounds + 1)][1:]
        _add_row(table, name, pairs, target)
    with TemporaryDirectory() as folder:
        hard = {
            name: save(Path(folder) / f"{number}.jsonl", hard_trace(shape))
            for number, (name, shape) in enumerate(SHAPES.items())
        }
        worst = max(hard, key=lambda name: whole_process(hard[name]))
        # An HTML report needs all that JSON and JUnit need, and a diagram.
        html = "--format", "html"
        worst_html = max(hard, key=lambda name: whole_process(hard[name], *html))
        for name, path, options in (
            ("shared root, states unobserved", HARD / "slow-shared-5.jsonl", ()),
            (f"worst generated ({worst})", hard[worst], ()),
            (f"both as HTML: worst generated ({worst_html})", hard[worst_html], html),
        ):
            base = REALISTIC / "one-fci.jsonl"
            pairs = [
                (whole_process(path, *options), whole_process(base, *options))
                for _ in range(rounds)
            ]
            _add_row(table, f"{name} / one FCI, with start-up", pairs, 20)
    return table


def _add_row(table: Table, name: str, pairs: Sequence[tuple[float, float]], target: float) -> None:
    seconds = " / ".join(f"{median(times):.2f}" for times in zip(*pairs, strict=True))
    table.add_row(name, _spread([ours / other for ours, other in pairs]), str(target), seconds)


def whole_process(path: Path, *options: str) -> float:
    """Return the CPU time of `clusckpt check` in its own process, which must give a verdict."""
    command, before = [sys.executable, "-m", "clusckpt", "check", str(path), *options], os.times()
    result = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - our own command
    after = os.times()
    if result.returncode not in {0, 1, 3} or not result.stdout:
        message = f"{path}: status {result.returncode}: {result.stderr}"
        raise RuntimeError(message)
    return (
        after.children_user + after.children_system - before.children_user - before.children_system
    )


def _conforming(work: Callable[[], int]) -> float:
    """Return the CPU time of a check that must find its trace conforming."""
    seconds, status = timed(work)
    if status:
        message = f"{work}: status {status} for a trace that conforms"
        raise RuntimeError(message)
    return seconds


def _spread(ratios: Sequence[float]) -> str:
    return f"{median(ratios):.1f} ({min(ratios):.1f} to {max(ratios):.1f})"


def is_later(reading: Reading) -> bool:
    """Return whether captures are delayed under a reading."""
    return reading is WINDOWS_OBSERVED


def compared(legal: Path, lost: Path, reading: Reading, rounds: int) -> list[str]:
    """Return the ratios of command to replay and of violating to conforming trace, and the time.

    Args:
        legal: a trace that conforms.
        lost: a trace that violates a rule at its end.
        reading: the reading to check against.
        rounds: the number of measured rounds, after one warm-up round.
    """
    ratios = []
    for _ in range(rounds + 1):
        ours, peer = _seconds(legal, reading, is_legal=True)
        ratios.append((ours / peer, _seconds(lost, reading, is_legal=False)[0] / ours, ours))
    *columns, seconds = zip(*ratios[1:], strict=True)
    return [*map(_spread, columns), f"{median(seconds):.2f}"]


def _seconds(path: Path, reading: Reading, *, is_legal: bool) -> tuple[float, float]:
    """Return the times of the command and the replay, after checking both verdicts."""
    ours, status = timed(lambda: checked(path, reading))
    peer, conforms = timed(lambda: replayed(path, later=is_later(reading)))
    if (status, conforms) != (0 if is_legal else 1, is_legal):
        message = f"{path}: status {status}, and the replay says {conforms}"
        raise RuntimeError(message)
    return ours, peer


def timed(work: Callable[[], int]) -> tuple[float, int]:
    """Call a function, and return its CPU time and its result."""
    shared_transitions.cache_clear()
    gc.collect()
    began = thread_time()
    answer = work()
    return thread_time() - began, answer


def checked(path: Path, reading: Reading, *more: str) -> int:
    """Run `clusckpt check` with its output hidden, and return the exit status."""
    options = [] if reading is WINDOWS_OBSERVED else ["--reading", reading.name]
    with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
        status: int = app(["check", str(path), *options, *more], standalone_mode=False)
    return status


def replayed(path: Path, *, later: bool) -> bool:
    """Return whether a trace of the small model conforms, using minimal special-purpose code.

    Args:
        path: the trace.
        later: whether a change may be captured at any time before the application is offline.
    """
    owner = dict.fromkeys(NAMES, NODES[0])
    with path.open(encoding="utf-8") as file:
        first = json.loads(next(file))["registry"][NODES[0]][_key(NAMES[0])]
        held = {(node, name): (0,) * len(first) for node in NODES for name in NAMES}
        copies = {name: {held[NODES[0], name]} for name in NAMES}
        for text in file:
            line = json.loads(text)
            if line["call"] == "RegSetValueEx":
                name, at = line["key"][-1], int(line["name"])
                tree = held[line["node"], name]
                tree = held[line["node"], name] = (*tree[:at], line["value"], *tree[at + 1 :])
                if not later:
                    copies[name].clear()
                copies[name].add(tree)
            elif line["call"] == "MoveClusterGroup":
                name = line["group"][-1]
                copies[name] = {held[owner[name], name]}
                owner[name] = line["node"]
                (held[owner[name], name],) = copies[name]
            seen = line["observed"]
            for node, trees in seen.get("registry", {}).items():
                for key, values in trees.items():
                    if not _has(held[node, key[-1]], values):
                        return False
            for name, roots in seen.get("stored", {}).items():
                values = roots[_key(name)][_key(name)]
                fitting = {copy for copy in copies[name] if _has(copy, values)}
                if not fitting:
                    return False
                copies[name] = fitting | {held[owner[name], name]} if later else fitting
    return True


def _has(tree: Sequence[int], seen: dict[str, int]) -> bool:
    """Return whether a tree has the observed values."""
    return all(tree[int(name)] == value for name, value in seen.items())


def write_trace(
    path: Path, number: int, contents: int, values: int = 1, *, later: bool, lost: bool = False
) -> None:
    """Write a trace of the small model.

    Args:
        path: the file.
        number: how many events follow the header.
        contents: how many distinct data values the writes choose from.
        values: how many values each key has.
        later: whether copies are captured some time after a change.
        lost: whether the last event is a move that loses the last change.
    """
    with path.open("w", encoding="utf-8") as file:
        events = _events(number, contents, values, later=later, lost=lost)
        for content in (_header(values), *events):
            file.write(json.dumps(content) + "\n")


def _header(values: int) -> dict[str, object]:
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": NODES,
        "groups": [{"name": f"G{name}", "owner": NODES[0]} for name in NAMES],
        "resources": [
            {"name": name, "group": f"G{name}", "registry_checkpoints": [{"key": _key(name)}]}
            for name in NAMES
        ],
    }
    key = _values((0,) * values)
    registry = {node: {_key(name): key for name in NAMES} for node in NODES}
    return {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry}


def _key(name: str) -> str:
    return f"Software\\{name}"


def _values(tree: Sequence[int]) -> dict[str, int]:
    """Return the values of a key, with numbered names."""
    return {str(at): value for at, value in enumerate(tree)}


def _events(
    number: int, contents: int, values: int, *, later: bool, lost: bool
) -> Iterator[dict[str, object]]:
    """Yield mostly writes, with occasional moves and observations of the stored copy."""
    chance = random.Random(1)  # noqa: S311 - the same trace every time
    owner = dict.fromkeys(NAMES, NODES[0])
    trees = {name: [0] * values for name in NAMES}
    copies = {name: [0] * values for name in NAMES}
    for name in NAMES:
        yield _call("OnlineClusterResource", {"states": {name: "Online"}}, resource=name)
    for _ in range(number - len(NAMES) - 2 * lost):
        name, kind = chance.choice(NAMES), chance.random()
        if kind < MOVES:
            owner[name], copies[name] = _other(owner[name]), list(trees[name])
            yield _moved(name, owner[name], trees[name])
            continue
        at = chance.randrange(values)
        trees[name][at] = chance.randrange(contents)
        if not later or chance.random() < CAPTURES:
            copies[name] = list(trees[name])
        copy = copies[name][at] if kind < MOVES + LOOKS else None
        yield _written(owner[name], name, at, trees[name][at], copy)
    if lost:
        name = NAMES[0]
        yield _written(owner[name], name, 0, trees[name][0] + 1)
        yield _moved(name, _other(owner[name]), trees[name])


def _other(node: str) -> str:
    return NODES[1 - NODES.index(node)]


def _written(
    node: str, name: str, at: int, value: int, copy: int | None = None
) -> dict[str, object]:
    """Return a write of one value, optionally with an observation of the stored copy."""
    seen = _tree(node, name, {str(at): value})
    if copy is not None:
        seen["stored"] = {name: {_key(name): {_key(name): {str(at): copy}}}}
    return _call("RegSetValueEx", seen, node=node, key=_key(name), name=str(at), value=value)


def _moved(name: str, node: str, tree: Sequence[int]) -> dict[str, object]:
    seen = {"states": {name: "Online"}, **_tree(node, name, _values(tree))}
    return _call("MoveClusterGroup", seen, group=f"G{name}", node=node)


def _tree(node: str, name: str, values: dict[str, int]) -> dict[str, object]:
    return {"registry": {node: {_key(name): values}}}


def _call(call: str, seen: dict[str, object], **fields: object) -> dict[str, object]:
    return {"call": call, **fields, "returned": 0, "observed": seen}


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.oracle", description=__doc__)
    parser.add_argument(
        "--events",
        type=int,
        default=100_000,
        help="length of the longest traces; default: %(default)s",
    )
    parser.add_argument(
        "--rounds", type=int, default=5, help="number of measured rounds; default: %(default)s"
    )
    parser.add_argument("--width", action="store_true", help="measure wide traces, not long ones")
    parser.add_argument(
        "--roots",
        type=int,
        default=640,
        help="the most roots in a wide trace; default: %(default)s",
    )
    parser.add_argument(
        "--shapes", action="store_true", help="measure realistic traces, not long ones"
    )
    return parser


if __name__ == "__main__":
    sys.exit(main())
