"""The JSON parser follows the standard and rejects what the file formats do not allow."""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import json_text
from clusckpt.files.syntax.json_text import json_tokens, parse_json
from clusckpt.files.syntax.tokens import assemble
from tests.support.messages import assert_facts

DEEP = ("nested", "32 levels")
RANGE = ("-9223372036854775808", "18446744073709551615")


def message_of(text: str, first_line: int = 1) -> str:
    """Parse invalid JSON and return the error message."""
    with pytest.raises(UnusableInput) as refused:
        parse_json(text, "a.json", first_line)
    return str(refused.value)


PLAIN = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**64 - 1)
    | st.floats(allow_nan=False, allow_infinity=False)
    | st.text(),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(), inner, max_size=4),
    max_leaves=20,
)


@given(PLAIN, st.booleans(), st.sampled_from([None, 2]))
def test_tokenizer_agrees_with_standard_library(
    content: object,
    ascii_only: bool,  # noqa: FBT001
    indent: int | None,
) -> None:
    """The standard library and our tokenizer parse every document to the same value."""
    text = json.dumps(content, ensure_ascii=ascii_only, indent=indent)

    assert parse_json(text, "a.json") == content
    assert assemble(json_tokens(text, "a.json"), "a.json") == content


@pytest.mark.parametrize("levels", [33, 100, 100_000])
@pytest.mark.parametrize("opening", ["[", '{"a":', '[{"a":'])
def test_nesting_beyond_the_limit_is_rejected(levels: int, opening: str) -> None:
    """Any depth beyond the limit gives the same message, and no recursion error."""
    assert_facts(message_of(opening * levels), "a.json:1:", *DEEP)


def test_nesting_at_the_limit_is_accepted() -> None:
    """The limit is 32 levels, and brackets inside strings do not count."""
    text = '["[[[[{{{{\\"[[", ' * 31 + "[]" + "]" * 31

    assert str(parse_json(text, "a.json")).count("[[[[") == 31


def test_many_shallow_lists_are_accepted() -> None:
    assert parse_json("[" + "[]," * 100 + "[]]", "a.json") == [[]] * 101


def test_depth_error_names_the_line() -> None:
    assert_facts(message_of("[\n" * 100), "a.json:33:", *DEEP)


@pytest.mark.parametrize(
    ("text", "line", "facts"),
    [
        ('{"a": 1,\n"a": 2}', 2, ["duplicate key", '"a"']),
        ('{"b": {"a": 1,\n\n"\\u0061": 2}, "b": 3}', 3, ["duplicate key", '"a"']),
        ("[1,\nNaN]", 2, ["number", '"NaN"', "finite"]),
        ("[-Infinity]", 1, ["number", '"-Infinity"', "finite"]),
        ("[1e400]", 1, ["number", '"1e400"', "finite"]),
        ("[18446744073709551616]", 1, ["number", '"18446744073709551616"', *RANGE]),
        ("[" + "9" * 100_000 + "]", 1, ["number", f'"{"9" * 80}…"', "100000 characters", *RANGE]),
        ("[0." + "9" * 100_000 + "]", 1, ["number", f'"0.{"9" * 78}…"', "100002 characters"]),
        ('["x",\n"\\ud800"]', 2, ["surrogate", r'"\ud800"']),
    ],
)
def test_unsupported_json_is_rejected_with_its_line(text: str, line: int, facts: list[str]) -> None:
    assert_facts(message_of(text), f"a.json:{line}:", *facts)


@pytest.mark.parametrize("word", ["NaNx", "1e999x", "18446744073709551616.", "-Infinityx"])
def test_number_with_trailing_text_is_unquoted_text(word: str) -> None:
    """A word that only starts like a forbidden number is reported as unquoted text."""
    assert_facts(message_of(f"[{word}]"), "a.json:1:", "unquoted text", f'"{word}"')


LEXEMES = st.sampled_from(
    [
        "{",
        "}",
        "[",
        "]",
        ":",
        ",",
        '"',
        '"a"',
        '"a":',
        "1",
        "-",
        ".",
        "e9",
        "NaN",
        "1e999",
        "null",
        "18446744073709551616",
        "\\",
        "\\ud800",
        "\n",
        " ",
        "x",
    ]
)


DOCUMENTS = st.recursive(
    st.none() | st.booleans() | st.integers(-99, 99) | st.text(max_size=3),
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=2), inner, max_size=3)
    ),
    max_leaves=4,
)


@st.composite
def nearly_json(draw):
    """A JSON document with at most one lexeme inserted."""
    text = json.dumps(draw(DOCUMENTS), ensure_ascii=draw(st.booleans()))
    for lexeme in draw(st.lists(LEXEMES, max_size=1)):
        position = draw(st.integers(0, len(text)))
        text = text[:position] + lexeme + text[position:]
    return text


@pytest.mark.long
@given(nearly_json() | st.lists(LEXEMES, max_size=12).map("".join))
@settings(max_examples=1000)
def test_accepted_text_is_standard_json(text: str) -> None:
    try:
        content = parse_json(text, "a.json")
    except UnusableInput:
        return

    assert content == json.loads(text)


def test_number_of_values_is_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    """A document with too many commas is rejected before it uses too much memory."""
    monkeypatch.setattr(json_text, "COMMA_LIMIT", 3)

    assert parse_json("[1,2,3,4]", "a.json") == [1, 2, 3, 4]
    assert_facts(message_of("[1,2,3,4,5]"), "a.json:1:", "4 commas", "at most 3", "right file")


def test_surrogate_pair_is_one_character() -> None:
    assert parse_json('"\\ud83d\\ude00"', "a.json") == "\N{GRINNING FACE}"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            '{"nodes": ["N1"\n',
            (
                "2: got truncated JSON (Expecting ',' delimiter); allowed: complete JSON; next: "
                "check that the file was copied completely"
            ),
        ),
        (
            '{"nodes": [\n"N1',
            (
                "2: got truncated JSON (Unterminated string starting at); allowed: complete JSON; "
                "next: check that the file was copied completely"
            ),
        ),
        (
            '{"nodes":\n  N1}',
            (
                "2: got invalid JSON (Expecting value, column 3); allowed: JSON (RFC 8259) "
                "without comments; next: fix the syntax at that position"
            ),
        ),
        (
            r'{"key": "Software\Example"}',
            (
                r"1: got invalid JSON (Invalid \escape, column 18); allowed: JSON (RFC 8259) "
                "without comments; next: escape each backslash in a string as \\\\"
            ),
        ),
        (
            "{} {}",
            (
                "1: got invalid JSON (Extra data, column 4); allowed: JSON (RFC 8259) without "
                "comments; next: fix the syntax at that position"
            ),
        ),
    ],
)
def test_invalid_json_is_rejected(text: str, message: str) -> None:
    """The error gives the position and a hint."""
    assert message_of(text) == f"a.json:{message}"


@pytest.mark.parametrize("text", ["[1,\nNaN]", '{"a": 1,\n"a": 2}', "[1,\nx]", "[" * 32 + "\n["])
def test_line_numbers_start_at_the_given_line(text: str) -> None:
    assert message_of(text, first_line=7).startswith("a.json:8: ")


@pytest.mark.parametrize("text", ['"' + '\\"' * 1_000_000, '["' + "\\" * 2_000_001, "[" + '"' * 99])
def test_unterminated_string_is_scanned_once(text: str) -> None:
    """Unterminated quotes and backslashes are scanned once, not again from every quote."""
    assert message_of("[" * 40 + text).startswith("a.json:1: ")
    assert message_of(text).startswith("a.json:1: ")
