"""Convert registry data to and from the file formats, and compare it with observations.

"Written" refers to the representation in files, `clusckpt_spec.formats.values`. The `describe_*`
functions format registry data for messages.
"""

from collections.abc import Mapping
from typing import Final

from clusckpt_model.names import Path, fold, join_path, parse_path
from clusckpt_model.registry.tree import EMPTY_KEY, RegistryKey, Value, find, put_key
from clusckpt_model.registry.views import canonical
from clusckpt_spec.formats.values import (
    RawValue,
    RegistryType,
    WrittenKey,
    WrittenTree,
    WrittenValue,
)

_DWORD_BYTES = 4

# These avoid an enum lookup for every observed value.
_SZ: Final = RegistryType.REG_SZ
_DWORD: Final = RegistryType.REG_DWORD
_TYPE_NAMES: Final = {kind.value: kind.name for kind in RegistryType}
_TYPE_NUMBERS: Final = {name: kind.value for name, kind in RegistryType.__members__.items()}


def value_of(name: str, written: WrittenValue) -> Value:
    r"""Convert a value from a file. A string becomes REG_SZ and an integer becomes REG_DWORD.

    Raises:
        ValueError: for a number outside 0..2**32-1, an unknown type or invalid hexadecimal.

    >>> value_of("Port", 80).content
    b'P\x00\x00\x00'
    """
    return Value(name, *_type_and_content(written))


def _type_and_content(written: WrittenValue) -> tuple[int, bytes]:
    if isinstance(written, str):
        return _SZ, (written + "\0").encode("utf-16-le", "surrogatepass")
    if isinstance(written, RawValue):
        return _type_number(written.type), bytes.fromhex(written.hex)
    if not 0 <= written < 1 << 32:
        message = f"{written} does not fit a REG_DWORD; expected 0 to {(1 << 32) - 1}"
        raise ValueError(message)
    return _DWORD, written.to_bytes(_DWORD_BYTES, "little")


def key_from_written(written: WrittenKey) -> RegistryKey:
    """Return a key with the given values and no subkeys.

    Raises:
        ValueError: if `value_of` rejects a value.

    >>> sorted(key_from_written({"Port": 80, "Name": "web"}).values)
    ['NAME', 'PORT']
    """
    key = EMPTY_KEY
    for name, value in written.items():
        key = key.with_value(value_of(name, value))
    return key


def tree_from_written(written: WrittenTree) -> RegistryKey:
    r"""Return the tree that consists of the given keys and their ancestors.

    Raises:
        InvalidPath: if a key path is malformed.
        ValueError: if `value_of` rejects a value.

    >>> tree = tree_from_written({"Software\\Acme": {"Port": 80}})
    >>> find(tree, ("Software", "Acme")) == key_from_written({"Port": 80})
    True
    """
    tree = EMPTY_KEY
    for text, values in written.items():
        path = canonical(parse_path(text))
        existing = find(tree, path) or EMPTY_KEY
        tree = put_key(tree, path, existing.with_values_of(key_from_written(values)))
    return tree


def written_value(value: Value) -> WrittenValue:
    """Convert a value to a string or integer if that is lossless, and otherwise to raw form.

    >>> written_value(value_of("Port", 80)), written_value(value_of("Name", "web"))
    (80, 'web')
    """
    if value.type == _DWORD and len(value.content) == _DWORD_BYTES:
        return int.from_bytes(value.content, "little")
    text = _decode_string(value.content) if value.type == _SZ else None
    return RawValue(type_name(value.type), value.content.hex()) if text is None else text


def type_name(number: int) -> str:
    """Return the name of a registry type, or else its number."""
    return _TYPE_NAMES.get(number) or str(number)


def describe_name(name: str) -> str:
    """Format a value name. One that could be mistaken for another is quoted.

    >>> describe_name("Port"), describe_name(""), describe_name("(Default)")
    ('Port', '(Default)', '"(Default)"')
    """
    is_unclear = name.strip('"').lower() == "(default)" or name != name.strip(" ")
    return f'"{name}"' if is_unclear else name or "(Default)"


def _decode_string(content: bytes) -> str | None:
    """Return the text without its terminator, or None if it is not terminated, valid UTF-16."""
    try:
        text = content.decode("utf-16-le")
    except UnicodeDecodeError:
        return None
    return text[:-1] if text.endswith("\0") else None


def written_tree(tree: RegistryKey, root: Path = ()) -> WrittenTree:
    """Return every key of a tree by its full path, given the path of the tree's root."""
    written: WrittenTree = {}
    if root:
        written[join_path(root)] = {
            value.name: written_value(value) for _, value in sorted(tree.values.items())
        }
    for _, (name, subkey) in sorted(tree.subkeys.items()):
        written |= written_tree(subkey, (*root, name))
    return written


ObservedKey = Mapping[str, WrittenValue | None] | None
"""An observed key: its values by name. None means that the value, or the key, does not exist."""


