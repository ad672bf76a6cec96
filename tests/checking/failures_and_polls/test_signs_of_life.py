"""What `Alive`, a stop that nobody may have asked for, and the states of a real poll mean."""

import re
import subprocess
import sys

import pytest

import clusckpt
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.project.documents import DOCS

pytestmark = pytest.mark.usefixtures("no_slices")

EXAMPLE = DOCS / "examples" / "service"
WRITTEN = "1 Started A N1 1, 2 set N1 5, 3 Stopped A N1, 5 Started A N2 5, 10 set N2 6"
"""The capture of the 6 is due at second 40."""


def outcome(text, *more):
    log = tiny_log(*text.split(", "), *more, capture_delay=30)
    (report,) = clusckpt.check(log, other_readings=False).traces
    assert not report.errors
    return report.reason or report.verdict


@pytest.mark.long(
    keep=[
        "41 Alive A N2 5, 600 Started A N1 5-violates",
        "*5, 600 Started A N1-conforms",
        "600 Started A N1 5-undated-death",
        "34 Alive A N2 5, 600 Started A N1 5-conforms",
    ]
)
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("600 Started A N1 5", "undated-death"),
        ("34 Alive A N2 5, 600 Started A N1 5", "conforms"),
        ("34 Alive A N2 5, 599 read N1 5, 600 Started A N1", "conforms"),
        ("34 Alive A N2, 600 Started A N1 5", "undated-death"),
        ("38 Alive A N2 5, 600 Started A N1 5", "undated-death"),
        ("41 Alive A N2 5, 600 Started A N1 5", "violates"),
        ("41 Alive A N2 5, 600 Started A N2 5", "violates"),
        ("41 Alive A N2 5, 600 Started A N1 6", "conforms"),
        # A beat that was skipped bounds only the usual time.
        ("11 Alive A N2 5, 100 set N2 7, 101 Started A N1 7", "conforms"),
        ("11 Alive A N2 5, 100 set N2 7, 101 Started A N1 5", "violates"),
        ("11 Alive A N2 5, 100 set N2 7, 900 Started A N1 6", "undated-death"),
        ("11 Alive A N2 5, 100 set N2 7, 899 read N1 6, 900 Started A N1", "undated-death"),
        ("11 Alive A N2 5, 30 set N2 7, 900 Started A N1 5", "undated-death"),
        ("34 Alive A N2 5, 35 Alive A N1 5, 600 Started A N1 5", "conforms"),
        ("20 Started A N1 6, 21 Alive A N2 5, 30 Stopped A N1", "conforms"),
        ("20 poll A Failed, 90 Alive A N2 5, 600 Started A N1 5", "conforms"),
    ],
)
def test_alive_dates_a_death(lines, expected):
    assert outcome(f"{WRITTEN}, {lines}") == expected


def test_a_beat_of_an_earlier_lifetime_dates_no_death():
    log = "1 Started A N1 1, 2 Alive A N1 5, 3 Stopped A N1, 5 Started A N1 1, 10 set N1 6"

    assert outcome(f"{log}, 600 Started A N2 1") == "undated-death"


UNASKED = {"call": "Stopped", "resource": "A", "node": "N2", "asked": False, "at": 12}


@pytest.mark.long(
    keep=["11 move G N1 997, 20 Started A N1 5-violates", "20 Started A N1 6-conforms"]
)
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("20 Started A N1 6", "conforms"),
        ("20 Started A N1 5", "unasked-stop"),
        ("20 Started A N1 1", "violates"),
        ("11 move G N1 997, 20 Started A N1 5", "violates"),
        ("11-21 move G N1 0, 20 Started A N1 5", "violates"),
        ("11 offline A 997, 19 online A 997, 20 Started A N2 5", "violates"),
        ("11 move G N1 5, 20 Started A N1 5", "unasked-stop"),
        ("2.5 move G N2 997, 20 Started A N1 5", "unasked-stop"),
    ],
)
def test_a_stop_that_the_cluster_may_not_have_asked_for(lines, expected):
    *earlier, start = lines.split(", ")

    assert outcome(", ".join((WRITTEN, *earlier)), UNASKED, start) == expected


def test_a_poll_without_an_answer_and_a_number_with_a_fraction_are_read():
    poll = {"call": "Observe", "at": 11, "observed": {"states": {"A": "Inherited"}}}
    vague = {"call": "Observe", "at": 12, "observed": {"groups": {"G": "Unknown"}}}
    write = {"call": "RegSetValueEx", "node": "N2", "key": KEY, "name": "X", "value": 7.0, "at": 13}
    log = f"{WRITTEN}, 14 Stopped A N2, 20 Started A N1 7"

    assert outcome(log, poll, vague, write) == "conforms"


@pytest.mark.long(keep=["no-save-violates `CKPT-CAPTURE-ONLINE`", "correct-conforms"])
@pytest.mark.skipif(sys.platform == "win32", reason="needs SIGTERM")
@pytest.mark.parametrize(
    ("copier", "verdict"),
    re.findall(r"(?m)^\| `(.*?)` \|.*\| (.*?) \|$", (EXAMPLE / "README.md").read_text("utf-8")),
)
def test_the_example_gets_the_verdict_in_its_table(copier, verdict, tmp_path):
    command = [sys.executable, "-B", EXAMPLE / "supervisor.py", copier, tmp_path / "run"]
    subprocess.run(command, check=True, timeout=120)  # noqa: S603 - our own example
    report = clusckpt.check(sorted(tmp_path.glob("run/*.jsonl")), other_readings=False)

    assert str(report).startswith(f"{verdict.replace('`', '')} ")
