"""What mail, Markdown and word processors do to text that people paste, undone for all readers.

Marks around lines go, and the lines keep their numbers. A character that looks like a blank becomes
one, and those that nobody sees go: no name in a cluster is told apart by them.
"""

import re
from operator import and_, or_
from unicodedata import normalize

_BLANKS = "\u00a0\u1680\u202f\u205f" + "".join(map(chr, range(0x2000, 0x200B)))
_INVISIBLE = "\u00ad\u200b\u200e\u200f\u2060\ufeff" + "".join(
    map(chr, (*range(0x202A, 0x202F), *range(0x2066, 0x206A)))
)
_PLAIN = dict.fromkeys(map(ord, _BLANKS), " ") | dict.fromkeys(map(ord, _INVISIBLE))
"""What each odd character stands for: a blank, or nothing."""
_QUOTES = dict.fromkeys(range(0x2018, 0x201C), "'") | dict.fromkeys(range(0x201C, 0x2020), '"')
_DASH = re.compile(r"(?<!\S)[\u2013-\u2015]")
"""A dash before an option; one inside a name belongs to it."""

PROMPT = re.compile(
    r"(?:(?:\[[^\]]*\]: ?)?PS(?: [A-Za-z][\w.\\]*:[^>]*)?|[A-Za-z]:\\[^<>|\"]*)>++(?P<command>.*)"
)
"""What stands before a command in a console."""

_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_STRUCTURED = ("{", "[", "<")
"""What JSON and XML begin with; nothing in them is a mark of mail or Markdown."""
_PROMPT = re.compile(r"(?:\[[^\]]*\]: ?)?PS\b[^>]*>")
_QUOTED = re.compile("^ {0,3}> ?", re.MULTILINE)
"""What stands before a quoted line, in mail and in Markdown."""
_MAX_QUOTE_DEPTH = 5
"""So many times may a mail be quoted in another."""
_FENCE = re.compile(r"^ {0,3}(?:```|~~~).*$", re.MULTILINE)
_READABLE = re.compile(
    r"^[ |:]*+--|^\w++ ++:|/(?:add|remove)(?:crypto)?check", re.MULTILINE | re.IGNORECASE
)


def normalize_text(text: str) -> str:
    r"""Write text with the characters only that people see in it.

    >>> normalize_text("SQL\u00a0Server\u200b")
    'SQL Server'
    """
    return text if text.isascii() else normalize("NFC", text.translate(_PLAIN))


def strip_colours(text: str) -> str:
    r"""Remove the colour codes of a terminal.

    >>> strip_colours("\x1b[32mName\x1b[0m")
    'Name'
    """
    return _COLOUR.sub("", text) if "\x1b" in text else text


def normalize_command(command: str) -> str:
    r"""Write a command as it was typed, before a word processor changed its quotes and dashes.

    >>> normalize_command("Get-ClusterCheckpoint \N{EN DASH}ResourceName \u201cA\u201d")
    'Get-ClusterCheckpoint -ResourceName "A"'
    """
    return command if command.isascii() else _DASH.sub("-", command.translate(_QUOTES))


def strip_markup(text: str) -> str:
    r"""Take text out of the quotes of a mail, out of a fence of Markdown, and off old line ends.

    >>> strip_markup("He wrote:\n> ```\n> Name  State\n> ```\n")
    '\n\nName  State\n\n'
    """
    if text.lstrip().startswith(_STRUCTURED):
        return text
    if "\r" in text and "\n" not in text:
        text = text.replace("\r", "\n")
    for _ in range(_MAX_QUOTE_DEPTH):
        if not _QUOTED.search(text):
            break
        text = _strip_quoting(text)
    return _strip_fences(text)


def _strip_quoting(text: str) -> str:
    """Take one `>` off each line, unless a console wrote it where a command goes on.

    A line without one between two that have it is the end of a long line that was broken.
    """
    lines, in_command = [], False
    for line in text.split("\n"):
        in_command = _PROMPT.match(line) is not None or (in_command and line.startswith(">>"))
        lines.append((_QUOTED.match(line) is not None and not in_command, line))
    if not any(quoted for quoted, _ in lines):
        return text
    around = _has_readable_content("\n".join(line for quoted, line in lines if not quoted))
    marks = [around or quoted for quoted, _ in lines]
    between = map(and_, [False, *marks], [*marks[1:], False])
    kept = map(or_, marks, between)
    return "\n".join(
        _QUOTED.sub("", line) if keep else "" for keep, (_, line) in zip(kept, lines, strict=True)
    )


def _strip_fences(text: str) -> str:
    """Take the text out of its one fence; of several only the fences go."""
    before, *rest = _FENCE.split(text, maxsplit=2)
    if not rest:
        return text
    after = "".join(rest[1:])
    if _FENCE.search(after) or _has_readable_content(before) or _has_readable_content(after):
        return _FENCE.sub("", text)
    return "\n" * before.count("\n") + rest[0] + "\n" * after.count("\n")


def _has_readable_content(around: str) -> bool:
    """Whether there is a table, a list or a command in what stands around a quote or a fence."""
    return _READABLE.search(around) is not None
