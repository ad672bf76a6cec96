"""Check that the reference model and the transition system allow the same steps.

The two were written independently. An abstraction function maps model states to system states. Each
model step must be a run of the system, using the action names that the model gives its elementary
steps, and each system step must be a step of the model. Start reading at `comparison`. Other
packages may use the names in `__all__`; a `FiniteScope` is a small cluster.
"""

from clusckpt_proofs.agreement.comparison import (
    Comparison,
    Disagreement,
    Reached,
    compare,
    explained,
    reached,
)
from clusckpt_proofs.agreement.scope import FINITE_SCOPES, FiniteScope
from clusckpt_proofs.agreement.traces import retold

# The released names.
CARRIERS, Carrier = FINITE_SCOPES, FiniteScope

__all__ = [
    "CARRIERS",
    "FINITE_SCOPES",
    "Carrier",
    "Comparison",
    "Disagreement",
    "FiniteScope",
    "Reached",
    "compare",
    "explained",
    "reached",
    "retold",
]
