"""A gap in a log does not decide its verdict, and a log that passes has tested something."""

import json
from itertools import combinations

import pytest

import clusckpt
from clusckpt.checking import CheckOptions
from clusckpt.checking.options import decision_for
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.decision import BudgetedLines
from clusckpt_model.logs.definition import Definition, find_run
from clusckpt_model.logs.times import Gap
from tests.support.commands import run, unwrapped
from tests.support.oracle.histories.small_logs import small_log
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching
from tests.support.simulation.__main__ import drawn, verdict, views_of
from tests.support.simulation.timestamps import with_one_time

DATA = TEST_DATA / "traces/gaps"

HIDDEN_FAULTS = {
    "offline-edit.bad": "slow-stop",
    "undated-death.bad": "undated-death",
    "read-before-started.bad": "lost-write",
    "one-node.bad": "nothing-tested",
    "online-after-failure.bad": "lost-write",
    "write-never-returned.bad": "lost-write",
    "write-before-addition.bad": "undated-death",
    "loss-in-stored.bad": "undated-death",
    "read-before-move-only.bad": "nothing-tested",
    "read-ignored": "undated-death",
    "terminated": "stop-or-death",
}
"""Logs of a faulty cluster that the rules allow, each with the reason why it does not pass."""

MOVED = "1 Started A N1 1, 2 set N1 5, 3 Stopped A N1, 5 Started A N2 5"
POLLED = "1 online A 0, 2 poll A Online N1, 3 set N1 5, 4 move G N2 0, 5 poll A Online N2"


def report_on(source, **options):
    if isinstance(source, str) and ", " in source:
        source = tiny_log(*source.split(", "))
    elif isinstance(source, str):
        source = matching(DATA, f"{source}/*" if (DATA / source).is_dir() else f"{source}.jsonl")
    (report,) = clusckpt.check(source, other_readings=False, **options).traces
    assert not report.errors
    return report


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize(("name", "reason"), HIDDEN_FAULTS.items())
def test_a_fault_that_a_gap_can_hide_is_undecided(name, reason, strict):
    report = report_on(name, strict=strict)

    assert (report.verdict, report.reason) == ("undecided", reason)


WITH_UNEXPECTED_LINE = matching(
    DATA,
    *(
        f"{name}.ok.jsonl"
        for name in (
            "no-done",
            "backup-fails",
            "recreated-overlap",
            "rotated-log",
            "slow-crash-detection",
            "ordinary-event",
        )
    ),
)
TWINS = [path for path in matching(DATA, "*.ok.jsonl") if path not in WITH_UNEXPECTED_LINE]


@pytest.mark.parametrize("path", TWINS, ids=lambda path: path.stem)
def test_its_correct_twin_passes(path):
    assert report_on(path).verdict == "conforms"


@pytest.mark.long(
    keep=["slow-crash-detection.ok", "rotated-log.ok", "recreated-overlap.ok", "backup-fails.ok"]
)
@pytest.mark.parametrize("path", WITH_UNEXPECTED_LINE, ids=lambda path: path.stem)
def test_an_unexpected_line_is_no_violation_and_hides_none(path):
    expected = "" if path.name.startswith(("no-done", "ordinary-event")) else "unexpected-line"
    correct, faulty = report_on(path), report_on(path.stem.replace(".ok", ".bad"))

    assert (correct.verdict, correct.reason) == ("undecided" if expected else "conforms", expected)
    assert faulty.verdict != "conforms"


def test_strict_mode_decides_an_unexpected_line():
    assert report_on("rotated-log.ok", strict=True).verdict == "violates"


