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


class ReaderGone(Exception):
    """Raised when nobody reads standard output any more."""


@contextmanager
def standard_streams() -> Iterator[None]:
    """Let all that is printed meanwhile go through streams that do as the module says.

    What is written to standard output then raises `ReaderGone` if nobody reads it any more, and
    `UnusableInput` if it cannot be written. Of standard error, nobody could be told.
    """
    _open_closed_ones()
    with (
        redirect_stdout(_made_of(sys.stdout, _end)),
        redirect_stderr(_made_of(sys.stderr, lambda _: None)),
    ):
        try:
            yield
        finally:
            sys.stderr.flush()
            sys.stdout.flush()


def _open_closed_ones() -> None:
    """Put something in the place of closed streams, so that no other file gets their numbers."""
    if sys.stdin is None:
        sys.stdin = os.fdopen(os.open(os.devnull, os.O_RDONLY), encoding="utf-8")
    if sys.stdout is None:  # it cannot be written to either, which is told if somebody tries
        sys.stdout = os.fdopen(os.open(os.devnull, os.O_RDONLY), "w", encoding="utf-8")
    if sys.stderr is None:
        sys.stderr = os.fdopen(os.open(os.devnull, os.O_WRONLY), "w", encoding="utf-8")


def _made_of(stream: TextIO, failed: Callable[[OSError], None]) -> TextIO:
    """A stream that writes where another does."""
    if not isinstance(stream, TextIOWrapper):
        return stream
    stream.flush()
    bytes_ = BufferedWriter(_Bytes(getattr(stream.buffer, "raw", stream.buffer), failed))
    if stream.isatty():
        return TextIOWrapper(bytes_, stream.encoding, errors="replace", line_buffering=True)
    at_once = stream is sys.stderr
    return TextIOWrapper(bytes_, "utf-8", "backslashreplace", "\n", line_buffering=at_once)


class _Bytes(RawIOBase):
    """The bytes of a stream, up to the first that cannot be written; none is tried after it."""

    def __init__(self, raw: Any, failed: Callable[[OSError], None]) -> None:  # noqa: ANN401 - any file
        self._raw = raw
        self._failed = failed
        self._has_failed = False

    def writable(self) -> bool:
        return True

    def isatty(self) -> bool:
        return bool(self._raw.isatty())

    def fileno(self) -> int:
        return int(self._raw.fileno())

    def write(self, some: Any) -> int | None:  # noqa: ANN401 - whatever has bytes
        if not self._has_failed:
            try:
                written: int | None = self._raw.write(some)
            except OSError as error:
                self._has_failed = True
                self._failed(error)
            else:
                return written
        return len(some)


def _end(error: OSError) -> NoReturn:
    """End the command because of what is wrong with standard output."""
    # Windows calls it an invalid argument.
    if isinstance(error, BrokenPipeError) or error.errno == errno.EINVAL:
        raise ReaderGone from error
    place = "standard output"
    reason = error.strerror or error
    came = f"output that cannot be written ({reason})"
    allowed = "a terminal, an open pipe, or a file on a disk with free space"
    advice = "use --output to write to another file"
    raise UnusableInput(place, None, came, allowed, advice, f"cannot write: {reason}") from error
