r"""Parse `.reg` files as written by `reg export` and regedit, in both format versions.

Version 5 is UTF-16 and preserves exact bytes. REGEDIT4 uses an unspecified code page, so text
that was not converted to UTF-8 is unreadable. Lines that delete keys or values are also reported,
because an export never has them.

Source: KB310516, "How to add, modify, or delete registry subkeys and values by using a .reg file".
It does not state that `\\` and `\"` are the only escapes in strings, or that REGEDIT4 writes string
types with one byte per character. Both are checked against Samba's `net registry convert` in
`tests/importers/hives/test_samba.py`.
"""

import re
from dataclasses import dataclass, field

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.source_text import (
    ENCODING_ADVICE,
    LOST_CHARACTER,
    REPLACEMENT_CHARACTER,
    decode,
    has_bad_bytes,
)
from clusckpt.importers.facts import Unread
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt.importers.reader import NoUsableData
from clusckpt.messages.text import cut
from clusckpt_model.buffers import encode_string
from clusckpt_model.names import MAX_LEVELS, SEPARATOR, Path, fold
from clusckpt_model.registry import RegistryKey, Value
from clusckpt_spec.formats.values import RegistryType

_TEXTS = frozenset({RegistryType.REG_SZ, RegistryType.REG_EXPAND_SZ, RegistryType.REG_MULTI_SZ})
_DATA = re.compile(
    r"(?P<deleted>-)|dword:(?P<number>[0-9a-f]{1,8})"
    r"|hex(?:\((?P<type>[0-9a-f]{1,8})\))?:(?P<bytes>(?:[0-9a-f]{2}(?:,[0-9a-f]{2})*+)?+)",
    re.IGNORECASE,
)
_CONTINUED = re.compile(r"\\[ \t]*\r?\n|[ \t]+")
_ESCAPE = re.compile(r"\\(.)", re.DOTALL)
_KNOWN_ESCAPES = frozenset('\\"')


class UnclearValue(ValueError):
    """A line is not a readable key or value. The message gives the reason."""


def read_text(written: str) -> str:
    r"""Unescape the contents of a quoted string.

    Raises:
        UnclearValue: A backslash is followed by neither a backslash nor a quote.

    >>> print(read_text(r"C:\\Data \"new\""))
    C:\Data "new"
    """
    if "\\" not in written:
        return written
    unknown = set(_ESCAPE.findall(written)) - _KNOWN_ESCAPES
    if unknown:
        message = (
            "a single backslash in a string is ambiguous, because programs interpret it differently"
        )
        raise UnclearValue(message)
    return _ESCAPE.sub(r"\1", written)


def read_data(written: str, *, single_byte: bool) -> tuple[int, bytes]:
    r"""Return the type and bytes of a `dword:` or `hex:` value.

    Args:
        written: the text after the equals sign, including continuation lines.
        single_byte: whether the file is in REGEDIT4 format.

    Raises:
        UnclearValue: The text is not a value, or has characters from an unknown code page.

    >>> read_data("dword:00000050", single_byte=False)
    (4, b'P\x00\x00\x00')
    >>> read_data("hex(7):41,00,\\\n  00,00", single_byte=False)
    (7, b'A\x00\x00\x00')
    """
    data = _DATA.fullmatch(_CONTINUED.sub("", written))
    if data is None:
        message = "the data is not a quoted string, a dword: value or a hex: value"
        raise UnclearValue(message)
    if data["deleted"]:
        message = "the line deletes a value, which an export never does"
        raise UnclearValue(message)
    if data["number"]:
        return RegistryType.REG_DWORD.value, int(data["number"], 16).to_bytes(4, "little")
    kind = int(data["type"] or "3", 16)
    content = bytes.fromhex(data["bytes"].replace(",", " "))
    if single_byte and kind in _TEXTS:
        if not content.isascii():
            message = "the line has characters from an unknown code page"
            raise UnclearValue(message)
        content = content.decode("ascii").encode("utf-16-le")
    return kind, content


