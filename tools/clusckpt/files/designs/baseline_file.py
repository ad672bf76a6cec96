"""Read `clusckpt-baseline/1` files, which list accepted findings."""

from collections.abc import Iterator
from datetime import date
from pathlib import Path

from clusckpt.files.documents import load_document
from clusckpt.files.keys.key_checks import duplicate_faults
from clusckpt.files.syntax.conversion import to_struct
from clusckpt.files.syntax.format_field import check_format
from clusckpt.files.syntax.locations import Fault, LocatedFault, Location
from clusckpt.messages.text import quoted
from clusckpt_spec.formats.baseline import BASELINE_FORMAT, Baseline


def load_baseline(path: str | Path) -> Baseline:
    """Read and validate a baseline file.

    Raises:
        UnusableInput: The file is not a valid baseline.
    """
    document = load_document(path)
    check_format(document.content, BASELINE_FORMAT, document)
    baseline = to_struct(document.content, Baseline, document)
    if located := next(baseline_faults(baseline), None):
        raise document.refusal(*located)
    return baseline


def baseline_faults(baseline: Baseline) -> Iterator[LocatedFault]:
    """Yield the faults of a baseline: duplicate fingerprints, blank reasons and invalid dates."""
    named: list[tuple[Location, str]] = [
        (("accepted", index, "fingerprint"), entry.fingerprint)
        for index, entry in enumerate(baseline.accepted)
    ]
    yield from duplicate_faults("fingerprint", named)
    for index, entry in enumerate(baseline.accepted):
        if not entry.reason.strip():
            allowed = "a reason why the finding is accepted"
            fault = Fault("blank reason", allowed, "add a reason, or remove the entry")
            yield ("accepted", index, "reason"), fault
        try:
            date.fromisoformat(entry.until)
        except ValueError:
            problem = f"invalid date {quoted(entry.until)}"
            fault = Fault(problem, "a calendar date such as 2027-06-30", "correct the date")
            yield ("accepted", index, "until"), fault
