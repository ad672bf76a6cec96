"""Starts, stops, moves, deaths and crashes: the application's lines, and the steps around them.

A *lifetime* lasts from a `Started` line to the end of that run. Each function returns an action, or
a part of one. The first argument of `needs` is the name of the guard.
"""

from collections.abc import Iterator
from math import inf
from typing import Final

from clusckpt_model.logs.actions import NO_ENTRIES, Action, Option, Test, Var
from clusckpt_model.logs.cluster import (
    AT_ONCE,
    EVENTUALLY,
    FAILED,
    OFFLINE,
    ONLINE,
    OPTIONAL,
    PENDING_SECONDS,
    RUNNING,
    STARTING,
    STOPPING,
    Group,
    Log,
    Resource,
    down,
)
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.names import Folded, overlap
from clusckpt_spec.formats import events

SIMULTANEOUS_SECONDS: Final = 1
"""Instances whose `Started` lines are this close may have been restored in either order."""

REQUESTED, EXPECTED = "an online request", "a move, a failure or a crash"
"""The causes of a start."""

_ANYWHERE: Final = "the target of a move that no line requests"
_MAY_REJOIN: Final = "down, but a later Started implies that it joins"


def ended(resource: Resource, state: str) -> Action:
    """End a run. Its captures in progress and its unknown writes end with it."""
    action = Action().sets(resource.state, state).sets(Var(resource.open_writes), NO_ENTRIES)
    action.clears(resource.unconfirmed, resource.started_by, resource.may_stop, resource.may_die)
    action.clears(resource.must_stop, resource.polled, resource.stop_deadline, resource.ambiguous)
    for own in resource.checkpoints:
        action.clears(own.restored, own.severed, *own.deadlines)
    return action


def noticed(resource: Resource) -> Action:
    """Show the end of the last lifetime, if it has ended."""
    action = Action().clears(resource.unnoticed_on)
    return action.clears(resource.started_on, resource.leave_by, when=resource.state.is_not(ONLINE))


def confirmed(resource: Resource, *excuses: Option) -> Action:
    """A start ends without `Started` only if it was polled or requested."""
    return Action().needs(
        "abandon", resource.unconfirmed.is_unset, resource.wanted.is_set, *excuses
    )


def fully_restored(resource: Resource, guard: str) -> Action:
    """Require a restore of every checkpoint."""
    action = Action()
    for own in resource.checkpoints:
        action.needs(guard, own.restored.is_set, own.listed.is_unset)
    return action


def seen_online(log: Log, moment: Moment, resource: Resource, guard: str) -> Action:
    """Show a resource and its providers online. That can be just before their `Started` lines."""
    action = Action()
    for own in (*resource.providers, resource):
        action.clears(own.unconfirmed)
        if not own.is_logging:
            action.needs(guard, own.state.is_(ONLINE))
            continue
        action.needs(guard, own.state.is_(ONLINE, STARTING)).includes(fully_restored(own, guard))
        action.sets(own.state, ONLINE).includes(noticed(own))
        # Without an owner, a line after a `Started` could excuse any offline change by two deaths.
        is_first = not log.is_just_after(moment, events.Started, own, inf)
        is_clear = is_first or bool(moment.line.observed and moment.line.observed.owners)
        early = Action().sets(own.wanted).sets(own.may_stop).sets(own.may_die, when=is_clear)
        early.sets(own.ambiguous, when=[not is_clear, own.unnoticed_on.is_set])
        early.sets(own.started_by, moment.end + PENDING_SECONDS + log.skew)
        action.includes(early, when=own.state.is_(STARTING))
    return action


def started(log: Log, moment: Moment, resource: Resource) -> Action:
    """Take a `Started` line."""
    node, group, started_by = moment.node, resource.group, resource.started_by
    was_seen = [started_by.is_set, ~started_by.is_below(moment.begin)]
    action = Action(moment.line.event).needs("started", group.owner.is_(node))
    action.needs("started", resource.state.is_(STARTING), was_seen)
    action.includes(seen_online(log, moment, resource, "started"))
    action.includes(_either_order(log, moment, resource))
    for other in group.members:
        if other is resource or not other.is_logging:
            action.includes(noticed(other)).clears(other.died_on(node), other.gave_up_on)
        else:
            action.includes(noticed(other), when=other.unnoticed_on.is_not(None, node))
    action.clears(group.pinned, group.left, group.moved_unseen).sets(group.busy_with, moment.first)
    action.clears(resource.cause, started_by, resource.may_stop, resource.leave_by)
    action.clears(resource.ambiguous).sets(
        resource.may_die, _may_die(log, moment, resource) or None
    )
    return action.sets(resource.started_on, node)


