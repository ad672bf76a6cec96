"""Describe the comparison with an earlier review, for the text and Markdown reports."""

from collections.abc import Iterator
from typing import Final

from clusckpt.design.repairs.alternatives import named
from clusckpt.design.review.descriptions import WHEN
from clusckpt_spec.formats.review import Earlier, Finding, ReviewDocument

TITLES: Final = {
    "ended": "Resolved since {}",
    "stayed": "Still present since {}",
    "not-known": "Unknown whether resolved since {}",
}


def since(review: ReviewDocument) -> Iterator[tuple[str, list[str]]]:
    """Yield the title and lines for new, resolved, remaining and unknown findings."""
    if review.since is None:
        return
    file = review.since.file
    new = [finding for finding in review.findings if finding.fingerprint in review.since.new]
    yield f"New since {file}", [f"{_what(finding)}: {WHEN[finding.severity]}" for finding in new]
    for became, title in TITLES.items():
        findings = [one for one in review.since.earlier if one.became == became]
        yield title.format(file), [f"{_what(one)}{_now(one, review)}" for one in findings]


def _what(finding: Finding | Earlier) -> str:
    return f"{finding.fingerprint}  {named(finding.resources, 'resources')} share {named(finding.roots, 'keys')}"


def _now(finding: Earlier, review: ReviewDocument) -> str:
    """Return a suffix with the current severity and fingerprint, or why they are unknown."""
    if finding.reason:
        return f": {finding.reason}"
    now = next((new for new in review.findings if new.fingerprint == finding.now), None)
    if now is None:
        return ""
    renamed = "" if finding.now == finding.fingerprint else f", new fingerprint {finding.now}"
    changed = "" if now.severity == finding.severity else f"; previously: {WHEN[finding.severity]}"
    return f"{renamed}: {WHEN[now.severity]}{changed}"
