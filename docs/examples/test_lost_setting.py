from hypothesis import seed
from replicator import Replicator

from clusckpt.stateful import CheckpointMachine


class NeverSaves(Replicator):
    def offline(self, resource):
        self.running.discard(resource)  # the bug: the settings are not saved


@seed(1)
class Machine(CheckpointMachine):
    def create_system(self, cluster, registry):
        return NeverSaves(cluster, registry)


TestMachine = Machine.TestCase
