"""The fuzzer detects a reader that crashes on bad input."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import Facts
from clusckpt.importers.reader import FileContents, Reader
from tests.support.fuzz.outcome import survives

INPUT = FileContents("input", b"any text")


def reader(raised: Exception) -> Reader:
    """A reader that recognises everything and reads nothing."""

    def read(_: FileContents) -> Facts:
        raise raised

    return Reader("a made-up format", lambda _: True, read)


def test_one_line_rejection_is_not_a_failure() -> None:
    assert survives(reader(UnusableInput("input", 1, "nothing", "something", "go on")), INPUT)


def test_multiline_error_or_other_exception_is_a_failure() -> None:
    assert not survives(reader(UnusableInput("input", 1, "two\nlines", "one", "go on")), INPUT)
    with pytest.raises(KeyError):
        survives(reader(KeyError("name")), INPUT)
