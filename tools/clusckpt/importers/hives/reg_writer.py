"""Write registry trees as version 5 `.reg` files, with the same line width as regedit."""

import re
from collections.abc import Iterator

from clusckpt_model.names import SEPARATOR, Path
from clusckpt_model.registry import RegistryKey, Value
from clusckpt_spec.formats.values import RegistryType

LINE_WIDTH = 80
CONTINUED = ",\\\r\n  "
_DWORD_BYTES = 4
_NOT_IN_QUOTES = re.compile("[\0-\x08\n-\x1f\x85\u2028\u2029\ud800-\udfff]")


def format_reg_file(tree: RegistryKey, path: Path) -> bytes:
    """Return the `.reg` export of a tree. `path` starts with a key such as HKEY_LOCAL_MACHINE."""
    lines = ["Windows Registry Editor Version 5.00", ""]
    for place, key in _keys(tree, path):
        lines.append(f"[{SEPARATOR.join(place)}]")
        lines += [_format_value(value) for _, value in sorted(key.values.items())]
        lines.append("")
    return "\r\n".join([*lines, ""]).encode("utf-16", "surrogatepass")


def _keys(tree: RegistryKey, path: Path) -> Iterator[tuple[Path, RegistryKey]]:
    yield path, tree
    for _, (name, subkey) in sorted(tree.subkeys.items()):
        yield from _keys(subkey, (*path, name))


def _format_value(value: Value) -> str:
    name = f'"{_escape(value.name)}"=' if value.name else "@="
    if value.type == RegistryType.REG_DWORD and len(value.content) == _DWORD_BYTES:
        return f"{name}dword:{int.from_bytes(value.content, 'little'):08x}"
    if value.type == RegistryType.REG_SZ and (text := _quotable_text(value.content)) is not None:
        return f'{name}"{_escape(text)}"'
    kind = "hex:" if value.type == RegistryType.REG_BINARY else f"hex({value.type:x}):"
    return _wrap_hex(name + kind, [f"{byte:02x}" for byte in value.content])


def _wrap_hex(prefix: str, digits: list[str]) -> str:
    """Append hex bytes to a prefix, with continuation lines as needed."""
    first = max(1, (LINE_WIDTH - len(prefix)) // len("00,"))
    lines = [
        digits[:first],
        *(digits[start : start + 25] for start in range(first, len(digits), 25)),
    ]
    return prefix + CONTINUED.join(",".join(line) for line in lines)


def _quotable_text(content: bytes) -> str | None:
    """Return the text of a REG_SZ if it can be written in quotes, or None if it needs hex.

    `reg import` reads line by line, and silently drops a value with a line break in its text.
    """
    if len(content) % 2 or not content.endswith(b"\0\0"):
        return None
    text = content.decode("utf-16-le", "surrogatepass")[:-1]
    return None if _NOT_IN_QUOTES.search(text) else text


def _escape(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"')
