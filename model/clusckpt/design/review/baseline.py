"""Apply a baseline: a list of findings that are accepted until an expiry date."""

from collections.abc import Iterator, Mapping
from datetime import date

from clusckpt.design.review.report import Review
from clusckpt_spec.formats.baseline import BASELINE_FORMAT, Accepted, Baseline
from clusckpt_spec.formats.review import Acceptance


def accepted_on(baseline: Baseline, today: date) -> Mapping[str, Acceptance]:
    """Return the acceptances that are valid on a date, by fingerprint.

    >>> entry = Accepted("c2e76f07c10f", "never written", "2027-06-30")
    >>> baseline = Baseline(BASELINE_FORMAT, (entry,))
    >>> [len(accepted_on(baseline, date(2027, 7, day))) for day in (1,)]
    [0]
    """
    return {
        one.fingerprint: Acceptance(one.reason, one.until)
        for one in baseline.accepted
        if date.fromisoformat(one.until) >= today
    }


def notes_on(baseline: Baseline, review: Review) -> Iterator[str]:
    """Yield a note for each baseline entry that has expired or matches no finding."""
    found = {one.fingerprint: one.accepted for one in review.every_finding()}
    for one in baseline.accepted:
        if one.fingerprint not in found:
            yield f"{one.fingerprint} is accepted but was not found: remove it from the baseline"
        elif found[one.fingerprint] is None:
            yield f"the acceptance of {one.fingerprint} expired after {one.until}: {one.reason}"


def baseline_of(review: Review, reason: str, until: date) -> Baseline:
    """A baseline with everything that a review found, each for the same reason."""
    found = (one.fingerprint for one in review.every_finding())
    return Baseline(
        BASELINE_FORMAT, tuple(Accepted(one, reason, until.isoformat()) for one in found)
    )
