"""Describe the comparison with an earlier review, for the text and Markdown reports."""

from collections.abc import Iterator
from typing import Final

from clusckpt.design.repairs.alternatives import names_or_count
from clusckpt.design.review.descriptions import SEVERITY_TEXT
from clusckpt_spec.formats.review import Earlier, Finding, ReviewDocument

TITLES: Final = {
    "ended": "Resolved since {}",
    "stayed": "Still present since {}",
    "not-known": "Unknown whether resolved since {}",
}


def comparison_sections(review: ReviewDocument) -> Iterator[tuple[str, list[str]]]:
    """Yield the title and lines for new, resolved, remaining and unknown findings."""
    if review.since is None:
        return
    file = review.since.file
    new = [finding for finding in review.findings if finding.fingerprint in review.since.new]
    yield (
        f"New since {file}",
        [f"{_describe(finding)}: {SEVERITY_TEXT[finding.severity]}" for finding in new],
    )
    for became, title in TITLES.items():
        findings = [finding for finding in review.since.earlier if finding.became == became]
        yield (
            title.format(file),
            [f"{_describe(finding)}{_current_status(finding, review)}" for finding in findings],
        )


def _describe(finding: Finding | Earlier) -> str:
    resources = names_or_count(finding.resources, "resources")
    return f"{finding.fingerprint}  {resources} share {names_or_count(finding.roots, 'keys')}"


def _current_status(finding: Earlier, review: ReviewDocument) -> str:
    """Return a suffix with the current severity and fingerprint, or why they are unknown."""
    if finding.reason:
        return f": {finding.reason}"
    now = next((new for new in review.findings if new.fingerprint == finding.now), None)
    if now is None:
        return ""
    renamed = "" if finding.now == finding.fingerprint else f", new fingerprint {finding.now}"
    changed = (
        ""
        if now.severity == finding.severity
        else f"; previously: {SEVERITY_TEXT[finding.severity]}"
    )
    return f"{renamed}: {SEVERITY_TEXT[now.severity]}{changed}"
