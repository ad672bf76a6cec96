"""The text of a log, however damaged: in bounded memory, and without refusing anything.

Logs are cut, copied together and cleaned by hand. Bytes that are no text become U+FFFD, and what
stands beyond the limit of a line is dropped, so that a reader finds nothing certain there.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from io import BufferedReader, TextIOWrapper
from typing import BinaryIO, Final, TextIO, cast

from clusckpt.files.source_text import encoding_of

LINE_LIMIT: Final = 32 * 1024
"""So many characters of a line are looked at."""

REPLACEMENT_CHARACTER: Final = "\N{REPLACEMENT CHARACTER}"
"""What stands for bytes that are no text."""

_HEAD_BYTES: Final = 64


@contextmanager
def as_text(stream: BinaryIO) -> Iterator[TextIO]:
    r"""Read a stream as text, in the encoding that its first bytes show.

    Windows PowerShell writes UTF-16, by `>` with a byte order mark; the cluster service writes
    logs in the code page of the system, of which only ASCII is certain.

    >>> from io import BytesIO
    >>> with as_text(BytesIO("a\n".encode("utf-16-le"))) as text:
    ...     text.read()
    'a\n'
    """
    buffered = BufferedReader(cast("BufferedReader", stream))
    text = TextIOWrapper(buffered, encoding_of(buffered.peek(_HEAD_BYTES)[:_HEAD_BYTES]), "replace")
    try:
        yield text
    finally:
        text.detach()
        buffered.detach()


def numbered_lines(text: TextIO) -> Iterator[tuple[int, str]]:
    r"""Give each line with its number, at most `LINE_LIMIT` characters of it.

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
