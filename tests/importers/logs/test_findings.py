"""Test that each problem in a log produces one finding, however often it repeats."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.cluster_log import read_log
from clusckpt.importers.logs.findings import log_findings
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/exports/logs"
NOON = datetime(2005, 4, 27, 12, tzinfo=UTC)
NOT_RESTORED = Sighting(SightingKind.NOT_RESTORED, 5, NOON, NOON, event=1024)


def test_kb897666_finding_takes_key_from_the_log() -> None:
    """KB897666: the deleted key is named by the log, and not by the event."""
    with (DATA / "clusterlog-2003-kb897666.txt").open("rb") as stream:
        findings = log_findings(read_log(stream, "cluster.log").sightings)
    rest = (
        "was deleted while its resource was online, so it cannot be captured. According to the "
        "rules, the last good stored copy is kept and is restored when the resource next comes "
        "online."
    )
    key = r"System\CurrentControlSet\Services\MSExchangeDSAccess\Instance0"

    assert [one.meaning.sentence for one in findings] == [
        f"The root key of a checkpoint {rest}",
        f'The key "{key}" {rest}',
    ]
    assert findings[1].when == "once, at 2005-04-27 09:54:13 UTC"


@pytest.mark.parametrize(
    ("sighting", "begins"),
    [
        (NOT_RESTORED, "A registry checkpoint of the resource could not be restored; "),
        (
            replace(NOT_RESTORED, resource="SQL", about="Box", node="N1", event=1121),
            'The key container "Box" of "SQL" could not be restored on N1; ',
        ),
        (
            Sighting(SightingKind.NOT_SAVED, about="Software\\A", status=5),
            'The key "Software\\A" could not be saved (status 5); ',
        ),
        (
            Sighting(SightingKind.NOT_WRITTEN, status=112, event=1080),
            "The Cluster service could not write one of its files (status 112); ",
        ),
        (
            Sighting(SightingKind.NOT_FOUND, about="Software\\A", status=2),
            r'A SQL Server resource could not find its key "Software\A". ',
        ),
    ],
)
def test_each_finding_kind_has_advice_and_source(sighting: Sighting, begins: str) -> None:
    (finding,) = log_findings([sighting])

    assert finding.meaning.sentence.startswith(begins)
    assert finding.meaning.advice.endswith(".")
    assert "KB" in finding.meaning.source


def test_successful_save_is_not_reported() -> None:
    assert log_findings([Sighting(SightingKind.SAVED, about="Software\\A", status=0)]) == ()


def test_recurring_problem_is_merged_into_one_finding() -> None:
    """Separate occurrences are counted together, from the first to the last."""
    later = NOON + timedelta(days=1)
    (finding,) = log_findings([replace(NOT_RESTORED, at=later, last=later, times=2), NOT_RESTORED])

    assert finding.when == "3 times, from 2005-04-27 12:00:00 UTC to 2005-04-28 12:00:00 UTC"
    assert finding.line == 5


def test_occurrence_without_timestamp_is_counted() -> None:
    """If one timestamp is unknown, only the count is printed."""
    (finding,) = log_findings([NOT_RESTORED, replace(NOT_RESTORED, at=None, last=None)])

    assert finding.when == "2 times"
