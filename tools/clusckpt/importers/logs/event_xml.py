"""Read events from XML written by wevtutil, Event Viewer, or Get-WinEvent and ToXml.

The files differ in whether they have a root element and line breaks, so each `Event` element is
extracted and parsed separately. A damaged event therefore does not affect the others, and no
entities can be declared, because a DTD is not allowed inside an element.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from io import BytesIO
from typing import BinaryIO, Final, TextIO
from xml.parsers import expat

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.backstop import mentions_checkpoint
from clusckpt.importers.facts import Facts
from clusckpt.importers.logs.collector import LogCollector, parse_export_time
from clusckpt.importers.logs.decoding import as_text
from clusckpt.importers.logs.events import CHECKPOINT_EVENTS, LoggedEntry, collect_entry
from clusckpt.importers.reader import FileContents, Reader

MAX_EVENT_LENGTH: Final = 1024 * 1024
"""The maximum number of characters in one event. The event log's own limit is 64 KiB."""

_CHUNK: Final = 64 * 1024
_BEGIN = re.compile(r"<Event[\s>]")
_END: Final = "</Event>"
_HEAD = re.compile(r"\s*(?:<\?xml[^>]*>\s*)?(?:<Events\b[^>]*>\s*)?<Event[\s>]")
_NUMBER = re.compile(r"<EventID\b[^>]{0,200}>\s{0,20}([0-9]{1,5})\s{0,20}<")
_TEXTS: Final = {"Binary", "Computer", "Data", "Message"}


def read_event_xml(stream: BinaryIO, path: str) -> Facts:
    """Read events as XML, one at a time.

    Args:
        stream: the open file.
        path: its name, for messages.

    Raises:
        UnusableInput: the file has no complete event.
    """
    collector = LogCollector()
    events = 0
    with as_text(stream) as text:
        for line, event in _events(text, collector):
            events += 1
            number = _NUMBER.search(event)
            if number is None:
                collector.report_unread(line, event, "event without an event ID")
            elif int(number[1]) in CHECKPOINT_EVENTS or mentions_checkpoint(event):
                _collect_event(collector, line, int(number[1]), event)
    if not events:
        allowed = "XML from Event Viewer or from wevtutil qe System /f:xml"
        advice = "export the event log again, and copy the complete file"
        raise UnusableInput(path, None, "XML without a complete event", allowed, advice)
    return collector.facts()


def _events(text: TextIO, collector: LogCollector) -> Iterator[tuple[int, str]]:
    """Yield each `Event` element with its line number. Report overlong and unterminated ones."""
    line = 1
    buffer = ""
    while chunk := text.read(_CHUNK):
        searched = max(len(buffer) - len(_END), 0)
        buffer += chunk
        while (end := buffer.find(_END, searched)) >= 0:
            event = buffer[: end + len(_END)]
            buffer = buffer[end + len(_END) :]
            searched = 0
            if begin := _BEGIN.search(event):
                yield line + event.count("\n", 0, begin.start()), event[begin.start() :]
            line += event.count("\n")
        if len(buffer) > MAX_EVENT_LENGTH:
            collector.report_unread(
                line, buffer, f"an event longer than {MAX_EVENT_LENGTH} characters"
            )
            line = line + buffer.count("\n")
            buffer = ""
    if begin := _BEGIN.search(buffer):
        collector.report_unread(
            line, buffer[begin.start() :], "truncated event at the end of the file"
        )


def _collect_event(collector: LogCollector, line: int, number: int, event: str) -> None:
    parsed = _EventParser()
    try:
        parsed.parse(event)
    except expat.ExpatError as error:
        reason = f"invalid XML in an event ({expat.ErrorString(error.code)})"
        collector.report_unread(line, event, reason)
        return
    text = "".join(parsed.texts.get("Message", ()))
    computer, data = (parsed.texts.get(name, [""])[0] for name in ("Computer", "Binary"))
    taken = collect_entry(
        collector,
        LoggedEntry(
            line,
            number,
            parsed.source,
            parse_export_time(parsed.created),
            computer,
            tuple(parsed.texts.get("Data", ())),
            text,
            bytes.fromhex(data) if re.fullmatch("(?:[0-9a-fA-F]{2})*", data) else b"",
        ),
    )
    if not taken:
        collector.skip(line, text or " ".join(parsed.texts.get("Data", ())))


@dataclass(slots=True)
class _EventParser:
    """Extracts the provider, the time and the relevant element texts from one event."""

    source: str = ""
    created: str = ""
    texts: dict[str, list[str]] = field(default_factory=dict)
    _inside: str = ""

    def parse(self, event: str) -> None:
        """Read the XML of one event.

        Raises:
            ExpatError: the XML is not well-formed.
        """
        parser = expat.ParserCreate()
        parser.buffer_text = True
        parser.StartElementHandler = self._start
        parser.EndElementHandler = self._end
        parser.CharacterDataHandler = self._add_text
        parser.Parse(event, True)  # noqa: FBT003 - the parser takes no keywords

    def _start(self, tag: str, attributes: dict[str, str]) -> None:
        if tag == "Provider":
            self.source = attributes.get("EventSourceName") or attributes.get("Name", "")
        elif tag == "TimeCreated":
            self.created = attributes.get("SystemTime", "")
        elif tag in _TEXTS:
            self._inside = tag
            self.texts.setdefault(tag, []).append("")

    def _end(self, _tag: str) -> None:
        self._inside = ""

    def _add_text(self, text: str) -> None:
        if self._inside:
            self.texts[self._inside][-1] += text


def _recognises(contents: FileContents) -> bool:
    with as_text(BytesIO(contents.raw[:_CHUNK])) as text:
        return _HEAD.match(text.read()) is not None


def _read(contents: FileContents) -> Facts:
    return read_event_xml(BytesIO(contents.raw), contents.path)


EVENT_XML = Reader("events as XML", _recognises, _read, stream=read_event_xml)
