"""Actions for the lines that log an internal step of the Cluster service, such as a restore.

Such a line is taken as the hidden step that it names. A log need not have every step, so the hidden
steps stay possible too. A line has another way only where the model allows a step that the guards
leave out, such as a capture that changes nothing.

For example, after a `DllOnline` line the start is over, so its restore has happened. A later read
of the node's old data is then a violation in every order that the times allow.
"""

from collections.abc import Iterator, Sequence

from clusckpt_model.logs.actions import Action, Option
from clusckpt_model.logs.cluster import (
    OFFLINE,
    QUORUM_IS_FULL,
    STOPPING,
    Checkpoint,
    Group,
    Log,
    Resource,
    down,
)
from clusckpt_model.logs.lifetimes import ended, seen_online
from clusckpt_model.logs.moments import Moment
from clusckpt_model.names import fold
from clusckpt_spec.formats import events


def logged_step(
    log: Log, moment: Moment, hidden: Sequence[Action], *, may_fail: bool
) -> Iterator[Action]:
    """Yield the ways to take a line of the service. With `may_fail`, a restore may be blocked."""
    event = moment.line.event
    named = [step for step in hidden if _names(step.event) == _names(event)]
    resource = log.resource_of(event)
    group = log.group_of(event)
    for step in named:
        action = Action(event).includes(step)
        if group and isinstance(event, events.FailoverClusterGroup):
            action.clears(group.unseen_move)
        yield action
    if group and isinstance(event, events.FailbackClusterGroup):
        for start in failbacks(log, group):
            yield Action(event).includes(start).sets(group.busy_with, moment.first)
    elif resource and isinstance(event, events.DllTerminate):
        action = Action(event).needs("stop", resource.state.is_(STOPPING))
        yield action.includes(ended(resource, OFFLINE))
    elif resource and resource.is_logging and isinstance(event, events.DllOnline):
        yield Action(event).includes(seen_online(log, moment, resource, "started"))
    elif resource and resource.is_logging and isinstance(event, events.TakeOffline):
        yield Action(event)  # The stop begins at `Stopped`.
    elif not named:
        yield Action(event)
    elif resource and hasattr(event, "checkpoint"):
        yield from _without_transfer(log, event, resource, may_fail=may_fail)


def _names(event: events.Event) -> tuple[object, ...]:
    fields = ("resource", "checkpoint", "group", "node")
    return type(event), *(fold(getattr(event, field, None) or "") for field in fields)


def _without_transfer(
    log: Log, event: events.AnyEvent, resource: Resource, *, may_fail: bool
) -> Iterator[Action]:
    """Yield the ways in which a restore or a capture can copy nothing."""
    rules = log.rules
    given = fold(getattr(event, "checkpoint", ""))
    has_more_steps = rules.has_side_effects or rules.of_product or rules.captures_any_time
    for checkpoint in (entry for entry in resource.checkpoints if fold(entry.given) == given):
        if isinstance(event, events.RestoreCheckpoint):
            is_void = has_more_steps or may_fail
            yield Action(event).needs("restore", is_void, checkpoint.has_copy.is_unset)
        else:
            yield Action(event).needs("capture", has_more_steps, *_is_void(log, event, checkpoint))


def _is_void(log: Log, event: events.Event, checkpoint: Checkpoint) -> Iterator[Option]:
    """Yield the conditions under which a running resource has nothing that it could capture."""
    is_second_half = isinstance(event, events.StoreSnapshot)
    due = checkpoint.snapshot_due if is_second_half else checkpoint.due
    owner = checkpoint.resource.group.owner
    is_running = checkpoint.restored.is_set
    for reason in (due.is_unset, checkpoint.severed.is_set, QUORUM_IS_FULL.is_set):
        yield [is_running, reason]
    for node in log.nodes:
        yield [is_running, owner.is_(node), log.item(node, checkpoint.path).is_unset]


def failbacks(log: Log, group: Group) -> Iterator[Action]:
    """Yield the steps that begin the return of a group to a node that it prefers to its owner."""
    preferred = log.start.groups[fold(group.name)].preferred
    for rank, node in enumerate(preferred):
        is_better = [node in group.hosts, group.owner.is_not(*preferred[: rank + 1])]
        action = Action()
        if log.allows_failures:  # Like a failover, it is reported, and replayed step by step.
            move = events.MoveClusterGroup(group.name, log.start.nodes[node].name)
            action = Action(move, is_inferred=True)
        action.needs("move", [*is_better, down(node).is_unset, group.target.is_unset])
        yield action.sets(group.target, node)
