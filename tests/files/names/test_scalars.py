"""Numbers and strings are accepted only if every format and report can represent them."""

import math

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import checked_number, checked_text, fits_64_bits
from tests.support.messages import assert_facts


@pytest.mark.parametrize("number", [0, -(2**63), 2**64 - 1, 2.5, -0.0])
def test_finite_64_bit_numbers_are_accepted(number: float) -> None:
    assert checked_number(number, str(number), "a.json", 1) == number


@pytest.mark.parametrize("number", [-(2**63) - 1, 2**64, math.inf, -math.inf, math.nan])
def test_unrepresentable_numbers_are_rejected(number: float) -> None:
    """The error quotes the number as it was written."""
    with pytest.raises(UnusableInput) as refused:
        checked_number(number, "1e999", "a.json", 4)

    error = refused.value
    assert (error.place, error.came) == ("a.json:4", 'unsupported number "1e999"')
    assert_facts(error.allowed, "finite", str(-(2**63)), str(2**64 - 1))
    assert "double quotes" in error.advice


def test_integer_range_is_inclusive() -> None:
    assert fits_64_bits(2**64 - 1)
    assert not fits_64_bits(2**64)


def test_lone_surrogate_is_rejected() -> None:
    with pytest.raises(UnusableInput) as refused:
        checked_text("a\ud800", "a.json", 2)

    assert checked_text("ä\N{GRINNING FACE}", "a.json", 2) == "ä\N{GRINNING FACE}"
    assert_facts(
        str(refused.value),
        "a.json:2:",
        "unpaired surrogate",
        r'"a\ud800"',
        "Unicode",
        "remove",
        r"\uD800 to \uDFFF",
    )
