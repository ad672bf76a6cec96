"""Decide what the error of a move, a start or a stop can mean in a log.

The model has no permissions, locks, paused nodes or network, so it cannot predict such an error.
`meanings_of` lists the possible meanings of each, and `WithRequestErrors` rewrites the lines for
one choice of them. For example, after `MoveClusterGroup` to N2:

| Status | The next poll | Meanings, the most likely first |
|---|---|---|
| 5960 | N1 | refused, or as logged |
| 5960 | N2 | carried out |
| 1722 | any | carried out within the pending time, or refused |
| 5018 | Failed | as logged, or refused |
| 5023 | any | as logged |
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, Literal, NamedTuple

from msgspec.structs import replace

from clusckpt.files.trace_line import status_number
from clusckpt_model.logs.cluster import ACCEPTED, OFFLINE, ONLINE, Group, Log, Poll, status_of
from clusckpt_model.logs.moments import Moment, first_not_before, moments_of, precedes
from clusckpt_model.logs.requests import REQUESTS, is_polled_as_failed, later_lines
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import InferenceRecord
from clusckpt_spec.formats.trace import UNKNOWN, Header, TraceLine

NEVER_REFUSALS: Final = frozenset(
    {
        Status.ERROR_SUCCESS,
        Status.ERROR_IO_PENDING,
        Status.ERROR_INVALID_STATE,
        Status.ERROR_RESOURCE_NOT_FOUND,
        Status.ERROR_RESOURCE_FAILED,
    }
)
"""The three errors among these say something about the resource, which the model checks."""

TRANSPORT_ERRORS: Final = frozenset({1722, 1726, 1727, 1753})
"""The errors of RPC after which a call may have been carried out.

