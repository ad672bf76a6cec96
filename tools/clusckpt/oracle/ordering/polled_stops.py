"""Doubt a run of the guards that ends a stop before a poll shows it, under A3 `captured`."""

from collections.abc import Sequence

from clusckpt.oracle.ordering.linearizability import Taken
from clusckpt_model.logs.cluster import (
    OFFLINE,
    ONLINE,
    STARTING,
    STOPPING,
    Log,
    Resource,
    status_of,
)
from clusckpt_model.logs.moments import LinePart, Moment, precedes
from clusckpt_model.names import Folded, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events


def may_end_stop_too_early(log: Log, run: Sequence[Taken]) -> bool:
    """Return whether a run takes a write as offline, although a later poll may show its stop.

    The guards let a poll lag, or show the clean-up after a failure. If the poll did show that stop,
    A3 `captured` requires the write to be saved, so the run proves no pass.
    """
    resources = log.resources.values() if log.reading.captures_pending_changes else ()
    return any(_has_write_before_polled_stop(log, run, resource) for resource in resources)


def _has_write_before_polled_stop(log: Log, run: Sequence[Taken], resource: Resource) -> bool:
    stop_polls = log.lines(STOPPING, resource)
    may_show_stop = {id(poll.line) for poll in stop_polls}
    polls = (poll for state in (OFFLINE, STARTING, ONLINE) for poll in log.lines(state, resource))
    shows_other_state = {id(poll.line) for poll in polls} - may_show_stop
    stopped_on = None  # the node of a stop that the run has ended, but no line has
    write = None  # the first one there since then
    for moment, _, before, after in run:
        if resource.state.value(before) == STOPPING != resource.state.value(after):
            stopped_on = resource.group.owner.value(before)
        if moment is None or stopped_on is None:
            continue
        if id(moment.line) in shows_other_state or _ends_stop(log, moment, resource, stopped_on):
            # The run may have put a poll after this line, although it could come before.
            if write and any(_may_lie_between(write, poll, moment) for poll in stop_polls):
                return True
            stopped_on = None
            write = None
        elif write and id(moment.line) in may_show_stop:
            return True
        elif moment.node == stopped_on and _changes_checkpoint(log, moment.line.event, resource):
            write = write or moment
    return False


def _may_lie_between(write: Moment, poll: Moment, end: Moment) -> bool:
    return precedes(write, poll) and not precedes(end, poll)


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
