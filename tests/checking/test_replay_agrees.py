"""`replay` gives each sample with times the verdict of `check`, and a remedy that fits it."""

import re

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from tests.support.checking.timed_lines import outcome
from tests.support.samples import TEST_DATA, matching

RULES = clusckpt.WINDOWS_OBSERVED_RULES
MAX_BYTES = 100_000
TRACES = TEST_DATA / "traces"


def timed_samples(folder):
    """Yield the traces. Those that need the whole work budget are left out: `replay` has none."""
    for path in sorted(folder.rglob("*.jsonl")):
        if path.stat().st_size <= MAX_BYTES:
            try:
                trace = clusckpt.load_trace(path)
            except UnusableInput:  # It is damaged on purpose, or is one of several files.
                continue
            if any(line.at is not None for line in trace.lines):
                yield path, trace


FOLDERS = [
    folder.name
    for folder in matching(TRACES, "*/")
    if any(
        re.search(rb'^\{.*"at": \d', path.read_bytes(), re.MULTILINE)
        for path in folder.rglob("*.jsonl")
    )
]


@pytest.mark.long(keep=["unlogged-writers"])
@pytest.mark.parametrize("folder", FOLDERS)
def test_every_sample_with_times_has_one_verdict(folder):
    for path, trace in timed_samples(TRACES / folder):
        checked = outcome(trace, reading=RULES.reading, assume_failures=False)
        if checked == "work-budget":
            continue
        for form in tuple, iter:
            report = clusckpt.replay(trace.header, form(trace.lines), RULES)

            assert (report.reason.code if report.reason else report.kind) == checked, path
            assert not re.search("--[a-z]|strict", report.decisive), path
