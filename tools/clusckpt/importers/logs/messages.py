"""Find the published English messages of events 1024, 1121 and 1080 in arbitrary text.

A message may be wrapped, truncated by a table, or escaped as JSON or XML. Older systems do not put
quotes around names. Sources: system-events reference; KB316772; KB897666.
"""

import html
import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise, zip_longest
from typing import Final

from clusckpt.importers.pasted_text import ELLIPSIS
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED

_MAX_MESSAGE: Final = 4096
"""The number of characters read per message. The published ones have a few hundred."""

_OPENINGS: Final = {
    REGISTRY_RESTORE_FAILED: "registry checkpoint for cluster resource",
    CRYPTO_RESTORE_FAILED: "encrypted settings for cluster resource",
    SAVE_FAILED: "cluster service could not write to a file",
}
_SQUEEZED: Final = tuple(words.replace(" ", "") for words in _OPENINGS.values())
"""The openings without spaces, for a quick test of each line of a large log."""


def _wrappable(words: str) -> str:
    """Return a pattern for the words that allows line breaks anywhere, even inside a word."""
    return r"\s*+".join(map(re.escape, words.replace(" ", "")))


def _pattern(pattern: str) -> re.Pattern[str]:
    return re.compile(pattern, re.IGNORECASE | re.DOTALL)


_OPENING = _pattern("|".join(f"({_wrappable(words)})" for words in _OPENINGS.values()))
_FAILURES: Final = {
    REGISTRY_RESTORE_FAILED: _pattern(_wrappable("could not be restored")),
    CRYPTO_RESTORE_FAILED: _pattern(_wrappable("could not be successfully applied")),
}
_SUBJECTS: Final = {
    REGISTRY_RESTORE_FAILED: _pattern(
        rf"\s*+{_wrappable('to registry key')}\s*+(?:"
        rf"(.+?)\.\s*+(?:{_wrappable('The resource')}|(?<=\s)T[a-z ]{{0,12}}\Z)"
        r"|([^\n]+?)(?:\.[ \t\r\"]*+(?:\n|\Z)|[ \t\r]*+\n\s*+\Z))"
    ),
    CRYPTO_RESTORE_FAILED: _pattern(
        rf"\s*+{_wrappable('to the container name')}\s*+(.+?){_wrappable('on this node')}"
    ),
}
"""The key ends before the next sentence or, if that is missing, at the end of its line."""
_CUT = re.compile(rf"{ELLIPSIS}(?=\s|\Z)")
_RESOURCE_BEFORE_CUT = _pattern(r"\s*+('[^\n]+'(?= |\Z)|[^\n]+?(?= could))")
_QUOTES = re.compile(r"['\"\u2018\u201c](.*)['\"\u2019\u201d]")
_JSON_ESCAPE = re.compile(r"(?<!\\)\\u(00[2-7][0-9a-f])")
_XML_ESCAPE = re.compile("&(?:apos|quot|amp|#39);")
_HIVE = _pattern(rf"\A(?:{_wrappable('HKEY_LOCAL_MACHINE')}|HKLM)\\+")
_END = _pattern(r"(?<=subtree)|\n[ \t\r]*+(?:\n|\Z)")
_WORDS: Final = (
    " The registry checkpoint for cluster resource could not be restored to registry key. The "
    "resource may not function correctly. Make sure that no other processes have open handles to "
    "registry keys in this registry subtree. Encrypted settings for cluster resource could not be "
    "successfully applied to the container name on this node. "
)
"""The fixed words of the messages, which show how a text was wrapped."""


@dataclass(frozen=True, slots=True)
class Message:
    """An event message found in a text. `lines` is zero-based, and missing names are empty."""

    event: int
    lines: range
    resource: str = ""
    about: str = ""


def messages_in(text: str) -> Iterator[Message]:
    r"""Yield every checkpoint event message in a text.

    >>> next(messages_in("Error\nThe registry checkpoint for cluster\nresource 'A' could no..."))
    Message(event=1024, lines=range(1, 3), resource='A', about='')
    """
    squeezed = text.lower().replace(" ", "").replace("\n", "").replace("\r", "")
    if not any(opening in squeezed for opening in _SQUEEZED):
        return
    line = counted_to = 0
    openings = [*_OPENING.finditer(text)]
    for opening, following in zip_longest(openings, openings[1:]):
        line += text.count("\n", counted_to, opening.start())
        counted_to = opening.start()
        end = min(following.start() if following else len(text), opening.end() + _MAX_MESSAGE)
        event = [*_OPENINGS][(opening.lastindex or 1) - 1]
        if message := _parse_message(event, opening, end, line):
            yield message


