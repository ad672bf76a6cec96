"""Check that the reference model and the transition system allow the same steps.

The two were written independently. An abstraction function maps model states to system states. Each
model step must be a run of the system, using the action names that the model gives its elementary
steps, and each system step must be a step of the model. Start reading at `comparison`. `scope` and
`abstraction` are about `checkpoints`; `lists`, `containers` and `calls` adapt them to those
systems. Other packages may use the names in `__all__`; a `FiniteScope` is a small cluster.
"""

from clusckpt_proofs.agreement.calls import CALL_SCOPES
from clusckpt_proofs.agreement.comparison import (
    Comparison,
    Disagreement,
    Reached,
    Step,
    compare,
    explained,
    reached,
)
from clusckpt_proofs.agreement.containers import CONTAINER_SCOPES
from clusckpt_proofs.agreement.lists import LIST_SCOPES
from clusckpt_proofs.agreement.scope import FINITE_SCOPES, FiniteScope
from clusckpt_proofs.agreement.traces import retold

ALL_SCOPES = (*FINITE_SCOPES, *LIST_SCOPES, *CONTAINER_SCOPES, *CALL_SCOPES)
"""The scopes of all four systems. `FINITE_SCOPES` are those of `checkpoints`."""

__all__ = [
    "ALL_SCOPES",
    "FINITE_SCOPES",
    "Comparison",
    "Disagreement",
    "FiniteScope",
    "Reached",
    "Step",
    "compare",
    "explained",
    "reached",
    "retold",
]
