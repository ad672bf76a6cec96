"""Options and output formats that several command modules share."""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.files.atomic_write import atomic_writer
from clusckpt.files.errors import UnusableInput
from clusckpt.files.pseudonyms import Pseudonyms, dump_pseudonyms, load_pseudonyms
from clusckpt.files.reading_file import READING_SUFFIX, is_reading_path, load_reading
from clusckpt.messages.text import quoted
from clusckpt_spec.formats.reading import READING_FORMAT
from clusckpt_spec.readings import READINGS, Reading


class Format(StrEnum):
    """The output formats of most commands."""

    TEXT = "text"
    JSON = "json"


class ReportFormat(StrEnum):
    """The output formats of `clusckpt conform`."""

    TEXT = "text"
    JSON = "json"
    JUNIT = "junit"


class ReviewFormat(StrEnum):
    """The output formats of `clusckpt review`."""

    TEXT = "text"
    JSON = "json"
    HTML = "html"
    MARKDOWN = "markdown"
    SARIF = "sarif"
    SVG = "svg"
    DOT = "dot"
    GRAPHML = "graphml"
    DIFF = "diff"
    POWERSHELL = "powershell"


FormatOption = Annotated[Format, typer.Option("--format", help="Output format.")]
OutputOption = Annotated[
    Path | None,
    typer.Option("--output", metavar="FILE", help="Write to FILE instead of standard output."),
]
ReadingOption = Annotated[
    str,
    typer.Option(
        "--reading",
        help=f"The reading (interpretation of the rules) to use: {', '.join(READINGS)}, "
        "or a TOML file.",
    ),
]


PseudonymsOption = Annotated[
    Path | None,
    typer.Option(
        "--stand-ins",
        metavar="FILE",
        help="Replace node, domain, group, resource and key names with pseudonyms. Keep FILE "
        "private: it stores the mapping for later runs.",
    ),
]


def resolve_reading(name: str) -> Reading:
    """Return the built-in reading with this name, or load the reading from this path.

    Raises:
        UnusableInput: The file is not a valid reading.
        typer.BadParameter: The value is neither a known name nor a path.
    """
    if name in READINGS:
        return READINGS[name]
    if is_reading_path(name):
        return load_reading(name)
    message = (
        f"unknown reading {quoted(name)}; expected one of {', '.join(READINGS)}, or the path of "
        f"a {READING_FORMAT} file (it must end in {READING_SUFFIX} or contain a path separator)"
    )
    raise typer.BadParameter(message, param_hint="--reading")


def open_pseudonyms(path: Path | None) -> Pseudonyms | None:
    """Load the mapping of `--stand-ins`, or start a new one. Return None without the option.

    Raises:
        UnusableInput: The file exists but is not a pseudonym mapping.
    """
    try:
        return None if path is None else load_pseudonyms(path)
    except UnusableInput as error:
        # The cause may quote a name, and a run without the option would not read this file.
        problem = "a file that is not a valid mapping"
        allowed = "a file that --stand-ins has written, or the name of a new file"
        refusal = UnusableInput(error.path, error.line, problem, allowed, "")
        refusal.quotes_input = False
        raise refusal from error


def save_pseudonyms(pseudonyms: Pseudonyms | None, path: Path | None) -> None:
    """Save the mapping, if there is one. Call this before writing output that depends on it.

    Raises:
        UnusableInput: The file cannot be written.
    """
    if pseudonyms is None or path is None:
        return
    try:
        with atomic_writer(path, "--stand-ins", is_private=True) as stream:
            stream.write(dump_pseudonyms(pseudonyms).encode())
    except UnusableInput as error:
        error.quotes_input = False  # It names only the path that the user has typed.
        raise
