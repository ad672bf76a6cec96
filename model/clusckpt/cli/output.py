"""Where the answers of commands go: to standard output or into a file, as text or exactly."""

import json
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from io import TextIOWrapper
from pathlib import Path
from typing import Any

from rich.console import Console
from rich.segment import Segment
from rich.text import Text

from clusckpt.cli.help import without_padding
from clusckpt.files.atomic_write import replaced
from clusckpt.files.messages import printable

PLAIN_WIDTH = 100
"""How wide tables are where there is no terminal to ask."""


class PlainConsole(Console):
    """A console on which nothing from a file can move the cursor, hide text or change colours."""

    def render_str(self, text: str, **options: Any) -> Text:  # noqa: ANN401 - as rich has them
        """Make text of a string, with every character written out that would not print."""
        return super().render_str(printable(text), **options)

    def _render_buffer(self, buffer: Iterable[Segment]) -> str:
        # Rich pads tables and wrapped text. `write_verbatim` does not come through here.
        rendered = super()._render_buffer(buffer)
        return rendered if self.is_terminal else without_padding(rendered)


@contextmanager
def opened(output: Path | None) -> Iterator[Console]:
    """A console on standard output, or on a file that is there once all is written.

    Raises:
        UnusableInput: if the file cannot be written.
    """
    if output is None:
        width = None if sys.stdout.isatty() else PLAIN_WIDTH
        yield PlainConsole(file=sys.stdout, highlight=False, soft_wrap=True, width=width)
        return
    with (
        replaced(output) as file,
        TextIOWrapper(file, "utf-8", errors="backslashreplace", newline="\n") as stream,
    ):
        yield PlainConsole(file=stream, highlight=False, soft_wrap=True, width=PLAIN_WIDTH)


def stderr_console() -> Console:
    """A console on standard error, for what is said beside an answer."""
    return PlainConsole(stderr=True, highlight=False, soft_wrap=True, markup=False)


def write_verbatim(console: Console, text: str) -> None:
    """Write what a program reads: every character as it is, unless a terminal would obey it."""
    shown = printable(text.removeprefix("\ufeff")) if console.file.isatty() else text
    console.file.write(shown)


def write_json(console: Console, document: Any) -> None:  # noqa: ANN401 - as json.dumps
    """Write a document as JSON, readable and stable."""
    write_json_text(console, json.dumps(document, indent=2, ensure_ascii=False) + "\n")


def write_json_text(console: Console, text: str) -> None:
    """Write encoded JSON. On standard output it is ASCII: PowerShell's `>` garbles the rest."""
    if console.file is sys.stdout:
        text = re.sub(r"[^\x00-\x7e]+", lambda match: json.dumps(match[0])[1:-1], text)
    write_verbatim(console, text)
