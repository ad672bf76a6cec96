"""A pass needs a written value that was read on another node, after a move or a failover."""
# ruff: noqa: D101, D102

from functools import cache
from unittest.mock import patch

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

import clusckpt
from clusckpt import MemoryCopier
from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.pytest_plugin import SmallCluster
from clusckpt.testkit.conformance.suites.moved_writes import shows_moved_write
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_model.names import fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.classes.plain_cluster import cluster_class
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.testkit.conformance.adapters import adapter_command
from tests.support.testkit.conformance.error_paths import session_on
from tests.support.testkit.conformance.limited_systems import NoRestore

KEY, BOX = "Software\\Acme", "1\\\\Box"
ACCESS_DENIED = 5


def line(event, returned=None, **seen):
    return TraceLine(0, event, returned, Observation(**seen) if seen else None)


def write(node="N1", value=2, returned=None):
    return line(events.RegSetValueEx(node, KEY, "Port", value), returned)


def read(node="N2", value=2, key=KEY, name="Port"):
    return line(events.Observe(), registry={node: {key: {name: value}}})


MOVE, CRASH = line(events.MoveClusterGroup("G", "N2")), line(events.NodeCrash("N1"))
REFUSED_MOVE = line(MOVE.event, ACCESS_DENIED)
NEW_KEYS = line(events.CryptGenKey("N1", BOX, "new"))
READ_KEYS = line(events.Observe(), containers={"N2": {BOX: "new"}})

TRACES = {
    "a move": (True, [write(), MOVE, read()]),
    "a failover": (True, [write(), CRASH, read()]),
    "another case": (True, [write("n1"), MOVE, read(key=KEY.upper(), name="PORT")]),
    "a key container": (True, [NEW_KEYS, MOVE, READ_KEYS]),
    "no write": (False, [MOVE, read(value=1)]),
    "no move": (False, [write(), read()]),
    "no read": (False, [write(), MOVE]),
    "a read before the move": (False, [write(), read(), MOVE]),
    "a write after the move": (False, [MOVE, write(), read()]),
    "a read on the same node": (False, [write("n1"), MOVE, read("N1")]),
    "old data": (False, [write(), MOVE, read(value=1)]),
    "another value": (False, [write(), MOVE, read(name="Size")]),
    "a refused write": (False, [write(returned=ACCESS_DENIED), MOVE, read()]),
    "a refused move": (False, [write(), REFUSED_MOVE, read()]),
    "a write on both nodes": (False, [write(), MOVE, write("N2"), read()]),
}


@pytest.mark.parametrize("name", TRACES)
def test_what_counts_as_a_moved_write(name):
    expected, lines = TRACES[name]

    assert shows_moved_write(Trace(SmallCluster().header, tuple(lines))) is expected


@pytest.mark.parametrize(
    ("start", "lines"),
    [
        ({"registry": {"N2": {KEY: {"Port": 2}}}}, (write(), MOVE, read())),
        ({"containers": {"N2": {BOX: "new"}}}, (NEW_KEYS, MOVE, READ_KEYS)),
    ],
    ids=["value", "key container"],
)
def test_data_that_the_node_had_from_the_start_shows_nothing(start, lines):
    assert not shows_moved_write(Trace(SmallCluster(**start).header, lines))


def has_data(seen, node, event):
    """Return whether a header or an observation has the data of a write on a node."""
    if isinstance(event, events.CryptGenKey):
        return member(seen.containers, node, event.container) == event.keys
    return member(seen.registry, node, event.key, event.name) == event.value


def member(tree, *names):
    for name in names:
        tree = {fold(own): below for own, below in (tree or {}).items()}.get(fold(name))
    return tree


def data_of(event):
    if isinstance(event, events.CryptGenKey):
        return fold(event.container), event.keys
    return fold(event.key), fold(event.name), event.value


def plain_moved_write(trace):
    """Try each write with each later read and each node."""
    lines = [*enumerate(trace.lines)]
    writes = [
        (at, own.event)
        for at, own in lines
        if isinstance(own.event, events.RegSetValueEx | events.CryptGenKey) and has_succeeded(own)
    ]
    moves = [
        at for at, own in lines if isinstance(own.event, events.MoveClusterGroup | events.NodeCrash)
    ]
    return any(
        has_data(later.observed, node, event)
        and not has_data(trace.header, node, event)
        and not any(
            at <= read_at and fold(own.node) == fold(node) and data_of(own) == data_of(event)
            for at, own in writes
        )
        for written_at, event in writes
        for read_at, later in lines
        if later.observed and any(written_at < at <= read_at for at in moves)
        for node in trace.header.cluster.nodes
    )


NODES, VALUES = st.sampled_from(["N1", "N2"]), st.integers(1, 2)
LINES = st.one_of(
    st.builds(write, NODES, VALUES, st.sampled_from([None, 0, ACCESS_DENIED])),
    st.builds(read, NODES, VALUES),
    st.sampled_from([MOVE, CRASH, NEW_KEYS, READ_KEYS]),
)


@settings(max_examples=200)
@given(st.lists(LINES, min_size=3, max_size=10))
def test_random_lines_agree_with_the_plain_version(lines):
    trace = Trace(SmallCluster().header, tuple(lines))

    assert shows_moved_write(trace) == plain_moved_write(trace)


@cache
def executions(budget):
    """Return what `conform` runs on the reference model."""
    found = []
    original = Session.run_program

    def run_program(*arguments, **options):
        found.append(original(*arguments, **options))
        return found[-1]

    with patch.object(Session, "run_program", run_program):
        assert clusckpt.conform(ModelSystem(WINDOWS_OBSERVED), budget=budget).passed
    return found


