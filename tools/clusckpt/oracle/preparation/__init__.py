"""Stage 1: rewrite the lines of a trace as plain events of the model.

A trace whose calls take time, overlap or have an unknown outcome is a *history*. Start with
`history`, which turns its lines into steps with `intervals`. On the way, `application` replaces
`Started` and `Stopped`, and `whole_keys` replaces `exact`. A *lifetime* is the time from one
`Started` line to the end of that process, and a *poll* is an observation of states or owners.

The other modules add the events that any trace implies: `capture_delay` and `resource_failures`.
"""

from clusckpt.oracle.preparation.accepted_run import accepted_lines, exact_header
from clusckpt.oracle.preparation.history import History, history_of
from clusckpt.oracle.preparation.refused_writes import without_refused_write, without_refused_writes
from clusckpt.oracle.preparation.resource_failures import WithImpliedFailures, is_failure

__all__ = [
    "History",
    "WithImpliedFailures",
    "accepted_lines",
    "exact_header",
    "history_of",
    "is_failure",
    "without_refused_write",
    "without_refused_writes",
]
