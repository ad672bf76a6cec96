"""Convert a review to table rows: one for the cluster and one for each finding."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.design.review.evidence import alerts
from clusckpt.design.review.report.descriptions import not_known_names
from clusckpt.design.review.report.difference_text import (
    WORST_IS_PROPOSED,
    finding_preface,
    risk_text,
    standing,
)
from clusckpt_spec.formats.fleet import FLEET_FORMAT, ClusterRow, FindingRow, Graded
from clusckpt_spec.formats.review import SEVERITIES, Advice, Finding, ReviewDocument

GRADES: Final[tuple[Graded, ...]] = (*SEVERITIES, "advice", "note")
"""The severities followed by the advice levels, most severe first."""

MAX_FINDINGS = 1_000
"""Limit on the finding rows of one cluster, most severe first. Counts include all findings."""

MAX_NAMES = 100
"""Limit on the resources, keys and commands in a row."""

MAX_REASONS = 3
"""Limit on the reasons in a row that say why a review is inconclusive."""


@dataclass(frozen=True, slots=True)
class ClusterResult:
    """The rows for one cluster. If its review failed, the cluster row holds the error."""

    cluster: ClusterRow
    findings: tuple[FindingRow, ...] = ()


def rows_of(
    cluster: ClusterFiles, name: str, review: ReviewDocument, seconds: float
) -> ClusterResult:
    """Return the rows for a completed review.

    Args:
        cluster: the reviewed files.
        name: the cluster name from the files, or an empty string.
        review: the review document.
        seconds: the duration of the review.
    """
    findings: tuple[Finding | Advice, ...] = (*review.findings, *review.advice)
    counts = Counter(_grade(finding) for finding in findings if finding.accepted is None)
    reasons = dict.fromkeys((*_unreadable(review), *_undecided(review)))
    row = ClusterRow(
        format=FLEET_FORMAT,
        cluster=cluster.place,
        name=name,
        files=review.files[:MAX_NAMES],
        status=review.status,
        worst=next((grade for grade in GRADES if counts[grade]), ""),
        now=counts["now"],
        one_failure=counts["one-failure"],
        two_failures=counts["two-failures"],
        owner_change=counts["owner-change"],
        advice=counts["advice"],
        notes=counts["note"],
        accepted=len(findings) - counts.total(),
        undecided=len(review.undecided),
        unreadable=len(review.unreadable),
        reasons=tuple(reasons)[:MAX_REASONS],
        seconds=round(seconds, 4),
        fingerprint="" if review.errors else cluster.fingerprint,  # the next run retries it
        not_known=len(not_known_names(review)),
        alerts=(*alerts(review), *_proposal_alerts(review)),
        errors=review.errors,
    )
    return ClusterResult(
        row, tuple(_finding_row(cluster.place, finding) for finding in findings[:MAX_FINDINGS])
    )


def unusable(cluster: ClusterFiles, error: str, seconds: float = 0.0) -> ClusterResult:
    """Return the error row for a cluster that cannot be reviewed."""
    return ClusterResult(
        ClusterRow(
            format=FLEET_FORMAT,
            cluster=cluster.place,
            files=tuple(file.path for file in cluster.files[:MAX_NAMES]),
            unreadable=len(cluster.files) + len(cluster.refused),
            error=error,
            seconds=round(seconds, 4),
            fingerprint=cluster.fingerprint,
        )
    )


def unfinished(cluster: ClusterFiles, why: str, advice: str) -> ClusterResult:
    """Return the error row for an interrupted review, which the next run retries."""
    return unusable(replace(cluster, fingerprint=""), f"{cluster.place}: {why} ({advice})")


def timed_out(cluster: ClusterFiles) -> ClusterResult:
    """Return the error row for a review that timed out."""
    return unfinished(cluster, "the review timed out", "increase --timeout")


def _proposal_alerts(review: ReviewDocument) -> Iterator[str]:
    """Yield an alert if the cluster has no finding today that is as severe as the worst one."""
    findings = [finding for finding in review.findings if finding.accepted is None]
    worst = [finding for finding in findings if finding.severity == findings[0].severity]
    if worst and not any(standing(finding).is_current for finding in worst):
        yield WORST_IS_PROPOSED


def _grade(finding: Finding | Advice) -> Graded:
    if isinstance(finding, Advice):
        return "note" if finding.level == "note" else "advice"
    return finding.severity


def _unreadable(review: ReviewDocument) -> Iterator[str]:
    for part in review.unreadable:
        yield f"{part.file}{'' if part.line is None else f':{part.line}'}: {part.reason}"


def _undecided(review: ReviewDocument) -> Iterator[str]:
    for pair in review.undecided:
        first, second = pair.roots
        yield f"{first.resource} and {second.resource} may collide at {pair.key}: {pair.reason}"
    yield from (f"missing: {entry.missing}" for entry in review.not_known)
    yield from (*move.unknown for move in review.failovers)


def _finding_row(place: str, finding: Finding | Advice) -> FindingRow:
    accepted = "" if finding.accepted is None else finding.accepted.reason
    if isinstance(finding, Advice):
        return FindingRow(
            FLEET_FORMAT,
            place,
            finding.fingerprint,
            _grade(finding),
            rule=finding.id,
            title=finding.title,
            resources=finding.places[:MAX_NAMES],
            accepted=accepted,
            changes=(finding.advice,) if finding.is_loss else (),
        )
    commands = finding.repair.commands if finding.repair else ()
    return FindingRow(
        FLEET_FORMAT,
        place,
        finding.fingerprint,
        finding.severity,
        rule=finding.rule,
        title=finding.title,
        resources=finding.resources[:MAX_NAMES],
        keys=finding.roots[:MAX_NAMES],
        nodes=finding.nodes,
        conflicts=finding.conflict_count,
        accepted=accepted,
        repair=tuple(command.text for command in commands[:MAX_NAMES]),
        differences=(
            (*finding_preface(finding), f"It {risk_text(finding)}.")
            if not standing(finding).is_current
            else ()
        ),
        changes=tuple(_changes(finding))[:MAX_NAMES],
    )


def _changes(finding: Finding) -> Iterator[str]:
    if finding.repair and finding.repair.refusal:
        yield "none; a review of this cluster alone gives the reason and the alternatives"
    elif finding.repair:
        for name in finding.repair.names:
            noun = "key" if name.kind == "registry" else "container"
            yield f"give {name.resource} its own {noun}: {name.after}"
        for new in finding.repair.owners:
            yield f"restrict {new.resource} to {', '.join(new.after)}"
