"""Tests that only an open or unwritable key blocks a tree."""

from dataclasses import replace

import pytest

from clusckpt.examples import two_nodes
from clusckpt_model.blocking import blocked_keys, is_blocked, without_blocks
from clusckpt_model.names import FoldedPath, fold, fold_path, parse_path
from clusckpt_model.state import Node

OPEN, DENIED = fold_path(("Software", "A", "Open")), fold_path(("Software", "B"))


@pytest.fixture
def node() -> Node:
    """A node with one open key and one that the cluster service may not write."""
    bare = two_nodes().nodes[fold("N1")]
    return replace(bare, opened=frozenset({OPEN}), denied=frozenset({DENIED}))


@pytest.mark.parametrize(
    ("root", "expected"),
    [
        ("Software", [OPEN, DENIED]),
        (r"Software\A", [OPEN]),
        (r"Software\A\Open", [OPEN]),
        (r"Software\B", [DENIED]),
        (r"Software\A\Open\Below", []),
        (r"Software\C", []),
    ],
)
def test_tree_is_blocked_only_by_its_root_or_subkeys(
    node: Node, root: str, expected: list[FoldedPath]
) -> None:
    assert blocked_keys(node, fold_path(parse_path(root))) == expected


def test_open_and_unwritable_keys_are_blocked(node: Node) -> None:
    assert blocked_keys(node, OPEN[:1]) == [OPEN, DENIED]
    assert is_blocked(node, OPEN)
    assert is_blocked(node, DENIED)
    assert not is_blocked(node, OPEN[:-1])


def test_without_blocks_clears_only_the_given_tree(node: Node) -> None:
    assert without_blocks(node, OPEN[:-1]) == replace(node, opened=frozenset())
    assert without_blocks(node, DENIED) == replace(node, denied=frozenset())
