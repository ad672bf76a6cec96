"""`check --require` passes only if some trace could have shown the bug of that rule."""

import json
from functools import partial
from random import Random
from xml.etree import ElementTree as ET

import msgspec
import pytest

import clusckpt
from clusckpt.checking import CheckOptions, check_trace, document_of, read_trace
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.logs import Log
from clusckpt.pytest_plugin import SmallCluster
from clusckpt_spec.register import RuleID
from tests.support.checking import rule_programs as programs
from tests.support.checking.rule_programs import BACK, KEY, MOVE, OFFLINE, ONLINE, SUBKEY, WAIT
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.testkit.conformance.plain_bugs import PLAIN_BUGS

RESTORE = RuleID.RESTORE_BEFORE_ONLINE
CLUSTER = SmallCluster(resources={"R": [KEY]})
START = {"call": "OnlineClusterResource", "resource": "R", "returned": 0}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "Port", "value": 2}
READ = {"call": "Observe", "observed": {"registry": {"N1": {KEY: {}}}}}


def moved(tree, **flags):
    seen = {"states": {"R": "Online"}, "registry": {"N2": tree}, **flags}
    return {"call": "MoveClusterGroup", "group": "G", "node": "N2", "observed": seen}


@pytest.fixture
def save(tmp_path):
    def saved(*lines, cluster=CLUSTER, name="trace.jsonl"):
        path = tmp_path / name
        path.write_bytes(msgspec.json.Encoder().encode_lines([cluster.header, *lines]))
        return path

    return saved


@pytest.fixture
def status_of(tmp_path):
    def status(text, rule, *, strict=True):
        path = tmp_path / "generated.jsonl"
        path.write_text(text, encoding="utf-8")
        options = CheckOptions(
            other_readings=False, strict=strict, required=frozenset({rule}), status_only=True
        )
        return document_of([check_trace(read_trace([Log(path)]), options)]).status

    return status


@pytest.mark.long(
    keep=["CKPT-INSTANCES-NoOverwrite-few", "CKPT-OFFLINE-OVERWRITTEN-KeepsOfflineChanges-few"]
)
@pytest.mark.parametrize("seeds", [range(6), range(6, 36)], ids=["few", "many"])
@pytest.mark.parametrize(("rule", "bug"), programs.BUGS)
def test_a_correct_system_passes_and_the_plain_bug_never_does(status_of, rule, bug, seeds):
    for seed in seeds:
        random = Random(seed)  # noqa: S311 - test data
        cluster, calls = programs.draw_program(random, rule)
        strict = random.random() < 0.7
        correct = programs.trace_text(FullReplicator, cluster, calls, programs.whole_trees)
        calls = random.choice([calls, programs.with_noise(random, calls)])
        share = random.choice([0, 0.5, 1])
        unread = [index for index in range(len(calls) - 1) if random.random() < share]
        read = partial(programs.partial_read, random)
        faulty = programs.trace_text(bug, cluster, calls, read, unread)

        assert status_of(correct, rule, strict=strict) == 0, (seed, correct)
        assert status_of(faulty, rule, strict=strict) in {1, 3}, (seed, faulty)


EDIT = ("set_value", "N1", KEY, "Port", 3)
REWRITE = ("set_value", "N2", KEY, "Port", 1)


@pytest.mark.parametrize(
    ("rule", "calls"),
    [
        (RESTORE, [EDIT, ONLINE, MOVE, BACK]),
        (RESTORE, [EDIT, ONLINE, MOVE, ("crash", "N2")]),
        (RuleID.IN_BACKUP, [("back_up",), EDIT, ONLINE, OFFLINE, ("restore_backup", "N1"), ONLINE]),
        (RuleID.CAPTURE_ONLINE, [ONLINE, MOVE, REWRITE, WAIT, ("crash", "N2")]),
    ],
)
def test_what_an_unread_start_restored_tests_no_later_step(status_of, rule, calls):
    def read(system):
        return {"registry": {"N1": {KEY: system.read_key("N1", KEY)}}}

    text = programs.trace_text(PLAIN_BUGS[rule], CLUSTER, calls, read, range(len(calls) - 1))

    assert status_of(text, rule) == 3


def test_a_read_after_the_second_arrival_tests_the_restore(status_of):
    calls = [ONLINE, MOVE, BACK, MOVE]
    cluster = CLUSTER(registry={"N1": {KEY: {"PORT": 1}}, "N2": {}})
    text = programs.trace_text(FullReplicator, cluster, calls, programs.whole_trees, range(3))

    assert status_of(text, RESTORE) == 0


@pytest.mark.parametrize("rule", [RESTORE, RuleID.KB_RESTORE_AT_ONLINE])
@pytest.mark.parametrize(
    ("before", "line", "status"),
    [
        ({}, moved({KEY: {"Port": 1}}), 0),
        ({}, moved({KEY: {}}), 3),
        ({}, moved({}, whole_tree=True), 3),
        ({KEY: {"Port": 1}}, moved({KEY: {"Port": 1}}), 3),
        ({KEY: {"Old": 1}}, moved({KEY: {"Old": None}}), 0),
        ({SUBKEY: {}}, moved({SUBKEY: None}), 3),
        ({f"{SUBKEY}\\Deep": {"Old": 1}}, moved({SUBKEY: None}), 0),
    ],
)
def test_a_restore_is_tested_by_a_value_and_not_by_a_key(save, rule, before, line, status):
    cluster = CLUSTER(registry={"N1": {KEY: {"Port": 1}}, "N2": before})
    path = save(START, line, cluster=cluster)

    assert clusckpt.check(path, require=[rule], other_readings=False).status == status


