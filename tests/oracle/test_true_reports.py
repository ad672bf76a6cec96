"""A report shows the value that is wrong, and blames a rule only if its situation occurred."""

from pathlib import Path

import pytest

from clusckpt import check, load_trace, replay
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.register import RuleID
from tests.support.checking.ordinary_traces import DELAY, KEY, OFFLINE, online, trace_file
from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/documented-outcomes"
SUB, OUTSIDE, BOX = f"{KEY}\\Sub", "Software\\Other", "1\\\\Box"
REGISTRY, RESTORE = RuleID.LOCAL_REGISTRY, RuleID.RESTORE_BEFORE_ONLINE
CAPTURE, OVERWRITTEN = RuleID.CAPTURE_ONLINE, RuleID.OFFLINE_OVERWRITTEN

ONLINE, STOP = online(), OFFLINE | {"returned": 0}
MOVE = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0}
STARTED = {"states": {"R": "Online"}}
MOVED = MOVE | {"observed": STARTED}
FAIL = {"call": "FailClusterResource", "resource": "R"}


def write(value, name="v", node="N1", key=KEY):
    """Return a line that sets a value."""
    return {"call": "RegSetValueEx", "node": node, "key": key, "name": name, "value": value}


def delete(call="RegDeleteValue", **more):
    """Return a line that deletes `v` or the root on N1."""
    named = {"name": "v"} if call == "RegDeleteValue" else {}
    return {"call": call, "node": "N1", "key": KEY, **named, **more}


def shows(line, node, values, key=KEY, **subkeys):
    """Return a line after which a node has some values."""
    tree = {key: values} | {f"{key}\\{name}": seen for name, seen in subkeys.items()}
    return line | {"observed": line.get("observed", {}) | {"registry": {node: tree}}}


def stores(line, values):
    """Return a line after which the stored copy has some values, or is gone."""
    return line | {"observed": {"stored": {"R": {KEY: values and {KEY: values}}}}}


def violation_of(folder, lines, **header):
    """Return the violation at the last line. The library and a plain replay must agree on it."""
    path = trace_file(folder, *lines, **header)
    (found,) = check(path, reading="windows-observed").traces[0].violations
    trace = load_trace(path)
    replayed = replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES).violation
    assert (found.line, found.rule, found.got) == (len(lines) + 1, replayed.rule, replayed.got)
    return found


def test_write_that_reads_back_wrong_is_a_fault_of_the_registry():
    result = run("check", DATA / "write-read-back-wrong.jsonl")

    assert result.returncode == 1
    assert result.stdout.startswith("violates CKPT-LOCAL-REGISTRY ")
    assert "the registry itself is wrong" in result.stdout
    assert "OFFLINE" not in result.stdout


