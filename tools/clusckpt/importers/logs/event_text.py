"""Read events from text: copied from Event Viewer or an article, or printed by Get-WinEvent.

An event is recognized by its message, regardless of the labels around it. English labels add the
time and the node, and identify an event whose message is localized or truncated. Each label starts
a line, as in "Event ID: 1080"; the description and the data may continue on further lines. Sources:
KB897666; KB192493; the Get-WinEvent reference.
"""

import re
from dataclasses import dataclass, field, replace
from typing import Final

from clusckpt.importers.logs.collector import (
    LogCollector,
    first_time_in,
    parse_export_time,
    written_date,
)
from clusckpt.importers.logs.events import (
    CHECKPOINT_EVENTS,
    SOURCES,
    LoggedEntry,
    collect_entry,
    collect_message,
)
from clusckpt.importers.logs.messages import messages_in, opens_message
from clusckpt.messages.text import cut

MAX_ENTRY_LINES: Final = 200
"""The maximum number of lines in an entry. Later lines are not treated as part of it."""

_LABELS: Final = {
    "number": ("event id", "eventid", "event", "id"),
    "source": ("event source", "source", "providername"),
    "date": ("date", "date and time", "logged", "timecreated", "timegenerated"),
    "time": ("time",),
    "computer": ("computer", "machinename"),
    "text": ("description", "message"),
    "data": ("data",),
    "log": ("log name", "logname"),
    "level": ("event type", "type", "level", "leveldisplayname", "entrytype"),
    "category": ("event category", "task category", "category"),
    "keywords": ("keywords",),
    "user": ("user",),
}
_FIELD_OF: Final = {label: name for name, labels in _LABELS.items() for label in labels}
_FIELD = re.compile(rf"\s*+({'|'.join(_FIELD_OF)})\s*+:\s*+(.*)", re.IGNORECASE)
_EVENT_ONLY_LABELS: Final = {"event type", "event source", "event id", "log name"}
_BYTES = re.compile(r"[0-9a-fA-F]{4}:((?:\s+[0-9a-fA-F]{2}){1,16})\b")
_DATED_ROW = re.compile(
    r"\s*+[0-9][0-9./: APM-]{10,40}?\s++(?:\S++\s++)?(1024|1121|1080)(?!\S)(.*)"
)
"""A row of a Get-WinEvent table: the time, optionally the provider, and the event ID."""
_CUT_ROW = re.compile(
    r"(?<!\S)(1024|1121|1080)\s.{0,200}?((?:The r|Encrypted|Cluster s).{0,60}?(?:\.{3}|\u2026))"
)
"""A row of any table that shows the event ID and only the first words of the message."""
_NO_LABELS: Final = LoggedEntry(0, 0)
_WIN_EVENT = re.compile(
    r"\s*+ProviderName\s*+:|Get-WinEvent ?: No events were found"
    r"|\s*+\+ FullyQualifiedErrorId : NoMatchingEventsFound"
)


def begins_entry(line: str) -> bool:
    """Return whether a line has a label that only events have.

    >>> begins_entry("Event Type: Error"), begins_entry("Date: 4/27/2005")
    (True, False)
    """
    match = _FIELD.match(line)
    label, value = (match[1].lower(), match[2].strip().lower()) if match else ("", "")
    return label in _EVENT_ONLY_LABELS or (label == "source" and value in SOURCES)


def is_win_event_output(line: str) -> bool:
    """Return whether a line is a Get-WinEvent heading or its "no events" error."""
    return _WIN_EVENT.match(line) is not None


def event_in_row(line: str, source: str = "") -> LoggedEntry | None:
    """Return the event in a table row whose message is localized, truncated or missing.

    >>> event_in_row("1/24/2018 11:33:00 AM  1024 Error  The registry ch...").id
    1024
    """
    if "1024" not in line and "1121" not in line and "1080" not in line:
        return None
    row = _CUT_ROW.search(line)
    if row is None or not opens_message(int(row[1]), row[2]):
        of_cluster = not SOURCES.isdisjoint([source.lower(), *line.lower().split()])
        row = _DATED_ROW.match(line) if of_cluster else None
    return row and LoggedEntry(
        0, int(row[1]), "ClusSvc", first_time_in(line), text=row[2].strip(), date=written_date(line)
    )


