"""The message of `UnusableInput` contains every part on one line."""

import pickle

from clusckpt.files.errors import UnusableInput


def test_message_with_a_line() -> None:
    """The message has the file, the line, the value, the allowed values and the next step."""
    error = UnusableInput("a.json", 3, "the number 7", "text", "put it in quotes")

    assert str(error) == "a.json:3: got the number 7; allowed: text; next: put it in quotes"


def test_message_without_a_line() -> None:
    """An error about the whole file has no line number."""
    error = UnusableInput("a.json", None, "empty file", "text", "export it again")

    assert str(error) == "a.json: got empty file; allowed: text; next: export it again"


def test_hostile_file_name_stays_on_one_line() -> None:
    """A file name with a line break or an escape sequence cannot forge further output."""
    error = UnusableInput("a\n\x1b[2Jb", None, "x", "y", "z")

    assert str(error) == r"a\u000a\u001b[2Jb: got x; allowed: y; next: z"


def test_error_survives_pickling() -> None:
    """Pickling keeps every part, so workers can report it."""
    error = UnusableInput("a.json", 3, "x", "y", "z")

    assert str(pickle.loads(pickle.dumps(error))) == str(error)  # noqa: S301 - our own bytes
