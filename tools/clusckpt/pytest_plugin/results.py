"""The result of a test, given those of its traces."""

from collections.abc import Sequence
from typing import NamedTuple

from clusckpt.oracle import JudgementKind
from clusckpt.oracle.common import Reason
from clusckpt.oracle.conclusion import Writes
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.register import RuleID

Verdict = tuple[JudgementKind, tuple[RuleID, ...]]
"""The verdict on one trace, and the rules that the trace exercised."""


class Shown(NamedTuple):
    """The writes of a trace, and the reason if it shows nothing."""

    writes: Writes | None
    why_nothing: Reason | None


class EndedTrace(NamedTuple):
    """All that a test keeps of a trace after the next `begin`."""

    trace: Trace
    verdict: Verdict
    why_undecided: str
    shown: Shown


def why_nothing_is_shown(traces: Sequence[Shown]) -> Reason | None:
    """Return why a test shows nothing, unless one of its traces shows something."""
    if not all(trace.why_nothing for trace in traces):
        return None
    # The trace with writes is the one that the test is about.
    with_writes = [trace for trace in traces if trace.writes and trace.writes.first_write]
    return next((trace.why_nothing for trace in (*with_writes, *traces)), None)
