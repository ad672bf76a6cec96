r"""Read and decode text files, whole or line by line, within size limits.

The accepted encodings are UTF-8 and UTF-16 (which `>` writes in Windows PowerShell), with or
without a byte order mark. A code page is never guessed, because a short name gives too little to go
on. Its bytes become U+FFFD, and each reader decides whether that matters.

Only `\n` ends a line.
"""

import codecs
import json
import os
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from io import BufferedReader, BytesIO, TextIOWrapper
from pathlib import Path
from typing import cast
lazy import gzip
lazy import zlib

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import SURROGATE

FILE_LIMIT = 256 * 1024 * 1024
"""The maximum size in bytes of a file that is read at once."""

_CHUNK = 64 * 1024

_NUL_PROBLEM = "NUL character (the file appears to be binary)"
_TEXT_EXPECTED = "UTF-8 or UTF-16 text, not a Windows code page such as 1252"

REPLACEMENT_CHARACTER = "\N{REPLACEMENT CHARACTER}"
"""What a bad byte becomes, here or in an earlier conversion from the wrong encoding."""

LOST_CHARACTER = "a character that was lost because of the file's encoding"
ENCODING_ADVICE = (
    "convert the original file to UTF-8 in PowerShell, with full paths: "
    "[IO.File]::WriteAllText(NEW, [IO.File]::ReadAllText(OLD, [Text.Encoding]::GetEncoding(1252)), "
    "[Text.Encoding]::UTF8); console output needs the OEM code page, such as 850, in place of "
    "1252; if the file is UTF-8 already, retype the damaged characters instead"
)
"""It names both encodings. Without the first, PowerShell 7 writes U+FFFD for every bad byte. The
second adds the byte order mark, without which Windows PowerShell 5.1 reads a script as ANSI."""

_OUTSIDE_COMMENT = re.compile(r"^[^#\n]*?(?:\ufffd|\\u[fF]{3}[dD])", re.MULTILINE)
_ANYWHERE = re.compile(r"\ufffd|\\u[fF]{3}[dD]")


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
    problem = f"a file that cannot be read ({reason})"
    summary = f"cannot read the file: {reason}"
    if isinstance(error, FileNotFoundError):
        problem = "no such file"
        summary = "file not found"
    elif isinstance(error, IsADirectoryError):
        problem = "a directory"
        summary = "is a directory, not a file"
    allowed = "a file that exists and can be read"
    advice = "check the file name and its permissions"
    refusal = UnusableInput(str(path), None, problem, allowed, advice, summary)
    refusal.quotes_input = not isinstance(error, FileNotFoundError)  # Only a typed path is missing.
    return refusal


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
    chunks = []
    total = 0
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
    return any(text.encode(encoding) in raw for encoding in ("utf-8", "utf-16-le", "utf-16-be"))


def _archive_error(path: str | Path) -> UnusableInput:
    """Return the exception for a ZIP archive, such as a compressed folder or an Excel workbook."""
    problem = "a ZIP archive or an Excel workbook"
    allowed = "text files, or a folder of text files"
    advice = "extract the archive and pass its folder, or save the workbook as CSV UTF-8"
    return UnusableInput(str(path), None, problem, allowed, advice)


def decoded_text(raw: bytes, path: str | Path) -> str:
    r"""Decode the bytes of a file.

    Raises:
        UnusableInput: The file is binary, or the text is blank.

    >>> decoded_text(b"\xff\xfea\0", "a.txt")
    'a'
    """
    if raw.startswith(b"PK\3\4"):
        raise _archive_error(path)
    return _check_text(decode(raw), path)


def text_stream(
    stream: BufferedReader, errors: str = "replace", newline: str | None = None
) -> TextIOWrapper:
    """Open bytes as text. This is the only place that chooses the encoding of an input file."""
    # A log that was truncated while it was open starts with NUL padding, which is not UTF-32.
    head = stream.peek(4)[:4].replace(b"\0\0", b"")
    return TextIOWrapper(stream, json.detect_encoding(head), errors, newline)


