"""A log that declares `missing` events, and that strict mode rejects, is undecided."""

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.oracle.histories.recreations import generated
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("no_slices")

LOGS = TEST_DATA / "traces/edits-and-restores"


def checked(log, missing, *, strict=False):
    incomplete = replace(log, header=replace(log.header, missing=(missing,)))
    return clusckpt.check(incomplete, strict=strict, other_readings=False)


def stored(name):
    return parse_trace((LOGS / f"{name}.jsonl").read_text("utf-8"), name)


@pytest.mark.parametrize("missing", ["registry", "lifecycle", "ownership", "hindrances"])
@pytest.mark.parametrize("name", ["restore-does-nothing.bad", "write-lost-after-restore.bad"])
def test_a_log_that_needs_no_missing_event_still_needs_its_assumption(name, missing):
    log = stored(name)
    report = checked(log, missing)

    assert not checked(log, missing, strict=True).passed
    assert report.status == 3
    assert "unless the cluster was slow" in report.traces[0].decisive
    assert "violates CKPT-" in report.traces[0].assumptions[0].text


@pytest.mark.long(keep=["timed-True", "overlapping-False"])
@pytest.mark.parametrize("restores", [True, False])
@pytest.mark.parametrize("view", ["timed", "overlapping"])
def test_only_the_log_with_a_skipped_restore_needs_an_assumption(view, restores):
    report = checked(generated(17, view, restores=restores), "ownership")

    assert report.status == (0 if restores else 3)
    assert len(report.traces[0].assumptions) == (0 if restores else 1)
