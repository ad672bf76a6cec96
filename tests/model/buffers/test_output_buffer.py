"""Tests for the results of GET control codes by output buffer size, under every choice."""

from collections.abc import Mapping
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.buffers import (
    Ending,
    Listing,
    ListResult,
    OutputBuffer,
    allowed_sizes,
    decode_list,
    list_results,
)
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.readings import MSCS_PAGE, Reading

ACME = (("Software\\Acme",),)
ACME_SIZE = 30
NULL = OutputBuffer(0, is_null=True)

rank = st.lists(
    st.text(st.characters(exclude_categories=["Cs"], exclude_characters="\0"), min_size=1),
    min_size=1,
    max_size=3,
).map(lambda listed: tuple(sorted(listed)))
ranks = st.lists(rank, max_size=3).map(tuple)


def read_as(choices: Mapping[AmbiguityID, str]) -> Reading:
    """Return the mscs-page reading with some choices replaced."""
    return replace(MSCS_PAGE, choices={**MSCS_PAGE.choices, **choices})


def summarize_results(
    listed: tuple[tuple[str, ...], ...],
    buffer: OutputBuffer,
    choices: Mapping[AmbiguityID, str] | None = None,
) -> dict[Status, set[int]]:
    """Return the possible values of lpcbBytesReturned for each result."""
    possible = list_results(listed, buffer, read_as(choices or {}))
    return {one.status: set(one.listing.sizes) if one.listing else set() for one in possible}


@pytest.mark.parametrize(
    ("size", "status"),
    [
        (0, Status.ERROR_MORE_DATA),
        (ACME_SIZE - 1, Status.ERROR_MORE_DATA),
        (ACME_SIZE, Status.ERROR_SUCCESS),
        (2**32 - 1, Status.ERROR_SUCCESS),
    ],
)
def test_small_buffer_returns_required_size(size: int, status: Status) -> None:
    assert summarize_results(ACME, OutputBuffer(size)) == {status: {ACME_SIZE}}


def test_unknown_buffer_size_allows_success_or_more_data() -> None:
    assert summarize_results(ACME, OutputBuffer()) == {
        Status.ERROR_SUCCESS: {ACME_SIZE},
        Status.ERROR_MORE_DATA: {ACME_SIZE},
    }


@given(ranks, st.sampled_from(Ending), st.integers(0, 100))
def test_output_fits_buffer_and_contains_the_list(
    listed: tuple[tuple[str, ...], ...], ending: Ending, size: int
) -> None:
    reading = read_as({AmbiguityID.A18: ending.value})
    for answer in list_results(listed, OutputBuffer(size), reading):
        listing = answer.listing

        assert listing is not None
        assert listing.is_written == (answer.status is Status.ERROR_SUCCESS)
        assert len(listing.example) <= size
        assert listing.fault(listing.example) is None or not listing.is_written
        if listing.is_written:
            assert listing.admits(decode_list(listing.example, ending))
            assert len(listing.example) in listing.sizes


@given(ranks)
def test_every_buffer_has_a_result(listed: tuple[tuple[str, ...], ...]) -> None:
    """Every buffer has at least one result, and no status appears twice."""
    for buffer in (OutputBuffer(), OutputBuffer(0), OutputBuffer(3), NULL):
        statuses = [one.status for one in list_results(listed, buffer, MSCS_PAGE)]

        assert statuses
        assert len(statuses) == len(set(statuses))


@pytest.mark.parametrize(
    ("choice", "expected"),
    [
        (
            "either",
            {Status.ERROR_SUCCESS: {0, ACME_SIZE}, Status.ERROR_MORE_DATA: {ACME_SIZE}},
        ),
        ("success", {Status.ERROR_SUCCESS: {0, ACME_SIZE}}),
        ("more-data", {Status.ERROR_MORE_DATA: {ACME_SIZE}}),
    ],
)
def test_null_buffer_status_depends_on_the_choice(
    choice: str, expected: dict[Status, set[int]]
) -> None:
    """A NULL buffer of size zero returns success, the required size, or either (A17)."""
    assert summarize_results(ACME, NULL, {AmbiguityID.A17: choice}) == expected
    assert (
        summarize_results(ACME, OutputBuffer(is_null=True), {AmbiguityID.A17: choice}) == expected
    )


def test_nothing_is_written_without_a_buffer() -> None:
    written = [one.listing.is_written for one in list_results(ACME, NULL, MSCS_PAGE) if one.listing]

    assert written == [False, False]


def test_null_buffer_with_nonzero_size_fails() -> None:
    buffer = OutputBuffer(8, is_null=True)

    assert list(list_results(ACME, buffer, MSCS_PAGE)) == [
        ListResult(Status.UNSPECIFIED_FAILURE, None)
    ]


@pytest.mark.parametrize(
    ("choice", "forms"),
    [
        ("any-empty-form", {0, 2, 4}),
        ("no-bytes", {0}),
        ("one-terminator", {2}),
        ("two-terminators", {4}),
    ],
)
def test_empty_list_encoding_depends_on_the_choice(choice: str, forms: set[int]) -> None:
    """An empty list has no bytes, one terminator or two, or any of these (A16)."""
    reading = {AmbiguityID.A16: choice}

    assert summarize_results((), OutputBuffer(8), reading) == {Status.ERROR_SUCCESS: forms}
    assert summarize_results((), OutputBuffer(), reading)[Status.ERROR_SUCCESS] == forms


def test_empty_list_can_exceed_the_buffer() -> None:
    """An encoding that does not fit returns its size; one that fits returns success."""
    assert summarize_results((), OutputBuffer(2)) == {
        Status.ERROR_SUCCESS: {0, 2},
        Status.ERROR_MORE_DATA: {4},
    }
    assert summarize_results(
        (), NULL, {AmbiguityID.A16: "no-bytes", AmbiguityID.A17: "more-data"}
    ) == {Status.ERROR_SUCCESS: {0}}


@pytest.mark.parametrize(
    ("choice", "size"), [("double-terminator", ACME_SIZE), ("single-terminator", ACME_SIZE - 2)]
)
def test_final_terminator_adds_two_bytes(choice: str, size: int) -> None:
    """A list without the last terminator is two bytes shorter (A18)."""
    assert allowed_sizes(ACME, read_as({AmbiguityID.A18: choice})) == {size}


def test_strings_are_ordered_by_rank() -> None:
    """Strings of one rank come in any order, and before those of the next."""
    listing = Listing((("A", "B"), ("C",)), frozenset({14}), Ending.DOUBLE, is_written=True)

    assert listing.strings == ("A", "B", "C")
    assert [listing.admits(one) for one in (("B", "A", "C"), ("A", "C", "B"))] == [True, False]
    assert [listing.admits(one) for one in (("A", "B"), ("A", "B", "C", "C"))] == [False, False]


def test_listing_reports_encoding_errors() -> None:
    """Encoding errors are checked separately from the contents of the list."""
    listing = Listing((), frozenset({2}), Ending.DOUBLE, is_written=True)

    assert listing.fault(bytes(2)) is None
    assert listing.fault(bytes(4)) == "an empty list of 4 bytes"
    assert listing.fault(b"A") == "odd buffer size for UTF-16: 1 bytes"
