"""A report names the rule that was broken, although the fault shows as a wrong restore."""

import json
from html import unescape

import pytest

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.register import RuleID, rule
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA
from tests.support.stateful import full_replicator as bugs

DATA = TEST_DATA / "traces/broken-rules"
KEY = "Software\\Contoso\\Mail"


def cause_in(path):
    return clusckpt.check(path, strict=True, other_readings=False).traces[0].violations[0].cause


def two_instances(folder, *lines):
    """Write a trace in which A0 has v = 1 on n0, and A1 has v = 100 on n1."""
    header = (DATA / "no-overwrite.jsonl").read_text("utf-8").splitlines()[0]
    path = folder / "trace.jsonl"
    path.write_text("\n".join([header, *map(json.dumps, lines)]), "utf-8")
    return path


def observe(**parts):
    return {"call": "Observe", "observed": parts}


def read(node, value):
    return observe(registry={node: {KEY: {"v": value}}})


def move(node):
    return {"call": "MoveClusterGroup", "group": "g1", "node": node}


START_A0, START_A1 = ({"call": "OnlineClusterResource", "resource": name} for name in ("A0", "A1"))
MEET = START_A0, START_A1, move("n0")
WAIT = {"call": "CaptureDelayPasses"}
DELETE_A0 = {"call": "DeleteClusterResource", "resource": "A0", "returned": 0}


@pytest.mark.long(keep=["junit"])
@pytest.mark.parametrize("form", ["text", "html", "junit"])
def test_check_quotes_the_backup_rule_and_lists_the_restore(form):
    text = unwrapped(unescape(run("check", DATA / "backup-ignored.jsonl", "--format", form).stdout))

    assert "At line 11, after the restore of a backup," in text
    assert rule(RuleID.IN_BACKUP).sentence in text
    assert f"came after the start ({RuleID.RESTORE_BEFORE_ONLINE})" in text


def test_a_missing_overwrite_is_a_violation_of_rule_6():
    (trace,) = clusckpt.check(DATA / "no-overwrite.jsonl", strict=True).traces
    (violation,) = trace.violations

    assert violation.rule == RuleID.INSTANCES
    assert_facts(violation.cause.splitlines()[1], "A1", "line 4", "A0", RuleID.INSTANCES)
    assert [line.line for line in trace.slice.lines] == [2, 3, 4, 5]


@pytest.mark.parametrize(
    ("lines", "is_listed"),
    [
        pytest.param((*MEET, read("n0", 1)), True, id="on the node"),
        pytest.param((*MEET, move("n1"), read("n1", 1)), True, id="on the next owner"),
        pytest.param(
            (*MEET, WAIT, observe(stored={"A1": {KEY: {KEY: {"v": 1}}}})), True, id="in the copy"
        ),
        pytest.param((*MEET, read("n0", 7)), False, id="other data"),
        pytest.param((*MEET, read("n0", 100), read("n0", 1)), False, id="seen overwritten"),
        pytest.param((START_A1, move("n0"), read("n0", 1)), False, id="no running instance"),
    ],
)
def test_rule_6_is_a_cause_only_if_it_explains_the_data(tmp_path, lines, is_listed):
    assert (RuleID.INSTANCES in cause_in(two_instances(tmp_path, *lines))) is is_listed


@pytest.mark.parametrize(
    ("lists", "is_listed"), [([[]], True), ([[KEY], []], False), ([[KEY, "Software\\B"]], False)]
)
def test_a_deletion_explains_only_what_no_list_has_shown_since(tmp_path, lists, is_listed):
    reads = [observe(checkpoints={"A1": listed}) for listed in lists]

    assert ("deletion of A0" in cause_in(two_instances(tmp_path, DELETE_A0, *reads))) is is_listed


def test_new_keys_after_a_crash_are_not_called_old():
    seen = cause_in(DATA / "container-captured.jsonl").splitlines()[0]

    assert_facts(seen, "N2", "key pair", "failed at line 7", "no stop")
    assert "from before" not in seen


class LateBackup(clusckpt.ReferenceCluster):
    """The backup follows the live data."""

    def restore_backup(self, node):
        """Replace the backup first."""
        self.back_up()
        super().restore_backup(node)


class DeletionEmptiesEveryList(bugs.FullReplicator):
    """Other resources lose their checkpoints."""

    def delete_resource(self, resource):
        """Clear the remaining lists too."""
        super().delete_resource(resource)
        for entry in self.database.values():
            entry.listed.clear()


def roll_back(oracle):
    system = oracle.watch(LateBackup)
    system.online("A")
    system.back_up()
    system.set_value("N1", "Software\\A", "Port", 2)
    system.wait()
    system.restore_backup("N2")
    system.online("A")


def delete_a_neighbour(oracle):
    oracle.watch(DeletionEmptiesEveryList).delete_resource("A")


TWO_RESOURCES = SmallCluster(resources={"A": ["Software\\A"], "B": ["Software\\B"]})
FAULTS = pytest.mark.parametrize(
    ("steps", "broken", "word"),
    [
        (roll_back, RuleID.IN_BACKUP, "backup"),
        (delete_a_neighbour, RuleID.DELETED_WITH_RESOURCE, "deletion of A"),
    ],
)


@FAULTS
def test_a_failed_test_opens_with_the_call_and_quotes_its_rule(steps, broken, word):
    oracle = CheckpointOracle(default_cluster=lambda: TWO_RESOURCES)

    with pytest.raises(RuleBroken) as failure, oracle.breaks(RuleID.INSTANCES):
        steps(oracle)
    text = str(failure.value)

    assert word in text.splitlines()[0]
    assert rule(broken).sentence in unwrapped(text)
    assert f"clusckpt rules {broken}" in text
    assert failure.value.rule == broken


@pytest.mark.parametrize(
    ("steps", "broken"),
    [
        (roll_back, RuleID.IN_BACKUP),
        (roll_back, RuleID.RESTORE_DATABASE),
        (delete_a_neighbour, RuleID.DELETED_WITH_RESOURCE),
    ],
)
def test_breaks_accepts_the_rules_of_the_first_cause(steps, broken):
    oracle = CheckpointOracle(default_cluster=lambda: TWO_RESOURCES)

    with oracle.breaks(broken):
        steps(oracle)

    assert oracle.is_broken
