"""`check` diagnoses a lost setting only on request, and only if one was lost."""

import json
import re

import pytest

from clusckpt.checking.api import check
from clusckpt.files.traces.trace_file import parse_trace
from tests.support.commands import run
from tests.support.samples import TEST_DATA

NOTHING_LOST = TEST_DATA / "traces/documented-outcomes/nothing-lost.jsonl"
EDITED_OFFLINE = TEST_DATA / "traces/published-incidents/04-lab-offline-write-lost.jsonl"
KEY = "Software\\Lab\\App"
ONLINE = {"call": "OnlineClusterResource", "resource": "R", "returned": 0}
OFFLINE = {"call": "OfflineClusterResource", "resource": "R", "returned": 0}
WRITE = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "Port", "value": 2}
WRITE_BELOW = WRITE | {"key": f"{KEY}\\Sub"}
DELAY = {"call": "CaptureDelayPasses"}
MOVE = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0}
CRASH = {"call": "NodeCrash", "node": "N1", "observed": {"owners": {"G": "N2"}}}
DELETE = {"call": "RegDeleteValue", "node": "N2", "key": KEY, "name": "Port"}
STALE = {"observed": {"states": {"R": "Online"}, "registry": {"N2": {KEY: {"Port": 1}}}}}


def _lost(*lines):
    header = NOTHING_LOST.read_text("utf-8").splitlines()[0]
    trace = parse_trace("\n".join((header, *map(json.dumps, lines))), "trace")
    return check(trace, other_readings=False).traces[0].lost_setting


@pytest.mark.parametrize("options", [[], ["--diagnose"]])
def test_nothing_lost_prints_only_the_verdict_and_the_rules(options):
    """The resource moves while it is offline, and gets its value at the next start."""
    result = run("check", NOTHING_LOST, *options)

    assert result.returncode == 0
    assert re.findall(r"^ {,2}(\S+)", result.stdout, re.MULTILINE) == [
        "conforms",
        "rules",
        "Microsoft's",
    ]


def test_a_pass_has_its_diagnosis_only_on_request_and_in_json():
    """The rules allow the loss of an offline change."""
    plain, diagnosed, document = (
        run("check", EDITED_OFFLINE, *options).stdout
        for options in ([], ["--diagnose"], ["--format", "json"])
    )
    (report,) = json.loads(document)["traces"]

    assert report["lost_setting"]
    assert "What to do now" in report["recovery"]
    assert diagnosed == plain + "\n" + "\n".join(report["recovery"]) + "\n"


@pytest.mark.parametrize(
    "lines",
    [
        [ONLINE, WRITE, OFFLINE, MOVE],
        [ONLINE, WRITE_BELOW, OFFLINE, MOVE, ONLINE],
        [ONLINE, WRITE, OFFLINE, CRASH, ONLINE],
        [MOVE, ONLINE],
        [ONLINE, WRITE, OFFLINE, MOVE, ONLINE, DELETE, OFFLINE, ONLINE],
    ],
)
def test_a_value_that_awaits_its_restore_is_not_lost(lines):
    """Nor is one that the application deletes."""
    assert _lost(*lines) == ()


@pytest.mark.parametrize(
    ("lines", "where"),
    [
        ([ONLINE, WRITE, DELAY, OFFLINE, MOVE, ONLINE | STALE], "Line 7: after OnlineCluster"),
        ([ONLINE, OFFLINE, WRITE, MOVE, ONLINE], "Line 5: after MoveClusterGroup"),
    ],
)
def test_a_value_is_lost_once_no_restore_can_bring_it(lines, where):
    """The restore does not bring it, or it was never captured."""
    assert _lost(*lines)[1].startswith(where)


def test_the_state_at_a_write_is_inferred_in_the_accepted_order():
    """The calls overlap, and the probes for the state must not be ordered again."""
    path = TEST_DATA / "diagnoses/evidence/write-in-unknown-state-with-times.jsonl"
    (report,) = check(path, strict=True, other_readings=False).traces

    assert report.errors == ()
    assert "while A is assumed to be" in report.lost_setting[0]
