"""Parse the lines of a trace after its header: an event, its return code and an observation.

`parse_line` does the full validation, and `CachingLineParser` skips it for similar lines. That is
sound because a valid line stays valid: the set of known names only grows, and validity depends
neither on the line number nor on the data in a registry value.
"""

import re
from collections.abc import Callable, Container
from functools import lru_cache
from itertools import chain
from typing import Annotated, Any, Final, Literal, get_args

import msgspec

from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.hive_prefixes import (
    event_without_hive,
    observation_without_hives,
)
from clusckpt.files.syntax.conversion import SEE_FORMAT_DOCS, to_struct
from clusckpt.files.syntax.json_text import parse_json
from clusckpt.files.syntax.locations import Fault, FileLine
from clusckpt.files.syntax.source_text import LOST_CHARACTER, REPLACEMENT_CHARACTER, encoding_error
from clusckpt.files.traces.call_aliases import event_of_cmdlet, suggest_events
from clusckpt.files.traces.call_pairs import PAIRING_FIELDS, HalfLine, half_line, pop_pairing
from clusckpt.files.traces.line_notations import (
    LINE_VALUES,
    MIN_MILLISECONDS,
    in_seconds,
    times_of,
    with_plain_values,
    with_state_labels,
    without_unknown_states,
)
from clusckpt.files.traces.logger_fields import required_beside, without_logger_fields
from clusckpt.files.traces.trace_checks import (
    ClusterNames,
    event_faults,
    length_faults,
    observation_faults,
)
from clusckpt.messages.text import did_you_mean, format_value, invalid, quoted
from clusckpt_model.logs.moments import orders_by_time
from clusckpt_model.registry import content_fits_everywhere, value_of
from clusckpt_spec.api.status import OUTSIDE_ERRORS, Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    NodeCrash,
    RegDeleteTree,
    RegDeleteValue,
    RegSetValueEx,
    RunEvent,
    TraceOnly,
)
from clusckpt_spec.formats.trace import (
    LEAST_STATUS,
    MOST_STATUS,
    UNKNOWN,
    Clock,
    Moment,
    Observation,
    Seconds,
    TraceLine,
)
from clusckpt_spec.formats.values import Dword, WrittenValue

LINE_CALLS: dict[str, type[AnyEvent]] = {
    event.__name__: event for event in get_args(AnyEvent | RunEvent)
}
"""The event types by their name in the `call` field."""

CALLS = {
    name: event for name, event in LINE_CALLS.items() if not issubclass(event, TraceOnly | RunEvent)
}
"""The same, without the events that only a trace can have."""

SUCCESS_OR_OMITTED: Final = frozenset({None, 0, "ERROR_SUCCESS"})
"""The values of `returned` for a call that counts as successful."""

CUT_BY_POWERSHELL: Final = re.compile(r'"(?:System\.Collections\.|System\.Object\[\]"|@\{)')
"""What ConvertTo-Json writes in place of an object that is nested too deeply."""

JSON_ARRAY: Final = re.compile(r"\s*+\[\s*+(?:\{|$)")
"""Matches the first line of a trace that was saved as one array, with or without indentation."""

POWERSHELL_ADVICE: Final = "in PowerShell, use ConvertTo-Json -Depth 10 -Compress"

_WIN32_FAILURE: Final = 0x8007

NO_MOMENT = Moment()
"""The time of a line that has neither `at` nor `clock`."""


def parse_line(text: str, path: str, number: int, names: ClusterNames) -> TraceLine:
    """Parse and validate one line after the header. With `begin` or `end`, it is a `HalfLine`.

    Args:
        text: The line.
        path: The file, for error messages.
        number: The line number, counted from 1.
        names: The names in the header's cluster, and those created so far.

    Raises:
        UnusableInput: The line is not a valid event for this cluster.
    """
    fields = without_logger_fields(parse_object(text, path, number))
    for name in fields:
        if (ours := required_beside(name)) not in {"", "call"}:
            problem = f'{quoted(name)} without "{ours}"'
            allowed = f'"{ours}" beside or instead of it'
            raise UnusableInput(
                path, number, problem, allowed, "the fields of a logger are not read"
            )
    pairing = pop_pairing(fields)
    try:
        line = line_of(fields, path, number, names)
    except UnusableInput as error:
        error.advice = POWERSHELL_ADVICE if CUT_BY_POWERSHELL.search(text) else error.advice
        raise
    return half_line(line, pairing, FileLine(path, number)) if pairing else line


