"""Polls: the lines that show the state of a resource or of a group, or its owner.

A poll shows what the cluster knows, and that is not what the application's lines say: the cluster
learns of a start or a death after the application does, and of a stop before it.

A poll can excuse a lost write only by showing that the old lifetime is over. For example, A dies on
N1 without a line, and a poll shows it as Online. That could still be about the dead lifetime, so
it neither shows the death nor confirms a new start. With the owner N2, it would do both.
"""

from clusckpt_model.logs.actions import Action, Option, Test
from clusckpt_model.logs.cluster import (
    DELETED,
    FAILED,
    FAILED_TWICE,
    FAILURES,
    OFFLINE,
    ONLINE,
    PARTLY_ONLINE,
    PENDING,
    RUNNING,
    SHOWN_FOR_GROUP,
    STARTING,
    STOPPING,
    TERMINATED,
    Group,
    Log,
    Poll,
    Resource,
    down,
)
from clusckpt_model.logs.evidence import (
    may_die,
    may_lag_behind_start,
    may_precede_start,
    may_show_stop,
    outlives_failure,
)
from clusckpt_model.logs.lifetimes import noticed, seen_online, terminated
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.logs.news import ORDERLY, News
from clusckpt_model.names import Folded
from clusckpt_spec.formats import events


def polled(log: Log, moment: Moment, group: Group, news: News) -> Action:
    """Check what a line shows of a group.

    The labels Online and Offline hold for every member. Any other label holds for at least one, and
    `_mixed_state` checks it. The poll then removes the marks of the inferred steps that it shows.
    """
    (owner, label, states) = Poll.of(moment.line.observed, group)
    event = moment.line.event
    if isinstance(event, events.RunEvent) and log.group_of(event) is group:
        # The line itself says more than the cluster can yet.
        label = None
        states = {r: states[r] for r in states if r is not log.resource_of(event)}
    action = Action().clears(group.pinned, when=group.is_logging and any((owner, label, states)))
    if owner:
        action.includes(_owner(log, moment, group, owner))
        action.needs("arrival", not news.contradicts_move)
    if label in {ONLINE, OFFLINE} or (label and len(group.members) == 1):
        for member in group.members:
            action.includes(_state(log, moment, member, label or "", member.state.is_(DELETED)))
    elif label:
        action.includes(_mixed_state(log, moment, group, label))
    for member, state in states.items():
        action.includes(_state(log, moment, member, state))
    poll = Poll(owner, label, states)
    for member in group.members:
        if member_label := poll.label_of(member):
            action.includes(_shows_failure(moment, member, member_label, news))
            action.includes(_shows_death(log, moment, member, poll))
    if any(poll) and not group.is_logging:
        action.includes(_shows_failover(moment, group, news))
        action.sets(group.stays, news.stays or None)
    return action


def _owner(log: Log, moment: Moment, group: Group, owner: Folded) -> Action:
    """Check the owner that a poll shows.

    The cluster needs the detection time to notice a crash. So `1 NodeCrash N1`, `2 poll G N1`
    conforms, and `1 NodeCrash N1`, `100 poll G N1` violates. A new owner also shows that the
    lifetimes on the old one are over.
    """
    action = Action().needs("poll", group.owner.is_(owner))
    is_fresh = log.is_just_after(moment, events.NodeCrash, owner, log.detection_time)
    is_homeless = group.has_no_host_among(log.nodes)
    action.needs("failover", down(owner).is_unset, is_fresh, *is_homeless)
    # A stopped group does not linger on the node that it was told to leave, and start there again.
    kinds = (events.Stopped, events.MoveClusterGroup)
    start = log.next(moment, events.Started, group)
    is_recent = any(log.is_just_after(moment, kind, group, log.pending_time) for kind in kinds)
    is_excused = is_recent or not group.is_logging or bool(start and start.node != owner)
    is_busy = (resource.state.is_(*RUNNING) for resource in group.members)
    is_excused |= log.allows_failures and Poll.of(moment.line.observed, group).shows(FAILED)
    action.needs("linger", group.left.is_not(owner), is_excused, *is_busy)
    action.clears(group.new_owner_not_yet_logged, group.unseen_move)
    action.clears(group.left, when=group.left.is_not(owner))
    for member in group.members:
        has_left = [member.started_on.is_not(owner), member.unlogged_death_node.is_not(owner)]
        action.clears(member.unlogged_death_node, when=has_left)
        # If an earlier lifetime has ended on this owner without a line, the poll may show that it
        # never did. Then it does not show the end of the later one either.
        is_other_node = member.died_on(owner).is_(None, SHOWN_FOR_GROUP)
        action.includes(noticed(member), when=[*has_left, is_other_node])
    return action


