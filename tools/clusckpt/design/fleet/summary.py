"""Summarize a fleet: severity counts, widely shared keys, and the clusters to look at first."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from heapq import nsmallest
from itertools import chain, islice
from typing import Final

from rich.console import Group, RenderableType

from clusckpt.design.fleet.results import Results
from clusckpt.design.fleet.rows import GRADES
from clusckpt.design.review.analysis import FOUND, HOLDS, NOT_DECIDED, expiry_note
from clusckpt.design.review.report.descriptions import SEVERITY_TEXT
from clusckpt.design.review.report.difference_text import WORST_IS_PROPOSED
from clusckpt.design.review.report.text_layout import indented, plain, section, table
from clusckpt.messages.text import counted, shortened
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.baseline import Baseline
from clusckpt_spec.formats.fleet import (
    FLEET_FORMAT,
    ClusterRow,
    FindingRow,
    FleetSummary,
    Graded,
    SameName,
    SeverityCount,
    SharedKey,
)
from clusckpt_spec.formats.review import SEVERITIES

MAX_CLUSTERS = 1_000
"""Limit on the clusters listed in a summary, worst first. The tables have all of them."""

MAX_DETAILED = 100
"""The number of leading clusters whose findings the summary includes."""

MAX_FINDINGS = 20
"""Limit on the findings included for each of those clusters, most severe first."""

MAX_KEYS = 100
"""Limit on the shared keys listed, most widespread first."""

MAX_EXAMPLES = 5
"""Limit on the example clusters named for a key."""


def summarize(folder: str, results: Results, baseline: Baseline | None = None) -> FleetSummary:
    """Return the summary of a fleet.

    Args:
        folder: the fleet folder as the user wrote it.
        results: the stored rows.
        baseline: the baseline of the review, if any.
    """
    statuses = Counter(row.status for row in results.clusters())
    listed = worst_first(results.clusters())
    detailed = (results.findings_of(row.cluster) for row in listed[:MAX_DETAILED] if row.worst)
    errors = (f"{row.cluster}: {text}" for row in results.clusters() for text in row.errors)
    passed = (row.cluster for row in results.clusters() if not _needs_attention(row))
    keys = shared_keys(results.findings())
    return FleetSummary(
        format=FLEET_FORMAT,
        folder=folder,
        status=next((status for status in (FOUND, NOT_DECIDED) if statuses[status]), HOLDS),
        clusters=statuses.total(),
        fail=statuses[FOUND],
        open=statuses[NOT_DECIDED],
        hold=statuses[HOLDS],
        unusable=sum(bool(row.error) for row in results.clusters()),
        severities=severities(results.clusters()),
        keys=keys[:MAX_KEYS],
        keys_left_out=len(keys[MAX_KEYS:]),
        passed=tuple(islice(passed, MAX_CLUSTERS - len(listed))),
        names=duplicate_names(results.clusters()),
        listed=listed,
        findings=tuple(chain.from_iterable(islice(rows, MAX_FINDINGS) for rows in detailed)),
        alerts=dict(Counter(alert for row in results.clusters() for alert in row.alerts)),
        errors=tuple(islice(errors, MAX_CLUSTERS)),
        accepted=sum(row.accepted for row in results.clusters()),
        notes=_expiry_notes(baseline, results.findings()) if baseline else (),
    )


def _expiry_notes(baseline: Baseline, rows: Iterable[FindingRow]) -> tuple[str, ...]:
    entries = {entry.fingerprint: entry for entry in baseline.accepted}
    expired = {
        (row.fingerprint, row.severity)
        for row in rows
        if row.fingerprint in entries and not row.accepted
    }
    return tuple(
        dict.fromkeys(expiry_note(entries[name], grade) for name, grade in sorted(expired))
    )


def severities(rows: Iterable[ClusterRow]) -> tuple[SeverityCount, ...]:
    """Count the clusters and findings of each severity, most severe first."""
    clusters: Counter[Graded] = Counter()
    findings: Counter[Graded] = Counter()
    for row in rows:
        for grade, number in zip(GRADES, _counts(row), strict=True):
            clusters[grade] += number > 0
            findings[grade] += number
    return tuple(
        SeverityCount(grade, clusters[grade], findings[grade])
        for grade in GRADES
        if findings[grade]
    )


def shared_keys(rows: Iterable[FindingRow]) -> tuple[SharedKey, ...]:
    """Return the keys that collide in more than one cluster, ignoring accepted findings.

    Args:
        rows: finding rows, grouped by cluster.
    """
    tallies: dict[Folded, _KeyTally] = {}
    for row in rows:
        if not row.accepted:
            for key in row.keys:
                tallies.setdefault(fold(key), _KeyTally(key)).add(row.cluster)
    several = (tally for tally in tallies.values() if tally.clusters > 1)
    top = sorted(several, key=lambda tally: (-tally.clusters, tally.text))
    return tuple(SharedKey(tally.text, tally.clusters, tuple(tally.examples)) for tally in top)


def duplicate_names(rows: Iterable[ClusterRow]) -> tuple[SameName, ...]:
    """Return each name that several clusters have, with those clusters."""
    named: dict[Folded, list[ClusterRow]] = {}
    for row in rows:
        if row.name:
            named.setdefault(fold(row.name), []).append(row)
    return tuple(
        SameName(several[0].name, tuple(row.cluster for row in several))
        for several in named.values()
        if len(several) > 1
    )


def worst_first(rows: Iterable[ClusterRow]) -> tuple[ClusterRow, ...]:
    """Return the clusters that need attention, worst first."""
    return tuple(nsmallest(MAX_CLUSTERS, filter(_needs_attention, rows), key=_rank))


def _needs_attention(row: ClusterRow) -> bool:
    return row.status != HOLDS or bool(row.worst)


@dataclass(slots=True)
class _KeyTally:
    """Counts the clusters in which a key collides; `last` is the latest one counted."""

    text: str
    clusters: int = 0
    examples: list[str] = field(default_factory=list)
    last: str = ""

    def add(self, cluster: str) -> None:
        if cluster != self.last:
            self.last = cluster
            self.clusters += 1
            self.examples += [cluster] if self.clusters <= MAX_EXAMPLES else []


def _counts(row: ClusterRow) -> tuple[int, ...]:
    """Return the finding counts of a cluster in the order of `GRADES`."""
    proved = row.now, row.one_failure, row.two_failures, row.owner_change
    return *proved, row.advice, row.notes


def _rank(row: ClusterRow) -> tuple[object, ...]:
    """Sort by result, findings, headline warnings, inconclusive parts, and then other advice."""
    *collisions, advice, notes = (-number for number in _counts(row))
    left_open = -row.unreadable, -row.undecided, -row.not_known
    result = [*RESULTS].index(row.status)
    return (
        result,
        *collisions,
        -len(row.alerts),
        not row.error,
        *left_open,
        advice,
        notes,
        row.cluster,
    )


RESULTS: Final = {FOUND: "failed", NOT_DECIDED: "undecided", HOLDS: "passed"}
"""The word for each exit status, the worst first."""

MAX_ROWS = 20
"""Limit on the printed rows of a table. The rest are counted."""

_MAX_ALERTED: Final = 3
"""The clusters that the headline names for one alert."""

GRADE_TEXT: Final[dict[Graded, str]] = {
    **{severity: SEVERITY_TEXT[severity] for severity in SEVERITIES},
    "advice": "has a loss or a warning",
    "note": "has a note",
}
"""The description of each grade."""


def worst_text(row: ClusterRow) -> str:
    """Describe the worst finding of a cluster, as a condition if only its design has it."""
    if WORST_IS_PROPOSED in row.alerts:
        return "could lose data if all or part of the design were applied"
    if row.worst == "advice" and row.alerts:
        return "; ".join(row.alerts)
    return GRADE_TEXT[row.worst] if row.worst else ""


def _worst_and_alerts(row: ClusterRow) -> tuple[str, ...]:
    return row.alerts if row.worst == "advice" and row.alerts else (worst_text(row), *row.alerts)


def severity_text(summary: FleetSummary, grade: Graded) -> str:
    """Describe a row of the table of severities, which also counts what only a design has."""
    if any(row.worst == grade and WORST_IS_PROPOSED in row.alerts for row in summary.listed):
        return f"{grade}, in the cluster or only in its design"
    return GRADE_TEXT[grade]


def fleet_text(summary: FleetSummary) -> RenderableType:
    """Render the summary for a terminal."""
    severities = [
        (severity_text(summary, row.severity), str(row.clusters), str(row.findings))
        for row in summary.severities
    ]
    keys = [(row.key, str(row.clusters), ", ".join(row.examples)) for row in summary.keys]
    worst = [
        (row.cluster, row.name, "; ".join(_worst_and_alerts(row)))
        for row in summary.listed
        if row.worst
    ]
    left_open = (*open_reasons(row) for row in summary.listed)
    names = (f"{row.name}: {', '.join(row.clusters)}" for row in summary.names)
    return Group(
        plain(f"Fleet {summary.folder}: {status_line(summary)}", "bold"),
        *section("Errors", summary.errors),
        *_titled_table("Findings", ("result", "clusters", "findings"), severities),
        *_titled_table("Keys shared in several clusters", ("key", "clusters", "examples"), keys),
        *_titled_table("Worst clusters", ("cluster", "name", "worst finding"), worst),
        *section("Open", left_open),
        *section("Baseline", summary.notes),
        *section(
            "Duplicate cluster names (possibly one cluster exported on different days)", names
        ),
    )


def status_line(summary: FleetSummary) -> str:
    """Return one line that counts the clusters by result.

    >>> summary = FleetSummary("clusckpt-fleet/1", "all", 3, 5, fail=0, open=2, hold=3, unusable=1)
    >>> status_line(summary)
    '5 clusters: 2 undecided (1 could not be read), 3 passed'
    """
    unusable = f" ({summary.unusable} could not be read)" if summary.unusable else ""
    counts = (
        (summary.fail, "failed"),
        (summary.open, f"undecided{unusable}"),
        (summary.hold, "passed"),
    )
    totals = ", ".join(f"{number} {text}" for number, text in counts if number)
    alerts = "".join(f"; {text}" for text in _named_clusters(summary))
    accepted = f"; {counted(summary.accepted, 'finding')} accepted" if summary.accepted else ""
    return f"{counted(summary.clusters, 'cluster')}: {totals}{accepted}{alerts}"


def _named_clusters(summary: FleetSummary) -> Iterator[str]:
    """Yield the alerts with their clusters. The worst cluster comes first, even without one."""
    for worst in summary.listed[:1] if summary.alerts else ():
        if worst.worst in SEVERITIES or not worst.alerts:
            yield f"{shortened(worst.cluster)} {worst_text(worst) or 'is undecided'}"
    by_rank = (alert for row in summary.listed for alert in row.alerts)
    for alert in dict.fromkeys(chain(by_rank, summary.alerts)):
        yield f"in {_clusters_with(alert, summary)}, {alert}"


def _clusters_with(alert: str, summary: FleetSummary) -> str:
    names = [shortened(row.cluster) for row in summary.listed if alert in row.alerts][:_MAX_ALERTED]
    more = summary.alerts[alert] - len(names)
    if not names:
        return counted(more, "cluster")
    return ", ".join(names) + (f" and {more} more" if more else "")


def open_reasons(row: ClusterRow) -> Iterator[str]:
    """Yield the reasons why a review is inconclusive, each prefixed with the cluster."""
    for reason in [row.error] if row.error else row.reasons:
        yield reason if reason.startswith(row.cluster) else f"{row.cluster}: {reason}"


def _titled_table(
    title: str, columns: Sequence[str], rows: Sequence[Sequence[str]]
) -> Iterator[RenderableType]:
    """Yield a table with a title, or nothing if there are no rows."""
    if not rows:
        return
    yield ""
    yield plain(title, "bold")
    grid = table(*columns)
    for row in rows[:MAX_ROWS]:
        grid.add_row(*map(plain, row))
    yield indented(grid)
    if len(rows) > MAX_ROWS:
        yield indented(plain(f"and {len(rows) - MAX_ROWS} more; use --format json to list them"))
