"""Read cluster logs: object names, and checkpoint saves that span several lines.

A log can be gigabytes long, so it is streamed and only entries about names or checkpoints are
parsed. A line that does not start an entry continues the previous one. An entry has the form

    process.thread::yyyy/mm/dd-hh:mm:ss.mmm LEVEL [COMPONENT] text

The time is GMT unless Get-ClusterLog was asked for local time. Windows 2000 has no level, some
lines have no component, and published excerpts omit everything before the level. Sources: Windows
2000 Resource Kit, "Interpreting the Cluster Log"; KB897666; KB813554; and mssqltips 3440 for the
SQL Server resource that cannot find a key after a bad checkpoint.

A save begins with "CppRegNotifyThread checkpointing key K to id N". The same thread then writes the
key to a file ("QfsRegSaveKey FILE, status S") and logs any failure ("CppCheckpoint failed to get
registry"). No success message is published, so a save counts as successful if the key was written
with status 0 and no failure follows. Source: KB897666, the only published excerpt.

Since Windows Server 2016, a log also has sections such as `[=== Resources ===]`, whose layout is
not published, and event channel entries, with `[System]` or `[Operational]` before the process.
Source: the sample logs of zeroch/FailoverDetector.
"""

import re
from dataclasses import dataclass, field, replace
from datetime import datetime
from io import BytesIO
from typing import BinaryIO, Final

from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.key_checks import spelling_fault
from clusckpt.files.syntax.source_text import REPLACEMENT_CHARACTER
from clusckpt.importers.backstop import is_title, mentions_checkpoint, names_checkpoint_subject
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts, Sighting, SightingKind
from clusckpt.importers.logs.collector import LogCollector, parse_log_time
from clusckpt.importers.logs.decoding import (
    LINE_LIMIT,
    as_text,
    numbered_lines,
)
from clusckpt.importers.logs.event_text import (
    LabelledEventParser,
    begins_entry,
    collect_text,
    event_in_row,
    is_win_event_output,
)
from clusckpt.importers.logs.messages import is_truncated, messages_in
from clusckpt.importers.pasted_text import PROMPT, normalize_text, strip_colours
from clusckpt.importers.reader import FileContents, Reader

_LINE = re.compile(
    r"[ \t]{0,16}+(?:\[[^\][]{1,100}\] *+(?=[0-9a-fA-F]{1,8}\.))?+"
    r"(?:([0-9a-fA-F]{1,8}\.[0-9a-fA-F]{1,8})::(\d{4}/\d\d/\d\d-\d\d:\d\d:\d\d\.\d{3})(?:\s+|$))?"
    r"(?:(INFO|WARN|ERR|[A-Z]{3,5}(?=\s{1,8}\[))\s+)?(?:\[([^\][]{1,64})\]\s*)?"
)
_SECTION = re.compile(r"\s*+\[=== .{1,200} ===\]\s*")
_CONSOLE = re.compile(r"\s*+(?:-{2,}+ ++--|HKEY_|Resource ++:|(?:Get|Add|Remove)-Cluster)")
"""Output of other programs, which a transcript or pasted text may mix with a log."""


@dataclass(frozen=True, slots=True)
class LogLine:
    """One entry of a cluster log. `text` includes any continuation lines.

    `thread` is `process.thread` in hexadecimal and `stamp` is the unparsed timestamp. Both are
    empty in excerpts that omit them.
    """

    number: int
    thread: str
    stamp: str
    level: str
    component: str
    text: str

    @property
    def at(self) -> datetime | None:
        """The time of the entry, or None if the timestamp is missing or invalid."""
        return parse_log_time(self.stamp)