@pytest.mark.long(keep=["9"])
@pytest.mark.parametrize("budget", [9, 80])
def test_generated_programs_agree_with_the_plain_version(budget):
    traces = [execution.trace for execution in executions(budget)]
    expected = [plain_moved_write(trace) for trace in traces]

    assert [shows_moved_write(trace) for trace in traces] == expected
    assert set(expected) == {False, True}


@pytest.mark.long(keep=["9"])
@pytest.mark.parametrize("budget", [9, 80])
def test_no_generated_program_shows_a_moved_write_if_nothing_is_restored(budget):
    session = session_on(ObjectSystem(NoRestore), ("registry",))
    traces = [session.run_program(execution.program).trace for execution in executions(budget)]

    assert any(isinstance(own.event, events.MoveClusterGroup) for t in traces for own in t.lines)
    assert not any(map(shows_moved_write, traces))


def conform(name, *options):
    ended = run("conform", "--no-shrink", *options, "--", *adapter_command(name))
    return ended.returncode, unwrapped(ended.stdout)


SUITES = {
    "smoke test": ("--budget", "3"),
    "budget 10": ("--budget", "10"),
    "quick": ("--suite", "quick"),
}
MISSING = {
    "blind no-restore": ['"registry" in `observes`'],
    "no-move": ["MoveClusterGroup or NodeCrash"],
    "no-write no-capture": ["RegSetValueEx"],
    "only-write no-restore": ["OnlineClusterResource", "MoveClusterGroup"],
}


@pytest.mark.long(keep=["*-restore-smoke test"])
@pytest.mark.parametrize("suite", SUITES)
@pytest.mark.parametrize("name", MISSING)
def test_a_run_without_a_moved_write_is_undecided_and_names_what_is_missing(name, suite):
    status, text = conform(name, *SUITES[suite])
    is_skipped = (name, suite) == ("blind no-restore", "quick")  # Each case has the reason.

    assert status == 3
    assert_facts(text, *["does not observe registry"] if is_skipped else MISSING[name])


@pytest.mark.long(keep=["*-smoke test"])
@pytest.mark.parametrize("suite", SUITES)
@pytest.mark.parametrize("name", ["adapter.py", "no-stored"])
def test_an_adapter_that_moves_a_write_passes(name, suite):
    assert conform(name, *SUITES[suite])[0] == 0


@pytest.mark.long(keep=["1"])
@pytest.mark.parametrize("budget", [1, 10])
def test_a_class_with_only_the_required_methods_passes(budget):
    assert clusckpt.conform(cluster_class(methods=()), budget=budget).passed


def test_a_failover_is_enough():
    class OnlyCrashes(ModelSystem):
        def initialize(self):
            own = super().initialize()
            return replace(own, calls=tuple(set(own.calls) - {"MoveClusterGroup"}))

    report = clusckpt.conform(OnlyCrashes(WINDOWS_OBSERVED), budget=9)

    assert report.passed, str(report)
    assert "MoveClusterGroup" not in report.calls


@pytest.mark.long(keep=["no-move---suite quick --case*", "*-OFFLINE-OVERWRITTEN-0"])
@pytest.mark.parametrize(
    ("name", "options", "status"),
    [
        ("adapter.py", "--budget 3 --rules CKPT-IN-BACKUP", 3),
        ("adapter.py", "--budget 3 --rules CKPT-RESTORE-BEFORE-ONLINE", 0),
        ("no-move", "--budget 3 --rules CKPT-OFFLINE-OVERWRITTEN", 0),
        ("adapter.py", "--budget 3 --rules CKPT-LOCAL-REGISTRY", 0),  # No run can test a premise.
        ("no-move", "--budget 3 --rules CKPT-LOCAL-REGISTRY", 3),
        ("no-move", "--suite quick --require CKPT-RESTORE-BEFORE-ONLINE", 3),
        ("no-move", "--suite quick --case offline-change-overwritten", 0),
        ("no-move", "--suite quick --case move-right-after-a-change", 3),
    ],
)
def test_selected_rules_and_cases_must_be_tested_instead(name, options, status):
    assert conform(name, *options.split())[0] == status


class Correct(MemoryCopier):
    def capture(self, node, root):
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


class LosesAllText(Correct):
    excluded_inputs = (lambda _key, _name, value: isinstance(value, str),)

    def capture(self, node, root):
        return {
            key: {name: "" if isinstance(value, str) else value for name, value in values.items()}
            for key, values in self.read_tree(node, root).items()
        }


class NoQword(Correct):
    excluded_inputs = (lambda _key, _name, value: Correct.to_bytes(value)[0] == 11,)


class OnlyText(Correct):
    excluded_inputs = (lambda _key, _name, value: not isinstance(value, str),)


RUNS = {"budget 9": {"budget": 9}, "budget 10": {"budget": 10}, "quick": {"suite": "quick"}}


@pytest.mark.long(keep=["LosesAllText-budget 9"])
@pytest.mark.parametrize("options", RUNS)
@pytest.mark.parametrize("copier", [LosesAllText, NoQword, OnlyText])
@pytest.mark.usefixtures("awkward_data")
def test_only_an_exclusion_of_all_text_prevents_a_pass(copier, options):
    report = clusckpt.conform(copier, **RUNS[options])

    assert report.status == (3 if copier is LosesAllText else 0), str(report)
    assert ("no text was written" in str(report)) == (copier is LosesAllText)
