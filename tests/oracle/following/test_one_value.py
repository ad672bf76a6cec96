"""A view of one value forgets the other data, but not which keys exist above that value."""

from clusckpt.oracle.following.bounds.one_value import OneValue
from clusckpt_model.registry import key_path

ROOT = "SOFTWARE\\APP"
VIEW = OneValue(key_path(f"{ROOT}\\KEPT"), "v", 1, frozenset({key_path(ROOT)}), None)


def test_another_subkey_counts_only_as_its_root():
    assert VIEW.tree({f"{ROOT}\\OTHER\\DEEP": {"v": 1}}) == {ROOT: {}}
    assert VIEW.observed({f"{ROOT}\\OTHER": {"v": 1}, ROOT: {"v": 1}}) == {ROOT: {}}
