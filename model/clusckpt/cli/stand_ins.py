"""The option `--stand-ins`: answers that can be given to others, and the list that is kept."""

from pathlib import Path
from typing import Annotated

import typer

from clusckpt.files.atomic_write import write_file
from clusckpt.files.pseudonyms import StandIns, dump_stand_ins, load_stand_ins

StandInsOption = Annotated[
    Path | None,
    typer.Option(
        "--stand-ins",
        metavar="FILE",
        help="Replace node, domain, group, resource and key names with pseudonyms. FILE stores "
        "the pseudonym mapping and is reused on later runs. Keep it private.",
    ),
]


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
