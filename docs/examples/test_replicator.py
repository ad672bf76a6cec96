"""A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

from hypothesis.stateful import invariant
from replicator import Replicator

from clusckpt.stateful import CheckpointMachine, clusters


class ReplicatorMachine(CheckpointMachine):
    cluster = clusters(dependencies=False)

    def create_system(self, cluster, registry):
        return Replicator(cluster, registry)

    @invariant()
    def has_one_registry_for_each_node(self):
        assert self.system.trees.keys() == set(self.cluster.nodes)


TestReplicator = ReplicatorMachine.TestCase
