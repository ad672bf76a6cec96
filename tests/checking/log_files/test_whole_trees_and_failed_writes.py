"""`whole_tree`, reads that leave out a subkey, and writes that return an error."""

import json
from contextlib import suppress
from pathlib import Path
from random import Random

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import run
from tests.support.samples import TEST_DATA
from tests.support.stateful.replicators import Replicator

DATA = TEST_DATA / "traces/several-writers"
KEY = "Software\\Acme"
SUB, DEEP = f"{KEY}\\Sub", f"{KEY}\\Sub\\Deep"
ONLINE = {"call": "OnlineClusterResource", "resource": "R", "observed": {"states": {"R": "Online"}}}
MOVE = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0}


def text_of(*lines, view="native", **header):
    resource = {"name": "R", "group": "G", "registry_checkpoints": [{"key": KEY, "view": view}]}
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [resource],
    }
    registry = {"N1": {KEY: {"v": 0}, "Software\\Wow6432Node\\Acme": {"v": 0}}}
    first = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry, **header}
    return "".join(f"{json.dumps(line)}\n" for line in (first, ONLINE, *lines))


def call(kind, key, **fields):
    return {"call": kind, "node": "N1", "key": key, **fields}


def write(key, **fields):
    return call("RegSetValueEx", key, name="v", value=1) | fields


def read(tree, **fields):
    registry = {"N2": {KEY: {"v": 0}} | tree}
    return {
        "call": "Observe",
        "observed": {
            "states": {"R": "Online"},
            "owners": {"G": "N2"},
            "registry": registry,
            **fields,
        },
    }


@pytest.fixture
def check(tmp_path):
    """Return the report on a file, and assert that every other route gives the same verdict."""

    def checked(text):
        path = tmp_path / "trace.jsonl"
        path.write_text(text, encoding="utf-8")
        options = {"reading": "windows-observed", "assume_failures": False, "allow_untested": True}
        (report,) = clusckpt.check(path, **options).traces
        trace = parse_trace(text, "trace")
        oracle = CheckpointOracle([WINDOWS_OBSERVED], allow_untested=True)
        (in_memory,) = clusckpt.check(trace, **options).traces
        rules = clusckpt.WINDOWS_OBSERVED_RULES
        replayed = clusckpt.replay(trace.header, trace.lines, rules, allow_untested=True)
        oracle.begin(trace.header)
        with suppress(RuleBroken):
            for line in map(json.loads, text.splitlines()[1:]):
                oracle.saw(line.pop("call"), **line.pop("observed", {}), **line)

        assert report.verdict == in_memory.verdict == replayed.kind == oracle.judgement.kind
        assert (report.advice, report.errors) == (in_memory.advice, ())
        return report

    return checked


@pytest.mark.parametrize(
    ("writes", "tree", "verdict"),
    [
        ([write(SUB)], {}, "violates"),
        ([write(SUB)], {SUB: {}}, "violates"),
        ([write(SUB)], {f"HKLM\\{SUB.upper()}": {"V": 1}}, "conforms"),
        ([call("RegCreateKeyEx", SUB)], {}, "violates"),
        ([write(DEEP)], {DEEP: {"v": 1}}, "conforms"),
        ([write(DEEP), write(SUB)], {DEEP: {"v": 1}}, "violates"),
        ([write(DEEP), write(f"{DEEP}2")], {DEEP: {"v": 1}}, "violates"),
        ([write(DEEP), call("RegDeleteTree", DEEP)], {DEEP: None}, "violates"),
        ([write(DEEP), call("RegDeleteTree", DEEP)], {SUB: {}}, "conforms"),
        ([write(DEEP), call("RegDeleteTree", SUB)], {DEEP: None}, "conforms"),
        ([write(SUB, view="32"), write(f"{KEY}2", node="N2"), write(KEY, value=0)], {}, "conforms"),
    ],
)
def test_whole_tree(check, writes, tree, verdict):
    assert check(text_of(*writes, MOVE, read(tree, whole_tree=True))).verdict == verdict


@pytest.mark.parametrize("view", ["native", "32"])
@pytest.mark.parametrize(("tree", "verdict"), [({}, "violates"), ({DEEP: {"v": 1}}, "conforms")])
def test_whole_stored_copy(check, view, tree, verdict):
    seen = {"stored": {"R": {KEY: {KEY: {"v": 0}} | tree}}, "whole_tree": True}
    lines = write(DEEP, view=view), {"call": "CaptureDelayPasses", "observed": seen}

    assert check(text_of(*lines, view=view)).verdict == verdict


@pytest.mark.gate_cases("0")
@pytest.mark.parametrize("seed", range(5))
def test_any_lost_subtree_is_detected(check, seed):
    random = Random(seed)  # noqa: S311 - repeatable
    keys = ["\\".join([KEY, *random.choices("ab", k=random.randint(1, 4))]) for _ in range(6)]
    lost, lines = random.choice(keys), [*map(write, keys), MOVE]
    tree = {key.swapcase(): {"v": 1} for key in keys}
    pruned = {key: {"v": 1} for key in keys if not key.startswith(lost)}

    assert check(text_of(*lines, read(tree, whole_tree=True))).verdict == "conforms"
    assert check(text_of(*lines, read(pruned, whole_tree=True))).verdict == "violates"


