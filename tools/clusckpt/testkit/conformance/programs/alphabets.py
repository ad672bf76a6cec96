"""Names and data drawn from everything that a registry allows.

Any character and any length can be drawn. Most draws contain something that another layer, such as
a file system, a query language or a text format, could interpret. A key name has only printable
characters, as Microsoft's "Structure of the registry" requires. A value name has no NUL, which ends
a name in the Win32 API.
"""

import re
import sys
import unicodedata
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from itertools import chain, count, islice
from random import Random
from typing import Final
from urllib.parse import quote, unquote

from clusckpt_model.names import SEPARATOR
from clusckpt_model.registry.tree import MAX_KEY_NAME_LENGTH, MAX_VALUE_NAME_LENGTH
from clusckpt_spec.formats.values import RawValue, WrittenValue

# None of these is a command: an adapter that pastes a name into a shell must do no harm.
_SEPARATORS: Final = (*"///\\\\::;,=|..  -_\t\n\r\0", "\r\n", "::", ", ", " = ")
_QUOTING: Final = (
    *"\"'`#@~!&$%+<",
    *("''", "\\\\", "\\n", '\\"', "%20", "%2F", "%s", "%TEMP%", "{0}", "${a}", "&amp;", "]]>"),
)
_PATTERNS: Final = (*"*?[]()^_%", "[a]", ".*", "{a,b}")
_NUMBERS: Final = ("0", "1", "01", "007", "10", "-1", "+1", "1.0", "1.10", "1e3", "0x1F", "1_0")
_WORDS: Final = (
    *("true", "no", "null", "None", "NaN", "hex:00", "dword:00000001", "[]", "{}", "2024-02-29"),
    *("CON", "NUL", ".git", ".tmp", ".bak", ".lock", "~$", "...", "__proto__", "(Default)"),
)
_UNICODE: Final = (
    *"éßЖ日한ﬁ²😀\u00a0\u200b\ufeff\u2028\x85\x1a\x1e\x1f\x7f\ufffd\uff21\u0663",
    *("e\u0301", "A\u030a", "\u1112\u1161"),
)
_KINDS: Final = (_SEPARATORS, _SEPARATORS, _QUOTING, _PATTERNS, _NUMBERS, _WORDS, _UNICODE)
TOKENS: Final = tuple(dict.fromkeys(chain(*_KINDS)))


def _has_plain_case(char: str) -> bool:
    """Exclude letters such as the dotless i, which implementations fold in different ways."""
    return char in {char.upper().lower(), char.lower().upper()} or char in "ßﬁ"


def _in_text(char: str) -> bool:
    return unicodedata.category(char) != "Cs"  # JSON cannot carry a lone surrogate


def _in_value_name(char: str) -> bool:
    return char != "\0" and _in_text(char) and _has_plain_case(char)


def _in_key_name(char: str) -> bool:
    return char != SEPARATOR and char.isprintable() and _has_plain_case(char)


_LEAVES_FOLDER: Final = re.compile(
    r"""^([/\\]|~($|[/\\])|[C-Zc-z]:)    # an absolute path
    | (^|[/\\])\.\.\s*($|[/\\])          # the parent folder
    | %[A-Z]{3,}%                       # a variable that may name a folder
    | [\s;|&][/\\~*?.$%\[{"'`]          # such a path or a pattern as a second shell word
    """,
    re.VERBOSE,
)


def _is_harmless(name: str) -> bool:
    """Reject a name for which a wrong implementation could delete files that are not its own."""
    forms = name, unquote(name), unicodedata.normalize("NFKC", name)
    return not any(map(_LEAVES_FOLDER.search, forms))


def is_key_name(name: str) -> bool:
    """Return whether tests may use a name for a key, if it is not too long."""
    return bool(name) and all(map(_in_key_name, name)) and _is_harmless(name)


def is_value_name(name: str) -> bool:
    """Return whether tests may use a name for a value, if it is not too long."""
    return all(map(_in_value_name, name)) and _is_harmless(name)


def _length(random: Random, longest: int) -> int:
    """Draw a length next to a power of two, where buffers and blocks end. Most are small."""
    exponent = min(random.randrange(5, 21), random.randrange(5, 21), longest.bit_length())
    return min(longest, (1 << exponent) + random.choice((-1, 0, 0, 1, 7)))


