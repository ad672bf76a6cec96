"""Parse the keys and values of a registry hive. See `hive_file` for the format's sources.

Security descriptors and class names are skipped, because no rule refers to them.
"""

import struct

from clusckpt.importers.hives.hive_file import Cells, DamagedHive
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt.messages.text import quoted
from clusckpt_model.names import MAX_LEVELS, Folded, fold
from clusckpt_model.registry import RegistryKey, Value

_VALUE = struct.Struct("<2sHI4sIHxx")
_BIG_DATA = struct.Struct("<2sHI")
_OFFSET = struct.Struct("<I")

_INLINE_DATA = 0x80000000
"""A flag in the data size: the data is stored in the field that otherwise holds its offset."""
_LATIN_NAME = 0x0001
_SEGMENT_BYTES = 16344
_MIN_MINOR_WITH_SEGMENTS = 4
"""From version 1.4, data longer than `_SEGMENT_BYTES` is split into segments of that size."""


def read_values(cells: Cells, offset: int, count: int) -> dict[Folded, Value]:
    """Read a value list of `count` entries, and return the values by folded name.

    Raises:
        DamagedHive: A value is truncated or duplicated, or has an invalid size.
    """
    values: dict[Folded, Value] = {}
    for entry in read_offsets(cells.take(offset), count):
        value = _read_value(cells, cells.take(entry))
        folded = fold(value.name)
        if folded in values:
            problem = f"corrupt hive: duplicate value {quoted(value.name)} in one key"
            raise DamagedHive(problem)
        values[folded] = value
    return values


def read_offsets(cell: bytes, count: int) -> tuple[int, ...]:
    """Return the first `count` offsets in a cell.

    Raises:
        DamagedHive: The cell is too short.
    """
    if count * _OFFSET.size > len(cell):
        problem = f"corrupt hive: a list of {count} entries does not fit in {len(cell)} bytes"
        raise DamagedHive(problem)
    return struct.unpack_from(f"<{count}I", cell)


def read_name(raw: bytes, length: int, *, latin: bool) -> str:
    """Decode the name of a key or value from Latin-1 or UTF-16.

    Raises:
        DamagedHive: The name is truncated.
    """
    if len(raw) < length or (length % 2 and not latin):
        problem = f"corrupt hive: a name of {length} bytes does not fit in {len(raw)} bytes"
        raise DamagedHive(problem)
    return raw[:length].decode("latin-1" if latin else "utf-16-le", "surrogatepass")


def _read_value(cells: Cells, cell: bytes) -> Value:
    if len(cell) < _VALUE.size or not cell.startswith(b"vk"):
        problem = "corrupt hive: a value list refers to a cell that is not a value"
        raise DamagedHive(problem)
    _, name_length, size, place, kind, flags = _VALUE.unpack_from(cell)
    name = read_name(cell[_VALUE.size :], name_length, latin=bool(flags & _LATIN_NAME))
    if size & _INLINE_DATA:
        size -= _INLINE_DATA
        content = place[:size]
    else:
        content = _read_content(cells, int.from_bytes(place, "little"), size) if size else b""
    if len(content) != size:
        problem = f"corrupt hive: value {quoted(name)} has only {len(content)} of its {size} bytes"
        raise DamagedHive(problem)
    return Value(name, kind, content)


