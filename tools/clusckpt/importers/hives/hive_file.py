"""The low-level structure of a hive file: header, bins and cells, with their validation.

The format is described by third parties: M. Suhanov, "Windows registry file format specification",
and J. Metz, "Windows NT Registry File (REGF) format".

The header is followed by bins, and each bin is filled with cells. A cell begins with its size,
which is negative while the cell is in use.

Each cell can be read only once. This rules out cycles and shared data, so time and memory are
proportional to the file size even for a corrupt or malicious file.
"""

import struct
from dataclasses import dataclass

from clusckpt.files.errors import UnusableInput

_ALLOWED = "a complete registry hive (REGF 1.3 to 1.6) written by Windows"
_ADVICE = r"save the hive again on a node, for example: reg save HKLM\Cluster C:\cluster.hiv"


class DamagedHive(Exception):
    """A hive is corrupt or unsupported. The message describes the problem."""

    def as_input_error(self, path: str) -> UnusableInput:
        """Return the corresponding error for the user."""
        return UnusableInput(path, None, str(self), _ALLOWED, _ADVICE)


SIGNATURE = b"regf"
HEADER_BYTES = 4096
BIN_ALIGNMENT = 4096
READABLE_VERSIONS = frozenset({(1, 3), (1, 4), (1, 5), (1, 6)})
"""The versions written by NT 4.0 and later. Earlier versions have a different cell layout."""

_FIELDS = struct.Struct("<4sII8xIIIIII")
_CHECKED = struct.Struct("<127I")
_CHECKSUM = struct.Struct("<I")


@dataclass(frozen=True, slots=True)
class Header:
    """The header fields in use: minor version, root key offset and total size of the bins."""

    minor: int
    root: int
    bins_bytes: int


def read_header(raw: bytes) -> Header:
    """Parse and validate the header of a hive.

    Raises:
        DamagedHive: The header is truncated or corrupt, the version or file type is unsupported, or
            the last write to the hive did not finish.
    """
    if len(raw) < HEADER_BYTES or not raw.startswith(SIGNATURE):
        problem = f"no valid hive header in a file of {len(raw)} bytes"
        raise DamagedHive(problem)
    _, first, second, major, minor, kind, layout, root, bins_bytes = _FIELDS.unpack_from(raw)
    if _CHECKSUM.unpack_from(raw, _CHECKED.size)[0] != checksum(raw):
        problem = "corrupt hive: wrong header checksum"
        raise DamagedHive(problem)
    if (major, minor) not in READABLE_VERSIONS or (kind, layout) != (0, 1):
        problem = f"unsupported hive format (version {major}.{minor}, type {kind}.{layout})"
        raise DamagedHive(problem)
    if first != second:
        problem = "dirty hive: the latest changes are only in its transaction logs"
        raise DamagedHive(problem)
    if bins_bytes % BIN_ALIGNMENT or bins_bytes > len(raw) - HEADER_BYTES:
        problem = (
            f"truncated or corrupt hive: the file has {len(raw)} bytes and its header declares "
            f"{HEADER_BYTES + bins_bytes}"
        )
        raise DamagedHive(problem)
    return Header(minor, root, bins_bytes)


def checksum(raw: bytes) -> int:
    """Return the header checksum: the XOR of the first 508 bytes as 32-bit words.

    >>> checksum(bytes(4096)), checksum(b"regf" + bytes(4092)) == int.from_bytes(b"regf", "little")
    (1, True)
    """
    total = 0
    for word in _CHECKED.unpack_from(raw):
        total ^= word
    # 0 and 0xFFFFFFFF are reserved, because a header without a checksum could have them.
    return {0: 1, 0xFFFFFFFF: 0xFFFFFFFE}.get(total, total)


_SIZE = struct.Struct("<i")
_BIN = struct.Struct("<4sII20x")
_CELL_ALIGNMENT = 8
"""The offset and size of every cell are multiples of this many bytes."""


class Cells:
    """The cells of one hive. `minor` is the minor version and `root` the offset of the root key."""

    def __init__(self, raw: bytes) -> None:
        """Validate the header and locate the cells that are in use.

        Raises:
            DamagedHive: The header, a bin size or a cell size is invalid.
        """
        header = read_header(raw)
        self.minor = header.minor
        self.root = header.root
        self._raw = raw
        self._unclaimed = bytearray((HEADER_BYTES + header.bins_bytes) // _CELL_ALIGNMENT)
        position = HEADER_BYTES
        end = HEADER_BYTES + header.bins_bytes
        while position < end:
            position = self._find_cells(position, end)

    def take(self, offset: int) -> bytes:
        """Return the data of the cell at an offset from the end of the header, at most once.

        Raises:
            DamagedHive: No cell in use begins there, or it has already been read.
        """
        position = offset + HEADER_BYTES
        unit, remainder = divmod(position, _CELL_ALIGNMENT)
        if remainder or unit >= len(self._unclaimed) or not self._unclaimed[unit]:
            problem = f"corrupt hive: the cell at offset {position} is missing or used twice"
            raise DamagedHive(problem)
        self._unclaimed[unit] = False
        (negative_size,) = _SIZE.unpack_from(self._raw, position)
        return self._raw[position + _SIZE.size : position - negative_size]

    def _find_cells(self, start: int, limit: int) -> int:
        """Mark the used cells of the bin at `start`, and return the position after the bin."""
        signature, offset, size = _BIN.unpack_from(self._raw, start)
        end: int = start + size
        expected = (b"hbin", start - HEADER_BYTES)
        if (signature, offset) != expected or not size or size % BIN_ALIGNMENT or end > limit:
            problem = f"corrupt hive: no valid bin at offset {start}"
            raise DamagedHive(problem)
        raw = self._raw
        unclaimed = self._unclaimed
        size_at = _SIZE.unpack_from
        position = start + _BIN.size
        while position < end:
            (size,) = size_at(raw, position)
            if size < 0:
                unclaimed[position // _CELL_ALIGNMENT] = True
                size = -size
            if not size or size % _CELL_ALIGNMENT or size > end - position:
                problem = f"corrupt hive: the cell at offset {position} has invalid size {size}"
                raise DamagedHive(problem)
            position += size
        return end
