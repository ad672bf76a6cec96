"""Standard input, output and error as commands need them, wherever they lead.

Python leaves out a stream that was closed, writes into pipes in the code page of the system, and
lets libraries decide what a full disk means. Here every stream is there, pipes and files get UTF-8,
and an answer that cannot be written ends the command.
"""

import errno
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from io import BufferedWriter, RawIOBase, TextIOWrapper
from typing import Any, NoReturn, TextIO

from clusckpt.files.errors import UnusableInput


class OutputClosed(Exception):
    """Raised when nobody reads standard output any more."""


@contextmanager
def standard_streams() -> Iterator[None]:
    """Let all that is printed meanwhile go through streams that do as the module says.

    What is written to standard output then raises `OutputClosed` if nobody reads it any more, and
    `UnusableInput` if it cannot be written. Of standard error, nobody could be told.
    """
    _reopen_closed_streams()
    with (
        redirect_stdout(_wrap(sys.stdout, _raise_output_error)),
        redirect_stderr(_wrap(sys.stderr, lambda _: None)),
    ):
        try:
            yield
        finally:
            sys.stderr.flush()
            sys.stdout.flush()


def _reopen_closed_streams() -> None:
    """Put something in the place of closed streams, so that no other file gets their numbers."""
    if sys.stdin is None:
        sys.stdin = os.fdopen(os.open(os.devnull, os.O_RDONLY), encoding="utf-8")
    if sys.stdout is None:  # it cannot be written to either, which is told if somebody tries
        sys.stdout = os.fdopen(os.open(os.devnull, os.O_RDONLY), "w", encoding="utf-8")
    if sys.stderr is None:
        sys.stderr = os.fdopen(os.open(os.devnull, os.O_WRONLY), "w", encoding="utf-8")


def _wrap(stream: TextIO, on_error: Callable[[OSError], None]) -> TextIO:
    """A stream that writes where another does."""
    if not isinstance(stream, TextIOWrapper):
        return stream
    stream.flush()
    buffer = BufferedWriter(_GuardedWriter(getattr(stream.buffer, "raw", stream.buffer), on_error))
    if stream.isatty():
        return TextIOWrapper(buffer, stream.encoding, errors="replace", line_buffering=True)
    line_buffered = stream is sys.stderr
    return TextIOWrapper(buffer, "utf-8", "backslashreplace", "\n", line_buffering=line_buffered)


class _GuardedWriter(RawIOBase):
    """The bytes of a stream, up to the first that cannot be written; none is tried after it."""

    def __init__(self, raw: Any, on_error: Callable[[OSError], None]) -> None:  # noqa: ANN401 - any file
        self._raw = raw
        self._failed = on_error
        self._has_failed = False

    def writable(self) -> bool:
        return True

    def isatty(self) -> bool:
        return bool(self._raw.isatty())

    def fileno(self) -> int:
        return int(self._raw.fileno())

    def write(self, data: Any) -> int | None:  # noqa: ANN401 - whatever has bytes
        if not self._has_failed:
            try:
                written: int | None = self._raw.write(data)
            except OSError as error:
                self._has_failed = True
                self._failed(error)
            else:
                return written
        return len(data)


def _raise_output_error(error: OSError) -> NoReturn:
    """End the command because of what is wrong with standard output."""
    # Windows calls it an invalid argument.
    if isinstance(error, BrokenPipeError) or error.errno == errno.EINVAL:
        raise OutputClosed from error
    place = "standard output"
    reason = error.strerror or error
    problem = f"output that cannot be written ({reason})"
    allowed = "a terminal, an open pipe, or a file on a disk with free space"
    advice = "use --output to write to another file"
    raise UnusableInput(place, None, problem, allowed, advice, f"cannot write: {reason}") from error
