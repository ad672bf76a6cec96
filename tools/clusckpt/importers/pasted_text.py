"""Undo the changes that email, Markdown and word processors make to pasted text.

Quote markers and code fences are removed, and line numbers are preserved. Unicode spaces become
ordinary spaces and invisible characters are dropped, on the assumption that no two names in a
cluster differ only in these.
"""

import re
from typing import Final
from unicodedata import normalize

_BLANKS = "\u00a0\u1680\u202f\u205f" + "".join(map(chr, range(0x2000, 0x200B)))
_INVISIBLE = "\u00ad\u200b\u200e\u200f\u2060\ufeff" + "".join(
    map(chr, (*range(0x202A, 0x202F), *range(0x2066, 0x206A)))
)
_PLAIN = dict.fromkeys(map(ord, _BLANKS), " ") | dict.fromkeys(map(ord, _INVISIBLE))
"""A translation table that maps Unicode spaces to a space and deletes invisible characters."""
_SPACES = dict.fromkeys(map(ord, f"{_BLANKS}\u3000\u200b\ufeff"), " ")
"""Every kind of space, including the ideographic one and those without width."""
_QUOTES = dict.fromkeys(range(0x2018, 0x201C), "'") | dict.fromkeys(range(0x201C, 0x2020), '"')
_DASH = re.compile(r"(?<!\S)[\u2013-\u2015]")
"""A typographic dash before an option. A dash inside a name is left alone."""

ELLIPSES: Final = "...", "\N{HORIZONTAL ELLIPSIS}"
"""What marks a cut: the first in Windows PowerShell, and the second since PowerShell 6.2."""

ELLIPSIS: Final = f"(?:{'|'.join(map(re.escape, ELLIPSES))})"
"""The pattern for either mark."""

PROMPT = re.compile(
    r"(?:(?:\[[^\]]*\]: ?)?PS(?: [A-Za-z][\w.\\]*:[^>]*)?|[A-Za-z]:\\[^<>|\"]*)>++(?P<command>.*)"
)
"""A PowerShell or cmd.exe prompt and the command after it."""

_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_STRUCTURED = re.compile(
    r"""\s*+(?:\{\s*+(?:["'}]|\Z)|<(?:[?!]|[A-Za-z][\w:]*+(?:\s++[\w:]++=|>\s*+<)))"""
)
"""The start of a JSON object or an XML document."""
_PROMPT = re.compile(r"(?:\[[^\]]*\]: ?)?PS\b[^>]*>")
_QUOTED = re.compile("^ {0,3}> ?", re.MULTILINE)
"""The quote marker at the start of a line in email and Markdown."""
_MAX_QUOTE_DEPTH = 5
"""The number of nested quoting levels that are removed."""
_FENCE = re.compile(r"^ {0,3}(?:```|~~~).*$", re.MULTILINE)
_READABLE = re.compile(
    r"^[ |:]*+--|^\w++ ++:|/(?:add|remove)(?:crypto)?check|(?:add|remove|start)-cluster"
    r"|\b(?:software|system|hkey_local_machine)\\",
    re.MULTILINE | re.IGNORECASE,
)


def is_structured(text: str) -> bool:
    """Return whether a text starts as a JSON object or an XML document does.

    >>> is_structured('{"Name": 1}'), is_structured("<snip>")
    (True, False)
    """
    return _STRUCTURED.match(text) is not None


def normalize_text(text: str) -> str:
    r"""Replace Unicode spaces, drop invisible characters and apply NFC normalization.

    >>> normalize_text("SQL\u00a0Server\u200b")
    'SQL Server'
    """
    return text if text.isascii() else normalize("NFC", text.translate(_PLAIN))


def is_printable(text: str) -> bool:
    r"""Like `str.isprintable`, but accept every kind of space, because names can have them.

    >>> is_printable("SQL\u3000Server"), is_printable("SQL\tServer")
    (True, False)
    """
    return text.isprintable() or text.translate(_SPACES).isprintable()


def strip_colours(text: str) -> str:
    r"""Remove the colour codes of a terminal.

    >>> strip_colours("\x1b[32mName\x1b[0m")
    'Name'
    """
    return _COLOUR.sub("", text) if "\x1b" in text else text


def normalize_command(command: str) -> str:
    r"""Replace the typographic quotes and dashes that a word processor puts into a command.

    >>> normalize_command("Get-ClusterCheckpoint \N{EN DASH}ResourceName \u201cA\u201d")
    'Get-ClusterCheckpoint -ResourceName "A"'
    """
    return command if command.isascii() else _DASH.sub("-", command.translate(_QUOTES))


def strip_markup(text: str) -> str:
    r"""Remove email quoting and Markdown fences, and convert bare CR line endings to LF.

    >>> strip_markup("He wrote:\n> ```\n> Name  State\n> ```\n")
    '\n\nName  State\n\n'
    """
    if text.lstrip().startswith(("{", "[", "<")):
        return text
    if "\r" in text and "\n" not in text:
        text = text.replace("\r", "\n")
    text = text.replace("\r\r\n", "\r\n")  # A program has converted the line ends twice.
    for _ in range(_MAX_QUOTE_DEPTH):
        if not _QUOTED.search(text):
            break
        text = _strip_quoting(text)
    return _strip_fences(text)


def _strip_quoting(text: str) -> str:
    """Remove one level of `>` quoting, but keep PowerShell's `>>` continuation prompts.

    An unquoted line between two quoted ones is kept, because it is the end of a wrapped line.
    """
    lines = []
    in_command = False
    for line in text.split("\n"):
        in_command = _PROMPT.match(line) is not None or (in_command and line.startswith(">>"))
        lines.append((_QUOTED.match(line) is not None and not in_command, line))
    if not any(quoted for quoted, _ in lines):
        return text
    around = _has_readable_content("\n".join(line for quoted, line in lines if not quoted))
    quoted_numbers = {number for number, (quoted, _) in enumerate(lines) if quoted}
    kept = []
    for number, (quoted, line) in enumerate(lines):
        is_between = {number - 1, number + 1} <= quoted_numbers
        kept.append(_QUOTED.sub("", line) if around or quoted or is_between else "")
    return "\n".join(kept)


def _strip_fences(text: str) -> str:
    """Keep only the fenced text, or drop just the fences if other text may also be input."""
    before, *rest = _FENCE.split(text, maxsplit=2)
    if not rest:
        return text
    after = "".join(rest[1:])
    is_stray = len(rest) == 1 and before.strip()
    if (
        is_stray
        or _FENCE.search(after)
        or _has_readable_content(before)
        or _has_readable_content(after)
    ):
        return _FENCE.sub("", text)
    return "\n" * before.count("\n") + rest[0] + "\n" * after.count("\n")


def _has_readable_content(around: str) -> bool:
    """Return whether the text outside a quote or fence has a table, list, command or key."""
    return _READABLE.search(around) is not None
