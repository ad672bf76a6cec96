"""TOML is parsed within size limits, and every problem gives one clear error."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.locations import Location
from clusckpt.files.syntax.toml_text import LINE_LIMIT, TEXT_LIMIT, parse_toml
from tests.support.messages import assert_facts

TEXT = """# first line
name = "a"
x.y = 1

[choices]   # table
A1 = "eventual"
"A2" = "saved"

[ other ]
z = [
  1,
]
"""


def message_of(text: str) -> str:
    """Return the error message for an invalid text."""
    with pytest.raises(UnusableInput) as refused:
        parse_toml(text, "FILE")
    return str(refused.value)


def read_or_refused(text: str) -> bool:
    """Return whether a text is parsed, or rejected with a one-line message."""
    try:
        document = parse_toml(text, "FILE")
    except UnusableInput as error:
        return str(error).isprintable()
    line = document.line_of(("a", "a"))
    return line is None or 1 <= line <= len(text.splitlines())


def test_result_matches_the_standard_parser() -> None:
    assert parse_toml(TEXT, "FILE").content == {
        "name": "a",
        "x": {"y": 1},
        "choices": {"A1": "eventual", "A2": "saved"},
        "other": {"z": [1]},
    }


@pytest.mark.parametrize(
    ("location", "line"),
    [
        (("name",), 2),
        (("x", "y"), 3),
        (("choices",), 5),
        (("choices", "A1"), 6),
        (("choices", "A2"), 7),
        (("choices", "A3"), 5),
        (("other", "z", 0), 10),
        (("missing",), None),
        ((), None),
    ],
)
def test_field_maps_to_its_line_or_its_table(location: Location, line: int | None) -> None:
    assert parse_toml(TEXT, "FILE").line_of(location) == line


def test_multiline_string_disables_line_numbers() -> None:
    text = 'reason = """\nA1 = "no field"\n"""\nA1 = "field"\n'

    assert parse_toml(text, "FILE").line_of(("A1",)) is None


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a = \n", "FILE:1: got invalid TOML (Invalid value, column 5); "),
        ('a = 1\nb = "\\q"', "FILE:2: got invalid TOML ("),
        ("[a]\nb = 1\n[a]\n", "FILE:3: got invalid TOML (Cannot declare ('a',) twice, "),
        ("a = 1\na = 2", "FILE:2: got invalid TOML (Cannot overwrite a value"),
        ("{", "FILE:1: got invalid TOML (Invalid statement, column 1); "),
        ("a = " + "[" * 1900, "FILE: got arrays or tables nested too deeply; "),
        ("a = [" + "[\n" * 20_000, "FILE: got arrays or tables nested too deeply; "),
        ("a" * 2001, "FILE:1: got a line of 2001 characters; "),
        ("\n" * (TEXT_LIMIT + 1), f"FILE: got a TOML document of {TEXT_LIMIT + 1} characters; "),
    ],
    ids=["value", "text", "table", "twice", "json", "deep", "long-deep", "long-line", "huge"],
)
def test_invalid_or_oversized_toml_is_rejected(text: str, message: str) -> None:
    """The error names the specific problem."""
    assert message_of(text).startswith(message)


def test_error_includes_next_step() -> None:
    """The message gives the input, what is allowed and the next step."""
    assert_facts(
        message_of("a = 1\nb"),
        "FILE:",
        "invalid TOML",
        "Expected '='",
        "allowed: TOML 1.1",
        "next: fix the syntax",
    )


def test_long_dotted_keys_are_bounded() -> None:
    """The most expensive valid document, with as many long dotted keys as fit, is parsed."""
    key = ".a" * ((LINE_LIMIT - 10) // 2)
    lines = [f"k{number}{key} = 1" for number in range(TEXT_LIMIT // LINE_LIMIT)]

    assert len(parse_toml("\n".join(lines), "FILE").content) == len(lines)


@given(st.text(max_size=60) | st.text("[]{}=.'\"\n\\a1 #", max_size=60))
def test_random_text_never_crashes_the_parser(text: str) -> None:
    assert read_or_refused(text)
