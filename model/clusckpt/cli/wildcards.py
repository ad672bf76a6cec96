"""Wildcards on the command line, which a shell of Windows leaves to the program."""

import sys
from collections.abc import Iterator, Sequence
from glob import glob


def expanded(arguments: Sequence[str]) -> list[str]:
    """The arguments, on Windows with the files that a pattern stands for; all else is as typed."""
    is_windows = sys.platform == "win32"
    if not is_windows:
        return list(arguments)
    if list(arguments[:1]) == ["explain"]:
        return list(_file_options(arguments))
    return [file for argument in arguments for file in _files(argument)]


def _file_options(arguments: Sequence[str]) -> Iterator[str]:
    """Expand only the values of --file, and repeat the option, which takes one file at a time."""
    rest = iter(arguments)
    for argument in rest:
        option, equals, value = argument.partition("=")
        if option == "--file" and (value := value if equals else next(rest, "")):
            for file in _files(value):
                yield from (option, file)
        else:
            yield argument


def _files(argument: str) -> Iterator[str]:
    """The files of a pattern, or the argument itself; a bracket stands for itself there."""
    is_pattern = not argument.startswith("-") and ("*" in argument or "?" in argument)
    pattern = argument.replace("[", "[[]")
    yield from (sorted(glob(pattern)) if is_pattern else ()) or [argument]  # noqa: PTH207 - any path
