r"""The registry of one node: the keys and values below HKEY_LOCAL_MACHINE, stored in a file.

Keys are indexed by their full case-folded path, so a tree consists of all keys with its root as a
prefix. An extracted tree uses relative paths: "" is the root itself, and `\SUB` is a subkey.
"""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, TypedDict

from . import files, status
from .names import SEPARATOR, fold, is_key, length, lies_under

MAX_LEVELS_AT_ONCE: Final = 32
MAX_VALUE_NAME_LENGTH: Final = 16_383

Content = str | int | dict[str, str]
"""The data of a value: a string, an integer, or hexadecimal bytes with their type."""


class Value(TypedDict):
    """A registry value, with its name in the original letter case."""

    name: str
    content: Content


class Key(TypedDict):
    """A registry key, with its name in the original letter case and its values by folded name."""

    name: str
    values: dict[str, Value]


Keys = dict[str, Key]
Seen = dict[str, Content | None] | None
"""The requested values of a key (None for a missing value), or None for a missing key."""


def written(tree: dict[str, dict[str, Content]]) -> Keys:
    r"""Convert a tree from the protocol's format, adding the parents of its keys.

    >>> sorted(written({"Software\\Acme": {"v": "1"}}))
    ['SOFTWARE', 'SOFTWARE\\ACME']
    """
    keys: Keys = {}
    for key, values in tree.items():
        create(keys, key)
        named = {fold(name): Value(name=name, content=value) for name, value in values.items()}
        keys[fold(key)]["values"].update(named)
    return keys


def levels(key: str) -> Iterator[str]:
    r"""Yield a key's ancestors, top first, and then the key.

    >>> list(levels("A\\B"))
    ['A', 'A\\B']
    """
    parts = key.split(SEPARATOR)
    return (SEPARATOR.join(parts[:end]) for end in range(1, len(parts) + 1))


def create(keys: Keys, key: str) -> int:
    r"""Create a key and its parents, and return how many were missing.

    >>> keys: Keys = {}
    >>> create(keys, "A\\B"), create(keys, "a\\C")
    (2, 1)
    """
    missing = [one for one in levels(key) if fold(one) not in keys]
    for one in missing:
        keys[fold(one)] = Key(name=one.rpartition(SEPARATOR)[2], values={})
    return len(missing)


def seen(key: Key | None, names: Iterable[str]) -> Seen:
    """Return the named values of a key as an observation.

    >>> seen(Key(name="A", values={}), ["v"]), seen(None, ["v"])
    ({'v': None}, None)
    """
    if key is None:
        return None
    values = key["values"]
    return {name: values[fold(name)]["content"] if fold(name) in values else None for name in names}


class Registry:
    """A file-backed registry. Each change is counted and saved before the call returns.

    >>> from tempfile import TemporaryDirectory
    >>> with TemporaryDirectory() as folder:
    ...     registry = Registry(Path(folder, "registry.json"))
    ...     registry.set_value("A", "v", 1), registry.delete_value("a", "V")
    ...     registry.delete_tree("B"), registry.tree("A")
    (0, 0)
    (2, {'': {'name': 'A', 'values': {}}})
    """

    def __init__(self, file: Path) -> None:
        """Open the registry, which is empty if there is no file."""
        self._file = file
        self.keys: Keys = files.read(file) if file.exists() else {}
        self.changes = 0

    def create_key(self, key: str) -> int:
        """Handle RegCreateKeyEx."""
        missing = [one for one in levels(key) if fold(one) not in self.keys]
        if not is_key(key) or len(missing) > MAX_LEVELS_AT_ONCE:
            return status.INVALID_PARAMETER
        create(self.keys, key)
        return self._kept() if missing else status.SUCCESS

    def set_value(self, key: str, name: str, content: Content) -> int:
        """Handle RegSetValueEx, creating the key if needed. An identical value is no change."""
        if not is_key(key) or length(name) > MAX_VALUE_NAME_LENGTH:
            return status.INVALID_PARAMETER
        missing = create(self.keys, key)
        values = self.keys[fold(key)]["values"]
        value = Value(name=name, content=content)
        if not missing and values.get(fold(name)) == value:
            return status.SUCCESS
        values[fold(name)] = value
        return self._kept()

    def delete_value(self, key: str, name: str) -> int:
        """Handle RegDeleteValue."""
        there = self.keys.get(fold(key))
        if there is None or there["values"].pop(fold(name), None) is None:
            return status.FILE_NOT_FOUND
        return self._kept()

    def delete_tree(self, key: str) -> int:
        """Handle RegDeleteTree: delete a key and all its subkeys."""
        if fold(key) not in self.keys:
            return status.FILE_NOT_FOUND
        self._drop(fold(key))
        return self._kept()

    def tree(self, root: str) -> Keys | None:
        """Return the tree under a root, or None if the key does not exist."""
        above = fold(root)
        if above not in self.keys:
            return None
        return {key[len(above) :]: self.keys[key] for key in self.keys if lies_under(above, key)}

    def replace_tree(self, root: str, tree: Keys) -> None:
        """Replace the whole tree under a root, without merging."""
        self._drop(fold(root))
        create(self.keys, root)
        self.keys.update({fold(root) + below: key for below, key in tree.items()})
        self._kept()

    def _drop(self, root: str) -> None:
        self.keys = {key: kept for key, kept in self.keys.items() if not lies_under(root, key)}

    def _kept(self) -> int:
        self.changes += 1
        files.write(self._file, self.keys)
        return status.SUCCESS
