from hypothesis import seed
from replicator import Replicator

from clusckpt.stateful import CheckpointMachine


class ForgetsSubkeys(Replicator):
    def capture(self, node, root):
        return super().capture(node, root) | {"keys": {}}  # the bug


@seed(1)
class Machine(CheckpointMachine):
    create_system = ForgetsSubkeys


TestMachine = Machine.TestCase
