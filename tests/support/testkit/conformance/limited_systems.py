"""Replicators that support only some of the calls."""

import runpy
from pathlib import Path

Replicator = runpy.run_path(str(Path(__file__).parents[4] / "docs/examples/replicator.py"))[
    "Replicator"
]


class NoRestore(Replicator):
    """Violates the restore rule."""

    def restore(self, resource):
        """Do nothing."""