def _mixed_state(log: Log, moment: Moment, group: Group, label: str) -> Action:
    """A group is Failed if a member is, else Pending if one is, and else PartialOnline.

    Some member must be able to show the label, and none may be in a state that outranks it. The
    label names no member, so it shows the end of a lifetime only if no other member can be meant.
    """
    action = Action()
    members = group.members
    for state in (label,) if label in {FAILED, PENDING} else (ONLINE, OFFLINE):
        action.needs("poll", *(*_may_show(log, moment, member, state) for member in members))
    excluded = {FAILED: (), PENDING: (FAILED,)}.get(label, (FAILED, STOPPING))
    is_one_log = sum(member.is_logging for member in members) == 1
    for member in members:
        action.needs(
            "poll", member.state.is_not(*excluded), [group.is_logging, member.state.is_(FAILED)]
        )
        is_about_it = is_one_log and not _may_be_about_sibling(log, moment, member, label)
        shown = noticed(member) if is_about_it else Action()
        if label == PENDING:
            shown.clears(member.start_not_yet_logged)
            shown.sets(member.polled, STARTING, member.state.is_(STARTING))
        action.includes(shown, when=_is_about_current_lifetime(log, moment, member, label))
        # If an application outlives this poll, only a later line can show its death.
        if member.is_logging:
            for node in member.hosts:
                is_last_need = not may_die(log, moment, member, node)
                action.clears(member.may_die, when=[is_last_need, member.started_on.is_(node)])
    return action


def _may_be_about_sibling(log: Log, moment: Moment, resource: Resource, label: str) -> bool:
    """Return whether a member without a log can explain the label of a group."""
    if label == PENDING and log.is_near(moment, log.next(moment, events.Started, resource)):
        return False
    return resource.has_sibling and label in {PENDING, PARTLY_ONLINE}


def _is_about_current_lifetime(
    log: Log, moment: Moment, resource: Resource, label: str
) -> Test | bool:
    """Return the condition under which a poll cannot be about a lifetime that has ended.

    After `1 Started A N1` and a death that no line logs, `30 poll A Online` may only mean that the
    cluster has not noticed the death. With the owner N2, or as Failed, the poll is news.
    """
    owner = Poll.of(moment.line.observed, resource.group).owner
    if label == PENDING and may_show_stop(log, moment, resource, owner):
        return False
    may_lag = label in {STARTING, PENDING} and may_lag_behind_start(log, moment, resource)
    last = log.last(moment, events.Started, resource)
    may_lag |= last is not None and not precedes(last, moment)  # It may be from before that start.
    if not (may_lag or label in {ONLINE, STOPPING}):
        return True
    return (
        resource.unlogged_death_node.is_not(owner)
        if owner
        else resource.unlogged_death_node.is_unset
    )


def _shows_failure(moment: Moment, resource: Resource, label: str, news: News) -> Action:
    """Record that a poll has shown a failure or a stop that no other line logs."""
    action = Action()
    unseen = resource.unpolled_change
    if resource in news.still_failed:  # It was not online since, so only a retry can have failed.
        action.needs("death", unseen.is_not(FAILED, FAILED_TWICE))
    is_restart = [resource in news.restarted, resource.state.is_(STARTING)]
    action.clears(unseen, when=label == FAILED)
    action.clears(unseen, when=is_restart)
    shows_stop = label != ONLINE and (resource.group.is_logging or news.change is not None)
    has_stopped = [shows_stop, unseen.is_(STOPPING)]
    action.sets(resource.group.busy_with, moment.first, when=[*has_stopped, news.change])
    return action.clears(unseen, when=has_stopped)


def _shows_failover(moment: Moment, group: Group, news: News) -> Action:
    """Require that the first poll after an inferred failover needs it, and record that it has."""
    if news.change is None:
        return Action().needs(
            "unlogged move", group.unpolled_change.is_unset, news.may_follow_change
        )
    is_shown = group.unpolled_change.is_(ORDERLY, news.change)
    action = Action().needs(
        "unlogged move", group.unpolled_change.is_unset, is_shown, news.may_follow_change
    )
    action.sets(group.busy_with, moment.first, when=is_shown)
    return action.clears(group.unpolled_change, when=is_shown)