def _either_order(log: Log, moment: Moment, resource: Resource) -> Action:
    """A restore that another one overwrites leaves no trace, so it could excuse a missing one."""
    action, own = Action(), (resource, *resource.providers)
    roots = [checkpoint.path for owner in own for checkpoint in owner.checkpoints]
    for theirs in log.checkpoints:
        other = theirs.resource
        if other in own or not (other.starters and any(overlap(theirs.path, r) for r in roots)):
            continue
        excuses: list[Option] = [other.unconfirmed.is_unset, theirs.restored.is_unset]
        for starter in other.starters:
            start = log.next(moment, events.Started, (starter, moment.node))
            is_close = moment.line.at is not None and log.is_near(
                moment, start, SIMULTANEOUS_SECONDS
            )
            excuses += starter.cause.is_set, is_close
        action.needs("either order", *excuses, other.group.owner.is_not(moment.node))
    return action


def logged_ends(log: Log, moment: Moment, resource: Resource, node: Folded) -> list[Moment]:
    """Return the first line of each kind that would end a run on a node after a moment."""
    ends = [log.next(moment, kind, resource) for kind in (events.Died, events.FailClusterResource)]
    ends += (
        log.next(moment, events.NodeCrash, node),
        log.next(moment, events.Stopped, (resource, node)),
    )
    return [end for end in ends if end and precedes(moment, end)]


def _may_die(log: Log, moment: Moment, resource: Resource) -> bool:
    """Guard "death": a later line needs this lifetime to end, and no line of its own ends it."""
    ends = logged_ends(log, moment, resource, moment.node)
    restart = log.next(moment, events.Started, (resource, moment.node))
    for end in ends:
        if isinstance(end.line.event, events.Stopped) and (not restart or precedes(end, restart)):
            return False
    needs = [restart, *(log.next(moment, events.Stopped, other) for other in resource.providers)]
    for other in resource.group.members:
        needs += (
            log.next(moment, events.Started, (other, n)) for n in log.nodes if n != moment.node
        )
    return any(need and not any(precedes(end, need) for end in ends) for need in needs)


def _stopping(log: Log, resource: Resource) -> Action:
    """Begin a stop. The save replaces the deadline of any earlier change."""
    action = Action().sets(resource.state, STOPPING).clears(resource.started_by)
    save = AT_ONCE if log.reading.overwrites_pending_changes else EVENTUALLY
    for own in resource.checkpoints:
        for deadline in own.deadlines:
            action.sets(deadline, OPTIONAL, when=deadline.is_set)
        action.sets(own.due, save, when=[log.rules.saves_at_offline, own.restored.is_set])
    return action


def stopped(log: Log, moment: Moment, resource: Resource) -> Action:
    """Take a `Stopped` line."""
    group, action = resource.group, Action(moment.line.event)
    action.needs("stopped", [resource.state.is_(ONLINE), group.owner.is_(moment.node)])
    action.includes(_stopping(log, resource)).sets(group.busy_with, moment.first)
    action.sets(resource.stop_deadline, moment.end + PENDING_SECONDS + log.skew)
    action.clears(resource.started_on, resource.leave_by, group.pinned)
    action.clears(resource.wanted, when=group.target.is_unset)
    for other in resource.dependents:
        if other.is_logging:
            action.needs("dependents", other.state.is_not(ONLINE))
        else:
            action.sets(other.must_stop, when=other.state.is_(ONLINE))
            action.clears(other.wanted, when=group.target.is_unset)
    return action