def line_of(
    fields: dict[str, object], path: str, number: int, names: ClusterNames, *, is_log: bool = True
) -> TraceLine:
    """Convert a parsed JSON object to a validated trace line; see `parse_line`.

    Only a log can have a signed DWORD. From a system under test, that is a wrong answer.

    Raises:
        UnusableInput: The object is not a valid event for this cluster.
    """
    source = FileLine(path, number)
    fields = with_plain_values(fields, LINE_VALUES, source, is_log=is_log)
    returned = _parse_status(fields.pop("returned", None), source)
    seen = fields.pop("observed", None)
    when = {name: fields.pop(name) for name in Moment.__struct_fields__ if name in fields}
    moment = to_struct(when, Moment, source) if when else NO_MOMENT
    kind = event_type(fields, source)
    clock = moment.clock
    has_no_node = issubclass(kind, TraceOnly) and "node" not in kind.__struct_fields__
    if has_no_node and (node := fields.pop("node", None)) is not None:
        # The node that logged the line only names its clock. It is validated as in any event.
        event_of({"node": node}, NodeCrash, source, names)
        clock = clock or str(node)
    event = event_of(fields, kind, source, names)
    names.learn(event)
    observed = _parse_observation(seen, source, names, is_log=is_log)
    if isinstance(event, TraceOnly | RunEvent) and returned not in SUCCESS_OR_OMITTED:
        problem = f"a status in a line of {type(event).__name__}, which is not a call"
        raise source.refusal(("returned",), Fault(problem, "no status", 'remove "returned"'))
    at, done = times_of(moment, source)
    return TraceLine(number, event, returned, observed, at, clock, moment.extra, done)


def is_extended(line: TraceLine) -> bool:
    """Return whether a line uses a notation of histories; see `oracle.preparation`."""
    return (
        orders_by_time(line)
        or line.returned == UNKNOWN
        or (line.observed is not None and bool(line.observed.exact or line.observed.whole_tree))
    )


def event_of(
    fields: object, kind: type[AnyEvent], source: FileLine, names: ClusterNames
) -> AnyEvent:
    """Convert a parsed JSON object to a validated event, with the hive prefix removed.

    Raises:
        UnusableInput: The object is not a valid event of this type for this cluster.
    """
    event = event_without_hive(to_struct(fields, kind, source))
    if located := next(chain(event_faults(event, names), length_faults(event)), None):
        raise source.refusal(*located)
    return event


def parse_object(text: str, path: str, number: int) -> dict[str, object]:
    """Parse a line that must contain one JSON object.

    Raises:
        UnusableInput: The line is not valid JSON, or is not an object.
    """
    if text.strip() == "{":
        problem = "a JSON object that spans several lines"
        allowed = "one JSON object per line"
        raise UnusableInput(path, number, problem, allowed, POWERSHELL_ADVICE)
    if JSON_ARRAY.match(text):
        advice = "write each item on a line of its own, as jq -c '.[]' does"
        raise UnusableInput(path, number, "a JSON array", "one JSON object per line", advice)
    content = parse_json(text, path, number)
    if not isinstance(content, dict):
        fault = Fault(invalid(content), "one JSON object per line", SEE_FORMAT_DOCS)
        raise FileLine(path, number).refusal((), fault)
    return content


def status_number(returned: int | str) -> int:
    """Return the unsigned value of a status that is given as a name or as any 32-bit number.

    >>> status_number("NTE_BAD_KEY"), status_number(-2146893821), status_number(183)
    (2148073475, 2148073475, 183)
    """
    if isinstance(returned, str):
        return Status[returned].value
    number = returned % (MOST_STATUS + 1)
    return Status.UNSPECIFIED_FAILURE.value if number == MOST_STATUS else number


def with_win32_status(line: TraceLine) -> TraceLine:
    """Return a line whose status is a Win32 code, if it was the HRESULT that wraps that code.

    >>> with_win32_status(TraceLine(2, NodeCrash("N1"), 0x8007139F)).returned
    5023
    """
    if not isinstance(line.returned, int):
        return line
    facility, code = divmod(status_number(line.returned), 0x10000)
    is_wrapped = facility == _WIN32_FAILURE and code != 0
    return msgspec.structs.replace(line, returned=code) if is_wrapped else line


def has_status(line: TraceLine, status: Status) -> bool:
    """Return whether a line has a status, by number or by name. `returned` may be "unknown"."""
    return line.returned in {status.value, status.name}


