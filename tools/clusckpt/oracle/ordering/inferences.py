"""List the failures and failovers in a run of the guards that no line of the log states."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from clusckpt.oracle.ordering.linearizability import Taken
from clusckpt_model.logs.actions import State
from clusckpt_model.logs.cluster import FAILED, ONLINE, STARTING, Group, Log, Poll, Resource, Write
from clusckpt_model.logs.definition import Definition
from clusckpt_model.logs.evidence import is_retried
from clusckpt_model.logs.moments import LinePart, Moment
from clusckpt_model.logs.requests import is_polled_as_failed
from clusckpt_model.names import fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.check import InferenceRecord


def inferences(definition: Definition, run: Sequence[Taken]) -> list[InferenceRecord]:
    """Return what a run infers.

    Most failures are a hidden step. But a poll can also show one that moves no data, such as that
    of a disk or of a stop that has saved, and the guards take no step for those.

    Each record lies between the last line about its group and the line that shows it. So
    `1 online A 0`, `20 poll G N1`, `40 poll G N2` gives one failover, between the two polls.
    """
    log = definition.log
    found = [*_retried_requests(log)] if log.allows_failures else []
    polls_may_show_failures = log.allows_failures and log.has_polls
    if not (polls_may_show_failures or any(taken.action.is_inferred for taken in run)):
        return found
    last_lines: dict[Group, int] = {}
    # The lines that are accounted for. A poll must not repeat the hidden step that it shows.
    shown: set[tuple[int, Group]] = set()
    for position, taken in enumerate(run):
        moment = taken.moment
        event = moment.line.event if moment else taken.action.event
        if moment is None and taken.action.is_inferred and (group := log.group_of(event)):
            resource = log.resource_of(event)
            line, state = _showing_line(definition, run, position)
            if what := _what_happened(definition, taken, group, state):
                if isinstance(event, events.MoveClusterGroup):
                    what += _known_target(group, event, run, position)
                record = _record(what, group, resource, last_lines.get(group, 1), line)
                found.append(record if resource else replace(record, kind="failover"))
                shown.add((line, group))
        elif moment and moment.part in {LinePart.EFFECT, LinePart.OBSERVATION}:
            number = moment.line.number
            is_poll = moment.part is LinePart.OBSERVATION or isinstance(event, events.Observe)
            for group in _groups_of(definition, moment):
                if is_poll and (number, group) not in shown and log.allows_failures:
                    shown.add((number, group))
                    found += _polled_failures(definition, moment, group, last_lines.get(group, 1))
                last_lines[group] = number
    return found


def _retried_requests(log: Log) -> Iterator[InferenceRecord]:
    """Yield the failures that only the status of a request and a `Started` line show."""
    for request in log.other_lines:
        event = request.line.event
        group = log.group_of(event)
        if group and is_retried(log, request) and not is_polled_as_failed(log, request):
            number = request.line.number
            what = (
                f"{type(event).__name__} returned {request.line.returned}, so a resource of "
                f"{group.name} is taken to have failed and started again"
            )
            yield _record(what, group, None, number, number)


def _groups_of(definition: Definition, moment: Moment) -> list[Group]:
    """Return the groups that a line names, polls or writes a key of."""
    log = definition.log
    line = moment.line
    groups = [log.group_of(line.event)]
    if isinstance(line.event, Write):
        covering = log.covering(definition.accesses.path_of(line.event))
        groups += (checkpoint.resource.group for checkpoint in covering)
    if line.observed:
        groups += (group for group in log.groups.values() if any(Poll.of(line.observed, group)))
    return [*dict.fromkeys(filter(None, groups))]


def _showing_line(definition: Definition, run: Sequence[Taken], position: int) -> tuple[int, State]:
    """Return the number of the line that needs an inferred step, and the state after that line."""
    log = definition.log
    event = run[position].action.event
    resource = log.resource_of(event)
    group = log.group_of(event)
    marks = [resource.unpolled_change, resource.unlogged_death_node] if resource else []
    marks += [group.unpolled_change] if group else []
    number = 1
    state = run[position].after
    for later in range(position + 1, len(run)):
        if moment := run[later].moment:
            number = moment.line.number
            state = run[later].after
            is_shown = all(mark.value(state) is None for mark in marks)
            if is_shown and group in (
                log.group_of(moment.line.event),
                *_polled(definition, moment),
            ):
                break
    return number, state


def _polled(definition: Definition, moment: Moment) -> Iterator[Group]:
    seen = moment.line.observed
    return (group for group in definition.log.groups.values() if any(Poll.of(seen, group)))


def _what_happened(definition: Definition, taken: Taken, group: Group, when_shown: State) -> str:
    """Describe an inferred step, or return "" if it is only a part of another."""
    event = taken.action.event
    resource = definition.log.resource_of(event)
    nodes = definition.log.start.nodes
    owner = nodes[group.owner.value(taken.before)].name
    if isinstance(event, events.MoveClusterGroup):
        verb = "begun to move" if group.target.value(when_shown) else "failed over"
        return f"{group.name} is taken to have {verb} from {owner}"
    if resource is None or (
        group.unpolled_change.value(taken.before) and group.target.value(taken.before)
    ):
        return ""
    if isinstance(event, events.OfflineClusterResource):
        return f"{resource.name} is taken to have begun to stop on {owner} by itself"
    if not resource.is_logging and resource.unlogged_death_node.value(taken.after):
        return ""  # It has died with the application of its group.
    state = resource.state.value(taken.before)
    if state == STARTING or resource.started_by.value(taken.before):
        return f"a start of {resource.name} is taken to have failed on {owner}"
    return (
        f"{resource.name} is taken to have failed {'' if state == ONLINE else 'to stop '}on {owner}"
    )


def _known_target(
    group: Group, move: events.MoveClusterGroup, run: Sequence[Taken], position: int
) -> str:
    """Return the words for the target of an inferred move, or "" if the search has only chosen it.

    It is known if there is no other, or if a line mentions it before the group leaves it again.
    """
    target = fold(move.node or "")
    words = f" to {move.node}"
    if {*group.hosts} <= {target, group.owner.value(run[position].before)}:
        return words
    for later in range(position + 1, len(run)):
        moment, _, before, _ = run[later]
        if target not in {group.target.value(before), group.owner.value(before)}:
            break
        if moment:
            seen = moment.line.observed
            read_nodes = map(fold, seen.registry if seen else ())
            if target in {moment.node, Poll.of(seen, group).owner, *read_nodes}:
                return words
    return ""


def _polled_failures(
    definition: Definition, moment: Moment, group: Group, last_line: int
) -> Iterator[InferenceRecord]:
    poll = Poll.of(moment.line.observed, group)
    number = moment.line.number
    known = definition.unexplained.news(moment, group).still_failed
    members = [member for member, label in poll.states.items() if label == FAILED]
    for member in members:
        if member not in known:
            what = f"{member.name} is taken to have failed"
            yield _record(what, group, member, last_line, number)
    if poll.label == FAILED and not (members or known):
        what = f"a resource of {group.name} is taken to have failed"
        yield _record(what, group, None, last_line, number)


def _record(
    what: str, group: Group, resource: Resource | None, after: int, before: int
) -> InferenceRecord:
    names = [resource.name] if resource else sorted((r.name for r in group.members), key=fold)
    return InferenceRecord("failure", tuple(names), after, before, what)
