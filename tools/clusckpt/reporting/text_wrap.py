"""Wrap text to a width in pixels, because SVG does not wrap text itself.

The viewer's font is unknown. Character widths are those of the widest font in the style sheets, so
a line may end early but never overflows its box.
"""

import unicodedata
from collections.abc import Iterable
from functools import cache
from typing import Final

from clusckpt.messages.text import whole_words
from clusckpt.reporting.abbreviation import shared_length

TEXT_SIZE: Final = 14
"""The default font size in a diagram, in pixels."""

BOLD: Final = 1.12
"""The width of bold text relative to regular text."""

_NARROW: Final = frozenset(" !'(),-./:;I[\\]fijlrt|")
_WIDE: Final = frozenset("MW@%mw…")


def wrap_text(text: str, width: float, max_lines: int, size: float = TEXT_SIZE) -> list[str]:
    r"""Wrap text to `width` pixels, and truncate it with … after `max_lines` lines.

    Lines break after a space, a backslash or a hyphen. A word is split only if it is longer than
    a line.

    >>> wrap_text(r"Software\Microsoft\Example", 170, 2), wrap_text("L" * 99, 50, 1)
    (['Software\\Microsoft\\', 'Example'], ['LLL…'])
    """
    lines: list[str] = []
    room = width / size
    rest = text
    while (end := _fitting_length(rest, room)) < len(rest) and len(lines) < max_lines - 1:
        after = max(rest.rfind(" ", 0, end + 1), rest.rfind("\\", 0, end))
        end = after + 1 or rest.rfind("-", 1, end) + 1 or max(end, 1)
        lines.append(rest[:end].rstrip())
        rest = rest[end:].lstrip()
    if end < len(rest):
        rest = f"{whole_words(rest, _fitting_length(rest, room - _width('…'))).rstrip()}…"
    return [*lines, rest]


def wrap_name(
    name: str, others: Iterable[str], width: float, max_lines: int, size: float = TEXT_SIZE
) -> list[str]:
    """Like `wrap_text`, but keep the place at which a name differs from the most similar other one.

    >>> wrap_name("PRD-EUW-SQLCLUSTER-01", ["PRD-EUW-SQLCLUSTER-02"], 120, 1)
    ['PRD-E…ER-01']
    """
    *lines, last = wrap_text(name, width, max_lines, size)
    if not last.endswith("…"):
        return [*lines, last]
    shared = max((shared_length(name, other) for other in others if other != name), default=0)
    if shared >= len("".join((*lines, last))) - 1:
        head = name if len(name) <= shared + 2 else f"{name[: shared + 1]}…"
        half = (width / size - _width("…")) / 2
        tail = head[len(head) - _fitting_length(head[::-1], half) :]
        last = f"{last[: _fitting_length(last[:-1], half)]}…{tail}"
    return [*lines, last]


def _fitting_length(text: str, room: float) -> int:
    """Return how many characters of a text fit into `room` ems."""
    for index, letter in enumerate(text):
        room -= _width(letter)
        if room < 0:
            return index
    return len(text)


@cache
def _width(letter: str) -> float:
    """Return the estimated width of a character in ems."""
    if unicodedata.combining(letter):
        return 0
    if letter in _NARROW:
        return 0.42
    if letter in _WIDE or unicodedata.east_asian_width(letter) in "FW":
        return 1
    return 0.64 if letter.isascii() and not letter.isupper() else 0.8
