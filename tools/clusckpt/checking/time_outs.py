"""Recognize a violation that a call may have caused by taking effect despite its error."""

from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.files.traces.trace_line import is_refused_write, status_number
from clusckpt.oracle import Violation
from clusckpt_model.names import fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, TraceLine


def time_out_advice(trace: TraceFile, violation: Violation) -> list[str]:
    """Return advice for a status that no source names, such as that of a time-out."""
    number = None
    is_timed = False
    named = {*Status}
    for line in trace.lines:
        # In a timed trace, a line further down can have come first.
        if line.number > violation.line and (number or not is_timed):
            break
        is_timed = line.at is not None
        if isinstance(line.returned, int) and status_number(line.returned) not in named:
            is_rejected = violation.is_about_status and line.number == violation.line
            if is_rejected or _could_explain(line, violation):
                number = line.number
    problem = f"if the call of line {number} timed out, it may still have taken effect"
    return [f'{problem}; log that as "returned": "{UNKNOWN}"'] if number else []


def _could_explain(line: TraceLine, violation: Violation) -> bool:
    """Return whether a line is a failed write to the key or value that was observed to be wrong."""
    event = line.event
    mismatch = violation.mismatch
    if mismatch is None or not is_refused_write(line):
        return False
    if not isinstance(event, events.RegistryWrite):
        return mismatch.place[:1] == ("containers",)
    if mismatch.place[:1] not in {("registry",), ("stored",)}:
        return False
    if (
        isinstance(event, events.RegSetValueEx | events.RegDeleteValue)
        and mismatch.seen
        and fold(event.name) not in map(fold, mismatch.seen)
    ):
        return False
    paths = key_path(event.key), key_path(event.key, event.view)
    return any(overlap(path, key_path(mismatch.place[-1])) for path in paths)
