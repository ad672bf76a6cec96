"""Read events from CSV written by Event Viewer, or by Get-WinEvent and Export-Csv.

Export-Csv uses property names as headers, and these are not localized. Event Viewer writes five
localized headers, of which the fourth is the event ID, and none for the sixth column, the message.
Neither includes the insertion strings, so names can be extracted only from an English message.
"""

import csv
import re
from collections.abc import Iterator
from dataclasses import dataclass
from io import BytesIO
from typing import BinaryIO, Final, TextIO

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.source_text import REPLACEMENT_CHARACTER
from clusckpt.importers.facts import Facts
from clusckpt.importers.logs.collector import LogCollector, parse_export_time, written_date
from clusckpt.importers.logs.decoding import as_text, numbered_lines
from clusckpt.importers.logs.events import LoggedEntry, collect_entry
from clusckpt.importers.reader import FileContents, Reader

_HEAD_BYTES: Final = 64 * 1024
_DELIMITERS: Final = (",", ";", "\t")
_NUMBER = re.compile("[0-9]{1,5}")

Row = tuple[int, list[str]]
"""The line on which a row begins, and its cells."""


@dataclass(frozen=True, slots=True)
class EventColumns:
    """The zero-based column index of each event field, or None if the file lacks the field."""

    number: int
    text: int
    source: int | None = None
    created: int | None = None
    computer: int | None = None


VIEWER: Final = EventColumns(number=3, text=5, source=2, created=1)
"""The columns of the Event Viewer, in every language."""

_VIEWER_NAMES: Final = 5
_PROPERTIES: Final = {
    "number": {"id", "eventid"},
    "text": {"message"},
    "source": {"providername", "source"},
    "created": {"timecreated", "timegenerated"},
    "computer": {"machinename"},
}


def find_columns(names: list[str]) -> EventColumns | None:
    """Locate the event fields in a header. Return None if it is not an event header.

    >>> find_columns(["Message", "Id", "ProviderName"])
    EventColumns(number=1, text=0, source=2, created=None, computer=None)
    >>> find_columns(["Ebene", "Datum und Uhrzeit", "Quelle", "Ereignis-ID", "Kategorie"]) == VIEWER
    True
    """
    lower = [name.lower() for name in names]
    positions = {
        part: index
        for part, known in _PROPERTIES.items()
        if (index := next((index for index, name in enumerate(lower) if name in known), None))
        is not None
    }
    if "number" in positions and "text" in positions:
        return EventColumns(**positions)
    return VIEWER if len(names) == _VIEWER_NAMES else None


def read_event_csv(stream: BinaryIO, path: str) -> Facts:
    """Read events as CSV, one row at a time.

    Args:
        stream: the open file.
        path: its name, for messages.

    Raises:
        UnusableInput: the file has no events.
    """
    collector = LogCollector()
    events = 0
    with as_text(stream) as text:
        columns, rows = _open_rows(text, collector)
        for line, cells in rows:
            entry = None if columns is None else _parse_row(columns, line, cells)
            if entry is not None:
                events += 1
                if not collect_entry(collector, entry):
                    collector.skip(line, entry.text)
            elif cells:
                collector.report_unread(line, "  ".join(cells), "the row is not an event")
    if not events:
        allowed = "CSV from Event Viewer or Export-Csv that includes the message of each event"
        advice = (
            "export the event log as XML, which identifies the resources in any display language"
        )
        raise UnusableInput(path, None, "CSV without events", allowed, advice)
    return collector.facts()


def _open_rows(text: TextIO, collector: LogCollector) -> tuple[EventColumns | None, Iterator[Row]]:
    """Return the columns from the header and an iterator over the remaining rows."""
    lines = numbered_lines(text)
    number, header = next(lines, (0, ""))
    if header.startswith("#TYPE "):
        number, header = next(lines, (0, ""))
    for delimiter in _DELIMITERS:
        columns = find_columns(next(csv.reader([header], delimiter=delimiter), []))
        if columns is not None:
            return columns, _rows((line for _, line in lines), delimiter, number + 1, collector)
    return None, iter(())


def _rows(
    lines: Iterator[str], delimiter: str, first: int, collector: LogCollector
) -> Iterator[Row]:
    rows = csv.reader((f"{line}\n" for line in lines), delimiter=delimiter)
    while True:
        line = first + rows.line_num
        try:
            cells = next(rows, None)
        except csv.Error as error:
            collector.report_unread(line, "", f"invalid CSV ({error})")
            continue
        if cells is None:
            return
        yield line, cells


def _parse_row(columns: EventColumns, line: int, cells: list[str]) -> LoggedEntry | None:
    def cell(index: int | None) -> str:
        return cells[index].strip() if index is not None and index < len(cells) else ""

    number = cell(columns.number)
    if columns.text >= len(cells) or not _NUMBER.fullmatch(number):
        return None
    return LoggedEntry(
        line,
        int(number),
        cell(columns.source),
        parse_export_time(cell(columns.created)),
        cell(columns.computer),
        text=_mark_lost_characters(cell(columns.text)),
        date=written_date(cell(columns.created)),
    )


def _mark_lost_characters(text: str) -> str:
    """Mark each "?" in ASCII text as lost: Windows PowerShell writes it for other characters."""
    return text.replace("?", REPLACEMENT_CHARACTER) if text.isascii() else text


def _recognises(contents: FileContents) -> bool:
    """Return whether the file has a plausible header and its first row is an event."""
    with as_text(BytesIO(contents.raw[:_HEAD_BYTES])) as text:
        columns, rows = _open_rows(text, LogCollector())
        first = next(rows, None)
        return columns is not None and first is not None and _parse_row(columns, *first) is not None


def _read(contents: FileContents) -> Facts:
    return read_event_csv(BytesIO(contents.raw), contents.path)


EVENT_CSV = Reader("events as CSV", _recognises, _read, stream=read_event_csv)
