"""Parse the output of `reg query`, alone or within a console transcript.

Each key is on its own line, followed by its values. The name, type and data of a value are each
preceded by four spaces (a tab in older versions). The output counts as complete only if its command
is shown with `/s` and no filter. If no command is shown, a tree is assumed to be complete unless it
has the signs of a search or of subkeys that were not opened. Source: Microsoft Learn, `reg query`.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from clusckpt.importers.backstop import mentions_checkpoint
from clusckpt.importers.facts import Unread
from clusckpt.importers.hives.reg_text import RegExport
from clusckpt.importers.hives.tree_builder import KeyBuilder, build_tree
from clusckpt.importers.pasted_text import ELLIPSES, PROMPT
from clusckpt.messages.text import cut
from clusckpt_model.buffers import encode_string
from clusckpt_model.names import MAX_LEVELS, SEPARATOR, Path, fold
from clusckpt_model.registry import Value
from clusckpt_spec.formats.values import RegistryType

VALUE_LINE: Final = re.compile(
    r"(?: {4}|\t)(?P<name>.*?)(?: {4}|\t)(?P<type>REG_\w+)(?:(?: {4}|\t)(?P<data>.*)| *)"
)
DEFAULT_NAMES: Final = ("(Default)", "<NO NAME>")
NOT_SET: Final = "(value not set)"
NOT_FOUND: Final = "ERROR: The system was unable to find the specified registry key or value."

_SQUEEZED = re.compile(r"\s*+(?P<name>\S.*?)\s(?P<type>REG_[A-Z_]++)(?:\s++(?P<data>.*))?")
"""A value line whose whitespace was changed by a web page or an email program."""
_KEY = re.compile(r"\s*+(HKEY_[A-Z_]++(?:\\.*)?)")
_COMMAND = re.compile(r"\s*+reg(?:\.exe)?\s++query\s(?P<arguments>.*)", re.IGNORECASE)
_RECURSIVE = re.compile(
    r"""\s*+(?P<key>"[^"]++"|'[^']++'|\S++)(?:\s++/reg:64)?\s++/s(?:\s++/reg:64)?\s*+""",
    re.IGNORECASE,
)
_END = re.compile(r"End of search: .*|! REG\.EXE VERSION .*")
_SETTINGS = frozenset(map(fold, ("SOFTWARE", "SYSTEM")))
_PRINTED_TWICE = "this value appears earlier with different data; save each query in its own file"
_TRANSCRIPT_END = re.compile(r"\*{10,}\s*")


def _multi_string(data: str) -> bytes:
    r"""Encode a REG_MULTI_SZ, whose strings are printed with `\0` between them."""
    return encode_string("".join(f"{text}\0" for text in data.split("\\0") if text))


_ENCODERS: Final[dict[str, Callable[[str], bytes]]] = {
    "REG_SZ": encode_string,
    "REG_EXPAND_SZ": encode_string,
    "REG_MULTI_SZ": _multi_string,
    "REG_DWORD": lambda data: int(data, 16).to_bytes(4, "little"),
    # Not documented. Wine's reg.exe prints it like a REG_DWORD, without swapping the bytes.
    "REG_DWORD_BIG_ENDIAN": lambda data: int(data, 16).to_bytes(4, "little"),
    "REG_QWORD": lambda data: int(data, 16).to_bytes(8, "little"),
}


def printed_bytes(kind: str, data: str) -> bytes | None:
    r"""Return the bytes of a printed value, or None if the data does not match the type.

    >>> printed_bytes("REG_DWORD", "0x50"), printed_bytes("REG_DWORD", "many")
    (b'P\x00\x00\x00', None)
    """
    if kind not in RegistryType.__members__:
        return None
    try:
        return _ENCODERS.get(kind, bytes.fromhex)(data)
    except ValueError, OverflowError:
        return None


@dataclass(frozen=True, slots=True)
class RegQueryResult:
    """The keys found in a text. `complete` lists those whose whole tree was printed.

    `output` holds the numbers of the lines that `reg query` printed, and `commands` the numbers of
    the lines that ran it. `assumed` lists the complete keys whose command is not shown.
    """

    export: RegExport
    complete: tuple[Path, ...]
    output: set[int]
    commands: set[int]
    assumed: tuple[Path, ...] = ()


def has_reg_query(text: str) -> bool:
    """Return whether a text holds output of `reg query`."""
    marked = "HKEY_" in text or NOT_FOUND in text
    return marked and bool(read_reg_query(text.replace("\r\n", "\n").split("\n")).output)


