"""Select the clauses that implement the choices of a reading."""

from collections.abc import Callable
from functools import partial

from clusckpt_model.names import Folded
from clusckpt_model.rules.capture import (
    ChangeHandler,
    IsChanged,
    IsWatched,
    capture_now,
    ignore_change,
    mark_dirty,
    mark_doubtful,
    require_new_restore,
)
from clusckpt_model.rules.clause import Transition
from clusckpt_model.rules.removal import (
    BackUp,
    Comparison,
    Deletion,
    backup_without_crypto,
    case_insensitive,
    case_sensitive,
    delete_leaving_copies,
    delete_with_copies,
    delete_with_trees,
    full_backup,
)
from clusckpt_model.rules.restore import (
    RequiredRestores,
    every_checkpoint,
    every_stored_copy,
    no_restores,
    unless_same_node,
)
from clusckpt_model.state import CheckpointKind, CheckpointName, Resource
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.readings import Reading


def select_capture(reading: Reading) -> ChangeHandler:
    """Return the handler for a change made while the resource is online (A1, A29, A39)."""
    return _handler(_capture_effect(reading), _watched_while_online(reading))


def select_recapture(reading: Reading) -> ChangeHandler:
    """Return the handler for a change that another resource's restore makes while online (A24)."""
    if reading.restore_triggers_capture:
        return select_capture(reading)
    if reading.restore_may_trigger_capture:
        return _handler(mark_doubtful, _watched_while_online(reading))
    return ignore_change


def select_pending_change(reading: Reading) -> ChangeHandler:
    """Return the handler for a change made while the resource is in a pending state (A3)."""
    if reading.overwrites_pending_changes:
        return require_new_restore
    if reading.may_capture_pending_changes:
        return _handler(mark_doubtful, _watched_while_pending(reading))
    return _handler(_capture_effect(reading), _watched_while_pending(reading))


def is_pending_change(resource: Resource, name: CheckpointName) -> bool:
    """Return whether the resource is going offline, or coming online with `name` restored."""
    if resource.state is ResourceState.ONLINE_PENDING:
        return name in resource.restored
    return resource.state is ResourceState.OFFLINE_PENDING


def select_required_restores(reading: Reading) -> RequiredRestores:
    """Return the clause that lists the restores required before a resource is online (A27)."""
    if reading.product.restore_when == "continuous":
        return no_restores
    required = every_checkpoint if reading.missing_copy_is_fatal else every_stored_copy
    return required if reading.product.restore_same_node else partial(unless_same_node, required)


def select_deletion(reading: Reading) -> Deletion:
    """Return the clause that deletes a resource (A32, A42)."""
    deletion = delete_with_copies if reading.deletes_atomically else delete_leaving_copies
    return partial(delete_with_trees, then=deletion) if reading.deletion_removes_keys else deletion


def select_backup(reading: Reading) -> BackUp:
    """Return the clause that creates a backup (A36)."""
    both = reading.backs_up_containers
    return full_backup if both else backup_without_crypto


def select_comparison(reading: Reading) -> Comparison:
    """Return the clause that normalizes checkpoint names for comparison (A9)."""
    caseless = reading.ignores_path_case
    return case_insensitive if caseless else case_sensitive


_Effect = Callable[[Transition, Folded, IsChanged, IsWatched], Transition]


def _handler(effect: _Effect, is_watched: IsWatched) -> ChangeHandler:
    """Return a handler that applies an effect to the watched checkpoints that changed."""

    def follow(transition: Transition, node: Folded, changed: IsChanged) -> Transition:
        return effect(transition, node, changed, is_watched)

    return follow


def _capture_effect(reading: Reading) -> _Effect:
    return capture_now if reading.captures_immediately else mark_dirty


def _watched_while_online(reading: Reading) -> IsWatched:
    """Return the test for checkpoints of online resources, extended as A29 and A39 require."""
    states = {ResourceState.ONLINE}
    if reading.captures_while_failed:
        states.add(ResourceState.FAILED)
    kinds = _watched_kinds(reading)
    return lambda resource, name: resource.state in states and name.kind in kinds


def _watched_while_pending(reading: Reading) -> IsWatched:
    kinds = _watched_kinds(reading)
    return lambda resource, name: is_pending_change(resource, name) and name.kind in kinds


def _watched_kinds(reading: Reading) -> frozenset[CheckpointKind]:
    if reading.monitors_containers:
        return frozenset(CheckpointKind)
    return frozenset({CheckpointKind.REGISTRY})
