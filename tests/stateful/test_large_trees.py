"""Some examples start with a large tree, which shows the limits of pages, batches and buffers."""

from collections import Counter

import pytest
from hypothesis import Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test

from clusckpt.cli.demo_replicator import ReplicatorMachine
from clusckpt.stateful import CheckpointMachine, RuleBroken, large_trees
from clusckpt.stateful.coverage import take_reports
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import Replicator, is_under, machine_for

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")


class Limited(Replicator):
    """Saves only what `kept` returns."""

    def save(self, resource):
        """Apply the limit."""
        super().save(resource)
        self.copies = {place: self.kept(copy) for place, copy in self.copies.items()}


class SkipsASubkey(Limited):
    """Lists subkeys in pages of 100, and starts the second page one too late."""

    def kept(self, copy):
        """Drop the 101st subkey of each key."""
        counts, skipped = Counter(), []
        for key in sorted(copy):
            parent = key.rpartition("\\")[0]
            counts[parent] += 1
            skipped += [key] * (counts[parent] == 101)
        return {key: copy[key] for key in copy if not any(is_under(key, top) for top in skipped)}


class CutsValues(Limited):
    """Has room for 256 values in a key."""

    def kept(self, copy):
        """Drop the others."""
        return {key: dict([*values.items()][:256]) for key, values in copy.items()}


class CutsDepth(Limited):
    """Stops at 16 levels below the root."""

    def kept(self, copy):
        """Drop deeper keys."""
        return {key: values for key, values in copy.items() if key.count("\\") <= 17}


class CutsData(Limited):
    """Has a buffer of 64 KiB."""

    def kept(self, copy):
        """Drop larger values."""
        return {
            key: {name: value for name, value in values.items() if len(str(value)) < 2 * 2**16}
            for key, values in copy.items()
        }


class DeletesOnePage(Replicator):
    """A restore deletes only the first 100 old keys."""

    def restore(self, resource):
        """Put the others back."""
        for keys, root in self.roots(resource):
            left = [(key, keys[key]) for key in keys if is_under(key, root)][100:]
            super().restore(resource)
            for key, values in left:
                keys.setdefault(key, values)


@pytest.fixture
def always_large(monkeypatch):
    """Start every example with a large tree."""
    monkeypatch.setattr(large_trees, "EXAMPLES_PER_LARGE_TREE", 1)


def search(machine, examples=100, steps=50):
    """Run a machine without shrinking."""
    how = settings(bounded(examples, steps), phases=[Phase.generate])
    run_state_machine_as_test(machine, settings=how)


@pytest.mark.long
@pytest.mark.usefixtures("machine_steps")
def test_a_skipped_subkey_is_found_at_the_defaults():
    """The printed steps name the sizes of the tree, and reproduce the failure."""
    # With some seeds, a run of many writes shows the bug before a large tree does.
    machine = seed(0)(machine_for(SkipsASubkey))
    with pytest.raises(RuleBroken, match=r"(?i)key (09\d|100)") as failure:
        search(machine)
    steps = [note for note in failure.value.__notes__ if note.startswith("state.")]

    assert steps[0].startswith("state.reset_with_large_tree(")
    with pytest.raises(RuleBroken):
        exec("\n".join(steps), {"state": machine()})  # noqa: S102


@pytest.mark.long(keep=["CutsValues"])
@pytest.mark.usefixtures("always_large", "machine_steps")
@pytest.mark.parametrize("bug", [CutsValues, CutsDepth, CutsData, DeletesOnePage])
def test_other_limits_are_found(bug):
    """One step from a large tree is enough."""
    with pytest.raises(RuleBroken) as failure:
        search(machine_for(bug), steps=2)

    assert any("reset_with_large_tree" in note for note in failure.value.__notes__)


def starts(**members):
    """Return the registries on N1 that a passing run starts with."""
    seen = []

    def factory(cluster, registry):
        seen.append(registry["N1"])
        return Replicator(cluster, registry)

    search(type("Machine", (machine_for(factory),), members), examples=6, steps=2)
    take_reports()
    return seen


@pytest.mark.long
@pytest.mark.usefixtures("always_large")
@pytest.mark.usefixtures("awkward_data")
def test_large_trees_have_only_the_users_types_of_value():
    """With its own `values`, a machine adds only keys, each with a string."""
    trees = starts(values=st.just("text"))

    assert max(map(len, trees)) > 17
    assert {value for tree in trees for key in tree.values() for value in key.values()} == {
        "first on N1",
        "first",
    }


def test_every_leaf_has_a_value():
    """The demo's replicator creates only the initial keys that lead to a value."""
    state = ReplicatorMachine()
    state.reset_with_large_tree("Software\\App\\Large", ["N1"], subkeys=3, depth=2)
    state.online("R1")

    assert state.system.read_key("N1", "Software\\App\\Large\\L0\\L1")


def _prepare(self):
    CheckpointMachine.__init__(self)
    self.set_value("N1", "Software\\App2", "Prepared", 1)


@pytest.mark.long(keep=["members1"])
@pytest.mark.usefixtures("always_large")
@pytest.mark.parametrize("members", [{"large_trees": False}, {"__init__": _prepare}])
@pytest.mark.usefixtures("awkward_data")
def test_large_trees_can_be_absent(members):
    """They are switched off, or a reset would undo what the subclass has prepared."""
    assert max(map(len, starts(**members))) == len(["Software", "Software\\App"])