BLAME = {
    "read back while online": ([ONLINE, shows(write(2), "N1", {"v": 7})], REGISTRY, None),
    "lost while offline": ([shows(write(2), "N1", {"v": 1})], REGISTRY, None),
    "lost while online": ([ONLINE, shows(write(2), "N1", {"v": 1})], RESTORE, REGISTRY),
    "read later": ([write(2), shows(DELAY, "N1", {"v": 1})], REGISTRY, None),
    "read later while online": (
        [ONLINE, write(2), shows(DELAY, "N1", {"v": 7})],
        REGISTRY,
        RESTORE,
    ),
    "read later on the new owner": (
        [ONLINE, MOVE, write(2, node="N2"), shows(DELAY, "N2", {"v": 7})],
        REGISTRY,
        RESTORE,
    ),
    "on another node": ([ONLINE, shows(write(2, node="N2"), "N2", {"v": 7})], REGISTRY, None),
    "outside every checkpoint": (
        [ONLINE, write(2, key=OUTSIDE), shows(DELAY, "N1", {"v": 7}, OUTSIDE)],
        REGISTRY,
        None,
    ),
    "never written": ([shows(DELAY, "N1", {"v": 7})], REGISTRY, None),
    "deleted value stays": ([shows(delete(), "N1", {"v": 1})], REGISTRY, None),
    "deleted key stays": ([shows(delete("RegDeleteTree"), "N1", {})], REGISTRY, None),
    "refused write is kept": ([shows(write(2) | {"returned": 5}, "N1", {"v": 2})], REGISTRY, None),
    "value is not found": ([delete(returned=2)], REGISTRY, None),
    "value is not found after a move": (
        [ONLINE, MOVED, delete(returned=2, node="N2")],
        RESTORE,
        CAPTURE,
    ),
    "write reaches another node": ([ONLINE, shows(write(2), "N2", {"v": 2})], RESTORE, None),
    "offline change stays": ([write(2), shows(ONLINE, "N1", {"v": 2})], OVERWRITTEN, None),
    "offline change moves": (
        [ONLINE, FAIL, write(2), STOP | {"returned": 5038}, MOVE, shows(ONLINE, "N2", {"v": 2})],
        OVERWRITTEN,
        None,
    ),
    "offline change is overwritten with an old copy": (
        [ONLINE, write(2), STOP, write(3), shows(ONLINE, "N1", {"v": 1})],
        RuleID.KB_SAVE_AT_OFFLINE,
        RESTORE,
    ),
    "nothing arrives": ([ONLINE, write(2), shows(MOVED, "N2", None)], RESTORE, CAPTURE),
    "old value arrives": ([ONLINE, write(2), shows(MOVE, "N2", {"v": 1})], CAPTURE, RESTORE),
    "old value of another type arrives": (
        [ONLINE, write("text"), shows(MOVE, "N2", {"v": 1})],
        CAPTURE,
        RESTORE,
    ),
    "type is lost": (
        [ONLINE, write(2), shows(MOVE, "N2", {"v": {"type": "REG_BINARY", "hex": "02000000"}})],
        RESTORE,
        CAPTURE,
    ),
    "new value does not arrive": (
        [ONLINE, write(2, "w"), shows(MOVE, "N2", {"v": 1, "w": None})],
        CAPTURE,
        RESTORE,
    ),
    "new subkey does not arrive": (
        [ONLINE, write(2, key=SUB), shows(MOVE, "N2", {"v": 1}, Sub=None)],
        CAPTURE,
        RESTORE,
    ),
    "deleted value arrives": ([ONLINE, delete(), shows(MOVE, "N2", {"v": 1})], CAPTURE, RESTORE),
    "own value is left over": (
        [write(9, "x", "N2"), ONLINE, write(2), shows(MOVE, "N2", {"v": 2, "x": 9})],
        RESTORE,
        None,
    ),
    "stale value is read after another write": (
        [ONLINE, write(2), MOVE, write(5, "w", "N2"), shows(DELAY, "N2", {"v": 1})],
        CAPTURE,
        RESTORE,
    ),
    "stale value is read after a right one": (
        [ONLINE, write(2), shows(MOVE, "N2", {"w": None}), shows(DELAY, "N2", {"v": 1})],
        CAPTURE,
        RESTORE,
    ),
    "lost although the key was right": (
        [shows(ONLINE, "N1", {"v": 1}), shows(write(2), "N1", {"v": 1})],
        REGISTRY,
        None,
    ),
    "nothing changed before the move": (
        [ONLINE, shows(MOVE, "N2", {"v": 7})],
        RuleID.KB_SAVE_AT_OFFLINE,
        RESTORE,
    ),
    "first copy is wrong": ([stores(DELAY, {"v": 7})], RuleID.KB_CAPTURE_AT_ADD, None),
    "copy of an online change is wrong": ([ONLINE, stores(write(2), {"v": 7})], CAPTURE, None),
    "copy follows an offline change": ([stores(write(2), {"v": 2})], OVERWRITTEN, None),
    "copy follows a root deleted while offline": (
        [stores(delete("RegDeleteTree"), None)],
        OVERWRITTEN,
        None,
    ),
}


@pytest.mark.long(
    keep=["read later", "lost while offline", "copy follows an offline change", "deleted key stays"]
)
@pytest.mark.parametrize("name", BLAME)
def test_blamed_rules_are_those_whose_situation_occurred(name, tmp_path):
    lines, rule, other = BLAME[name]

    found = violation_of(tmp_path, lines)

    assert (found.rule, found.or_else and found.or_else.rule) == (rule, other)


@pytest.mark.parametrize(
    ("on_new_owner", "is_unsure"), [(None, True), ("stale", True), ("new", False)]
)
def test_wrong_copy_after_a_move_can_be_a_wrong_restore(on_new_owner, is_unsure, tmp_path):
    """A restore that merges, and is captured at once, leaves the same copy as a missed save."""
    seen = STARTED | {"stored": {"R": {KEY: {KEY: {"v": "stale"}}}}}
    moved = MOVE | {"observed": seen}
    last = shows(moved, "N2", {"v": on_new_owner}) if on_new_owner else moved

    found = violation_of(tmp_path, [ONLINE, write("stale"), DELAY, write("new"), last])

    assert found.rule == RuleID.KB_SAVE_AT_OFFLINE
    assert (found.or_else and found.or_else.rule) == (
        RuleID.RESTORE_BEFORE_ONLINE if is_unsure else None
    )


