"""Describe a line that no run can take, for the guards that the reference model does not have.

A violation is normally described by replaying the nearest run on the model, which lists the allowed
values. But some guards, such as "one node at a time", restrict only how a log may be read, and the
model would accept the steps. For those, the name of the guard that failed selects the message and
the rule, and a `BrokenGuard` is attached to the last step.

The line at which the search is stuck is not always the best one to report. For example:

    line 2: Started on N1
    line 3: Started on N2
    line 4: Stopped on N1

Line 4 shows that the lifetime on N1 had not ended when N2 started. `overlap_in` therefore ends the
steps at line 3, and reports that the resource runs on N1 and N2 at the same time.
"""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from clusckpt.oracle.common.steps import BrokenGuard, Step, without_call
from clusckpt.oracle.ordering.linearizability import Stuck
from clusckpt.oracle.ordering.wrong_data import wrong_data
from clusckpt_model.logs.actions import Guard
from clusckpt_model.logs.cluster import ONLINE, Log, Resource
from clusckpt_model.logs.moments import LinePart, Moment
from clusckpt_model.names import fold
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import ObservedTree
from clusckpt_spec.register import RuleID

_ONE_NODE: Final = (
    "one node at a time; if the old run had ended, log its Stopped or Died, or raise skew"
)
_UNEXPLAINED: Final = "a line that the earlier lines rule out"
_STOP_ORDER: Final = "dependents stop first; log Stopped when the request to stop arrives"

_RESTORE: Final = RuleID.RESTORE_BEFORE_ONLINE
_ONLINE: Final = RuleID.ONLINE_STATES
_OFFLINE: Final = RuleID.OFFLINE_STATES
_MOVE: Final = RuleID.MOVE_GROUP

_REQUEST_RULES: Final[dict[type, RuleID]] = {
    events.OnlineClusterResource: _ONLINE,
    events.OfflineClusterResource: _OFFLINE,
}

_TEXTS: Final = {
    "data": (
        "data that no restore, capture or write explains",
        "each start restores the stored copy once",
        _RESTORE,
    ),
    "started": (
        "a start that the earlier lines rule out",
        "the resource and its group have stopped elsewhere, and its dependencies are online",
        _ONLINE,
    ),
    "stopped": (
        "a stop of a resource that is not running there",
        "Stopped follows Started on the same node",
        _OFFLINE,
    ),
    "either order": (
        "data that needs another instance's restore before this start",
        "a start restores shortly before its own Started line",
        _RESTORE,
    ),
    "early write": (
        "a write that survives a later start",
        "a change before the start is overwritten",
        RuleID.OFFLINE_OVERWRITTEN,
    ),
    "early read": (
        "data that only a restore explains, without a start",
        "a restore is a part of a logged start",
        _RESTORE,
    ),
    "restore": (
        "a start without a restore, or a failed one that no line logs",
        "a start restores every checkpoint",
        _RESTORE,
    ),
    "abandon": (
        "a start that no line logs",
        "a start reaches Started, or is polled or requested",
        _ONLINE,
    ),
    "sign of life": (
        "a sign of life after the death that other lines need",
        "a lifetime ends before the next one begins",
        _MOVE,
    ),
    "poll": (
        "a state or owner that the earlier lines rule out",
        "a state changes only by a start, a stop, a move or a failure",
        _ONLINE,
    ),
    "unlogged move": (
        "a move that no line shows",
        "a group moves at most once between two of its lines",
        _MOVE,
    ),
    "arrival": (
        "an owner other than the target of a move that has just returned 0",
        "the target, or a poll of Failed that explains another owner",
        _MOVE,
    ),
    "settled": (
        "a start, a stop or a move that is still unfinished",
        "the work of a line ends with it, unless a poll shows a pending state",
        _MOVE,
    ),
    "death": (
        "a failure that no line shows",
        "a poll or a start shows each failure that is not logged",
        _MOVE,
    ),
    "failover": (
        "an owner that has been down for too long",
        "the other nodes take over its groups",
        RuleID.FAILOVER,
    ),
    "linger": (
        "a group that is still on the node that it was told to leave",
        "a stopped group moves soon after the request",
        _MOVE,
    ),
    "request": (
        "a sign of life long after the request to stop or to move",
        "a request is carried out within the pending time",
        _MOVE,
    ),
    "crash": (
        "a crash of a node that is down",
        "a NodeJoin or Started line comes between two crashes",
        RuleID.FAILOVER,
    ),
    "deadline": (
        "a capture or a stop that is overdue",
        "a change is captured within the capture delay, and a stop ends in time",
        RuleID.CAPTURE_ONLINE,
    ),
    "join": ("a join of a node that is up", "a NodeCrash line comes before it", RuleID.FAILOVER),
}
"""By guard: what the log has, what is allowed, and the rule."""


