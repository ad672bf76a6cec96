"""Tests for encoding and decoding MULTI_SZ lists, including malformed ones."""

import random
from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.buffers import Ending, MalformedList, decode_list, encode_list, size_of

strings = st.lists(st.text(st.characters(exclude_characters="\0"), min_size=1))
endings = st.sampled_from(Ending)


def whole(listed: list[str]) -> list[str]:
    """Return the strings with each surrogate pair combined into one character."""
    return [
        one.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "surrogatepass")
        for one in listed
    ]


@given(strings, endings)
def test_encode_then_decode_returns_the_list(listed: list[str], ending: Ending) -> None:
    assert list(decode_list(encode_list(listed, ending), ending)) == whole(listed)


@st.composite
def buffers(draw):
    """A well-formed buffer of arbitrary 16-bit units, built without the encoder, and its ending."""
    ending = draw(endings)
    units = st.lists(st.integers(1, 0xFFFF), min_size=1, max_size=4)
    entries = draw(st.lists(units, max_size=3))
    words = [unit for entry in entries for unit in (*entry, 0)] + [0] * (ending is Ending.DOUBLE)
    return b"".join(word.to_bytes(2, "little") for word in words), ending


@given(buffers(), st.data())
def test_damaged_bytes_are_rejected_or_decoded_exactly(buffer, data):
    """Replacing any part of a buffer never gives a list that the bytes do not contain."""
    raw, ending = buffer
    start = data.draw(st.integers(0, len(raw)))
    end = data.draw(st.integers(start, len(raw)))
    raw = raw[:start] + data.draw(st.binary(max_size=4) | st.just(b"\0\0")) + raw[end:]
    with suppress(MalformedList):
        listed = decode_list(raw, ending)

        assert encode_list(listed, ending) == raw or (not listed and set(raw) <= {0})


@given(buffers())
def test_decode_then_encode_returns_the_bytes(buffer):
    """Encoding a decoded list returns its bytes, except that an empty list has several forms."""
    data, ending = buffer
    listed = decode_list(data, ending)

    assert encode_list(listed, ending) == data or (not listed and set(data) <= {0})


@given(strings, endings, st.randoms(use_true_random=False))
def test_the_size_does_not_depend_on_the_order(
    listed: list[str], ending: Ending, order: random.Random
) -> None:
    """A list takes as many bytes in any order: two for each character and each terminator."""
    shuffled = order.sample(listed, len(listed))
    characters = sum(len(one.encode("utf-16-le", "surrogatepass")) // 2 + 1 for one in listed)

    assert size_of(shuffled, ending) == size_of(listed, ending)
    assert size_of(listed, ending) == 2 * (characters + (ending is Ending.DOUBLE))


def test_list_ends_with_single_or_double_terminator() -> None:
    """The double terminator ends the last string and the list; the single one only the string."""
    assert encode_list(["A"], Ending.DOUBLE) == b"A\0\0\0\0\0"
    assert encode_list(["A"], Ending.SINGLE) == b"A\0\0\0"


@pytest.mark.parametrize("size", [0, 2, 4])
@pytest.mark.parametrize("ending", Ending)
def test_zero_to_two_terminators_decode_as_empty_list(size: int, ending: Ending) -> None:
    assert decode_list(bytes(size), ending) == ()


@pytest.mark.parametrize(
    ("data", "ending", "message"),
    [
        (b"A\0\0", Ending.DOUBLE, "odd buffer size for UTF-16: 3 bytes"),
        (b"A\0\0\0", Ending.DOUBLE, "the buffer does not end with 2 NUL terminators"),
        (b"A\0", Ending.SINGLE, "the buffer does not end with 1 NUL terminators"),
        (b"A\0\0\0\0\0", Ending.SINGLE, "the list contains an empty string before its end"),
        (
            b"A\0\0\0\0\0B\0\0\0\0\0",
            Ending.DOUBLE,
            "the list contains an empty string before its end",
        ),
        (bytes(6), Ending.DOUBLE, "the list contains an empty string before its end"),
    ],
)
def test_malformed_list_is_rejected_with_reason(data: bytes, ending: Ending, message: str) -> None:
    with pytest.raises(MalformedList) as raised:
        decode_list(data, ending)

    assert str(raised.value) == message


@pytest.mark.parametrize("bad", ["", "A\0B"])
def test_empty_string_or_embedded_nul_is_rejected(bad: str) -> None:
    """An empty string or an embedded NUL would be mistaken for a terminator."""
    with pytest.raises(MalformedList) as raised:
        encode_list(["A", bad])

    assert (
        str(raised.value) == f"invalid MULTI_SZ item {bad!r}: it must not be empty or contain NUL"
    )
