"""The rows that a review comes to: one for the cluster, and one for each finding."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.review.descriptions import not_known_names
from clusckpt.design.review.evidence import alerts
from clusckpt_spec.formats.fleet import FLEET_FORMAT, ClusterRow, FindingRow, Graded
from clusckpt_spec.formats.review import SEVERITIES, Advice, Finding, ReviewDocument

GRADES: Final[tuple[Graded, ...]] = (*SEVERITIES, "advice", "note")
"""Severities, advice and notes, the worst first."""

MOST_FINDINGS = 1_000
"""The most findings of one cluster that have rows, the worst first; all of them are counted."""

MOST_NAMES = 100
"""The most resources, keys and commands in a row."""

MOST_REASONS = 3
"""The most reasons in a row why a part of a cluster is open."""


@dataclass(frozen=True, slots=True)
class Reviewed:
    """A cluster that was reviewed, or why it could not be."""

    cluster: ClusterRow
    findings: tuple[FindingRow, ...] = ()


def rows_of(cluster: ClusterFiles, name: str, review: ReviewDocument, seconds: float) -> Reviewed:
    """The rows of a review.

    Args:
        cluster: what was reviewed.
        name: what its files call it; empty if none does.
        review: the document of its review.
        seconds: how long that took.
    """
    found: tuple[Finding | Advice, ...] = (*review.findings, *review.advice)
    counted = Counter(_grade(one) for one in found if one.accepted is None)
    reasons = dict.fromkeys((*_unreadable(review), *_undecided(review)))
    row = ClusterRow(
        format=FLEET_FORMAT,
        cluster=cluster.place,
        name=name,
        files=review.files[:MOST_NAMES],
        status=review.status,
        worst=next((grade for grade in GRADES if counted[grade]), ""),
        now=counted["now"],
        one_failure=counted["one-failure"],
        two_failures=counted["two-failures"],
        owner_change=counted["owner-change"],
        advice=counted["advice"],
        notes=counted["note"],
        accepted=len(found) - counted.total(),
        undecided=len(review.undecided),
        unreadable=len(review.unreadable),
        reasons=tuple(reasons)[:MOST_REASONS],
        seconds=round(seconds, 4),
        fingerprint=cluster.fingerprint,
        not_known=len(not_known_names(review)),
        alerts=alerts(review),
    )
    return Reviewed(row, tuple(_row(cluster.place, one) for one in found[:MOST_FINDINGS]))


def unusable(cluster: ClusterFiles, error: str, seconds: float = 0.0) -> Reviewed:
    """The row of a cluster of which nothing can be reviewed, and why."""
    return Reviewed(
        ClusterRow(
            format=FLEET_FORMAT,
            cluster=cluster.place,
            files=tuple(one.path for one in cluster.files[:MOST_NAMES]),
            unreadable=len(cluster.files) + len(cluster.refused),
            error=error,
            seconds=round(seconds, 4),
            fingerprint=cluster.fingerprint,
        )
    )


def unfinished(cluster: ClusterFiles, why: str, advice: str) -> Reviewed:
    """The row of a cluster whose review did not end; the next run of the fleet tries it again."""
    return unusable(replace(cluster, fingerprint=""), f"{cluster.place}: {why} ({advice})")


def too_late(cluster: ClusterFiles) -> Reviewed:
    """The row of a cluster whose review took too long."""
    return unfinished(cluster, "the review timed out", "increase --timeout")


def _grade(found: Finding | Advice) -> Graded:
    if isinstance(found, Advice):
        return "note" if found.level == "note" else "advice"
    return found.severity


def _unreadable(review: ReviewDocument) -> Iterator[str]:
    for one in review.unreadable:
        yield f"{one.file}{'' if one.line is None else f':{one.line}'}: {one.reason}"


def _undecided(review: ReviewDocument) -> Iterator[str]:
    yield from (one.reason for one in review.undecided)
    yield from (f"missing: {one.missing}" for one in review.not_known)
    yield from (reason for move in review.failovers for reason in move.unknown)


def _row(place: str, found: Finding | Advice) -> FindingRow:
    accepted = "" if found.accepted is None else found.accepted.reason
    if isinstance(found, Advice):
        return FindingRow(
            FLEET_FORMAT,
            place,
            found.fingerprint,
            _grade(found),
            rule=found.id,
            title=found.title,
            resources=found.places[:MOST_NAMES],
            accepted=accepted,
        )
    commands = found.repair.commands if found.repair else ()
    return FindingRow(
        FLEET_FORMAT,
        place,
        found.fingerprint,
        found.severity,
        rule=found.rule,
        title=found.title,
        resources=found.resources[:MOST_NAMES],
        keys=found.roots[:MOST_NAMES],
        nodes=found.nodes,
        conflicts=found.conflict_count,
        accepted=accepted,
        repair=tuple(one.text for one in commands[:MOST_NAMES]),
    )
