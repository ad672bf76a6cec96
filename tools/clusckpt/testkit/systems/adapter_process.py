"""Start an adapter process, and exchange lines with it within limits on time and memory.

A thread reads the output, because not every platform can wait on a pipe with a timeout. The thread
pauses until each line has been consumed, so an adapter that floods its output is blocked.
"""

import contextlib
import os
import queue
import subprocess
import threading
import time
from collections.abc import Sequence
from enum import Enum, auto
from queue import SimpleQueue
from typing import IO, Any
from uuid import uuid4

from clusckpt.messages.text import MAX_ADAPTER_CHARACTERS, cut
from clusckpt.testkit.systems.process_group import MARK, ProcessGroup, Survivor, new_group_options
from clusckpt.testkit.systems.rpc import MAX_LINE_BYTES

CHUNK = 64 * 1024


class EndOfLines(Enum):
    """The reason why no more lines can be read."""

    CLOSED = auto()
    """There is no more output."""
    TOO_LONG = auto()
    """A line exceeded the length limit, and reading has stopped."""


class BoundedLines:
    r"""Reads lines from a pipe in a background thread, buffering one line at a time.

    >>> ends = os.pipe()
    >>> lines = BoundedLines(ends[0], longest=100)
    >>> _ = os.write(ends[1], b"one\ntwo\n")
    >>> lines.take(10), lines.take(10), lines.take(0.01)
    (b'one', b'two', None)
    >>> os.close(ends[1])
    >>> lines.take(10)
    <EndOfLines.CLOSED: 1>
    >>> lines.stop()
    """

    def __init__(self, descriptor: int, longest: int) -> None:
        """Start reading a file descriptor. `stop` closes it.

        Args:
            descriptor: the read end of a pipe.
            longest: the maximum line length in bytes.
        """
        self._descriptor = descriptor
        self._longest = longest
        self._taken: queue.Queue[bytes | EndOfLines] = queue.Queue(maxsize=1)
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def take(self, wait_s: float) -> bytes | EndOfLines | None:
        """Return the next line without its terminator, an `EndOfLines`, or None on timeout."""
        try:
            return self._taken.get(timeout=max(wait_s, 0.001))
        except queue.Empty:
            return None

    def stop(self, wait_s: float = 1.0) -> None:
        """Stop reading and discard unread lines. All writers must have exited first."""
        self._stopped.set()
        self._thread.join(wait_s)
        if not self._thread.is_alive():
            os.close(self._descriptor)

    def _read(self) -> None:
        rest = bytearray()
        searched = 0
        while chunk := os.read(self._descriptor, CHUNK):
            rest += chunk
            while (end := rest.find(b"\n", searched)) >= 0 and end <= self._longest:
                self._put(bytes(rest[:end]).rstrip(b"\r"))
                del rest[: end + 1]
                searched = 0
            if len(rest) > self._longest:
                self._put(EndOfLines.TOO_LONG)
                return
            searched = len(rest)
            if self._stopped.is_set():
                return
        if rest:
            self._put(bytes(rest))
        self._put(EndOfLines.CLOSED)

    def _put(self, line: bytes | EndOfLines) -> None:
        while not self._stopped.is_set():
            try:
                self._taken.put(line, timeout=0.1)
            except queue.Full:
                continue
            return


_KEPT_BYTES = 8192
_KEPT_LINES = 5
_SHOWN_LINES = 20
_PIPE_DELAY_S = 0.02
_POLL_S = 0.1
_DRAIN_S = 0.5


