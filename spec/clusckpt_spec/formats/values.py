"""Registry values, keys and trees as they appear in the file formats."""

from enum import IntEnum
from typing import Annotated

import msgspec


class RegistryType(IntEnum):
    """Registry value types with their published numbers (win32 SysInfo/registry-value-types)."""

    REG_NONE = 0
    REG_SZ = 1
    REG_EXPAND_SZ = 2
    REG_BINARY = 3
    REG_DWORD = 4
    REG_DWORD_BIG_ENDIAN = 5
    REG_LINK = 6
    REG_MULTI_SZ = 7
    REG_RESOURCE_LIST = 8
    REG_FULL_RESOURCE_DESCRIPTOR = 9
    REG_RESOURCE_REQUIREMENTS_LIST = 10
    REG_QWORD = 11


class RawValue(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A registry value of any `type`, with its exact bytes as `hex` digits.

    A type without a name is written as its decimal number, such as "12".
    """

    type: Annotated[
        str, msgspec.Meta(pattern=f"^({'|'.join(RegistryType.__members__)}|[0-9]{{1,10}})$")
    ]
    hex: Annotated[str, msgspec.Meta(pattern="^[0-9A-Fa-f]*$")]


HexBytes = Annotated[str, msgspec.Meta(pattern="^[0-9A-Fa-f]*$")]
"""Bytes as two hexadecimal digits each."""

ByteCount = Annotated[int, msgspec.Meta(ge=0, le=0xFFFFFFFF)]
"""The size of a buffer in bytes, as an unsigned 32-bit number."""

Dword = Annotated[int, msgspec.Meta(ge=0, le=0xFFFFFFFF)]
"""The data of a REG_DWORD."""

MIN_SIGNED_DWORD = -(2**31)
"""In a trace, a DWORD can also be signed. It is converted when the line is read."""

WrittenValue = str | Dword | RawValue
"""A string for REG_SZ, an integer for REG_DWORD, or a raw value for any other type."""

WrittenKey = dict[str, WrittenValue]
"""The values of one key by name; `""` names the default value."""

WrittenTree = dict[str, WrittenKey]
"""Keys by their path below HKEY_LOCAL_MACHINE."""
