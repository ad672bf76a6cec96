"""The fuzzer detects a reader that crashes on bad input."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import Facts
from clusckpt.importers.reader import FileContents, Reader
from tests.fuzz.outcome import survives

INPUT = FileContents("input", b"any text")


def reader(raised: Exception) -> Reader:
    """A reader that recognises everything and reads nothing."""

    def read(_: FileContents) -> Facts:
        raise raised

    return Reader("a made-up format", lambda _: True, read)


def test_a_refusal_is_no_find() -> None:
    """A reader may refuse, with a message on one line."""
    assert survives(reader(UnusableInput("input", 1, "nothing", "something", "go on")), INPUT)


def test_what_is_a_find() -> None:
    """A message of several lines is a find, and so is anything else that a reader raises."""
    assert not survives(reader(UnusableInput("input", 1, "two\nlines", "one", "go on")), INPUT)
    with pytest.raises(KeyError):
        survives(reader(KeyError("name")), INPUT)