def decode(raw: bytes, errors: str = "replace") -> str:
    r"""Return the text of a whole file.

    >>> decode("ü".encode("utf-16")), decode("ab".encode("utf-16-be")), decode(b"B\xfcro")
    ('ü', 'ab', 'B�ro')
    """
    return text_stream(BufferedReader(BytesIO(raw)), errors, "").read()


def has_bad_bytes(raw: bytes) -> bool:
    """Return whether decoding replaces a byte. Data in a report may really contain U+FFFD."""
    return decode(raw) != decode(raw, "ignore")


def reject_lost_characters(content: object, text: str, path: str | Path) -> None:
    """Raise `UnusableInput` if the parsed content of a text has U+FFFD. A comment may have it."""
    first = _ANYWHERE.search(text)
    if first and REPLACEMENT_CHARACTER in repr(content):
        found = _OUTSIDE_COMMENT.search(text) or first
        raise encoding_error(path, text.count("\n", 0, found.end()) + 1, LOST_CHARACTER)


@contextmanager
def blaming_encoding(raw: bytes) -> Iterator[None]:
    """Name the encoding as the cause of an error in a line that has lost a character."""
    try:
        yield
    except UnusableInput as error:
        lines = decode(raw).split("\n")[error.line - 1 : error.line] if error.line else []
        if any(map(_OUTSIDE_COMMENT.match, lines)):
            # The error keeps its class, which decides whether a review goes on.
            error.came = LOST_CHARACTER
            error.allowed = _TEXT_EXPECTED
            error.advice = ENCODING_ADVICE
            error.summary = ""
        raise


def encoding_error(path: str | Path, line: int | None, problem: str) -> UnusableInput:
    """Return the exception for bytes or characters that are not valid text."""
    return UnusableInput(str(path), line, problem, _TEXT_EXPECTED, ENCODING_ADVICE)


def empty_file_error(path: str | Path) -> UnusableInput:
    """Return the exception for an empty file."""
    return UnusableInput(
        str(path),
        None,
        "empty file",
        "a cluster, a trace or the output of Get-ClusterCheckpoint",
        "check that the command that wrote the file succeeded",
    )


def _check_text(text: str, path: str | Path) -> str:
    position = text.find("\0")
    if position >= 0:
        raise encoding_error(path, text.count("\n", 0, position) + 1, _NUL_PROBLEM)
    if not text.strip():
        raise empty_file_error(path)
    return text


LINE_LIMIT = 16 * 1024 * 1024
"""The maximum number of characters in a line."""


STANDARD_INPUT = "-"

# A value in a trace may really contain U+FFFD, so there a bad byte becomes a lone surrogate.
codecs.register_error(
    "clusckpt.mark", lambda error: ("\udcff", cast("UnicodeDecodeError", error).end)
)


class TruncatedGzip(UnusableInput):
    """Raised after the last line of gzip data that has no end."""


@contextmanager
def text_lines(path: str | Path, *, raw: bool = False) -> Iterator[Iterator[tuple[int, str]]]:
    """Open a text or gzip file and yield an iterator of (line number, line), without line breaks.

    With `raw`, the caller applies `check_line`, and `-` is standard input.

    Raises:
        UnusableInput: The file cannot be read, or a line is too long or not valid text.
    """
    is_stdin = raw and path == STANDARD_INPUT
    with _standard_input() if is_stdin else opened(path) as file:
        try:
            is_gzip = file.peek(2).startswith(b"\x1f\x8b")
            stream, is_whole = _decompressed(file, path) if is_gzip else (file, True)
            head = stream.peek(4)
        except OSError as error:
            raise unreadable(path, error) from error
        # A lone CR ends a line unless the file begins with other line ends, such as CR CR LF.
        newline = "\n" if b"\n" in head else None
        with text_stream(stream, "clusckpt.mark", newline) as text:
            yield _numbered_lines(text, path, raw=raw, is_whole=is_whole)