def logged_death(log: Log, moment: Moment, resource: Resource, state: str) -> Action:
    """Take a line that ends a run without a save."""
    action = Action(moment.line.event).includes(ended(resource, state))
    action.clears(
        resource.started_on, resource.unnoticed_on, resource.leave_by, resource.gave_up_on
    )
    for node in log.nodes:
        action.clears(resource.died_on(node), when=resource.unnoticed_on.is_(node))
    action.clears(resource.group.left).clears(resource.group.pinned, when=resource.group.is_logging)
    return action.sets(resource.cause, EXPECTED)


def crash(log: Log, moment: Moment, node: Folded) -> Action:
    """Take a line that stops a node. Every run on it ends at once, without a save."""
    action = Action(moment.line.event).needs("crash", down(node).is_unset)
    action.sets(down(node), _MAY_REJOIN if log.next(moment, events.Started, node) else True)
    action.sets(Var(("open writes", node)), NO_ENTRIES)
    for group in log.groups.values():
        here = group.owner.is_(node)
        action.needs("move", group.moved_unseen.is_unset, ~here)
        action.clears(group.left).clears(group.pinned, when=group.is_logging)
        for is_hit in (here, group.target.is_(node)):
            action.clears(group.target, when=is_hit).sets(
                group.busy_with, moment.first, when=is_hit
            )
        for own in group.members:
            action.includes(confirmed(own, ~here))
            action.includes(ended(own, OFFLINE), when=[here, own.state.is_(*RUNNING)])
            action.sets(own.stale, own.state, when=here).sets(own.cause, EXPECTED, when=here)
            action.clears(own.died_on(node))
            for place in (own.started_on, own.unnoticed_on):
                action.clears(place, when=place.is_(node))
    return action


def hidden_steps(log: Log) -> Iterator[Action]:
    """Yield the steps that change the state of a resource, a group or a node without a line."""
    for resource in log.resources.values():
        yield from _starts(resource)
        yield from _stops(log, resource)
    for group in log.groups.values():
        yield from _moves(log, group)
    for resource in log.resources.values():
        yield from _deaths(resource) if resource.group.is_logging else ()
    for node in log.nodes:
        join = Action(events.NodeJoin(log.start.nodes[node].name))
        yield join.needs("crash", down(node).is_(_MAY_REJOIN)).clears(down(node))


def _starts(resource: Resource) -> Iterator[Action]:
    """A resource with a log may begin to start at any time, but a later line must confirm that."""
    group, state = resource.group, resource.state
    can_be_confirmed = [bool(resource.starters), group.owner.is_(*sorted(group.shown_on))]
    is_needed = (other.state.is_(STARTING) for other in resource.dependents)
    places = (
        [group.owner.is_(node), down(node).is_unset, resource.gave_up_on.is_not(node)]
        for node in resource.hosts
    )
    begin = Action(events.BringOnline(resource.name))
    begin.needs("start", resource.wanted.is_set, can_be_confirmed, *is_needed)
    begin.needs("start", [state.is_(OFFLINE, FAILED), group.target.is_unset]).needs(
        "start", *places
    )
    begin.sets(state, STARTING).clears(resource.stale)
    is_unasked = [bool(resource.starters), *(r.cause.is_not(REQUESTED) for r in resource.starters)]
    if resource.is_logging:  # Only a line brings it online.
        yield begin.sets(resource.unconfirmed, when=is_unasked)
        return
    is_ready = [state.is_(STARTING), *(other.state.is_(ONLINE) for other in resource.providers)]
    finish = Action(events.DllOnline(resource.name)).needs("start", is_ready)
    yield finish.includes(fully_restored(resource, "start")).sets(state, ONLINE)
    begin.needs("start", resource.held.is_unset).sets(group.pinned, when=not group.is_logging)
    yield begin.sets(resource.unconfirmed, when=[*is_unasked, resource.wanted.is_unset])


def _is_captured(resource: Resource) -> list[Test]:
    """Under a reading that captures at once, not even a hidden step comes first."""
    return [~own.due.is_below(0) for own in resource.checkpoints]


