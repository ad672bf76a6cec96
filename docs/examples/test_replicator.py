"""A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

from hypothesis.stateful import invariant
from replicator import Replicator

from clusckpt.stateful import CheckpointMachine


class ReplicatorMachine(CheckpointMachine):
    def create_system(self, cluster, registry):
        return Replicator(cluster, registry)

    @invariant()
    def one_copy_for_each_root(self):
        assert len(self.system.copies) == len(self.roots)


TestReplicator = ReplicatorMachine.TestCase
