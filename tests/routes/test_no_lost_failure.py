"""No runner passes a system that it has seen go wrong, and each format agrees with the status."""

import subprocess
import sys
from collections import Counter
from dataclasses import replace
from functools import cache
from importlib import import_module
from pathlib import Path
from xml.etree import ElementTree as ET

import msgspec
import pytest
from hypothesis.stateful import rule

from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit import conformance
from clusckpt.testkit.conformance.reports.junit import junit
from clusckpt.testkit.conformance.reports.report import dump_report
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites.endings import Ending, Stop
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt.testkit.vectors.bundled import folder
from clusckpt_spec.formats.values import RawValue
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.commands import run
from tests.support.stateful.machine_runs import machine_summary
from tests.support.suite.programs import program

ADAPTER = Path(__file__).parents[1] / "support/testkit/conformance/failing_adapter.py"
SUITES = "clusckpt.testkit.conformance.suites"
RESTORE = "CKPT-RESTORE-BEFORE-ONLINE"

WAYS = {
    "correct": 0,
    "violation": 1,
    "one violation": 1,
    "crash": 3,
    "time-out": 3,
    "internal error": 3,
    "refuses later resets": 3,
    "refuses every reset": 3,
}
"""Each way in which a system can go wrong, with the status of `conform`."""

RANDOM = ("--budget", "2", "--no-shrink")
QUICK = ("--suite", "quick", "--allow", "quorum-loss")
RUNS = {"random": RANDOM, "rules": (*RANDOM, "--rules", RESTORE), "quick": QUICK}


@pytest.fixture(autouse=True)
def tiny_suites(monkeypatch, tmp_path):
    """Unlike `--case`, a shorter list of cases does not make a skipped one undecided."""
    names = {"move-right-after-a-change", "offline-change-overwritten", "quorum-loss"}
    cases = tuple(case for case in CASES if case.name in names)
    monkeypatch.setattr(import_module(f"{SUITES}.quick"), "CASES", cases)
    monkeypatch.setattr(import_module(f"{SUITES}.search_loop"), "MAX_CONSECUTIVE_NOT_RUN", 8)
    monkeypatch.setattr(import_module(f"{SUITES}.session"), "MAX_CONSECUTIVE_FAULTS", 1)
    monkeypatch.chdir(tmp_path)


def command(way):
    return [sys.executable, "-S", str(ADAPTER), way]


def timeout(way):
    return 2 if way == "time-out" else 60


@cache
def conform(way, *options):
    """Return the report of the command, after checking that every format has its status."""
    options = (*options, "--format", "json", "--timeout", timeout(way))
    ended = run("conform", *options, "--", *command(way))
    report = msgspec.json.decode(ended.stdout, type=conformance.ConformanceReport)
    suite = ET.fromstring(junit(report))  # noqa: S314 - our own output
    verdict = {0: "conforms", 1: "violates", 3: "undecided"}[ended.returncode]

    assert report.verdict == verdict
    assert text(report)[0].startswith(verdict)
    assert text(report)[-1].startswith(verdict)
    assert bool(report.undecided_because) == (verdict == "undecided")
    assert (suite.get("failures") != "0") == (verdict == "violates")
    assert (suite.get("errors") != "0") == (verdict == "undecided")
    return report


def diff(old, new):
    Path("old.json").write_text(dump_report(old))
    Path("new.json").write_text(dump_report(new))
    return run("conform", "--diff", "old.json", "new.json")


class WithOwnRule(CheckpointMachine):
    """A machine whose own rule can be the first to see a failure."""

    @rule()
    def start(self):
        """Start the first resource."""
        self.online(self.cluster.resources[0].name)


def machine_passes(base, way):
    try:
        machine_summary(base, examples=4, command=command(way), timeout=timeout(way))
    except Exception:  # noqa: BLE001 - whatever fails the user's test
        return False
    return True


def vector_results(way):
    """Return the exit status of runner.mjs, and how often it printed each result."""
    vectors = Path(str(folder()))
    runner = [program("node"), vectors.parent / "runners/runner.mjs", vectors / "capture.json"]
    ended = subprocess.run(  # noqa: S603 - our runner
        [*runner, "mscs-page", *command(way)], capture_output=True, text=True, check=False
    )
    return ended.returncode, Counter(line.split()[0] for line in ended.stdout.splitlines())


RUNNERS = (*RUNS, "diff", "machine", "machine with its own rule", "vectors")
# runner.mjs has no time-out. runner.c calls functions; `test_runners.py` has its violation.
CELLS = [(way, runner) for way in WAYS for runner in RUNNERS]
CELLS.remove(("time-out", "vectors"))


@pytest.mark.long(
    keep=["*-diff", "internal error-*", "one violation-*", "crash-*", "correct-machine"]
)
@pytest.mark.parametrize(("way", "runner"), CELLS)
def test_only_the_correct_system_passes(way, runner):
    if runner in RUNS:
        assert conform(way, *RUNS[runner]).status == WAYS[way]
    elif runner == "diff":
        assert diff(conform("correct", *RANDOM), conform(way, *RANDOM)).returncode == WAYS[way]
    elif runner != "vectors":
        base = CheckpointMachine if runner == "machine" else WithOwnRule
        assert machine_passes(base, way) == (way == "correct")
    elif way.startswith("refuses"):
        status, counts = vector_results(way)
        assert status == (0 if counts["pass"] else 3)
        assert counts["skip"] >= counts.total() - 1 > 0
    else:
        assert vector_results(way)[0] == (way != "correct")