def _read_content(cells: Cells, offset: int, size: int) -> bytes:
    cell = cells.take(offset)
    if size <= _SEGMENT_BYTES or cells.minor < _MIN_MINOR_WITH_SEGMENTS:
        return cell[:size]
    signature, count, list_offset = _BIG_DATA.unpack_from(cell.ljust(_BIG_DATA.size, b"\0"))
    if (signature, count) != (b"db", -(-size // _SEGMENT_BYTES)):
        problem = f"corrupt hive: a value of {size} bytes has invalid data segments"
        raise DamagedHive(problem)
    segments = read_offsets(cells.take(list_offset), count)
    return b"".join(cells.take(entry)[:_SEGMENT_BYTES] for entry in segments)[:size]


_KEY = struct.Struct("<2sH9xB6xI4xI4xII28xHxx")
_LIST = struct.Struct("<2sH")
_LATIN_KEY_NAME = 0x0020
_PREDEFINED = 0x0040
"""A flag for a predefined-handle key, whose value count field holds a handle instead."""
_LAYER = 0x03
"""The flags of a layered key, which modifies a key in another hive."""
_MIN_MINOR_WITH_LAYERS = 6


def read_hive(raw: bytes, path: str) -> RegistryKey:
    """Return the registry tree in a hive. The name of the root key is discarded.

    Args:
        raw: the contents of the file.
        path: its name, for messages.

    Raises:
        UnusableInput: The file is not an intact hive of a supported version.
    """
    try:
        return _read_tree(Cells(raw))
    except DamagedHive as damage:
        raise damage.as_input_error(path) from damage


def _read_tree(cells: Cells) -> RegistryKey:
    top, children = _read_key(cells, cells.root)
    pending = [(top, children, 1)]
    while pending:
        parent, offsets, level = pending.pop()
        if offsets and level > MAX_LEVELS:
            problem = f"a hive with keys more than {MAX_LEVELS} levels deep"
            raise DamagedHive(problem)
        for offset in offsets:
            key, children = _read_key(cells, offset)
            folded = fold(key.name)
            if folded in parent.subkeys:
                problem = f"corrupt hive: duplicate subkey {quoted(key.name)} in one key"
                raise DamagedHive(problem)
            parent.subkeys[folded] = key
            pending.append((key, children, level + 1))
    return build_tree(top)


def _read_key(cells: Cells, offset: int) -> tuple[KeyBuilder, tuple[int, ...]]:
    """Return a key with its values, and the offsets of its subkeys."""
    cell = cells.take(offset)
    if len(cell) < _KEY.size or not cell.startswith(b"nk"):
        problem = "corrupt hive: a subkey list refers to a cell that is not a key"
        raise DamagedHive(problem)
    _, flags, layer, subkeys, subkeys_at, values, values_at, name_length = _KEY.unpack_from(cell)
    name = read_name(cell[_KEY.size :], name_length, latin=bool(flags & _LATIN_KEY_NAME))
    if cells.minor >= _MIN_MINOR_WITH_LAYERS and layer & _LAYER:
        problem = f"unsupported layered hive: key {quoted(name)} modifies a key in another hive"
        raise DamagedHive(problem)
    key = KeyBuilder(name)
    if values and not flags & _PREDEFINED:
        key.values = read_values(cells, values_at, values)
    children = _read_subkeys(cells, subkeys_at) if subkeys else ()
    if len(children) != subkeys:
        problem = f"corrupt hive: key {quoted(name)} lists {len(children)} of its {subkeys} subkeys"
        raise DamagedHive(problem)
    return key, children


def _read_subkeys(cells: Cells, offset: int) -> tuple[int, ...]:
    """Return the key offsets in a subkey list. An index root (`ri`) may be only one level deep."""
    signature, entries = _read_list(cells, offset)
    if signature != b"ri":
        return entries
    offsets: list[int] = []
    for entry in entries:
        signature, entries = _read_list(cells, entry)
        if signature == b"ri":
            problem = "corrupt hive: subkey lists are nested more than two levels deep"
            raise DamagedHive(problem)
        offsets.extend(entries)
    return tuple(offsets)


def _read_list(cells: Cells, offset: int) -> tuple[bytes, tuple[int, ...]]:
    """Return the signature of a subkey list and the offsets in it."""
    cell = cells.take(offset)
    signature, count = _LIST.unpack_from(cell)
    if signature in {b"li", b"ri"}:
        return signature, read_offsets(cell[_LIST.size :], count)
    if signature not in {b"lf", b"lh"}:
        problem = "corrupt hive: a key has no subkey list"
        raise DamagedHive(problem)
    # Each offset is followed by a name hash or a name hint.
    return signature, read_offsets(cell[_LIST.size :], 2 * count)[::2]