def is_refused_write(line: TraceLine) -> bool:
    """Return whether a line is a write whose error shows only that it changed nothing.

    A deletion that returns ERROR_FILE_NOT_FOUND is not: it shows that its target did not exist.
    """
    if line.returned in SUCCESS_OR_OMITTED or line.returned == UNKNOWN:
        return False
    if isinstance(line.event, RegDeleteValue | RegDeleteTree):
        return not has_status(line, Status.ERROR_FILE_NOT_FOUND)
    return line.event.traits.is_write


def event_type(fields: dict[str, object], source: FileLine) -> type[AnyEvent]:
    """Return the class of the event that the field `call` names, or raise `UnusableInput`."""
    call = fields.get("call")
    allowed = f"one of {', '.join(LINE_CALLS)}"
    if "call" not in fields:
        raise source.refusal((), Fault('missing field "call"', allowed, SEE_FORMAT_DOCS))
    if isinstance(call, str) and call in LINE_CALLS:
        return LINE_CALLS[call]
    advice = SEE_FORMAT_DOCS
    if isinstance(call, str):
        if aliased := event_of_cmdlet(call):
            # msgspec selects the event type by this field.
            fields["call"] = aliased.__name__
            return aliased
        if instead := suggest_events(call):
            fault = Fault(f"unsupported call {format_value(call)}", "one event per line", instead)
            raise source.refusal(("call",), fault)
        advice = did_you_mean(call, LINE_CALLS, SEE_FORMAT_DOCS)
    problem = f"unknown call {quoted(call)}" if isinstance(call, str) else source.invalid(call)
    raise source.refusal(("call",), Fault(problem, allowed, advice))


def _parse_status(returned: object, source: FileLine) -> int | str | None:
    if returned is None:
        return None
    if isinstance(returned, str) and returned in Status.__members__:
        return returned
    if isinstance(returned, str) and returned in OUTSIDE_ERRORS:
        return OUTSIDE_ERRORS[returned]
    if isinstance(returned, str) and returned.lower() == UNKNOWN:
        return UNKNOWN
    if type(returned) is float and returned.is_integer():  # Some writers of JSON have no integers.
        returned = int(returned)
    if type(returned) is int and LEAST_STATUS <= returned <= MOST_STATUS:
        return returned
    allowed = f"a 32-bit status code, or one of {', '.join(Status.__members__)}"
    advice = (
        f'use the numeric status code, "{UNKNOWN}" if the call may not have taken effect, or omit '
        "the field"
    )
    if isinstance(returned, str):
        advice = did_you_mean(returned, [*Status.__members__, *OUTSIDE_ERRORS], advice)
    raise source.refusal(("returned",), Fault(invalid(returned), allowed, advice))


def _parse_observation(
    observed: object, source: FileLine, names: ClusterNames, *, is_log: bool
) -> Observation | None:
    if observed is None:
        return None
    inside = FileLine(source.path, source.line, ("observed",))
    observation = _normalized(to_struct(observed, Observation, inside))
    if is_log:
        observation = without_unknown_states(observation)
    if located := next(observation_faults(observation, names), None):
        raise inside.refusal(*located)
    return observation


def _normalized(observed: Observation) -> Observation:
    return with_state_labels(observation_without_hives(observed))


MAX_CACHED_LINES: Final = 4096
"""The number of entries at which a cache is cleared."""

MAX_CACHED_LENGTH: Final = 4096
"""The maximum length of a cached line, in characters."""


_CallID = (
    Annotated[int, msgspec.Meta(ge=0, lt=2**53)]
    | Annotated[str, msgspec.Meta(min_length=1, max_length=64)]
)


class _TimedWrite(msgspec.Struct, forbid_unknown_fields=True, omit_defaults=True, gc=False):
    """A line that sets a string or a number, has numbers as times, and observes nothing."""

    call: Literal["RegSetValueEx"]
    node: str
    key: str
    name: str
    value: str | Dword
    at: Seconds
    done: Seconds | None = None
    clock: Clock | None = None
    view: str | msgspec.UnsetType = msgspec.UNSET
    returned: int | str | None = None
    begin: _CallID | None = None
    end: _CallID | None = None


_decode_write = msgspec.json.Decoder(_TimedWrite).decode


def _has_repeated_field(text: str, decoded: object) -> bool:
    """Return whether a line may have a field twice; msgspec silently keeps the last.

    Such a line has fewer quotes when it is encoded again, unless escapes add quotes.
    """
    return _encode(decoded).count(b'"') != text.count('"') or "\\u0022" in text


_NAME_FIELDS: Final = ("node", "group", "resource", "key", "name", "container", "cluster")


