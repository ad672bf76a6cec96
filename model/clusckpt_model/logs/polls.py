"""Polls: the lines that show the state of a resource or of a group, or its owner."""

from typing import Final, NamedTuple

from clusckpt_model.logs.actions import Action, Guard, Option
from clusckpt_model.logs.cluster import (
    DELETED,
    FAILED,
    OFFLINE,
    ONLINE,
    PENDING_SECONDS,
    RUNNING,
    STARTING,
    STOPPING,
    Group,
    Log,
    Resource,
    down,
)
from clusckpt_model.logs.lifetimes import noticed, seen_online
from clusckpt_model.logs.moments import Moment
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation

DETECTION_SECONDS: Final = 60
"""How long the other nodes may take to notice a crash. The default heartbeat limits are shorter."""

PENDING: Final = "Pending"


class Poll(NamedTuple):
    """The owner and the state of a group, and the states of its members, where they were seen."""

    owner: Folded | None
    label: str | None
    states: dict[Resource, str]

    @classmethod
    def of(cls, seen: Observation | None, group: Group) -> "Poll":
        """Return the part of an observation that is about a group."""
        if seen is None:
            return cls(None, None, {})
        parts = seen.owners, seen.groups, seen.states
        owners, labels, states = ({fold(name): part[name] for name in part} for part in parts)
        of_members = {r: states[fold(r.name)] for r in group.members if fold(r.name) in states}
        owner = owners.get(fold(group.name))
        return cls(None if owner is None else fold(owner), labels.get(fold(group.name)), of_members)

    def shows(self, *labels: str) -> bool:
        """Return whether the group or a member is in one of some states."""
        return not {self.label, *self.states.values()}.isdisjoint(labels)


def polled(log: Log, moment: Moment, group: Group) -> Action:
    """Check what a line shows of a group."""
    (owner, label, states), event = Poll.of(moment.line.observed, group), moment.line.event
    if isinstance(event, events.RunEvent) and log.group_of(event) is group:
        # The line itself says more than the cluster can yet.
        label, states = None, {r: states[r] for r in states if r is not log.resource_of(event)}
    action = Action().clears(group.pinned, when=group.is_logging and any((owner, label, states)))
    if owner:
        action.includes(_owner(log, moment, group, owner))
    if label in {ONLINE, OFFLINE} or (label and len(group.members) == 1):
        for member in group.members:
            action.includes(_state(log, moment, member, label or "", member.state.is_(DELETED)))
    elif label:
        action.includes(_mixed_state(log, moment, group, label))
    for member, state in states.items():
        action.includes(_state(log, moment, member, state))
    return action


def _owner(log: Log, moment: Moment, group: Group, owner: Folded) -> Action:
    action = Action().needs("poll", group.owner.is_(owner))
    is_fresh = log.is_just_after(moment, events.NodeCrash, owner, DETECTION_SECONDS)
    is_homeless = [down(node).is_set for node in group.hosts]
    action.needs("failover", down(owner).is_unset, is_fresh, is_homeless)
    # A stopped group does not linger on the node that it was told to leave, and start there again.
    kinds, start = (
        (events.Stopped, events.MoveClusterGroup),
        log.next(moment, events.Started, group),
    )
    is_recent = any(log.is_just_after(moment, kind, group, PENDING_SECONDS) for kind in kinds)
    is_excused = is_recent or not group.is_logging or bool(start and start.node != owner)
    is_busy = (resource.state.is_(*RUNNING) for resource in group.members)
    action.needs("linger", group.left.is_not(owner), is_excused, *is_busy)
    action.clears(group.moved_unseen).clears(group.left, when=group.left.is_not(owner))
    for member in group.members:
        has_left = [member.started_on.is_not(owner), member.unnoticed_on.is_not(owner)]
        action.includes(noticed(member), when=has_left)
    return action


def _mixed_state(log: Log, moment: Moment, group: Group, label: str) -> Action:
    """A group is Failed if a member is, else Pending if one is, and else PartialOnline."""
    action, members = Action(), group.members
    for state in (label,) if label in {FAILED, PENDING} else (ONLINE, OFFLINE):
        action.needs(
            "poll", *(way for member in members for way in _may_show(log, moment, member, state))
        )
    excluded = {FAILED: (), PENDING: (FAILED,)}.get(label, (FAILED, STOPPING))
    for member in members:
        action.needs("poll", member.state.is_not(*excluded)).includes(noticed(member))
        is_starting = [label == PENDING, member.state.is_(STARTING)]
        action.includes(_seen_running(log, moment, member), when=label == PENDING)
        action.sets(member.polled, STARTING, is_starting)
    return action