def parse_log_line(number: int, line: str) -> LogLine | None:
    """Parse the first line of an entry. Return None for any other line.

    >>> line = "378.380::1999/06/09-18:00:50.881 [NM] Forming cluster membership."
    >>> print(parse_log_line(1, line).component, parse_log_line(1, "INFO [Qfs] Created X").level)
    NM INFO
    >>> print(parse_log_line(1, "Forming cluster membership."))
    None
    """
    match = _LINE.match(line)
    if match is None:
        return None
    thread, stamp, level, component = match.groups("")
    if not stamp and not (level and component):
        return None
    return LogLine(number, thread, stamp, level, component, line[match.end() :])


_GUID: Final = "[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"
_NAME = re.compile(rf"Name for (Group|Resource) ({_GUID}) is '([^\n]+)'\.?\s*$")
_CONTAINS = re.compile(rf"Group ({_GUID}) contains Resource ({_GUID})\b")
_FORMS = re.compile(r"Attempting to form cluster (\S{1,255}?)\.?\s*$")
_NO_KEY = re.compile(
    r"GetRegKeyAccessMask: Could not get registry access mask for registry key ([^\n]+?)"
    r"\s{1,8}\(status ([0-9]{1,10})\)"
)
_FILE_NOT_FOUND = 2


def collect_names(collector: LogCollector, line: LogLine) -> bool:
    """Record a Failover Manager entry about a group or resource. Return whether it gives a name."""
    if named := _NAME.match(line.text):
        what, identifier, name = named.groups()
        if REPLACEMENT_CHARACTER in name:
            collector.report_unread(
                line.number, line.text, "characters that are invalid in the file's encoding"
            )
        elif what == "Group":
            collector.add_group(line.number, GroupFacts(name, identifier))
        else:
            collector.add_resource(line.number, ResourceFacts(name, identifier))
    elif contained := _CONTAINS.match(line.text):
        group, resource = contained.groups()
        collector.add_resource(line.number, ResourceFacts(id=resource, group=group))
    return named is not None


def collect_cluster_name(collector: LogCollector, line: LogLine) -> None:
    """Record the cluster name from an "Attempting to form cluster" entry."""
    if formed := _FORMS.match(line.text):
        collector.cluster = formed[1]


def collect_missing_key(collector: LogCollector, line: LogLine) -> bool:
    """Record a key that the SQL Server resource could not find. Return whether there was one."""
    match = _NO_KEY.search(line.text)
    if match and int(match[2]) == _FILE_NOT_FOUND and not spelling_fault(match[1]):
        kind = SightingKind.NOT_FOUND
        status = _FILE_NOT_FOUND
        collector.add_sighting(Sighting(kind, line.number, line.at, about=match[1], status=status))
        return True
    return False


MAX_OPEN_SAVES: Final = 1_000
"""The number of threads tracked at once. Beyond it, the oldest save is closed."""

_MAX_TEXT: Final = 1_000

# The whitespace between words is bounded, because an unbounded pattern backtracks for minutes on a
# line full of spaces.
_SAVE_BEGUN = re.compile(
    r"CppRegNotifyThread checkpointing key ([^\n]+?)\s{1,8}to\s{1,8}id\s{1,8}([0-9]{1,9})\b"
)
_SAVE_WRITTEN = re.compile(r"QfsRegSaveKey\s.*,\s+status\s+([0-9]{1,10})\b", re.DOTALL)
_SAVE_FAILED = "CppCheckpoint failed to get registry"
_SUCCEEDED = 0


@dataclass(slots=True)
class _Save:
    """A save in progress. `status` is the result of writing the key, once that is logged."""

    line: LogLine
    key: str
    id: int
    status: int | None = None


