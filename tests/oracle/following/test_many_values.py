"""Tests of keys with several changing values, whose stored copies may date from any write."""

from pathlib import Path
from random import Random

import pytest

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.follower import Follower
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold, parse_path
from clusckpt_model.registry import RegistryKey, find
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Rulebook, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import internal_events, step
from clusckpt_spec.api.states import state_label
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, Observation, ObservedKey, TraceLine
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED, Reading
from tests.benchmarks.oracle import write_trace
from tests.support.oracle.factored.clusters import header, line

NODES = ("N1", "N2")
CLUSTERS = (
    {"A": ("S\\A",), "B": ("S\\B",)},
    {"A": ("S\\A", "T\\A"), "B": ("S\\B",)},
    {"A": ("S\\A",), "B": ("S\\A\\X",)},
    {"A": ("S\\A", "S\\A\\X\\Y"), "B": ("S\\B",)},
)
"""The roots of each resource: apart, several of one, and one under the other."""

KEYS = ("S\\A", "S\\A\\X", "S\\A\\X\\Y", "S\\B", "S\\B\\X", "T\\A")
VALUES = ("v", "w", "x")


def _event(chance: Random) -> AnyEvent:
    """Return a random event: usually a write, otherwise a move, a failure or a deletion."""
    node, key, value = chance.choice(NODES), chance.choice(KEYS), chance.choice(VALUES)
    name = chance.choice("AB")
    write = events.RegSetValueEx(node, key, value, chance.randrange(6))
    others = (
        events.OnlineClusterResource(name),
        events.OfflineClusterResource(name),
        events.FailClusterResource(name),
        events.MoveClusterGroup(f"G{name}", node),
        events.NodeCrash(node),
        events.NodeJoin(node),
        events.RegCreateKeyEx(node, key),
        events.RegDeleteValue(node, key, value),
        events.RegDeleteTree(node, key),
        events.RegOpenKeyEx(node, key),
        events.RegCloseKey(node, key),
    )
    return write if chance.random() < 0.6 else chance.choice(others)


def _trace(chance: Random, start: Header, rules: Rulebook, length: int) -> list[TraceLine]:
    """Generate a random run of the model and record some of its results."""
    state, lines = initial_state(start), list[TraceLine]()
    waiting: list[AnyEvent] = [events.OnlineClusterResource(name) for name in "AB"]
    while len(lines) < length:
        event = waiting.pop() if waiting else _event(chance)
        outcomes = sorted(step(state, event, rules), key=repr)
        if not outcomes:
            continue
        outcome = chance.choice(outcomes)
        state = outcome.state
        for _ in range(chance.randrange(4)):
            every = [
                one for way in internal_events(state, rules) for one in step(state, way, rules)
            ]
            state = chance.choice(sorted(every, key=repr)).state if every else state
        returned = outcome.status.value if outcome.status.value >= 0 else None
        lines.append(TraceLine(len(lines) + 2, event, returned, _seen(chance, state)))
    return lines


def _seen(chance: Random, state: ClusterState) -> Observation | None:
    """Observe a random subset of the states, a registry key and a key of a stored copy."""
    if chance.random() < 0.4:
        return None
    states = {name: state_label(one.state) for name, one in state.resources.items()}
    node, key = chance.choice(NODES), chance.choice(KEYS)
    registry = {node: {key: _of_key(chance, state.nodes[fold(node)].registry, key)}}
    stored = {}
    copies = sorted(state.copies)
    (name, checkpoint) = chance.choice(copies) if copies else ("", None)
    copy = state.copies.get((name, checkpoint))
    if isinstance(copy, RegistryKey):
        root = checkpoint.folded
        below = chance.choice(("", "\\X"))
        stored = {name: {root: {root + below: _of_key(chance, copy, below[1:])}}}
    return Observation(
        states=states if chance.random() < 0.7 else {},
        registry=registry if chance.random() < 0.5 else {},
        stored=stored if chance.random() < 0.3 else {},
    )


def _of_key(chance: Random, tree: RegistryKey, text: str) -> ObservedKey:
    there = find(tree, parse_path(text) if text else ())
    if there is None:
        return None
    values = {name: there.values.get(fold(name)) for name in chance.sample(VALUES, 2)}
    return {
        name: None if value is None else int.from_bytes(value.content, "little")
        for name, value in values.items()
    }


WRONG = line(
    events.RegSetValueEx("N1", "S\\A", "v", 1), stored={"A": {"S\\A": {"S\\A": {"v": 99}}}}
)
"""A copy of a value that nobody wrote."""


@pytest.mark.long(keep=["reading0"])
@pytest.mark.parametrize("reading", [MSCS_PAGE, WINDOWS_OBSERVED])
def test_verdict_matches_the_reference_replay(reading: Reading) -> None:
    rules, kinds = rulebook(reading), set()
    for seed in range(10):
        chance = Random(seed)  # noqa: S311 - the same traces every time
        start = header(chance.choice(CLUSTERS), nodes=chance.choice((NODES, NODES[:1])))
        lines = [*_trace(chance, start, rules, 10), *[WRONG] * (seed % 2)]
        expected = report_of(Follower(start, rules).follow_all(lines))
        kinds.add(expected.kind)

        if expected.kind is not VerdictKind.UNDECIDED:
            assert _verdict_summary(
                report_of(FactoredFollower(start, rules).follow_all(lines))
            ) == _verdict_summary(expected)
    assert kinds >= {VerdictKind.CONFORMS, VerdictKind.VIOLATES}


def _verdict_summary(report: Report) -> object:
    """Return the verdict without rule IDs, which may differ between equally valid runs."""
    return report.kind, report.explained, [(found.line, found.got) for found in report.violations]


def test_trace_with_copies_from_any_write_is_decided(tmp_path: Path) -> None:
    """The number of tracked states stays small however many versions are possible."""
    path = tmp_path / "trace.jsonl"
    write_trace(path, 1_000, 1 << 32, 8, later=True)
    trace = load_trace(path)
    parts = FactoredFollower(trace.header, WINDOWS_OBSERVED_RULES)
    for one in trace.lines:
        parts.follow(one)

        assert parts.breadth <= 64
    assert parts.result().kind is VerdictKind.CONFORMS
