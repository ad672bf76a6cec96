"""Tests that values of every registry type are converted without losing bytes."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.registry import (
    EMPTY_KEY,
    describe_key,
    describe_observed,
    find,
    key_from_written,
    observed_matches,
    put_key,
    tree_from_written,
    value_of,
)
from clusckpt_model.registry.serialization import WholeKey, describe_value
from clusckpt_spec.formats.values import RawValue, RegistryType, WrittenValue

types = st.sampled_from(RegistryType)


@given(types, st.binary(max_size=20))
def test_every_type_keeps_its_bytes(kind: RegistryType, content: bytes) -> None:
    """A raw value keeps its type and bytes, even if the bytes are invalid for the type."""
    value = value_of("v", RawValue(kind.name, content.hex()))

    assert (value.name, value.type, value.content) == ("v", kind.value, content)


@given(types, types, st.binary(max_size=3), st.binary(max_size=3))
def test_value_matches_only_if_type_and_bytes_match(
    one: RegistryType, other: RegistryType, here: bytes, there: bytes
) -> None:
    key = EMPTY_KEY.with_value(value_of("v", RawValue(one.name, here.hex())))
    seen: dict[str, WrittenValue | None] = {"V": RawValue(other.name, there.hex())}

    assert observed_matches(key, seen) is ((one, here) == (other, there))


@pytest.mark.parametrize(
    ("written", "raw"),
    [
        ("a", RawValue("REG_SZ", "61000000")),
        ("", RawValue("REG_SZ", "0000")),
        (258, RawValue("REG_DWORD", "02010000")),
    ],
)
def test_string_and_int_map_to_reg_sz_and_reg_dword(written: str | int, raw: RawValue) -> None:
    assert value_of("v", written) == value_of("v", raw)


@pytest.mark.parametrize(
    ("written", "message"),
    [
        (-1, "-1 does not fit a REG_DWORD; expected 0 to 4294967295"),
        (1 << 32, "4294967296 does not fit a REG_DWORD; expected 0 to 4294967295"),
        (RawValue("REG_WORD", ""), "'REG_WORD' is not a registry type; expected REG_NONE, "),
        (RawValue("REG_SZ", "6"), "hexadecimal"),
    ],
)
def test_invalid_values_are_rejected(written: WrittenValue, message: str) -> None:
    """The cases are an out-of-range number, an unknown type and an odd number of hex digits."""
    with pytest.raises(ValueError, match=re.escape(message)):
        value_of("v", written)


def test_unnamed_type_is_identified_by_number() -> None:
    assert value_of("v", RawValue("42", "00")).type == 42


def test_tree_contains_declared_keys_and_ancestors() -> None:
    tree = tree_from_written(
        {
            "Software\\Acme": {"v": "text", "w": 1},
            "software\\ACME\\Sub": {},
            "System\\ControlSet001\\Services": {"v": 2},
        }
    )

    assert find(tree, ("Software", "Acme", "Sub")) == EMPTY_KEY
    assert find(tree, ("System", "CurrentControlSet", "Services")) == key_from_written({"v": 2})
    assert sorted(find(tree, ("Software", "Acme")).values) == ["V", "W"]  # type: ignore[union-attr]


@pytest.mark.parametrize(
    ("there", "seen", "matches"),
    [
        (None, None, True),
        (None, {}, False),
        ({}, None, False),
        ({}, {}, True),
        ({"v": "a", "w": 1}, {"V": "a"}, True),
        ({"v": "a"}, {"v": "b"}, False),
        ({"v": "a"}, {"w": "a"}, False),
        ({"v": "a"}, {"w": None}, True),
        ({"v": "a"}, {"v": None}, False),
    ],
)
def test_key_matches_observed_presence_and_absence(
    there: dict[str, WrittenValue] | None,
    seen: dict[str, WrittenValue | None] | None,
    matches: bool,  # noqa: FBT001 - expected
) -> None:
    """A key matches if the observed items exist and those observed as missing do not."""
    key = None if there is None else key_from_written(there)

    assert observed_matches(key, seen) is matches


def test_message_describes_observed_and_actual_key() -> None:
    seen: dict[str, WrittenValue | None] = {
        "": "text",
        "n": 7,
        "raw": RawValue("REG_BINARY", "00ff"),
        "gone": None,
    }
    key = key_from_written({"": "text", "n": 8, "raw": RawValue("REG_BINARY", "00fe")})

    assert describe_observed(None) == describe_key(None, seen) == "no such key"
    assert describe_observed({}) == describe_key(key, {}) == describe_key(key, None)
    assert describe_observed(seen) == (
        "(Default) = 'text', n = 7, raw = REG_BINARY 00ff, gone = (not set)"
    )
    assert describe_key(key, seen) == (
        "(Default) = 'text', n = 8, raw = REG_BINARY 00fe, gone = (not set)"
    )


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (RawValue("REG_QWORD", "0001000000000000"), "REG_QWORD 256"),
        (RawValue("REG_EXPAND_SZ", "25000000"), "REG_EXPAND_SZ '%'"),
        (RawValue("REG_MULTI_SZ", "61000000620000000000"), "REG_MULTI_SZ 'a', 'b'"),
        (RawValue("REG_MULTI_SZ", "00000000"), "REG_MULTI_SZ no strings"),
    ],
)
def test_a_message_shows_the_type_and_the_decoded_data(value: RawValue, expected: str) -> None:
    assert describe_value(value) == expected


def test_a_whole_key_matches_only_if_nothing_else_is_there() -> None:
    key, seen = put_key(key_from_written({"Port": 80}), ("Sub",), EMPTY_KEY), WholeKey(Port=80)

    assert observed_matches(key, seen)
    assert not observed_matches(key, WholeKey())
    seen.subkeys = frozenset()
    assert not observed_matches(key, seen)
