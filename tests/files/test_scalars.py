"""Numbers and strings are accepted only if every format and report can represent them."""

import math

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import checked_number, checked_text, fits_64_bits


@pytest.mark.parametrize("number", [0, -(2**63), 2**64 - 1, 2.5, -0.0])
def test_finite_64_bit_numbers_are_accepted(number: float) -> None:
    assert checked_number(number, str(number), "a.json", 1) == number


@pytest.mark.parametrize("number", [-(2**63) - 1, 2**64, math.inf, -math.inf, math.nan])
def test_unrepresentable_numbers_are_rejected(number: float) -> None:
    """The error quotes the number as it was written."""
    with pytest.raises(UnusableInput) as refused:
        checked_number(number, "1e999", "a.json", 4)

    assert str(refused.value) == (
        'a.json:4: got unsupported number "1e999"; allowed: a finite number; integers must be '
        "from -9223372036854775808 to 18446744073709551615; next: correct the number, or put it "
        "in double quotes if it is text"
    )


def test_integer_range_is_inclusive() -> None:
    assert fits_64_bits(2**64 - 1)
    assert not fits_64_bits(2**64)


def test_lone_surrogate_is_rejected() -> None:
    with pytest.raises(UnusableInput) as refused:
        checked_text("a\ud800", "a.json", 2)

    assert checked_text("ä\N{GRINNING FACE}", "a.json", 2) == "ä\N{GRINNING FACE}"
    assert str(refused.value) == (
        r'a.json:2: got unpaired surrogate in "a\ud800"; allowed: valid Unicode text; next: '
        r"complete or remove the unpaired escape in the range \uD800 to \uDFFF"
    )
