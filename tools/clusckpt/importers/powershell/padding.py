"""The two ways in which a table is padded if its names have East Asian characters.

PowerShell 5.1 and 7 give a wide character two cells. Some releases of PowerShell 6 count characters
(PowerShell issue 6290). A row is *laid out* by putting a filler after each wide character, so that
an index in the text is a position on the screen, and no other code needs to know about widths.

A row is unreadable if its table fits both paddings equally well and the two give different cells.
So is a row with a character such as U+2B50 (a star), which PowerShell 7 counts as one cell and
Unicode as two. `Format-List` avoids both.
"""

import unicodedata
from enum import Enum, auto
from typing import Final

_FILLER: Final = "\N{HALFWIDTH HANGUL FILLER}"
"""It is invisible, so no name needs it, and it is a letter, so it continues a word."""


class Padding(Enum):
    """What a table counts when it pads a cell. With `EITHER`, as many rows fit each way."""

    CHARACTERS = auto()
    WIDTH = auto()
    EITHER = auto()


def laid_out(text: str) -> str:
    """Return a text with one character for each cell of the screen.

    >>> len(laid_out("クラスター名 1")), without_fillers(laid_out("クラスター名 1"))
    (14, 'クラスター名 1')
    """
    if text.isascii():
        return text
    return "".join(letter + _FILLER if _is_wide(letter) else letter for letter in text)


def without_fillers(text: str) -> str:
    """Return the text of a part of a row that was laid out."""
    return text.replace(_FILLER, "")


def _is_wide(letter: str) -> bool:
    return unicodedata.east_asian_width(letter) in {"W", "F"}
