"""Propose the smallest set of changes that removes the conflicts of a design.

A repair either renames a checkpointed key, as Microsoft's "Checkpointing" page advises, or removes
nodes from possible owners. `repair_design` chooses the changes, applies them and analyses the
result again. `planning` orders the steps, and `verification` replays them on the reference model; a
repair that fails the replay is rejected. Start with `repair`.
"""

from clusckpt.design.repairs.changes import NarrowedOwners, RenamedRoot
from clusckpt.design.repairs.repair import Repair, RepairStrategy, repair_design, repaired_cluster

__all__ = [
    "NarrowedOwners",
    "RenamedRoot",
    "Repair",
    "RepairStrategy",
    "repair_design",
    "repaired_cluster",
]
