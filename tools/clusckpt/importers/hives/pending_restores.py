"""Compare stored copies with live keys to show what the next restore would overwrite.

This takes three files: the stored copy provides the tree to restore, the cluster database
identifies its key, and an export from a node provides the current contents. The database does not
show the view of a key (A12), so the native view is assumed.

A restore replaces the whole tree, so anything that the stored copy lacks is deleted
(CKPT-TREE-REPLACED).
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusckpt.importers.facts import ExportedKey, Facts, Unread
from clusckpt.importers.hives.tree_builder import describe_difference, describe_value
from clusckpt_model.names import (
    SEPARATOR,
    Folded,
    FoldedPath,
    Path,
    fold,
    fold_path,
    join_path,
    parse_path,
)
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, canonical, find


@dataclass(frozen=True, slots=True)
class ChangedValue:
    """A value that a restore adds, deletes or replaces. `key` is relative to the root.

    `live` is the value before the restore and `saved` the value after it; None means absent.
    """

    key: Path
    live: Value | None
    saved: Value | None

    @property
    def name(self) -> str:
        """The name of the value, empty for the default value of its key."""
        either = self.live or self.saved
        return either.name if either else ""


@dataclass(frozen=True, slots=True)
class Differences:
    """The changes that a restore makes. A created or deleted subtree is listed by its top key."""

    created: tuple[Path, ...]
    deleted: tuple[Path, ...]
    values: tuple[ChangedValue, ...]


def compare_trees(live: RegistryKey | None, saved: RegistryKey) -> Differences:
    r"""Return the changes caused by replacing the live tree with the saved one.

    Args:
        live: the current tree on the node, or None if the key does not exist.
        saved: the stored copy.

    >>> from clusckpt_model.registry import value_of
    >>> port, path = value_of("Port", 80), value_of("Path", "C:\\")
    >>> changes = compare_trees(EMPTY_KEY.with_value(port), EMPTY_KEY.with_value(path))
    >>> [(change.name, change.live is None, change.saved is None) for change in changes.values]
    [('Path', True, False), ('Port', False, True)]
    """
    created: list[Path] = [()] if live is None else []
    deleted: list[Path] = []
    values: list[ChangedValue] = []
    pending: list[tuple[Path, RegistryKey | None, RegistryKey | None]] = [((), live, saved)]
    while pending:
        path, before, after = pending.pop()
        values.extend(_changed_values(path, before or EMPTY_KEY, after or EMPTY_KEY))
        for name, live_key, saved_key in _subkeys(before or EMPTY_KEY, after or EMPTY_KEY):
            pending.append(((*path, name), live_key, saved_key))
            if live_key is None and before is not None:
                created.append((*path, name))
            if saved_key is None and after is not None:
                deleted.append((*path, name))
    values.sort(key=lambda change: (fold_path(change.key), fold(change.name)))
    return Differences(_sorted_paths(created), _sorted_paths(deleted), tuple(values))


def _changed_values(path: Path, live: RegistryKey, saved: RegistryKey) -> Iterator[ChangedValue]:
    for folded in {*live.values, *saved.values}:
        before = live.values.get(folded)
        after = saved.values.get(folded)
        if before is None or after is None or _data(before) != _data(after):
            yield ChangedValue(path, before, after)


def _data(value: Value) -> tuple[int, bytes]:
    """Return the parts of a value to compare. Name case is ignored (CKPT-NAMES-CASELESS)."""
    return value.type, value.content


def _subkeys(
    live: RegistryKey, saved: RegistryKey
) -> Iterator[tuple[str, RegistryKey | None, RegistryKey | None]]:
    """Yield the name, live tree and saved tree of each subkey of either key."""
    for folded in {*live.subkeys, *saved.subkeys}:
        before = live.subkeys.get(folded)
        after = saved.subkeys.get(folded)
        name = (before or after or ("",))[0]
        yield name, before and before[1], after and after[1]


def _sorted_paths(paths: list[Path]) -> tuple[Path, ...]:
    return tuple(sorted(paths, key=fold_path))


@dataclass(frozen=True, slots=True)
class Restore:
    """The effect of restoring one checkpoint on one node.

    `resource` is the resource's name, or its ID if no file has the name. `key` is relative to
    HKEY_LOCAL_MACHINE, and empty if unknown. `live` is the path of the node's export. `assumed` is
    true if the two files were paired only because there are no others. `whole` is false if part of
    the export could not be read.
    """

    resource: str
    key: str
    live: str
    differences: Differences
    assumed: bool = False
    whole: bool = True


@dataclass(frozen=True, slots=True)
class Restores:
    """The restores that could be predicted, and the files that could not be paired."""

    compared: tuple[Restore, ...]
    uncompared: tuple[Unread, ...]


@dataclass(frozen=True, slots=True)
class _DatabaseEntry:
    """The resource and root of a checkpoint, according to the cluster database."""

    resource: str
    key: Path


def predict_restores(files: Iterable[Facts]) -> Restores:
    """Predict, for each stored copy and node, what the next restore would overwrite.

    Args:
        files: the facts from stored copies, live exports and the cluster database.

    >>> from clusckpt_model.registry import EMPTY_KEY
    >>> saved = ExportedKey(EMPTY_KEY, number="00000001")
    >>> live = ExportedKey(EMPTY_KEY, key=("Software", "Acme"))
    >>> predict_restores([Facts(keys=(saved, live))]).compared[0].differences.values
    ()
    """
    known = tuple(files)
    keys = [*facts.keys for facts in known]
    saved = [key for key in keys if key.number]
    live = [key for key in keys if not key.number]
    listed = _database_entries(known, saved)
    by_key = _index_by_key(live)
    compared: list[Restore] = []
    uncompared: list[Unread] = []
    for stored in saved:
        entry = listed.get((fold(stored.resource), fold(stored.number)))
        results = list(_compare_with_exports(stored, entry, by_key)) if entry else []
        if not results and len(saved) == len(live) == 1 and not (entry and live[0].key):
            results = [_compare_only_pair(stored, entry, live[0])]
        compared += results
        if not results:
            uncompared.append(Unread(None, stored.file, _missing_input(entry)))
    files_used = {restore.live for restore in compared}
    unused = dict.fromkeys(export.file for export in live if export.file not in files_used)
    reason = "none of the stored copies in the input is for a key in this file"
    uncompared += [Unread(None, file, reason) for file in unused]
    return Restores(tuple(compared), tuple(uncompared))


def roots_in_database(files: Iterable[Facts], saved: Sequence[ExportedKey]) -> list[Path | None]:
    """Return the root of each stored copy, or None if no cluster database lists it."""
    listed = _database_entries(files, saved)
    entries = (listed.get((fold(stored.resource), fold(stored.number))) for stored in saved)
    return [entry.key if entry else None for entry in entries]


def _database_entries(
    files: Iterable[Facts], saved: Iterable[ExportedKey]
) -> dict[tuple[Folded, Folded], _DatabaseEntry]:
    """Return the database's checkpoints by (resource ID, number), for resources with a copy."""
    wanted = {fold(stored.resource) for stored in saved}
    entries = {}
    for resource in (
        item for facts in files for item in facts.resources if fold(item.id) in wanted
    ):
        numbered = zip(resource.checkpoint_numbers, resource.registry_checkpoints, strict=False)
        for number, checkpoint in numbered:
            entry = _DatabaseEntry(resource.name or resource.id, parse_path(checkpoint.key))
            entries[fold(resource.id), fold(number)] = entry
    return entries