def test_a_root_that_was_added_in_the_32_bit_view_counts(save):
    code = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT_32BIT"
    add = {"call": "ClusterResourceControl", "resource": "R", "code": code, "input": "Software\\B"}
    write = WRITE | {"key": "Software\\B", "view": "32"}
    path = save(START, write, add, moved({"Software\\Wow6432Node\\B": {"Port": 2}}))

    assert run("check", path, "--require", RESTORE).returncode == 0


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_every_format_says_what_to_log(save, form):
    path = save(START, READ)
    arguments = "check", path, "--allow-untested", "--format", form
    plain = run(*arguments)
    result = run(*arguments, "--require", RESTORE)

    assert (plain.returncode, result.returncode) == (0, 3)
    assert_facts(unwrapped(result.stdout), RESTORE, "start on another node", "whole_tree")


def test_junit_skips_a_pass_that_tested_no_rule_and_has_an_error_for_the_rule(save):
    paths = save(READ), save(START, READ, name="started.jsonl"), save(WRITE, name="unread.jsonl")
    text = run(
        "check", *paths, "--allow-untested", "--format", "junit", "--require", RESTORE
    ).stdout
    cases = ET.fromstring(text).findall("testcase")  # noqa: S314 - our own

    assert [case[0].tag for case in cases] == ["skipped", "system-out", "skipped", "error"]


@pytest.mark.parametrize(("form", "has_all"), [("junit", False), ("json", True), ("html", True)])
def test_only_json_and_html_check_a_pass_under_every_reading(save, form, has_all):
    assert ("kb174070" in run("check", save(START, READ), "--format", form).stdout) == has_all


@pytest.mark.parametrize(("port", "status"), [(2, 0), (7, 1)])
def test_one_trace_is_enough_and_a_violation_comes_first(save, port, status):
    other = save(START, WRITE, moved({KEY: {"Port": port}}), name="other.jsonl")
    report = clusckpt.check(
        save(START, READ), other, require=[RESTORE], other_readings=False, allow_untested=True
    )

    assert (report.status, report.required_not_tested) == (status, ())


def test_each_required_rule_must_be_tested(save):
    path = save(START, WRITE, moved({KEY: {"Port": 2}}))
    result = run("check", path, "--format=json", "--require", RESTORE, "--require=CKPT-IN-BACKUP")

    assert json.loads(result.stdout)["required_not_tested"] == ["CKPT-IN-BACKUP"]


def test_a_wrong_argument_is_rejected(save):
    result = run("check", save(), "--require", "CKPT-RESTORE-BEFORE")

    assert result.returncode == 2
    assert RESTORE in result.stderr
    with pytest.raises(UnusableInput, match="list of rule IDs"):
        clusckpt.check(save(), require=RESTORE)


@pytest.mark.long(keep=["end2-tested2", "end1-tested1", "end0-tested0"])
@pytest.mark.parametrize(
    ("end", "tested"),
    [
        ([], set()),  # It may have died just after the write.
        ([{"call": "Died", "resource": "R", "at": 3}], set()),
        ([{"call": "NodeCrash", "node": "N1", "at": 3}], set()),
        ([{"call": "Died", "resource": "R", "at": 90}], {RuleID.CAPTURE_ONLINE}),
        ([{"call": "NodeCrash", "node": "N1", "at": 90}], {RuleID.CAPTURE_ONLINE}),
        (
            [{"call": "Stopped", "resource": "R", "node": "N1", "at": 3}],
            {RuleID.KB_SAVE_AT_OFFLINE},
        ),
    ],
)
def test_an_application_tests_a_capture_or_a_save_only_if_a_loss_would_fail(save, end, tested):
    def checked(port):
        started = {"call": "Started", "resource": "R", "node": "N1", "at": 1}
        seen = {"registry": {"N2": {KEY: {"Port": port}}}}
        arrived = started | {"node": "N2", "at": 99, "observed": seen}
        path = save(started, WRITE | {"at": 2}, *end, arrived)
        return clusckpt.check(path, strict=True, other_readings=False).traces[0]

    rules = {RuleID.CAPTURE_ONLINE, RuleID.KB_SAVE_AT_OFFLINE}

    assert rules.intersection(checked(2).rests_on.rules) == tested
    assert (checked(1).verdict == "violates") == bool(tested)


def late_failover(writes, view):
    lines = [WRITE | {"value": value} for value in range(2, writes + 2)]
    move = moved({KEY: {"Port": writes + 1}}, whole_tree=True)
    if view == "operator":
        return [START, *lines, move]
    started = {"call": "Started", "resource": "R", "node": "N1"}
    arrived = started | {"node": "N2", "observed": move["observed"]}
    lines = [started, *lines, started | {"call": "Stopped"}, arrived]
    return [line | {"at": second} for second, line in enumerate(lines)]


@pytest.mark.long(keep=["1200-operator"])
@pytest.mark.parametrize("view", ["operator", "application"])
@pytest.mark.parametrize("writes", [1200, 10_000])
def test_a_long_log_is_examined_until_the_rule_is_tested(save, writes, view):
    path = save(*late_failover(writes, view))

    assert RESTORE in run("check", "--strict", path).stdout
    assert run("check", "--strict", path, "--require", RESTORE).returncode == 0


def test_the_report_says_if_the_budget_ends_first(save, monkeypatch):
    monkeypatch.setattr("clusckpt.checking.trace_check.REQUIRED_RULES_SHARE", 1e-5)
    path = save(*late_failover(300, "operator"))
    result = run("check", path, "--require", RESTORE)

    assert result.returncode == 3
    assert_facts(unwrapped(result.stdout), "conforms", "budget ran out", "--budget")
    assert run("check", path, "--require", RESTORE, "--budget", "100000").returncode == 0
