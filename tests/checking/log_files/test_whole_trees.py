"""`whole_tree`, and reads that leave out a subkey."""

from pathlib import Path
from random import Random

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.checking.one_move import (
    DEEP,
    KEY,
    MOVE,
    SUB,
    call,
    checker,
    read,
    text_of,
    write,
)
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/several-writers"


@pytest.fixture
def check(tmp_path):
    return checker(tmp_path)


@pytest.mark.long(keep=["writes3-tree3-violates", "writes2-tree2-conforms"])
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


@pytest.mark.long(keep=["tree0-violates-native", "tree1-conforms-native"])
@pytest.mark.parametrize("view", ["native", "32"])
@pytest.mark.parametrize(("tree", "verdict"), [({}, "violates"), ({DEEP: {"v": 1}}, "conforms")])
def test_whole_stored_copy(check, view, tree, verdict):
    seen = {"stored": {"R": {KEY: {KEY: {"v": 0}} | tree}}, "whole_tree": True}
    lines = write(DEEP, view=view), {"call": "CaptureDelayPasses", "observed": seen}

    assert check(text_of(*lines, view=view)).verdict == verdict


@pytest.mark.long(keep=["0"])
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


@pytest.mark.long(keep=["lines6-None", "lines9-and 29 other values", "lines4-None"])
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
