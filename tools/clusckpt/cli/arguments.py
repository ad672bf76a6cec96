"""Process arguments before a command runs: expand wildcards and reject conflicting paths."""

import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from glob import glob
from pathlib import Path
from typing import Final

from clusckpt.files.atomic_write import check_writable
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import quoted

OUTPUT_PARAMETERS: Final = {
    "output": "--output",
    "reg": "--reg",
    "slices": "--slice",
    "artifacts": "--artifacts",
    "database": "--database",
    "console": "--console",
    "certificates": "--certificates",
    "counterexamples": "--counterexamples",
}
"""The parameters that name an output, with their options. Every other path is an input."""

TEXT_PATH_PARAMETERS: Final = {"reading", "model", "command"}
"""The string parameters whose value may be the path of an input file."""


def reject_path_conflicts(parameters: Mapping[str, object]) -> None:
    """Reject output paths that are also inputs or other outputs.

    Args:
        parameters: The command's parameter values by name.

    Raises:
        UnusableInput: Two paths conflict.
    """
    paths = list(_paths(parameters))
    for name, path in reversed(paths):
        if name in OUTPUT_PARAMETERS:
            for other, used in paths:
                if other != name and _conflicts(path, used, other):
                    _raise_conflict(path, name, used, other)


def reject_unwritable_files(command: str | None, parameters: Mapping[str, object]) -> None:
    """Reject an unusable output file before the command starts its work.

    Raises:
        UnusableInput: The file cannot be written.
    """
    is_folder = command == "vectors" or parameters.get("fleet") is not None
    if not is_folder:
        for name in ("output", "reg"):
            if isinstance(path := parameters.get(name), str | Path):
                check_writable(Path(path), OUTPUT_PARAMETERS[name])


def _paths(parameters: Mapping[str, object]) -> Iterator[tuple[str, Path]]:
    """Yield each path in the parameters, with the name of its parameter."""
    for name, value in parameters.items():
        for item in value if isinstance(value, list | tuple) else [value]:
            if isinstance(item, Path):
                yield name, item
            elif isinstance(item, str) and name in TEXT_PATH_PARAMETERS and _is_file(Path(item)):
                yield name, Path(item)


def _is_file(path: Path) -> bool:
    """Return whether a file exists. An invalid name is reported later, when the file is opened."""
    try:
        return path.is_file()
    except OSError, ValueError:
        return False


def _conflicts(written: Path, used: Path, parameter: str) -> bool:
    """Return whether writing one path would overwrite another, which `parameter` names.

    An existing file inside an input folder counts as an input. The exception is `--fleet`, whose
    folder may hold the results. Devices never conflict.
    """
    if _is_file(written) and _is_file(used):
        return written.samefile(used)
    try:
        target, other = (Path(os.path.normcase(os.path.realpath(path))) for path in (written, used))
    except ValueError:
        return False
    # The file of --stand-ins is an input that the command creates if it is missing.
    if parameter in OUTPUT_PARAMETERS or parameter == "stand_ins":
        return target == other and not written.exists()
    is_inside = other in target.parents and written.exists() and parameter != "fleet"
    return used.is_dir() and (target == other or is_inside)


def _raise_conflict(path: Path, name: str, used: Path, other: str) -> None:
    option = OUTPUT_PARAMETERS[name]
    conflict = OUTPUT_PARAMETERS.get(other, "an input")
    alias = "" if path == used else f" ({quoted(str(used))})"
    problem = f"a path for {option} that conflicts with {conflict}{alias}"
    allowed = "a path that is neither an input nor another output"
    raise UnusableInput(str(path), None, problem, allowed, f"choose another path for {option}")


def expand_wildcards(arguments: Sequence[str]) -> list[str]:
    """Expand wildcards on Windows, where the shell leaves that to the program.

    The values of `explain --file` are expanded everywhere, because a shell does not repeat it.
    """
    if list(arguments[:1]) == ["explain"]:
        return list(_expand_file_options(arguments))
    is_windows = sys.platform == "win32"
    if not is_windows:
        return list(arguments)
    return [*_matching_files(argument) for argument in arguments]


def _expand_file_options(arguments: Sequence[str]) -> Iterator[str]:
    """Expand only the values of --file, and repeat the option, which takes one file at a time."""
    rest = iter(arguments)
    follows_file = False
    for argument in rest:
        option, equals, value = argument.partition("=")
        if option == "--file" and (value := value if equals else next(rest, "")):
            files = existing_files(value) or [value]
        else:
            # The shell has expanded a pattern, or the user has listed several files.
            files = existing_files(argument) if follows_file else []
        follows_file = bool(files)
        if not files:
            yield argument
        for file in files:
            yield from ("--file", file)


def existing_files(text: str) -> list[str]:
    """Return the file or folder that a text names, or those that it matches as a pattern."""
    # `Path.exists` raises an exception for a long name.
    files = [text] if os.path.exists(text) else _matching_files(text)  # noqa: PTH110
    return [*filter(os.path.exists, files)]


def _matching_files(argument: str) -> Iterator[str]:
    """Yield the files that match a pattern, or else the argument itself. Brackets are literal."""
    is_pattern = not argument.startswith("-") and ("*" in argument or "?" in argument)
    pattern = argument.replace("[", "[[]")
    yield from (sorted(glob(pattern)) if is_pattern else ()) or [argument]  # noqa: PTH207 - any path
