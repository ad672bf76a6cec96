"""A log that begins while its application runs neither passes nor violates."""

import json

import pytest

import clusckpt
from tests.support.checking.timed_lines import (
    in_every_order,
    outcome,
    poll,
    request,
    sample,
    started,
    stopped,
    write,
)
from tests.support.commands import unwrapped
from tests.support.samples import TEST_DATA
from tests.support.simulation.saved_forms import write_files

DATA = TEST_DATA / "traces/rotation"
EXPECTED = {
    "cut-line-other-group.ok": "unexpected-line",
    "restart-with-only-beats.bad": "unexpected-line",
    "rotated-during-start.bad": "unexpected-line",
    "rotated-during-stop.bad": "unexpected-line",
    "rotated-during-stop.ok": "unexpected-line",
    "rotated-two-roles.ok": "unexpected-line",
    "rotated.bad": "unexpected-line",
    "rotated.ok": "unexpected-line",
    "stale-header.ok": "unexpected-line",
    "worker-before-started.ok": "unexpected-line",
    "write-at-once-before-started.ok": "unexpected-line",
    "write-before-started.ok": "unexpected-line",
}


@pytest.mark.long(
    keep=["*.bad*", "cut-line-other-group.ok", "rotated-*", "write-before-started.ok"]
)
@pytest.mark.parametrize("name", EXPECTED)
def test_sample(name):
    assert outcome(sample(DATA, name)) == EXPECTED[name]


@pytest.mark.parametrize(
    ("first_lines", "expected"),
    [
        ([], "unexpected-line"),
        ([poll(0, "Online")], "unexpected-line"),
        ([poll(0, "Offline")], "conforms"),
        ([request(0, "OfflineClusterResource", resource="A")], "conforms"),
    ],
)
def test_an_installer_must_show_the_resource_offline_first(first_lines, expected, tmp_path):
    run = [started(10, "N1", Port=1), write(11, "N1", 5), stopped(12, "N1")]
    lines = [*first_lines, write(3, "N2", 7), *run, started(20, "N2", Port=5)]

    assert in_every_order(tmp_path, lines) == expected


def test_a_rotated_log_is_no_pass_without_assumed_failures():
    assert outcome(sample(DATA, "rotated.bad"), assume_failures=False) == "unexpected-line"


def test_the_advice_for_a_rotated_log_holds_for_several_roles(tmp_path):
    (path,) = sample(DATA, "rotated-two-roles.ok")
    header, *lines = map(json.loads, path.read_text("utf-8").splitlines())
    without_other = [line for line in lines if line.get("resource") != "B"]

    assert "without the other resources" in unwrapped(str(clusckpt.check(path)))
    assert outcome(write_files(header, [without_other], tmp_path / "log")) == "conforms"
