"""Logs with backups, restores of the database, and refused changes to it."""

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.files.pseudonyms import Pseudonyms
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.commands import run
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import BACKUP, KEY, tiny_log
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "traces/backups-and-refusals"
UNFORCED = {"call": "RestoreClusterDatabase", "path": BACKUP, "node": "N1"}
LIST = {
    "call": "ClusterResourceControl",
    "resource": "A",
    "code": "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS",
}


def checked(log, *, strict=True, check=clusckpt.check, **options):
    if isinstance(log, str):
        log = tiny_log(*log.split(", "))
    (trace,) = check(
        log, strict=strict, other_readings=False, allow_untested=True, **options
    ).traces
    assert not trace.errors
    return trace


def untimed(log):
    return replace(log, lines=tuple(replace(line, at=None, done=None) for line in log.lines))


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("path", matching(DATA, "*.*.jsonl"), ids=lambda path: path.stem)
def test_a_log_gets_the_verdict_in_its_name(path, strict):
    trace = checked(path, strict=strict)

    assert trace.verdict == ("conforms" if path.stem.endswith(".ok") else "violates")
    assert not trace.assumptions


@pytest.mark.long(keep=["*-ERROR_DISK_FULL-False", "backup-5-True"])
@pytest.mark.parametrize("is_timed", [False, True])
@pytest.mark.parametrize("status", [5, "ERROR_DISK_FULL"])
@pytest.mark.parametrize("call", ["backup", "restore N1", "add A", "remove A"])
def test_a_pass_names_a_refusal(call, status, is_timed):
    log = tiny_log("1 backup", f"2 {call} {status}")
    log = log if is_timed else untimed(log)

    (found,) = checked(log).inferred

    assert (found.kind, found.before, found.resources) == ("refused request", 3, ("A",))
    assert checked(log, assume_failures=False).verdict == "violates"


@pytest.mark.parametrize(
    "line",
    [
        *("2 backup 5086", "2 backup 120", "2 backup 1722", "2 restore N1 5086", "2 restore N1 2"),
        *("2 remove A 2", "2 remove A 183", "2 add A 5086", "2 delete A 5"),
        LIST | {"returned": 5},
    ],
)
def test_no_other_error_is_a_refusal(line):
    assert checked(tiny_log("1 backup", line)).verdict == "violates"


def test_a_refusal_whose_cause_the_line_states_is_not_inferred():
    code = "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"

    trace = checked(tiny_log(LIST | {"code": code, "input": KEY, "access": "Read", "returned": 5}))

    assert (trace.verdict, trace.inferred) == ("conforms", ())


@pytest.mark.long(keep=["*-1"])
@pytest.mark.parametrize(
    ("lines", "right", "wrong"),
    [
        ("1 remove A 5, 2 move G N2 0, 3 online A 0, 4 read N2", 1, 2),
        ("1 remove A, 2 add A 112, 3 move G N2 0, 4 online A 0, 5 read N2", 2, 1),
        ("1 backup, 2 online A 0, 3 set N1 5, 4 restore N1 5, 5 move G N2 0, 6 read N2", 5, 1),
        (
            (
                "1 backup, 2 Started A N1, 3-6 restore N1 112, 4 set N1 5, "
                "5 Stopped A N1, 7 Started A N2"
            ),
            5,
            1,
        ),
        (
            (
                "1 backup, 2 Started A N1, 3 set N1 5, 4 Stopped A N1, "
                "5 backup 112, 6 restore N1, 7 Started A N1"
            ),
            1,
            5,
        ),
        ("1 backup, 2 online A 0, 3 restore N1 5, 4 poll A", "Online", "Offline"),
    ],
)
def test_a_refusal_changes_nothing(lines, right, wrong):
    assert checked(f"{lines} {right}", check=check_by_the_rules).verdict == "conforms"
    assert checked(f"{lines} {wrong}", check=check_by_the_rules).verdict == "violates"


def test_a_refused_backup_cannot_be_restored():
    assert checked("1 backup 112, 2 restore N1").verdict == "violates"


@pytest.mark.parametrize(("roots", "wanted"), [([KEY], "conforms"), ([], "violates")])
def test_the_observation_of_a_refused_call_is_checked(roots, wanted):
    line = UNFORCED | {"returned": 5086, "observed": {"checkpoints": {"A": roots}}}

    assert checked(tiny_log("1 backup", line), check=check_by_the_rules).verdict == wanted


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_every_format_names_a_refusal(form, tmp_path):
    output = tmp_path / "report"

    run("check", str(DATA / "backup-disk-full.ok.jsonl"), "--format", form, "--output", str(output))

    assert "is taken as refused with status 112" in output.read_text(encoding="utf-8")


@pytest.mark.parametrize(("value", "wanted"), [(1, "conforms"), (5, "violates")])
def test_a_timed_log_may_spell_a_backup_with_a_backslash(value, wanted):
    backup = {"call": "BackupClusterDatabase", "path": BACKUP.lower() + "\\", "returned": 0}
    lines = "2 Started A N1", "3 set N1 5", "4 Stopped A N1", "5 restore N1"

    assert checked(tiny_log(backup, *lines, f"6 Started A N1 {value}")).verdict == wanted


def test_pseudonyms_keep_two_spellings_of_a_backup_together():
    log = parse_trace((DATA / "backslash-restore.ok.jsonl").read_text(encoding="utf-8"), "log")

    assert checked(Pseudonyms().whole_trace(log, "log")).verdict == "conforms"


@pytest.mark.parametrize(
    ("before", "after", "is_lost"),
    [
        ("2 backup", "5 Started A N2 5, 6 Stopped A N2, 8 restore N2", False),
        ("3.5 backup", "8 restore N2", False),
        ("2 backup", "5 Started A N2 5, 6 Stopped A N2, 7 remove A, 7.5 set N2 1, 8 add A", False),
        ("2 backup", "8 restore N2 5", True),
    ],
)
def test_a_crash_is_blamed_only_for_a_write_that_it_has_lost(before, after, is_lost):
    trace = checked(
        f"1 Started A N1, {before}, 3 set N1 5, 4 NodeCrash N1, {after}, 9 Started A N2 1",
        check=check_by_the_rules,
    )

    assert trace.verdict == "conforms"
    assert any("lost 1 write" in text for text in trace.advice) is is_lost


def test_an_inferred_move_goes_to_the_node_that_the_log_shows():
    *_, move = checked(DATA / "inferred-wrong-target.jsonl").inferred

    assert move.text.endswith("from N1 to N3")


@pytest.mark.parametrize(("nodes", "end"), [("N1 N2", "from N1 to N2"), ("N1 N2 N3", "from N1")])
def test_an_inferred_move_has_no_target_if_several_fit(nodes, end):
    lines = "1 online A 0", "2 poll A Online N1", "30 poll A OfflinePending N1", "31 set N1 5"
    lines += "40 poll A Online", "41 read N1 5"

    (move,) = checked(tiny_log(*lines, cluster={"nodes": nodes.split()})).inferred

    assert move.text.endswith(end)