def _stops(log: Log, resource: Resource) -> Iterator[Action]:
    """A stop begins when it is asked for, and ends when every root has been saved."""
    state, dependents = resource.state, resource.dependents
    begin = Action(events.TakeOffline(resource.name))
    begin.needs("stop", resource.group.target.is_set, resource.must_stop.is_set)
    begin.needs("stop", [not resource.is_logging or resource.may_stop.is_set, state.is_(ONLINE)])
    begin.needs(
        "stop", [*(r.state.is_not(STARTING, ONLINE) for r in dependents), *_is_captured(resource)]
    )
    yield begin.includes(confirmed(resource)).includes(_stopping(log, resource))
    is_last = [other.state.is_not(*RUNNING) for other in dependents]
    is_saved = [~due.is_below(OPTIONAL) for own in resource.checkpoints for due in own.deadlines]
    finish = Action(events.DllOffline(resource.name))
    finish.needs("shutdown", [state.is_(STOPPING), *is_last, *is_saved])
    finish.includes(ended(resource, OFFLINE))
    yield finish.sets(resource.stale, STOPPING, when=resource.stop_deadline.is_set)
    # Failed and Offline differ only in name once the persistent state is Offline.
    yield Action().needs("stop", [state.is_(FAILED), resource.wanted.is_unset]).sets(state, OFFLINE)


def _moves(log: Log, group: Group) -> Iterator[Action]:
    """A group with a log may move once between two of its lines, to a node that a line shows."""
    target, silent = group.target, [r for r in group.members if not r.is_logging]
    is_free = [group.pinned.is_unset, target.is_unset]
    is_lost = [[group.owner.is_(node), down(node).is_set] for node in log.nodes]
    is_idle = [resource.state.is_not(*RUNNING) for resource in group.members]
    for node in group.hosts:
        is_unlogged = [node in group.shown_on, *([target.is_(_ANYWHERE)] if silent else is_free)]
        move = Action(events.FailoverClusterGroup(group.name, log.start.nodes[node].name))
        move.needs("move", target.is_(node), is_unlogged, *is_lost)
        move.needs("move", [down(node).is_unset, group.owner.is_not(node), *is_idle])
        move.sets(group.owner, node).clears(target).sets(group.pinned, when=target.is_not(node))
        for own in group.members:
            move.clears(own.held, own.stale).sets(own.cause, EXPECTED, when=own.cause.is_set)
        yield move
    if silent:  # They have to stop first, and a line has to show the move that they stop for.
        has_stopped = (r.state.is_not(STARTING, ONLINE) for r in group.members if r.is_logging)
        leave = Action().needs("move", [*is_free, group.moved_unseen.is_unset, *has_stopped])
        for own in silent:
            is_off = own.wanted.is_unset, own.held.is_set, own.unnoticed_on.is_set
            leave.needs("move", own.state.is_(ONLINE, FAILED), *is_off)
        yield leave.sets(target, _ANYWHERE).sets(group.moved_unseen, when=group.is_logging)


def _deaths(resource: Resource) -> Iterator[Action]:
    """A resource without a log may die with one of its group that has one."""
    group, state = resource.group, resource.state
    for node in resource.hosts:
        here, death = group.owner.is_(node), Action(events.Died(resource.name))
        if resource.is_logging:
            death.needs("death", resource.may_die.is_set).clears(resource.wanted)
        else:
            death.needs("death", *(r.unnoticed_on.is_(node) for r in group.members if r.is_logging))
            death.needs("death", resource.died_on(node).is_unset)
        death.needs("death", [here, state.is_(ONLINE), *_is_captured(resource)])
        death.includes(confirmed(resource)).includes(ended(resource, OFFLINE))
        yield death.sets(resource.died_on(node)).sets(resource.unnoticed_on, node)
        if resource.starters:
            abandon = Action(events.Died(resource.name))
            abandon.needs("abandon", [resource.polled.is_set, here, state.is_(STARTING)])
            abandon.includes(ended(resource, OFFLINE)).clears(resource.wanted, resource.cause)
            yield abandon.sets(resource.gave_up_on, node)


def end_of_log(log: Log) -> Action:
    """Require that the lines have confirmed every start and move."""
    action = Action()
    for resource in log.resources.values():
        action.includes(confirmed(resource))
    for group in log.groups.values():
        action.needs("move", [group.target.is_not(_ANYWHERE), group.moved_unseen.is_unset])
    return action