VERSION_5 = "Windows Registry Editor Version 5.00"
VERSION_4 = "REGEDIT4"
_HEADER = re.compile(rf"({VERSION_5}|{VERSION_4})[ \t]*+(?:\r?\n|\Z)")
_HEADER_BYTES = 200
_DAMAGE = (
    ("the colour codes of a terminal", re.compile(r"\x1b\[[0-9;]*[mK]"), ""),
    ("non-breaking spaces", re.compile("\N{NO-BREAK SPACE}"), " "),
    ("lines that end in a carriage return alone", re.compile(r"\r(?!\n|\Z)"), "\n"),
)
"""What copying does to a file. It cannot be undone, because a value can have the same bytes."""

_LINE = re.compile(
    r"""
    [ \t]*+
    (?: \[ (?P<key> [^\n]*+ )
      | (?: "(?P<name> (?:[^"\\]++|\\.)*+ )" | @ ) [ \t]*+ = [ \t]*+
        (?: "(?P<text> (?:[^"\\]++|\\.)*+ )" (?P<rest> [^\n]*+ )
          | (?P<data> (?:[^\\\n]++|\\[ \t]*+\r?\n|\\)*+ ) )
      | (?P<other> [^\n]*+ )
    )
    \n?+
    """,
    re.VERBOSE | re.DOTALL,
)
"""One logical line, including continuations and line breaks in strings. It matches any input."""

MAX_LINES = 5_000_000
"""The line limit. Even a short line that names a key takes about 500 bytes of memory."""
MAX_UNREAD = 10_000
"""A file with more unreadable lines than this is rejected as not being an export."""


@dataclass(frozen=True, slots=True)
class RegExport:
    """A parsed export: one tree, with predefined keys such as HKEY_LOCAL_MACHINE at the top.

    `exported` holds the topmost keys that the file lists. A `.reg` file has their complete trees.
    """

    tree: RegistryKey
    exported: tuple[Path, ...]
    unread: tuple[Unread, ...]


def begins_as_reg(raw: bytes) -> bool:
    r"""Return whether a file begins with a `.reg` header line, even a damaged one.

    >>> begins_as_reg(b"REGEDIT4\r\n"), begins_as_reg(b"REGEDIT5\r\n")
    (True, False)
    """
    head = decode(raw[:_HEADER_BYTES])
    for _, damage, original in _DAMAGE:
        head = damage.sub(original, head)
    return _HEADER.match(head) is not None


def read_reg(raw: bytes, path: str) -> RegExport:
    r"""Parse a `.reg` file.

    Args:
        raw: the contents of the file.
        path: its name, for messages.

    Raises:
        UnusableInput: The header is missing, no key is readable, or a limit is exceeded.

    >>> text = b'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\Software\\Acme]\n"Port"=dword:00000050\n'
    >>> read_reg(text, "a.reg").exported
    (('HKEY_LOCAL_MACHINE', 'Software', 'Acme'),)
    """
    text = decode(raw)
    header = _HEADER.match(text)
    if header is None:
        head = text[:_HEADER_BYTES]
        causes = (f"a .reg file with {name}" for name, damage, _ in _DAMAGE if damage.search(head))
        raise _input_error(path, 1, next(causes, "missing .reg file header"))
    if max(text.count("\n"), text.count("\r")) > MAX_LINES:
        advice = "export less: only the checkpointed keys, or only HKLM\\Cluster"
        raise UnusableInput(path, None, f"more than {MAX_LINES} lines", "a shorter export", advice)
    parser = _RegParser(header[1] == VERSION_4, has_bad_bytes(raw))
    for line in _LINE.finditer(text, header.end()):
        parser.feed(line)
        if len(parser.unread) > MAX_UNREAD:
            raise _input_error(path, parser.line, f"more than {MAX_UNREAD} unreadable lines")
    exported = parser.top.topmost(parser.listed)
    if not exported:
        if lost := next((part for part in parser.unread if LOST_CHARACTER in part.reason), None):
            # This class of error lets a review report the findings in its other files.
            raise NoUsableData(path, lost.line, LOST_CHARACTER, "Unicode", ENCODING_ADVICE)
        raise _input_error(path, None, "no readable key")
    return RegExport(build_tree(parser.top), exported, tuple(parser.unread))