def reject_garbled_names(text: str, path: str, number: int) -> None:
    """Raise `UnusableInput` if a wrong conversion has damaged a name in a line of a log."""
    if REPLACEMENT_CHARACTER not in text:
        return
    try:
        fields = msgspec.json.decode(text, type=dict[str, object])
    except msgspec.MsgspecError, RecursionError:
        return  # The caller reports the syntax.
    fields.pop("extra", None)
    names = [fields.get(name) for name in _NAME_FIELDS]
    parts: list[object] = [fields]
    for part in parts:  # The keys of nested objects are nodes, registry keys and value names.
        if isinstance(part, dict):
            names += part
            parts += part.values()
    if REPLACEMENT_CHARACTER in repr(names):
        raise encoding_error(path, number, LOST_CHARACTER)


class CachingLineParser:
    """A parser for one trace that validates lines only once if they differ only in value data."""

    def __init__(self, path: str, names: ClusterNames, *, is_log: bool = True) -> None:
        """Start with the first line after the header.

        Args:
            path: The file, for error messages.
            names: The names in the header's cluster. Resources that events create are added.
            is_log: False for a trace that a test saved. Its statuses stay as they were returned.
        """
        self._path = path
        self._names = names
        self._is_log = is_log
        self._known: dict[str, TraceLine] = {}
        self._allowed: set[bytes] = set()
        self._writes: dict[object, TraceLine] = {}
        self._met: set[int] = set()
        self.calls: set[type[AnyEvent]] = set()

    def parsed(self, text: str, number: int) -> TraceLine:
        """Parse the line with this text and line number.

        Raises:
            UnusableInput: The line is not a valid event for this cluster.
        """
        if self._is_log:
            reject_garbled_names(text, self._path, number)
        known = self._known.get(text)
        if known is not None:
            return msgspec.structs.replace(known, number=number)
        line = self._timed_write(text, number) if '"at"' in text else None
        if line is not None:
            return line
        line = parse_line_fast(text, number, self._allowed) or self._checked(text, number)
        # Cache a line only when it repeats: most lines occur once and would fill the cache.
        if hash(text) not in self._met:
            self._met.add(hash(text))
        elif len(text) <= MAX_CACHED_LENGTH:
            self._known[text] = line
        if len(self._met) > MAX_CACHED_LINES:
            self._met.clear()
            self._known.clear()
        return line

    def _timed_write(self, text: str, number: int) -> TraceLine | None:
        """Parse the commonest line of a log, once a write to the same value was valid."""
        try:
            write = _decode_write(text)
        except (msgspec.MsgspecError, *_MALFORMED_LINE_ERRORS):
            return None
        at = write.at
        done = write.done
        if at >= MIN_MILLISECONDS or (done and done >= MIN_MILLISECONDS):
            at = in_seconds(at)
            done = done and in_seconds(done)
        is_plain = len(text) <= MAX_CACHED_LENGTH and not _has_repeated_field(text, write)
        if not is_plain or (done is not None and done < at):
            return None
        form = write.begin is None, write.end is None, done is None
        place = write.node, write.key, write.name, write.view, write.returned, form
        if (known := self._writes.get(place)) is None:
            if len(self._writes) >= MAX_CACHED_LINES:
                self._writes.clear()
            known = self._writes[place] = self._checked(text, number)
        event = msgspec.structs.replace(known.event, value=write.value)
        fields = number, event, known.returned, None, at, write.clock, None, done
        if not isinstance(known, HalfLine):
            return TraceLine(*fields)
        return HalfLine(*fields, field=known.field, id=getattr(write, known.field))

    def _checked(self, text: str, number: int) -> TraceLine:
        line = parse_line(text, self._path, number, self._names)
        if self._is_log:  # The key of the new line differs, so the fast path never takes the old.
            line = with_win32_status(line)
        self.calls.add(type(line.event))
        if len(self._allowed) >= MAX_CACHED_LINES:
            self._allowed.clear()
        if len(text) <= MAX_CACHED_LENGTH:
            self._allowed.add(line_key(line))
        return line


_decode = msgspec.json.Decoder().decode
_encode = msgspec.json.Encoder().encode

_MALFORMED_LINE_ERRORS: Final = (AttributeError, KeyError, RecursionError, TypeError, ValueError)
"""The exceptions that the fast path can raise for JSON that is not a trace line."""


_MOMENT: Final = frozenset(Moment.__struct_fields__)
_OWN_FIELDS: Final = _MOMENT.union(
    ("call", "returned", "observed", *PAIRING_FIELDS),
    *(event.__struct_fields__ for event in LINE_CALLS.values()),
) - {"caller"}

_NOWHERE: Final = FileLine("")
"""The fast path discards its errors: `parse_line` repeats them with their location."""


