"""Write a command's output to standard output or a file, as styled text, verbatim or JSON."""

import json
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from io import StringIO, TextIOWrapper
from pathlib import Path
from typing import Any

from rich.console import Console
from typer import BadParameter

from clusckpt.files.atomic_write import atomic_writer
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.secondary_output import errors_so_far, secondary_output
from clusckpt.messages.text import printable
from clusckpt.reporting.console import PLAIN_WIDTH, PlainConsole


@contextmanager
def open_output(output: Path | None) -> Iterator[Console]:
    """Yield a console for standard output, or for a file that is replaced atomically at the end.

    Raises:
        UnusableInput: The file cannot be written.
    """
    if output is None:
        width = None if sys.stdout.isatty() else PLAIN_WIDTH
        yield PlainConsole(file=sys.stdout, highlight=False, soft_wrap=True, width=width)
        return
    with (
        atomic_writer(output) as file,
        TextIOWrapper(file, "utf-8", errors="backslashreplace", newline="\n") as stream,
    ):
        yield PlainConsole(file=stream, highlight=False, soft_wrap=True, width=PLAIN_WIDTH)


@contextmanager
def open_report(output: Path | None) -> Iterator[Console]:
    """Yield a console for a report with a verdict. If its file cannot be written, print it."""
    if output is None:
        with open_output(None) as console:
            yield console
            console.file.flush()
        return
    report = StringIO()
    yield PlainConsole(file=report, highlight=False, soft_wrap=True, width=PLAIN_WIDTH)
    with (
        secondary_output("save the report, so it follows on standard output") as saving,
        open_output(output) as console,
    ):
        write_verbatim(console, report.getvalue())
    if saving.failed:
        with open_report(None) as console:
            write_verbatim(console, report.getvalue())


def write_rendered(
    output: Path | None, form: str, render: Callable[[], str], as_text: Callable[[Console], None]
) -> None:
    """Write a report in a derived format, such as HTML. If rendering fails, print the text report.

    The text goes to standard error, because standard output may be redirected to a script.

    Raises:
        UnusableInput: The input cannot be expressed in this format.
    """
    action = f"build the {form} output, so the text report follows"
    with secondary_output(action, reraise=(UnusableInput, BadParameter)) as rendering:
        text = render()
    if rendering.failed:
        as_text(PlainConsole(stderr=True, highlight=False, soft_wrap=True))
        return
    with open_report(output) as console:
        write_verbatim(console, text)


def stderr_console() -> Console:
    """Return a console for notes and warnings on standard error."""
    return PlainConsole(stderr=True, highlight=False, soft_wrap=True, markup=False)


def write_verbatim(console: Console, text: str) -> None:
    """Write machine-readable text unchanged; on a terminal, escape control characters."""
    shown = printable(text.removeprefix("\ufeff")) if console.file.isatty() else text
    console.file.write(shown)


def errors_field() -> dict[str, tuple[str, ...]]:
    """Return the optional `errors` field of a JSON object, which is left out when it is empty."""
    return {"errors": errors} if (errors := errors_so_far()) else {}


def write_json(console: Console, document: Any) -> None:  # noqa: ANN401 - as json.dumps
    """Write a document as indented JSON."""
    write_json_text(console, json.dumps(document, indent=2, ensure_ascii=False) + "\n")


def write_json_text(console: Console, text: str) -> None:
    """Write encoded JSON. On standard output it is ASCII: PowerShell's `>` garbles the rest."""
    if console.file is sys.stdout:
        text = re.sub(r"[^\x00-\x7e]+", lambda match: json.dumps(match[0])[1:-1], text)
    write_verbatim(console, text)
