"""Tests that the replicated part of a tree omits the keys that the product excludes."""

import pytest

from clusckpt_model.key_filters import replicated_part
from clusckpt_model.names import InvalidPath, fold_path, parse_path
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, put_key, value_of, walk
from clusckpt_spec.readings import MSCS, VCS_REGREP, Product

ROOT = fold_path(parse_path("Software\\Acme"))
TREE = EMPTY_KEY.with_value(value_of("top", 1))
for _path in (("Cache", "Index"), ("Ports",), ("Ports", "Old")):
    TREE = put_key(TREE, _path, EMPTY_KEY.with_value(value_of("v", 2)))


def names(tree: RegistryKey) -> list[str]:
    """The paths of all keys below the top one."""
    return ["\\".join(path) for path, _ in walk(tree) if path]


@pytest.mark.parametrize("product", [MSCS, VCS_REGREP.product], ids=["mscs", "vcs-regrep"])
def test_whole_tree_is_replicated_without_excludes(product: Product) -> None:
    assert replicated_part(TREE, ROOT, [ROOT], product) == TREE


@pytest.mark.parametrize(
    ("exclude", "kept"),
    [
        ("Software\\Acme\\Cache", ["PORTS", "PORTS\\OLD"]),
        ("software\\acme\\CACHE", ["PORTS", "PORTS\\OLD"]),
        ("Software\\Acme\\Ports\\Old", ["CACHE", "CACHE\\INDEX"]),
        ("Software\\Acme", ["CACHE", "CACHE\\INDEX", "PORTS", "PORTS\\OLD"]),
        ("Software\\Other", ["CACHE", "CACHE\\INDEX", "PORTS", "PORTS\\OLD"]),
        ("Software\\Acme\\Gone", ["CACHE", "CACHE\\INDEX", "PORTS", "PORTS\\OLD"]),
    ],
)
def test_excluded_keys_are_left_out(exclude: str, kept: list[str]) -> None:
    """The values of the root itself are always replicated."""
    part = replicated_part(TREE, ROOT, [ROOT], Product(exclude_keys=(exclude,)))

    assert names(part) == kept
    assert part.values == TREE.values


def test_subkeys_are_ignored() -> None:
    """With its subkeys ignored, only the values of a root are replicated; other roots are not."""
    product = Product(ignore_subkeys=("SOFTWARE\\ACME",))
    other = fold_path(parse_path("Software\\Other"))

    assert replicated_part(TREE, ROOT, [ROOT, other], product) == EMPTY_KEY.with_value(
        value_of("top", 1)
    )
    assert replicated_part(TREE, other, [ROOT, other], product) == TREE


def test_invalid_path_in_product_is_rejected() -> None:
    """An invalid path in a product is rejected, not silently ignored."""
    with pytest.raises(InvalidPath, match="not a path relative to HKEY_LOCAL_MACHINE"):
        replicated_part(TREE, ROOT, [ROOT], Product(exclude_keys=("\\Software",)))