class WholeKey(dict[str, WrittenValue | None]):
    """The observed values of a key that has no others. If `subkeys` is set, it has only those."""

    subkeys: frozenset[str] | None = None

    def has_all_of(self, key: RegistryKey) -> bool:
        """Return whether a key has no further value or subkey.

        >>> WholeKey(Port=80).has_all_of(key_from_written({"Port": 80, "Name": "web"}))
        False
        """
        has_subkeys = self.subkeys is None or self.subkeys.issuperset(key.subkeys)
        return has_subkeys and {*map(fold, self)}.issuperset(key.values)


def observed_matches(key: RegistryKey | None, seen: ObservedKey) -> bool:
    """Return whether a key matches an observation. Values that were not observed are ignored.

    Args:
        key: the key in the model, or None if it does not exist.
        seen: the observed values, or None if the key was observed not to exist.

    >>> key = key_from_written({"Port": 80, "Name": "web"})
    >>> observed_matches(key, {"port": 80, "Path": None}), observed_matches(key, {"port": 81})
    (True, False)
    """
    if seen is None or key is None:
        return seen is None and key is None
    for name, written in seen.items():
        value = key.values.get(fold(name))
        if written is None:
            if value is not None:
                return False
            continue
        expected = _type_and_content(written)
        if value is None or (value.type, value.content) != expected:
            return False
    return not isinstance(seen, WholeKey) or seen.has_all_of(key)


def _type_number(text: str) -> int:
    if text in _TYPE_NUMBERS:
        return _TYPE_NUMBERS[text]
    if text.isascii() and text.isdigit():
        return int(text)
    message = f"{text!r} is not a registry type; expected {', '.join(RegistryType.__members__)}"
    raise ValueError(message)


MAX_SHOWN: Final = 60
"""The maximum number of characters of a value in a message. Longer values are shortened."""


def describe_value(written: WrittenValue | Value) -> str:
    r"""Format a value for a message. The type is shown unless it is REG_SZ or REG_DWORD.

    >>> describe_value("web"), describe_value(80), describe_value(Value("v", 2, b"%\0\0\0"))
    ("'web'", '80', "REG_EXPAND_SZ '%'")
    >>> describe_value("x" * 300)
    "'xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx...xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx' (300 characters)"
    """
    value = written if isinstance(written, Value) else value_of("", written)
    name = _TYPE_NAMES.get(value.type, f"type {value.type}")
    content = value.content
    if value.type == RegistryType.REG_DWORD and len(content) == _DWORD_BYTES:
        return str(int.from_bytes(content, "little"))
    if value.type == RegistryType.REG_QWORD and len(content) == _QWORD_BYTES:
        return f"{name} {int.from_bytes(content, 'little')}"
    text = content.decode("utf-16-le", "surrogatepass") if len(content) % 2 == 0 else ""
    if value.type == RegistryType.REG_SZ and text.endswith("\0"):
        return _quote(text[:-1])
    if value.type == RegistryType.REG_EXPAND_SZ and text.endswith("\0"):
        return f"{name} {_quote(text[:-1])}"
    if value.type == RegistryType.REG_MULTI_SZ and text.endswith("\0\0"):
        strings = ", ".join(map(repr, text[:-2].split("\0"))) if text[:-2] else "no strings"
        return f"{name} {_shorten(strings)}"
    size = f" ({len(content)} bytes)" if 2 * len(content) > MAX_SHOWN else ""
    return f"{name} {_shorten(content.hex()) or 'no bytes'}{size}"


_QWORD_BYTES: Final = 8


def _quote(text: str) -> str:
    size = f" ({len(text)} characters)" if len(text) > MAX_SHOWN else ""
    return f"{_shorten(text)!r}{size}"


def _shorten(text: str) -> str:
    half = MAX_SHOWN // 2
    return text if len(text) <= MAX_SHOWN else f"{text[:half]}...{text[-half:]}"


def mismatched_values(key: RegistryKey | None, seen: ObservedKey) -> ObservedKey:
    """Return the observed values that do not match the key.

    >>> key = key_from_written({"Port": 81, "Name": "web"})
    >>> mismatched_values(key, {"Port": 80, "Name": "web"})
    {'Port': 80}
    """
    if key is None or seen is None:
        return seen
    return {name: value for name, value in seen.items() if not observed_matches(key, {name: value})}


def describe_observed(seen: ObservedKey) -> str:
    """Format an observed key for a message.

    >>> describe_observed({"Port": 80, "Path": None}), describe_observed(None)
    ('Port = 80, Path = (not set)', 'no such key')
    """
    return "no such key" if seen is None else _describe_values(seen) or "the key exists"


def describe_key(key: RegistryKey | None, seen: ObservedKey) -> str:
    """Format the key's own versions of the observed values, for comparison in a message.

    >>> describe_key(key_from_written({"Port": 81}), {"Port": 80, "Path": None})
    'Port = 81, Path = (not set)'
    """
    if key is None:
        return "no such key"
    return (
        _describe_values({name: key.values.get(fold(name)) for name in seen or ()})
        or "the key exists"
    )


def _describe_values(values: Mapping[str, WrittenValue | Value | None]) -> str:
    return ", ".join(
        f"{describe_name(name)} = {'(not set)' if value is None else describe_value(value)}"
        for name, value in values.items()
    )
