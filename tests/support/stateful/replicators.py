"""A minimal replicator, a faulty one, and the state machine that tests them."""

from clusckpt.stateful import CheckpointMachine
from tests.support.stateful.plain_replicator import Replicator, is_under

__all__ = ["NeverSaves", "Replicator", "is_under", "machine_for"]


class NeverSaves(Replicator):
    """Loses changes made while online."""

    def offline(self, resource):
        """Skip the save."""
        self.running.discard(resource)


def machine_for(factory):
    """A machine that tests one class."""
    return type("Machine", (CheckpointMachine,), {"create_system": staticmethod(factory)})
