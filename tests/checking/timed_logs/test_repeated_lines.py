"""Beats and lines that a log has twice."""

import pytest

from clusckpt.files.traces import beats
from tests.support.checking.timed_lines import outcome, sample
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/repeated-lines"
EXPECTED = {
    "beat-just-after-death.ok": "conforms",
    "dropped-beats.bad": "violates",
    "duplicate-delete.ok": "unexpected-line",
}


@pytest.mark.parametrize("name", EXPECTED)
def test_sample(name):
    assert outcome(sample(DATA, name)) == EXPECTED[name]


def test_the_beats_that_the_reader_leaves_out_change_no_verdict(monkeypatch):
    monkeypatch.setattr(beats, "FIRST_BEATS", 10_000)

    assert outcome(sample(DATA, "dropped-beats.bad")) == EXPECTED["dropped-beats.bad"]
