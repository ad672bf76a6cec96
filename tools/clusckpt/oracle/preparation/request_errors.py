"""Decide what the error of a request can mean in a log.

The model has no permissions, locks, paused nodes or network, so it cannot predict such an error.
`meanings_of` lists the possible meanings of each, and `WithRequestErrors` rewrites the lines for
one choice of them. For example, after `MoveClusterGroup` to N2:

| Status | The next poll | Meanings, the most likely first |
|---|---|---|
| 5960 | N1 | refused, or as logged |
| 5960 | N2 | carried out |
| 1722 | any | carried out within the pending time, or refused |
| 5018 | Failed | as logged, or refused |
| 5018 or 5038 | Failed on N2 | carried out before that poll |
| 5023 | any | as logged |

A backup, a restore of the database, or a change of a checkpoint list has only a few statuses with
an outside cause, and each is a refusal; see `is_database_refusal`.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, Literal, NamedTuple

from msgspec.structs import replace

from clusckpt.files.traces.trace_line import status_number
from clusckpt.oracle.preparation.request_results import (
    failure_on_target,
    is_followed_by_change,
    polled_result,
)
from clusckpt_model.logs.cluster import Group, Log
from clusckpt_model.logs.moments import (
    FLOAT_TOLERANCE,
    Moment,
    first_not_before,
    moments_of,
    precedes,
)
from clusckpt_model.logs.placements import with_distinct_parts
from clusckpt_model.logs.requests import REQUESTS, is_polled_as_failed
from clusckpt_model.logs.statuses import ACCEPTED, may_report_failure, status_of
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.api.status import OUTSIDE_ERRORS, Status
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

TRANSPORT_ERRORS: Final = frozenset({1702, 1717, 1722, 1723, 1726, 1727, 1747, 1753, 1818})
"""The errors of RPC after which a call may have been carried out.

