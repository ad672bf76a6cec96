"""Precomputed verdicts for the bundled traces, and the evidence they give on each ambiguity.

Start with `verdicts`. `python -m clusckpt.testkit.predictions` regenerates the committed tables.
"""

from clusckpt.testkit.predictions.verdicts import (
    Prediction,
    bundled_names,
    bundled_trace,
    predictions,
)

__all__ = ["Prediction", "bundled_names", "bundled_trace", "predictions"]
