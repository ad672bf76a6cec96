"""One trace has one verdict on every route, given the same reading and options."""

import json
from contextlib import closing
from functools import cache, partial
from random import Random

import pytest
from msgspec.structs import replace

from clusckpt import load_trace, rulebook
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.evidence import with_choice
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.generators.clusters import walk_start
from clusckpt.testkit.conformance.generators.walk import random_walk
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.gallery import GALLERY_CASES
from clusckpt.testkit.systems.methods import OPERATIONS
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import KB174070, MSCS_PAGE, WINDOWS_OBSERVED
from tests.support.checking.routes import (
    BLACK_BOX,
    EVERYTHING,
    by_command,
    by_conform,
    by_library,
    by_machine,
    by_plugin,
    by_replay,
)
from tests.support.oracle.factored.traces import random_trace
from tests.support.samples import TEST_DATA

VERDICTS = TEST_DATA / "traces/documented-outcomes"
AT_MOVE = with_choice(WINDOWS_OBSERVED, AmbiguityID.A30, "at-move")
READINGS = (WINDOWS_OBSERVED, MSCS_PAGE, KB174070)
BUGS = ("skip capture", "choose optional for A1", "choose like-online for A29")
MAX_LINES = 16


def _walk(system, reading, capabilities, seed):
    """Return the start of a random walk on a system."""
    random = Random(seed)  # noqa: S311 - seeded
    start = replace(walk_start(random, 2, None), containers={})
    walk = partial(random_walk, operations=list(OPERATIONS), random=random)
    with closing(system):
        session = session_for(system, capabilities, Plan((reading,)))
        trace = session.run_program(Program(start, ()), more=walk).trace
    lines = list(trace.lines[:MAX_LINES])
    while not (lines[-1].observed and lines[-1].observed.registry):  # within a burst of writes
        lines.pop()
    return Trace(trace.header, tuple(lines))


def _corrupted(trace, seed):
    """Let the last line show the registries of an earlier one."""
    *earlier, last = trace.lines
    stale = [
        line.observed.registry
        for line in earlier
        if line.observed and line.observed.registry not in ({}, last.observed.registry)
    ]
    registry = Random(seed).choice(stale or [last.observed.registry])  # noqa: S311 - seeded
    last = replace(last, observed=replace(last.observed, registry=registry))
    return Trace(trace.header, (*earlier, last))


@cache
def generated(kind, seed):
    """Return a trace, the reading to check it under, and what its system observes."""
    reading, capabilities = READINGS[seed % 3], (EVERYTHING, BLACK_BOX)[seed % 2]
    if kind == "bug":
        case = GALLERY_CASES[BUGS[seed % len(BUGS)]]
        system, reading = case.system(), case.judged_by
    else:
        system = ModelSystem(reading, seed=seed)
    trace = _walk(system, reading, capabilities, seed)
    return _corrupted(trace, seed) if kind == "corrupted" else trace, reading, capabilities


@pytest.mark.long(keep=["corrupted-2"])
@pytest.mark.parametrize("seed", range(6))
@pytest.mark.parametrize("kind", ["valid", "bug", "corrupted"])
def test_every_route_gives_the_verdict_of_conform(kind, seed, tmp_path):
    """The saved trace carries the options of the run to the other routes."""
    trace, reading, capabilities = generated(kind, seed)
    expected, saved = by_conform(trace, reading, capabilities)

    assert by_machine(trace, reading, capabilities) == expected
    assert by_command(saved, reading, tmp_path) == expected
    assert by_library(saved, reading) == expected
    assert by_replay(saved, reading) == expected
    assert by_plugin(saved, reading) == expected
    if capabilities is EVERYTHING:
        assert by_library(trace, reading) == expected


@pytest.mark.long(keep=["bug-expected1"])
@pytest.mark.parametrize(
    ("kind", "expected"),
    [("valid", {"conforms"}), ("bug", {"violates"}), ("corrupted", {"violates"})],
)
def test_the_generated_traces_have_both_verdicts(kind, expected):
    """A short walk may miss a bug, and a stale observation may be allowed."""
    verdicts = {by_conform(*generated(kind, seed))[0][0] for seed in range(6)}

    assert verdicts - {"conforms"} == expected - {"conforms"}


def _timed(trace, random):
    """Give the lines times, and perhaps a bound on the capture delay or overlapping calls."""
    header = replace(trace.header, capture_delay=random.choice((None, 0.5, 3)))
    spans = random.choice(((None,), (None,), (None, 0.5, 1.5)))
    lines = []
    for line in trace.lines:
        span = random.choice(spans)
        lines.append(replace(line, at=line.number, done=span and line.number + span))
    return Trace(header, tuple(lines))


@pytest.mark.long(keep=["5", "0", "2"])
@pytest.mark.parametrize("seed", range(36))
def test_the_routes_that_take_any_trace_agree_under_every_option(seed, tmp_path):
    """These traces omit most results and falsify some, so many pass only under an assumption."""
    random = Random(seed)  # noqa: S311 - seeded
    reading = random.choice((None, None, *READINGS))
    header, lines = random_trace(random, rulebook(reading or AT_MOVE), length=7)
    trace = Trace(header, tuple(lines))
    trace = _timed(trace, random) if seed % 2 else trace
    options = {"strict": random.random() < 0.3, "assume_failures": random.random() < 0.3}
    expected = by_library(trace, reading, **options)

    assert by_command(trace, reading, tmp_path, **options) == expected
    if reading and not any(options.values()):
        assert by_replay(trace, reading) == expected
    # A test needs to show less than a log, and its calls end at once.
    as_test = Trace(replace(trace.header, from_test=True), trace.lines)
    assert by_plugin(trace, reading, **options) == by_library(as_test, reading, **options)