@pytest.mark.long(keep=["log6-lost-write", "*-stop", "log3-"])
@pytest.mark.parametrize(
    ("log", "reason"),
    [
        (f"{MOVED}, 9 offline A 997, 900 set N2 7, 950 Started A N2 7", "slow-stop"),
        (f"{MOVED}, 10 move G N1 997, 45 set N2 6, 50 Started A N1 6", "slow-stop"),
        (f"{MOVED}, 60 set N2 6, 70 poll G PartialOnline, 301 Started A N1 5", ""),
        (f"{MOVED}, 60 set N2 6, 500 read N1 5, 590 NodeCrash N2, 600 Started A N1", ""),
        (
            f"{MOVED}, 20 set N2 7, 30 Stopped A N2, 200 set N1 6, 304 read N1 6, 305 Started A N1",
            "",
        ),
        (f"{MOVED}, 9 offline A 997, 900 set N2 7, 950 Started A N2 5", ""),
        (f"{MOVED}, 10 set N2 6, 900 read N1 5, 901 Started A N1", "lost-write"),
        (f"{MOVED}, 10 set N2 6, 900 read N1 6, 901 Started A N1", ""),
        (f"{MOVED}, 10 set N2 6, 400 move G N1 997, 410 Started A N1 5", "undated-death"),
        (f"{MOVED}, 10 set N2 6, 30 Started A N1 5", ""),
        (f"{MOVED}, 10 Stopped A N2, 39 set N2 6, 99 Started A N1 6", ""),
        (f"{MOVED}, 10 Stopped A N2, 41 set N2 6, 99 Started A N1 6", "slow-stop"),
        (f"{MOVED}, 10 Stopped A N2, 40 poll A OfflinePending, 60 set N2 6, 99 Started A N1 6", ""),
        (f"{POLLED}, 200 set N2 6, 250 poll A Online N1, 251 read N1 5", ""),
        (f"{POLLED}, 200 set N2 6, 270 poll A Online N1, 271 read N1 5", "lost-write"),
        (f"{POLLED}, 300 poll G N2, 351 set N1 7, 900 poll A Online N1, 901 read N1 7", ""),
        (
            (
                f"{POLLED}, 9 offline A 997, 150 set N2 7, 170 poll A Offline, 199 online A 0, "
                "200 poll A Online N2, 201 read N2 7"
            ),
            "slow-stop",
        ),
    ],
)
def test_the_usual_way_to_fill_each_gap(log, reason):
    report = report_on(log, allow_untested=True)

    assert (report.verdict, report.reason) == ("undecided" if reason else "conforms", reason)


def test_an_undated_death_names_the_lost_write():
    report = report_on(f"{MOVED}, 10 set N2 6, 600 Started A N1 5")

    assert report.decisive.startswith("line 7 shows that the write of line 6 was lost, which is")


def test_the_procedure_for_editing_a_key_tests_something_on_another_node():
    edit = "1 Started A N1 1, 2 Stopped A N1, 50 remove A, 51 set N1 7, 52 add A, 60 Started A"

    assert report_on(f"{edit} N2 7").verdict == "conforms"
    assert report_on(f"{edit} N1 7").reason == "nothing-tested"  # It stays without a copy too.
    assert report_on(f"{edit} N1 1").verdict != "conforms"


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_every_format_names_what_allow_untested_has_accepted(form):
    path = DATA / "kill-at-once.jsonl"
    allowed = run("check", path, "--allow-untested", "--format", form)

    assert (run("check", path).returncode, allowed.returncode) == (3, 0)
    assert "only-losses" in unwrapped(allowed.stdout)


@pytest.mark.parametrize(("name", "reason"), HIDDEN_FAULTS.items())
def test_allow_untested_accepts_no_other_reason(name, reason):
    assert report_on(name, allow_untested=True).verdict == (
        "conforms" if reason == "nothing-tested" else "undecided"
    )


def test_a_rule_can_be_required_by_its_number():
    log = tiny_log(*MOVED.split(", "))
    missing = clusckpt.check(log, require=[3, 4]).required_not_tested
    assert [*missing] == ["CKPT-DELETED-WITH-RESOURCE"]
    assert run("check", DATA / "kill-at-once.jsonl", "--require", "8").returncode == 2


def has_usual_run(trace):
    """Ask the search of `check`."""
    options = CheckOptions(other_readings=False, strict=True)
    done = decision_for(trace.header, BudgetedLines(trace.lines), options)
    return done.has_passed and done.passing.unusual is None


def stretched(seed):
    """Return a small random log with times far enough apart for the gaps to matter."""
    header, *lines = map(json.loads, small_log(seed).splitlines())
    for line in lines:
        line |= {name: line[name] * 40 for name in ("at", "done") if name in line}
    return parse_trace("\n".join(map(json.dumps, [header, *lines])), "generated")


@pytest.mark.long(keep=["80"])
@pytest.mark.parametrize("first", [0, 40, 80])
def test_the_search_finds_a_usual_run_exactly_if_the_definition_has_one(first):
    for seed in range(first, first + 40):
        trace = stretched(seed)
        defined = find_run(Definition.of(trace, usual=frozenset(Gap)))

        assert has_usual_run(trace) == (defined is not None), seed


@pytest.mark.long(keep=["?", "24", "19", "12"])
@pytest.mark.parametrize("seed", range(40))
def test_a_usual_run_is_also_a_possible_one(seed):
    """Otherwise a pass, which needs only the usual run, could hide a violation."""
    trace = stretched(seed)
    is_possible = find_run(Definition.of(trace)) is not None
    for gaps in [*combinations(Gap, 1), Gap]:
        assert is_possible or find_run(Definition.of(trace, usual=frozenset(gaps))) is None


