"""A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

from hypothesis.stateful import invariant
from replicator import Replicator

from clusckpt.stateful import CheckpointMachine, clusters


class ReplicatorMachine(CheckpointMachine):
    cluster = clusters(dependencies=False)

    def create_system(self, cluster, registry):
        return Replicator(cluster, registry)

    @invariant()
    def every_group_has_an_owner(self):
        assert all(self.system.owner(group) in self.nodes for group in self.groups)


TestReplicator = ReplicatorMachine.TestCase
