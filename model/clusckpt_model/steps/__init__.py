"""The event handlers of the reference model.

Start with `step`, which maps each event to its handler, then read `elementary`. Callers use `step`,
`internal_events` and `Outcome`.
"""

from clusckpt_model.steps.internal import internal_events
from clusckpt_model.steps.outcome import Outcome
from clusckpt_model.steps.step import step

__all__ = ["Outcome", "internal_events", "step"]
