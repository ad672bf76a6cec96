"""Replicators that support only some of the calls."""

from tests.support.stateful.plain_replicator import Replicator


class NoRestore(Replicator):
    """Violates the restore rule."""

    def restore(self, resource):
        """Do nothing."""