def overlap_in(log: Log, stuck: Stuck, steps: Sequence[Step]) -> list[Step] | None:
    """Describe two overlapping lifetimes, or a resource that stops before its dependent.

    Return the steps up to the offending start or stop, or None if the search is stuck for another
    reason.
    """
    (moment, _, state, _) = stuck.taken
    guard = stuck.condition
    if moment is None:
        return None
    resource = log.resource_of(moment.line.event)
    if resource and guard.name == "dependents":
        other = next(
            r for r in resource.dependents if r.is_logging and r.state.value(state) == ONLINE
        )
        got = f"{resource.name} stops before its dependent {other.name}"
        if stop := log.next(moment, events.Stopped, other):
            got += f", which logs Stopped at line {stop.line.number}"
        return [
            *steps[:-1],
            replace(steps[-1], broken=BrokenGuard(got, _STOP_ORDER, _OFFLINE, guard.name)),
        ]
    if guard.name == "two lifetimes" and isinstance(guard, Guard):
        tested = {test.var for option in guard.options for test in option}
        twice = next(other for other in log.resources.values() if other.started_on in tested)
        return _until_second_start(log, twice, moment, steps)
    old_node = resource.started_on.value(state) if resource else None
    if resource and guard.name == "started" and old_node not in {None, moment.node}:
        stop = log.next(moment, events.Stopped, (resource, old_node))
        return _until_second_start(log, resource, stop, steps) if stop else None
    return None


def _until_second_start(
    log: Log, resource: Resource, sign_of_life: Moment, steps: Sequence[Step]
) -> list[Step] | None:
    """End the steps at a resource's last start, which a sign of life on its old node refutes."""
    for position in reversed(range(len(steps))):
        step = steps[position]
        event = step.moment.line.event
        if (
            step.observed
            and isinstance(event, events.Started)
            and log.resource_of(event) is resource
        ):
            old = log.start.nodes[sign_of_life.node].name
            got = f"a start of {resource.name} on {event.node} while it runs on {old}"
            broken = BrokenGuard(got, _ONE_NODE, _MOVE, "two lifetimes", sign_of_life.line.number)
            return [*steps[:position], replace(step, broken=broken)]
    return None


def late_line(log: Log, stuck: Stuck) -> tuple[Moment, BrokenGuard] | None:
    """Return the `Started` or `Stopped` line that comes after its request has succeeded."""
    request = stuck.taken.moment
    if not (request and request.part is LinePart.RETURN and stuck.condition.name == "request"):
        return None
    event = request.line.event
    kind = events.Started if isinstance(event, events.OnlineClusterResource) else events.Stopped
    late = log.next(request, kind, log.resource_of(event) or log.group_of(event))
    got = f"{kind.__name__} after the request at line {request.line.number} had succeeded"
    allowed = "status 0 with done means that the request was carried out"
    broken = BrokenGuard(got, allowed, _REQUEST_RULES.get(type(event), _MOVE), "request")
    return (late, broken) if late else None


def with_broken_guard(log: Log, stuck: Stuck, step: Step) -> Step:
    """Mark a step as rejected by the guard that failed, even if the model would accept it."""
    name = stuck.condition.name
    got, allowed, rule = _TEXTS.get(
        name, (_UNEXPLAINED, f'see the guard "{name}" in clusckpt_model.logs', _MOVE)
    )
    if name == "request" and (event := step.moment.line.event).traits.origin == "request":
        got = "a status that the state rules out"
        allowed = "status 0 means that it was carried out"
        rule = _REQUEST_RULES.get(type(event), rule)
    if name == "data":
        got, allowed = wrong_data(log, stuck, step.moment.line) or (got, allowed)
    broken = BrokenGuard(got, allowed, rule, name)
    return replace(without_call(step), broken=broken)


def narrowed(step: Step, stuck: Stuck) -> Step:
    """Return a step that observes only those values and keys which show the violation."""
    if (seen := step.observed) is None or not stuck.observed:
        return step
    items = {var.name for var in stuck.observed}

    def part(tree: ObservedTree) -> ObservedTree:
        found: ObservedTree = {}
        for key, values in tree.items():
            path = key_path(key)
            kept = {
                name: data for name, data in (values or {}).items() if (path, fold(name)) in items
            }
            is_above = values is None and any(item[0][: len(path)] == path for item in items)  # type: ignore[index]
            if kept or is_above or (path, None) in items:
                found[key] = values and kept
        return found

    registry = {node: shown for node, tree in seen.registry.items() if (shown := part(tree))}
    stored = {
        name: {root: tree and (part(tree) or tree) for root, tree in copies.items()}
        for name, copies in seen.stored.items()
    }
    return replace(step, observed=replace(seen, registry=registry, stored=stored))
