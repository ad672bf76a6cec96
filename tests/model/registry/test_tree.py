"""Tests for the operations on immutable registry trees."""

import pickle
from random import Random

import pytest
from msgspec.structs import force_setattr

from clusckpt_model.registry import (
    EMPTY_KEY,
    RegistryKey,
    Value,
    delete_key,
    find,
    put_key,
    value_of,
    walk,
)

ACME = ("Software", "Acme")


def test_missing_parent_keys_are_created() -> None:
    tree = put_key(EMPTY_KEY, ACME, EMPTY_KEY.with_value(value_of("v", "x")))

    assert find(tree, ("Software",)) is not None
    assert [path for path, _ in walk(tree)] == [(), ("SOFTWARE",), ("SOFTWARE", "ACME")]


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


def test_a_wide_key_has_the_same_hash_however_it_was_built() -> None:
    """Its hash is updated by each change, and must equal the one computed from its entries."""
    random, tree = Random(0), EMPTY_KEY  # noqa: S311 - repeatable
    for number in range(300):
        name, earlier = f"n{random.randrange(15)}", tree
        tree = random.choice(
            [
                tree.with_value(Value(name, 3, bytes([number % 3]))),
                tree.without_value(name),
                put_key(tree, (name, f"below{number % 3}"), EMPTY_KEY),
                put_key(tree, (name,), EMPTY_KEY),
                delete_key(tree, (name,)),
            ]
        )
        rebuilt = RegistryKey(tree.values, tree.subkeys)

        assert not tree != RegistryKey(tree.values, tree.subkeys)  # noqa: SIM202 - it has its own method
        assert (hash(tree), tree) == (hash(rebuilt), rebuilt)
        assert (tree == earlier) == (
            (tree.values, tree.subkeys) == (earlier.values, earlier.subkeys)
        )


@pytest.mark.parametrize(
    "other",
    [
        EMPTY_KEY,
        put_key(EMPTY_KEY, ("b",), EMPTY_KEY),
        put_key(EMPTY_KEY, ("A",), EMPTY_KEY),
        put_key(EMPTY_KEY, ("a",), EMPTY_KEY.with_value(Value("v", 3, b""))),
    ],
)
def test_keys_with_the_same_hash_can_differ(other: RegistryKey) -> None:
    tree = put_key(EMPTY_KEY, ("a",), EMPTY_KEY)

    assert RegistryKey(other.values, other.subkeys, known_hash=hash(tree)) != tree


def test_the_deepest_trees_can_be_compared() -> None:
    first, second = (put_key(EMPTY_KEY, ("x",) * 512, RegistryKey()) for _ in range(2))

    assert first == second


def test_a_pickled_key_does_not_keep_its_hash() -> None:
    """Hashes of strings differ between processes."""
    tree = put_key(EMPTY_KEY, ("a",), EMPTY_KEY)
    hash(tree)
    copy = pickle.loads(pickle.dumps(tree))  # noqa: S301 - our own data

    assert (copy.known_hash, copy) == (None, tree)


def wide_tree(last_name: str, levels: int) -> RegistryKey:
    """Return a tree that has more subkeys on each level than are compared one by one."""
    siblings = EMPTY_KEY
    for number in range(40):
        siblings = put_key(siblings, (f"K{number}",), EMPTY_KEY)
    tree = put_key(siblings, (last_name,), EMPTY_KEY)
    for _ in range(levels):
        tree = put_key(siblings, ("Next",), tree)
    return tree


@pytest.mark.parametrize("levels", [0, 510])
def test_wide_trees_are_compared_by_their_contents(levels: int) -> None:
    """The spelling of a name counts, and equal hashes prove nothing."""
    tree, same, other = (wide_tree(name, levels) for name in ("Last", "Last", "LAST"))
    force_setattr(other, "known_hash", hash(tree))

    assert tree == same
    assert tree != other
