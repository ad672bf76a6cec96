"""Extra effects that some readings and products apply after every step.

There are three kinds. Keys are excluded from stored copies (Veritas RegRep, ExcludeKeys and
IgnoreSubKeys). Trees are written to nodes on which the resource is not coming online (A30, A31,
live replication). The node where a resource last went offline is recorded (Veritas RegRep,
RestoreLocally).
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from clusckpt_model.components import connected_components
from clusckpt_model.names import Folded
from clusckpt_model.rules import Move, Rulebook, Transition
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.rules.restore import touches, write_stored_copy
from clusckpt_model.state import STOPPED, Checkpoint, CheckpointName, ClusterState
from clusckpt_model.steps.elementary import RUNNING, sorted_checkpoints
from clusckpt_model.steps.outcome import Outcome
from clusckpt_model.steps.restore import (
    MAX_ORDERS,
    TooManyOrders,
    distinct,
    failure_log_entry,
    restore_blocker,
)
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import AnyEvent, RegistryWrite
from clusckpt_spec.register.record import RuleID

RESEND = "resend"
"""The step in which a product replicates a stored copy that has not changed."""


def with_side_effects(
    rules: Rulebook, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Outcome]:
    """Yield the outcome with the side effects of the reading, once for each of their results."""
    transition = Transition(outcome.state, outcome.moves, outcome.changes, outcome.logged)
    ends = [transition]
    if outcome.rule is not RuleID.RESTORE_DATABASE:
        ends = replicate_captures(rules, before, transition)
    if isinstance(event, RegistryWrite):
        # A write has one outcome, in which a product skips what it may. `resendable` has the rest.
        ends = [(min if rules.of_product else max)(ends, key=lambda end: len(end.moves))]
    if rules.restores_at_move and (moved := _moved_resources(before, outcome.state)):
        ends = [*_restore_at_move(rules, start, moved) for start in ends]
    for end in ends:
        state = _record_last_node(before, end.state) if rules.remembers_node else end.state
        yield replace(outcome, state=state, moves=end.moves, changes=end.changes, logged=end.logged)


def replicate_captures(
    rules: Rulebook, before: ClusterState, transition: Transition
) -> list[Transition]:
    """Filter and replicate every copy that has been stored since the state `before`."""
    ends = [transition]
    for name, checkpoint in _new_copies(before, transition):
        if rules.leaves_keys_out:
            ends = [_filter_copy(rules, end, name, checkpoint) for end in ends]
        if rules.spreads_copies:
            for node in peers(transition.state, name):
                sent = (*_replicate(rules, end, name, checkpoint, node) for end in ends)
                ends = [*distinct(sent, name)]
    return ends


def _new_copies(
    before: ClusterState, transition: Transition
) -> Iterator[tuple[Folded, CheckpointName]]:
    """Yield the listed checkpoints whose copy has changed, or that a product has sent again."""
    after = transition.state
    for key in sorted(after.copies):
        listed = key[0] in after.resources and key[1] in after.resources[key[0]].checkpoints
        is_resent = Move(RESEND, key) in transition.moves
        if listed and (is_resent or not before.copies.get(key) == after.copies[key]):  # noqa: SIM201 - rpds
            yield key


def peers(state: ClusterState, name: Folded) -> list[Folded]:
    """Return the possible owners of a resource that are up and do not own it."""
    others = state.resources[name].possible_owners - {state.owner_of(name)}
    return [node for node in sorted(others) if state.nodes[node].up]


def resendable(rules: Rulebook, state: ClusterState, name: Folded) -> list[Checkpoint]:
    """Return the checkpoints whose stored copy a product may send to the other nodes again.

    A product may capture an online resource's tree although it has not changed, as a timer or the
    save at offline does. With eager replication (A31), that shows on a node with other data.
    """
    resource = state.resources[name]
    if not (rules.of_product and rules.spreads_copies and resource.state is ResourceState.ONLINE):
        return []
    return [
        entry
        for entry in sorted_checkpoints(resource)
        if (copy := local_copy(state, state.owner_of(name), entry)) is not None
        if copy == state.copies.get((name, entry.name))
        if any(local_copy(state, node, entry) != copy for node in peers(state, name))
    ]


def _filter_copy(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: CheckpointName
) -> Transition:
    """Remove the keys that the product excludes from a stored copy."""
    state = transition.state
    entry = state.resources[name].checkpoints[checkpoint]
    copies = state.copies.insert((name, checkpoint), rules.replicated(state, name, entry))
    return transition.to(replace(state, copies=copies))


def _replicate(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: CheckpointName, node: Folded
) -> Iterator[Transition]:
    """Write a stored copy to another node. A product may skip a node on which it is blocked."""
    state = transition.state
    entry = state.resources[name].checkpoints[checkpoint]
    if rules.spares_running_instances and _is_in_use(state, node, entry):
        yield transition
        return
    written = write_stored_copy(transition, node, name, entry, rules.replacing(state, name, entry))
    if rules.may_skip_early_restores or (
        rules.of_product and restore_blocker(rules, state, name, node, entry) is not None
    ):
        yield transition
    yield written.to(written.state, move=Move("replicate", (name, checkpoint, node)))


def _is_in_use(state: ClusterState, node: Folded, entry: Checkpoint) -> bool:
    """Return whether a resource that is online on a node covers some data of a checkpoint."""
    return any(
        touches(other, entry)
        for name, resource in state.resources.items()
        if resource.state is ResourceState.ONLINE and state.owner_of(name) == node
        for other in resource.checkpoints.values()
    )


_Restore = tuple[Folded, Checkpoint]


def _restore_at_move(
    rules: Rulebook, transition: Transition, moved: list[Folded]
) -> frozenset[Transition]:
    """Restore on the new owner (A30). Overlapping roots are restored in every order (A22)."""
    state = transition.state
    due = [
        (name, entry)
        for name in moved
        for entry in sorted_checkpoints(state.resources[name])
        if (name, entry.name) in state.copies
    ]
    ties = [(first, second) for first in due for second in due if touches(first[1], second[1])]
    ends = frozenset({transition})
    for overlapping in connected_components(ties):
        if 2 ** len(overlapping) > MAX_ORDERS:
            message = f"{len(overlapping)} overlapping roots can be restored in too many orders"
            raise TooManyOrders(message)
        # Each round takes one more restore. Orders that have reached the same state are merged.
        reached = {tuple(restore for restore in due if restore in overlapping): ends}
        for _ in overlapping:
            later = defaultdict[tuple[_Restore, ...], list[Transition]](list)
            for left, starts in reached.items():
                for index, restore in enumerate(left):
                    later[left[:index] + left[index + 1 :]] += _try_at_move(rules, starts, *restore)
            reached = {left: distinct(found, moved[0]) for left, found in later.items()}
        ends = reached[()]
    return ends


def _try_at_move(
    rules: Rulebook, transitions: frozenset[Transition], name: Folded, entry: Checkpoint
) -> Iterator[Transition]:
    """Restore one checkpoint. It may be skipped if it is blocked, or if its batch is (A26)."""
    yield from transitions if rules.may_skip_early_restores else ()
    for transition in transitions:
        state = transition.state
        node = transition.state.owner_of(name)
        yield write_stored_copy(transition, node, name, entry, rules.replacing(state, name, entry))
        is_batch = rules.reading.restores_all_or_nothing
        for cause in sorted_checkpoints(state.resources[name]) if is_batch else [entry]:
            if restore_blocker(rules, state, name, node, cause) is not None:
                yield transition.log(failure_log_entry(name, cause))


def _moved_resources(before: ClusterState, after: ClusterState) -> list[Folded]:
    """Return the stopped resources whose owner differs between two states."""
    return [
        name
        for name, resource in sorted(after.resources.items())
        if name in before.resources and resource.state in STOPPED
        if before.owner_of(name) != after.owner_of(name)
    ]


def _record_last_node(before: ClusterState, after: ClusterState) -> ClusterState:
    """Record the node on which each resource that has just stopped was running."""
    for name, resource in after.resources.items():
        was = before.resources.get(name)
        if was is not None and was.state in RUNNING and resource.state in STOPPED:
            left = replace(resource, left=before.owner_of(name))
            after = after.with_resource(name, left)
    return after
