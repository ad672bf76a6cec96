"""Make the standard streams behave the same for terminals, pipes and files.

By default, Python sets a closed stream to None, writes to pipes in the system code page, and lets
each library handle a full disk. After `standard_streams`, every stream exists, pipes and files get
UTF-8, and a failed write to standard output ends the command.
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
    """The reader of standard output has closed the pipe, as `head` does."""


@contextmanager
def standard_streams() -> Iterator[None]:
    """Replace standard output and standard error for the duration of the block.

    A write to standard output then raises `OutputClosed` for a broken pipe and `UnusableInput` for
    any other error. Errors on standard error are ignored, because they cannot be reported.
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
    """Open the null device for each closed stream, so that no other file gets its descriptor."""
    if sys.stdin is None:
        sys.stdin = os.fdopen(os.open(os.devnull, os.O_RDONLY), encoding="utf-8")
    if sys.stdout is None:  # Opened read-only, so that a write fails and is reported.
        sys.stdout = os.fdopen(os.open(os.devnull, os.O_RDONLY), "w", encoding="utf-8")
    if sys.stderr is None:
        sys.stderr = os.fdopen(os.open(os.devnull, os.O_WRONLY), "w", encoding="utf-8")


def _wrap(stream: TextIO, on_error: Callable[[OSError], None]) -> TextIO:
    """Return a stream with the same destination that calls `on_error` if a write fails."""
    if not isinstance(stream, TextIOWrapper):
        return stream
    stream.flush()
    buffer = BufferedWriter(_GuardedWriter(getattr(stream.buffer, "raw", stream.buffer), on_error))
    if stream.isatty():
        return TextIOWrapper(buffer, stream.encoding, errors="replace", line_buffering=True)
    line_buffered = stream is sys.stderr
    return TextIOWrapper(buffer, "utf-8", "backslashreplace", "\n", line_buffering=line_buffered)


class _GuardedWriter(RawIOBase):
    """A raw stream that reports its first write error to a callback and discards all later data."""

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

    def write(self, data: Any) -> int | None:  # noqa: ANN401 - any buffer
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
    """Raise the exception that ends the command after a failed write to standard output."""
    # Windows reports a broken pipe as EINVAL.
    if isinstance(error, BrokenPipeError) or error.errno == errno.EINVAL:
        raise OutputClosed from error
    place = "standard output"
    reason = error.strerror or error
    problem = f"output that cannot be written ({reason})"
    allowed = "a terminal, an open pipe, or a file on a disk with free space"
    advice = "use --output to write to another file"
    raise UnusableInput(place, None, problem, allowed, advice, f"cannot write: {reason}") from error