def _input_error(path: str, line: int | None, problem: str) -> UnusableInput:
    allowed = f"a .reg file that begins with {VERSION_5} or {VERSION_4}"
    return UnusableInput(
        path, line, problem, allowed, r"export the key again: reg export HKLM\Cluster FILE"
    )


class _GarbledData(UnclearValue):
    """One value of a readable key has lost a character."""


@dataclass(slots=True)
class _RegParser:
    """A line-by-line parser that builds the tree and tracks the current key."""

    single_byte: bool
    has_bad_bytes: bool
    line: int = 2
    top: KeyBuilder = field(default_factory=lambda: KeyBuilder(""))
    key: KeyBuilder | None = None
    path: Path = ()
    listed: set[KeyBuilder] = field(default_factory=set)
    unread: list[Unread] = field(default_factory=list)

    def feed(self, line: re.Match[str]) -> None:
        """Read one line, or report it."""
        try:
            self._read(line)
        except UnclearValue as reason:
            shown = cut(line[0].strip().split("\n", 1)[0].rstrip())
            is_data = isinstance(reason, _GarbledData)
            key = self.path if is_data else None
            self.unread.append(Unread(self.line, shown, str(reason), garbled_data_of=key))
            if "\n" in line[0].rstrip():
                # A missing quote may have hidden a key, so the next values could be of any key.
                self.key = None
        self.line += line[0].count("\n")

    def _read(self, line: re.Match[str]) -> None:
        if line["other"] is not None:
            if line["other"].strip() and not line["other"].startswith(";"):
                message = "the line is not a key, a value or a comment"
                raise UnclearValue(message)
            return
        if line["key"] is not None:
            self.key = None
        # Data may really contain U+FFFD. In a name, it comes from a wrong conversion.
        checked = line[0] if self.has_bad_bytes else line["key"] or line["name"] or ""
        if REPLACEMENT_CHARACTER in checked:
            message = f"the line has {LOST_CHARACTER}; {ENCODING_ADVICE}"
            is_one_value = self.key is not None and "\n" not in line[0].rstrip()
            raise (_GarbledData if is_one_value else UnclearValue)(message)
        if line["key"] is not None:
            self.key = self._open_key(line["key"])
        elif self.key is not None:
            value = self._value(line)
            self.key.values[fold(value.name)] = value
        else:
            message = "the value is not under a readable key"
            raise UnclearValue(message)

    def _open_key(self, written: str) -> KeyBuilder:
        """Return the key named by a bracketed line, creating it and its ancestors."""
        if written.startswith("-"):
            message = "the line deletes a key, which an export never does"
            raise UnclearValue(message)
        name, bracket, rest = written.rpartition("]")
        path = name.split(SEPARATOR)
        if not bracket or rest.strip() or not all(path) or len(path) > MAX_LEVELS:
            message = f"the line is not a bracketed key of at most {MAX_LEVELS} levels"
            raise UnclearValue(message)
        key = self.top.opened(path)
        self.path = tuple(path)
        self.listed.add(key)
        return key

    def _value(self, line: re.Match[str]) -> Value:
        name = read_text(line["name"] or "")
        if line["text"] is None:
            written = line["data"].partition(";")[0].strip()
            return Value(name, *read_data(written, single_byte=self.single_byte))
        if line["rest"].partition(";")[0].strip():
            message = "unexpected characters after the string"
            raise UnclearValue(message)
        return Value(name, RegistryType.REG_SZ, encode_string(read_text(line["text"])))
