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
    new = [one for one in review.findings if one.fingerprint in review.since.new]
    yield f"New since {file}", [f"{_what(one)}: {WHEN[one.severity]}" for one in new]
    for became, title in TITLES.items():
        found = [one for one in review.since.earlier if one.became == became]
        yield title.format(file), [f"{_what(one)}{_now(one, review)}" for one in found]


def _what(one: Finding | Earlier) -> str:
    return (
        f"{one.fingerprint}  {named(one.resources, 'resources')} share {named(one.roots, 'keys')}"
    )


def _now(one: Earlier, review: ReviewDocument) -> str:
    """Return a suffix with the current severity and fingerprint, or why they are unknown."""
    if one.reason:
        return f": {one.reason}"
    now = next((new for new in review.findings if new.fingerprint == one.now), None)
    if now is None:
        return ""
    called = "" if one.now == one.fingerprint else f", new fingerprint {one.now}"
    changed = "" if now.severity == one.severity else f"; previously: {WHEN[one.severity]}"
    return f"{called}: {WHEN[now.severity]}{changed}"
