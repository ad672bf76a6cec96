"""A helper method between a write and a move hides no violation from `watch`."""

from contextlib import closing

import pytest

from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from tests.support.classes.plain_cluster import PlainCluster
from tests.support.classes.short_tests import KEY, KeepsFirstCopy


class WithHelper(PlainCluster):
    """A correct cluster with a method that `watch` does not know."""

    def describe(self):
        """Change nothing."""


class NeverCaptures(WithHelper, KeepsFirstCopy):
    """Loses every write."""


class BuffersWrites(WithHelper):
    """Flushes its last write before a read, but not before a move."""

    buffered = None

    def set_value(self, *arguments):
        """Delay the write."""
        self.buffered = arguments

    def read_key(self, node, key):
        """Flush the buffer first."""
        if self.buffered:
            super().set_value(*self.buffered)
            self.buffered = None
        return super().read_key(node, key)


def write_and_move(system, *, calls_helper):
    """Return why the test is undecided, or an empty string for a pass."""
    with closing(CheckpointOracle()) as oracle:
        watched = oracle.watch(system)
        watched.online("SQL")
        watched.set_value("N1", KEY, "Port", 2)
        if calls_helper:
            watched.describe()
        watched.move("G", "N2")
        oracle.check()
        return oracle.undecided_reason


def test_a_correct_class_passes():
    assert write_and_move(WithHelper, calls_helper=True) == ""


@pytest.mark.parametrize("system", [NeverCaptures, BuffersWrites])
def test_a_lost_write_breaks_the_same_rule_and_a_note_names_the_helper(system):
    with pytest.raises(RuleBroken) as without_helper:
        write_and_move(system, calls_helper=False)
    with pytest.raises(RuleBroken) as with_helper:
        write_and_move(system, calls_helper=True)

    assert with_helper.value.rule == without_helper.value.rule
    assert "If describe() changes data itself" in with_helper.exconly()
    assert "describe" not in without_helper.exconly()
