"""Join the two lines of a call that was logged when it began and again when it returned.

Nothing outside this package sees a `HalfLine`: a joined call is an ordinary `TraceLine`.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import Final

from clusckpt.files.syntax.conversion import to_struct
from clusckpt.files.syntax.cut_json import CutObject
from clusckpt.files.syntax.locations import Fault, FileLine
from clusckpt.messages.text import escaped, format_value
from clusckpt_spec.formats.events import RunEvent, Started, TraceOnly
from clusckpt_spec.formats.trace import UNKNOWN, Pairing, TraceLine

PAIRING_FIELDS: Final = Pairing.__struct_fields__

_BOTH_LINES: Final = (
    'log the call with "begin" and "at" before it, and with "end", "at" and "returned" after it'
)


class HalfLine(TraceLine, frozen=True):
    """The first or the second line of a call. `field` is "begin" or "end", and `id` its value."""

    field: str = ""
    id: int | str = ""


_Half = tuple[int, HalfLine, bool]
"""The index of a line, the line, and whether it may be new even if it equals an earlier one.

It may if its process reuses the ID, and a different event came in between.
"""


def pop_pairing(fields: dict[str, object]) -> dict[str, object]:
    """Remove `begin` and `end` from the fields of a line, and return those that are not null."""
    popped = ((name, fields.pop(name)) for name in PAIRING_FIELDS if name in fields)
    return {name: value for name, value in popped if value is not None}


def half_line(line: TraceLine, pairing: dict[str, object], source: FileLine) -> HalfLine:
    """Return a line with its `begin` or `end`.

    Raises:
        UnusableInput: The line cannot be one of the two lines of a call.
    """
    field, *others = pairing
    call_id = getattr(to_struct(pairing, Pairing, source), field)
    excluded = ("done", "returned", "observed") if field == "begin" else ("done",)
    others += (name for name in excluded if getattr(line, name) is not None)
    if isinstance(line.event, TraceOnly | RunEvent):
        problem = f'"{field}" in a line of {type(line.event).__name__}, which is not a call'
        advice = 'if it takes time, give it "at" and "done"'
        raise source.refusal((), Fault(problem, "one line", advice))
    if others or line.at is None:
        problem = f'"{field}" with "{others[0]}"' if others else f'"{field}" without "at"'
        raise source.refusal((), Fault(problem, "one of the two lines of a call", _BOTH_LINES))
    rest = line.returned, line.observed, line.at, line.clock, line.extra, None
    return HalfLine(line.number, line.event, *rest, field=field, id=call_id)


def cut_half(left: CutObject) -> str:
    """Return "begin" or "end" if what is left of a cut line shows that field with an ID."""
    for field in PAIRING_FIELDS:
        has_begun = left.field == field and not "null".startswith(left.start)
        if has_begun or left.whole.get(field) is not None:
            return field
    return ""


def joined_calls(
    lines: Sequence[TraceLine], source_of: Callable[[int], FileLine]
) -> tuple[list[TraceLine | None], list[int]]:
    """Return the lines with each call in the place of its last line, and the numbers of repeats.

    A call can be logged twice, at its `begin` and at its `end`. For example, the lines
    `begin 1, begin 2, end 1, end 1` become `None, call 2 with an unknown outcome, call 1, None`.
    The last line is a repeat, as a log shipper makes them.

    A log with one line for each call has that line at the call's end. Putting the joined call there
    too orders equal times alike in both forms.

    Args:
        lines: All lines of a trace.
        source_of: Gives the file and line for the number of a line.

    Raises:
        UnusableInput: A second line has no first line.
    """
    joined: list[TraceLine | None] = [*lines]
    halves = [*_halves(lines)]
    repeats = _repeats(halves)
    running: dict[object, tuple[int, HalfLine]] = {}
    for index, line, _ in halves:
        # The event names the node, so each node can count from 1.
        call = line.id, line.clock, line.event
        if index in repeats:
            joined[index] = None
        elif line.field == "begin":
            # If a restarted process uses the ID again, the earlier call stays unknown.
            running[call] = index, line
            joined[index] = TraceLine(
                line.number, line.event, UNKNOWN, None, line.at, line.clock, line.extra
            )
        elif call in running:
            place, first = running.pop(call)
            joined[index] = _whole_call(first, line)
            joined[place] = None
        else:
            similar = [first for _, first in running.values() if first.id == line.id]
            raise source_of(line.number).refusal((), _no_beginning(line, similar, source_of))
    return joined, sorted(lines[index].number for index in repeats)


def _halves(lines: Sequence[TraceLine]) -> Iterator[_Half]:
    """Yield the halves by time, because the files of a rotated log can be given in any order."""
    starts = Counter[object]()
    uses = defaultdict[object, set[object]](set)
    previous = None
    for index, line in sorted(enumerate(lines), key=lambda entry: entry[1].at or 0):
        node = getattr(line.event, "node", None)
        # A restarted process can count from 1 again without ever reusing an ID of its own.
        starts[node] += isinstance(line.event, Started)
        if isinstance(line, HalfLine):
            calls = uses[node, starts[node], line.clock, line.id]
            if line.field == "begin":
                calls.add((line.event, line.at))
            yield index, line, len(calls) > 1 and line.event != previous
        previous = line.event


def _repeats(halves: Sequence[_Half]) -> set[int]:
    """Return the indexes of the lines that equal an earlier one and belong to no call of their own.

    On a coarse clock, a real call that reuses an ID can have such lines too. So an `end` counts if
    its call is in progress. A `begin` counts if it may be new, or if a new `end` needs it.
    """
    repeats = set[int]()
    seen = set[object]()
    running = set[object]()
    # For each call, the last decision that a new `end` would show to be wrong.
    doubtful: dict[object, int] = {}
    unmatched: dict[object, int] = {}
    for index, line, may_be_new in halves:
        call = (line.id, line.clock, line.event)
        is_end = line.field == "end"
        content = call, is_end, line.at, line.returned, repr(line.observed)
        is_expected = is_end == (call in running)
        if content not in seen:
            doubt = doubtful.pop(call, None)
            if is_end and not is_expected:
                repeats ^= {index if doubt is None else doubt}
                if doubt is None:
                    # A file with the repeat can be given before the one with the whole call.
                    unmatched.setdefault(content, index)
                    continue
            seen.add(content)
        elif is_expected and (is_end or may_be_new):
            doubtful[call] = index
        else:
            repeats.add(index)
            if is_expected:
                doubtful.setdefault(call, index)
            continue
        (running.discard if is_end else running.add)(call)
    return repeats - {index for content, index in unmatched.items() if content not in seen}


def _whole_call(first: HalfLine, last: HalfLine) -> TraceLine:
    # A call that timed out can take effect after its caller has given up.
    done = None if last.returned == UNKNOWN and last.observed is None else last.at
    extra = first.extra if last.extra is None else last.extra
    fields = last.event, last.returned, last.observed, first.at, last.clock, extra, done
    return TraceLine(last.number, *fields, first_number=first.number)


def _no_beginning(
    line: HalfLine, similar: Sequence[HalfLine], source_of: Callable[[int], FileLine]
) -> Fault:
    call_id = format_value(line.id)
    advice = (
        "if the log was rotated, add the earlier lines; give calls that overlap different IDs, and "
        'the second line an "at" that is not before that of the first'
    )
    if similar:
        first = source_of(similar[-1].number)
        place = f"{escaped(first.path)}:{first.line}"
        advice = f"{place} begins a different call with this ID; repeat its parameters and clock"
    allowed = f'an earlier line of the same call with "begin": {call_id}'
    return Fault(f'"end": {call_id} matches no call in progress', allowed, advice)