def _is_simple(data: object, depth: int = 4) -> bool:
    """Return whether JSON data is clearly within the limits on nesting and numbers."""
    if isinstance(data, dict | list):
        items = data.values() if isinstance(data, dict) else data
        return depth > 0 and all(_is_simple(item, depth - 1) for item in items)
    return not isinstance(data, int | float) or abs(data) < 1 << 63


def parse_line_fast(text: str, number: int, allowed: Container[bytes]) -> TraceLine | None:
    """Parse a line if its `line_key` is in `allowed`; otherwise return None.

    >>> allowed = {line_key(TraceLine(2, CALLS["NodeCrash"]("N1")))}
    >>> parse_line_fast('{"call": "NodeCrash", "node": "N1"}', 3, allowed).event
    NodeCrash(node='N1')
    >>> parse_line_fast('{"call": "NodeCrash", "node": "N2", "node": "N1"}', 3, allowed) is None
    True
    """
    try:
        fields = _decode(text)
        if _has_repeated_field(text, fields):
            return None
        if not _OWN_FIELDS.issuperset(fields):
            if not _is_simple([fields[name] for name in fields.keys() - _OWN_FIELDS]):
                return None
            fields = without_logger_fields(fields)
        returned = fields.pop("returned", None)
        seen = fields.pop("observed", None)
        moment = NO_MOMENT
        pairing = pop_pairing(fields) if "begin" in fields or "end" in fields else None
        if not _MOMENT.isdisjoint(fields):
            when = {name: fields.pop(name) for name in Moment.__struct_fields__ if name in fields}
            moment = msgspec.convert(when, Moment)
            if not _is_simple(moment.extra):
                return None
        if fields["call"] not in LINE_CALLS and (aliased := event_of_cmdlet(fields["call"])):
            fields["call"] = aliased.__name__
        event = msgspec.convert(fields, LINE_CALLS[fields["call"]])
        observed = None if seen is None else msgspec.convert(seen, Observation)
        at, done = times_of(moment, _NOWHERE)
        line = TraceLine(number, event, returned, observed, at, moment.clock, moment.extra, done)
        if pairing:
            line = half_line(line, pairing, _NOWHERE)
        if line_key(line) in allowed:
            return line
        observed = observed and _normalized(observed)
        line = msgspec.structs.replace(line, event=event_without_hive(event), observed=observed)
        return line if line_key(line) in allowed else None
    except (msgspec.MsgspecError, UnusableInput, *_MALFORMED_LINE_ERRORS):
        return None


_Content = tuple[int, bytes]
"""The type number and the bytes of a registry value."""

_encode_key = msgspec.msgpack.Encoder().encode


def line_key(line: TraceLine) -> bytes:
    """Return a key that is equal for lines that differ only in line number, time and value data.

    Whether a line is valid does not depend on these, so each distinct value is replaced by a
    number. A value that only some registries can hold is kept.

    Raises:
        ValueError: A value does not fit its type.

    >>> first, second = (TraceLine(2, RegSetValueEx("N1", "A", "Port", data)) for data in "xy")
    >>> line_key(first) == line_key(second)
    True
    """
    numbers: dict[_Content, int] = {}

    def number(written: WrittenValue) -> WrittenValue:
        content = _content(written)
        return written if content is None else numbers.setdefault(content, len(numbers))

    event = line.event
    observed = line.observed
    if isinstance(event, RegSetValueEx):
        event = msgspec.structs.replace(event, value=number(event.value))
    if observed is not None and observed.registry:
        observed = msgspec.structs.replace(
            observed, registry=_map_values(observed.registry, number)
        )
    if observed is not None and observed.stored:
        observed = msgspec.structs.replace(observed, stored=_map_values(observed.stored, number))
    return _encode_key((event, line.returned, observed))


@lru_cache(maxsize=16)  # An observed value has usually just been written.
def _content(written: WrittenValue) -> _Content | None:
    value = value_of("", written)
    return (value.type, value.content) if content_fits_everywhere(value) else None


def _map_values(
    nested: dict[str, Any], change: Callable[[WrittenValue], WrittenValue]
) -> dict[str, Any]:
    """Return a copy of nested trees, keys or values with `change` applied to each value."""
    result = nested.copy()
    for name, item in nested.items():
        if item is not None:
            result[name] = _map_values(item, change) if isinstance(item, dict) else change(item)
    return result


def has_succeeded(line: TraceLine) -> bool:
    """Return whether a call returned success, ERROR_IO_PENDING or no status."""
    if line.returned == UNKNOWN:
        return False
    return line.returned is None or status_number(line.returned) in {0, 997}
