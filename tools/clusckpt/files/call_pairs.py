"""Join the two lines of a call that was logged when it began and again when it returned.

Nothing outside this package sees a `HalfLine`: a joined call is an ordinary `TraceLine`.
"""

from collections.abc import Callable, Sequence
from typing import Final

from clusckpt.files.conversion import to_struct
from clusckpt.files.cut_json import CutObject
from clusckpt.files.locations import Fault, FileLine
from clusckpt.files.messages import escaped, format_value
from clusckpt_spec.formats.events import RunEvent, TraceOnly
from clusckpt_spec.formats.trace import UNKNOWN, Pairing, TraceLine

PAIRING_FIELDS: Final = Pairing.__struct_fields__

_BOTH_LINES: Final = (
    'log the call with "begin" and "at" before it, and with "end", "at" and "returned" after it'
)


class HalfLine(TraceLine, frozen=True):
    """The first or the second line of a call. `field` is "begin" or "end", and `id` its value."""

    field: str = ""
    id: int | str = ""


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
    return HalfLine(line.number, line.event, *rest, field, call_id)


def cut_half(left: CutObject) -> str:
    """Return "begin" or "end" if what is left of a cut line shows that field with an ID."""
    for field in PAIRING_FIELDS:
        has_begun = left.field == field and not "null".startswith(left.start)
        if has_begun or left.whole.get(field) is not None:
            return field
    return ""


def joined_calls(
    lines: Sequence[TraceLine], source_of: Callable[[int], FileLine]
) -> list[TraceLine | None]:
    """Return the lines with each call in the place of its last line, and None in that of its first.

    That is where a log with one line for each call has it, so equal times are ordered alike.

    Args:
        lines: All lines of a trace.
        source_of: Gives the file and line for the number of a line.

    Raises:
        UnusableInput: A second line has no first line.
    """
    joined: list[TraceLine | None] = [*lines]
    halves = [(index, line) for index, line in enumerate(lines) if isinstance(line, HalfLine)]
    running: dict[object, tuple[int, HalfLine]] = {}
    # By time, because the files of a rotated log can be given in any order.
    for index, line in sorted(halves, key=lambda half: half[1].at or 0):
        # The event names the node, so each node can count from 1.
        call = line.id, line.clock, line.event
        if line.field == "begin":
            # If a restarted process uses the ID again, the earlier call stays unknown.
            running[call] = index, line
            joined[index] = TraceLine(
                line.number, line.event, UNKNOWN, None, line.at, line.clock, line.extra
            )
        elif call in running:
            place, first = running.pop(call)
            joined[place], joined[index] = None, _whole_call(first, line)
        else:
            similar = [first for _, first in running.values() if first.id == line.id]
            raise source_of(line.number).refusal((), _no_beginning(line, similar, source_of))
    return joined


def _whole_call(first: HalfLine, last: HalfLine) -> TraceLine:
    # A call that timed out can take effect after its caller has given up.
    done = None if last.returned == UNKNOWN and last.observed is None else last.at
    extra = first.extra if last.extra is None else last.extra
    return TraceLine(
        last.number, last.event, last.returned, last.observed, first.at, last.clock, extra, done
    )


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
