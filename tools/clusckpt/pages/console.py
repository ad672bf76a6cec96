"""A Rich console for text reports, and the same text as a string."""

from collections.abc import Callable, Iterable
from io import StringIO
from typing import Any

from rich.console import Console
from rich.segment import Segment
from rich.text import Text

from clusckpt.files.messages import printable

PLAIN_WIDTH = 100
"""The width of tables when the output is not a terminal."""


class PlainConsole(Console):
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


def without_padding(text: str) -> str:
    r"""Remove the spaces at the end of each complete line.

    >>> without_padding("a  \n  b \nc ")
    'a\n  b\nc '
    """
    *lines, rest = text.split("\n")
    return "\n".join([*(line.rstrip(" ") for line in lines), rest])