def test_slice_and_pseudonyms_keep_the_violation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("t.jsonl").write_text(text_of(write(DEEP), MOVE, read({}, whole_tree=True)), "utf-8")
    outputs = "--slice", "out", "--stand-ins", "names.json", "--format", "html", "--output", "r"
    status = run("check", "t.jsonl", *outputs).returncode
    (path,) = Path("out").glob("*.jsonl")

    assert (status, clusckpt.check(path).status) == (1, 1)


@pytest.mark.parametrize(
    ("name", "verdict", "key"),
    [
        ("constructed/lost-subkey", "undecided", "Software\\A\\Sub"),
        ("recorded/prune.bad", "undecided", "leaves out"),
    ],
)
def test_a_lost_subkey_violates_if_the_reads_are_whole_trees(name, verdict, key):
    """Otherwise a read that leaves it out is ambiguous. `prune.bad` loses empty subkeys."""
    text = (DATA / f"{name}.jsonl").read_text(encoding="utf-8")
    exact, whole = (
        clusckpt.check(
            parse_trace(text.replace('"exact"', field), name),
            strict=True,
            reading="windows-observed",
        ).traces[0]
        for field in ('"exact"', '"whole_tree"')
    )

    assert (exact.verdict, whole.verdict) == (verdict, "violates")
    assert key in exact.decisive


@pytest.mark.parametrize(
    ("lines", "key"),
    [
        ([write(SUB), MOVE, read({})], SUB),
        ([write(SUB), MOVE, read({}, exact=True)], SUB),
        ([write(SUB, observed={"registry": {"N1": {SUB: {"v": 1}}}}), MOVE, read({})], SUB),
        ([write(SUB), MOVE, read({SUB.upper(): {"v": 1}})], None),
        ([write(SUB), MOVE, read({}, whole_tree=False)], None),
        ([write(SUB, returned="unknown"), MOVE, read({}, whole_tree=True)], None),
        ([write(KEY, value=0), write(f"{KEY}2\\Sub"), write(SUB, view="32"), MOVE, read({})], None),
        ([write(DEEP), call("RegDeleteTree", SUB), MOVE, read({})], None),
        ([write(DEEP), call("RegDeleteTree", SUB), write(DEEP), MOVE, read({})], DEEP),
        ([*(write(f"{SUB}{n}") for n in range(30)), MOVE, read({})], "and 29 other values"),
    ],
)
def test_a_read_that_leaves_out_a_subkey_is_undecided(check, lines, key):
    report = check(text_of(*lines))

    assert (report.verdict, report.advice) == ("undecided" if key else "conforms", ())
    assert not key or f"{key}," in report.decisive.replace(";", ",").replace('"', "")


@pytest.mark.gate_cases("*-header0", "line1-*")
@pytest.mark.parametrize("header", [{}, {"capture_delay": 5}, {"missing": ["ownership"]}])
@pytest.mark.parametrize(
    ("line", "effect"),
    [
        (write(KEY, returned=5), {KEY: {"v": 1}}),
        (write(KEY, returned="ERROR_FILE_NOT_FOUND"), {KEY: {"v": 1}}),
        (call("RegCreateKeyEx", SUB, returned=-2147024891), {SUB: {}}),
        (call("RegDeleteValue", KEY, name="v", returned=5), {KEY: {"v": None}}),
        (call("RegDeleteTree", KEY, returned=1460, at=1), {KEY: None}),
    ],
)
def test_failed_write_changes_nothing(check, header, line, effect):
    report = check(text_of(line, MOVE, read({SUB: None}), **header))

    assert (report.verdict, report.assumptions) == ("conforms", ())
    assert report.advice == ("the write of line 3 failed, and so tested no capture",)
    assert "CKPT-CAPTURE-ONLINE" not in report.rests_on.rules
    # With missing events, only a value that nobody wrote is a certain violation.
    verdict = "undecided" if "missing" in header and "value" not in line else "violates"
    assert check(text_of(line, MOVE, read(effect), **header)).verdict == verdict


@pytest.mark.parametrize(("value", "verdict"), [(0, "conforms"), (1, "violates")])
def test_observation_of_a_failed_write_is_checked(check, value, verdict):
    line = write(KEY, returned=5, observed={"registry": {"N1": {KEY: {"v": value}}}})

    assert check(text_of(line)).verdict == verdict


@pytest.mark.parametrize(("name", "verdict"), [("v", "violates"), ("other", "conforms")])
def test_deletion_that_finds_nothing_asserts_absence(check, name, verdict):
    deletion = call("RegDeleteValue", KEY, name=name, returned=2)

    assert check(text_of(deletion, MOVE, read({}))).verdict == verdict


@pytest.mark.parametrize(
    ("key", "name", "count"), [(KEY, "v", 1), (KEY, "w", 0), ("Other", "v", 0)]
)
def test_time_out_is_suggested_only_for_the_wrong_value(check, key, name, count):
    report = check(text_of(write(key, name=name, returned=1460), MOVE, read({KEY: {"v": 1}})))

    assert sum("line 3 timed out" in text for text in report.advice) == count


def test_writes_of_conform_must_succeed(check):
    class Denied(Replicator):
        def set_value(self, *_, **__):
            return 5

    assert clusckpt.conform(Denied, budget=5, shrink=False).verdict == "violates"
    assert check(text_of(write(KEY, returned=5), conform={})).verdict == "violates"
