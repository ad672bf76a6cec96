"""Tests for the operations on immutable registry trees."""

import pytest

from clusckpt.core.registry import EMPTY_KEY, delete_key, find, put_key, value_of, walk

ACME = ("Software", "Acme")


def test_missing_parent_keys_are_created() -> None:
    tree = put_key(EMPTY_KEY, ACME, EMPTY_KEY.with_value(value_of("v", "x")))

    assert find(tree, ("Software",)) is not None
    assert [path for path, _ in walk(tree)] == [(), ("SOFTWARE",), ("SOFTWARE", "ACME")]


@pytest.mark.rule("CKPT-NAMES-CASELESS")
def test_names_keep_the_case_they_were_created_with() -> None:
    """Lookup is case-insensitive, and using another case does not rename the key."""
    tree = put_key(EMPTY_KEY, ACME, EMPTY_KEY)
    again = put_key(tree, ("SOFTWARE", "ACME"), EMPTY_KEY)

    assert again == tree


def test_missing_key_differs_from_empty_key() -> None:
    tree = put_key(EMPTY_KEY, ACME, EMPTY_KEY)

    assert find(tree, ACME) == EMPTY_KEY
    assert find(tree, ("Software", "Other")) is None


def test_deleting_a_key_deletes_its_subkeys() -> None:
    tree = put_key(EMPTY_KEY, (*ACME, "Sub"), EMPTY_KEY)
    without = delete_key(tree, ACME)

    assert find(without, (*ACME, "Sub")) is None
    assert find(without, ("Software",)) == EMPTY_KEY
    assert delete_key(without, ACME) == without


def test_setting_a_value_matches_name_case_insensitively() -> None:
    """Setting a value of the same name in another case replaces it and keeps its name."""
    key = EMPTY_KEY.with_value(value_of("Start", 3)).with_value(value_of("START", 4))

    assert [value.name for value in key.values.values()] == ["Start"]
    assert key.without_value("sTART") == EMPTY_KEY
