"""Use the reading that a trace's header names, if the default reading does not pass the trace."""

from clusckpt.checking.options import CheckOptions
from clusckpt.oracle import Judgement
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.readings import READINGS, Reading


def other_reading(header: Header, options: CheckOptions) -> Reading | None:
    """Return the header's reading, unless it is the default or the user has chosen one."""
    if options.reading or options.by_all or header.reading is None:
        return None
    return None if header.reading == options.default.name else READINGS[header.reading]


def suggestion(reading: Reading) -> str:
    """Return the note for a reading that is not tried, because it would let lost data pass."""
    return (
        f"the header names the reading {reading.name}, which allows data loss and so is not "
        f"applied by default; to apply it, add --reading {reading.name}"
    )


def rejection_note(reading: Reading, by_default: Judgement) -> str:
    """Return the note that says why a pass is not under the default reading."""
    report = by_default.deciding_report
    result = "the trace is undecided"
    if wrong := report.violation:
        result = f"line {wrong.line} violates {wrong.rule} ({wrong.comparison})"
    return (
        f"the header names the reading {reading.name}; under the default, {report.reading}, "
        f"{result}"
    )
