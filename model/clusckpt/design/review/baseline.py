"""Apply a baseline: a list of findings that are accepted until an expiry date."""

from collections.abc import Iterator, Mapping
from datetime import date

from clusckpt.design.review.report import Review
from clusckpt_spec.formats.baseline import Baseline
from clusckpt_spec.formats.review import Acceptance


def accepted_on(baseline: Baseline, today: date) -> Mapping[str, Acceptance]:
    """Return the acceptances that are valid on a date, by fingerprint.

    >>> from clusckpt_spec.formats.baseline import BASELINE_FORMAT, Accepted
    >>> entry = Accepted("c2e76f07c10f", "never written", "2027-06-30")
    >>> baseline = Baseline(BASELINE_FORMAT, (entry,))
    >>> [len(accepted_on(baseline, date(2027, 7, day))) for day in (1,)]
    [0]
    """
    return {
        entry.fingerprint: Acceptance(entry.reason, entry.until)
        for entry in baseline.accepted
        if date.fromisoformat(entry.until) >= today
    }


def notes_on(baseline: Baseline, review: Review) -> Iterator[str]:
    """Yield a note for each baseline entry that has expired or matches no finding."""
    acceptances = {finding.fingerprint: finding.accepted for finding in review.every_finding()}
    for entry in baseline.accepted:
        if entry.fingerprint not in acceptances:
            yield f"{entry.fingerprint} is accepted but was not found: remove it from the baseline"
        elif acceptances[entry.fingerprint] is None:
            yield (
                f"the acceptance of {entry.fingerprint} expired after {entry.until}: {entry.reason}"
            )
