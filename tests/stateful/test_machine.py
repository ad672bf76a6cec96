"""CheckpointMachine finds and shrinks bugs in the example replicator, and drives adapters."""

import re
import sys
from pathlib import Path

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from hypothesis.errors import FailedHealthCheck, Unsatisfiable
from hypothesis.stateful import initialize, invariant, rule, run_state_machine_as_test
from msgspec.structs import replace

import clusckpt
from clusckpt import stateful
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.events import RegDeleteTree, RegSetValueEx
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import NeverSaves, Replicator, is_under, machine_for

ADAPTER = (
    sys.executable,
    str(Path(clusckpt.__file__).parent / "data/examples/small_cluster/adapter.py"),
    "--delay",
    "0.01",
)


class Merges(Replicator):
    """Keeps subkeys that the copy does not have."""

    def restore(self, resource):
        """Skip the deletion."""
        for keys, root in self.roots(resource):
            keys.update(
                {key: dict(values) for key, values in self.copies.get((resource, root), {}).items()}
            )


class SavesWhileOffline(Replicator):
    """Keeps offline edits."""

    def set_value(self, node, key, name, value):
        """Save after any write."""
        super().set_value(node, key, name, value)
        self.save("R1")


class Complete(Replicator):
    """Has a watcher, and fails over."""

    def wait(self):
        """Capture."""
        for resource in self.running:
            self.save(resource)

    def crash(self, node):
        """Restore on the other node, without saving."""
        if self.owners["G1"] == node:
            self.owners["G1"] = "N2" if node == "N1" else "N1"
            for resource in self.running:
                self.restore(resource)

    def fail(self, resource):
        """Restart at once, without saving."""
        self.restore(resource)

    def add_checkpoint(self, resource, key):
        """Take the first copy."""
        entry = self.resources[resource]
        self.resources[resource] = replace(entry, registry_checkpoints=(RegistryCheckpoint(key),))
        self.save(resource)
        roots = (*entry.registry_checkpoints, RegistryCheckpoint(key))
        self.resources[resource] = replace(entry, registry_checkpoints=roots)

    def remove_checkpoint(self, resource, key):
        """Keep the other roots."""
        entry = self.resources[resource]
        roots = [root for root in entry.registry_checkpoints if root.key.lower() != key.lower()]
        self.resources[resource] = replace(entry, registry_checkpoints=tuple(roots))

    def delete_key(self, node, key):
        """Delete its subkeys too."""
        for below in [name for name in self.keys[node] if is_under(name, key.lower())]:
            del self.keys[node][below]

    def state(self, resource):
        """Report the state, which is never failed."""
        return "Online" if resource in self.running else "Offline"

    def join(self, node):
        """Nothing fails back."""

    def delete_value(self, node, key, name):
        """Ignore a missing value."""
        (self.read_key(node, key) or {}).pop(name.lower(), None)


@pytest.mark.long(keep=["Replicator"])
@pytest.mark.parametrize("system", [Replicator, Complete])
@pytest.mark.usefixtures("awkward_data")
def test_a_correct_system_passes(system):
    """With and without optional methods."""
    run_state_machine_as_test(machine_for(system), settings=bounded(25, 30))

    assert ("crash" in machine_for(system)().left_out) is (system is Replicator)


@pytest.mark.long(keep=["Merges", "SavesWhileOffline"])
@pytest.mark.parametrize("bug", [NeverSaves, Merges, SavesWhileOffline])
@pytest.mark.usefixtures("machine_steps")
def test_a_bug_shrinks_to_five_steps(bug):
    """The printed reproduction fails in the same way."""
    machine = machine_for(bug)
    with pytest.raises(RuleBroken, match=r"(?s)CKPT-.*got.*allowed") as failure:
        run_state_machine_as_test(machine, settings=bounded(100, 50))
    notes = failure.value.__notes__
    steps = [note for note in notes if note.startswith("state.") and "teardown" not in note]

    cause, _, details = str(failure.value).partition("\n   got  ")
    assert cause.startswith("At step ")
    assert re.search(r"\n   (causes?|because) ", details)
    assert 1 < len(steps) <= 5
    assert any("skipped operations: delete_value" in note for note in notes)
    with pytest.raises(RuleBroken, match=failure.value.rule):
        exec("\n".join(steps), {"state": machine()})  # noqa: S102