Microsoft's "RPC Return Values" says so of 1726. For the others it is our inference: the client
library sends a call again, and reports only the last error ([MS-CMRP]).
"""


class Meaning(NamedTuple):
    """One meaning of an error. In a timed log, the request can take effect up to `until`."""

    kind: Literal["refused", "as logged", "carried out", "uncertain"]
    until: float | None = None


REFUSED: Final = Meaning("refused")
AS_LOGGED: Final = Meaning("as logged")
_CARRIED_OUT: Final = Meaning("carried out")


def is_request_error(line: TraceLine) -> bool:
    """Return whether a line is a move, a start or a stop whose status may be a refusal."""
    if type(line.event) not in REQUESTS or line.returned is None or line.returned == UNKNOWN:
        return False
    return status_number(line.returned) not in NEVER_REFUSALS


@dataclass(slots=True)
class WithRequestErrors:
    """Trace lines in which each error has one meaning. By default, it is a refusal.

    `errors` has the lines with an error among those read so far, by number.
    """

    lines: Iterable[TraceLine]
    meanings: Mapping[int, Meaning]
    errors: dict[int, TraceLine] = field(default_factory=dict)

    def __iter__(self) -> Iterator[TraceLine]:
        """Yield the lines."""
        for line in self.lines:
            if is_request_error(line):
                self.errors[line.number] = line
                yield from _rewritten(line, self.meanings.get(line.number, REFUSED))
            else:
                yield line


def _rewritten(line: TraceLine, meaning: Meaning) -> Iterator[TraceLine]:
    observation = replace(line, event=events.Observe(), returned=None)
    match meaning.kind:
        case "refused":
            yield observation
        case "as logged":
            yield line
        case "carried out" if meaning.until is None:
            yield replace(line, returned=Status.ERROR_IO_PENDING.value)
        case _:
            returned = UNKNOWN if meaning.kind == "uncertain" else None
            yield replace(line, returned=returned, done=meaning.until, observed=None)
            if line.observed:
                yield observation


def inferred_from_errors(header: Header, lines: WithRequestErrors) -> Iterator[InferenceRecord]:
    """Describe the errors that have a cause outside the model, once the lines have been read."""
    for number, line in lines.errors.items():
        kind = lines.meanings.get(number, REFUSED).kind
        event = line.event
        group = fold(getattr(event, "group", ""))
        members = [entry.name for entry in header.cluster.resources if fold(entry.group) == group]
        resources = tuple(members) if group else (getattr(event, "resource", ""),)
        request = f"{type(event).__name__} of {getattr(event, 'group', None) or resources[0]}"
        if kind == "refused":
            text = f"{request} was refused with status {line.returned}, and changed nothing"
            yield InferenceRecord("refused request", resources, number, number, text)
        elif kind != "as logged":
            result = "may have taken effect" if kind == "uncertain" else "took effect"
            text = f"{request} {result}, although it returned {line.returned}"
            yield InferenceRecord("uncertain request", resources, number, number, text)


def meanings_of(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook
) -> dict[int, list[Meaning]]:
    """Return the meanings of each error by line number, with the lines in one possible order."""
    if not any(map(is_request_error, lines)):
        return {}
    log = Log(header, moments_of(header, lines), rules, None)
    meanings = {}
    for request in log.other_lines:
        group = log.group_of(request.line.event)
        if group and is_request_error(request.line):
            own = _outside_meanings(log, request, group)
            if own[0].kind == "carried out" and own[0].until is not None:
                pass  # A failure and a failover must not take the place of that move, and its save.
            elif is_polled_as_failed(log, request):
                own.insert(0, AS_LOGGED)
            else:
                own.append(AS_LOGGED)
            meanings[request.line.number] = own
    return meanings


def _outside_meanings(log: Log, request: Moment, group: Group) -> list[Meaning]:
    """Return the meanings of an error that has a cause outside the model."""
    is_transport = status_number(request.line.returned or 0) in TRANSPORT_ERRORS
    is_move = isinstance(request.line.event, events.MoveClusterGroup)
    if not (is_transport or is_move):
        return [REFUSED]
    result, without_result = _polled_result(log, request, group)
    if not (is_transport or result):
        return [REFUSED]
    if not (log.is_timed and request.line.at is not None):
        return [_CARRIED_OUT, REFUSED] if result else [REFUSED, _CARRIED_OUT]
    if result:
        until = max(request.end, result.end + log.skew)
        return [Meaning("carried out" if is_move else "uncertain", until)]
    nearby = (log.next(request, kind, group) for kind in REQUESTS)
    later = [other for other in nearby if other and precedes(request, other)]
    if (later and without_result) or any(_repeats_move(log, request, other) for other in later):
        return [REFUSED]  # The operator has seen that nothing happened.
    until = min([request.end + log.pending_time, *(other.begin for other in later)])
    return [Meaning("uncertain", max(request.end, until))]


def _repeats_move(log: Log, move: Moment, other: Moment) -> bool:
    """Return whether a move is accepted when asked again, and its target was not in use between."""
    event = move.line.event
    if not (move.node and other.line.event == event and status_of(other.line) in ACCEPTED):
        return False
    first = first_not_before(log.moments, move)
    for index in range(first, first_not_before(log.moments, other)):
        line = log.moments[index].line
        node = log.moments[index].node
        read_nodes = map(fold, line.observed.registry if line.observed else ())
        if (line.event.traits.is_write and node == move.node) or move.node in read_nodes:
            return False
    return True


def _polled_result(log: Log, request: Moment, group: Group) -> tuple[Moment | None, bool]:
    """Return the poll that shows a request carried out, and whether one shows that it was not.

    Only the next poll counts, and those within the pending time.
    """
    without_result = False
    for later in later_lines(log, request, group):
        is_crash = isinstance(later.line.event, events.NodeCrash)
        if is_crash or (without_result and not log.is_near(request, later)):
            break
        has_result = _shows_result(log, request, group, Poll.of(later.line.observed, group))
        if has_result:
            # A start or a stop begins within the pending time, but a move may also be a later one.
            is_move = isinstance(request.line.event, events.MoveClusterGroup)
            return later if is_move or log.is_near(request, later) else None, False
        without_result |= has_result is not None
    return None, without_result


def _shows_result(log: Log, request: Moment, group: Group, poll: Poll) -> bool | None:
    """Return whether a poll shows what a request asks for, or None if it does not say."""
    event = request.line.event
    if resource := log.resource_of(event):
        label = poll.label_of(resource)
        unchanged = OFFLINE if isinstance(event, events.OnlineClusterResource) else ONLINE
        return None if label is None else label != unchanged
    if poll.owner is None:
        return None
    earlier = (log.last(request, node, (group, "owner")) for node in log.nodes)
    last_poll = max(filter(None, earlier), key=lambda moment: moment.late, default=None)
    last_move = log.last(request, events.MoveClusterGroup, group)
    if request.node and last_move is not request and last_move:
        return poll.owner == request.node
    old = Poll.of(last_poll.line.observed, group).owner if last_poll else log.first_owner(group)
    return poll.owner != old and request.node in {"", poll.owner}
