r"""Read and decode text files, whole or line by line, within size limits.

The accepted encodings are UTF-8 and UTF-16 (which `>` writes in Windows PowerShell), with or
without a byte order mark, and a Windows code page that an XML declaration names. Anything else is
rejected, because guessing could produce wrong characters. The importers convert Windows-1252 first.

Only `\n` ends a line. When reading line by line, undecodable bytes become lone surrogates. Valid
text never contains these, so the error can name the exact line.
"""

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from io import BufferedReader, TextIOWrapper
from pathlib import Path

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax import SURROGATE

FILE_LIMIT = 256 * 1024 * 1024
"""The maximum size in bytes of a file that is read at once."""

_CHUNK = 64 * 1024

_NUL_PROBLEM = "NUL character (the file appears to be binary)"
_TEXT_EXPECTED = "UTF-8 or UTF-16 text, not a Windows code page such as 1252"
_ENCODING_ADVICE = (
    "save the file as UTF-8 (Windows PowerShell: Get-Content OLD | Out-File -Encoding utf8 NEW)"
)
_DECLARED = re.compile(rb"""\s*<\?xml[^>]*\sencoding=["'](windows-125[0-8])["']""", re.IGNORECASE)


def opened(path: str | Path) -> BufferedReader:
    """Open a file for reading bytes.

    Raises:
        UnusableInput: The file does not exist or cannot be read.
    """
    try:
        return Path(path).open("rb")
    except (OSError, ValueError) as error:
        raise unreadable(path, error) from error


def unreadable(path: str | Path, error: OSError | ValueError) -> UnusableInput:
    """Return the exception for a file that cannot be opened or read."""
    reason = getattr(error, "strerror", None) or error
    problem, summary = f"a file that cannot be read ({reason})", f"cannot read the file: {reason}"
    if isinstance(error, FileNotFoundError):
        problem, summary = "no such file", "file not found"
    elif isinstance(error, IsADirectoryError):
        problem, summary = "a directory", "is a directory, not a file"
    return UnusableInput(
        str(path),
        None,
        problem,
        "a file that exists and can be read",
        "check the file name and its permissions",
        summary,
    )


def read_source_text(path: str | Path) -> str:
    """Read the whole text of a file.

    Raises:
        UnusableInput: The file cannot be read, is too large, is empty or is not text.
    """
    return decoded_text(read_source(path), path)


def read_source(path: str | Path) -> bytes:
    """Read all bytes of a file.

    Raises:
        UnusableInput: The file cannot be read, or is too large.
    """
    with opened(path) as stream:
        try:
            raw = _read_at_most(stream, FILE_LIMIT)
        except OSError as error:
            raise unreadable(path, error) from error
    if raw is None:
        raise UnusableInput(
            str(path),
            None,
            f"a file larger than {FILE_LIMIT} bytes",
            f"at most {FILE_LIMIT} bytes (256 MiB)",
            "split the file; only traces, which are read line by line, may be larger",
        )
    return raw


def _read_at_most(stream: BufferedReader, limit: int) -> bytes | None:
    """Return the contents, or None if they exceed the limit.

    `read(n)` allocates n bytes, so it gets the size of the file. Pipes and devices report none.
    """
    size = os.fstat(stream.fileno()).st_size
    if size > limit:
        return None
    chunks, total = [], 0
    while chunk := stream.read(max(size - total, _CHUNK)):
        chunks.append(chunk)
        total += len(chunk)
        if total > limit:
            return None
    return b"".join(chunks)


def contains_text(raw: bytes, text: str) -> bool:
    """Return whether a file's bytes contain this ASCII text, in any accepted encoding.

    >>> contains_text("format: a/1".encode("utf-16"), "a/1"), contains_text(b"a/2", "a/1")
    (True, False)
    """
    if encoding_of(raw) == "utf-8-sig":
        return text.encode() in raw
    return text.encode("utf-16-le") in raw or text.encode("utf-16-be") in raw


def _archive_error(path: str | Path) -> UnusableInput:
    """Return the exception for a ZIP archive, such as a compressed folder or an Excel workbook."""
    problem, allowed = "a ZIP archive or an Excel workbook", "text files, or a folder of text files"
    advice = "extract the archive and pass its folder, or save the workbook as CSV UTF-8"
    return UnusableInput(str(path), None, problem, allowed, advice)


