"""Every route names the rule of the likeliest cause, and still accepts the rule that it found."""

import dataclasses
import json
from contextlib import closing
from functools import cache

import pytest
from hypothesis import HealthCheck, seed, settings
from hypothesis.stateful import run_state_machine_as_test
from msgspec.structs import replace

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit import conformance
from clusckpt.testkit.conformance import Budget, Plan, Program
from clusckpt.testkit.conformance.reports.artifacts import write_artifacts
from clusckpt.testkit.conformance.reports.report import Difference, compare_reports, dump_report
from clusckpt.testkit.conformance.suites.saved_programs import save_last_program, saved_programs
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.objects import ReportingSystem
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.register import RuleID
from tests.support.commands import run
from tests.support.shapes import bugs, database_bugs
from tests.support.shapes.cluster import Cluster
from tests.support.testkit.conformance.databases import save_program

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")

BUG = database_bugs.BackupSecondRoot
NAMED, FOUND_AS = RuleID.IN_BACKUP, RuleID.OFFLINE_OVERWRITTEN
"""The backup lacks a copy, which shows as an offline change that is not overwritten."""

SECOND = "Software\\App2"
CLUSTER = SmallCluster(resources={"R1": ["Software\\App", SECOND]})
CALLS = (
    ("back_up",),
    ("set_value", "N1", SECOND, "Port", 2),
    ("restore_backup", "N1"),
    ("online", "R1"),
)
PROGRAM = Program(
    ResetParams(CLUSTER.header.cluster, CLUSTER.header.registry),
    tuple(event_of(*call) for call in CALLS),
)


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as created:
        yield created


def make_calls(oracle):
    system = oracle.watch(BUG, CLUSTER)
    for method, *arguments in CALLS:
        getattr(system, method)(*arguments)


def test_watch_and_check_name_the_rule(oracle, tmp_path):
    with pytest.raises(RuleBroken) as failure, oracle.breaks(RuleID.INSTANCES):
        make_calls(oracle)
    (tmp_path / "trace.jsonl").write_text(oracle.text(), "utf-8")
    checked = run("check", tmp_path / "trace.jsonl")

    assert failure.value.rule is NAMED
    assert f"{NAMED} is violated" in str(failure.value)
    assert checked.returncode == 1
    assert checked.stdout.startswith(f"violates {NAMED} ")


@pytest.mark.parametrize("rule", [NAMED, FOUND_AS, RuleID.RESTORE_DATABASE])
def test_breaks_accepts_both_names(oracle, rule):
    with oracle.breaks(rule):
        make_calls(oracle)

    assert oracle.is_broken


@pytest.mark.long(keep=["DeletionKeepsList"])
@pytest.mark.parametrize("bug", [bugs.DeletionKeepsList, BUG, database_bugs.RemovalSharedKey])
def test_the_machine_names_the_rule_and_its_trace(bug, tmp_path):
    members = {"create_system": bug, "artifacts": tmp_path}
    machine = seed(0)(type("Machine", (CheckpointMachine,), members))
    with pytest.raises(RuleBroken) as failure:
        run_state_machine_as_test(
            machine, settings=settings(suppress_health_check=list(HealthCheck))
        )
    (trace,) = tmp_path.rglob("*.jsonl")

    assert failure.value.rule.removeprefix("CKPT-") in bug.breaks.split()
    assert f"violates {failure.value.rule} " in run("check", trace).stdout


def conform(folder, kind=BUG, budget=2, **options):
    """Run the programs that are saved in a folder, and then the first fixed ones."""
    system = ReportingSystem(kind)
    plan = Plan(budget=Budget(budget), database=folder, **options)
    return conformance.run(system, system.initialize(), plan)


@pytest.fixture
def database(tmp_path):
    """A folder as a release without the renaming has left it."""
    save_program(tmp_path, FOUND_AS, PROGRAM)
    return tmp_path


