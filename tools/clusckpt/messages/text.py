"""Format untrusted input for messages: on one line, truncated, with control characters escaped."""

import re
import shlex
import sys
from collections.abc import Iterable, Mapping, Sequence
from difflib import get_close_matches
from itertools import islice
from subprocess import list2cmdline

MAX_SHOWN_CHARACTERS = 80
MAX_SHOWN_NAMES = 12
MAX_COMPARED_NAMES = 1000
MAX_REPORT_CHARACTERS = 400
MAX_ADAPTER_CHARACTERS = 600
"""The limit for an adapter's error text, which often ends with how to fix the error."""

_NOT_PRINTABLE_ASCII = re.compile("[^\n\x20-\x7e]")
_LAST_WORD = re.compile(r"\w*\Z")
_MAX_WORD_CHARACTERS = 20


def escaped(text: str) -> str:
    r"""Escape every unprintable character, such as a line break or a bidi override.

    >>> print(escaped("a\nb"))
    a\u000ab
    """
    if text.isprintable():
        return text
    return "".join(letter if letter.isprintable() else f"\\u{ord(letter):04x}" for letter in text)


def printable(text: str) -> str:
    r"""Escape every unprintable character except the line feed.

    >>> print(printable("Gr\u00fc\u00dfe\n\u202e"))
    Grüße
    \u202e
    """
    return _NOT_PRINTABLE_ASCII.sub(lambda match: escaped(match.group()), text)


def whole_words(text: str, limit: int) -> str:
    """Return at most `limit` characters from the start of a text, without splitting a word.

    A long word is split, because too little would be left without it.

    >>> whole_words("start, and then", 8), whole_words("start, and then", 10)
    ('start, ', 'start, and')
    >>> whole_words("value = 1234567890123", 20)
    'value = 123456789012'
    """
    start = text[:limit]
    if not text[limit : limit + 1].isalnum():
        return start
    longest = min(_MAX_WORD_CHARACTERS, limit // 2)
    word = len(_LAST_WORD.findall(start[-longest - 1 :])[0])
    return start[: limit - word] if word <= longest else start


def cut(text: str, limit: int = MAX_SHOWN_CHARACTERS) -> str:
    """Escape text and truncate it, so that no message grows with its input.

    >>> len(cut("name" * 1000))
    81
    """
    if len(text) <= limit:
        return escaped(text)
    return f"{escaped(whole_words(text, limit))}…"


def quoted(text: str) -> str:
    r"""Return text in double quotes, truncated to 80 characters. Backslashes are not doubled.

    >>> print(quoted("Software\\Example"))
    "Software\Example"
    """
    size = f" ({len(text)} characters)" if len(text) > MAX_SHOWN_CHARACTERS else ""
    return f'"{cut(text)}"{size}'


def format_value(value: object) -> str:
    """Format a value of a document. For a list or an object, give only its size.

    >>> print(format_value(None), format_value(True), format_value(["a", "b"]))
    null true a list of length 2
    """
    if isinstance(value, str):
        return quoted(value)
    if isinstance(value, Mapping):
        return f"an object with {counted(len(value), 'field')}"
    if isinstance(value, Sequence) and not isinstance(value, bytes):
        return f"a list of length {len(value)}"
    if value is None or isinstance(value, bool):
        return {None: "null", True: "true", False: "false"}[value]
    text = str(value)
    return cut(text if text.isprintable() else repr(value))  # `str` may give a whole table.


def invalid(value: object) -> str:
    """Describe a value of the wrong type or range, as the problem in an error message.

    >>> invalid(7), invalid(["a", "b"])
    ('invalid value 7', 'invalid value (a list of length 2)')
    """
    summarized = isinstance(value, Mapping | Sequence) and not isinstance(value, str | bytes)
    return (
        f"invalid value ({format_value(value)})"
        if summarized
        else f"invalid value {format_value(value)}"
    )


def invalid_argument(value: object) -> str:
    """Describe an argument of a Python call as `invalid` does, but in the terms of Python.

    >>> invalid_argument(None), invalid_argument({"a": 1})
    ('invalid value None', 'invalid value (a dict of length 1)')
    """
    if value is None or isinstance(value, bool):
        return f"invalid value {value}"
    if isinstance(value, Mapping):
        return f"invalid value (a dict of length {len(value)})"
    return invalid(value)


def listed(names: Iterable[str]) -> str:
    """Format a list of names in quotes, showing at most twelve.

    >>> print(listed(["N1", "N2"]))
    "N1", "N2"
    """
    every = list(names)
    first = ", ".join(quoted(name) for name in every[:MAX_SHOWN_NAMES])
    rest = len(every) - MAX_SHOWN_NAMES
    return f"{first} and {rest} more" if rest > 0 else first or "none"


def closest(name: str, known: Iterable[str]) -> str | None:
    """Return the most similar known name, or None if none is close.

    >>> closest("OnlineClusterResourse", ["OnlineClusterResource", "NodeCrash"])
    'OnlineClusterResource'
    """
    if len(name) > MAX_SHOWN_CHARACTERS:
        return None
    by_lowercase = {candidate.lower(): candidate for candidate in islice(known, MAX_COMPARED_NAMES)}
    matches = get_close_matches(name.lower(), by_lowercase, n=1, cutoff=0.75)
    return by_lowercase[matches[0]] if matches else None


def did_you_mean(name: str, known: Iterable[str], otherwise: str) -> str:
    """Return a suggestion of the most similar known name, or else `otherwise`."""
    meant = closest(name, known)
    return f"did you mean {quoted(meant)}?" if meant is not None else otherwise


def shell_command(words: Sequence[str]) -> str:
    """Quote a command for the user's shell. Windows accepts only double quotes."""
    return list2cmdline(words) if sys.platform == "win32" else shlex.join(words)


def describe(problem: str, expected: str, advice: str = "") -> str:
    """Join a problem, what was expected and a fix into one line.

    >>> describe("an empty name", "a node name", "")
    'an empty name; expected a node name'
    """
    text = f"{problem}; expected {expected}" if expected else problem
    return f"{text} ({advice})" if advice else text


def shortened(text: str) -> str:
    """Escape text and truncate it to 400 characters, for a report.

    >>> len(shortened("long" * 1000))
    401
    """
    return cut(text, MAX_REPORT_CHARACTERS)


def counted(number: int, singular: str, plural: str = "") -> str:
    """Return a number with its noun. The plural defaults to the singular plus "s".

    >>> counted(1, "new name"), counted(2, "new name"), counted(2, "key of its own", "own keys")
    ('1 new name', '2 new names', '2 own keys')
    """
    return f"{number} {singular if number == 1 else plural or f'{singular}s'}"


KEEP_KEY_ADVICE = (
    "In scripts, set values with Set-ItemProperty, and call New-Item only if Test-Path finds no "
    "key: New-Item -Force deletes an existing key and recreates it."
)
"""How to avoid the loss that follows the deletion of a checkpointed key (A45)."""
