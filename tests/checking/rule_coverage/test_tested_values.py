"""A rule is tested by an observed value, and a read must not leave out a written one."""

import json
from collections import defaultdict

import pytest

import clusckpt
from clusckpt_spec.register import RuleID
from tests.support.checking.bug_scenarios import BUGS, Scenario, outcome, outcomes
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/rule-coverage"
KEY = "Software\\Acme"


@pytest.mark.long(keep=["few"])
@pytest.mark.parametrize("seeds", [range(25, 65), range(65, 300)], ids=["few", "many"])
def test_only_a_correct_cluster_gets_credit_for_a_rule(seeds, tmp_path):
    found = defaultdict(dict)
    for scenario, result in outcomes(seeds, tmp_path):
        found[result][scenario.seed] = scenario.rule

    assert found.keys() <= {"faulty: conforms", "correct: conforms", "correct: credit"}, found
    assert {*found["correct: credit"].values()} >= {*found["correct: conforms"].values()}
    assert len(found["correct: credit"]) > len(found["correct: conforms"])


@pytest.mark.parametrize(
    ("name", "rule", "status"),
    [
        ("rule4-never-a-copy", RuleID.DELETED_WITH_RESOURCE, 3),
        ("rule4-other-key", RuleID.DELETED_WITH_RESOURCE, 3),
        ("rule5-empty-read", RuleID.IN_BACKUP, 3),
        ("rule5-nothing-to-undo", RuleID.IN_BACKUP, 3),
        ("rule5-unchanged-value", RuleID.IN_BACKUP, 3),
        ("rule7-poll-on-next-line", RuleID.NOT_PASSED_TO_DLL, 0),
        ("rule7-poll-on-next-line.bad", RuleID.NOT_PASSED_TO_DLL, 1),
        ("write-before-read", RuleID.RESTORE_BEFORE_ONLINE, 0),
        ("write-before-read.bad", RuleID.RESTORE_BEFORE_ONLINE, 1),
        ("unknown-write", RuleID.RESTORE_BEFORE_ONLINE, 3),
        ("limit-started-overlap", RuleID.RESTORE_BEFORE_ONLINE, 3),
        ("limit-started-unknown", RuleID.RESTORE_BEFORE_ONLINE, 3),
        ("../edits-and-restores/restart-after-restore.ok", RuleID.IN_BACKUP, 0),
        ("../published-incidents/07-lab-key-recreated", RuleID.KB_SAVE_AT_OFFLINE, 3),
        ("keys-already-there", RuleID.CRYPTO_CONTAINERS, 3),
        ("keys-arrive", RuleID.CRYPTO_CONTAINERS, 0),
    ],
)
def test_a_required_rule_needs_a_value_that_its_bug_would_change(name, rule, status):
    path = DATA / f"{name}.jsonl"

    assert clusckpt.check(path, strict=True, require=[rule], other_readings=False).status == status


@pytest.mark.long(keep=["*-untimed", "offline capture-*"])
@pytest.mark.parametrize("view", ["untimed", "at", "timed", "app", "both"])
@pytest.mark.parametrize(
    "bug", ["no capture", "offline capture", "no restore", "present copies stay", "no overwrite"]
)
def test_unrelated_writes_before_the_read_keep_the_credit(bug, view, tmp_path):
    rule, needed = BUGS[bug]
    scenario = Scenario(0)
    scenario.view = view
    scenario.names = "AB" if bug == "no overwrite" else "A"
    scenario.is_vague = False
    scenario.read_at_start = None
    scenario.operations = [
        *(("online", name) for name in scenario.names),
        *((kind, "A", "a", 3) if kind == "set" else (kind, "A") for kind in needed.split()),
        *(("set", "A", "Pid", number) for number in (7, 8, 9)),
        ("read", "A", "a"),
    ]

    # The application's lines alone do not show that the stop has ended before the write.
    is_tested = (bug, view) != ("offline capture", "app")

    assert outcome(scenario.log(None), rule, tmp_path) == ("credit" if is_tested else "conforms")
    assert outcome(scenario.log(bug), rule, tmp_path) != "credit"


def undecided(path):
    report = clusckpt.check(path, other_readings=False)
    assert report.status == 3
    return report.traces[0]


def test_the_report_names_a_value_that_no_read_mentions():
    assert_facts(undecided(DATA / "lost_value.jsonl").decisive, "leaves out", "Host", "whole_tree")


WRITE = {"at": 2.5, "node": "N1", "key": KEY}
READ = {"at": 10, "call": "Observe"}


@pytest.mark.parametrize(
    ("line", "note"),
    [
        (READ | {"observed": {"registry": {"N2": {KEY: {"HOST": "db"}}}}}, ""),
        (READ | {"observed": {"registry": {"N2": {KEY: {}}}}}, "before a start;"),
        (
            READ | {"at": 2.5, "observed": {"registry": {"N1": {KEY: {"Host": "db"}}}}},
            "before a start;",
        ),
        (WRITE | {"call": "RegDeleteValue", "name": "host"}, ""),
        (WRITE | {"call": "RegSetValueEx", "name": "User", "value": 1}, "and 1 other value"),
    ],
)
def test_the_report_counts_what_had_to_survive_and_was_not_read_afterwards(line, note, tmp_path):
    path = tmp_path / "log.jsonl"
    path.write_text(f"{(DATA / 'lost_value.jsonl').read_text()}{json.dumps(line)}\n")

    (report,) = clusckpt.check(path, other_readings=False).traces

    assert report.verdict == ("undecided" if note else "conforms")
    assert note in report.decisive


def test_a_loss_under_an_assumed_late_capture_is_not_called_early():
    advice = " ".join(undecided(DATA / "lost_delete.jsonl").advice)

    assert "lost 1 write" in advice
    assert "was due" not in advice


def test_a_header_may_give_a_key_as_a_string():
    short = clusckpt.load_trace(DATA / "header_shorthand.jsonl")

    assert short.header == clusckpt.load_trace(DATA / "lost_delete.jsonl").header
