"""`PrefixTree` finds the stored prefixes of a path."""

from clusckpt.design.collisions.graph import PrefixTree
from clusckpt_model.names import FoldedPath, fold_path, parse_path


def path(text: str) -> FoldedPath:
    """A folded path."""
    return fold_path(parse_path(text))


def test_prefixes_are_returned_shortest_first() -> None:
    """The lookup ignores case and includes the path itself."""
    tree = PrefixTree(map(path, (r"A\B\C", r"a\b", r"A\BC", "D")))

    assert list(tree.above(path(r"A\b\c\D"))) == [path(r"A\B"), path(r"A\B\C")]
    assert list(tree.above(path(r"A\B"))) == [path(r"A\B")]


def test_prefixes_match_whole_components_only() -> None:
    tree = PrefixTree(map(path, (r"A\B", r"A\B\C")))

    assert list(tree.above(path(r"A\BC"))) == []
    assert list(tree.above(path("A"))) == []
