"""Reading and writing `clusckpt-baseline/1`: findings that are known and accepted."""

from collections.abc import Iterator
from datetime import date
from pathlib import Path

from clusckpt.files.cluster_file import check_format
from clusckpt.files.conversion import converted
from clusckpt.files.documents import load_document
from clusckpt.files.key_checks import repeated
from clusckpt.files.locations import Fault, Found, Location
from clusckpt.files.messages import quoted
from clusckpt_spec.formats.baseline import BASELINE_FORMAT, Baseline


def load_baseline(path: str | Path) -> Baseline:
    """Read the accepted findings of a file.

    Raises:
        UnusableInput: the file is no baseline, or something in it is not allowed.
    """
    document = load_document(path)
    check_format(document.content, BASELINE_FORMAT, document)
    baseline = converted(document.content, Baseline, document)
    if found := next(baseline_faults(baseline), None):
        raise document.refusal(*found)
    return baseline


def baseline_faults(baseline: Baseline) -> Iterator[Found]:
    """Find what the structure alone does not say: each finding once, blank reasons, no such day."""
    named: list[tuple[Location, str]] = [
        (("accepted", place, "fingerprint"), one.fingerprint)
        for place, one in enumerate(baseline.accepted)
    ]
    yield from repeated("fingerprint", named)
    for place, one in enumerate(baseline.accepted):
        if not one.reason.strip():
            allowed = "a reason why the finding is accepted"
            fault = Fault("blank reason", allowed, "add a reason, or remove the entry")
            yield ("accepted", place, "reason"), fault
        try:
            date.fromisoformat(one.until)
        except ValueError:
            came = f"invalid date {quoted(one.until)}"
            fault = Fault(came, "a calendar date such as 2027-06-30", "correct the date")
            yield ("accepted", place, "until"), fault
