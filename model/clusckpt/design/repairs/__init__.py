"""Repairs of a design: the fewest changes after which nothing is in conflict any more.

Two kinds of change repair a conflict: another name for a checkpointed key, which is what the page
advises, and a node less among the possible owners. `repair_design` chooses them, makes them, and
analyses the repaired design again. `planning` orders the steps, and `verification` replays them on
the reference model; a repair that fails there is refused. `replay_witness` runs the witness of a
conflict once more, on the repaired design. Start by reading `repair`.
"""

from clusckpt.design.repairs.changes import NarrowedOwners, RenamedRoot
from clusckpt.design.repairs.repair import Means, Repair, repair_design, repaired_cluster
from clusckpt.design.repairs.replay import replay_witness

__all__ = [
    "Means",
    "NarrowedOwners",
    "RenamedRoot",
    "Repair",
    "repair_design",
    "repaired_cluster",
    "replay_witness",
]
