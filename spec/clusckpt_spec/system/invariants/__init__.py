"""The invariants of the transition system. Read `published_rules` first."""

from clusckpt_spec.system.clause import Invariant
from clusckpt_spec.system.invariants.auxiliary import AUXILIARY
from clusckpt_spec.system.invariants.instances import INSTANCES
from clusckpt_spec.system.invariants.published_rules import PUBLISHED_RULES
from clusckpt_spec.system.invariants.well_formedness import WELL_FORMEDNESS

INVARIANTS: tuple[Invariant, ...] = (*PUBLISHED_RULES, *INSTANCES, *AUXILIARY, *WELL_FORMEDNESS)
"""All invariants of the `checkpoints` system. Their conjunction is inductive."""

__all__ = ["AUXILIARY", "INSTANCES", "INVARIANTS", "PUBLISHED_RULES", "WELL_FORMEDNESS"]
