"""A restart after a restore of the database is limited in a log with one time for each line."""

from collections import Counter

import pytest
from msgspec.structs import replace

from clusckpt import load_trace
from clusckpt.checking.options import CheckOptions, decision_for
from clusckpt.oracle.common.policy import system_header
from clusckpt.oracle.decision.histories import GuardSearch
from clusckpt.oracle.decision.whole_trace import BudgetedLines
from clusckpt.oracle.preparation import prepare
from clusckpt.pytest_plugin import CheckpointOracle
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.trace import Trace
from tests.support.commands import run, unwrapped
from tests.support.oracle.histories.database_logs import CASES
from tests.support.oracle.histories.restart_logs import (
    restart_log,
    with_longest_restores,
    without_done,
)
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/edits-and-restores"
RESTORED = "1 online A 0", "10 backup", "15 set N1 5", "200 restore N1"


def strict_judgement(trace):
    options = CheckOptions(other_readings=False, strict=True)
    return decision_for(trace.header, BudgetedLines(trace.lines), options).judgement


def strict_verdict(trace):
    return strict_judgement(trace).kind.value


def verdict_of_guards(trace):
    """The guards infer no failure here, as in a log without `done`."""
    prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
    return "conforms" if GuardSearch(prepared, is_ordinary=True).has_run else "violates"


@pytest.mark.long(
    keep=[
        "restart: move, right",
        "restart: refusal, right",
        "restart: offline, right",
        "restart: deadline, right",
        "*, wrong",
    ]
)
@pytest.mark.parametrize("name", [name for name in CASES if name.startswith("restart")])
def test_a_line_at_the_end_of_the_restore_can_replace_its_done(name):
    lines, header, is_right = CASES[name]
    marked = []
    for line in lines:
        marked.append(line)
        times, call, *_ = line.split()
        if call == "restore":
            marked.append(f"{times.rpartition('-')[2]} CaptureDelayPasses")
    trace = without_done(tiny_log(*marked, **header))

    assert strict_verdict(trace) == ("conforms" if is_right else "violates")


@pytest.mark.long(keep=["40"])
@pytest.mark.parametrize("first", [0, 20, 40, 60, 80, 100, 120])
def test_the_followers_agree_with_the_guards_with_and_without_done(first):
    counts = Counter()
    for seed in range(first, first + 20):
        trace = restart_log(seed)
        expected = verdict_of_guards(with_longest_restores(trace))
        counts[expected] += 1

        assert strict_verdict(trace) == expected, seed
        assert verdict_of_guards(trace) == expected, seed
    assert min(counts["conforms"], counts["violates"]) >= 3


@pytest.mark.parametrize(("time", "expected"), [(979, "conforms"), (981, "violates")])
def test_a_restore_without_done_may_last_until_the_next_line_of_a_timed_log(time, expected):
    trace = tiny_log(*RESTORED, "800 NodeJoin N2", f"{time} read N1 5", "2000 poll A Online")
    lines = [replace(line, done=None) if line.at == 200 else line for line in trace.lines]

    assert strict_verdict(replace(trace, lines=tuple(lines))) == expected


@pytest.mark.parametrize(("state", "expected"), [("Online", "conforms"), ("Offline", "violates")])
def test_a_provider_restarts_late_only_together_with_its_dependent(state, expected):
    later = "210 NodeJoin N2", "900 read N1 5", "910 poll D Offline"
    trace = tiny_log("0 online D 0", *RESTORED, *later, f"920 poll D {state}", "930 read N1 1")

    assert strict_verdict(without_done(trace)) == expected


def test_a_restart_can_come_while_the_lines_are_about_another_group():
    resources = [{"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]}]
    resources.append({"name": "B", "group": "H"})
    later = "210 poll A Offline", "900 poll B Offline", "910 poll B Offline", "920 read N1 1"
    trace = tiny_log(*RESTORED, *later, cluster={"resources": resources})

    assert strict_verdict(without_done(trace)) == "conforms"


def test_polls_of_a_group_that_stays_offline_do_not_use_up_the_budget():
    names = "AIJKLMO"
    resources = [{"name": name, "group": "G"} for name in names]
    starts = (f"0 online {name} 0" for name in names)
    polls = (f"{time} poll G Offline" for time in range(210, 1210, 10))
    trace = tiny_log(*starts, *RESTORED, *polls, cluster={"resources": resources})

    assert strict_verdict(without_done(trace)) == "conforms"


def test_a_possible_restart_does_not_change_the_rule_of_a_wrong_read():
    timed = tiny_log("1 online A 0", "10 backup", "15 set N1 5", "200 restore N2", "210 read N2 5")

    for trace in (timed, without_done(timed)):
        assert strict_judgement(trace).deciding_report.violation.rule == "CKPT-IN-BACKUP"


def test_a_trace_that_a_test_saved_has_no_limit():
    trace = load_trace(DATA / "at-only-restore-does-nothing.bad.jsonl")

    assert strict_verdict(trace) == "violates"
    assert strict_verdict(replace(trace, header=system_header(trace.header))) == "conforms"


@pytest.mark.parametrize("strict", [True, False])
@pytest.mark.parametrize("path", matching(DATA, "*-only-*"), ids=lambda path: path.stem)
def test_saw_agrees_with_check(path, strict):
    trace = load_trace(path)
    oracle = CheckpointOracle(strict=strict)
    oracle.begin(trace.header)
    for line in trace.lines:
        times = {"at": line.at, "done": line.done}
        oracle.saw(line.event, returned=line.returned, observed=line.observed, **times)
    is_wrong = path.stem.endswith(".bad")

    assert oracle.is_broken == (is_wrong and strict)
    assert bool(oracle.assumptions) == (is_wrong and not strict)


@pytest.mark.parametrize(("port", "has_advice"), [(5, True), (9, False)])
def test_the_report_names_the_limit_if_the_verdict_rests_on_it(port, has_advice, tmp_path):
    text = (DATA / "at-only-restore-does-nothing.bad.jsonl").read_text(encoding="utf-8")
    path = tmp_path / "log.jsonl"
    path.write_text(text.replace('"Port": 5', f'"Port": {port}'), encoding="utf-8")

    report = unwrapped(run("check", "--strict", path).stdout)

    assert report.startswith("violates")
    assert ('add "done" to the restore' in report) == has_advice


@pytest.mark.parametrize(
    ("first", "expected"), [("read N1 5", "conforms"), ("NodeJoin N2", "violates")]
)
def test_a_restore_without_done_may_outlast_reads_of_the_registry(first, expected):
    later = f"260 {first}", "700 read N1 5", "1000 poll A Online", "1010 read N1 1"
    trace = tiny_log(*RESTORED, *later)
    lines = [replace(line, done=None) if line.at == 200 else line for line in trace.lines]

    assert strict_verdict(without_done(trace)) == expected
    assert strict_verdict(replace(trace, lines=tuple(lines))) == expected


def test_a_restart_after_an_untimed_restore_needs_no_assumption():
    trace = tiny_log(*RESTORED, "201 read N1 1")
    lines = tuple(replace(line, at=None, done=None) for line in trace.lines)

    assert strict_verdict(Trace(trace.header, lines)) == "conforms"