def _by_default(trace, folder):
    return {
        by_command(trace, None, folder, assume_failures=True),
        by_library(trace, None),
        by_plugin(trace, None),
        by_machine(trace, None),
    }


def _by_name(trace, folder):
    return {
        by_command(trace, WINDOWS_OBSERVED, folder),
        by_library(trace, WINDOWS_OBSERVED),
        by_replay(trace, WINDOWS_OBSERVED),
        by_plugin(trace, WINDOWS_OBSERVED),
        by_machine(trace, WINDOWS_OBSERVED),
        by_conform(trace, WINDOWS_OBSERVED)[0],
    }


@pytest.mark.parametrize(
    ("name", "line"), [("lost-after-restart", 5), ("size-unspecified-in-check", 2)]
)
def test_no_open_choice_excuses_a_lost_write_or_a_documented_result(name, line, tmp_path):
    """A30 explains the first only if the last move is still in progress. The sources decide A18."""
    trace = load_trace(VERDICTS / f"{name}.jsonl")
    verdicts = _by_default(trace, tmp_path) | _by_name(trace, tmp_path)

    assert verdicts | {by_conform(trace, None)[0]} == {("violates", line)}


KEY = "Software\\Acme"
CODE = {"call": "ClusterResourceControl", "resource": "R", "returned": 0}
ADD = CODE | {"code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"}
MOVE = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0}
RESTORED = {"observed": {"states": {"R": "Offline"}, "registry": {"N2": {KEY: {"v": 1}}}}}
OPEN = {
    "A6 succeeds-empty": [ADD | {"input": "Software\\Missing"}],
    "A22 refused": [
        {"call": "RegCreateKeyEx", "node": "N1", "key": f"{KEY}\\Sub"},
        ADD | {"input": f"{KEY}\\Sub", "returned": 87},
    ],
    "A30 at-move": [MOVE | RESTORED],
    "A43 before-2008": [
        {"call": "RegCreateKeyEx", "node": "N1", "key": "Software\\New"},
        ADD | {"code": f"{ADD['code']}_64BIT", "input": "Software\\New", "returned": 1},
    ],
}


def _trace(*lines):
    header = (VERDICTS / "lost-after-restart.jsonl").read_text("utf-8").splitlines()[0]
    return parse_trace("\n".join((header, *map(json.dumps, lines))), "trace")


@pytest.mark.long(keep=["A6 succeeds-empty"])
@pytest.mark.parametrize("choice", OPEN)
def test_an_open_choice_violates_only_a_named_reading(choice, tmp_path):
    """By default it is unspecified, and `conform` records it as the implementation's own."""
    trace = _trace(*OPEN[choice])
    verdict, saved = by_conform(trace, None)
    line = trace.lines[-1].number

    assert _by_name(trace, tmp_path) == {("violates", line)}
    assert _by_default(trace, tmp_path) == {("unspecified", line)}
    assert saved.header.conform.own_choices["windows-observed"] == (choice,)
    assert {verdict, by_library(saved, None), by_plugin(saved, None)} == {("conforms", None)}


def test_an_open_choice_may_show_after_an_unseen_failover(tmp_path):
    """The group has been on N2 and is back, so the tree there is not a lost setting."""
    seen = RESTORED["observed"] | {"states": {"R": "Online"}, "owners": {"G": "N1"}}
    trace = _trace(
        {"call": "OnlineClusterResource", "resource": "R", "returned": 0},
        {"call": "FailClusterResource", "resource": "R", "observed": seen},
    )

    assert _by_default(trace, tmp_path) == {("unspecified", 3)}
    assert by_conform(trace, None)[0] == ("conforms", None)


@pytest.mark.parametrize(
    "call", [{"call": "OnlineClusterResource", "resource": "R"}, MOVE], ids=["online", "move"]
)
@pytest.mark.parametrize(("state", "verdict"), [("Failed", "conforms"), ("Online", "violates")])
def test_an_assumed_failure_explains_the_error_of_its_call(call, state, verdict):
    """Without the assumption, nothing made the resource fail."""
    started = [{"call": "OnlineClusterResource", "resource": "R", "returned": 0}] * (call is MOVE)
    seen = {"states": {"R": state}, "owners": {"G": call.get("node", "N1")}}
    seen |= {"registry": {"N1": {"Software\\Other": None}}}
    trace = _trace(*started, call | {"returned": 5038, "observed": seen})

    for route in (by_library, by_plugin):
        assert route(trace, None, assume_failures=True, allow_untested=True)[0] == verdict
        assert route(trace, None)[0] == "violates"


def test_a_deletion_in_two_steps_is_unspecified():
    """The copy outlives the resource for one line (A42), which no ordinary run shows."""
    trace = load_trace(TEST_DATA / "stored/trace-reading.jsonl")

    assert by_library(trace, None) == ("unspecified", 2)


def test_an_open_choice_counts_after_a_line_that_needs_an_assumption():
    """The write is lost because the resource was still pending, whatever the choice."""
    lines = [
        {"call": "OnlineClusterResource", "resource": "R"},
        {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "v", "value": 2},
        {"call": "Observe", "observed": {"registry": {"N1": {KEY: {"v": 1}}}}},
    ]
    trace = _trace(*lines, *OPEN["A6 succeeds-empty"])

    assert by_library(_trace(*lines), None, strict=True) == ("violates", 4)
    assert {by_library(trace, None), by_plugin(trace, None)} == {("unspecified", 5)}
