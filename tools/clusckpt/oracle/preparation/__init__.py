"""Stage 1: turn the lines of a trace into a `PreparedTrace`, which every later stage takes.

Start with `prepare`. A trace whose calls take time, overlap or have an unknown outcome also gets a
`History`. Any other is rewritten as plain events of the model: `whole_keys` replaces `exact`, and
`refused_writes` the writes that failed. `capture_delay` and `resource_failures` add the events
that times and observations imply. `request_errors` gives the error of a request a meaning, from
what `request_results` finds in the other lines. Before all of that, each entry point lets
`Alternatives` remove the "or" dependencies, which the model lacks.
"""

from clusckpt.oracle.preparation.alternatives import Alternatives
from clusckpt.oracle.preparation.capture_delay import (
    IMPLIED_DELAY,
    WithCaptureDelay,
    with_capture_delay,
)
from clusckpt.oracle.preparation.independent_parts import IndependentParts
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, exact_header, prepare
from clusckpt.oracle.preparation.refused_writes import without_refused_write, without_refused_writes
from clusckpt.oracle.preparation.resource_failures import WithImpliedFailures, is_failure

__all__ = [
    "IMPLIED_DELAY",
    "Alternatives",
    "IndependentParts",
    "PreparedTrace",
    "WithCaptureDelay",
    "WithImpliedFailures",
    "exact_header",
    "is_failure",
    "prepare",
    "with_capture_delay",
    "without_refused_write",
    "without_refused_writes",
]
