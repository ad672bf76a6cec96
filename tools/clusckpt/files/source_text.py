r"""Read and decode text files, whole or line by line, within size limits.

The accepted encodings are UTF-8 and UTF-16 (which `>` writes in Windows PowerShell), with or
without a byte order mark, and a Windows code page that an XML declaration names. Anything else is
rejected, because guessing could produce wrong characters. The importers convert Windows-1252 first.

Only `\n` ends a line. When reading line by line, undecodable bytes become lone surrogates. Valid
text never contains these, so the error can name the exact line.
"""

import codecs
import os
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from io import BufferedReader, BytesIO, TextIOWrapper
from pathlib import Path
from typing import cast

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
    problem = f"a file that cannot be read ({reason})"
    summary = f"cannot read the file: {reason}"
    if isinstance(error, FileNotFoundError):
        problem = "no such file"
        summary = "file not found"
    elif isinstance(error, IsADirectoryError):
        problem = "a directory"
        summary = "is a directory, not a file"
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
    if encoding_of(raw) == "utf-8-sig":
        return text.encode() in raw
    return text.encode("utf-16-le") in raw or text.encode("utf-16-be") in raw


def _archive_error(path: str | Path) -> UnusableInput:
    """Return the exception for a ZIP archive, such as a compressed folder or an Excel workbook."""
    problem = "a ZIP archive or an Excel workbook"
    allowed = "text files, or a folder of text files"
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


STANDARD_INPUT = "-"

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
            encoding = encoding_of(head)
        except OSError as error:
            raise unreadable(path, error) from error
        errors = "surrogatepass" if encoding.startswith("utf-16") else "surrogateescape"
        # A lone CR ends a line unless the file begins with other line ends, such as CR CR LF.
        newline = "\n" if b"\n" in head else None
        with TextIOWrapper(stream, encoding, "clusckpt.mark" if raw else errors, newline) as text:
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
    import gzip  # noqa: PLC0415 - rarely needed
    import zlib  # noqa: PLC0415 - as above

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
        except UnicodeDecodeError as error:
            raise encoding_error(
                path, None, "truncated UTF-16 character at the end of the file"
            ) from error
        except OSError as error:
            raise unreadable(path, error) from error
        if not line:
            break
        yield number, line if raw and len(line) <= LINE_LIMIT else check_line(line, path, number)
    if not is_whole:
        advice = "check that the file was copied completely"
        raise TruncatedGzip(str(path), None, "truncated gzip data", "a complete file", advice)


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
    if not text.isascii() and SURROGATE.search(text):
        raise encoding_error(path, number, "bytes that are invalid in the file's encoding")
    if "\0" in text:
        raise encoding_error(path, number, _NUL_PROBLEM)
    return text
