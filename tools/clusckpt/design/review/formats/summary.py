"""Summarize a review in a headline and a few sentences."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import PurePath
from typing import Final, Literal

from clusckpt.design.review.evidence import alerts
from clusckpt.design.review.report.descriptions import (
    NO_COLLISION,
    change_sentence,
    is_about_container,
    join_names,
    not_known_names,
    outcome_text,
    without_finding,
)
from clusckpt.design.review.report.difference_text import (
    cluster_sentences,
    risk_text,
    standing,
)
from clusckpt.messages.text import counted, shortened
from clusckpt_spec.formats.review import SEVERITIES, Finding, ReviewDocument, Severity

Verdict = Severity | Literal["warning", "undecided", "accepted", "holds"]
"""The highest severity among unaccepted findings, or the overall result if there are none."""

SYMBOLS: Final[dict[Verdict, str]] = {
    "now": "✖",
    "one-failure": "▲",
    "two-failures": "△",
    "owner-change": "◇",
    "warning": "!",
    "undecided": "?",
    "accepted": "◐",
    "holds": "✔",
}
"""A symbol for each verdict, so that colour is never the only indicator."""

MAX_NAMES: Final = 4
"""The maximum number of resources named in a sentence; a longer list is shown as a count."""

_WITHOUT_FINDING: Final[dict[Verdict, str]] = {
    "undecided": "Not proved: the input is incomplete",
    "accepted": "Every key collision is accepted",
    "holds": NO_COLLISION,
}


@dataclass(frozen=True, slots=True)
class Summary:
    """The verdict of a review, with a headline and explanatory sentences."""

    verdict: Verdict
    headline: str
    sentences: tuple[str, ...]
    outcome: str

    @property
    def symbol(self) -> str:
        """The symbol for the verdict."""
        return SYMBOLS[self.verdict]


def summary_of(review: ReviewDocument) -> Summary:
    """Return the summary of a review.

    >>> summary_of(ReviewDocument("clusckpt-review/1", "C", ("c.yaml",), "mscs-page", 0)).headline
    'No key collision'
    """
    new = open_findings(review)
    verdict = _verdict(review, new)
    headline = _WITHOUT_FINDING.get(verdict) or _risk(new)
    if warnings := alerts(review):
        joint = ", but" if verdict in {"holds", "accepted"} else ";"
        headline = f"{headline}{joint} {join_names(warnings, 'and')}"
        verdict = verdict if new and verdict != "owner-change" else "warning"
    elif verdict in {"holds", "accepted"} and any(move.unknown for move in review.failovers):
        verdict = "undecided"
        headline = f"{headline}, but the effect of a failover is unknown"
    if review.status == 1 and any(own.is_loss and not own.accepted for own in review.advice):
        verdict = "now"
    sentences = *review.cautions, *_sentences(review, new)
    outcome = f"The review {'is ' if review.status > 1 else ''}{outcome_text(review)}."
    return Summary(verdict, headline, sentences, outcome)


def _risk(new: tuple[Finding, ...]) -> str:
    """Describe the worst finding. One that the cluster has today comes before a proposed one."""
    present = (f for f in new if f.conflicts and not standing(f).label)
    worst = next(present, new[0])
    return f"This {standing(worst).subject} {risk_text(worst)}"


def open_findings(review: ReviewDocument) -> tuple[Finding, ...]:
    """Return the findings that no baseline accepts, most severe first."""
    return tuple(finding for finding in review.findings if finding.accepted is None)


def _verdict(review: ReviewDocument, new: tuple[Finding, ...]) -> Verdict:
    if new:
        return min((finding.severity for finding in new), key=SEVERITIES.index)
    if review.undecided or review.unreadable or review.not_known:
        return "undecided"
    return "accepted" if review.findings else "holds"


def _sentences(review: ReviewDocument, new: tuple[Finding, ...]) -> Iterator[str]:
    if len(new) == 1:
        yield from map(shortened, cluster_sentences(new[0]))
    if new:
        shared = _describe_finding(new[0]) if len(new) == 1 else _describe_findings(new)
        subject = "they" if len(new) == 1 and len(new[0].resources) == 2 else "two of them"  # noqa: PLR2004 - a pair
        yield (
            f"{shared}. When {subject} run on the same node, the one that comes online last "
            "overwrites the other's data."
        )
    yield from _finding_counts(review, new)
    yield from _repairs(tuple(f for f in new if not standing(f).label))
    if review.differences:
        count = counted(len(review.differences), "place")
        yield f"The design and the cluster differ in {count}."
    yield from _evidence_sentences(review)
    if free := len(without_finding(review)):
        count = counted(free, "other resource" if review.findings else "resource")
        yield f"{count} {'is' if free == 1 else 'are'} proved to have no key collision."


def _finding_counts(review: ReviewDocument, new: tuple[Finding, ...]) -> Iterator[str]:
    """Yield a sentence that accounts for every finding, if they are of more than one kind."""
    losing = sum(bool(finding.conflicts) for finding in new)
    labels = Counter(label for finding in new if (label := standing(finding).label))
    kinds = {
        "can lose data": losing - labels.total(),
        **labels,
        "kept apart only by possible owners": len(new) - losing,
        "accepted": len(review.findings) - len(new),
    }
    parts = [f"{count} {kind}" for kind, count in kinds.items() if count]
    if len(parts) > 1:
        yield f"{len(review.findings)} findings: {', '.join(parts)}."


def _evidence_sentences(review: ReviewDocument) -> Iterator[str]:
    """Yield sentences about evidence from the running cluster, and about open questions."""
    changing = [move for move in review.failovers if move.changes]
    for move in changing[:1]:
        change = shortened(change_sentence(move.changes[0]))
        yield f"When {shortened(move.group)} moves to {shortened(move.target)}, {change}."
    if unknown := sum(bool(move.unknown) for move in review.failovers):
        yield f"The effect of {counted(unknown, 'possible move')} is unknown."
    for restore in review.restores:
        if restore.changes:
            of = f" of {shortened(restore.resource)}" if restore.resource else ""
            places = counted(len(restore.changes), "key or value", "keys and values")
            live = shortened(PurePath(restore.live).name)
            yield f"The next restore{of} would change {places} in {live}."
    if review.seen:
        yield f"The logs show {counted(len(review.seen), 'checkpoint problem')}."
    if unknown := len(not_known_names(review)):
        yield (
            f"Nothing is proved about {counted(unknown, 'resource')}, because information is "
            "missing."
        )
    if review.undecided:
        pairs = counted(len(review.undecided), "pair of resources", "pairs of resources")
        yield f"The design has too little information to decide {pairs}."
    if review.unreadable:
        verb = "used" if any(part.unused for part in review.unreadable) else "read"
        yield f"{counted(len(review.unreadable), 'part')} of the files could not be {verb}."


def _describe_finding(finding: Finding) -> str:
    *others, last = map(shortened, finding.resources)
    named = f"{', '.join(others)} and {last}"
    subject = named if len(others) < MAX_NAMES else f"{len(finding.resources)} resources"
    is_added = any(d.in_design and not d.in_output for d in finding.differences)
    verb = "would checkpoint" if is_added else "checkpoint"
    if len(finding.roots) == 1:
        return f"{subject} {verb} the same {kind_of(finding)}, {shortened(finding.roots[0])}"
    return f"{subject} {verb} nested {kind_of(finding)}s"


def _describe_findings(new: tuple[Finding, ...]) -> str:
    resources = {*finding.resources for finding in new}
    return f"{len(resources)} resources share {len(new)} keys or containers"


def kind_of(finding: Finding) -> str:
    """Return what the resources of a finding share: "registry key" or "key container"."""
    return "key container" if is_about_container(finding) else "registry key"


def _repairs(new: tuple[Finding, ...]) -> Iterator[str]:
    repairs = [
        finding.repair
        for finding in new
        if finding.repair is not None and not finding.repair.refusal
    ]
    names = [*repair.names for repair in repairs]
    owners = {new.resource for repair in repairs for new in repair.owners}
    changes = []
    if len(names) == 1:
        kind = "key container" if names[0].kind == "crypto" else "registry key"
        changes.append(f"give {shortened(names[0].resource)} its own {kind}")
    elif names:
        changes.append(f"rename {len(names)} checkpoints")
    if owners:
        changes.append(f"restrict the possible owners of {counted(len(owners), 'resource')}")
    if changes:
        needed = sum(finding.repair is not None for finding in new)
        partial = f" for {len(repairs)} of the {needed} findings that can lose data"
        scope = "" if len(repairs) == needed else partial
        yield f"Repair{scope}: {' and '.join(changes)}."
