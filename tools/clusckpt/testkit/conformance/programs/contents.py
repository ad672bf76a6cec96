r"""Test data for registries: values of every type, realistic names and trees of keys.

An implementation that drops any part of a tree loses settings. Programs therefore start with a
sample tree that has every kind of value, name and key, and draw further data from the same pools.
"""

from collections.abc import Iterable
from typing import Final

from hypothesis import strategies as st

from clusckpt_model.names import fold
from clusckpt_spec.formats.values import (
    RawValue,
    RegistryType,
    WrittenKey,
    WrittenTree,
    WrittenValue,
)

VALUE_NAMES: Final = ("v", "w")
"""The value names that programs write most often."""

VALUES: Final[tuple[WrittenValue, ...]] = (1, 2, "x")
"""The values that programs write most often."""


def raw(kind: RegistryType, content: bytes) -> RawValue:
    """Return a value with the given type and bytes."""
    return RawValue(kind.name, content.hex())


def _binary_value(content: bytes) -> RawValue:
    return raw(RegistryType.REG_BINARY, content)


def multi_sz_bytes(*texts: str) -> bytes:
    """Encode NUL-terminated strings for REG_MULTI_SZ, without the final list terminator."""
    return "".join(text + "\0" for text in texts).encode("utf-16-le")


def _long_text(characters: int) -> str:
    """Return a string with no repeating part, so that any truncation is detected."""
    return "".join(f"{number:05d};" for number in range(characters // 6 + 1))[:characters]


_SAMPLE_TREE: Final[dict[str, WrittenKey]] = {
    "": {
        "v": 1,
        "": "the unnamed value",
        "Empty": "",
        "Zero": 0,
        "Most": 0xFFFFFFFF,
        "Highest bit": 0x80000000,
        "Long": _long_text(1025),
        "Path": raw(RegistryType.REG_EXPAND_SZ, multi_sz_bytes("%SystemRoot%\\App")),
        "Servers": raw(RegistryType.REG_MULTI_SZ, multi_sz_bytes("one", "", "three") + b"\0\0"),
        "No servers": raw(RegistryType.REG_MULTI_SZ, b"\0\0"),
        "Key": raw(RegistryType.REG_BINARY, bytes((0x00, 0xFF, 0x0D, 0x0A, 0x00, 0x1A, 0x80))),
        "No bytes": raw(RegistryType.REG_BINARY, b""),
        "Ticks": raw(RegistryType.REG_QWORD, (2**63 + 1).to_bytes(8, "little")),
        "Big-endian": raw(RegistryType.REG_DWORD_BIG_ENDIAN, b"\0\0\1\2"),
        "None": raw(RegistryType.REG_NONE, b"\1\2"),
        " spaces around ": 5,
        "a=b;[c]": 6,
        "prénom 名前": 10,
        "Resources": raw(RegistryType.REG_RESOURCE_LIST, b"\0" * 20),
        "Requirements": raw(RegistryType.REG_RESOURCE_REQUIREMENTS_LIST, b"\0" * 32),
        f"{'long ' * 60}1": 7,
        f"{'long ' * 60}2": 8,
    },
    "\\Sub": {
        "v": 2,
        "Größe": "äöü ß 日本語 𝄞",
        "Log.File": 'C:\\Program Files\\App\\"log" ',
        "Lines": "one\r\n\ttwo",
        "back\\slash": 3,
    },
    "\\Sub2": {"v": "not below Sub"},
    "\\Sub\\Größe 1.0": {"": 4},
    "\\Sub\\Größe 1.0\\x\\y": {"v": "deep"},
    "\\Sub\\日本語 Ж": {"v": 9},
    "\\Café": {"v": 11},
    "\\Straße": {"v": 12},
    "\\Strasse": {"v": 13},
    "\\" + "\\".join(map(str, range(20))): {"v": "deep"},
    "\\Empty": {},
}
"""The sample tree, by path relative to its root."""

_LARGE_KEYS: Final[dict[str, WrittenKey]] = {
    "\\Many": {f"Item {number}": number for number in range(300)},
    "\\Much": {"v": _long_text(33_000)},
}
"""Large keys and values. They are slow to observe, so few programs include them."""

VALUE_POOL: Final[tuple[WrittenValue, ...]] = (
    *VALUES,
    *(*key.values() for key in _SAMPLE_TREE.values()),
    "before\0after",
    "123",
    _long_text(256),
    _long_text(33_000),
    raw(RegistryType.REG_BINARY, bytes(range(256)) * 8),
    raw(RegistryType.REG_MULTI_SZ, multi_sz_bytes(*map(str, range(300))) + b"\0\0"),
    raw(RegistryType.REG_QWORD, b"\xff" * 8),
    raw(RegistryType.REG_LINK, multi_sz_bytes("\\Registry\\Machine")),
    raw(RegistryType.REG_FULL_RESOURCE_DESCRIPTOR, b"\0" * 16),
)
NAME_POOL: Final = (*VALUE_NAMES, "V", *(*key for key in _SAMPLE_TREE.values()))

values = st.one_of(
    st.sampled_from(VALUES[::-1]),
    st.sampled_from(VALUE_POOL),
    st.integers(0, 0xFFFFFFFF),
    st.text("aZ09 .,;%\\/\"'<&>=#\t\r\n\x7fÄßéЖ日\u2028𝄞", max_size=40),
    st.binary(max_size=40).map(_binary_value),
)
"""A strategy for any value. Simple values are the most likely."""

value_names = st.one_of(
    st.sampled_from(VALUE_NAMES),
    st.sampled_from(NAME_POOL),
    st.text("aB9 .,;=%[]\\/Äé日Ж𝄞", min_size=1, max_size=12),
)


def sample_tree(root: str, *, is_large: bool = False) -> WrittenTree:
    """Return the sample tree under a root, optionally with its large keys and values."""
    keys = _SAMPLE_TREE | _LARGE_KEYS if is_large else _SAMPLE_TREE
    return {root + below: dict(values) for below, values in keys.items()}


def stale_tree(tree: WrittenTree) -> WrittenTree:
    """Return an outdated version of a tree, as on a node that has not owned it for a long time.

    Some keys are missing, values are old, and there are values that have since been deleted.
    """
    old: WrittenTree = {}
    for index, (key, values) in enumerate(tree.items()):
        if index % 2 == 0:
            left: WrittenKey = dict.fromkeys((*[*values][::2], "Left behind"), "old")
            old[key] = left
    return old


def _folded_name(named: tuple[str, WrittenValue]) -> str:
    """Return the case-insensitive name of a value, for removing duplicates."""
    return fold(named[0])


@st.composite
def drawn_trees(draw: st.DrawFn, keys: Iterable[str]) -> WrittenTree:
    """Draw a subset of the keys, each with a few values."""
    tree: WrittenTree = {}
    for key in keys:
        if draw(st.booleans()):
            named = draw(
                st.lists(st.tuples(value_names, values), max_size=4, unique_by=_folded_name)
            )
            tree[key] = dict(named)
    return tree
