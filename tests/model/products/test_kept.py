"""Tests that a restore keeps excluded keys and replaces everything else with the stored copy."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.key_filters import merge_excluded, replicated_part
from clusckpt_model.names import FoldedPath, fold_path, parse_path
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find, put_key, value_of
from clusckpt_spec.readings import MSCS, Product

ROOT = fold_path(parse_path("Software\\Acme"))
KEYS = [("A",), ("B",), ("A", "A"), ("A", "B"), ("a", "b", "A"), ("B", "a")]
PRODUCTS = [
    MSCS,
    Product(exclude_keys=("Software\\Acme\\A",)),
    Product(exclude_keys=("software\\acme\\a\\b",)),
    Product(exclude_keys=("Software\\Acme\\B", "Software\\Acme")),
    Product(ignore_subkeys=("Software\\ACME",)),
]
"""Of these, none excludes a key whose parent it replicates and a copy may lack."""


@st.composite
def trees(draw: st.DrawFn) -> RegistryKey:
    """Generate a small tree whose numbers identify the origin of each value."""
    tree = EMPTY_KEY.with_value(value_of("v", draw(st.integers(0, 9))))
    for path in draw(st.lists(st.sampled_from(KEYS), max_size=4)):
        tree = put_key(tree, path, EMPTY_KEY.with_value(value_of("v", draw(st.integers(0, 9)))))
    return tree


def part(tree: RegistryKey, product: Product) -> RegistryKey:
    """The replicated part of a tree under the one root."""
    return replicated_part(tree, ROOT, [ROOT], product)


def test_restore_preserves_excluded_key() -> None:
    """A restore leaves an excluded key unchanged, including its case."""
    local = put_key(EMPTY_KEY, ("Cache",), EMPTY_KEY.with_value(value_of("v", "local")))
    copy = put_key(EMPTY_KEY, ("Ports",), EMPTY_KEY)
    product = Product(exclude_keys=("SOFTWARE\\ACME\\CACHE",))
    after = merge_excluded(copy, local, ROOT, [ROOT], product)

    assert after == put_key(local, ("Ports",), EMPTY_KEY)
    assert after.subkeys[fold_path(("Cache",))[0]][0] == "Cache"


def test_restore_without_excludes_keeps_no_local_key() -> None:
    local = put_key(EMPTY_KEY, ("Cache",), EMPTY_KEY)

    assert merge_excluded(EMPTY_KEY, local, ROOT, [ROOT], MSCS) == EMPTY_KEY


def test_restore_creates_missing_parent_of_excluded_key() -> None:
    """An excluded key is preserved even if the stored copy lacks its parent."""
    roots = [ROOT]
    local = put_key(EMPTY_KEY, ("A", "B", "C"), EMPTY_KEY)
    product = Product(exclude_keys=("Software\\Acme\\A\\B\\C",))
    after = merge_excluded(EMPTY_KEY, local, ROOT, roots, product)

    assert find(after, ("A", "B", "C")) == EMPTY_KEY


@pytest.mark.gate
@given(local=trees(), stored=trees(), product=st.sampled_from(PRODUCTS))
def test_replicated_part_equals_copy_after_restore(
    local: RegistryKey, stored: RegistryKey, product: Product
) -> None:
    """After a restore the replicated part is the copy, and what is not replicated is unchanged."""
    copy = part(stored, product)
    after = merge_excluded(copy, local, ROOT, [ROOT], product)

    assert part(after, product) == copy
    assert merge_excluded(part(local, product), after, ROOT, [ROOT], product) == local


@given(local=trees(), product=st.sampled_from(PRODUCTS), other=st.sampled_from(KEYS))
def test_restoring_a_fresh_copy_changes_nothing(
    local: RegistryKey, product: Product, other: FoldedPath
) -> None:
    roots = [ROOT, fold_path(("Other", *other))]
    copy = replicated_part(local, ROOT, roots, product)

    assert merge_excluded(copy, local, ROOT, roots, product) == local
