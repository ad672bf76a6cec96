"""Find the lines of an application that show it on two nodes at once.

In `Started A N1`, `Started A N2`, `Stopped A N1`, the search may already reject the second line, or
a poll before it. The report names the last two lines anyway, because they show the fault.
"""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import Cause, Decisive, PossibleCause, Violation
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under
from clusckpt_model.registry import key_path
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register import RuleID

_STOPPED: Final = "At {sign}, {resource} stops on {old}, although it started on {new} at {start}."
_WRITTEN: Final = (
    "At {sign}, data of {resource} is written on {old}, although it started on {new} at {start}."
)
_TWO_NODES: Final = PossibleCause(
    "{resource} still ran on {old}, and so on two nodes at once", (RuleID.MOVE_GROUP,)
)
_OTHER_INSTANCE: Final = PossibleCause(
    "{other} wrote it, in a start or a stop that took longer than the pending time allows", ()
)
_STATE_OF_OTHER: Final = Decisive("the state of {other} while it starts and stops")


class _Overlap(NamedTuple):
    """A start on one node, a start on another, and then a sign of life on the first."""

    old_start: TraceLine
    new_start: TraceLine
    sign: TraceLine


def two_nodes(trace: PreparedTrace, rejected: TraceLine, violation: Violation) -> Cause | None:
    """Describe the overlap of two lifetimes in which a rejected line lies, if there is one."""
    if not (trace.history and trace.history.has_lifetimes):
        return None
    lines = list(trace.lines)
    order = {line.number: position for position, line in enumerate(lines)}
    state = initial_state(trace.header)
    subject = violation.mismatch.subject if violation.mismatch else resource_of(rejected.event)
    for name, resource in sorted(state.resources.items()):
        if subject and subject not in {resource.group, *state.members(resource.group)}:
            continue
        for found in _overlaps(lines, name, _roots(state, name)):
            first = order[found.old_start.number]
            last = order[found.sign.number]
            if first < order[rejected.number] <= last and _is_certain(found, trace.header.skew):
                return _cause(state, lines, name, found)
    return None


def _is_certain(found: _Overlap, skew: float | None) -> bool:
    """Return whether the sign of life follows the second start on every clock."""
    if found.sign.at is None or found.new_start.at is None:
        return True
    return found.sign.at - found.new_start.at > (skew or 0)


def _cause(state: ClusterState, lines: Sequence[TraceLine], name: Folded, found: _Overlap) -> Cause:
    fields: dict[str, str | TraceLine] = {
        "resource": state.resources[name].name,
        "old": _node(found.old_start),
        "new": _node(found.new_start),
        "start": found.new_start,
        "sign": found.sign,
    }
    if isinstance(found.sign.event, events.Stopped):
        return Cause(_STOPPED, fields, (_TWO_NODES,))
    if other := _other_writer(state, lines, name, found.sign):
        fields["other"] = other
        return Cause(_WRITTEN, fields, (_TWO_NODES, _OTHER_INSTANCE), _STATE_OF_OTHER)
    return Cause(_WRITTEN, fields, (_TWO_NODES,))


def _other_writer(
    state: ClusterState, lines: Sequence[TraceLine], name: Folded, write: TraceLine
) -> str | None:
    """Return another instance that has the written key, and runs on that node at some time."""
    node = fold(_node(write))
    for line in lines:
        other = resource_of(line.event)
        is_candidate = other != name and other in state.resources
        is_there = isinstance(line.event, events.RunEvent) and fold(_node(line)) == node
        if is_candidate and is_there and _is_write(write.event, _roots(state, other)):
            return state.resources[other].name
    return None


def _overlaps(
    lines: Sequence[TraceLine], name: Folded, roots: Sequence[FoldedPath]
) -> Iterator[_Overlap]:
    """Yield each sign of life from a lifetime after which the resource has started elsewhere.

    A write or a `Stopped` line on any node but that of the newest start is such a sign. A logged
    death or crash ends a lifetime, so a write after it is only an offline change.
    """
    starts: dict[Folded, TraceLine] = {}  # by node, oldest first, those that no line has ended
    for line in lines:
        event = line.event
        node = fold(_node(line))
        is_own = resource_of(event) == name
        is_sign = _is_write(event, roots) or (is_own and isinstance(event, events.Stopped))
        if is_sign and node in list(starts)[:-1]:
            old_start = starts.pop(node)
            yield _Overlap(old_start, list(starts.values())[-1], line)
        if is_own and isinstance(event, events.Died | events.FailClusterResource):
            starts.clear()
        elif (is_own and isinstance(event, events.RunEvent)) or isinstance(event, events.NodeCrash):
            starts.pop(node, None)
        if is_own and isinstance(event, events.Started):
            starts[node] = line


def _roots(state: ClusterState, name: Folded) -> list[FoldedPath]:
    """Return the roots of a resource. That of a key container is empty."""
    return [entry.folded_root for entry in state.resources[name].checkpoints.values()]


def _is_write(event: events.AnyEvent, roots: Sequence[FoldedPath]) -> bool:
    if isinstance(event, events.RegistryWrite):
        path = key_path(event.key, event.view)
        return any(root and lies_under(root, path) for root in roots)
    return isinstance(event, events.CryptGenKey) and () in roots


def _node(line: TraceLine) -> str:
    return getattr(line.event, "node", None) or ""