def _standard_input() -> BufferedReader:
    """Return a copy, so that standard input stays open."""
    try:
        return BufferedReader(_limited(sys.stdin.buffer.read, STANDARD_INPUT, BytesIO()))
    except OSError as error:
        raise unreadable(STANDARD_INPUT, error) from error


_RESUMED_GZIP = re.compile(rb"\x00\x00\xff\xff\x00*\x1f\x8b\x08")
"""The end of a flush, followed by a new gzip header instead of more data."""


def _decompressed(file: BufferedReader, path: str | Path) -> tuple[BufferedReader, bool]:
    """Return the contents of gzip data, and whether it is complete."""
    packed = _limited(file.read, path, BytesIO()).getvalue()
    # NUL padding after a cut would be decompressed to text that nobody wrote.
    for data in (packed, packed.rstrip(b"\0")):
        text = BytesIO()
        problem = None
        try:
            with gzip.GzipFile(fileobj=BytesIO(data)) as unpacked:
                return BufferedReader(_limited(unpacked.read1, path, text)), True
        except (EOFError, OSError, zlib.error) as error:
            problem = error
        # The last four bytes of complete data are its size, which often ends with zeros.
        if not isinstance(problem, EOFError) and not packed.endswith(bytes(4)):
            break
    if _RESUMED_GZIP.search(packed):
        came = "gzip data that was appended to after a crash had left it unfinished"
        advice = "split the file where the next run begins (bytes 1f 8b 08), and pass each part"
        raise UnusableInput(str(path), None, came, "one gzip file for each run", advice)
    if not isinstance(problem, EOFError):
        raise unreadable(path, ValueError(f"corrupt gzip data ({problem})"))
    text.seek(0)
    return BufferedReader(text), False


def _limited(read: Callable[[int], bytes], path: str | Path, copy: BytesIO) -> BytesIO:
    """Copy a stream of unknown size into memory."""
    while copy.write(read(_CHUNK)):
        if copy.tell() > FILE_LIMIT:
            problem = f"more than {FILE_LIMIT} bytes from gzip or standard input"
            advice = "save the trace as an uncompressed file, which may be larger"
            raise UnusableInput(str(path), None, problem, "at most 256 MiB", advice)
    copy.seek(0)
    return copy


def _numbered_lines(
    text: TextIOWrapper, path: str | Path, *, raw: bool, is_whole: bool
) -> Iterator[tuple[int, str]]:
    number = 0
    while True:
        number += 1
        try:
            line = text.readline(LINE_LIMIT + len("\r\n"))
        except OSError as error:
            raise unreadable(path, error) from error
        if not line:
            break
        yield number, line if raw and len(line) <= LINE_LIMIT else check_line(line, path, number)
    if not is_whole:
        advice = "check that the file was copied completely"
        raise TruncatedGzip(str(path), None, "truncated gzip data", "a complete file", advice)


def is_comment(line: str) -> bool:
    """Return whether a line of a trace is a comment."""
    return line.removeprefix("\ufeff").lstrip().startswith(("#", "//"))


def check_line(line: str, path: str | Path, number: int) -> str:
    """Return a line without its line break.

    Raises:
        UnusableInput: The line is too long or not valid text.
    """
    text = line.removesuffix("\n").rstrip("\r")
    if len(text) > LINE_LIMIT:
        raise UnusableInput(
            str(path),
            number,
            f"a line longer than {LINE_LIMIT} characters",
            f"at most {LINE_LIMIT} characters (16 Mi) per line",
            "check that the file is a trace in JSON Lines format, with one event per line",
        )
    if not text.isascii() and SURROGATE.search(text) and not is_comment(text):
        raise encoding_error(path, number, "bytes that are invalid in the file's encoding")
    if "\0" in text:
        raise encoding_error(path, number, _NUL_PROBLEM)
    return text
