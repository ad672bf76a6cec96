"""Monitors for key container restores, and for the log entries of failed restores.

Event 1024 says: "Make sure that no other processes have open handles to registry keys in this
registry subtree." Whether the resource still comes online is ambiguity A25.
"""

from collections.abc import Iterator
from typing import Final

from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, fold, lies_under
from clusckpt_model.rules import LogEntry
from clusckpt_model.state import STOPPED, Checkpoint, ClusterState, Container
from clusckpt_model.steps import Outcome
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl, CryptGenKey
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
from tests.support.monitors.monitor import Violation, monitor_of, violation

_REGISTRY_FAILED: Final = 1024
_CRYPTO_FAILED: Final = 1121
"""The event IDs that the Cluster service logs for a failed restore."""


@monitor_of(RuleID.RESTORE_BEFORE_ONLINE)
def failed_restore_is_logged(
    reading: Reading, before: ClusterState, _event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a blocked restore either succeeds or is logged (A25)."""
    after = outcome.state
    succeeded = {move.arguments for move in outcome.moves if move.action == "restore"}
    for name, entry in _restored(before, after):
        # A product that restores nothing at an online marks a root when it first captures it.
        tried = (name, entry.name) in before.copies and reading.product.restore_when != "continuous"
        owner = after.owner_of(name)
        throughout = after.with_node(owner, before.nodes[owner])
        if (
            tried
            and _is_blocked(reading, throughout, name, entry)
            and _is_blocked(reading, after, name, entry)
            and (name, entry.name) not in succeeded
            and _failure(name, entry) not in outcome.logged
        ):
            yield violation(
                RuleID.RESTORE_BEFORE_ONLINE,
                f"{name} continues, but no event reports that {entry.given} was not restored",
                f"event {_failure(name, entry).id} for {entry.given} in the event log",
            )


@monitor_of(RuleID.RESTORE_BEFORE_ONLINE)
def failure_has_a_cause(
    reading: Reading, _before: ClusterState, _event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a restore fails only if something on the node blocks it."""
    after = outcome.state
    for name, resource in sorted(after.resources.items()) if outcome.logged else ():
        for entry in resource.checkpoints.values():
            is_logged = _failure(name, entry) in outcome.logged
            if is_logged and not _is_blocked(reading, after, name, entry):
                yield violation(
                    RuleID.RESTORE_BEFORE_ONLINE,
                    f"the restore of {entry.given} of {name} failed without a cause",
                    f"{entry.given} restored: nothing blocks it on {after.owner_of(name)}",
                )


@monitor_of(RuleID.CRYPTO_CONTAINERS)
def container_is_copied_at_add(
    reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that adding a container stores the owner's keys, if A4 and A5 require a capture."""
    name = fold(event.resource) if isinstance(event, ClusterResourceControl) else None
    later = not reading.captures_at_add or reading.offline_add_captures_nothing
    if name is None or name not in before.resources or name not in outcome.state.resources or later:
        return
    there = before.nodes[before.owner_of(name)].containers
    for entry in outcome.state.resources[name].checkpoints.values():
        copy = outcome.state.copies.get((name, entry.name))
        new = not entry.root and entry.name not in before.resources[name].checkpoints
        if new and copy != there.get(container_id(entry.given)):
            yield violation(
                RuleID.CRYPTO_CONTAINERS,
                f"the copy of {entry.given} of {name} is {copy}",
                f"{there.get(container_id(entry.given))}, as on the owner",
            )


@monitor_of(RuleID.CRYPTO_CONTAINERS)
def container_is_restored(
    _reading: Reading, before: ClusterState, _event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a restored container has the stored keys instead of its previous ones.

    Several resources that share a container may have been restored in succession.
    """
    after = outcome.state
    for name, entry in _restored(before, after):
        if entry.root or _failure(name, entry) in outcome.logged:
            continue
        container = container_id(entry.given)
        stored = _stored(before, container) | _stored(after, container)
        there = after.nodes[after.owner_of(name)].containers.get(container)
        if stored and there not in stored:
            yield violation(
                RuleID.CRYPTO_CONTAINERS,
                f"{there} on {after.owner_of(name)} for {entry.given} of {name}",
                " or ".join(sorted(map(str, stored))),
            )


@monitor_of(RuleID.CRYPTO_CONTAINERS)
def containers_change_by_restores_only(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a container changes only through CryptGenKey or a restore of a stored copy."""
    after = outcome.state
    for node, entry in sorted(after.nodes.items()):
        was, now = before.nodes[node].containers, entry.containers
        for container in sorted({*was, *now}) if was is not now else ():
            generated = isinstance(event, CryptGenKey) and (
                (fold(event.node), container_id(event.container)) == (node, container)
            )
            stored = _stored(before, container) | _stored(after, container)
            same = was.get(container) == now.get(container) or now.get(container) in stored
            if not same and not generated:
                yield violation(
                    RuleID.CRYPTO_CONTAINERS,
                    f"container {container} on {node} became {now.get(container)}",
                    f"{was.get(container)}, or the stored copy",
                )


def online_may_fail(
    reading: Reading, before: ClusterState, after: ClusterState, name: Folded
) -> bool:
    """Return whether a blocked restore or a missing copy allows an online to fail."""
    if reading.product.restore_when != "before-online" or name not in after.resources:
        return False
    for entry in after.resources[name].checkpoints.values():
        stored = (name, entry.name) in before.copies or (name, entry.name) in after.copies
        if not stored and reading.missing_copy_is_fatal:
            return True
        survives = reading.failed_restore_is_survived
        if stored and not survives and _is_blocked(reading, after, name, entry):
            return True
    return False


def _restored(before: ClusterState, after: ClusterState) -> Iterator[tuple[Folded, Checkpoint]]:
    """Yield the checkpoints whose restore succeeded or failed during a step."""
    for name, resource in sorted(after.resources.items()):
        was = before.resources.get(name)
        began = was is None or was.state in STOPPED or before.owner_of(name) != after.owner_of(name)
        known = frozenset() if was is None or began else was.restored
        for identity in sorted(resource.restored - known):
            if identity in resource.checkpoints:
                yield name, resource.checkpoints[identity]


def _failure(name: Folded, entry: Checkpoint) -> LogEntry:
    """Return the log entry for a failed restore of a checkpoint."""
    return LogEntry(_REGISTRY_FAILED if entry.root else _CRYPTO_FAILED, name, entry.given)


def _is_blocked(reading: Reading, state: ClusterState, name: Folded, entry: Checkpoint) -> bool:
    """Return whether an open handle or denied access blocks a restore on the owner.

    A forced restore ignores open handles.
    """
    node = state.nodes[state.owner_of(name)]
    if not entry.root:
        return container_id(entry.given) in node.locked
    hindering = node.denied if reading.product.restore_force else node.denied | node.opened
    return any(lies_under(entry.folded_root, key) for key in hindering)


def _stored(state: ClusterState, container: Folded) -> set[Container]:
    """Return the stored copies of a key container, across all resources."""
    return {
        copy
        for (name, identity), copy in state.copies.items()
        if isinstance(copy, Container) and name in state.resources
        for entry in [state.resources[name].checkpoints.get(identity)]
        if entry is not None and container_id(entry.given) == container
    }
