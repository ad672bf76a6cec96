"""Events as text: copied from the Event Viewer or an article, or printed by Get-WinEvent.

An event is recognised by its message, whatever labels surround it. English labels add the time and
the node, and identify an event whose message is localised or cut off. A label begins each line,
such as "Event ID: 1080"; the description and the data continue below. Source: KB897666; KB192493;
the reference of Get-WinEvent.
"""

import re
from dataclasses import dataclass, field, replace
from typing import Final

from clusckpt.importers.logs.collector import LogCollector, first_time_in, parse_export_time
from clusckpt.importers.logs.events import (
    CHECKPOINT_EVENTS,
    SOURCES,
    LoggedEntry,
    collect_entry,
    collect_message,
)
from clusckpt.importers.logs.messages import messages_in, opens_message

MAX_ENTRY_LINES: Final = 200
"""An entry has at most so many lines; what stands behind them does not belong to it."""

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
"""A row of a table of Get-WinEvent: the time, perhaps the provider, and the number."""
_CUT_ROW = re.compile(
    r"(?<!\S)(1024|1121|1080)\s.{0,200}?((?:The r|Encrypted|Cluster s).{0,60}?(?:\.{3}|\u2026))"
)
"""A row of any table that shows the number and only the first words of the message."""
_NO_LABELS: Final = LoggedEntry(0, 0)
_WIN_EVENT = re.compile(
    r"\s*+ProviderName\s*+:|Get-WinEvent ?: No events were found"
    r"|\s*+\+ FullyQualifiedErrorId : NoMatchingEventsFound"
)


def begins_entry(line: str) -> bool:
    """Whether a line has a label that only events have.

    >>> begins_entry("Event Type: Error"), begins_entry("Date: 4/27/2005")
    (True, False)
    """
    match = _FIELD.match(line)
    label, value = (match[1].lower(), match[2].strip().lower()) if match else ("", "")
    return label in _EVENT_ONLY_LABELS or (label == "source" and value in SOURCES)


def is_win_event_output(line: str) -> bool:
    """Whether Get-WinEvent printed a line: above its events, or because there are none."""
    return _WIN_EVENT.match(line) is not None


def event_in_row(line: str, source: str = "") -> LoggedEntry | None:
    """Return the event in a row of a table whose message is localised, cut off or left out.

    >>> event_in_row("1/24/2018 11:33:00 AM  1024 Error  The registry ch...").id
    1024
    """
    if "1024" not in line and "1121" not in line and "1080" not in line:
        return None
    row = _CUT_ROW.search(line)
    if row is None or not opens_message(int(row[1]), row[2]):
        of_cluster = not SOURCES.isdisjoint([source.lower(), *line.lower().split()])
        row = _DATED_ROW.match(line) if of_cluster else None
    return row and LoggedEntry(0, int(row[1]), "ClusSvc", first_time_in(line), text=row[2].strip())


def collect_text(
    collector: LogCollector, first: int, lines: list[str], labels: LoggedEntry = _NO_LABELS
) -> set[int]:
    """Take the events in consecutive lines, and return the numbers of the lines that were used.

    Args:
        seen: receives the events.
        first: the number of the first line.
        lines: the text.
        labels: what surrounds the text; it describes the first event only.
    """
    used: set[int] = set()
    for message in messages_in("\n".join(lines)):
        start = message.lines.start
        entry = LoggedEntry(first + start, 0) if used or not labels.line else labels
        at = entry.at or first_time_in(lines[start])
        collect_message(collector, replace(entry, at=at, text=lines[start].strip()), message)
        used.update(first + offset for offset in message.lines)
    for number, line in enumerate(lines, first):
        if number not in used and (row := event_in_row(line, labels.source)):
            collect_entry(collector, replace(row, line=number))
            used.add(number)
    return used


@dataclass(slots=True)
class LabelledEventParser:
    """The labelled entry that is being read, if there is one; `entries` counts the events."""

    collector: LogCollector
    entries: int = 0
    _first: int = 0
    _lines: list[str] = field(default_factory=list)
    _last: str = ""
    _is_event: bool = False
    _fields: dict[str, dict[int, str]] = field(default_factory=dict)

    def feed(self, number: int, line: str) -> bool:
        """Take a line if it belongs to an entry, and say whether it does."""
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
        """Take the entry as it is now, if there is one."""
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
        self._fields, self._lines, self._last, self._is_event = {}, [], "", False

    def _entry(self) -> LoggedEntry:
        number = self._value("number")
        match = _BYTES.search("\n".join(self._fields.get("data", {}).values()))
        return LoggedEntry(
            self._first if number or "text" in self._fields else 0,
            int(number) if re.fullmatch("[0-9]{1,5}", number) else 0,
            self._value("source"),
            parse_export_time(f"{self._value('date')} {self._value('time')}"),
            self._value("computer"),
            text="\n".join(self._paragraph("text").values()),
            data=bytes.fromhex("".join(match[1].split())) if match else b"",
        )

    def _value(self, name: str) -> str:
        """Return the first line of a field; labels that are not known may follow it."""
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
