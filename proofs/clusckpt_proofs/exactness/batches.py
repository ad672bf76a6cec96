"""Split the designs into batches for worker processes.

This is not in `__main__`, because a spawned worker must be able to import `compare_batch`.
"""

from collections.abc import Sequence

from clusckpt_proofs.exactness.comparison import EXACT_READINGS, DesignComparison, compare_design
from clusckpt_proofs.exactness.designs import designs

BATCH_SIZE = 20
"""The number of designs in one batch."""

_BY_NAME = {reading.name: reading for reading in EXACT_READINGS}


def plan_batches(names: Sequence[str]) -> list[tuple[str, int]]:
    """Return every batch, as a reading name and the index of its first design."""
    firsts = range(0, sum(1 for _ in designs()), BATCH_SIZE)
    return [(name, first) for name in names for first in firsts]


def compare_batch(batch: tuple[str, int]) -> list[DesignComparison]:
    """Compare the designs of one batch."""
    name, first = batch
    return [
        compare_design(design, _BY_NAME[name])
        for design in list(designs())[first : first + BATCH_SIZE]
    ]
