"""Write registry trees as hive files (REGF), using every kind of subkey list and data storage.

The sources are the same as for `clusckpt.importers.hives.hive_file`. hivex can read the output (see
`tests/importers/hives/test_hivex.py`), but it has never been loaded on Windows.
"""

import struct
from dataclasses import dataclass, field

from clusckpt.importers.hives.hive_file import HEADER_BYTES, SIGNATURE, checksum
from clusckpt_model.registry import RegistryKey, Value

NOWHERE = 0xFFFFFFFF
PIECE_BYTES = 16344
MAX_LISTED = 500
"""The maximum number of subkeys in one list. More than this need an index root."""

SECURITY = struct.pack("<BxH4I", 1, 0x8000, 0, 0, 0, 0)
"""An empty security descriptor."""


def hive_file(tree: RegistryKey, *, minor: int = 5, name: str = "ROOT") -> bytes:
    """Return the bytes of a hive that holds a tree.

    Args:
        tree: the values and subkeys of the root key.
        minor: the minor version, 3 to 6. Version 3 uses `lf` subkey lists and unsegmented data;
            later versions use `lh` lists, and `li` lists inside an index root.
        name: the name of the root key.
    """
    cells = _Cells(minor)
    security = cells.add(b"sk\0\0" + struct.pack("<4I", 0, 0, 1, len(SECURITY)) + SECURITY)
    root = cells.add_key(tree, name, security, flags=0x000C)
    body = bytearray(cells.written)
    rest = -(len(body) + 32) % 4096
    if rest:
        body += struct.pack("<i", rest) + bytes(rest - 4)
    bins = struct.pack("<4sII20x", b"hbin", 0, len(body) + 32) + body
    layout = (b"regf", 1, 1, 0, 1, minor, 0, 1, root, len(bins), 1)
    return with_valid_checksum(struct.pack("<4sIIQ7I", *layout).ljust(4096, b"\0") + bins)


def with_valid_checksum(raw: bytes) -> bytes:
    """Return a hive with its header checksum corrected. Return other input unchanged."""
    if len(raw) < HEADER_BYTES or not raw.startswith(SIGNATURE):
        return raw
    return raw[:508] + struct.pack("<I", checksum(raw)) + raw[512:]


@dataclass(slots=True)
class _Cells:
    """The cells of the single bin being written."""

    minor: int
    written: bytearray = field(default_factory=bytearray)

    def add(self, content: bytes) -> int:
        """Write an allocated cell, and return its offset from the end of the header."""
        offset = 32 + len(self.written)
        size = (len(content) + 4 + 7) // 8 * 8
        self.written += struct.pack("<i", -size) + content.ljust(size - 4, b"\0")
        return offset

    def add_key(self, key: RegistryKey, name: str, security: int, flags: int = 0) -> int:
        """Write a key after its values and subkeys."""
        below = [
            (named, self.add_key(subkey, named, security))
            for _, (named, subkey) in sorted(key.subkeys.items())
        ]
        values = [self.add_value(value) for _, value in sorted(key.values.items())]
        subkeys_at = self.add_subkeys(below) if below else NOWHERE
        values_at = self.add(struct.pack(f"<{len(values)}I", *values)) if values else NOWHERE
        raw, latin = _name(name)
        offset = self.add(
            struct.pack("<2sHQII", b"nk", flags | 0x20 * latin, 0, 0, 0)
            + struct.pack("<6I", len(below), 0, subkeys_at, NOWHERE, len(values), values_at)
            + struct.pack("<7I2H", security, NOWHERE, 0, 0, 0, 0, 0, len(raw), 0)
            + raw
        )
        for _, subkey in below:
            struct.pack_into("<I", self.written, subkey - 32 + 4 + 16, offset)
        return offset

    def add_value(self, value: Value) -> int:
        """Write a value after its data."""
        size = len(value.content)
        place = value.content.ljust(4, b"\0")
        if size > 4:
            place = struct.pack("<I", self.add_content(value.content))
        else:
            size |= 0x80000000
        raw, latin = _name(value.name)
        head = struct.pack("<2sHI4sIHH", b"vk", len(raw), size, place, value.type, latin, 0)
        return self.add(head + raw)

    def add_content(self, content: bytes) -> int:
        """Write data in one cell, or in segments whose cells all have the same size."""
        if self.minor == 3 or len(content) <= PIECE_BYTES:
            return self.add(content)
        starts = range(0, len(content), PIECE_BYTES)
        pieces = [
            self.add(content[start : start + PIECE_BYTES].ljust(PIECE_BYTES + 4, b"\0"))
            for start in starts
        ]
        listed = self.add(struct.pack(f"<{len(pieces)}I", *pieces))
        return self.add(struct.pack("<2sHI", b"db", len(pieces), listed))

    def add_subkeys(self, below: list[tuple[str, int]]) -> int:
        """Write a subkey list, or an index root with several lists."""
        if len(below) <= MAX_LISTED:
            signature = b"lf" if self.minor == 3 else b"lh"
            entries = b"".join(struct.pack("<I", at) + self.hint(name) for name, at in below)
            return self.add(struct.pack("<2sH", signature, len(below)) + entries)
        parts = [below[at : at + MAX_LISTED] for at in range(0, len(below), MAX_LISTED)]
        lists = [self.add(_plain_list(b"li", [at for _, at in part])) for part in parts]
        return self.add(_plain_list(b"ri", lists))

    def hint(self, name: str) -> bytes:
        """Return the name hint or hash that follows the offset of a subkey."""
        if self.minor == 3:
            return name[:4].encode("latin-1", "replace").ljust(4, b"\0")
        total = 0
        for letter in name.upper():
            total = (total * 37 + ord(letter)) % (1 << 32)
        return struct.pack("<I", total)


def _plain_list(signature: bytes, offsets: list[int]) -> bytes:
    return struct.pack(f"<2sH{len(offsets)}I", signature, len(offsets), *offsets)


def _name(name: str) -> tuple[bytes, bool]:
    """Return the bytes of a name, and whether they are in Latin-1."""
    try:
        return name.encode("latin-1"), True
    except UnicodeEncodeError:
        return name.encode("utf-16-le", "surrogatepass"), False
