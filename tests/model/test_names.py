"""Tests that names are compared the way Windows compares them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.names import (
    InvalidPath,
    fold,
    is_under,
    join_path,
    lies_under,
    overlap,
    parse_path,
)


def test_case_does_not_matter() -> None:
    assert fold("SOFTWARE\\Acme") == fold("software\\aCME")


def test_folding_keeps_letters_with_multi_character_uppercase() -> None:
    """A letter whose upper case has two characters stays itself, as in Windows."""
    assert fold("ß") != fold("SS")


@pytest.mark.long
@given(st.text())
def test_folding_is_idempotent_and_keeps_the_length(name: str) -> None:
    assert fold(fold(name)) == fold(name)
    assert len(fold(name)) == len(name)


@pytest.mark.parametrize("text", ["", "\\Software", "Software\\", "Software\\\\Acme", "A\0B"])
def test_invalid_paths_are_refused(text: str) -> None:
    """The cases are an empty component, a NUL and a leading backslash."""
    with pytest.raises(InvalidPath):
        parse_path(text)


@given(st.lists(st.text(st.characters(exclude_characters="\\\0"), min_size=1), min_size=1))
def test_paths_round_trip(components: list[str]) -> None:
    assert parse_path(join_path(tuple(components))) == tuple(components)


def test_trees_that_share_a_key_overlap() -> None:
    """A root overlaps its subkeys, but not a sibling or a key with a longer name."""
    tree, branch, sibling = (fold("A"),), (fold("A"), fold("B")), (fold("AB"),)

    assert lies_under(tree, branch)
    assert overlap(branch, tree)
    assert not overlap(tree, sibling)


@pytest.mark.parametrize(
    ("key", "expected"), [("SOFTWARE\\a", True), ("Software\\A\\B", True), ("Software\\AB", False)]
)
def test_paths_as_text_are_compared_by_whole_names(key, expected):
    assert is_under("Software\\A", key) is expected
