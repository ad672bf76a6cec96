"""A stateful test: `pytest test_replicator.py --hypothesis-show-statistics`."""

from hypothesis.stateful import invariant
from replicator import Replicator

from clusckpt.stateful import CheckpointMachine, clusters


class ReplicatorMachine(CheckpointMachine):
    cluster = clusters(dependencies=False)

    def create_system(self, cluster, registry):
        return Replicator(cluster, registry)

    @invariant()
    def one_copy_for_each_root(self):
        roots = sum(len(resource.registry_checkpoints) for resource in self.cluster.resources)
        assert len(self.system.copies) == roots


TestReplicator = ReplicatorMachine.TestCase
