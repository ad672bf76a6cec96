"""Options that several commands share."""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.files.atomic_write import write_file
from clusckpt.files.messages import quoted
from clusckpt.files.pseudonyms import StandIns, dump_stand_ins, load_stand_ins
from clusckpt.files.reading_file import load_reading
from clusckpt_spec.formats.reading import READING_FORMAT
from clusckpt_spec.readings import READINGS, Reading

READING_SUFFIX = ".toml"


class Format(StrEnum):
    """How the answer is written."""

    TEXT = "text"
    JSON = "json"


class ReportFormat(StrEnum):
    """How the report is written."""

    TEXT = "text"
    JSON = "json"
    JUNIT = "junit"


class ReviewFormat(StrEnum):
    """How the review is written."""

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


StandInsOption = Annotated[
    Path | None,
    typer.Option(
        "--stand-ins",
        metavar="FILE",
        help="Replace node, domain, group, resource and key names with pseudonyms. FILE stores "
        "the pseudonym mapping and is reused on later runs. Keep it private.",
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


def chosen_stand_ins(path: Path | None) -> StandIns | None:
    """Those of a file, to go on with; None if nobody asked for stand-ins.

    Raises:
        UnusableInput: the file is there, and has no stand-ins.
    """
    return None if path is None else load_stand_ins(path)


def keep(stand_ins: StandIns | None, path: Path | None) -> None:
    """Write the list of names, before anything is written that needs it.

    Raises:
        UnusableInput: it cannot be written.
    """
    if stand_ins is not None and path is not None:
        write_file(path, dump_stand_ins(stand_ins).encode(), "--stand-ins")