def collect_text(
    collector: LogCollector, first: int, lines: list[str], labels: LoggedEntry = _NO_LABELS
) -> set[int]:
    """Record the events in consecutive lines, and return the numbers of the lines used.

    Args:
        collector: receives the events.
        first: the number of the first line.
        lines: the text.
        labels: the labelled fields around the text, which apply to the first event only.
    """
    used: set[int] = set()
    for message in messages_in("\n".join(lines)):
        start = message.lines.start
        entry = LoggedEntry(first + start, 0) if used or not labels.line else labels
        at = entry.at or first_time_in(lines[start])
        date = entry.date or written_date(lines[start])
        entry = replace(entry, at=at, date=date, text=lines[start].strip())
        collect_message(collector, entry, message)
        used.update(first + offset for offset in message.lines)
    for number, line in enumerate(lines, first):
        if number not in used and (row := event_in_row(line, labels.source)):
            collect_entry(collector, replace(row, line=number))
            used.add(number)
    return used


@dataclass(slots=True)
class LabelledEventParser:
    """Parses entries that consist of "Label: value" lines. `entries` counts the events found."""

    collector: LogCollector
    entries: int = 0
    _first: int = 0
    _lines: list[str] = field(default_factory=list)
    _last: str = ""
    _is_event: bool = False
    _fields: dict[str, dict[int, str]] = field(default_factory=dict)

    def feed(self, number: int, line: str) -> bool:
        """Add a line if it starts or continues an entry, and return whether it does."""
        match = _FIELD.match(line)
        name = _FIELD_OF.get(match[1].lower(), "") if match else ""
        if name in self._fields or len(self._lines) >= MAX_ENTRY_LINES:
            self.end()
        if not self._lines:
            if not name:
                return False
            self._first = number
        self._lines.append(line)
        self._last = name or self._last
        self._is_event |= begins_entry(line)
        self._fields.setdefault(self._last, {})[number] = match[2] if match else line
        return True

    def end(self) -> None:
        """Finish the current entry, if there is one, and record its event."""
        if not self._lines:
            return
        entry = self._entry()
        used = collect_text(self.collector, self._first, self._lines, entry)
        if not used and entry.id in CHECKPOINT_EVENTS and (self._is_event or entry.source):
            used = set(self._paragraph("text")) if collect_entry(self.collector, entry) else used
        elif not used and self._is_event and not entry.id:
            reason = "event log entry without an event ID"
            self.collector.report_unread(self._first, self._lines[0], reason)
        self.entries += bool(used or self._is_event)
        self.collector.skip_lines(self._first, self._lines, used)
        self._fields = {}
        self._lines = []
        self._last = ""
        self._is_event = False

    def _entry(self) -> LoggedEntry:
        number = self._value("number")
        match = _BYTES.search("\n".join(self._fields.get("data", {}).values()))
        time = f"{self._value('date')} {self._value('time')}"
        return LoggedEntry(
            self._first if number or "text" in self._fields else 0,
            int(number) if re.fullmatch("[0-9]{1,5}", number) else 0,
            self._value("source"),
            parse_export_time(time),
            self._value("computer"),
            text="\n".join(self._paragraph("text").values()),
            data=bytes.fromhex("".join(match[1].split())) if match else b"",
            date=written_date(time) or cut(self._value("date")),
        )

    def _value(self, name: str) -> str:
        """Return only the first line of a field, because unknown labels may follow it."""
        return next(iter(self._paragraph(name).values()), "").strip()

    def _paragraph(self, name: str) -> dict[int, str]:
        """Return the lines of a field, by number, up to the first blank line after its text."""
        lines: dict[int, str] = {}
        for number, line in self._fields.get(name, {}).items():
            if line.strip():
                lines[number] = line
            elif lines:
                break
        return lines