@pytest.mark.parametrize(
    ("way", "status"), [("fails at reset", 1), ("fails at undeclared calls", 0)]
)
def test_the_vector_runner_fails_at_an_error_and_sends_no_undeclared_call(way, status):
    assert vector_results(way)[0] == status


def test_a_run_that_gave_up_names_the_refusal_and_blames_nothing_else():
    report = conform("refuses later resets", "--budget", "20")

    assert "the cluster is down" in text(report)[1]
    assert report.programs == 1
    assert not report.excluded_inputs
    assert "increase --budget" not in dump_report(report)


def test_refusals_until_the_time_is_up_are_undecided(monkeypatch):
    loop = import_module(f"{SUITES}.search_loop").SearchLoop
    monkeypatch.setattr(loop, "_is_late", property(lambda self: self.not_run > 1))

    assert conform("refuses later resets", "--budget", "60s").status == 3


def test_a_system_that_accepts_only_one_cluster_passes():
    class OneCluster(ModelSystem):
        first = None

        def reset(self, start):
            self.first = self.first or start
            if start != self.first:
                raise SystemFault(Fault(FaultKind.UNSUPPORTED, "reset", "not this one", ""))
            super().reset(start)

    system = OneCluster(MSCS_PAGE)
    plan = conformance.Plan((MSCS_PAGE,), conformance.Budget(9))
    result = conformance.run(system, system.initialize(), plan)

    assert (result.verdict, result.stop) == ("conforms", Stop.NO_PROGRAM_LEFT)


@pytest.mark.long
@pytest.mark.usefixtures("awkward_data")
def test_a_single_crash_at_unusual_data_is_a_fault_and_not_an_exclusion():
    faults = [Fault(FaultKind.CRASHED, "RegSetValueEx", "exit status 9", "")]

    class CrashesOnce(ModelSystem):
        def call(self, event):
            if faults and isinstance(getattr(event, "value", None), RawValue):
                raise SystemFault(faults.pop())
            return super().call(event)

    system = CrashesOnce(MSCS_PAGE)
    plan = conformance.Plan((MSCS_PAGE,), conformance.Budget(10))
    result = conformance.run(system, system.initialize(), plan)

    assert result.verdict == "undecided"
    assert not result.capabilities.excluded_inputs


def test_only_the_listed_ways_to_end_pass():
    system = ModelSystem(MSCS_PAGE)
    plan = conformance.Plan((MSCS_PAGE,), conformance.Budget(1))
    result = conformance.run(system, system.initialize(), plan)
    stops = {stop for stop in Stop if replace(result, stop=stop).verdict == "conforms"}

    assert stops == {Stop.BUDGET_USED, Stop.NO_PROGRAM_LEFT}
    for ending in (Ending.VIOLATION, Ending.FAULT):
        assert replace(result, endings=Counter([ending])).verdict == "undecided"


@pytest.mark.parametrize(
    ("way", "selected", "status"),
    [
        ("violation", "CKPT-IN-BACKUP", 3),  # The system cannot test it.
        ("one violation", "CKPT-CAPTURE-ONLINE", 0),
        ("violation", "CKPT-INSTANCES", 3),
    ],
)
def test_an_unselected_violation_is_named_in_every_format(way, selected, status):
    report = conform(way, "--budget", "2", "--reading", "mscs-page", "--rules", selected)
    broken = report.unselected_violations[0].rule

    assert report.status == status
    assert "covers only the selected rules" in text(report)[1]
    assert broken in text(report)[2]
    assert f"violated, but not selected: {broken}" in junit(report)
    assert not report.consistent
    assert all(entry.verdict == "violates" for entry in report.readings)
    assert all(entry.verdict != "conforms" for entry in report.rules if entry.rule == broken)


def test_a_selected_rule_that_cannot_be_tested_is_undecided_and_gets_the_only_warning():
    report = conform("correct", "--budget", "1", "--rules", "CKPT-IN-BACKUP")
    (warning,) = [line for line in text(report) if line.startswith("warning")]

    assert (report.status, report.undecided_because) == (3, ("a required rule was not tested",))
    assert "CKPT-IN-BACKUP is selected, but was never tested" in warning


def test_a_crash_that_hides_a_bug_is_not_a_fix():
    old = conform("violation", *QUICK)
    crashed = conform("crash at a stop", *QUICK)
    ended = diff(old, crashed)

    assert ended.returncode == 3
    assert "fixed" not in ended.stdout
    assert all(word in ended.stdout for word in ("violates", "undecided", "crashed"))
    assert f"fixed: {RESTORE}" in diff(old, conform("correct", *QUICK)).stdout
    assert diff(crashed, crashed).returncode == 3


def test_a_case_without_a_start_is_skipped():
    report = conform("refuses every start", *QUICK)

    assert {case.verdict for case in report.cases} == {"skipped"}
    assert report.status == 3


def test_a_skipped_case_is_an_error_in_junit():
    assert conform("correct", *QUICK, "--skip", "offline-change-overwritten").status == 3


def test_a_fault_at_shutdown_is_in_every_format():
    report = conform("fails at shutdown", "--budget", "1")

    assert report.status == 0
    for output in (str(report), junit(report), dump_report(report)):
        assert "the cluster is down" in output
