"""Handlers for quorum failures, lost stored copies, and cluster database backups.

BackupClusterDatabase and RestoreClusterDatabase were removed in Windows Server 2008. Since then
they do nothing and return ERROR_CALL_NOT_IMPLEMENTED (A43).
"""

from dataclasses import replace

from clusckpt_model.backups import backup_id, has_file_name
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Change, Move, Part, Rulebook, Transition
from clusckpt_model.rules.capture import local_copy, store_copy
from clusckpt_model.rules.clause import clause
from clusckpt_model.rules.restore import without_overlapping_restores
from clusckpt_model.state import Backup, CheckpointName, ClusterState, Quorum
from clusckpt_model.steps.elementary import crash, sorted_checkpoints, stop_resource
from clusckpt_model.steps.outcome import Outcome, outcome, precondition_failure, refusals, unchanged
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    BackupClusterDatabase,
    LoseStoredCopy,
    QuorumChange,
    RecreateCheckpoints,
    RestoreClusterDatabase,
)
from clusckpt_spec.register.record import RuleID

_NO_OUTCOMES: frozenset[Outcome] = frozenset()


def change_quorum(_: Rulebook, state: ClusterState, event: QuorumChange) -> frozenset[Outcome]:
    """Handle QuorumChange: the quorum becomes full, is lost, or returns.

    KB251284: with a full quorum disk "changes to the cluster registry will be prevented". If the
    quorum is lost, every node leaves the cluster and its resources are terminated.
    """
    quorum = Quorum(event.quorum)
    transition = Transition(replace(state, quorum=quorum))
    if quorum is Quorum.LOST:
        for node in sorted(name for name, member in state.nodes.items() if member.up):
            transition = crash(transition, node)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, RuleID.FAILOVER)})


def lose_copy(rules: Rulebook, state: ClusterState, event: LoseStoredCopy) -> frozenset[Outcome]:
    """Handle LoseStoredCopy: the stored copy disappears, but its list entry remains (A27)."""
    name = fold(event.resource)
    if name not in state.resources:
        return _NO_OUTCOMES
    return frozenset(
        _copy_lost(rules, state, name, checkpoint.name)
        for checkpoint in state.resources[name].checkpoints.values()
        if rules.names(event.checkpoint, checkpoint)
    )


def _copy_lost(
    rules: Rulebook, state: ClusterState, name: Folded, checkpoint: CheckpointName
) -> Outcome:
    rule = RuleID.RESTORE_BEFORE_ONLINE
    if (name, checkpoint) not in state.copies:
        return Outcome(Status.ERROR_SUCCESS, state, rule)
    after = replace(state, copies=state.copies.remove((name, checkpoint)))
    if rules.reading.overwrites_pending_changes:
        after = without_overlapping_restores(after, name, checkpoint)
    resource = after.resources[name]
    changed = replace(
        resource, restored=resource.restored - {checkpoint}, saved=resource.saved - {checkpoint}
    )
    after = after.with_resource(name, changed)
    move = Move("lose_copy", (name, checkpoint))
    transition = Transition(state).to(after, Change(Part.COPY, name, rule, checkpoint), move=move)
    return outcome(Status.ERROR_SUCCESS, transition, rule)


def recreate_checkpoints(
    _: Rulebook, state: ClusterState, event: RecreateCheckpoints
) -> frozenset[Outcome]:
    """Handle RecreateCheckpoints: the Cluster Server Recovery Utility recreates every copy.

    "Each checkpoint file is populated with the current value of the appropriate registry key from
    the node that currently owns the resource", regardless of the state of the resource.
    """
    name = fold(event.resource)
    rule = RuleID.KB_CAPTURE_AT_ADD
    if failure := precondition_failure(state, name, rule):
        return failure
    owner = state.owner_of(name)
    if not state.nodes[owner].up or state.quorum is not Quorum.ONLINE:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    transition = Transition(state).to(state, move=Move("recreate", (name,)))
    for checkpoint in sorted_checkpoints(state.resources[name]):
        copy = local_copy(state, owner, checkpoint)
        if copy is not None:
            transition = store_copy(transition, name, checkpoint, copy, rule)
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


def back_up(
    rules: Rulebook, state: ClusterState, event: BackupClusterDatabase
) -> frozenset[Outcome]:
    """Handle BackupClusterDatabase. An earlier backup at the same path is overwritten."""
    rule = RuleID.IN_BACKUP
    if _backup_api_removed(rules):
        return unchanged(Status.ERROR_CALL_NOT_IMPLEMENTED, state, rule)
    if failure := refusals(
        state,
        rule,
        (has_file_name(event.path), Status.ERROR_DIRECTORY),
        (not state.is_served, Status.UNSPECIFIED_FAILURE),
    ):
        return failure
    backups = state.backups.insert(backup_id(event.path), rules.backup(state))
    transition = Transition(state).to(replace(state, backups=backups), move=Move("backup"))
    return frozenset({outcome(Status.ERROR_SUCCESS, transition, rule)})


def restore_backup(
    rules: Rulebook, state: ClusterState, event: RestoreClusterDatabase
) -> frozenset[Outcome]:
    """Handle RestoreClusterDatabase. Unless it is forced, every other node must be down.

    The Cluster service restarts on the node and forms the cluster. The other nodes receive the
    database when they join. Windows keeps the persistent states in the database. No document
    requires that of a product, whose resources may all stay offline until they are asked to start.
    """
    node = fold(event.node)
    rule = RuleID.RESTORE_DATABASE
    backup = state.backups.get(backup_id(event.path))
    others = sorted(name for name, other in state.nodes.items() if other.up and name != node)
    if _backup_api_removed(rules):
        return unchanged(Status.ERROR_CALL_NOT_IMPLEMENTED, state, rule)
    failure = refusals(
        state,
        rule,
        (bool(others) and not event.force, Status.ERROR_CLUSTER_NODE_UP),
        (state.quorum is Quorum.LOST, Status.ERROR_QUORUM_DISK_NOT_FOUND),
        (backup is None or not state.nodes[node].up, Status.UNSPECIFIED_FAILURE),
    )
    if failure or backup is None:
        return failure
    transition = Transition(state)
    for other in others:
        transition = crash(transition, other)
    transition = transition.to(transition.state, move=Move("restore_database", (node,)))
    loaded = [backup, _without_persistent_states(backup)] if rules.of_product else [backup]
    return frozenset(
        outcome(Status.ERROR_SUCCESS, _load_backup(transition, database), rule)
        for database in loaded
    )


def _without_persistent_states(backup: Backup) -> Backup:
    resources = backup.resources
    for name, resource in backup.resources.items():
        resources = resources.insert(name, replace(resource, persistent_online=False))
    return replace(backup, resources=resources)


@clause(RuleID.RESTORE_DATABASE, RuleID.IN_BACKUP)
def _load_backup(transition: Transition, backup: Backup) -> Transition:
    """Replace the database with a backup. The service restarts, so every resource is offline.

    The restart also abandons every move.
    """
    state = replace(transition.state, resources=backup.resources, copies=backup.copies)
    for group in state.groups:
        state = state.with_target(group, None)
    for name in backup.resources:
        state = stop_resource(state, name, ResourceState.OFFLINE)
    changes = [
        Change(part, name, RuleID.RESTORE_DATABASE)
        for name in backup.resources
        for part in (Part.STATE, Part.LIST, Part.COPY)
    ]
    return transition.to(state, *changes)


def _backup_api_removed(rules: Rulebook) -> bool:
    return rules.reading.is_since_2008
