"""Documents are built from tokens; duplicate keys and deep nesting are rejected."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import DEPTH_LIMIT, Token, assemble
from tests.support.messages import assert_facts


def test_tokens_are_assembled_into_objects_and_lists() -> None:
    steps = [
        Token("mapping", 1),
        Token("scalar", 1, "nodes"),
        Token("sequence", 1),
        Token("scalar", 2, "N1"),
        Token("scalar", 3, None),
        Token("end", 4),
        Token("scalar", 5, "name"),
        Token("scalar", 5, ""),
        Token("end", 6),
    ]

    assert assemble(steps, "a.json") == {"nodes": ["N1", None], "name": ""}


def test_empty_token_stream_gives_null() -> None:
    assert assemble([], "a.yaml") is None


def test_duplicate_key_is_rejected() -> None:
    """The error has the line of the second key."""
    steps = [
        Token("mapping", 1),
        Token("scalar", 2, "name"),
        Token("scalar", 2, "a"),
        Token("scalar", 3, "name"),
    ]
    with pytest.raises(UnusableInput) as refused:
        assemble(steps, "a.yaml")

    assert_facts(str(refused.value), "a.yaml:3:", 'duplicate key "name"', "unique", "remove one")


@pytest.mark.parametrize("key", [Token("scalar", 2, 7), Token("scalar", 2), Token("mapping", 2)])
def test_non_string_key_is_rejected(key: Token) -> None:
    """A number, null or an object is not a valid key."""
    with pytest.raises(UnusableInput) as refused:
        assemble([Token("mapping", 1), key], "a.yaml")

    assert_facts(str(refused.value), "a.yaml:2:", "non-string key", "strings", "double quotes")


def test_nesting_depth_is_limited() -> None:
    """Nesting at the limit is accepted, and one more level is rejected."""
    deep = [Token("sequence", 1)] * DEPTH_LIMIT
    with pytest.raises(UnusableInput) as refused:
        assemble([*deep, Token("mapping", 9)], "a.yaml")

    assert isinstance(assemble([*deep, Token("scalar", 1, 1)], "a.yaml"), list)
    assert_facts(str(refused.value), "a.yaml:9:", "deeper than 32", "at most 32", "right file")