def test_a_missing_watcher_shows_after_a_crash():
    """No status, state or owner is observed here."""
    machine = machine_for(type("Deaf", (Complete,), {"wait": lambda _: None, "state": None}))()
    machine.online("R1")
    machine.set_value("N1", r"Software\App", "Port", 2)
    machine.wait()

    with pytest.raises(RuleBroken):
        machine.crash("N1")


def test_custom_rules_and_invariants_run():

    class Machine(machine_for(Replicator)):
        @rule()
        def mark(self):
            self.set_value("N1", r"Software\App", "Mark", 1)

        @invariant()
        def stays_on_n1(self):
            assert "mark" not in self.system.read_key("N2", r"Software\App"), "it moved"

    without_shrinking = settings(bounded(100, 20), phases=[Phase.generate])
    with pytest.raises(AssertionError, match="it moved"):
        run_state_machine_as_test(Machine, settings=without_shrinking)


def test_machine_lists_its_names_and_the_operations_that_the_system_lacks():
    state = machine_for(Replicator)()
    state.teardown()

    assert (state.nodes, state.groups, state.resources) == (("N1", "N2"), ("G1",), ("R1",))
    assert state.roots == (r"Software\App",)
    assert r"Software\App\Sub" in state.subkeys
    assert {*state.roots, *state.subkeys} <= set(state.keys)
    assert {"crash", "move"} & set(state.left_out) == {"crash"}


def test_perform_takes_a_call_as_a_mapping():
    state = machine_for(NeverSaves)()
    state.perform({"call": "OnlineClusterResource", "resource": "R1"})
    state.set_value("N1", state.roots[0], "Port", 7)

    with pytest.raises(RuleBroken):
        state.perform({"call": "MoveClusterGroup", "group": "G1", "node": "N2"})
    state.teardown()


def test_missing_required_method_is_named_in_the_error():
    """A misspelt name is not left out silently."""
    with pytest.raises(TypeError, match="has no method read_key;"):
        machine_for(type("Typo", (Replicator,), {"read_key": None}))()


@pytest.mark.usefixtures("awkward_data")
def test_machine_confines_adapter_keys_to_the_prefix():
    """Test keys are moved under the prefix, and other keys are rejected."""

    class Machine(CheckpointMachine):
        command, key_prefix = ADAPTER, r"Software\Lab"

        @initialize(cluster=stateful.clusters())
        def choose(self, cluster):
            self.reset(cluster)
            self.perform(RegSetValueEx("N1", r"Software\App", "v", 1))
            assert self._run.lines[-1].event.key == r"Software\Lab\App"
            with pytest.raises(ValueError, match="outside the test keys"):
                self.perform(RegDeleteTree("N1", "Software"))

    run_state_machine_as_test(Machine, settings=bounded(4, 15))


@given(stateful.clusters(), stateful.registry_trees(), st.data())
def test_strategies_fit_the_model(cluster, tree, data):
    """The accessors return what was drawn."""
    state = clusckpt.initial_state(Header(TRACE_FORMAT, cluster, registry={"N1": tree}))
    again = clusckpt.initial_state(
        Header(TRACE_FORMAT, cluster, registry={"N1": state.registry("n1")})
    )

    assert again == state
    for outcome in clusckpt.step(state, data.draw(stateful.events(cluster))):
        assert outcome.state.owner("r1") in cluster.nodes


@pytest.mark.parametrize(
    ("system", "verdict"),
    [(Replicator, "conforms"), (NeverSaves, "violates"), (ADAPTER, "conforms")],
)
def test_conform_function_returns_the_expected_verdict(system, verdict):
    """It takes the same classes and commands."""
    assert clusckpt.conform(system, budget=8).verdict == verdict


def test_an_undecided_example_is_neither_a_failure_nor_a_pass(monkeypatch):
    monkeypatch.setattr(CheckedRun, "has_ended", property(lambda run: bool(run.sent)))

    with pytest.raises((FailedHealthCheck, Unsatisfiable)):
        run_state_machine_as_test(machine_for(Replicator), settings=bounded(2, 3))
    with pytest.warns(stateful.CoverageWarning, match="no example ran to its end"):
        take_reports()