def read_reg_query(lines: list[str]) -> RegQueryResult:
    r"""Read all output of `reg query` in some lines.

    >>> read_reg_query([r"HKEY_LOCAL_MACHINE\Software\A", "    B    REG_SZ    c"]).export.exported
    (('HKEY_LOCAL_MACHINE', 'Software', 'A'),)
    """
    parser = _QueryParser()
    for number, line in enumerate(lines, 1):
        parser.feed(number, line, lines[number : number + 2])
    export = RegExport(build_tree(parser.top), parser.top.topmost(parser.listed), (*parser.unread,))
    is_partial = parser.commands or parser.unread or any(map(_END.match, lines))
    is_partial = is_partial or any(not key.values and not key.subkeys for key in parser.listed)
    # An assumption must not make the lists of the cluster database complete.
    settings = (path for path in export.exported if fold("".join(path[1:2])) in _SETTINGS)
    assumed = () if is_partial else tuple(settings)
    complete = (*parser.complete, *assumed)
    return RegQueryResult(export, complete, parser.output, parser.commands, assumed)


def _value_line(line: str) -> re.Match[str] | None:
    return (VALUE_LINE.fullmatch(line) or _SQUEEZED.fullmatch(line)) if "REG_" in line else None


@dataclass(slots=True)
class _QueryParser:
    """A line-by-line parser that tracks the current command and key."""

    top: KeyBuilder = field(default_factory=lambda: KeyBuilder(""))
    listed: set[KeyBuilder] = field(default_factory=set)
    complete: list[Path] = field(default_factory=list)
    output: set[int] = field(default_factory=set)
    commands: set[int] = field(default_factory=set)
    unread: list[Unread] = field(default_factory=list)
    _in_query: bool = False
    _padded: bool = False
    _recursive: str = ""
    _key: KeyBuilder | None = None
    _above: Value | None = None

    def feed(self, number: int, line: str, below: list[str]) -> None:
        prompt = PROMPT.match(line)
        command = _COMMAND.fullmatch(prompt["command"] if prompt else line)
        above = self._above
        self._above = None
        if prompt or command or _TRANSCRIPT_END.fullmatch(line):
            self._begin_command(number, command)
        elif not line.strip():
            return
        elif (key := _KEY.fullmatch(line)) and (
            self._in_query or self._key or any(map(_value_line, below))
        ):
            self._open_key(number, key[1].rstrip())
            self._padded = line.endswith(" ")  # text copied from a console window is padded
        elif self._key is not None and (value := _value_line(line)):
            self._add_value(self._key, number, value)
        elif _END.fullmatch(line.strip()) or line.strip() == NOT_FOUND:
            self.output.add(number)
        elif self._key is not None and (above or self._in_query or number - 1 in self.output):
            self._report(
                number,
                line,
                "the line is neither a key nor a value; it may continue the previous line",
            )
            if above is not None:
                del self._key.values[fold(above.name)]
        else:
            self._key = None

    def _begin_command(self, number: int, command: re.Match[str] | None) -> None:
        recursive = _RECURSIVE.fullmatch(command["arguments"]) if command else None
        self._recursive = recursive["key"].strip("\"'").rstrip(SEPARATOR) if recursive else ""
        self._in_query = command is not None
        self._key = None
        if command:
            self.commands.add(number)

    def _open_key(self, number: int, written: str) -> None:
        path = tuple(written.rstrip(SEPARATOR).split(SEPARATOR))
        self._key = None
        if not all(path) or len(path) > MAX_LEVELS:
            self._report(
                number, written, f"the key is invalid or has more than {MAX_LEVELS} levels"
            )
            return
        self.output.add(number)
        self._key = self.top.opened(path)
        self.listed.add(self._key)
        asked = tuple(self._recursive.split(SEPARATOR))
        if self._recursive and [*map(fold, asked[1:])] == [*map(fold, path[1 : len(asked)])]:
            # With /s, the key that was asked for is printed only if it has values.
            self.complete.append(path[: len(asked)])
            self.listed.add(self.top.opened(path[: len(asked)]))
        self._recursive = ""

    def _add_value(self, key: KeyBuilder, number: int, printed: re.Match[str]) -> None:
        self.output.add(number)
        name = printed["name"].strip()
        data = printed["data"] or ""
        data = data.rstrip() if self._padded else data
        name = "" if name in DEFAULT_NAMES else name
        if not name and data == NOT_SET:
            return
        content = printed_bytes(printed["type"], data)
        if content is None:
            self._report(number, printed[0], "the data does not match the value type")
        elif mentions_checkpoint(key.name) and data.endswith(ELLIPSES):
            self._report(number, printed[0], "the value is truncated")
        else:
            self._above = Value(name, RegistryType[printed["type"]].value, content)
            if key.values.setdefault(fold(name), self._above) != self._above:
                self._report(number, printed[0], _PRINTED_TWICE)

    def _report(self, number: int, line: str, reason: str) -> None:
        self.unread.append(Unread(number, cut(line.strip()), reason))
