"""Registry trees: keys with typed values, immutable, and as large as Windows lets them be.

A key that does not exist (None) and a key without values are different things. Names are
compared without case and kept with the case they were created with.

A file is refused when it names a key of more than `names.MOST_LEVELS` levels, which is fewer than
the registry has; what is here is what a call may do.
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec import Struct, field
from rpds import HashTrieMap

from clusckpt.core.names import Folded, FoldedPath, Path, fold


class Value(Struct, frozen=True, gc=False):
    """A registry value: its name as written, its type number, its bytes."""

    name: str
    type: int
    content: bytes


class RegistryKey(Struct, frozen=True, cache_hash=True, gc=False):
    """A key: its values and subkeys by folded name. A subkey's own name is kept beside it."""

    values: HashTrieMap[Folded, Value] = field(default_factory=HashTrieMap)
    subkeys: HashTrieMap[Folded, tuple[str, RegistryKey]] = field(default_factory=HashTrieMap)

    def with_value(self, value: Value) -> RegistryKey:
        """This key with a value set; a value that is there keeps the case of its name."""
        name = fold(value.name)
        known = self.values.get(name)
        if known is not None and known.name != value.name:
            value = Value(known.name, value.type, value.content)
        return RegistryKey(self.values.insert(name, value), self.subkeys)

    def without_value(self, name: str) -> RegistryKey:
        """This key without the value of that name, if it has one."""
        return RegistryKey(self.values.discard(fold(name)), self.subkeys)

    def with_values_of(self, other: RegistryKey) -> RegistryKey:
        """This key's subkeys with the values of another key."""
        return RegistryKey(other.values, self.subkeys)


EMPTY_KEY = RegistryKey()
"""A key that exists and holds nothing."""


def find(tree: RegistryKey, path: Path) -> RegistryKey | None:
    """The key at a path, or None if it does not exist.

    >>> find(put_key(EMPTY_KEY, ("Software", "Acme"), EMPTY_KEY), ("SOFTWARE",)) is None
    False
    """
    for component in path:
        entry = tree.subkeys.get(fold(component))
        if entry is None:
            return None
        tree = entry[1]
    return tree


def put_key(tree: RegistryKey, path: Path, key: RegistryKey) -> RegistryKey:
    """The tree with a key at a path, whatever was there; missing keys above it are created.

    >>> tree = put_key(EMPTY_KEY, ("Software", "Acme"), EMPTY_KEY)
    >>> find(tree, ("software", "acme")) == EMPTY_KEY
    True
    """
    if not path:
        return key
    name, below = tree.subkeys.get(fold(path[0]), (path[0], EMPTY_KEY))
    changed = put_key(below, path[1:], key)
    return RegistryKey(tree.values, tree.subkeys.insert(fold(path[0]), (name, changed)))


def delete_key(tree: RegistryKey, path: Path) -> RegistryKey:
    """The tree without the key at a path and everything under it, if it is there.

    >>> tree = put_key(EMPTY_KEY, ("Software", "Acme"), EMPTY_KEY)
    >>> [path for path, _ in walk(delete_key(tree, ("SOFTWARE", "ACME")))]
    [(), ('SOFTWARE',)]
    """
    if find(tree, path) is None:
        return tree
    folded = fold(path[0])
    if len(path) == 1:
        return RegistryKey(tree.values, tree.subkeys.discard(folded))
    name, below = tree.subkeys[folded]
    changed = name, delete_key(below, path[1:])
    return RegistryKey(tree.values, tree.subkeys.insert(folded, changed))


def walk(tree: RegistryKey, prefix: FoldedPath = ()) -> Iterator[tuple[FoldedPath, RegistryKey]]:
    """Every key of a tree with its folded path, the top key first, in order of name.

    Args:
        tree: the tree.
        prefix: the folded path of its top key.

    >>> tree = put_key(put_key(EMPTY_KEY, ("b",), EMPTY_KEY), ("A",), EMPTY_KEY)
    >>> [path for path, _ in walk(tree)]
    [(), ('A',), ('B',)]
    """
    yield prefix, tree
    for folded in sorted(tree.subkeys):
        yield from walk(tree.subkeys[folded][1], (*prefix, folded))


LONGEST_KEY_NAME = 255
"""The most characters of the name of a key."""

LONGEST_VALUE_NAME = 16_383
"""The most characters of the name of a value."""

MAX_REGISTRY_LEVELS = 512
"""The most levels of keys, one below the other."""

MAX_LEVELS_PER_CALL = 32
"""The most levels that one call can create."""

MAX_BYTES_IN_STANDARD_FORMAT = 1 << 20
"""The most bytes of a value in the standard format; in the latest, memory is the limit."""


def key_fits(path: Path) -> bool:
    """Whether a key can exist at a path.

    >>> key_fits(("Software", "x" * 255)), key_fits(("Software", "x" * 256))
    (True, False)
    """
    names_fit = all(_utf16_length(name) <= LONGEST_KEY_NAME for name in path)
    return names_fit and len(path) <= MAX_REGISTRY_LEVELS


def value_name_fits(name: str) -> bool:
    """Whether a value can have a name.

    >>> value_name_fits("v" * 16_383), value_name_fits("v" * 16_384)
    (True, False)
    """
    return _utf16_length(name) <= LONGEST_VALUE_NAME


def content_fits_everywhere(value: Value) -> bool:
    """Whether a registry in the standard format, too, can hold the content of a value.

    >>> content_fits_everywhere(Value("v", 3, bytes(1 << 20)))
    True
    >>> content_fits_everywhere(Value("v", 3, bytes((1 << 20) + 1)))
    False
    """
    return len(value.content) <= MAX_BYTES_IN_STANDARD_FORMAT


def missing_levels(tree: RegistryKey, path: Path) -> int:
    """How many keys must be created for the one at a path to exist.

    >>> missing_levels(RegistryKey(), ("Software", "Acme"))
    2
    """
    existing = 0
    for component in path:
        entry = tree.subkeys.get(fold(component))
        if entry is None:
            break
        tree, existing = entry[1], existing + 1
    return len(path) - existing


def _utf16_length(name: str) -> int:
    """The length of a name as the registry counts it, in characters of two bytes."""
    return len(name.encode("utf-16-le", "surrogatepass")) // 2
