"""A minimal replicator, a faulty one, and the state machine that tests them."""

import runpy
from pathlib import Path

from clusckpt.stateful import CheckpointMachine

EXAMPLE = runpy.run_path(str(Path(__file__).parents[3] / "docs/examples/replicator.py"))
Replicator, is_under = EXAMPLE["Replicator"], EXAMPLE["is_under"]


class NeverSaves(Replicator):
    """Loses changes made while online."""

    def offline(self, resource):
        """Skip the save."""
        self.running.discard(resource)


def machine_for(factory):
    """A machine that tests one class."""
    return type("Machine", (CheckpointMachine,), {"create_system": staticmethod(factory)})