def _drawn(random: Random, is_legal: Callable[[str], bool], longest: int) -> str:
    drawn = (random.choice(random.choice(_KINDS)) for _ in count())
    tokens: Iterator[str] = (token for token in drawn if all(map(is_legal, token)))
    # One token shows a fault that needs the whole text or one end of it, and many show the others.
    match random.choices(("whole", "end", "many", "any", "long"), (6, 4, 7, 2, 1))[0]:
        case "whole":
            return next(tokens)
        case "end":
            return random.choice(("a{}", "{}a")).format(next(tokens))
        case "many":
            parts = islice(tokens, random.randint(2, 7))
            return next(tokens) + "".join(random.choice(("", "a", "b")) + part for part in parts)
        case "any":
            end = random.choice((0x80, 0x800, 0x10000, sys.maxunicode + 1))
            chars = filter(is_legal, (chr(random.randrange(end)) for _ in count()))
            return "".join(islice(chars, random.randint(1, 8)))
    unit = random.choice(("x", "a" + next(tokens), "日"))
    units = _length(random, longest)  # in UTF-16, as the limits are
    return (unit * units).encode("utf-16-le")[: 2 * units].decode("utf-16-le", "ignore")


def draw_key_name(random: Random) -> str:
    """Draw the name of one key."""
    names = (_drawn(random, _in_key_name, MAX_KEY_NAME_LENGTH) for _ in count())
    return next(filter(is_key_name, names))


def draw_value_name(random: Random) -> str:
    """Draw the name of a value."""
    names = (_drawn(random, _in_value_name, MAX_VALUE_NAME_LENGTH) for _ in count())
    return next(filter(is_value_name, names))


_MAX_DATA: Final = 70_000
"""Larger data makes every later observation of the program slow."""


def draw_text(random: Random) -> str:
    """Draw string data."""
    return _drawn(random, _in_text, _MAX_DATA // 2)


def draw_bytes(random: Random) -> bytes:
    """Draw one or more bytes: noise, runs of zeros, a repeated block, or text."""
    size = _length(random, _MAX_DATA) if random.getrandbits(1) else random.randrange(1, 17)
    noise = random.randbytes(size)
    zeros = bytes(size)
    return random.choice(
        (noise, noise, zeros, noise + zeros, zeros + noise, noise * 2, draw_text(random).encode())
    )


def _draw_number(random: Random, bits: int) -> int:
    near_power = (1 << random.randrange(bits + 1)) + random.choice((-1, 0, 1))
    return random.choice((near_power, random.getrandbits(bits))) % (1 << bits)


def _strings(*texts: str) -> str:
    return "".join(text.replace("\0", "") + "\0" for text in texts).encode("utf-16-le").hex()


def draw_value(random: Random) -> WrittenValue:
    """Draw well-formed data of any common type. Text is the most likely."""
    match random.randrange(12):
        case 0:
            return _draw_number(random, 32)
        case 1:
            return RawValue("REG_QWORD", _draw_number(random, 64).to_bytes(8, "little").hex())
        case 2:
            return RawValue("REG_EXPAND_SZ", _strings(draw_text(random)))
        case 3:
            texts = [draw_text(random) for _ in range(random.randint(1, 3))]
            return RawValue("REG_MULTI_SZ", _strings(*texts, *texts[: random.getrandbits(1)], ""))
        case 4 | 5:
            kind = random.choice(("REG_BINARY", "REG_BINARY", "REG_NONE"))
            return RawValue(kind, draw_bytes(random).hex())
        case _:
            return draw_text(random)


def _as_number(text: str) -> str:
    with suppress(ValueError):
        return f"{float(text):g}" if f"{float(text):g}" != text else f"0{text}"
    return text


_INTERPRETATIONS: Final[tuple[Callable[[str], str], ...]] = (
    *(partial(unicodedata.normalize, form) for form in ("NFD", "NFKC")),
    str.casefold,
    lambda text: text.strip().rstrip("."),
    lambda text: "\n".join(text.splitlines()),
    unquote,
    partial(quote, safe=""),
    _as_number,
    # What it matches as a pattern of a shell, of SQL, or as a regular expression.
    *(partial(re.sub, wild, "a") for wild in (r"[*?]|\[a\]|\{a,b\}", "[%_]", r"\.\*?|\[a\]")),
    partial(re.sub, r"[^A-Za-z0-9]", "_"),
    partial(re.sub, r"[^A-Za-z0-9]", ""),
    lambda text: re.split(r"\W", text, maxsplit=1)[0],
    lambda text: text[:-1] + "2",  # the same after truncation
)


def lookalikes(text: str, key: Callable[[str], str] = str) -> list[str]:
    """Return the other texts that some layer would turn this one into.

    Texts with the same `key` count as equal.

    >>> lookalikes("a_1 ")
    ['a_1', 'a_1%20', 'aa1 ', 'a_1_', 'a1', 'a_12']
    """
    others = dict.fromkeys(change(text) for change in _INTERPRETATIONS)
    return [other for other in others if other and key(other) != key(text)]


def lookalike(random: Random, text: str, key: Callable[[str], str] = str) -> str:
    """Draw one of the `lookalikes` of a text, or a text that begins with it."""
    longer = text + random.choice(("2", " ", ".", "-a", "/a"))
    return random.choice([*lookalikes(text, key), longer])