class AdapterProcess:
    """A running adapter.

    Args:
        command: the program and its arguments; no shell is involved.
        grace_s: the seconds between SIGTERM and SIGKILL when it is ended.

    Raises:
        OSError: if it cannot be started.
    """

    def __init__(self, command: Sequence[str], grace_s: float) -> None:
        """Start the process in its own process group."""
        mark = uuid4().hex
        self._grace_s = grace_s
        group: dict[str, Any] = dict(new_group_options())
        self._process = subprocess.Popen(  # noqa: S603 - the command is what the user asked for
            list(command),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            bufsize=0,
            env=os.environ | {MARK: mark},
            **group,
        )
        self.group = ProcessGroup(self._process.pid, mark)
        self._lines = BoundedLines(_detach_descriptor(self._process.stdout), MAX_LINE_BYTES)
        self._errors = _Tail(_detach_descriptor(self._process.stderr))
        self._requests: SimpleQueue[bytes | None] = SimpleQueue()
        self._writer = threading.Thread(target=self._write, daemon=True)
        self._writer.start()

    def send(self, line: bytes) -> None:
        """Queue a line for the adapter's standard input, without blocking."""
        self._requests.put(line)

    def take(self, deadline: float) -> bytes | EndOfLines | None:
        """Return the next line of standard output, an `EndOfLines`, or None after the deadline.

        Args:
            deadline: a value of `time.monotonic()`.
        """
        while (left := deadline - time.monotonic()) > 0:
            if (taken := self._lines.take(min(left, _POLL_S))) is not None:
                return taken
            if self._process.poll() is not None:  # A child may still hold the pipe open.
                taken = self._lines.take(_DRAIN_S)
                return EndOfLines.CLOSED if taken is None else taken
        return None

    def exit_status(self, wait_s: float) -> int | None:
        """Wait for the adapter to exit and return its status, or None on timeout."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            return self._process.wait(wait_s)
        return None

    def close_input(self) -> None:
        """Close the adapter's standard input after all queued lines have been written."""
        self._requests.put(None)

    def left_behind(self, wait_s: float) -> list[Survivor]:
        """Return the processes of the adapter that are still running after `wait_s` seconds."""
        return self.group.left_after(wait_s)

    def last_errors(self) -> str:
        """Return the last lines of standard error, joined for use in a message."""
        lines = self._errors.text().splitlines()[-_KEPT_LINES:]
        return " / ".join(cut(line, MAX_ADAPTER_CHARACTERS) for line in lines)

    def error_lines(self) -> tuple[str, ...]:
        """Return the last lines of standard error."""
        lines = self._errors.text(_PIPE_DELAY_S).splitlines()[-_SHOWN_LINES:]
        return tuple(cut(line, MAX_ADAPTER_CHARACTERS) for line in lines)

    def forget_errors(self) -> None:
        """Discard what has been read from standard error."""
        self._errors.clear()

    def end(self) -> None:
        """Terminate the adapter and all its child processes, and close the pipes."""
        self.close_input()
        self.group.end(self._grace_s)
        with contextlib.suppress(OSError):
            self._process.kill()  # on Windows, taskkill may be missing or denied
        self.exit_status(_DRAIN_S)
        self._writer.join(_DRAIN_S)
        self._lines.stop()
        self._errors.stop()

    def _write(self) -> None:
        stream = self._process.stdin
        if stream is None:
            return
        with contextlib.suppress(OSError):
            while (line := self._requests.get()) is not None:
                _write_all(stream, line)
        with contextlib.suppress(OSError):
            stream.close()


class _Tail:
    """Drains a stream in a background thread, keeping only its last bytes."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._kept = b""
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def clear(self) -> None:
        self._kept = b""

    def text(self, wait_s: float = _POLL_S) -> str:
        self._thread.join(wait_s)
        return self._kept.decode(errors="replace")

    def stop(self) -> None:
        self._thread.join(1.0)
        if not self._thread.is_alive():
            os.close(self._descriptor)

    def _read(self) -> None:
        while chunk := os.read(self._descriptor, _KEPT_BYTES):
            self._kept = (self._kept + chunk)[-_KEPT_BYTES:]


def _detach_descriptor(stream: IO[bytes] | None) -> int:
    """Close a `Popen` stream and return a duplicate descriptor, which the caller must close."""
    if stream is None:
        message = "the adapter's standard streams must be pipes"
        raise ValueError(message)
    descriptor = os.dup(stream.fileno())
    stream.close()
    return descriptor


def _write_all(stream: IO[bytes], line: bytes) -> None:
    rest = memoryview(line)
    while rest:
        rest = rest[stream.write(rest) :]