def test_conform_names_the_rule_in_the_report_and_the_artifacts(database):
    result = conform(database)
    report = conformance.report(result)
    (finding,) = report.findings
    rules = {entry.rule: entry for entry in report.rules}
    (database / "artifacts").mkdir()

    assert (finding.rule, finding.found_as) == (NAMED, FOUND_AS)
    assert str(report).splitlines()[-1].startswith(f"violates {NAMED}:")
    assert rules[NAMED].verdict == "violates"
    assert rules[FOUND_AS].verdict == "not exercised"
    assert NAMED in rules[FOUND_AS].reason
    assert all(NAMED in path.name for path in write_artifacts(result, database / "artifacts"))


def test_a_rule_that_keeps_its_name_has_no_found_as():
    report = clusckpt.conform(bugs.MovesWithoutStop, budget=2)

    assert report.verdict == "violates"
    assert "found_as" not in json.loads(dump_report(report))["findings"][0]


@pytest.mark.long(keep=["CKPT-OFFLINE-OVERWRITTEN-True"])
@pytest.mark.parametrize(
    ("selected", "is_reported"),
    [(NAMED, True), (FOUND_AS, True), (RuleID.DELETED_WITH_RESOURCE, False)],
)
def test_rules_accepts_both_names(database, selected, is_reported):
    rules = frozenset({selected})
    result = conform(database, rules=rules, required=rules)
    found = result.violations if is_reported else result.unselected

    assert (result.verdict == "violates") == is_reported
    assert [finding.rule for finding in found] == [NAMED]
    assert not (is_reported and result.required_not_tested)


@pytest.mark.long
def test_the_database_replays_an_old_file_and_saves_under_the_new_name(database):
    assert conform(database).verdict == "violates"
    (database / f"{FOUND_AS}.json").unlink()

    assert [path.name for path in database.iterdir()] == [f"{NAMED}.json"]
    assert conform(database).verdict == "violates"


def test_two_violations_with_one_name_keep_their_own_files(database, tmp_path_factory):
    (first,) = conform(database).violations
    other = replace(PROGRAM, events=PROGRAM.events[:1])
    second = dataclasses.replace(
        first, execution=dataclasses.replace(first.execution, program=other)
    )
    folder = tmp_path_factory.mktemp("both")
    save_last_program(folder, [first])
    save_last_program(folder, [first, second])

    assert [*saved_programs(folder)] == [first.execution.program, other]


def without_renaming(report):
    """Return the report as an earlier release wrote it."""
    (finding,) = report.findings
    verdicts = {FOUND_AS: "violates", NAMED: "conforms"}
    return replace(
        report,
        findings=(replace(finding, rule=FOUND_AS, found_as=""),),
        rules=tuple(replace(r, verdict=verdicts.get(r.rule, r.verdict)) for r in report.rules),
    )


def test_diff_calls_a_renamed_bug_neither_new_nor_fixed(database, monkeypatch):
    new = conformance.report(conform(database))
    old = without_renaming(new)
    monkeypatch.chdir(database)
    (database / "old").write_text(dump_report(old), "utf-8")
    (database / "new").write_text(dump_report(new), "utf-8")
    compared = run("conform", "--diff", "old", "new")

    assert compare_reports(old, new) == compare_reports(new, old) == Difference()
    assert compared.returncode == 3
    assert "CKPT-" not in compared.stdout


def test_diff_reports_a_new_bug_and_its_fix_under_the_new_name(database):
    faulty = conformance.report(conform(database))
    correct = conformance.report(conform(database, Cluster, budget=9))

    assert compare_reports(correct, faulty).newly_broken == (NAMED,)
    assert compare_reports(faulty, correct).mended == (NAMED,)


@cache
def is_named_rightly(bug):
    (finding,) = clusckpt.conform(bug, budget=10).findings
    return finding.rule.removeprefix("CKPT-") in bug.breaks.split()


@pytest.mark.long
@pytest.mark.parametrize("bug", [database_bugs.BackupSecondRoot, database_bugs.RemovalSharedKey])
def test_the_search_ends_with_the_right_name(bug):
    assert is_named_rightly(bug)


@pytest.mark.long
def test_most_bugs_are_named_by_a_rule_that_they_break():
    wrong = [bug.__name__ for bug in bugs.BUGS if not is_named_rightly(bug)]

    assert len(wrong) <= 7, wrong
