"""Reading any file that people have of a cluster: the first reader that recognises its contents."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Final

from clusckpt.files.conversion import DESCRIPTION
from clusckpt.files.errors import UnusableInput
from clusckpt.files.source_text import opened, read_source
from clusckpt.importers import hives, logs, powershell
from clusckpt.importers.backstop import with_overlooked_lines
from clusckpt.importers.cluster_exe import CLUSTER_EXE
from clusckpt.importers.console import CONSOLE
from clusckpt.importers.facts import Facts
from clusckpt.importers.native_formats import CLUSTER
from clusckpt.importers.reader import Contents, Reader

EVERY_READER: Final[tuple[Reader, ...]] = (
    CLUSTER,
    *hives.READERS,
    *logs.READERS,
    powershell.JSON,
    CONSOLE,
    CLUSTER_EXE,
    powershell.CLIXML,
    powershell.CSV,
    powershell.PRINTED,
)


HEAD_BYTES = 64 * 1024
"""So many bytes show whether a file has a format that is read line by line."""


def read_facts(path: str | Path, readers: Iterable[Reader] = EVERY_READER) -> Facts:
    """Read what a file says of a cluster.

    Args:
        path: the file; its name does not matter.
        readers: the formats that it may have, of which the first that recognises it reads it.

    Raises:
        UnusableInput: the file cannot be read, has none of the formats, or says nothing usable.
    """
    readers = tuple(readers)
    with opened(path) as stream:
        reader = _detect_from_head(str(path), stream.read(HEAD_BYTES), readers)
        if reader is not None and reader.stream is not None:
            stream.seek(0)
            return reader.stream(stream, str(path))
    return facts_of(Contents(str(path), read_source(path)), readers)


def facts_of(contents: Contents, readers: Iterable[Reader] = EVERY_READER) -> Facts:
    """Tell what contents say of a cluster that are in memory already, as `read_facts` does.

    Raises:
        UnusableInput: they have none of the formats, or say nothing usable.
    """
    readers = tuple(readers)
    reader = _detect_from_head(contents.path, contents.raw[:HEAD_BYTES], readers)
    reader = reader or _detect(contents, readers)
    if reader is None:
        return _report_mentions(contents, readers)
    facts = reader.read(contents)
    if reader.by_line:
        return with_overlooked_lines(facts, contents.text, contents.understood)
    return facts


def _report_mentions(contents: Contents, readers: Iterable[Reader]) -> Facts:
    """Report the lines of a text in no known format that mention checkpoints, or refuse it.

    Each of them blocks a clean verdict: the file was given for something that was not read.
    """
    structured = contents.text.lstrip().startswith(("{", "<"))
    unread = () if structured else with_overlooked_lines(Facts(), contents.text, ()).unread
    if not unread:
        raise UnusableInput(
            contents.path,
            None,
            "unrecognized file format",
            format_names(readers),
            f"pass a file in one of these formats; {DESCRIPTION}",
        )
    return Facts(unread=tuple(replace(line, decides=True) for line in unread))


def format_names(readers: Iterable[Reader] = EVERY_READER) -> str:
    """The names of formats, for messages."""
    *others, last = (reader.name for reader in readers)
    return f"{', '.join(others)}, or {last}" if others else last


def _detect_from_head(path: str, head: bytes, readers: Iterable[Reader]) -> Reader | None:
    """The reader of a binary format, or of one that is read line by line."""
    return _detect(
        Contents(path, head), (reader for reader in readers if reader.binary or reader.stream)
    )


def _detect(contents: Contents, readers: Iterable[Reader]) -> Reader | None:
    binary_first = sorted(readers, key=lambda reader: not reader.binary)
    return next((reader for reader in binary_first if reader.recognises(contents)), None)
