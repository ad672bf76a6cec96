"""Actions for the events that the definition leaves out, such as backups and checkpoint lists.

They allow at least what the reference model does, but check few statuses. So the model has to
confirm a run that has one of them.

The event log's entry for a failed restore can be on a later line of its own. It excuses the start
that is in progress or the latest one, and only for a blocked key.
"""

from collections.abc import Iterator
from typing import Final, get_args

from clusckpt_model.backups import backup_id
from clusckpt_model.logs import lifetimes
from clusckpt_model.logs.actions import Action, Var
from clusckpt_model.logs.additions import copied_on_owner
from clusckpt_model.logs.checkpoint_rules import copied
from clusckpt_model.logs.cluster import (
    DELETED,
    FAILED,
    MAY_RESTART,
    OFFLINE,
    ONLINE,
    QUORUM_IS_FULL,
    Checkpoint,
    Log,
    Resource,
    container_path,
)
from clusckpt_model.logs.moments import Moment
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events

RARE_EVENTS: Final = frozenset(get_args(events.Hindrance)) | {
    events.BackupClusterDatabase,
    events.ClusterResourceControl,
    events.CreateClusterResource,
    events.DeleteClusterResource,
    events.LoseStoredCopy,
    events.QuorumChange,
    events.RecreateCheckpoints,
    events.RestoreClusterDatabase,
}


def cluster_changes(log: Log, moment: Moment) -> list[Action] | None:
    """Return the ways to take a line, or None if its event is not one of the rare ones."""
    event = moment.line.event
    action = Action(moment.line.event)
    if resource := log.resource_of(event):
        return _resource_changes(log, moment, resource)
    match event:
        case events.QuorumChange(quorum):
            action.sets(QUORUM_IS_FULL, quorum == "full" or None)
            if quorum == "lost":
                for node in log.nodes:
                    action.effects += lifetimes.crash(log, moment, node).effects
        case events.BackupClusterDatabase(path):
            for now, backup in _backed_up(log, path):
                action.sets(backup, now)
        case events.RestoreClusterDatabase(path):
            action.includes(_restored_database(log, moment, path))
        case _ if isinstance(event, events.Hindrance):
            is_open = isinstance(event, events.RegOpenKeyEx)
            action.sets(block(log, event), is_open or not getattr(event, "writable", True) or None)
        case _:
            return None
    return [action]


def _resource_changes(log: Log, moment: Moment, resource: Resource) -> list[Action] | None:
    event = moment.line.event
    action = Action(event)
    state = resource.state
    match event:
        case events.CreateClusterResource():
            named = resource, *resource.namesakes
            action.needs("request", [other.state.is_(DELETED) for other in named])
            action.sets(state, OFFLINE)
        case events.DeleteClusterResource():
            action.needs("request", state.is_(OFFLINE, FAILED))
            action.sets(state, DELETED)
            action.clears(resource.persistent_online, resource.state_before_end)
            for checkpoint in resource.checkpoints:
                action.clears(checkpoint.listed, checkpoint.has_copy)
        case events.ClusterResourceControl() if control_code(event.code).needs_all_access:
            return [*_list_changes(log, moment, event, resource)]
        case events.LoseStoredCopy(_, given):
            action.clears(*(checkpoint.has_copy for checkpoint in _named(resource, given)))
        case events.RecreateCheckpoints():
            for checkpoint in resource.checkpoints:
                action.includes(copied_on_owner(log, moment, checkpoint))
                for node in log.nodes:
                    exists = log.item(node, checkpoint.path).is_set
                    is_here = [resource.group.owner.is_(node), checkpoint.listed.is_set, exists]
                    action.includes(
                        _saved(log, checkpoint, node).clears(*checkpoint.deadlines), when=is_here
                    )
        case _:
            return None
    return [action]


def _named(resource: Resource, given: str | None) -> list[Checkpoint]:
    return [
        checkpoint
        for checkpoint in resource.checkpoints
        if fold(checkpoint.given) == fold(given or "")
    ]


def _saved(log: Log, checkpoint: Checkpoint, node: Folded) -> Action:
    return copied(log, checkpoint.path, node, checkpoint).sets(checkpoint.has_copy)


def _list_changes(
    log: Log, moment: Moment, event: events.ClusterResourceControl, resource: Resource
) -> Iterator[Action]:
    """An addition captures the key on the owner, and a deletion removes the stored copy."""
    added = [*log.added_paths(event)]
    if not added:
        for checkpoint in _named(resource, event.input):
            action = Action(event)
            action.needs("request", checkpoint.listed.is_set)
            action.clears(*checkpoint.deadlines)
            yield action.clears(
                checkpoint.listed, checkpoint.has_copy, checkpoint.restored, checkpoint.severed
            )
    for checkpoint in (
        checkpoint for checkpoint in resource.checkpoints if checkpoint.path in added
    ):
        for node in log.nodes:
            here = resource.group.owner.is_(node)
            exists = log.item(node, checkpoint.path).is_set
            action = Action(event).needs("request", [checkpoint.listed.is_unset, here, exists])
            action.needs("request", resource.state.is_not(DELETED))
            action.includes(_saved(log, checkpoint, node))
            action.includes(copied_on_owner(log, moment, checkpoint))
            action.sets(checkpoint.listed)
            yield action.sets(checkpoint.restored, when=resource.state.is_(ONLINE))


def _backed_up(log: Log, path: str) -> Iterator[tuple[Var, Var]]:
    """Yield each variable of the cluster database with its counterpart in a backup."""
    table = "backup", backup_id(path)
    for resource in log.resources.values():
        flags = (
            var
            for checkpoint in resource.checkpoints
            for var in (checkpoint.listed, checkpoint.has_copy)
        )
        yield from (
            (var, Var(table, var)) for var in (resource.state, resource.persistent_online, *flags)
        )
    for checkpoint in log.checkpoints:
        yield from (
            (e.value, e.var)
            for e in copied(log, checkpoint.path, checkpoint, (table, checkpoint)).effects
        )


def _restored_database(log: Log, moment: Moment, path: str) -> Action:
    """The other nodes leave, and the service restarts with every resource offline."""
    action = Action()
    backups = dict(_backed_up(log, path))
    for node in (node for node in log.nodes if node != moment.node):
        action.effects += lifetimes.crash(log, moment, node).effects
    for now, backup in backups.items():
        action.sets(now, backup)
    for resource in log.resources.values():
        state = backups[resource.state]
        group = resource.group
        action.needs("request", state.is_set)
        action.includes(lifetimes.logged_death(log, moment, resource, OFFLINE))
        action.sets(resource.state, DELETED, when=state.is_(DELETED))
        action.sets(resource.restart_hold, None if resource.is_logging else MAY_RESTART)
        action.clears(group.target)
        action.sets(group.busy_with, moment.first)
    return action


def blocked_path(log: Log, event: events.Hindrance) -> FoldedPath:
    """Return the key or container whose restore an event can prevent."""
    if isinstance(event, events.CryptSetProvParam):
        return container_path(event.container)
    return key_path(event.key, event.view, log.start.platform)


def block(log: Log, event: events.Hindrance) -> Var:
    """Return the variable that is set while a handle is open, or while access is denied."""
    is_handle = isinstance(event, events.RegOpenKeyEx | events.RegCloseKey)
    return Var("blocks", (fold(event.node), blocked_path(log, event), is_handle))
