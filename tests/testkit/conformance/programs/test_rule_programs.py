"""A run begins with one short program for each rule."""

import pytest

import clusckpt
from clusckpt.pytest_plugin import RuleBroken
from clusckpt.testkit.conformance import Budget, Plan, report, run
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.stateful.machine_runs import machine_summary
from tests.support.testkit.conformance.plain_bugs import PLAIN_BUGS, Adapter


@pytest.mark.long(
    keep=[
        "*-ONLINE-no copies",
        "CKPT-OFFLINE-OVERWRITTEN-copies",
        "CKPT-INSTANCES-no copies",
        "CKPT-IN-BACKUP-no copies",
    ]
)
@pytest.mark.parametrize("without", [(), ("stored", "checkpoints")], ids=["copies", "no copies"])
@pytest.mark.parametrize("rule", PLAIN_BUGS)
def test_a_default_run_finds_each_plain_bug_in_its_first_programs(rule, without):
    adapter = Adapter(PLAIN_BUGS[rule], without)
    found = clusckpt.conform(adapter, shrink=False)

    assert found.verdict == "violates"
    assert 1 <= found.programs <= 8
    assert len(adapter.programs) <= 12
    assert max(map(len, adapter.programs)) < 20


def first_programs(budget, rules=(), count=8):
    def interrupt(programs):
        if programs == count:
            raise KeyboardInterrupt

    adapter = Adapter(FullReplicator)
    run(adapter, adapter.initialize(), Plan(budget=budget, rules=frozenset(rules)), interrupt)
    return adapter.programs


@pytest.mark.parametrize(
    ("budget", "restores"),
    [
        (Budget(49), False),
        (Budget(seconds=9999), False),
        (Budget(200, 9999), False),
        (Budget(50), True),
    ],
)
def test_a_short_run_does_not_begin_with_more_disruption(budget, restores):
    first, *others = first_programs(budget)

    assert any("RestoreClusterDatabase" in calls for calls in others) == restores
    assert not any("NodeCrash" in calls for calls in others)
    assert first[-1] == "NodeJoin"


@pytest.mark.parametrize("rule", PLAIN_BUGS)
def test_a_selected_rule_gets_only_the_disruption_that_it_needs(rule):
    (calls,) = first_programs(Budget(1), [rule])

    assert ("RestoreClusterDatabase" in calls) == (rule is RuleID.IN_BACKUP)
    assert ("NodeCrash" in calls) == (rule is RuleID.CAPTURE_ONLINE)


@pytest.mark.parametrize("rule", [RuleID.IN_BACKUP, RuleID.INSTANCES])
def test_a_violation_counts_for_the_rule_of_its_cause(rule):
    adapter = Adapter(PLAIN_BUGS[rule])
    plan = Plan((WINDOWS_OBSERVED,), Budget(1), rules=frozenset({rule}), shrink=False)
    (finding,) = report(run(adapter, adapter.initialize(), plan)).findings

    assert rule in finding.cause


def test_a_pass_says_how_rule_7_was_tested_and_what_the_other_rules_are():
    passed = str(clusckpt.conform(Adapter(FullReplicator), budget=8))

    assert "rule 7 was tested only through the resource's state" in passed
    assert passed.count("33 rules: Microsoft's seven") == 1


class NumbersCopiesByCount(FullReplicator):
    """After the first of three checkpoints is removed, a new copy replaces that of the third."""

    has_gap = False

    def _remove(self, resource, kind, name):
        listed = [*self.database[resource].listed.values()]
        self.has_gap = len(listed) == 3 and listed[0] == name
        super()._remove(resource, kind, name)

    def _add(self, resource, kind, name):
        entry = self.database[resource]
        if self.has_gap:
            entry.copies.pop([*entry.listed][-1], None)
        super()._add(resource, kind, name)


def test_the_machine_replaces_the_first_of_three_checkpoints():
    with pytest.raises(RuleBroken):
        machine_summary(create_system=NumbersCopiesByCount, reading="windows-observed")


class MissesDeletions(FullReplicator):
    """A wait captures only if a value was written since the last one."""

    has_write = False

    def set_value(self, *arguments):
        """Note the write."""
        self.has_write = True
        super().set_value(*arguments)

    def wait(self):
        """Capture only after a write."""
        if self.has_write:
            super().wait()
        self.has_write = False


@pytest.mark.parametrize(
    "without",
    [
        ("stored", "NodeCrash"),
        ("stored", "FailClusterResource"),
        ("NodeCrash", "FailClusterResource"),
    ],
)
@pytest.mark.parametrize(
    ("kind", "verdict"), [(FullReplicator, "conforms"), (MissesDeletions, "violates")]
)
def test_the_first_programs_find_a_deletion_that_is_not_captured(without, kind, verdict):
    adapter = Adapter(kind, without)
    rules = frozenset({RuleID.CAPTURE_ONLINE})
    plan = Plan((WINDOWS_OBSERVED,), Budget(2), rules=rules, shrink=False)

    assert run(adapter, adapter.initialize(), plan).verdict == verdict
