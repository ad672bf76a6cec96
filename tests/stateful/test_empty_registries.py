"""A machine skips the fixed programs with empty registries if its system needs initial data."""

import pytest
from hypothesis.stateful import rule

from clusckpt.stateful import CheckpointMachine
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.stateful.machine_runs import machine_summary


class Plain(FullReplicator):
    """Can add and remove checkpoints, and has no features."""

    checkpoint_features = ()


class WithOwnRule(CheckpointMachine):
    """Its rule would fail if it ran after a skipped reset."""

    @rule()
    def look(self):
        """Use the system."""
        assert self.system is self._adapter.target


@pytest.mark.long(keep=["WithOwnRule"])
@pytest.mark.parametrize("base", [CheckpointMachine, WithOwnRule])
def test_programs_with_empty_registries_are_skipped_if_the_system_needs_its_data(base):
    def create(_, cluster, registry):
        assert registry["N1"]["Software\\App"]["Port"]
        return Plain(cluster, registry)

    summary = machine_summary(base, 5, create_system=create, large_trees=False)

    # Two change the configuration, and three check duties on a root without a copy.
    assert "skipped 5 fixed programs with empty registries" in summary
    assert "KeyError" in summary


def test_an_error_that_only_happens_to_come_with_an_empty_registry_is_a_failure():
    errors = [ConnectionError()]

    def create(_, cluster, registry):
        if errors and not registry["N1"]:
            raise errors.pop()
        return Plain(cluster, registry)

    with pytest.raises(ConnectionError):
        machine_summary(create_system=create, large_trees=False)
