"""Decode a possibly damaged log in bounded memory, without ever failing.

People truncate, concatenate and edit logs. Invalid bytes become U+FFFD and overlong lines are
truncated; the readers treat both as unreliable.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from io import BufferedReader
from typing import BinaryIO, Final, TextIO, cast

from clusckpt.files.syntax.source_text import text_stream

LINE_LIMIT: Final = 32 * 1024
"""The number of characters that are read from each line."""


@contextmanager
def as_text(stream: BinaryIO) -> Iterator[TextIO]:
    r"""Open a binary stream as text, and leave it open afterwards.

    Windows PowerShell writes UTF-16, with a byte order mark when `>` is used. The Cluster service
    writes logs in the system code page, so only their ASCII characters are reliable.

    >>> from io import BytesIO
    >>> with as_text(BytesIO("a\n".encode("utf-16-le"))) as text:
    ...     text.read()
    'a\n'
    """
    buffered = BufferedReader(cast("BufferedReader", stream))
    text = text_stream(cast("BufferedReader", buffered))
    try:
        yield text
    finally:
        text.detach()
        buffered.detach()


def numbered_lines(text: TextIO) -> Iterator[tuple[int, str]]:
    r"""Yield each line with its number, truncated to `LINE_LIMIT` characters.

    >>> from io import StringIO
    >>> [(number, len(line)) for number, line in numbered_lines(StringIO("ab\n" + "c" * 100_000))]
    [(1, 2), (2, 32768)]
    """
    number = 0
    while line := text.readline(LINE_LIMIT):
        number += 1
        rest = line
        while len(rest) == LINE_LIMIT and not rest.endswith("\n"):
            rest = text.readline(LINE_LIMIT)
        yield number, line.rstrip("\r\n")