@dataclass(slots=True)
class SaveTracker:
    """Tracks the save in progress on each thread and records its outcome as a sighting."""

    collector: LogCollector
    _open: dict[str, _Save] = field(default_factory=dict)

    def feed(self, line: LogLine) -> bool:
        """Process an entry of the CP or Qfs component, and return whether it is part of a save."""
        if begun := _SAVE_BEGUN.match(line.text):
            self._end(line.thread)
            if len(self._open) >= MAX_OPEN_SAVES:
                self._end(next(iter(self._open)))
            short = replace(line, text=line.text[:_MAX_TEXT])
            self._open[line.thread] = _Save(short, begun[1], int(begun[2]))
        elif line.thread not in self._open:
            return False
        elif written := _SAVE_WRITTEN.match(line.text):
            self._open[line.thread].status = int(written[1])
        elif line.text.startswith(_SAVE_FAILED):
            self._end(line.thread, failed=True)
        else:
            return False
        return True

    def end(self) -> None:
        """Record the outcome of every save that is still open at the end of the log."""
        for thread in tuple(self._open):
            self._end(thread)

    def _end(self, thread: str, *, failed: bool = False) -> None:
        save = self._open.pop(thread, None)
        if save is None:
            return
        line = save.line
        if spelling_fault(save.key) or REPLACEMENT_CHARACTER in save.key:
            self.collector.report_unread(
                line.number, line.text, "the key in this entry is invalid or garbled"
            )
        elif save.status is None and not failed:
            reason = "the log does not show whether this save succeeded"
            self.collector.report_unread(line.number, line.text, reason)
        else:
            written = save.status == _SUCCEEDED
            kind = SightingKind.SAVED if written and not failed else SightingKind.NOT_SAVED
            status = None if written and failed else save.status
            sighting = Sighting(
                kind, line.number, line.at, about=save.key, id=save.id, status=status
            )
            self.collector.add_sighting(sighting)


MAX_CONTINUATION_LINES: Final = 100
"""The maximum number of continuation lines in one entry."""

_HEAD_BYTES: Final = 64 * 1024
"""The number of leading bytes used to recognize a log."""


def read_log(stream: BinaryIO, path: str) -> Facts:
    r"""Read a cluster log, or event log entries saved as text.

    Args:
        stream: the open file.
        path: its name, for messages.

    Raises:
        UnusableInput: the file has no entries.

    >>> log = b"378.380::1999/06/09-18:00:46.615 [INIT] Attempting to form cluster CLUSTER1\n"
    >>> read_log(BytesIO(log), "cluster.log").cluster
    'CLUSTER1'
    """
    parser = _LogParser()
    with as_text(stream) as text:
        for number, line in numbered_lines(text):
            parser.feed(number, normalize_text(strip_colours(line)))
    parser.end()
    if not parser.is_log():
        raise UnusableInput(
            path,
            None,
            "no cluster log lines or event log entries",
            "lines such as 378.380::1999/06/09-18:00:46.615 [INIT] …, or Event ID: 1024",
            "generate the log again with Get-ClusterLog, or export the event log as XML",
        )
    return parser.collector.facts()


def has_log_lines(text: str) -> bool:
    """Return whether a text has a line of a cluster log or an event anywhere."""
    return any(messages_in(text)) or any(
        _is_log_line(line) or is_win_event_output(line) or event_in_row(line)
        for line in text.split("\n")
        if ":" in line or "===" in line or is_truncated(line)
    )


def read_log_lines(lines: list[str]) -> tuple[Facts, set[int]]:
    """Read the log lines and events among other text; return their facts and line numbers."""
    passed: set[int] = set()
    parser = _LogParser(LogCollector(passed=passed))
    for number, line in enumerate(lines, 1):
        parser.feed(number, line)
    parser.end()
    return parser.collector.facts(), set(range(1, len(lines) + 1)) - passed


