"""The event handlers of the reference model.

Start with `step`, which maps each event to its handler, then read `elementary`. Callers use `step`,
`internal_events` and `Outcome`.
"""

from clusckpt.core.steps.internal import internal_events
from clusckpt.core.steps.outcome import Outcome
from clusckpt.core.steps.step import step

__all__ = ["Outcome", "internal_events", "step"]
