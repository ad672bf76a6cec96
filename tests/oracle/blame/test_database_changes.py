"""A report names the backup, its restore or the deletion if that can explain the data."""
# ruff: noqa: D101, D102 - the name of each class says what its bug is

from itertools import islice

import pytest

import clusckpt
from clusckpt.oracle.blame.capture_or_restore import CAPTURE_RULES
from clusckpt.reporting.causes import describe_cause
from clusckpt_spec.register import RuleID
from tests.support.oracle.database_faults import BOXES, differing_runs, record, violation_in
from tests.support.samples import TEST_DATA
from tests.support.stateful import full_replicator as bugs

BOX = BOXES[0]
ONLINE = "online", "A"
OFFLINE = "offline", "A"
MOVE = "move", "G", "N2"
WRITE = "set_value", "N1", "App", "v", 7
WAIT = ("wait",)
BACK_UP = ("back_up",)
RESTORE = "restore_backup", "N1"
DELETE = "delete_resource", "A"
CREATE = "create_resource", "A", "G"
ADD = "add_checkpoint", "A", "Extra"
WITH_BOX = ("generate_keys", "N1", BOX, "first"), ("add_crypto_checkpoint", "A", BOX)
NEW_KEYS = "generate_keys", "N1", BOX, "second"
SECOND_BACKUP = ONLINE, BACK_UP, WRITE, WAIT, BACK_UP, RESTORE


class RemovesEveryCopy(bugs.FullReplicator):
    def _remove(self, resource, kind, given):
        super()._remove(resource, kind, given)
        self.database[resource].copies.clear()


class DeletesTheTree(bugs.FullReplicator):
    def delete_resource(self, resource):
        self.delete_key("N1", "App")
        super().delete_resource(resource)


class AddKeepsOldCopy(bugs.RecreatedNameInheritsCopies):
    def add_checkpoint(self, resource, key):
        old = dict(self.database[resource].copies)
        super().add_checkpoint(resource, key)
        self.database[resource].copies |= old


class RestoresOnlyOnN1(bugs.FullReplicator):
    def _restore(self, resource, kind, name):
        if self._host(resource) == "N1":
            super()._restore(resource, kind, name)


def report(kind, calls, parts=()):
    return describe_cause(
        violation_in(record(kind, calls, parts)), lambda line: f"call {line.number - 1}"
    )


def listed_rules(violation):
    return {rule for cause in violation.cause.possible for rule in cause.rules}


@pytest.mark.parametrize("parts", [(), ("stored", "lists")])
@pytest.mark.parametrize(
    ("kind", "calls", "words"),
    [
        (bugs.SecondBackupKeepsOldCopies, SECOND_BACKUP, "call 5, or its restore at call 6"),
        (
            bugs.BackupOmitsCopies,
            (*WITH_BOX, BACK_UP, NEW_KEYS, RESTORE, ONLINE),
            "backup at call 3",
        ),
        (bugs.BackupReadsTheRegistry, (WRITE, BACK_UP, RESTORE, ONLINE), "backup at call 2"),
        (
            bugs.RestoreMergesLists,
            (BACK_UP, ADD, RESTORE, ("join", "N2"), ONLINE, MOVE),
            "restore at call 3",
        ),
        (
            bugs.RestoredDatabaseIsTheBackup,
            (BACK_UP, RESTORE, ONLINE, WRITE, OFFLINE, RESTORE, ONLINE),
            "restore at call 6",
        ),
        (bugs.RecreatedNameInheritsCopies, (DELETE, CREATE, WRITE, ONLINE), "of A at call 1 left"),
        (bugs.DeletionClearsTheGroup, (DELETE, MOVE, ("online", "B")), "of A at call 1 also"),
        (
            bugs.DeletionReachesTheBackup,
            (BACK_UP, DELETE, RESTORE, WRITE, ONLINE),
            "of A at call 2",
        ),
        (
            AddKeepsOldCopy,
            (DELETE, CREATE, WRITE, ("add_checkpoint", "A", "App"), ONLINE),
            "of A at call 1 left",
        ),
        (DeletesTheTree, (ONLINE, ("delete_resource", "B")), "of B at call 2 also changed"),
        (
            RemovesEveryCopy,
            (ADD, ("remove_checkpoint", "A", "Extra"), WRITE, ONLINE),
            "removal at call 2",
        ),
    ],
)
def test_the_faulty_call_is_a_cause(kind, calls, words, parts):
    assert words in report(kind, calls, parts)
    assert violation_in(record(bugs.FullReplicator, calls, parts)) is None


def test_a_deletion_is_a_cause_although_another_resource_has_the_key():
    path = TEST_DATA / "traces/starts-and-deaths/documented/43-deleted-resource-returns.bad.jsonl"
    (violation,) = clusckpt.check([path]).traces[0].violations

    assert "the deletion of B at line 6" in violation.cause


def test_a_restore_of_the_database_is_no_stop():
    assert "stop" not in report(bugs.SecondBackupKeepsOldCopies, SECOND_BACKUP)


@pytest.mark.parametrize(("parts", "is_cleared"), [((), False), (("stored",), True)])
def test_a_copy_that_was_right_at_the_backup_clears_the_capture(parts, is_cleared):
    violation = violation_in(record(bugs.SecondBackupKeepsOldCopies, SECOND_BACKUP, parts))

    assert listed_rules(violation).isdisjoint(CAPTURE_RULES) == is_cleared


@pytest.mark.parametrize(
    ("between", "parts", "is_suspected"),
    [((), (), True), ((), ("stored",), False), ((WRITE, ONLINE, OFFLINE), (), False)],
)
def test_a_copy_that_has_survived_the_backup_clears_it(between, parts, is_suspected):
    calls = BACK_UP, RESTORE, ("join", "N2"), *between, MOVE, ONLINE

    assert ("backup" in report(RestoresOnlyOnN1, calls, parts)) == is_suspected


@pytest.mark.parametrize(("resource", "had_key"), [("A", True), ("B", False)])
def test_only_a_node_that_had_the_key_has_an_old_tree(resource, had_key):
    text = report(RestoresOnlyOnN1, [MOVE, ("online", resource)])

    assert ("old tree" in text) == had_key
    assert "the restore was skipped" in text


@pytest.mark.parametrize(
    ("kind", "rule"),
    [
        (bugs.DeletionClearsTheGroup, RuleID.DELETED_WITH_RESOURCE),
        (bugs.RecreatedNameInheritsCopies, RuleID.DELETED_WITH_RESOURCE),
        (bugs.BackupOmitsCopies, RuleID.IN_BACKUP),
    ],
)
def test_random_failures_have_the_rule_of_their_bug_among_the_causes(kind, rule):
    violations = filter(None, (violation_in(lines) for _, lines in differing_runs(kind, ())))

    assert [rule in listed_rules(found) for found in islice(violations, 3)] == [True] * 3
