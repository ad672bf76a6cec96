"""Minimized inputs from `bash .ci/fuzz` that once crashed a reader."""

import pytest

from clusckpt.importers.detection import ALL_READERS
from clusckpt.importers.reader import FileContents
from tests.support.fuzz.outcome import survives

LOG = "a cluster log or event log entries as text"


@pytest.mark.parametrize(
    ("name", "raw"),
    [
        pytest.param(
            LOG, b"Event ID: 1080\nData: 0000: fa\x1c03\n", id="a separator that is no blank in hex"
        ),
    ],
)
def test_reader_does_not_crash_on_fuzzed_input(name: str, raw: bytes) -> None:
    [reader] = [reader for reader in ALL_READERS if reader.name == name]

    assert survives(reader, FileContents("input", raw))