def is_truncated(text: str) -> bool:
    """Return whether a text has the ellipsis with which a table truncates a cell."""
    return _CUT.search(text) is not None


def opens_message(event: int, text: str) -> bool:
    """Return whether a text is an event's message, truncated within its first words.

    >>> opens_message(1024, "The registry ch..."), opens_message(1024, "Product: Office...")
    (True, False)
    """
    shown = _CUT.split(text)[0].lower().removeprefix("the ").strip()
    return bool(shown) and _OPENINGS[event].startswith(shown)


def bare_name(name: str) -> str:
    r"""Strip the quotes from a name and the HKEY_LOCAL_MACHINE prefix from a key.

    >>> bare_name(r"'SQL'"), bare_name(r"HKEY_LOCAL_MACHINE\\Software\Acme")
    ('SQL', 'Software\\Acme')
    """
    name = name.strip()
    if quoted := _QUOTES.fullmatch(name):
        name = quoted[1].strip()
    return _HIVE.sub("", name).lstrip("\\")


def _parse_message(event: int, opening: re.Match[str], end: int, line: int) -> Message | None:
    """Parse the message after an opening. Return None if the sentence is about something else."""
    text = opening.string
    cut = _CUT.search(text, opening.end(), end)
    rest = text[opening.end() : cut.start()] if cut else f"{text[opening.end() : end]}\n"
    parts = (
        (0, "", "") if event == SAVE_FAILED else _split_message(event, rest, is_cut=cut is not None)
    )
    if parts is None:
        return None
    length, *wrapped = parts
    before = text[max(opening.start() - _MAX_MESSAGE, 0) : opening.start()].rpartition("\n")[2]
    lines = _END.split(before + opening[0] + rest, maxsplit=1)[0].replace("\r", "").split("\n")
    resource, about = (bare_name(_unescape(_unwrap_name(name, lines))) for name in wrapped)
    if resource == "%1":  # the template in the documentation
        return None
    breaks = (opening[0] + rest[:length].rstrip()).count("\n")
    return Message(event, range(line, line + breaks + 1), resource, about)


def _split_message(event: int, rest: str, *, is_cut: bool) -> tuple[int, str, str] | None:
    """Return the length of the text after an opening, its resource, and its key or container."""
    if failure := _FAILURES[event].search(rest):
        resource = rest[: failure.start()]
        subject = _SUBJECTS[event].match(rest, failure.end())
        if subject is None or (is_cut and subject.lastindex != 1 and subject.end() == len(rest)):
            return failure.end(), resource, ""
        return subject.end(), resource, subject[subject.lastindex or 1]
    if not is_cut or "\n" in rest.strip():
        return None
    named = _RESOURCE_BEFORE_CUT.match(rest)
    return len(rest), named[1] if named else "", ""


def _unwrap_name(name: str, lines: list[str]) -> str:
    """Rejoin a name that is wrapped across the lines of a message.

    A line break stands for a space, unless the console wrapped at a fixed column, the break is next
    to a backslash, or it splits a word that is longer than a line.
    """
    joined, *parts = name.strip().replace("\r", "").split("\n")
    if not parts or not lines[1:]:
        return " ".join((joined, *parts))
    width = max(map(len, lines))
    at_full_lines = _is_hard_wrapped(lines)
    previous = joined
    for part in parts:
        line = next((line for line in lines if line.endswith(previous)), "")
        word = line.rpartition(" ")[2] + part.lstrip().partition(" ")[0]
        indent = len(part) - len(part.lstrip())
        too_long = len(line) == width and len(word) > width - indent
        if at_full_lines:
            joined += part
        elif too_long or joined.endswith("\\") or part.lstrip().startswith("\\"):
            joined += part.lstrip()
        else:
            joined = f"{joined.rstrip()} {part.lstrip()}"
        previous = part
    return joined


def _is_hard_wrapped(lines: list[str]) -> bool:
    """Return whether lines were wrapped at a fixed column instead of between words."""
    if len({len(line) for line in lines[:-1]}) > 1 or lines[1].startswith("  "):
        return False
    breaks = [(a.rpartition(" ")[2], b.partition(" ")[0]) for a, b in pairwise(lines)]
    if any(left and right and f" {left} {right} " in _WORDS for left, right in breaks):
        return False
    return len(breaks) > 1 or f" {''.join(breaks[0])} " in _WORDS


def _unescape(name: str) -> str:
    """Undo JSON and XML escapes. This is safe because no key has two consecutive backslashes."""
    name = _JSON_ESCAPE.sub(lambda escape: chr(int(escape[1], 16)), name).replace("\\\\", "\\")
    return _XML_ESCAPE.sub(lambda escape: html.unescape(escape[0]), name)
