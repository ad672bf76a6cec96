"""The invariants of the transition system. Read `page` first."""

from clusckpt_spec.system.clause import Invariant
from clusckpt_spec.system.invariants.auxiliary import AUXILIARY
from clusckpt_spec.system.invariants.instances import INSTANCES
from clusckpt_spec.system.invariants.page import PAGE
from clusckpt_spec.system.invariants.shape import SHAPE

INVARIANTS: tuple[Invariant, ...] = (*PAGE, *INSTANCES, *AUXILIARY, *SHAPE)
"""All invariants of the `checkpoints` system. Their conjunction is inductive."""

__all__ = ["AUXILIARY", "INSTANCES", "INVARIANTS", "PAGE", "SHAPE"]