def _shows_death(log: Log, moment: Moment, resource: Resource, poll: Poll) -> Action:
    """Let a poll state the end of a lifetime, so that a later write on its node is not from it.

    The poll must show the resource as down on that node. After a failover alone, the old process
    could still run on a node that the cluster has lost.

    So `1 Started A N1`, `2 poll A Failed`, `3 Started A N2`, `4 set N1 5` conforms, with an offline
    change. Without the poll, it violates.
    """
    action = Action()
    label = poll.label_of(resource)
    is_down = label == FAILED or (label == OFFLINE and poll.owner is not None)
    if label is None or not (is_down and resource.is_logging):
        return action
    # A group is Offline only if every member is, but Failed if any member is.
    is_about_it = resource in poll.states or label == OFFLINE or len(resource.group.members) == 1
    has_ended = [
        resource.state.is_(OFFLINE, FAILED),
        _is_about_current_lifetime(log, moment, resource, label),
    ]
    for node in resource.hosts:
        died_on = resource.died_on(node)
        is_here = [*has_ended, resource.group.owner.is_(node), died_on.is_set]
        action.sets(died_on, None if is_about_it else SHOWN_FOR_GROUP, when=is_here)
    return action


def _may_show(log: Log, moment: Moment, resource: Resource, label: str) -> list[Option]:
    """Return the conditions, any one of which lets a poll show a resource in a state.

    A poll may be ahead of the application's lines or behind them, but it never goes back.
    `1 Started A N1`, `2 poll A OnlinePending`, `3 poll A Online`, `4 Stopped A N1` conforms,
    because the cluster learns of a start late. With the two polls exchanged, it violates.
    """
    if label == PENDING:
        return [
            *_may_show(log, moment, resource, STARTING),
            *_may_show(log, moment, resource, STOPPING),
        ]
    if log.allows_failures and resource.has_no_log_or_checkpoint:
        # It can fail and restart at any time. But a poll shows it as Offline or OnlinePending only
        # while no logging dependent runs.
        if label not in {OFFLINE, STARTING}:
            always: Option = []
            return [always]
        users = (other for other in resource.dependents if other.is_logging)
        return [[other.state.is_not(ONLINE, STOPPING) for other in users]]
    ways = _shows_present_state(log, moment, resource, label)
    if label in RUNNING:
        ways += _shows_state_before_end(log, moment, resource, label)
    return ways


def _shows_present_state(log: Log, moment: Moment, resource: Resource, label: str) -> list[Option]:
    """Return the conditions, any one of which lets a label describe the resource's present state.

    In `1 Started A N1`, `2 poll A OfflinePending`, `3 Stopped A N1`, the application is still
    online at the poll, because the cluster learns of a stop first.

    One entry of the result must hold. An entry that is a list holds if all its conditions do.
    """
    state = resource.state
    group = resource.group
    is_logging = resource.is_logging
    is_online = state.is_(ONLINE)
    has_ended = state.is_(OFFLINE, FAILED)
    # While it cleans up, the cluster shows a failed resource as OfflinePending, Failed or Offline.
    may_have_failed = [
        log.allows_failures,
        group.is_logging or resource.state_before_end.is_set,
        has_ended,
    ]
    ways: list[Option] = [state.is_(label)]
    if label == ONLINE:
        ways = [[is_online, resource.polled.is_not(STOPPING)], [is_logging, state.is_(STARTING)]]
    elif label == STARTING:
        ways.append([is_logging, is_online, resource.polled.is_(None, STARTING)])
    elif label == STOPPING:
        ways += (
            [is_logging, is_online],
            [is_logging, resource.state_before_end.is_(STOPPING)],
            may_have_failed,
        )
        ways.append([resource.unpolled_change.is_(*FAILURES), has_ended])
    elif label == FAILED:
        is_outlived = log.allows_failures and outlives_failure(log, moment, resource)
        fails_while_online = [is_online, is_outlived or resource.must_stop.is_(TERMINATED)]
        ways += [fails_while_online, may_have_failed]
    else:  # OFFLINE
        ways.append([log.allows_failures, has_ended])
    return ways


