"""Reading and writing `clusckpt-trace/1`: what happened on a cluster, as JSON Lines.

A trace is read line by line in constant memory, so its length is not limited; the length of
one line is.

What a line says does not depend on its number; and once it is allowed, it stays so, because the
names that lines may use only become more. Nor does it matter which text or number a value holds.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from typing import Final, get_args

import msgspec

from clusckpt.files.call_names import event_of_cmdlet, written_instead
from clusckpt.files.cluster_file import check_format
from clusckpt.files.conversion import DESCRIPTION, converted
from clusckpt.files.errors import UnusableInput
from clusckpt.files.hive_names import (
    event_without_hive,
    header_without_hives,
    observation_without_hives,
)
from clusckpt.files.json_text import parse_json
from clusckpt.files.line_contents import NumberedLine, numbered_line, repeated_line
from clusckpt.files.source_text import empty, text_lines
from clusckpt.files.sources import Fault, FileLine
from clusckpt.files.trace_checks import (
    ClusterNames,
    event_faults,
    header_faults,
    length_faults,
    observation_faults,
)
from clusckpt.files.wording import did_you_mean, shown
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import (
    LEAST_STATUS,
    MOST_STATUS,
    TRACE_FORMAT,
    Header,
    Moment,
    Observation,
    Trace,
    TraceLine,
)

CALLS: dict[str, type[AnyEvent]] = {event.__name__: event for event in get_args(AnyEvent)}
"""The events by the word that stands in `call`."""

NO_MOMENT = Moment()
"""Nothing is said of when a line happened."""


def parse_line(text: str, path: str, number: int, names: ClusterNames) -> TraceLine:
    """Read one line after the header.

    Args:
        text: The line.
        path: The file, for messages.
        number: The number of the line, counted from 1.
        names: The names of the cluster in the header, and those created so far.

    Raises:
        UnusableInput: The line is not an event of this cluster.
    """
    return line_of(parse_object(text, path, number), path, number, names)


def line_of(fields: dict[str, object], path: str, number: int, names: ClusterNames) -> TraceLine:
    """Give the line that an object says; see `parse_line`.

    Raises:
        UnusableInput: The object is not an event of this cluster.
    """
    source = FileLine(path, number)
    returned = _returned(fields.pop("returned", None), source)
    seen = fields.pop("observed", None)
    when = {name: fields.pop(name) for name in ("at", "clock") if name in fields}
    moment = converted(when, Moment, source) if when else NO_MOMENT
    event = event_of(fields, _called(fields, source), source, names)
    names.learn(event)
    observed = _observed(seen, source, names)
    return TraceLine(number, event, returned, observed, moment.at, moment.clock)


def event_of(
    fields: object, kind: type[AnyEvent], source: FileLine, names: ClusterNames
) -> AnyEvent:
    """Give the event of a kind that an object says, its key below the hive.

    Raises:
        UnusableInput: The object is no such event, or not one of this cluster.
    """
    event = event_without_hive(converted(fields, kind, source))
    if found := next(chain(event_faults(event, names), length_faults(event)), None):
        raise source.refusal(*found)
    return event


def parse_object(text: str, path: str, number: int) -> dict[str, object]:
    """Read one line that holds one JSON object.

    Raises:
        UnusableInput: The line is blank, is not JSON, or is not an object.
    """
    if not text.strip():
        raise UnusableInput(
            path,
            number,
            "a blank line",
            "one JSON object on each line; the last line may end with a line break",
            "remove the line",
        )
    content = parse_json(text, path, number)
    if not isinstance(content, dict):
        fault = Fault(shown(content), "one JSON object on each line", DESCRIPTION)
        raise FileLine(path, number).refusal((), fault)
    return content


def status_number(returned: int | str) -> int:
    """Give the number, without a sign, of a status that a trace spells in any of its ways.

    >>> status_number("NTE_BAD_KEY"), status_number(-2146893821), status_number(183)
    (2148073475, 2148073475, 183)
    """
    if isinstance(returned, str):
        return Status[returned].value
    number = returned % (MOST_STATUS + 1)
    return Status.UNSPECIFIED_FAILURE.value if number == MOST_STATUS else number


def _called(fields: dict[str, object], source: FileLine) -> type[AnyEvent]:
    call = fields.get("call")
    allowed = f"one of {', '.join(CALLS)}"
    if "call" not in fields:
        raise source.refusal((), Fault('an object without the field "call"', allowed, DESCRIPTION))
    if isinstance(call, str) and call in CALLS:
        return CALLS[call]
    advice = DESCRIPTION
    if isinstance(call, str):
        if meant := event_of_cmdlet(call):
            # The structure is told apart by this field.
            fields["call"] = meant.__name__
            return meant
        if instead := written_instead(call):
            fault = Fault(f"the call {shown(call)}", "one event on each line", instead)
            raise source.refusal(("call",), fault)
        advice = did_you_mean(call, CALLS, DESCRIPTION)
    came = f"the unknown call {shown(call)}"
    raise source.refusal(("call",), Fault(came, allowed, advice))


def _returned(returned: object, source: FileLine) -> int | str | None:
    if returned is None:
        return None
    if isinstance(returned, str) and returned in Status.__members__:
        return returned
    if type(returned) is int and LEAST_STATUS <= returned <= MOST_STATUS:
        return returned
    allowed = f"a status of 32 bits as a number, or one of {', '.join(Status.__members__)}"
    advice = "write the number of the status, or leave the field out if it is not known"
    if isinstance(returned, str):
        advice = did_you_mean(returned, Status.__members__, advice)
    raise source.refusal(("returned",), Fault(shown(returned), allowed, advice))


def _observed(observed: object, source: FileLine, names: ClusterNames) -> Observation | None:
    if observed is None:
        return None
    inside = FileLine(source.path, source.line, ("observed",))
    observation = observation_without_hives(converted(observed, Observation, inside))
    if found := next(observation_faults(observation, names), None):
        raise inside.refusal(*found)
    return observation


MOST_KNOWN: Final = 4096
"""So many lines are known; then all are forgotten."""

LONGEST_KNOWN: Final = 4096
"""A line of more characters is read again each time."""


class KnownLines:
    """Reads the lines of one trace; one that differs from others in values is checked once."""

    def __init__(self, path: str, names: ClusterNames) -> None:
        """Begin after the header.

        Args:
            path: The file, for messages.
            names: The names of the cluster in the header; those that lines create are added.
        """
        self._path, self._names = path, names
        self._known: dict[str, tuple[TraceLine, NumberedLine]] = {}
        self._allowed: set[bytes] = set()
        self._met: set[int] = set()

    def parsed(self, text: str, number: int) -> TraceLine:
        """The line of that text and number.

        Raises:
            UnusableInput: The line is not an event of this cluster.
        """
        known = self._known.get(text)
        if known is None:
            return self._learnt(text, number)
        return repeated_line(*known, number)

    def _learnt(self, text: str, number: int) -> TraceLine:
        line = read_quickly(text, number)
        if line is None or numbered_line(line).key not in self._allowed:
            line = parse_line(text, self._path, number, self._names)
            if len(text) <= LONGEST_KNOWN:
                self._allowed.add(numbered_line(line).key)
        self._remember(text, line)
        return line

    def _remember(self, text: str, line: TraceLine) -> None:
        """Know a line from the second time on: most come once only, and would fill the memory."""
        if hash(text) in self._met and len(text) <= LONGEST_KNOWN:
            self._known[text] = line, numbered_line(line)
        self._met.add(hash(text))
        for known in (self._known, self._allowed, self._met):
            if len(known) > MOST_KNOWN:
                known.clear()


_decoded = msgspec.json.Decoder().decode
_encoded = msgspec.json.Encoder().encode

NOT_A_LINE: Final = (AttributeError, KeyError, RecursionError, TypeError, ValueError)
"""What may come of text that is JSON and no line."""


def read_quickly(text: str, number: int) -> TraceLine | None:
    """A line of which only the structure is checked; None if that is wrong, or written unusually.

    Written as usual is what comes out the same when it is written again: nothing is there twice.

    >>> read_quickly('{"call": "NodeCrash", "node": "N1"}', 2).event
    NodeCrash(node='N1')
    >>> read_quickly('{"call": "NodeCrash", "node": "N2", "node": "N1"}', 2) is None
    True
    """
    try:
        written = text.encode()
        fields = _decoded(written)
        if _encoded(fields) != msgspec.json.format(written, indent=-1):
            return None
        returned, seen = fields.pop("returned", None), fields.pop("observed", None)
        moment = NO_MOMENT
        if "at" in fields or "clock" in fields:
            when = {name: fields.pop(name) for name in ("at", "clock") if name in fields}
            moment = msgspec.convert(when, Moment)
        event = msgspec.convert(fields, CALLS[fields["call"]])
        observed = None if seen is None else msgspec.convert(seen, Observation)
        line = TraceLine(number, event, returned, observed, moment.at, moment.clock)
        numbered_line(line)
    except (msgspec.MsgspecError, *NOT_A_LINE):
        return None
    return line


@dataclass(frozen=True, slots=True)
class OpenTrace:
    """A trace whose header is read and whose lines are read as they are asked for."""

    header: Header
    lines: Iterator[TraceLine]


@contextmanager
def open_trace(path: str | Path) -> Iterator[OpenTrace]:
    """Open a trace to read it line by line; the file is closed at the end of the block.

    Raises:
        UnusableInput: The file is not a trace; for a line, as soon as the line is asked for.
    """
    with text_lines(path) as numbered:
        first = next(numbered, None)
        if first is None:
            raise empty(path)
        header = _parse_header(first[1], str(path), first[0])
        known = KnownLines(str(path), ClusterNames.of(header.cluster))
        yield OpenTrace(header, (known.parsed(line, at) for at, line in numbered))


@dataclass(frozen=True, slots=True)
class TraceFile:
    """A trace whose header is read, and whose lines can be gone through again and again."""

    path: str
    header: Header
    lines: Iterable[TraceLine]

    def has(self, event: type[AnyEvent]) -> bool:
        """Whether a line is such an event; a file without its name need not be read closely."""
        if isinstance(self.lines, _Lines) and not self.lines.may_name(event.__name__):
            return False
        return any(isinstance(line.event, event) for line in self.lines)


class _Lines:
    """The lines of a trace, read anew each time they are gone through."""

    def __init__(self, path: str | Path) -> None:
        self._path = path

    def __iter__(self) -> Iterator[TraceLine]:
        with open_trace(self._path) as trace:
            yield from trace.lines

    def may_name(self, word: str) -> bool:
        """Whether a word stands in the file, plainly or perhaps in escapes."""
        with text_lines(self._path) as numbered:
            return any(word in text or "\\u" in text for _, text in numbered)


def trace_file(path: str | Path) -> TraceFile:
    """A trace to be gone through more than once; what is no file, but a pipe, is kept in memory.

    Raises:
        UnusableInput: The file is not a trace; for a line, as soon as the line is asked for.
    """
    with open_trace(path) as trace:
        lines = _Lines(path) if Path(path).is_file() else tuple(trace.lines)
        return TraceFile(str(path), trace.header, lines)


def load_trace(path: str | Path) -> Trace:
    """Read a whole trace.

    Raises:
        UnusableInput: The file is not a trace, or something in it is not allowed.

    >>> from importlib.resources import files
    >>> incidents = files("clusckpt").joinpath("data", "incidents")
    >>> len(load_trace(str(incidents / "knandu-value-follows-move.jsonl")).lines)
    4
    """
    with open_trace(path) as trace:
        return Trace(trace.header, tuple(trace.lines))


def parse_trace(text: str, path: str) -> Trace:
    """Read a trace from text; `path` is for messages.

    Raises:
        UnusableInput: The text is not a trace, or something in it is not allowed.
    """
    first, *rest = text.removesuffix("\n").split("\n")
    header = _parse_header(first, path, 1)
    known = KnownLines(path, ClusterNames.of(header.cluster))
    return Trace(header, tuple(known.parsed(line, at) for at, line in enumerate(rest, 2)))


def dump_trace(trace: Trace) -> str:
    """Write a trace; reading it again gives the same trace if its lines count on from 2."""
    written = [msgspec.json.encode(trace.header), *(_dump_line(line) for line in trace.lines)]
    return b"".join(line + b"\n" for line in written).decode()


def _dump_line(line: TraceLine) -> bytes:
    fields: dict[str, object] = dict(msgspec.to_builtins(line.event))
    if line.returned is not None:
        fields["returned"] = line.returned
    if line.observed is not None:
        fields["observed"] = line.observed
    if line.at is not None:
        fields["at"] = line.at
    if line.clock is not None:
        fields["clock"] = line.clock
    return msgspec.json.encode(fields)


_HEADER: Final = (
    "the header of a trace, which says on one line what the cluster is like at the start"
)
_WRITE_A_HEADER: Final = (
    'begin the file with a line such as {"format": "clusckpt-trace/1", "cluster": {"format": '
    '"clusckpt-cluster/1", "nodes": ["N1", "N2"], "groups": [{"name": "G", "owner": "N1"}], '
    '"resources": [{"name": "SQL", "group": "G", "registry_checkpoints": [{"key": '
    '"Software\\\\Example"}]}]}}; '
    "a cluster log becomes a trace with clusckpt export DESIGN LOG --to trace"
)


def _parse_header(text: str, path: str, number: int) -> Header:
    source = FileLine(path, number)
    try:
        content = parse_object(text, path, number)
    except UnusableInput as unusable:
        if TRACE_FORMAT in text:
            raise
        came = f"{unusable.came}, on the first line, which is no header"
        raise UnusableInput(path, number, came, _HEADER, _WRITE_A_HEADER) from unusable
    if "format" not in content:
        what = "an event" if "call" in content else 'an object without the field "format"'
        came = f"{what}, on the first line, which is no header"
        raise source.refusal((), Fault(came, _HEADER, _WRITE_A_HEADER))
    check_format(content, TRACE_FORMAT, source)
    return header_of(content, source)


def header_of(content: object, source: FileLine) -> Header:
    """Give the header that an object says, its keys below the hive.

    Raises:
        UnusableInput: The object is no header, or its names do not fit together.
    """
    header = header_without_hives(converted(content, Header, source))
    if found := next(header_faults(header), None):
        raise source.refusal(*found)
    return header
