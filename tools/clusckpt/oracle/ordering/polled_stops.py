"""Doubt a run of the guards that ends a stop before a poll shows it, under A3 `captured`."""

from collections.abc import Sequence
from typing import NamedTuple

from clusckpt.oracle.ordering.linearizability import Taken
from clusckpt_model.logs.cluster import OFFLINE, ONLINE, STARTING, STOPPING, Log, Resource
from clusckpt_model.logs.moments import LinePart, Moment, precedes
from clusckpt_model.logs.statuses import status_of
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events


def may_end_stop_too_early(log: Log, run: Sequence[Taken]) -> bool:
    """Return whether a run takes a write as offline, although a later poll may show its stop.

    The guards let a poll lag, or show the clean-up after a failure. If the poll did show that stop,
    A3 `captured` requires the write to be saved, so the run proves no pass.
    """
    resources = log.resources.values() if log.reading.captures_pending_changes else ()
    stops = (*_ended_stops(log, run, resource) for resource in resources)
    return any(stop.has_write_before_poll() for stop in stops)


class _Stop(NamedTuple):
    """The lines that a run takes after it has ended a stop, and until it has ended the next.

    Attributes:
        node: where the resource stopped.
        writes: the changes of its checkpoints there.
        polls: the lines that may show it stopping.
        ends: the lines that show that the stop is over.
    """

    node: Folded
    writes: list[Moment]
    polls: list[Moment]
    ends: list[Moment]

    def has_write_before_poll(self) -> bool:
        """Go by the times, because the run has only one of the orders that they allow."""
        return any(
            any(write.line is poll.line or precedes(write, poll) for write in self.writes)
            for poll in self.polls
            if not any(end.line is not poll.line and precedes(end, poll) for end in self.ends)
        )


def _ended_stops(log: Log, run: Sequence[Taken], resource: Resource) -> list[_Stop]:
    may_show_stop = {id(poll.line) for poll in log.lines(STOPPING, resource)}
    polls = (*log.lines(state, resource) for state in (OFFLINE, STARTING, ONLINE))
    may_show_other = {id(poll.line) for poll in polls}
    shows_other_state = may_show_other - may_show_stop
    stops: list[_Stop] = []
    for moment, _, before, after in run:
        if resource.state.value(before) == STOPPING != resource.state.value(after):
            stops.append(_Stop(resource.group.owner.value(before), [], [], []))
        if moment is None or not stops:
            continue
        stop = stops[-1]
        line = id(moment.line)
        is_end = line in shows_other_state or _ends_stop(log, moment, resource, stop.node)
        if is_end:
            stop.ends.append(moment)
        # `Pending` beside a new owner is the start there, but `OfflinePending` is still this stop.
        if line in may_show_stop and not (is_end and line in may_show_other):
            stop.polls.append(moment)
        is_effect = moment.part is LinePart.EFFECT and moment.node == stop.node
        if is_effect and _changes_checkpoint(log, moment.line.event, resource):
            stop.writes.append(moment)
    return stops


def _ends_stop(log: Log, moment: Moment, resource: Resource, node: Folded) -> bool:
    """Return whether a line shows another owner, a new start or the return of the request."""
    line = moment.line
    owners = line.observed.owners if line.observed else {}
    own = (fold(owners[name]) for name in owners if fold(name) == fold(resource.group.name))
    if any(owner != node for owner in own):
        return True
    is_own = log.resource_of(line.event) is resource
    if isinstance(line.event, events.Started | events.OnlineClusterResource):
        return is_own
    is_move = isinstance(line.event, events.MoveClusterGroup)
    is_about_it = is_own or (is_move and log.group_of(line.event) is resource.group)
    return is_about_it and moment.part is LinePart.RETURN and status_of(line) == 0


def _changes_checkpoint(log: Log, event: events.Event, resource: Resource) -> bool:
    if isinstance(event, events.RegistryWrite):
        key = key_path(event.key, event.view, log.start.platform)
        return any(overlap(own.path, key) for own in resource.checkpoints)
    has_container = any(own.is_container for own in resource.checkpoints)
    return has_container and isinstance(event, events.CryptGenKey)