Microsoft's "RPC Return Values" says so of 1726. For the others it is our inference: 1818 is a call
that was cancelled or timed out, and after the rest the client library sends a call again, and
reports only the last error ([MS-CMRP] 3.2.4.6).
"""

_DENIED_OR_FULL: Final = OUTSIDE_ERRORS["ERROR_ACCESS_DENIED"], OUTSIDE_ERRORS["ERROR_DISK_FULL"]
_ABOUT_CONTAINER: Final = (
    *NEVER_REFUSALS,
    Status.NTE_BAD_KEYSET,
    Status.NTE_BAD_KEY,
    Status.ERROR_ALREADY_EXISTS,
)
"""The statuses of a crypto addition that say something about the cluster. The model checks them."""


class Meaning(NamedTuple):
    """One meaning of an error. In a timed log, the request can take effect up to `until`.

    A request that is "left out" is checked like a refused one. The report does not call it refused,
    because other lines show what may be its effect.
    """

    kind: Literal["refused", "left out", "as logged", "carried out", "uncertain"]
    until: float | None = None


REFUSED: Final = Meaning("refused")
AS_LOGGED: Final = Meaning("as logged")
_CARRIED_OUT: Final = Meaning("carried out")

_TEXTS: Final = {
    "refused": "is taken as refused with status {}",
    "left out": "returned {}, but may have taken effect; what happened is taken from other lines",
    "carried out": "is taken as carried out, although it returned {}",
    "uncertain": "may have taken effect, although it returned {}",
}


def is_request_error(line: TraceLine) -> bool:
    """Return whether a line is a move, a start or a stop whose status may be a refusal."""
    if type(line.event) not in REQUESTS or line.returned is None or line.returned == UNKNOWN:
        return False
    return status_number(line.returned) not in NEVER_REFUSALS


def is_database_refusal(line: TraceLine) -> bool:
    """Return whether a backup, a restore or a change of a list was refused for an outside cause."""
    if not line.returned:
        return False
    event = line.event
    status = status_of(line)
    if isinstance(event, events.RestoreClusterDatabase):
        # The quorum disk is not that of the backup, and Microsoft says to retry with `force`.
        has_other_disk = status == Status.ERROR_QUORUM_DISK_NOT_FOUND and not event.force
        return has_other_disk or status in _DENIED_OR_FULL
    if isinstance(event, events.ClusterResourceControl):
        code = control_code(event.code)
        # A provider can fail in many ways, for example if it is not installed.
        is_from_provider = "ADD_CRYPTO" in code.name and status not in {None, *_ABOUT_CONTAINER}
        # If the line states the cause, the model allows the error, which is evidence (A37, A38).
        states_cause = event.access != "All" or event.server != "read/write"
        is_outside = status in _DENIED_OR_FULL or is_from_provider
        return is_outside and code.needs_all_access and not states_cause
    return status in _DENIED_OR_FULL and isinstance(event, events.BackupClusterDatabase)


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
            if line.number in self.meanings or is_request_error(line) or is_database_refusal(line):
                self.errors[line.number] = line
                yield from _rewritten(line, self.meanings.get(line.number, REFUSED))
            else:
                yield line


def _rewritten(line: TraceLine, meaning: Meaning) -> Iterator[TraceLine]:
    observation = replace(line, event=events.Observe(), returned=None)
    match meaning.kind:
        case "refused" | "left out":
            yield observation
        case "as logged":
            yield line
        case "carried out" if meaning.until is None:
            yield replace(line, returned=Status.ERROR_IO_PENDING.value)
        case "carried out" if meaning.until == (line.done or line.at):
            yield replace(line, returned=None, done=meaning.until)
        case _:
            returned = UNKNOWN if meaning.kind == "uncertain" else None
            yield replace(line, returned=returned, done=meaning.until, observed=None)
            if line.observed:
                yield observation


def inferred_from_errors(header: Header, lines: WithRequestErrors) -> Iterator[InferenceRecord]:
    """Describe the errors that have a cause outside the model, once the lines have been read."""
    for number, line in lines.errors.items():
        kind = lines.meanings.get(number, REFUSED).kind
        request, resources = _described(header, line.event)
        if kind != "as logged":
            yield InferenceRecord(
                "refused request" if kind == "refused" else "uncertain request",
                resources,
                number,
                number,
                f"{request} {_TEXTS[kind].format(line.returned)}",
            )


def _described(header: Header, event: events.Event) -> tuple[str, tuple[str, ...]]:
    """Return the words for a request, and the resources that it concerns."""
    call = type(event).__name__
    resources = header.cluster.resources
    match event:
        case events.BackupClusterDatabase(path):
            return f"{call} to {path}", tuple(entry.name for entry in resources)
        case events.RestoreClusterDatabase(path):
            return f"{call} from {path}", tuple(entry.name for entry in resources)
        case events.MoveClusterGroup(group):
            members = (entry.name for entry in resources if fold(entry.group) == fold(group))
            return f"{call} of {group}", tuple(members)
        case events.ClusterResourceControl():
            call = control_code(event.code).published_name
    name = getattr(event, "resource", "")
    return f"{call} of {name}", (name,)


def meanings_of(
    header: Header, lines: Sequence[TraceLine], rules: Rulebook
) -> dict[int, list[Meaning]]:
    """Return the meanings of each error by line number, with the lines in one possible order."""
    if not any(map(_has_error, lines)):
        return {}
    log = Log(header, moments_of(header, with_distinct_parts(lines)), rules, None)
    meanings = {}
    for request in log.other_lines:
        group = log.group_of(request.line.event)
        if group and _has_error(request.line) and (own := _meanings(log, request, group)):
            meanings[request.line.number] = own
    return meanings


def _has_error(line: TraceLine) -> bool:
    return type(line.event) in REQUESTS and may_report_failure(line)


def _meanings(log: Log, request: Moment, group: Group) -> list[Meaning]:
    """Return the meanings of one error, or none if the model checks it as it is."""
    own = _outside_meanings(log, request, group)
    is_shown_move = own[0].kind == "carried out" and own[0].until is not None
    # A failure and a failover must not take the place of that move, and of its save.
    if is_shown_move and (failure := failure_on_target(log, request, group)):
        return [Meaning("carried out", _just_before(log, request, failure))]
    if not is_request_error(request.line):
        return []
    if is_shown_move:
        return own
    if own == [REFUSED] and log.is_timed and is_followed_by_change(log, request, group):
        own = [Meaning("left out")]
    return [AS_LOGGED, *own] if is_polled_as_failed(log, request) else [*own, AS_LOGGED]


def _just_before(log: Log, request: Moment, poll: Moment) -> float:
    """Return the last time at which a request can end, and still precede a poll."""
    if poll is request:
        return request.end
    skew = 0 if poll.clock == request.clock else log.skew
    return max(request.begin, poll.begin - skew - 2 * FLOAT_TOLERANCE)


def _outside_meanings(log: Log, request: Moment, group: Group) -> list[Meaning]:
    """Return the meanings of an error that has a cause outside the model.

    `1 move G N2 5960` is refused. With the transport error 1722, only the reply may be lost, so it
    is uncertain for the pending time. If `9 poll G N2` follows, either is carried out by second 9.
    """
    is_transport = status_number(request.line.returned or 0) in TRANSPORT_ERRORS
    is_move = isinstance(request.line.event, events.MoveClusterGroup)
    if not (is_transport or is_move):
        return [REFUSED]
    result, without_result = polled_result(log, request, group)
    if not (is_transport or result):
        return [REFUSED]
    if not (log.is_timed and request.line.at is not None):
        # Without times, the poll only says which meaning is more likely.
        return [_CARRIED_OUT, REFUSED] if result else [REFUSED, _CARRIED_OUT]
    if result:
        until = max(request.end, result.end + log.skew)
        return [Meaning("carried out" if is_move else "uncertain", until)]
    nearby = (log.next(request, kind, group) for kind in REQUESTS)
    later = [other for other in nearby if other and precedes(request, other)]
    if (later and without_result) or any(_repeats_move(log, request, other) for other in later):
        return [REFUSED]  # The operator has seen that nothing happened.
    # What happens after the next request is taken as the work of that one.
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
