"""Print warnings and errors about the input on standard error.

Such a message usually quotes a name. With `--stand-ins`, the terminal must be as safe to share as
the report, so `described` is the one place that decides what a message may say.
"""

import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import PurePath
from typing import Final

from clusckpt.messages.text import escaped

_FOR_DETAILS: Final = "run again without --stand-ins for details"
_TYPED: Final[ContextVar[frozenset[PurePath] | None]] = ContextVar("typed_paths", default=None)


@contextmanager
def hiding_names(typed: Iterable[str | PurePath]) -> Iterator[None]:
    """Within a block, let messages have no name apart from the paths that the user has typed."""
    token = _TYPED.set(frozenset(map(PurePath, typed)))
    try:
        yield
    finally:
        _TYPED.reset(token)


def hides_names() -> bool:
    """Return whether this is a `hiding_names` block."""
    return _TYPED.get() is not None


class InputProblem(Exception):
    """An error in the user's input, as opposed to an internal error."""

    @property
    def brief(self) -> str:
        """The place and the problem, without advice."""
        raise NotImplementedError


def described(details: str, kind: str, path: str = "", line: int | None = None) -> str:
    """Return the details of a problem, or only its kind and its place if names are hidden.

    >>> described('unknown node "SQL1"', "unusable input", "a.yaml", 3)
    'unknown node "SQL1"'
    >>> with hiding_names(["a.yaml"]):
    ...     described('unknown node "SQL1"', "unusable input", "a.yaml", 3)
    'a.yaml:3: unusable input; run again without --stand-ins for details'
    """
    typed = _TYPED.get()
    if typed is None:
        return details
    # The files in a folder are often named after nodes.
    folders = [folder for folder in PurePath(path).parents if folder in typed]
    place = ""
    if path and PurePath(path) in typed:
        place = f"{path}: " if line is None else f"{path}:{line}: "
    elif path and folders:
        place = f"{'a file' if line is None else f'line {line} of a file'} in {folders[0]}: "
    return escaped(f"{place}{kind}; {_FOR_DETAILS}")


def print_problem(details: str, kind: str, path: str = "", line: int | None = None) -> None:
    """Print one line, as `described` gives it. `kind` is a fixed phrase that quotes no input."""
    sys.stderr.write(f"{escaped(described(details, kind, path, line))}\n")
