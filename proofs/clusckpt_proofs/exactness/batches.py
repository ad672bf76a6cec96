"""Split the designs into batches for worker processes.

This is not in `__main__`, because a spawned worker must be able to import `compare_batch`.
"""

from collections.abc import Sequence

from clusckpt_proofs.exactness.comparison import EXACT_READINGS, Compared, compared
from clusckpt_proofs.exactness.designs import designs

SIZE = 20
"""The number of designs in one batch."""

_BY_NAME = {reading.name: reading for reading in EXACT_READINGS}


def all_portions(names: Sequence[str]) -> list[tuple[str, int]]:
    """Return every batch, as a reading name and the index of its first design."""
    firsts = range(0, sum(1 for _ in designs()), SIZE)
    return [(name, first) for name in names for first in firsts]


def portion(chosen: tuple[str, int]) -> list[Compared]:
    """Compare the designs of one batch."""
    name, first = chosen
    return [compared(one, _BY_NAME[name]) for one in list(designs())[first : first + SIZE]]
