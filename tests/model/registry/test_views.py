"""Tests that every alias of a registry key maps to the same canonical path."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt_model.names import Path, fold_path, parse_path
from clusckpt_model.registry import (
    REDIRECTED_KEYS,
    SHARED_KEYS,
    canonical,
    find,
    in_32bit_view,
    is_shared,
    tree_from_written,
)
from clusckpt_spec.formats.cluster import View

NAMES = (
    "Software",
    "SYSTEM",
    "wow6432node",
    "Classes",
    "CLSID",
    "Policies",
    "Microsoft",
    "RPC",
    "CurrentControlSet",
    "ControlSet001",
    "controlset002",
    "X",
)
VIEWS: tuple[View, ...] = ("native", "32", "64")

tails = st.lists(st.sampled_from(NAMES), max_size=4).map(tuple)
table = st.sampled_from(sorted(SHARED_KEYS | REDIRECTED_KEYS))
paths: st.SearchStrategy[Path] = st.one_of(
    st.builds(lambda top, tail: (top, *tail), st.sampled_from(NAMES[:2]), tails),
    st.builds(lambda key, tail: (*key, *tail), table, tails),
)
views = st.sampled_from(VIEWS)


@given(paths, views)
def test_canonical_is_idempotent(path: Path, view: View) -> None:
    """This holds in the native view and in the view that the path was given in."""
    lies = canonical(path, view)

    assert canonical(lies) == lies
    assert canonical(lies, view) == lies


@given(paths)
def test_native_view_is_the_identity(path: Path) -> None:
    """The only exception is a path through the current control set."""
    controlled = fold_path(path[:2]) == ("SYSTEM", "CONTROLSET001")

    assert canonical(path, "64") == canonical(path)
    assert (canonical(path) == path) is not controlled
    assert len(canonical(path)) == len(path)


@given(paths, paths)
def test_views_overlap_only_on_shared_or_wow6432node_keys(one: Path, other: Path) -> None:
    narrow, wide = fold_path(canonical(one, "32")), fold_path(canonical(other))
    through = fold_path(other[:2]) == ("SOFTWARE", "WOW6432NODE")

    assert narrow != wide or is_shared(fold_path(other)) or through


@given(paths)
def test_path_is_same_in_both_views_unless_redirected(path: Path) -> None:
    through = fold_path(path[:2]) == ("SOFTWARE", "WOW6432NODE")

    assert (canonical(path, "32") == canonical(path)) is (is_shared(fold_path(path)) or through)


@given(paths, views)
def test_x86_has_one_view(path: Path, view: View) -> None:
    assert canonical(path, view, platform="x86") == canonical(path)


@pytest.mark.parametrize(
    ("key", "lies"),
    [
        ("Software", r"Software\Wow6432Node"),
        (r"software\Acme", r"software\Wow6432Node\Acme"),
        (r"Software\wow6432node\X", r"Software\wow6432node\X"),
        (r"Software\Microsoft\X", r"Software\Wow6432Node\Microsoft\X"),
        (r"SOFTWARE\MICROSOFT\MSMQ\Parameters", r"SOFTWARE\MICROSOFT\MSMQ\Parameters"),
        (r"Software\Policies\Acme", r"Software\Policies\Acme"),
        (r"Software\Classes\.txt", r"Software\Classes\.txt"),
        (r"Software\Classes\CLSID\{0}", r"Software\Wow6432Node\Classes\CLSID\{0}"),
        (r"System\ControlSet001\Services", r"System\CurrentControlSet\Services"),
        (r"System\ControlSet002\Services", r"System\ControlSet002\Services"),
        (r"Security\Software", r"Security\Software"),
    ],
)
def test_32bit_view_redirects_to_wow6432node(key: str, lies: str) -> None:
    """A key of the 32-bit view lies below Wow6432Node, unless both views share it."""
    assert in_32bit_view(parse_path(key)) == parse_path(lies)


def test_another_control_set_can_be_current() -> None:
    """CurrentControlSet is an alias only for the control set in use."""
    first, second = ("System", "ControlSet001", "X"), ("System", "ControlSet002", "X")

    assert canonical(second, current_set=2) == ("System", "CurrentControlSet", "X")
    assert canonical(first, current_set=2) == first


def test_header_trees_use_canonical_paths() -> None:
    """A key declared under a numbered control set is found under CurrentControlSet."""
    tree = tree_from_written({r"System\ControlSet001\Services\X": {"Start": 4}})
    there = find(tree, ("System", "CurrentControlSet", "Services", "X"))

    assert there is not None
    assert find(tree, ("System", "ControlSet001")) is None


def test_no_key_is_both_shared_and_redirected() -> None:
    """Every shared or redirected key is also under Software."""
    assert SHARED_KEYS.isdisjoint(REDIRECTED_KEYS)
    assert {key[0] for key in SHARED_KEYS | REDIRECTED_KEYS} == {"SOFTWARE"}
