"""Render the summary of a fleet as an HTML report."""

import os
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import groupby
from pathlib import Path
from typing import Final

from clusckpt.design.fleet.rows import GRADES, MAX_NAMES
from clusckpt.design.fleet.summary import (
    GRADE_TEXT,
    RESULTS,
    severity_text,
    status_line,
    worst_text,
)
from clusckpt.design.review.analysis import FOUND, HOLDS, NOT_DECIDED
from clusckpt.messages.text import shell_command
from clusckpt.reporting.html_frame import PAGE_STYLES, render_template
from clusckpt_spec.formats.fleet import ClusterRow, FindingRow, FleetSummary

VERDICTS: Final = {FOUND: "violates", NOT_DECIDED: "undecided", HOLDS: "conforms"}
"""The CSS class for each exit status."""


def fleet_page(summary: FleetSummary, repair_options: Sequence[str] = ()) -> str:
    """Return a self-contained HTML report that is readable without JavaScript.

    With `repair_options`, a review of one cluster plans the same repairs as that of the fleet.

    >>> empty = FleetSummary("clusckpt-fleet/1", "all", 0, 0, fail=0, open=0, hold=0, unusable=0)
    >>> fleet_page(empty).splitlines()[0]
    '<!DOCTYPE html>'
    """
    return render_template(
        "fleet.html.j2",
        folder="design/fleet",
        styles=[*PAGE_STYLES, "fleet.css"],
        scripts=["fleet.js"],
        summary=summary,
        name=_name_of(summary.folder),
        standing=status_line(summary),
        verdict=VERDICTS[summary.status or (NOT_DECIDED if summary.alerts else HOLDS)],
        parts=[part for part in _sections(summary) if part[2]],
        findings=_by_cluster(summary.findings),
        says={grade: severity_text(summary, grade) for grade in GRADE_TEXT},
        grade_text=GRADE_TEXT,
        worst_text=worst_text,
        grades=GRADES,
        results=RESULTS,
        verdicts=VERDICTS,
        max_names=MAX_NAMES,
        script_command=partial(_script_command, summary.folder, repair_options),
    )


def _name_of(folder: str) -> str:
    """Return the name of a folder, also if the user has written `.` for it."""
    return Path(os.path.abspath(folder)).name or folder  # noqa: PTH100 - a link keeps its name


def _sections(summary: FleetSummary) -> Iterator[tuple[str, str, Sequence[object]]]:
    """Yield the ID, title and rows of each section of the report."""
    worst = [row for row in summary.listed if row.worst]
    left_open = [row for row in summary.listed if row.error or row.reasons]
    yield "worst", "Clusters that need attention", summary.listed
    yield "severities", "Findings by severity", summary.severities
    yield "keys", "Keys shared in several clusters", summary.keys
    yield "open", "Missing or unreadable information", left_open
    yield "passed", "Other clusters, which passed", summary.passed
    yield "names", "Duplicate cluster names", summary.names
    yield "repairs", "Repairs", worst


def _script_command(folder: str, repair_options: Sequence[str], row: ClusterRow) -> str:
    """Return the command that writes a cluster's repair script. It changes no cluster itself."""
    place = str(Path(folder, row.cluster))
    options = *repair_options, "--format", "powershell", "--output", "repair.ps1"
    return shell_command(("clusckpt", "review", "./" * place.startswith("-") + place, *options))


def _by_cluster(findings: Sequence[FindingRow]) -> dict[str, list[FindingRow]]:
    return {place: list(rows) for place, rows in groupby(findings, key=lambda row: row.cluster)}