def decoded_text(raw: bytes, path: str | Path) -> str:
    r"""Decode the bytes of a file.

    Raises:
        UnusableInput: The bytes are not text in an accepted encoding, or the text is blank.

    >>> decoded_text(b"\xff\xfea\0", "a.txt")
    'a'
    """
    if raw.startswith(b"PK\3\4"):
        raise _archive_error(path)
    return _check_text(_decode(raw, path), path)


def encoding_of(head: bytes) -> str:
    r"""Detect the encoding from a byte order mark, or from the position of zero bytes at the start.

    >>> encoding_of(b"\xff\xfea\0"), encoding_of(b"a\0b\0"), encoding_of(b"ab")
    ('utf-16', 'utf-16-le', 'utf-8-sig')
    """
    if head[:2] in {b"\xff\xfe", b"\xfe\xff"}:
        return "utf-16"
    zeros = [byte == 0 for byte in head[:4]]
    if zeros == [False, True, False, True]:
        return "utf-16-le"
    return "utf-16-be" if zeros == [True, False, True, False] else "utf-8-sig"


def declares_encoding(head: bytes) -> bool:
    """Return whether a file starts as UTF-16, or with an XML declaration of a code page."""
    return encoding_of(head) != "utf-8-sig" or _DECLARED.match(head) is not None


def encoding_error(path: str | Path, line: int | None, problem: str) -> UnusableInput:
    """Return the exception for bytes or characters that are not valid text."""
    return UnusableInput(str(path), line, problem, _TEXT_EXPECTED, _ENCODING_ADVICE)


def empty_file_error(path: str | Path) -> UnusableInput:
    """Return the exception for an empty file."""
    return UnusableInput(
        str(path),
        None,
        "empty file",
        "a cluster, a trace or the output of Get-ClusterCheckpoint",
        "check that the command that wrote the file succeeded",
    )


def _decode(raw: bytes, path: str | Path) -> str:
    declared = _DECLARED.match(raw)
    encoding = declared[1].decode() if declared else encoding_of(raw)
    try:
        return raw.decode(encoding)
    except UnicodeDecodeError as error:
        before = error.object[: error.start].decode(encoding, errors="replace")
        problem = f"invalid {encoding.upper().removesuffix('-SIG')} data"
        raise encoding_error(path, before.count("\n") + 1, problem) from error


def _check_text(text: str, path: str | Path) -> str:
    position = text.find("\0")
    if position >= 0:
        raise encoding_error(path, text.count("\n", 0, position) + 1, _NUL_PROBLEM)
    if not text.strip():
        raise empty_file_error(path)
    return text


LINE_LIMIT = 16 * 1024 * 1024
"""The maximum number of characters in a line."""


@contextmanager
def text_lines(path: str | Path) -> Iterator[Iterator[tuple[int, str]]]:
    """Open a file and yield an iterator of (line number, line), without line breaks.

    Raises:
        UnusableInput: The file cannot be read, or a line is too long or not valid text.
    """
    with opened(path) as stream:
        try:
            encoding = encoding_of(stream.peek(4))
        except OSError as error:
            raise unreadable(path, error) from error
        errors = "surrogatepass" if encoding.startswith("utf-16") else "surrogateescape"
        with TextIOWrapper(stream, encoding, errors, newline="\n") as text:
            yield _numbered_lines(text, path)


def _numbered_lines(text: TextIOWrapper, path: str | Path) -> Iterator[tuple[int, str]]:
    number = 0
    while True:
        number += 1
        try:
            line = text.readline(LINE_LIMIT + len("\r\n"))
        except UnicodeDecodeError as error:
            raise encoding_error(
                path, None, "truncated UTF-16 character at the end of the file"
            ) from error
        except OSError as error:
            raise unreadable(path, error) from error
        if not line:
            return
        yield number, _check_line(line, path, number)


def _check_line(line: str, path: str | Path, number: int) -> str:
    text = line.removesuffix("\n").removesuffix("\r")
    if len(text) > LINE_LIMIT:
        raise UnusableInput(
            str(path),
            number,
            f"a line longer than {LINE_LIMIT} characters",
            f"at most {LINE_LIMIT} characters (16 Mi) per line",
            "check that the file is a trace in JSON Lines format, with one event per line",
        )
    if not text.isascii() and SURROGATE.search(text):
        raise encoding_error(path, number, "bytes that are invalid in the file's encoding")
    if "\0" in text:
        raise encoding_error(path, number, _NUL_PROBLEM)
    return text