def _index_by_key(live: Iterable[ExportedKey]) -> dict[FoldedPath, list[ExportedKey]]:
    """Return the live exports by their top key."""
    index = defaultdict(list)
    for export in live:
        if export.key is not None:
            index[fold_path(canonical(export.key))].append(export)
    return dict(index)


def _compare_with_exports(
    saved: ExportedKey, entry: _DatabaseEntry, live: Mapping[FoldedPath, Sequence[ExportedKey]]
) -> Iterator[Restore]:
    """Compare a stored copy with every export of its root or of an ancestor key."""
    wanted = fold_path(canonical(entry.key))
    for length in range(len(wanted) + 1):
        for export in live.get(wanted[:length], ()):
            changes = compare_trees(find(export.tree, entry.key[length:]), saved.tree)
            name = join_path(entry.key)
            yield Restore(entry.resource, name, export.file, changes, whole=export.whole)


def _compare_only_pair(
    saved: ExportedKey, entry: _DatabaseEntry | None, live: ExportedKey
) -> Restore:
    """Compare the only stored copy with the only live export, assuming that they match."""
    return Restore(
        entry.resource if entry else saved.resource,
        join_path((entry and entry.key) or live.key or ()),
        live.file,
        compare_trees(live.tree, saved.tree),
        assumed=True,
        whole=live.whole,
    )


def _missing_input(entry: _DatabaseEntry | None) -> str:
    """Return a message that names the input needed to compare a stored copy."""
    if entry is None:
        return (
            "the key of this stored copy is unknown, because no cluster database in the input "
            "lists it"
        )
    key = join_path(entry.key)
    return (
        rf"the input has no export of this key from a node; run on the node: reg export HKLM\{key} "
        "FILE"
    )


_DEFAULT = "(Default)"


def change_rows(restore: Restore) -> Iterator[tuple[str, str, str, str]]:
    r"""Yield a table row for each change: created keys, deleted keys, then values.

    >>> from clusckpt.importers.hives.pending_restores import compare_trees
    >>> from clusckpt_model.registry import EMPTY_KEY, value_of
    >>> live = EMPTY_KEY.with_value(value_of("Port", 80))
    >>> changes = compare_trees(live, EMPTY_KEY)
    >>> [row] = change_rows(Restore("Web", "Software\\Acme", "N1.reg", changes))
    >>> row
    ('Software\\Acme', 'Port', 'REG_DWORD 80', 'no such value')
    """
    changes = restore.differences
    for path in changes.created:
        yield _join_key(restore.key, path), "", "no such key", "created"
    for path in changes.deleted:
        yield _join_key(restore.key, path), "", "there", "deleted"
    for change in changes.values:
        live, saved = _describe_pair(change.live, change.saved)
        yield _join_key(restore.key, change.key), change.name or _DEFAULT, live, saved


def _join_key(root: str, path: Path) -> str:
    return SEPARATOR.join((root, *path)) if root else SEPARATOR.join(path)


def _describe_pair(live: Value | None, saved: Value | None) -> tuple[str, str]:
    if live is None or saved is None:
        return _describe_optional(live), _describe_optional(saved)
    return describe_difference(live, saved)


def _describe_optional(value: Value | None) -> str:
    return "no such value" if value is None else describe_value(value)
