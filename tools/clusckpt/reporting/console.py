"""A Rich console for text reports, and the same text as a string."""

import re
from collections.abc import Callable, Iterable, Iterator
from io import StringIO
from typing import Any

from rich.cells import cell_len
from rich.console import Console
from rich.segment import Segment
from rich.text import Text

from clusckpt.messages.text import escaped, printable

PLAIN_WIDTH = 100
"""The width of a report when the output is not a terminal."""

_LABEL = re.compile(r" *(?:\d+(?:-\d+)?\. |[a-z]{1,12}(?: [a-z]{1,12})?  +)?")
_VERBATIM = re.compile(
    r" *(?:got|allowed|or|rerun|check|stderr)  |.*: clusckpt |.*\((?:CKPT-|our convention).*\)$"
)
_SINGLE_SPACE = re.compile(r"(?<=[^\s=]) (?=[^\s=])")


class CursorConsole(Console):
    """A console that never hides the cursor, because SIGTERM would leave it hidden."""

    def show_cursor(self, show: bool = True) -> bool:  # noqa: ARG002, FBT001, FBT002 - rich's signature
        """Do nothing, and return that nothing was done."""
        return False


class PlainConsole(CursorConsole):
    """A console that escapes control characters, so that input cannot manipulate the terminal."""

    def render_str(self, text: str, **options: Any) -> Text:  # noqa: ANN401 - as rich has them
        """Convert a string to Rich text, escaping unprintable characters."""
        return super().render_str(printable(text), **options)

    def _render_buffer(self, buffer: Iterable[Segment]) -> str:
        # Rich pads tables and wrapped text. `write_verbatim` does not come through here.
        rendered = super()._render_buffer(buffer)
        return rendered if self.is_terminal else without_padding(rendered)


def printed(show: Callable[[Console], None]) -> str:
    """Return what a function prints, as a file would receive it but without the last line break."""
    text = StringIO()
    show(
        PlainConsole(
            file=text,
            highlight=False,
            soft_wrap=True,
            width=PLAIN_WIDTH,
            force_terminal=False,
            force_jupyter=False,
        )
    )
    return text.getvalue().removesuffix("\n")


def wrapped(lines: Iterable[str], width: int = PLAIN_WIDTH) -> Iterator[str]:
    """Wrap the lines of a report, and indent each continuation to the end of the line's label.

    Commands and compared values stay whole, to be copied, and so does each possible cause.
    A break replaces exactly one space.
    A line break within a line comes from a name in the input, and is escaped.

    >>> [*wrapped(["  note  a  b c d", "  rerun  clusckpt check a"], 12)]
    ['  note  a  b', '        c d', '  rerun  clusckpt check a']
    """
    for line in map(escaped, lines):
        current, *words = [line] if _VERBATIM.match(line) else _SINGLE_SPACE.split(line)
        label = _LABEL.match(line)
        indent = " " * (label.end() if label and label.end() else 4)
        for word in words:
            if cell_len(f"{current} {word}") <= width:
                current += f" {word}"
            else:
                yield current
                current = indent + word
        yield current


def without_padding(text: str) -> str:
    r"""Remove the spaces at the end of each complete line.

    >>> without_padding("a  \n  b \nc ")
    'a\n  b\nc '
    """
    *lines, rest = text.split("\n")
    return "\n".join([*(line.rstrip(" ") for line in lines), rest])
