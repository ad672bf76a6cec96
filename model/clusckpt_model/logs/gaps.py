"""The guards of the *usual run*, which fills each gap of a log in the usual way.

The other guards allow every possible way, so only they can show a violation. A pass needs a usual
run too. Each example has a run, but no usual one. The package's docstring explains the notation.

late death:
    A resource dies or fails as late as the log allows: just before the first line that shows it.
    So every capture that was due before that line has happened. But it has died by the time
    at which its next `Alive` was due.
    Example: `1 Started A N1`, `2 set N1 5`, `600 Started A N2 1`

requested stop:
    If a lifetime ends without a line after a move or a stop was accepted, it ends by that stop.
    Example: `1 Started A N1`, `2 set N1 5`, `3 move G N2 997`, `9 Started A N2 1`

deadline:
    A stop ends within `STOP_SECONDS` of `Stopped`, unless a line shows a longer time; see
    `evidence.stop_limit`. Without `Stopped`, it saves no write that comes that long after its
    request.
    Example: `1 Started A N1`, `2 Stopped A N1`, `90 set N1 5`, `99 Started A N1 5`
"""

from bisect import bisect
from collections.abc import Iterable, Iterator
from math import inf
from typing import Final

from clusckpt_model.logs.actions import Action
from clusckpt_model.logs.cluster import FAILURES, ON_REQUEST, ONLINE, Group, Log, Poll, Resource
from clusckpt_model.logs.evidence import stop_limit
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.logs.times import BEAT_LATENESS, Gap
from clusckpt_spec.formats import events

GUARDS: Final = {
    Gap.STOP_OR_DEATH: "requested stop",
    Gap.LENGTH_OF_STOP: "deadline",
    Gap.TIME_OF_DEATH: "late death",
}
"""The guard that fills each gap. A proof that does not use it holds however the gap is filled."""


def is_no_stop(log: Log, resource: Resource) -> Action:
    """Return the guard on a death, which a requested stop takes the place of."""
    if Gap.STOP_OR_DEATH not in log.usual:
        return Action()
    return Action().needs("requested stop", resource.may_die.is_not(ON_REQUEST))


def expects_end_of_stop(log: Log, request: Moment, resource: Resource) -> Action:
    """Record when a requested stop usually ends, if no `Stopped` line will say when it begins."""
    if Gap.LENGTH_OF_STOP not in log.usual or not resource.checkpoints:
        return Action()
    stopping = resource, *resource.dependents
    limit = max(stop_limit(log, request, other, log.stop_time) for other in stopping)
    has_no_line = not resource.group.is_logging or resource.may_die.is_(ON_REQUEST)
    return Action().sets(resource.usual_end, limit, when=[has_no_line, resource.state.is_(ONLINE)])


def has_stopped_in_time(log: Log, write: Moment, resource: Resource) -> Action:
    """Require that such a stop is over at a later write."""
    kinds = events.MoveClusterGroup, events.OfflineClusterResource
    has_request = any(log.lines(kind, resource.group) for kind in kinds)
    if Gap.LENGTH_OF_STOP not in log.usual or not has_request:
        return Action()
    return Action().needs("deadline", ~resource.usual_end.is_below(write.begin))


def cuts_off_captures(log: Log, resource: Resource) -> Action:
    """Record the deadlines that a failure cuts off, in a group that is only polled."""
    action = Action()
    if Gap.TIME_OF_DEATH in log.usual and not resource.group.is_logging:
        for checkpoint in resource.checkpoints:
            snapshot_due = checkpoint.snapshot_due  # A snapshot is older than any other change.
            action.sets(checkpoint.missed, checkpoint.due)
            action.sets(checkpoint.missed, snapshot_due, when=snapshot_due.is_set)
    return action


def nothing_cut_off(log: Log, group: Group) -> Action:
    """Forget what an earlier failure has cut off, when a failover begins."""
    missed = (checkpoint.missed for member in group.members for checkpoint in member.checkpoints)
    return Action().clears(*missed, when=Gap.TIME_OF_DEATH in log.usual)


def has_died_late(log: Log, moment: Moment) -> Action:
    """Require that a death which no line has shown yet has cut off no capture that is overdue."""
    action = Action()
    is_control_code = isinstance(moment.line.event, events.ClusterResourceControl)
    for group in _groups_of(log, moment) if Gap.TIME_OF_DEATH in log.usual else ():
        for member in (member for member in group.members if member.checkpoints):
            death = min(moment.begin, _missed_beat(log, moment, member))
            is_recent = [~checkpoint.missed.is_below(death) for checkpoint in member.checkpoints]
            if not group.is_logging:
                is_shown = [
                    group.unpolled_change.is_unset,
                    member.unpolled_change.is_not(*FAILURES),
                ]
                action.needs("late death", is_shown, is_recent)
            elif is_control_code:  # It shows no death, so that can come after it.
                action.needs("late death", member.unlogged_death_node.is_unset)
            else:
                action.needs("late death", member.unlogged_death_node.is_unset, is_recent)
    return action


def _missed_beat(log: Log, sign: Moment, resource: Resource) -> float:
    """Return when the next `Alive` of the latest lifetime was due, or infinity if none was.

    A write to its keys after that time shows that only the beats have ended, as after a fork.
    """
    start = log.previous(sign, events.Started, resource)
    beat = start and log.previous(sign, events.Alive, (resource, start.node))
    event = beat and beat.line.event
    if not (start and beat and isinstance(event, events.Alive)) or event.next is None:
        return inf
    due = beat.end + event.next
    writes = log.write_times.get((resource, beat.node), [])
    has_written = bisect(writes, due + BEAT_LATENESS) < bisect(writes, sign.begin)
    return inf if has_written or precedes(beat, start) else due


def is_after_write(log: Log, write: Moment, group: Group, signs: Iterable[Moment]) -> Action:
    """Forbid a failure or a failover before a write, if the polls show it only much later.

    Otherwise `2 poll G N1`, `3 set N1 5`, `3600 poll G N2` could make an offline change of the 5.
    A write on a node where the group runs again is no offline change. `signs` has the next poll
    that can show each kind of inferred step.
    """
    if Gap.TIME_OF_DEATH not in log.usual or group.is_logging:
        return Action()
    # The write may belong to the start that follows the failure, or to another instance.
    is_shown_soon = any(sign.begin - log.pending_time <= write.end for sign in signs)
    marks = group.unpolled_change, *(member.unpolled_change for member in group.members)
    is_running = [member.state.is_(ONLINE) for member in group.members if member.checkpoints]
    is_running.append(group.owner.is_(write.node))
    is_before = [mark.is_unset for mark in marks]
    return Action().needs("late death", is_before, is_shown_soon, is_running)


def _groups_of(log: Log, moment: Moment) -> Iterator[Group]:
    """Yield the groups in which a line can show a death."""
    line = moment.line
    named = log.group_of(line.event)
    is_about_all = named is None and line.event.traits.can_change("states")
    seen = line.observed
    is_poll = seen and seen.is_poll
    for group in log.groups.values() if is_about_all or is_poll else filter(None, [named]):
        if is_about_all or group is named or any(Poll.of(seen, group)):
            yield group
