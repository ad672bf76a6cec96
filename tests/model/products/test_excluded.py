"""Tests that key exclusion follows the table in the Veritas RegRep documentation."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.key_filters import effective_excludes
from clusckpt_model.names import FoldedPath, fold_path, lies_under, parse_path


def at(path: str) -> FoldedPath:
    """The folded path of a text."""
    return fold_path(parse_path(path))


ROOT = at("Software\\Acme")
paths = st.lists(st.sampled_from("AB"), min_size=1, max_size=4).map(lambda one: at("\\".join(one)))
several = st.lists(paths, max_size=3)


def is_excluded(roots, excludes, key) -> bool:
    """Return whether a key is excluded from replication."""
    return any(lies_under(top, key) for top in effective_excludes(roots, excludes))


def ignored_excludes(roots, excludes) -> tuple[FoldedPath, ...]:
    """Return the exclusions that have no effect, in the given order."""
    return tuple(key for key in excludes if not effective_excludes(roots, [key]))


def left_out(exclude: str, *keys: str) -> list[bool]:
    """Whether each key is left out when one key is excluded."""
    return [is_excluded([ROOT], [at(exclude)], at(key)) for key in keys]


def test_excluding_a_key_excludes_its_subtree() -> None:
    keys = ("Software\\Acme", "Software\\Acme\\Y", "Software\\Acme\\Y\\Z", "Software\\Acme\\X")

    assert left_out("Software\\Acme\\Y", *keys) == [False, True, True, False]


def test_excluding_a_nested_key_excludes_its_parent() -> None:
    """Excluding a key two levels below the root also excludes its parent and its siblings."""
    keys = ("Software\\Acme", "Software\\Acme\\Y", "Software\\Acme\\Y\\W", "Software\\Acme\\X")

    assert left_out("Software\\Acme\\Y\\Z", *keys) == [False, True, True, False]


def test_exclusion_extends_only_one_level_up() -> None:
    """Excluding a deep key also excludes its parent, but no higher ancestor."""
    keys = ("Software\\Acme\\Y", "Software\\Acme\\Y\\Z", "Software\\Acme\\Y\\Z\\Q")

    assert left_out("Software\\Acme\\Y\\Z\\Q", *keys) == [False, True, True]


@pytest.mark.parametrize("exclude", ["Software\\Acme", "software\\ACME", "Software"])
def test_excluding_root_or_its_ancestor_is_ignored(exclude: str) -> None:
    assert left_out(exclude, "Software\\Acme", "Software\\Acme\\Y") == [False, False]
    assert ignored_excludes([ROOT], [at(exclude)]) == (at(exclude),)


def test_effective_exclude_is_not_reported_as_ignored() -> None:
    """An exclude below the root, or beside every root, is not reported as ignored."""
    assert ignored_excludes([ROOT], [at("Software\\Acme\\Y"), at("Software\\Other")]) == ()


def test_parent_that_is_a_root_is_not_excluded() -> None:
    """The parent of an excluded key is replicated if it is itself a root."""
    roots = [ROOT, at("Software\\Acme\\Y")]

    assert not is_excluded(roots, [at("Software\\Acme\\Y\\Z")], at("Software\\Acme\\Y"))
    assert is_excluded(roots, [at("Software\\Acme\\Y\\Z")], at("Software\\Acme\\Y\\Z"))


def test_all_keys_are_replicated_without_excludes() -> None:
    assert effective_excludes([ROOT], []) == frozenset()
    assert not is_excluded([ROOT], [], ROOT)


@given(roots=several, excludes=several)
def test_roots_are_never_excluded(roots: list[FoldedPath], excludes: list[FoldedPath]) -> None:
    assert [root for root in roots if is_excluded(roots, excludes, root)] == []


@given(roots=several, excludes=several)
def test_every_exclude_works_or_is_reported(
    roots: list[FoldedPath], excludes: list[FoldedPath]
) -> None:
    """A key is excluded exactly if its exclude is not reported as ignored, or another covers it."""
    ignored = set(ignored_excludes(roots, excludes))

    assert all(is_excluded(roots, excludes, key) for key in excludes if key not in ignored)
    assert all(any(lies_under(key, root) for root in roots) for key in ignored)


@pytest.mark.gate
@given(roots=several, excludes=several, key=paths)
def test_subkeys_of_excluded_key_are_excluded(
    roots: list[FoldedPath], excludes: list[FoldedPath], key: FoldedPath
) -> None:
    """Subkeys of an excluded key are excluded too, unless they lead to a root."""
    below = (*key, *at("C"))

    assert not is_excluded(roots, excludes, key) or is_excluded(roots, excludes, below)
