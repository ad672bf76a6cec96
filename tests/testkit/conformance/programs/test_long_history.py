"""Generated tests find a limit on captures, values or subkeys."""

from importlib import import_module

import pytest

import clusckpt
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.testkit.conformance.generators.large_programs import long_programs
from clusckpt.testkit.conformance.generators.program_builder import plain_start
from tests.support.messages import assert_facts
from tests.support.stateful.machine_runs import machine_summary
from tests.support.stateful.many_writes import Correct

pytestmark = pytest.mark.usefixtures("awkward_data")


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


class Holds1000Keys(Correct):
    """Raises an error for a larger tree."""

    def capture(self, node, root):
        """Return the whole tree, or raise."""
        tree = self.read_tree(node, root)
        if len(tree) > 1000:
            raise MemoryError
        return tree


@pytest.fixture(autouse=True)
def only_large_programs(monkeypatch):
    for module in "stateful.fixed_runner", "testkit.conformance.suites.search_loop":
        monkeypatch.setattr(import_module(f"clusckpt.{module}"), "update_programs", lambda *_: ())


LIMITS = [
    (Keeps256Versions, RuleBroken, "300 captured changes"),
    (Keeps500Subkeys, RuleBroken, "1,100 subkeys"),
    (Holds1000Keys, MemoryError, "1,100 subkeys"),
]


@pytest.mark.long
@pytest.mark.parametrize(("kind", "error", "size"), LIMITS)
def test_conform_finds_a_limit_and_names_the_size(kind, error, size):
    report = clusckpt.conform(kind, budget=10, shrink=False)

    assert not report.passed
    assert (report.verdict == "violates") == (error is RuleBroken)
    assert_facts(str(report), size, 'exclude "large-trees"')


@pytest.mark.long
def test_the_named_exclusion_gets_past_a_limit():
    assert clusckpt.conform(Keeps256Versions, budget=10, exclude=["large-trees"]).passed


@pytest.mark.long(keep=["Holds1000Keys-MemoryError-1,100 subkeys"])
@pytest.mark.parametrize(("kind", "error", "size"), LIMITS)
def test_the_machine_finds_a_limit_and_names_the_size(kind, error, size):
    with pytest.raises(error) as raised:
        machine_summary(create_system=kind)

    assert_facts(" ".join(raised.value.__notes__), size, 'exclude "large-trees"')


def test_the_machine_sends_the_windows_adapter_no_large_program():
    named = type("Windows failover cluster", (Keeps500Subkeys,), {})

    assert machine_summary(create_system=named)


def test_without_wait_a_history_is_made_of_stops_and_starts():
    (program,) = long_programs(plain_start(2, "x64"), ["move"], [])
    calls = [type(call).__name__ for call in program.events]

    assert calls.count("OfflineClusterResource") == calls.count("RegSetValueEx") == 300
    assert calls[-1] == "MoveClusterGroup"
    assert "CaptureDelayPasses" not in calls
