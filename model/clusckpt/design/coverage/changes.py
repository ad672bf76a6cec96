"""The differences between two versions of a registry key, as table rows."""

from collections.abc import Iterator

from clusckpt.core.names import Path, join_path
from clusckpt.core.registry import EMPTY_KEY, RegistryKey, Value
from clusckpt.importers.hives.pending_restores import compare_trees
from clusckpt.importers.hives.tree_builder import describe_difference, describe_value

Row = tuple[str, str, str, str]
"""A key, the name of a value (empty for the key itself), and what is there before and after."""


def changed_rows(
    path: Path, before: RegistryKey | None, after: RegistryKey | None, *, hidden: bool
) -> Iterator[Row]:
    """Yield what differs under a key. With `hidden`, values hold hashes instead of contents."""
    if before is None and after is None:
        return
    found = compare_trees(before, after or EMPTY_KEY)
    for subkey in found.created:
        yield join_path((*path, *subkey)), "", "no such key", "present"
    for subkey in found.deleted if after is not None else ((),):
        yield join_path((*path, *subkey)), "", "present", "no such key"
    for value in found.values:
        if value.live and value.saved and not hidden:
            old, new = describe_difference(value.live, value.saved)
        else:
            old, new = (_described(each, hidden=hidden) for each in (value.live, value.saved))
        yield join_path((*path, *value.key)), value.name or "(Default)", old, new


def _described(value: Value | None, *, hidden: bool) -> str:
    if value is None:
        return "no such value"
    return f"hidden value {value.content[:4].hex()}" if hidden else describe_value(value)