def test_header_hint_knows_a_write_that_came_earlier_by_its_time():
    """The logs of the two nodes follow each other in this file."""
    path = Path(__file__).parents[2] / "docs" / "examples" / "pacemaker" / "traces" / "merge.jsonl"

    done = run("check", "--strict", path)

    assert done.returncode == 1
    assert "the header has no value" not in unwrapped(done.stdout)


@pytest.mark.parametrize("is_read", [False, True])
def test_backup_is_not_blamed_for_what_a_node_loses(is_read, tmp_path):
    """The verdict is the same whether or not the follower keeps the backup."""
    seen = {"call": "Observe", "observed": {"containers": {"N1": {BOX: "keys"}}}}
    lost = {"containers": {"N1": {BOX: None}}} | ({"backup_files": {"b": []}} if is_read else {})
    backup = {"call": "BackupClusterDatabase", "path": "b", "observed": lost}

    found = violation_of(tmp_path, [seen, backup], containers={"N1": {BOX: "keys"}})

    assert found.rule == RuleID.CRYPTO_CONTAINERS


def test_lost_container_is_explained_with_the_rule_about_containers(tmp_path):
    add = {
        "call": "ClusterResourceControl",
        "resource": "R",
        "code": "CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT",
        "input": BOX,
        "returned": 0,
    }
    lost = MOVE | {"observed": STARTED | {"containers": {"N2": {BOX: None}}}}

    found = violation_of(tmp_path, [ONLINE, add, lost], containers={"N1": {BOX: "keys"}})

    assert found.rule == RuleID.CRYPTO_CONTAINERS
    assert "key containers" in found.sentence


@pytest.mark.parametrize("form", ["text", "junit", "html"])
def test_report_names_both_the_capture_and_the_restore(form, tmp_path):
    path = trace_file(tmp_path, *BLAME["old value arrives"][0])

    text = unwrapped(run("check", path, "--format", form).stdout)

    assert "N2 has the tree from before line 3" in text
    assert f"({RESTORE})" in text
    assert "to tell them apart, record the stored copy" in text
    assert form != "text" or text.startswith(f"violates {CAPTURE} ")


SLOW_MOVE = MOVE | {"returned": 997}
CRASH = {"call": "NodeCrash", "node": "N1"}
CHANGES = [ONLINE, write(2), write(3, "w")]


@pytest.mark.long(keep=["leave2"])
@pytest.mark.parametrize("leave", [MOVE, SLOW_MOVE, CRASH])
def test_got_shows_the_value_that_a_merge_left_over(leave, tmp_path):
    """`v` and `w` are right. They differ only from earlier copies and from the unrestored key."""
    last = shows(leave, "N2", {"v": 2, "w": 3, "x": 9})

    found = violation_of(tmp_path, [write(9, "x", "N2"), *CHANGES, last])

    assert "x = 9" in found.got
    assert f"{KEY} on N2: {found.got.partition('N2: ')[2].replace('9', '(not set)')}" in (
        found.allowed
    )
    names = {tuple(word for word in text.split() if word in "vwx") for text in found.allowed}
    assert len(names) == 1


@pytest.mark.parametrize("leave", [MOVE, SLOW_MOVE, CRASH])
def test_got_shows_the_subkey_that_a_merge_left_over(leave, tmp_path):
    """The unrestored tree has fewer wrong keys, but they are those that the restore got right."""
    left = [write(9, "x", "N2", f"{KEY}\\{name}") for name in "AB"]
    last = shows(leave, "N2", {"v": 2, "w": 3}, A={"x": 9}, B={"x": 9})

    found = violation_of(tmp_path, [*left, *CHANGES, last])

    assert (found.got, found.allowed) == (
        f"{KEY}\\A on N2: x = 9",
        (f"{KEY}\\A on N2: no such key",),
    )


def test_got_omits_the_values_that_some_allowed_copy_has(tmp_path):
    last = shows(CRASH, "N2", {"v": 2, "w": 3, "x": 9})
    last["observed"]["states"] = {"R": "Online"}

    found = violation_of(tmp_path, [*CHANGES, last])

    assert (found.got, found.allowed) == (
        f"{KEY} on N2: x = 9",
        (f"{KEY} on N2: x = (not set)",),
    )


def test_got_shows_a_difference_in_the_middle_of_a_long_value(tmp_path):
    good, bad = (f"{'a' * 100}{middle}{'z' * 100}" for middle in ("good", "evil"))

    found = violation_of(tmp_path, [ONLINE, write(good), shows(MOVED, "N2", {"v": bad})])

    assert found.got.endswith("; from byte 200 of v: 'evilzzzz'")
    assert [text.rpartition(": ")[2] for text in found.allowed] == ["'goodzzzz'"]
