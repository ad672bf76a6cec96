"""Check that the reference model and the transition system allow the same steps.

The two were written independently. An abstraction function maps model states to system states. Each
model step must be a run of the system, using the action names that the model gives its elementary
steps, and each system step must be a step of the model. Start reading at `comparison`. Other
packages may use the names in `__all__`; a `Carrier` is a small cluster, or finite scope.
"""

from clusckpt_proofs.agreement.comparison import (
    Comparison,
    Disagreement,
    Reached,
    compare,
    explained,
    reached,
)
from clusckpt_proofs.agreement.scope import CARRIERS, Carrier
from clusckpt_proofs.agreement.traces import retold

__all__ = [
    "CARRIERS",
    "Carrier",
    "Comparison",
    "Disagreement",
    "Reached",
    "compare",
    "explained",
    "reached",
    "retold",
]
