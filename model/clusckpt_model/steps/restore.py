"""The restores that happen while a resource comes online: their order, failures and results.

A restore may fail if the tree or container is blocked (A25), and fails if the stored copy is
missing (A27). The reading decides whether the resource then fails or still comes online. Each
blocked restore that fails logs an event, so `Transition.logged` tells the two results apart.

Restores commute if their roots are disjoint or their stored copies agree on the overlap, so the
model tries only one order for them. If copies disagree, it explores every order, because the
documents do not specify one (A22).
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from clusckpt_model.blocking import blocked_keys
from clusckpt_model.components import connected_components
from clusckpt_model.names import Folded, lies_under
from clusckpt_model.registry import RegistryKey, find
from clusckpt_model.rules import Change, LogEntry, Move, Part, Rulebook, Transition
from clusckpt_model.rules.clause import MoveArgument, clause
from clusckpt_model.rules.restore import find_blocker, with_restored
from clusckpt_model.state import Checkpoint, CheckpointKind, ClusterState
from clusckpt_model.steps.elementary import (
    complete_online,
    may_complete_online,
    sorted_checkpoints,
    stop_resource,
)
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.register.record import RuleID

REGISTRY_RESTORE_FAILED = 1024
CRYPTO_RESTORE_FAILED = 1121
"""The IDs of events CP_REG_CKPT_RESTORE_FAILED and CP_CRYPTO_CKPT_RESTORE_FAILED."""


def unrestored(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """Return the checkpoints that a resource still has to restore, sorted by name."""
    resource = state.resources[name]
    if resource.state not in (ResourceState.ONLINE_PENDING, ResourceState.ONLINE):
        return []
    required = rules.restores(state, name)
    if resource.state is ResourceState.ONLINE:
        required = frozenset(entry for entry in required if (name, entry) in state.copies)
    return [
        entry
        for entry in sorted_checkpoints(resource)
        if entry.name in required and entry.name not in resource.restored
    ]


def restorable(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """Return the unrestored checkpoints, plus changed ones that may be restored again (A3)."""
    resource = state.resources[name]
    again = []
    if resource.state is ResourceState.ONLINE_PENDING and rules.reading.may_capture_pending_changes:
        again = [
            entry
            for entry in sorted_checkpoints(resource)
            if entry.name in resource.doubtful & resource.restored
            if (name, entry.name) in state.copies
        ]
    return unrestored(rules, state, name) + again


def try_restore(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: Checkpoint
) -> list[Transition]:
    """Return the results of restoring a checkpoint: success first, then any possible failures.

    If restores are all-or-nothing, the remaining ones are tried with it (A26). Such a batch fails
    on any one of its blocked checkpoints, or on all of them.
    """
    batch = [checkpoint]
    if rules.reading.restores_all_or_nothing:
        others = unrestored(rules, transition.state, name)
        batch += [other for other in others if other.name != checkpoint.name]
    missing = [entry.name for entry in batch if (name, entry.name) not in transition.state.copies]
    if missing:
        return [_fail_resource(transition, name, Move("miss_copy", (name, missing[0])))]
    node = rules.target(transition.state, name)
    blocked = [
        (entry, Move("fail_restore", (name, entry.name, *cause)))
        for entry in batch
        if (cause := restore_blocker(rules, transition.state, name, node, entry)) is not None
    ]
    restored = transition
    for entry in batch:
        restored = rules.restore(restored, name, entry)
    results = [_clear_failures(restored, name, batch)]
    for failing in [[failure] for failure in blocked] + ([blocked] if len(blocked) > 1 else []):
        failed = transition
        for entry, move in failing:
            failed = _restore_failed(rules, failed, name, entry, move)
        results.append(_skip_batch(rules, failed, name, batch))
    return results


@clause(RuleID.RESTORE_BEFORE_ONLINE)
def _restore_failed(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: Checkpoint, move: Move
) -> Transition:
    """Log event 1024 or 1121, then fail the resource or continue, as the reading says (A25).

    Event 1024: "The resource may not function correctly."
    """
    transition = transition.log(failure_log_entry(name, checkpoint))
    if not rules.survives_failures:
        return _fail_resource(transition, name, move)
    resource = transition.state.resources[name]
    restored = resource.restored | {checkpoint.name}
    if rules.reading.keeps_copy_after_failed_restore:
        resource = replace(resource, failed=resource.failed | {checkpoint.name})
    changed = transition.state.with_resource(name, resource)
    return transition.to(with_restored(changed, name, restored), move=move)


def _fail_resource(transition: Transition, name: Folded, move: Move) -> Transition:
    """Put the resource into the failed state, unless an earlier failure already did."""
    resource = transition.state.resources[name]
    if resource.state is ResourceState.FAILED:
        return transition
    change = Change(Part.STATE, name, RuleID.RESTORE_BEFORE_ONLINE)
    failed = stop_resource(transition.state, name, ResourceState.FAILED)
    return transition.to(failed, change, move=move)


def _skip_batch(
    rules: Rulebook, transition: Transition, name: Folded, batch: list[Checkpoint]
) -> Transition:
    """Mark a failed batch as done, so that its other restores are not retried (A26).

    None of them has succeeded, so all their stored copies are kept if the reading says so (A28).
    """
    resource = transition.state.resources[name]
    if not rules.survives_failures or resource.state is ResourceState.FAILED:
        return transition
    names = {entry.name for entry in batch}
    kept = names if rules.reading.keeps_copy_after_failed_restore else set()
    skipped = replace(resource, restored=resource.restored | names, failed=resource.failed | kept)
    return transition.to(transition.state.with_resource(name, skipped))


def _clear_failures(transition: Transition, name: Folded, batch: list[Checkpoint]) -> Transition:
    resource = transition.state.resources[name]
    if not resource.failed:
        return transition
    failed = resource.failed - {entry.name for entry in batch}
    return transition.to(transition.state.with_resource(name, replace(resource, failed=failed)))


def restore_blocker(
    rules: Rulebook, state: ClusterState, name: Folded, node: Folded, checkpoint: Checkpoint
) -> tuple[MoveArgument, ...] | None:
    """Return what can make a restore on a node fail, in the format of `find_blocker`.

    Open keys never block a product that forces its restores, but keys without write access can.
    """
    cause = find_blocker(state, name, node, checkpoint)
    if not cause or not rules.reading.product.restore_force:
        return cause
    host = state.nodes[node]
    denied = [key for key in blocked_keys(host, checkpoint.folded_root) if key in host.denied]
    return (denied[0],) if denied else None


def failure_log_entry(name: Folded, checkpoint: Checkpoint) -> LogEntry:
    """Return the event log entry for a failed restore."""
    registry = checkpoint.name.kind is CheckpointKind.REGISTRY
    number = REGISTRY_RESTORE_FAILED if registry else CRYPTO_RESTORE_FAILED
    return LogEntry(number, name, checkpoint.given)


MAX_ORDERS = 4096
"""The most distinct results to explore when restores can fail or their order matters."""


class TooManyOrders(Exception):
    """The possible orders and failures of restores have more than `MAX_ORDERS` results."""


def distinct(transitions: Iterable[Transition], name: Folded) -> frozenset[Transition]:
    """Keep the first transition for each state and event log that bringing `name` online reaches.

    Raises:
        TooManyOrders: if more than `MAX_ORDERS` remain.
    """
    reached: dict[tuple[ClusterState, frozenset[LogEntry]], Transition] = {}
    for transition in transitions:
        reached.setdefault((transition.state, transition.logged), transition)
        if len(reached) > MAX_ORDERS:
            message = f"more than {MAX_ORDERS} outcomes are possible when {name} comes online"
            raise TooManyOrders(message)
    return frozenset(reached.values())


def finish_online(rules: Rulebook, transition: Transition, name: Folded) -> frozenset[Transition]:
    """Return every way in which an online pending resource can finish its restores.

    Afterwards the resource is online, failed, or waiting for a dependency.
    """
    waited = rules.waits(transition.state, name)
    before = [entry for entry in unrestored(rules, transition.state, name) if entry.name in waited]
    ends: frozenset[Transition] = frozenset()
    for end in _restore_in_every_order(rules, frozenset({transition}), name, before):
        online = end
        if may_complete_online(rules, end.state, name):
            online = complete_online(rules, end, name)
        late = unrestored(rules, online.state, name)
        ends |= _restore_in_every_order(rules, frozenset({online}), name, late)
    return ends


def _restore_in_every_order(
    rules: Rulebook, transitions: frozenset[Transition], name: Folded, missing: Iterable[Checkpoint]
) -> frozenset[Transition]:
    ends: set[Transition] = set()
    for transition in transitions:
        reached = frozenset({transition})
        for overlapping in _order_dependent_sets(transition.state, name, missing):
            for _ in overlapping:
                reached = distinct(_restore_next(rules, reached, name, overlapping), name)
        ends |= reached
    return frozenset(ends)


def _restore_next(
    rules: Rulebook, transitions: frozenset[Transition], name: Folded, overlapping: list[Checkpoint]
) -> Iterator[Transition]:
    """Extend each transition by each result of each possible next restore.

    A transition with nothing left to restore, for example after a fatal failure, is kept as it is.
    """
    for transition in transitions:
        waiting = {entry.name for entry in unrestored(rules, transition.state, name)}
        left = [entry for entry in overlapping if entry.name in waiting]
        if not left:
            yield transition
        for checkpoint in left:
            yield from try_restore(rules, transition, name, checkpoint)


def _order_dependent_sets(
    state: ClusterState, name: Folded, checkpoints: Iterable[Checkpoint]
) -> list[list[Checkpoint]]:
    """Partition checkpoints into sorted sets, so that order matters only within a set."""
    ordered = sorted(checkpoints, key=lambda entry: entry.name)
    edges = [
        (first, second)
        for index, first in enumerate(ordered)
        for second in ordered[index:]
        if first is second or _disagree(state, name, first, second)
    ]
    return sorted(
        (sorted(part, key=lambda entry: entry.name) for part in connected_components(edges)),
        key=lambda part: part[0].name,
    )


def _disagree(state: ClusterState, name: Folded, first: Checkpoint, second: Checkpoint) -> bool:
    """Return whether the stored copies of two checkpoints differ where their roots overlap."""
    outer, inner = sorted((first, second), key=lambda entry: len(entry.root))
    if not outer.root or not lies_under(outer.folded_root, inner.folded_root):
        return False
    outer_copy = state.copies.get((name, outer.name))
    inner_copy = state.copies.get((name, inner.name))
    if not isinstance(outer_copy, RegistryKey) or inner_copy is None:
        return outer_copy is not None and inner_copy is not None
    return find(outer_copy, inner.root[len(outer.root) :]) != inner_copy