@pytest.mark.long(keep=["5", "0", "2"])
@pytest.mark.parametrize("seed", range(6))
def test_a_simulated_run_that_lost_a_due_write_does_not_pass(seed):
    view = views_of(seed, 0)[0]

    assert verdict(drawn("losing", seed, view).text(view)) != "conforms"


@pytest.mark.long(keep=["91002"])
@pytest.mark.parametrize("seed", range(91000, 91004))
def test_a_correct_run_without_done_does_not_violate(seed):
    text = drawn("correct", seed, "operator").text("operator")

    assert verdict(with_one_time(text)) != "violates"


def test_an_assumed_failure_excuses_no_lost_data():
    view = "requests and polls"

    assert verdict(drawn("losing", 14611113, view).text(view)) == "undecided"


def test_a_start_keeps_its_place_before_the_writes_of_its_lifetime():
    view = views_of(14610008, 0)[0]

    assert verdict(drawn("correct", 14610008, view).text(view)) == "conforms"


STARTED = "1 Started A N1 1"
AGAIN = "200 Started A N1 {}"
REQUESTED = "1 online A 0, 2 poll A Online N1"
RESTARTED = "190 online A 0, 199 poll A Online N1, 200 read N1 {}"


@pytest.mark.long(
    keep=[
        "*-8 offline A 0, 3 set N1 5, 200 Started A N1 {}",
        "1 Started A N1 1, 2 offline *",
        "lines15",
        "lines11",
    ]
)
@pytest.mark.parametrize(
    "lines",
    [
        f"{STARTED}, 2 Stopped A N1, 4 set N1 5, {AGAIN}",
        f"{STARTED}, 2 Stopped A N1, 3 poll A Offline, 4 set N1 5, {AGAIN}",
        f"{STARTED}, 2 Stopped A N1, 3 poll G Offline N1, 4 set N1 5, {AGAIN}",
        f"{STARTED}, 2 Stopped A N1, 3 offline A 0, 4 set N1 5, {AGAIN}",
        f"{STARTED}, 2-8 offline A 0, 3 Stopped A N1, 10 set N1 5, {AGAIN}",
        f"{STARTED}, 2-8 offline A 0, 3 set N1 5, {AGAIN}",
        f"{STARTED}, 2 offline A 997, 3 set N1 5, {AGAIN}",
        f"{STARTED}, 2 move G N2 997, 3 set N1 5, 9 Started A N2 {{}}",
        f"{STARTED}, 2 poll A Failed N1, 3 set N1 5, {AGAIN}",
        f"{STARTED}, 2 offline A 997, 20 Stopped A N1, 35 set N1 5, {AGAIN}",
        f"{STARTED}, 2 Died A, 3 set N1 5, {AGAIN}",
        f"{REQUESTED}, 3 offline A 997, 4 set N1 5, 9 poll A Offline N1, {RESTARTED}",
        f"{REQUESTED}, 3 offline A 997, 4 poll A Offline N1, 9 set N1 5, {RESTARTED}",
        f"{REQUESTED}, 3 offline A 0, 4 set N1 5, {RESTARTED}",
        f"{REQUESTED}, 3 poll A Failed N1, 4 set N1 5, 9 poll A Online N1, 10 read N1 {{}}",
        f"{REQUESTED}, 100 set N1 5, 103 poll A Failed N1, 110 poll A Online N1, 111 read N1 {{}}",
    ],
)
def test_a_lost_write_tests_rule_2_only_if_its_survival_would_not_pass(lines):
    lost = report_on(lines.format(1), allow_untested=True)
    kept = report_on(lines.format(5), allow_untested=True)

    assert lost.verdict == "conforms"
    assert ("CKPT-OFFLINE-OVERWRITTEN" in lost.rests_on.rules) == (kept.verdict != "conforms")


def test_a_stop_of_a_dependency_ends_its_dependent_too():
    resources = [
        {"name": "K", "group": "G"},
        {"name": "A", "group": "G", "dependencies": ["K"], "registry_checkpoints": [{"key": KEY}]},
    ]
    lines = STARTED, "2-4 offline K 0", "3 Stopped A N1", "10 set N1 5", AGAIN.format(1)

    assert report_on(tiny_log(*lines, cluster={"resources": resources})).verdict == "conforms"


def test_a_write_follows_a_poll_with_the_same_time_and_clock():
    poll = {"call": "Observe", "at": 3, "clock": "N1", "observed": {"states": {"A": "Offline"}}}
    lines = STARTED, "2 Stopped A N1", poll | {"done": 3}, "3 set N1 5", AGAIN.format(1)

    assert report_on(tiny_log(*lines)).verdict == "conforms"
