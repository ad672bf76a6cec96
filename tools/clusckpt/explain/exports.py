"""Read the setting from registry exports and stored copies, and compare those files."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import combinations
from typing import Final

from clusckpt.design.plans import Placeholder, key_path
from clusckpt.design.review.inputs.review_input import ReviewInput
from clusckpt.explain.nodes import comparable
from clusckpt.explain.topology import Topology
from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import ExportedKey
from clusckpt.importers.hives.pending_restores import (
    Restore,
    change_rows,
    compare_trees,
    roots_in_database,
)
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt_model.names import Path, fold, fold_path, join_path, lies_under, parse_path
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, canonical, find
from clusckpt_spec.formats.values import RegistryType

MACHINE: Final = "HKEY_LOCAL_MACHINE"


@dataclass(frozen=True, slots=True)
class Comparison:
    """Every value that differs between two files; `titles` name the files."""

    titles: tuple[str, str]
    rows: tuple[tuple[str, str, str, str], ...]


def live_keys(given: ReviewInput) -> list[ExportedKey]:
    """Return the keys that were exported from nodes."""
    return [key for file in given.facts for key in file.keys if key.key is not None]


def tree_at(export: ExportedKey, key: Path) -> RegistryKey | None:
    """Return a key's tree, which is empty if it is missing; None if the file is of another key."""
    if export.key is None:
        return None
    top = fold_path(canonical(export.key))
    path = fold_path(canonical(key))
    if not lies_under(top, path):
        return None
    return find(export.tree, path[len(top) :]) or EMPTY_KEY


def value_in(export: ExportedKey, key: str, name: str) -> str | None:
    """Return a value as `--now` would give it; None if the file has no such text for it."""
    tree = tree_at(export, parse_path(key)) if key and name else None
    if tree is None:
        return None
    value = tree.values.get(fold("" if name.lower() == "(default)" else name))
    if value is None:
        return "" if export.whole else None
    if value.type in {RegistryType.REG_DWORD, RegistryType.REG_QWORD}:
        return str(int.from_bytes(value.content[:8], "little"))
    if value.type in {RegistryType.REG_SZ, RegistryType.REG_EXPAND_SZ}:
        return comparable(value.content.decode("utf-16-le", "replace").removesuffix("\0"))
    return None


def keys_with(export: ExportedKey, name: str) -> list[str]:
    """Return the keys of a file that have a value with this name, or without one, any value."""
    values = compare_trees(None, export.tree).values
    top = export.key or ()
    named = (value for value in values if not name or fold(value.name) == fold(name))
    return [join_path((*top, *value.key)) for value in named]


def stored_copies(given: ReviewInput, topology: Topology, setting: str) -> list[ExportedKey]:
    """Return the hives, each with its root if the input shows it. A hive does not record that."""
    hives = [key for file in given.facts for key in file.keys if key.key is None]
    roots = roots_in_database(given.facts, hives)
    if roots == [None]:
        roots = [_likely_root(hives[0], live_keys(given), topology, setting)]
    return [replace(hive, key=root) for hive, root in zip(hives, roots, strict=True)]


def _likely_root(
    hive: ExportedKey, exports: list[ExportedKey], topology: Topology, setting: str
) -> Path | None:
    """Return the root of the setting's checkpoint, unless the contents are those of another key."""
    names = _names(hive.tree)
    if topology.listed is False or len({fold(entry.key) for _, entry in topology.holders}) > 1:
        return None
    if isinstance(topology.root, Placeholder):
        alike = {export.key for export in exports if _names(export.tree) == names}
        if roots := topology.roots_of_group():
            alike = {key for key in alike if key and fold_path(canonical(key)) in roots}
        return alike.pop() if len(alike) == 1 else None
    root = parse_path(topology.root)
    places = keys_with(ExportedKey(hive.tree, root), setting)
    if setting and places and key_path(topology.key) not in map(key_path, places):
        return None
    live = {*_names(tree_at(export, root) or EMPTY_KEY) for export in exports}
    return None if live and live.isdisjoint(names) else root


def _names(tree: RegistryKey) -> set[str]:
    return {*tree.values, *tree.subkeys}


def for_comparison(stored: list[ExportedKey], exports: list[ExportedKey]) -> list[ExportedKey]:
    """Pair the only stored copy with the only exported key, if its own key is unknown.

    That guess is good enough to show differences, but not to write a file for `reg import`.
    """
    keys = {fold_path(export.key or ()) for export in exports}
    if len(stored) == len(keys) == 1 and stored[0].key is None:
        return [replace(stored[0], key=exports[0].key)]
    return stored


def compare(left: ExportedKey, right: ExportedKey) -> Restore | None:
    """Compare the tree that two files have in common, if there is one."""
    key = max(right.key or (), left.key or (), key=len)
    first = tree_at(left, key)
    second = tree_at(right, key)
    if first is None or second is None:
        return None
    return Restore("", join_path(key), left.file, compare_trees(first, second))


def comparisons(given: ReviewInput, stored: list[ExportedKey]) -> Iterator[Comparison]:
    """Compare stored copies with what nodes have, and exports with each other."""
    exports = live_keys(given)
    stored = for_comparison(stored, exports)
    pairs = [(export, copy, "the stored copy") for copy in stored for export in exports]
    pairs += ((left, right, right.file) for left, right in combinations(exports, 2))
    for left, right, title in pairs:
        if found := compare(left, right):
            yield Comparison((f"in {left.file}", f"in {title}"), tuple(change_rows(found)))


def other_differences(files: list[ExportedKey], topology: Topology, setting: str) -> list[str]:
    """Return the other values that a capture would store, and on which the files disagree."""
    names = set()
    # An unknown root may lie above the key.
    is_unknown = isinstance(topology.holders[0][1].key, Placeholder)
    root = () if is_unknown else key_path(topology.root)
    own = (key_path(topology.key), fold(setting))
    for left, right in combinations(files, 2):
        found = compare(left, right)
        if not found:
            continue
        for key, name, _, _ in change_rows(found):
            if key and lies_under(root, key_path(key)) and (key_path(key), fold(name)) != own:
                names.add(f"{key}\\{name}")
    return sorted(names)


def stored_copy_as_reg(given: ReviewInput, stored: list[ExportedKey]) -> bytes:
    """Return the stored copy as a file for `reg import`.

    Raises:
        UnusableInput: the files have no stored copy, or several, or its key is unknown.
    """
    allowed = "one stored copy (a file such as 00000001.CPT)"
    if len(stored) != 1:
        came = f"{len(stored) or 'no'} stored copies"
        raise UnusableInput(given.files[0], None, came, allowed, "pass exactly one with --file")
    (copy,) = stored
    if copy.key is None:
        advice = "pass the key with --key, as Get-ClusterCheckpoint lists it"
        came = "a stored copy that does not name its key, and matches no key of the input"
        raise UnusableInput(copy.file, None, came, allowed, advice)
    return format_reg_file(copy.tree, (MACHINE, *copy.key))
