"""The YAML parser accepts only what JSON can also express."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import yaml_text
from clusckpt.files.syntax.yaml_text import parse_yaml
from tests.support.messages import assert_facts

ONE_DOCUMENT = (
    "allowed: a single YAML document without anchors, aliases, tags or merge keys; next: repeat "
    "the value in full; quote text that starts with &, * or !"
)
NUMBERS = (
    "allowed: a finite number; integers must be from -9223372036854775808 to "
    "18446744073709551615; next: correct the number, or put it in double quotes if it is text"
)
DEEP = (
    "got lists and objects nested deeper than 32 levels; allowed: at most 32 levels; the formats "
    "need fewer than 10; next: check that this is the right file"
)


def message_of(text: str) -> str:
    """Parse invalid YAML and return the error message."""
    with pytest.raises(UnusableInput) as refused:
        parse_yaml(text, "a.yaml")
    return str(refused.value)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("N1", "N1"),
        ("[yes, Off, true]", [True, False, True]),
        ("[~, null, '']", [None, None, ""]),
        ("[12, 0x1F, -1, 1_0, 1:30]", [12, 31, -1, 10, 90]),
        ("[1.5, 2.]", [1.5, 2.0]),
        ("['12', \"no\", '~', '<<']", ["12", "no", "~", "<<"]),
        ("[2026-01-01, =, 1e5, 0o7]", ["2026-01-01", "=", "1e5", "0o7"]),
        (r"key: Software\Example", {"key": r"Software\Example"}),
        ("--- \na: 1\n...\n", {"a": 1}),
        ("# only a comment\n", None),
        ("text: |\n  a\n  b\n", {"text": "a\nb\n"}),
    ],
)
def test_scalars_follow_yaml_1_1_except_dates(text: str, expected: object) -> None:
    assert parse_yaml(text, "a.yaml") == expected


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a: &x 1\n", f"1: got YAML anchor &x; {ONE_DOCUMENT}"),
        ("a: 1\nb: *x\n", f"2: got YAML alias *x; {ONE_DOCUMENT}"),
        ("a: &x [1]\n", f"1: got YAML anchor &x; {ONE_DOCUMENT}"),
        (
            "a: !!python/object/apply:os.system [ls]\n",
            '1: got YAML tag "tag:yaml.org,2002:python/object/apply:os.system"; ' + ONE_DOCUMENT,
        ),
        ("a: ! b\n", f'1: got YAML tag "!"; {ONE_DOCUMENT}'),
        ("a: !!str b\n", f'1: got YAML tag "tag:yaml.org,2002:str"; {ONE_DOCUMENT}'),
        ("a:\n  <<: {b: 1}\n", f"2: got YAML merge key <<; {ONE_DOCUMENT}"),
        ("a: 1\n---\nb: 1\n", f"2: got a second YAML document; {ONE_DOCUMENT}"),
        ("a: .inf\n", f'1: got unsupported number ".inf"; {NUMBERS}'),
        ("a: .NaN\n", f'1: got unsupported number ".NaN"; {NUMBERS}'),
        ("a: 0x_\n", f'1: got unsupported number "0x_"; {NUMBERS}'),
        (
            "a: 99999999999999999999\n",
            f'1: got unsupported number "99999999999999999999"; {NUMBERS}',
        ),
        (
            "a: " + "1:" * 50_000 + "1\n",
            f'1: got unsupported number "{"1:" * 40}…" (100001 characters); {NUMBERS}',
        ),
        (
            "a: 1\nb: 2\na: 3\n",
            (
                '3: got duplicate key "a"; allowed: unique keys within an object; next: remove '
                "one of the two"
            ),
        ),
        (
            "a: 1\n'a': 2\n",
            (
                '2: got duplicate key "a"; allowed: unique keys within an object; next: remove '
                "one of the two"
            ),
        ),
        (
            "no: 1\n",
            (
                "1: got non-string key; allowed: field names and other keys as strings; next: put "
                "the key in double quotes"
            ),
        ),
        (
            "? [a]\n: 1\n",
            (
                "1: got non-string key; allowed: field names and other keys as strings; next: put "
                "the key in double quotes"
            ),
        ),
        (
            "a: 1\nb: c: d\n",
            (
                "2: got invalid JSON or YAML (mapping values are not allowed in this context); "
                "allowed: JSON or YAML 1.1; next: fix the syntax at that position; quote text "
                "that contains special characters"
            ),
        ),
        (
            'a: "Software\\Xample"\n',
            (
                "1: got invalid JSON or YAML (found unknown escape character); allowed: JSON or "
                "YAML 1.1; next: double each backslash inside double quotes, or remove the quotes"
            ),
        ),
    ],
)
def test_unsupported_yaml_is_rejected_with_its_line(text: str, message: str) -> None:
    assert message_of(text) == f"a.yaml:{message}"


@pytest.mark.parametrize("text", ["a: \x01", "a: [", "a: 'b", "\t- a", "%YAML 9.0\n---\na"])
def test_invalid_yaml_is_rejected(text: str) -> None:
    assert "got invalid JSON or YAML (" in message_of(text)


@pytest.mark.parametrize("levels", [100, 100_000])
@pytest.mark.parametrize("opening", ["[", "- ", "{a: "])
def test_nesting_beyond_the_limit_is_rejected(levels: int, opening: str) -> None:
    """Any depth beyond the limit gives the same message, and no recursion error."""
    assert message_of(opening * levels) == f"a.yaml:1: {DEEP}"


def test_nesting_at_the_limit_is_accepted() -> None:
    """The limit is 32 levels."""
    assert str(parse_yaml("- " * 32 + "x", "a.yaml")) == "[" * 32 + "'x'" + "]" * 32


def test_number_of_values_is_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    """A document with too many values is rejected before parsing takes too long."""
    monkeypatch.setattr(yaml_text, "VALUE_LIMIT", 1000)

    assert_facts(
        message_of("- a\n" * 1001),
        "a.yaml:999:",
        "more than 1000 values",
        "at most 1000",
        "convert",
        "JSON",
    )
    assert parse_yaml("- a\n" * 990, "a.yaml") == ["a"] * 990


PLAIN = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**63), 2**64 - 1) | st.text("a1 :-#'\\~no<="),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text("ab"), inner, max_size=4),
    max_leaves=20,
)


@given(PLAIN)
def test_json_is_read_as_yaml(content: object) -> None:
    assert parse_yaml(json.dumps(content), "a.yaml") == content