@dataclass(slots=True)
class _LogParser:
    """A streaming parser. `_lines` buffers the current `_entry`, or the text between entries."""

    collector: LogCollector = field(default_factory=LogCollector)
    _entries: int = 0
    _in_section: bool = False
    _entry: LogLine | None = None
    _first: int = 0
    _lines: list[str] = field(default_factory=list)
    _saves: SaveTracker = field(init=False)
    _fields: LabelledEventParser = field(init=False)

    def __post_init__(self) -> None:
        self._saves = SaveTracker(self.collector)
        self._fields = LabelledEventParser(self.collector)

    def is_log(self) -> bool:
        """Return whether any entry or section was found."""
        return self._in_section or self._entries + self._fields.entries > 0

    def feed(self, number: int, line: str) -> None:
        entry = parse_log_line(number, line)
        if entry is not None:
            self._end_all()
            self._entries += 1
            if len(line) >= LINE_LIMIT:
                self.collector.report_unread(
                    number, line, f"a line of {LINE_LIMIT} characters or more"
                )
            else:
                self._entry = entry
                self._first = number
                self._lines = [line]
        elif _SECTION.fullmatch(line) or PROMPT.match(line):
            self._end_all()
            self._in_section |= _SECTION.fullmatch(line) is not None
            self.collector.skip(number, line)
        elif self._fields.feed(number, line):
            self._end_lines()
        else:
            if self._is_full():
                self._end_lines()
            self._first = self._first if self._lines else number
            self._lines.append(line)

    def end(self) -> None:
        """Process the buffered lines and close all open saves."""
        self._end_all()
        self._saves.end()

    def _is_full(self) -> bool:
        """Return whether to flush the buffer. Long text is not split within an event message."""
        if len(self._lines) <= MAX_CONTINUATION_LINES:
            return False
        at_a_gap = not self._lines[-1].strip() or self._lines[-1].rstrip().endswith("subtree.")
        return self._entry is not None or at_a_gap or len(self._lines) > 2 * MAX_CONTINUATION_LINES

    def _end_all(self) -> None:
        self._end_lines()
        self._fields.end()

    def _end_lines(self) -> None:
        entry = self._entry
        lines = self._lines
        if not lines:
            return
        self._entry = None
        self._lines = []
        if entry is not None and self._collect_entry(entry, lines[1:]):
            self.collector.skip_lines(self._first + 1, lines[1:], ())
            return
        used = collect_text(self.collector, self._first, lines)
        if entry is not None or self._in_section or self.collector.passed is not None:
            self.collector.skip_lines(self._first, lines, used)
            return
        for number, line in enumerate(lines, self._first):
            if number not in used and line.strip():
                self._report_stray(number, line)

    def _report_stray(self, number: int, line: str) -> None:
        if mentions_checkpoint(line) and not is_title(line):
            self.collector.skip(number, line)
        else:
            reason = "the line is not part of a log entry"
            self.collector.report_unread(
                number, line, reason, decides=names_checkpoint_subject(line)
            )

    def _collect_entry(self, entry: LogLine, continued: list[str]) -> bool:
        """Process a Cluster service entry, and return whether its first line was understood."""
        if continued:
            entry = replace(entry, text="\n".join((entry.text, *continued)))
        if entry.component in {"CP", "Qfs"}:
            return self._saves.feed(entry)
        if entry.component == "FM":
            return collect_names(self.collector, entry)
        if entry.component == "INIT":
            collect_cluster_name(self.collector, entry)
        elif "GetRegKeyAccessMask" in entry.text:
            return collect_missing_key(self.collector, entry)
        return False


def _is_log_line(line: str) -> bool:
    """Return whether a line has a timestamp, section header or label that only logs have."""
    entry = parse_log_line(0, line)
    return begins_entry(line) or bool(_SECTION.fullmatch(line) or (entry and entry.stamp))


def _recognises(contents: FileContents) -> bool:
    """Return whether the file starts like a log that is not mixed with other programs' output."""
    with as_text(BytesIO(contents.raw[:_HEAD_BYTES])) as text:
        lines = [line for _, line in numbered_lines(text)]
    is_long = len(contents.raw) >= _HEAD_BYTES and sum(map(_is_log_line, lines)) > len(lines) // 2
    mixed = any(PROMPT.match(line) or _CONSOLE.match(line) for line in lines)
    return any(map(_is_log_line, lines)) and (is_long or not mixed)


def _read(contents: FileContents) -> Facts:
    return read_log(BytesIO(contents.raw), contents.path)


CLUSTER_LOG = Reader(
    "a cluster log or event log entries as text", _recognises, _read, stream=read_log
)