def _shows_state_before_end(
    log: Log, moment: Moment, resource: Resource, label: str
) -> list[Option]:
    """Return the conditions under which the cluster has not yet noticed that a lifetime is over.

    In `1 Started A N1`, `2 Died A`, `3 poll A Online`, the poll is about the dead lifetime.
    """
    is_logging = resource.is_logging
    ways: list[Option] = []
    earlier = [*RUNNING] if is_logging else [label]
    if is_logging and label == STOPPING:  # It may clean up after a poll of Failed.
        earlier.append(FAILED)
    was_running = resource.state_before_end.is_(*earlier)
    for node in log.nodes:
        is_fresh = log.is_just_after(moment, events.NodeCrash, node, log.detection_time)
        ways.append([is_fresh, was_running, resource.group.owner.is_(node)])
    kinds = events.Died, events.FailClusterResource
    is_fresh = any(log.is_just_after(moment, kind, resource, log.detection_time) for kind in kinds)
    # What a call observes itself comes after its effect.
    is_fresh &= not isinstance(moment.line.event, events.FailClusterResource)
    is_current = _is_about_current_lifetime(log, moment, resource, label)
    return [*ways, [is_fresh, was_running], isinstance(is_current, Test) and ~is_current]


def _state(log: Log, moment: Moment, resource: Resource, label: str, *excuses: Option) -> Action:
    """Check the state that a poll shows for one resource, and record what follows from it.

    A poll of a running state confirms a start that no line has logged, and `polled` keeps a later
    poll from showing an earlier state of that run. A poll of Failed while the application still
    runs means that it is being terminated.
    """
    state = resource.state
    last = resource.polled
    action = Action().needs("poll", *_may_show(log, moment, resource, label), *excuses)
    action.clears(resource.gave_up_on)
    shown = noticed(resource)
    is_current = _is_about_current_lifetime(log, moment, resource, label)
    if label not in {*RUNNING, PENDING}:
        action.includes(terminated(resource), when=[label == FAILED, state.is_(ONLINE)])
        action.includes(shown, when=is_current)
        # The cluster knows of the end now, so a later poll of Online shows a restart.
        was_running = resource.state_before_end.is_(STARTING, ONLINE)
        action.sets(resource.state_before_end, FAILED, when=[label == FAILED, was_running])
        return action.clears(resource.state_before_end, when=label == OFFLINE)
    shown.clears(resource.start_not_yet_logged)
    if label in {ONLINE, STOPPING}:
        shown.sets(last, label, when=state.is_(ONLINE, STARTING))
    else:
        shown.sets(last, STARTING, when=state.is_(STARTING))
        shown.sets(last, STOPPING, last.is_(ONLINE))
    if label == ONLINE and resource.providers and not resource.is_logging:
        action.includes(_has_outlasted_providers(resource))
    if label == ONLINE and isinstance(is_current, Test):
        action.includes(_is_alive(log, moment, resource, is_current))
        if resource.is_logging:
            online = seen_online(log, moment, resource, "poll", state.is_not(STARTING), ~is_current)
            shown.includes(online, when=state.is_(STARTING))
    return action.includes(shown, when=is_current)


def _has_outlasted_providers(resource: Resource) -> Action:
    """Cancel the stop that a failed provider has caused, once both are seen online again.

    Otherwise that stop and a restart could come at any later time, and overwrite any write.
    """
    is_over = [resource.restart_hold.is_unset, resource.unpolled_change.is_unset]
    is_over.append(resource.must_stop.is_not(TERMINATED))
    for provider in resource.providers:
        is_over += provider.state.is_(ONLINE), provider.must_stop.is_unset
    return Action().clears(resource.must_stop, when=is_over)


def _is_alive(log: Log, moment: Moment, resource: Resource, is_current: Test) -> Action:
    """Take a poll of Online as a sign of life, unless it may be about the next lifetime.

    A death may go unnoticed for the detection time. So a poll at second 200 shows that every
    capture which was due by second 140 has happened.
    """
    owner = Poll.of(moment.line.observed, resource.group).owner
    action = Action()
    is_next = any(
        may_precede_start(log, moment, confirming, owner)
        for confirming in resource.confirming_resources
    )
    since = moment.begin - log.detection_time - log.skew
    is_recent = [~checkpoint.missed.is_below(since) for checkpoint in resource.checkpoints]
    action.needs("sign of life", is_current, is_recent, is_next)
    # A start that logs no `Started` in time is the old lifetime, if no line states its end.
    if resource.is_logging:
        for node in resource.hosts:
            is_old = [resource.group.owner.is_(node), resource.died_on(node).is_set]
            is_overdue = resource.started_by.is_below(moment.begin)
            action.needs("sign of life", ~is_overdue, *(~test for test in is_old))
    return action.needs(
        "request", ~resource.leave_by.is_below(moment.begin), resource.state.is_not(ONLINE)
    )
