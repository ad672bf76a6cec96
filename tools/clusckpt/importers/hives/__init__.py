r"""Readers for registry hives and `.reg` exports of the cluster database and of other keys.

Start with `database`. `hive` and `reg_text` parse the two file formats into a registry tree.
`pending_restores` compares stored copies with live keys, and `reg_writer` writes `.reg` files.

The cluster database is recognized by its contents. A hive does not record its own key, so a stored
copy is identified by its path, which is `{GUID}\00000001.CPT` in the quorum folder and in a backup
(sdk-api, BackupClusterDatabase). That the database lists the checkpoint under the same number is an
inference.
"""

import re
from collections.abc import Collection, Container
from dataclasses import replace

from clusckpt.importers.facts import ExportedKey, Facts, Unread
from clusckpt.importers.hives.database import database_facts, is_database
from clusckpt.importers.hives.hive import read_hive
from clusckpt.importers.hives.hive_file import SIGNATURE
from clusckpt.importers.hives.reg_text import RegExport, begins_as_reg, read_reg
from clusckpt.importers.reader import FileContents, Reader
from clusckpt_model.names import Folded, Path, fold, fold_path, join_path, lies_under
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find

__all__ = ["READERS", "registry_facts"]


_MACHINE = "HKEY_LOCAL_MACHINE"
_DATABASE = (_MACHINE, "Cluster")
_STORED_COPY_PATH = re.compile(
    r"(?:\A|[\\/])(?:\{?([0-9A-F]{8}(?:-[0-9A-F]{4}){3}-[0-9A-F]{12})\}?[\\/])?([0-9A-F]{8})\.CPT\Z",
    re.IGNORECASE,
)


def _begins_as_hive(contents: FileContents) -> bool:
    return contents.raw.startswith(SIGNATURE)


def _read_hive(contents: FileContents) -> Facts:
    tree = read_hive(contents.raw, contents.path)
    if is_database(tree):
        return database_facts(tree, whole=True)
    saved = _STORED_COPY_PATH.search(contents.path)
    resource, number = saved.groups("") if saved else ("", "")
    key = ExportedKey(tree, resource=resource, number=number, file=contents.path)
    return Facts(keys=(key,))


def _begins_as_reg(contents: FileContents) -> bool:
    return begins_as_reg(contents.raw)


def _read_reg(contents: FileContents) -> Facts:
    export = read_reg(contents.raw, contents.path)
    return registry_facts(export, contents.path, export.exported)


def registry_facts(export: RegExport, file: str, complete: Collection[Path]) -> Facts:
    """Return the facts in an export. `complete` lists the keys whose whole tree it contains."""
    roots = set() if export.unread else set(map(fold_path, complete))
    database = _find_database(export)
    facts = Facts()
    if database is not None:
        tree = _tree_at(export, database)
        facts = database_facts(tree, whole=is_database(tree) and _is_below(database, roots))
    keys = []
    unread = [*export.unread, *facts.unread]
    for path in export.exported:
        if database is not None and lies_under(fold_path(database), fold_path(path)):
            continue
        if fold(path[0]) == _MACHINE:
            whole = _is_below(path, roots)
            keys.append(ExportedKey(_tree_at(export, path), path[1:], whole=whole, file=file))
        else:
            reason = f"only keys under {_MACHINE} can be checkpointed"
            unread.append(Unread(None, join_path(path), reason))
    return replace(facts, keys=tuple(keys), unread=tuple(unread))


def _find_database(export: RegExport) -> Path | None:
    """Return the path of the cluster database, which may have been loaded under another key."""
    if find(export.tree, _DATABASE) is not None:
        return _DATABASE
    return next((path for path in export.exported if is_database(_tree_at(export, path))), None)


def _is_below(key: Path, roots: Container[tuple[Folded, ...]]) -> bool:
    folded = fold_path(key)
    return any(folded[:length] in roots for length in range(1, len(folded) + 1))


def _tree_at(export: RegExport, path: Path) -> RegistryKey:
    return find(export.tree, path) or EMPTY_KEY


HIVE_READER = Reader("a registry hive", _begins_as_hive, _read_hive, binary=True)
REG_READER = Reader("a .reg file", _begins_as_reg, _read_reg, binary=True)
"""Marked as binary because a REGEDIT4 file can use any code page."""

READERS = (HIVE_READER, REG_READER)
