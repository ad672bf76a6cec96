"""Generated tests find a limit on captures, values or subkeys."""

import pytest

import clusckpt
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.conformance.generators.awkward_data import long_programs
from clusckpt.testkit.conformance.generators.program_builder import plain_start
from tests.support.stateful.many_writes import Correct


class Keeps256Versions(Correct):
    """Its table of versions silently stays as it is when it is full."""

    def capture(self, node, root):
        """Return the latest version that has found room."""
        versions = vars(self).setdefault("versions", {}).setdefault(root, [])
        if len(versions) < 256:
            versions.append(self.read_tree(node, root))
        return versions[-1]


class Keeps500Subkeys(Correct):
    """Lists subkeys in one batch."""

    def capture(self, node, root):
        """Return the first keys."""
        return dict([*self.read_tree(node, root).items()][:501])


@pytest.mark.parametrize(("exclude", "verdict"), [([], "violates"), (["large-trees"], "conforms")])
def test_conform_finds_a_full_table_of_versions(exclude, verdict):
    class Short(Keeps256Versions):
        excluded_inputs = exclude

    assert clusckpt.conform(Short, budget=20, shrink=False).verdict == verdict


@pytest.mark.parametrize("kind", [Keeps256Versions, Keeps500Subkeys])
def test_the_machine_finds_both_limits(kind):
    class Machine(CheckpointMachine):
        create_system = kind
        max_shrinks = 0

    with pytest.raises(RuleBroken):
        Machine.TestCase().runTest()


def test_without_wait_a_history_is_made_of_stops_and_starts():
    (program,) = long_programs(plain_start(2, "x64"), ["move"], [])
    calls = [type(call).__name__ for call in program.events]

    assert calls.count("OfflineClusterResource") == calls.count("RegSetValueEx") == 300
    assert calls[-1] == "MoveClusterGroup"
    assert "CaptureDelayPasses" not in calls
