"""Clauses for deleting resources and checkpoints, creating backups and comparing names."""

from collections.abc import Callable, Collection
from dataclasses import replace

from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import delete_key
from clusckpt_model.rules.clause import clause
from clusckpt_model.state import (
    PROGRESS_FIELDS,
    STOPPED,
    Backup,
    CheckpointName,
    ClusterState,
    Container,
)
from clusckpt_spec.register.record import RuleID

type Deletion = Callable[[ClusterState, Folded], ClusterState]
"""A clause that returns the state after a resource is deleted."""

type BackUp = Callable[[ClusterState], Backup]
"""A clause that creates a backup of the cluster database."""

type Comparison = Callable[[str], Folded]
"""A clause that normalizes a checkpoint name for comparison."""


@clause(RuleID.DELETED_WITH_RESOURCE)
def delete_with_copies(state: ClusterState, resource: Folded) -> ClusterState:
    """Delete a resource, its checkpoint list and its stored copies, but no registry keys (A32).

    CKPT-DELETED-WITH-RESOURCE: "If the resource is deleted, the checkpoint is deleted."
    """
    copies = state.copies
    for name in state.resources[resource].checkpoints:
        copies = copies.discard((resource, name))
    return replace(state, resources=state.resources.remove(resource), copies=copies)


def delete_with_trees(
    state: ClusterState, resource: Folded, then: Deletion = delete_with_copies
) -> ClusterState:
    """Delete the registry trees of a resource on its owner (A32), and `then` the resource."""
    node = state.owner_of(resource)
    registry = state.nodes[node].registry
    for entry in state.resources[resource].checkpoints.values():
        if entry.root:
            registry = delete_key(registry, entry.root)
    return then(state.with_registry(node, registry), resource)


def delete_leaving_copies(state: ClusterState, resource: Folded) -> ClusterState:
    """Delete a resource and its checkpoint list. A later step drops the stored copies (A42)."""
    return replace(state, resources=state.resources.remove(resource))


def without_copies(state: ClusterState, resource: Folded) -> ClusterState:
    """Return the state without the stored copies that a deleted resource left behind."""
    copies = state.copies
    for key in state.copies:
        if key[0] == resource:
            copies = copies.discard(key)
    return replace(state, copies=copies)


@clause(RuleID.IN_BACKUP)
def full_backup(state: ClusterState) -> Backup:
    """Return a backup of every resource, checkpoint list and stored copy.

    CKPT-IN-BACKUP: "Checkpoints are included in backups created by the BackupClusterDatabase
    function."
    """
    return Backup(resources=state.resources, copies=state.copies)


def backup_without_crypto(state: ClusterState) -> Backup:
    """Return a backup that omits the stored copies of crypto checkpoints (A36)."""
    copies = state.copies
    for key, copy in state.copies.items():
        if isinstance(copy, Container):
            copies = copies.remove(key)
    return replace(full_backup(state), copies=copies)


@clause(RuleID.NAMES_CASELESS)
def case_insensitive(given: str) -> Folded:
    """Normalize a checkpoint name so that case is ignored (A9)."""
    return fold(given)


def case_sensitive(given: str) -> Folded:
    """Leave a checkpoint name unchanged, so that case matters (A9)."""
    return Folded(given)


def without_checkpoint(
    state: ClusterState, resource: Folded, name: CheckpointName, *, keeps_copy: bool = False
) -> ClusterState:
    """Return the state without a checkpoint's list entry and stored copy.

    With `keeps_copy`, the stored copy remains until the resource stops (A33).
    """
    entry = state.resources[resource]
    kept = replace(
        entry,
        checkpoints=entry.checkpoints.discard(name),
        snapshots=entry.snapshots.discard(name),
        **{kind: getattr(entry, kind) - {name} for kind in PROGRESS_FIELDS},
    )
    copies = state.copies
    if not keeps_copy or entry.state in STOPPED:
        copies = copies.discard((resource, name))
    return replace(state.with_resource(resource, kept), copies=copies)


def without_unlisted(state: ClusterState, resources: Collection[Folded]) -> ClusterState:
    """Return the state without the stored copies of some resources' removed checkpoints (A33)."""
    copies = state.copies
    for resource, name in state.copies:
        if resource in resources and name not in state.resources[resource].checkpoints:
            copies = copies.discard((resource, name))
    return replace(state, copies=copies)