def _seen_running(log: Log, moment: Moment, resource: Resource) -> Action:
    """Confirm a start, because a poll shows the resource as running.

    Shortly after a `Started` line, the poll may still be about that earlier start. It is then
    marked as ambiguous, so that it cannot excuse a much later write.
    """
    seen, start = moment.line.observed, log.next(moment, events.Started, resource)
    may_lag = log.is_just_after(moment, events.Started, resource, PENDING_SECONDS)
    is_clear = not may_lag or log.is_near(moment, start) or bool(seen and seen.owners)
    action = Action().clears(resource.unconfirmed)
    action.clears(resource.ambiguous, when=[is_clear, resource.state.is_(STARTING)])
    return action.sets(resource.ambiguous, when=[not is_clear, resource.unnoticed_on.is_set])


def _may_show(log: Log, moment: Moment, resource: Resource, label: str) -> list[Option]:
    """Return the conditions, any one of which lets a poll show a resource in a state.

    A poll can disagree with the application's lines, because the cluster learns of a start after
    the application does, and of a stop before it.
    """
    state, group, is_logging = resource.state, resource.group, resource.is_logging
    if label == PENDING:
        return [
            way
            for pending in (STARTING, STOPPING)
            for way in _may_show(log, moment, resource, pending)
        ]
    ways: list[Option] = [state.is_(label)]
    if label == ONLINE:
        ways = [
            [state.is_(ONLINE), resource.polled.is_not(STOPPING)],
            [is_logging, state.is_(STARTING)],
        ]
    elif label == STARTING and is_logging:
        is_new = log.is_just_after(moment, events.Started, resource, PENDING_SECONDS)
        ways.append([is_new, state.is_(ONLINE), resource.polled.is_(None, STARTING)])
    elif label == STOPPING and is_logging:
        is_near = log.is_near(moment, log.next(moment, events.Stopped, resource))
        reasons = is_near, resource.must_stop.is_set, group.target.is_set
        ways += resource.stale.is_(STOPPING), *([state.is_(ONLINE), reason] for reason in reasons)
    for node in log.nodes if label in RUNNING else ():
        is_fresh = log.is_just_after(moment, events.NodeCrash, node, DETECTION_SECONDS)
        ways.append([is_fresh, resource.stale.is_(label), group.owner.is_(node)])
    return ways


def _state(log: Log, moment: Moment, resource: Resource, label: str, *excuses: Option) -> Action:
    state, last = resource.state, resource.polled
    action = Action().needs("poll", *_may_show(log, moment, resource, label), *excuses)
    action.includes(noticed(resource)).clears(resource.gave_up_on)
    if label not in {*RUNNING, PENDING}:
        return action.clears(resource.stale)
    action.includes(_seen_running(log, moment, resource))
    if label in {ONLINE, STOPPING}:
        action.sets(last, label, when=state.is_(ONLINE, STARTING))
    else:
        action.sets(last, STARTING, when=state.is_(STARTING)).sets(last, STOPPING, last.is_(ONLINE))
    if label != ONLINE or not resource.is_logging:
        return action
    online = seen_online(log, moment, resource, "poll")
    is_old = (state.is_not(STARTING),)  # It was online before, or this is a stale state.
    online.guards = [
        Guard(g.name, (is_old, *g.options)) for g in online.guards if isinstance(g, Guard)
    ]
    action.includes(online, when=state.is_(STARTING, ONLINE))
    for node in resource.hosts:  # Where a lifetime has died, only a new one explains this poll.
        is_new = log.is_near(moment, log.next(moment, events.Started, (resource, node)))
        is_apart = resource.died_on(node).is_unset, resource.group.owner.is_not(node)
        action.needs("sign of life", *is_apart, is_new, resource.cause.is_set)
    return action.needs("request", ~resource.leave_by.is_below(moment.begin), state.is_not(ONLINE))
