"""Options that several commands share."""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.files.messages import quoted
from clusckpt.files.reading_file import load_reading
from clusckpt_spec.formats.reading import READING_FORMAT
from clusckpt_spec.readings import READINGS, Reading

READING_SUFFIX = ".toml"


class Format(StrEnum):
    """How the answer is written."""

    TEXT = "text"
    JSON = "json"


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


def chosen_reading(chosen: str) -> Reading:
    """The reading of that name, or the one in the file with that path.

    Raises:
        UnusableInput: if it is the path of a file that holds no reading.
        typer.BadParameter: if it is neither; the message lists the allowed names.
    """
    if chosen in READINGS:
        return READINGS[chosen]
    if names_a_file(chosen):
        return load_reading(chosen)
    message = (
        f"unknown reading {quoted(chosen)}; expected one of {', '.join(READINGS)}, or the path of "
        f"a {READING_FORMAT} file (it must end in {READING_SUFFIX} or contain a path separator)"
    )
    raise typer.BadParameter(message, param_hint="--reading")


def names_a_file(chosen: str) -> bool:
    r"""Whether a reading is chosen by path: by its ending or a separator, never by what exists.

    >>> [names_a_file(chosen) for chosen in ("mscs-page", "ours.toml", "./ours", "c:\\ours")]
    [False, True, True, True]
    """
    return chosen.lower().endswith(READING_SUFFIX) or "/" in chosen or "\\" in chosen
