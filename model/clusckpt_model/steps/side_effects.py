"""Extra effects that some readings and products apply after every step.

There are three kinds. Keys are excluded from stored copies (Veritas RegRep, ExcludeKeys and
IgnoreSubKeys). Trees are written to nodes on which the resource is not coming online (A30, A31,
live replication). The node where a resource last went offline is recorded (Veritas RegRep,
RestoreLocally).
"""

from collections.abc import Iterator
from dataclasses import replace

from clusckpt_model.names import Folded
from clusckpt_model.rules import Move, Rulebook, Transition
from clusckpt_model.rules.restore import write_stored_copy
from clusckpt_model.state import STOPPED, Checkpoint, CheckpointName, ClusterState
from clusckpt_model.steps.elementary import RUNNING, sorted_checkpoints
from clusckpt_model.steps.outcome import Outcome
from clusckpt_model.steps.restore import distinct, failure_log_entry, restore_blocker
from clusckpt_spec.register.record import RuleID


def with_side_effects(rules: Rulebook, before: ClusterState, outcome: Outcome) -> Iterator[Outcome]:
    """Yield the outcome with the side effects of the reading, once for each of their results."""
    transition = Transition(outcome.state, outcome.moves, outcome.changes, outcome.logged)
    if outcome.rule is not RuleID.RESTORE_DATABASE:
        transition = replicate_captures(rules, before, transition)
    ends = frozenset({transition})
    for name in _moved_resources(before, outcome.state) if rules.restores_at_move else ():
        for entry in sorted_checkpoints(outcome.state.resources[name]):
            ends = distinct(_restore_at_move(rules, ends, name, entry), name)
    for end in ends:
        state = _record_last_node(before, end.state) if rules.remembers_node else end.state
        yield replace(outcome, state=state, moves=end.moves, changes=end.changes, logged=end.logged)


def replicate_captures(rules: Rulebook, before: ClusterState, transition: Transition) -> Transition:
    """Filter and replicate every stored copy that has changed since the state `before`."""
    for name, checkpoint in _changed_copies(before, transition.state):
        if rules.leaves_keys_out:
            transition = _filter_copy(rules, transition, name, checkpoint)
        if rules.spreads_copies:
            transition = _replicate_to_nodes(rules, transition, name, checkpoint)
    return transition


def _changed_copies(
    before: ClusterState, after: ClusterState
) -> Iterator[tuple[Folded, CheckpointName]]:
    """Yield the listed checkpoints whose stored copy differs between two states."""
    for key in sorted(after.copies):
        listed = key[0] in after.resources and key[1] in after.resources[key[0]].checkpoints
        if listed and not before.copies.get(key) == after.copies[key]:  # noqa: SIM201 - rpds
            yield key


def _filter_copy(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: CheckpointName
) -> Transition:
    """Remove the keys that the product excludes from a stored copy."""
    state = transition.state
    entry = state.resources[name].checkpoints[checkpoint]
    copies = state.copies.insert((name, checkpoint), rules.replicated(state, name, entry))
    return transition.to(replace(state, copies=copies))


def _replicate_to_nodes(
    rules: Rulebook, transition: Transition, name: Folded, checkpoint: CheckpointName
) -> Transition:
    """Write a stored copy to every other possible owner that is up."""
    resource = transition.state.resources[name]
    owner = transition.state.owner_of(name)
    for node in sorted(resource.possible_owners - {owner}):
        if transition.state.nodes[node].up:
            entry = resource.checkpoints[checkpoint]
            replacement = rules.replacing(transition.state, name, entry)
            transition = write_stored_copy(transition, node, name, entry, replacement)
            transition = transition.to(
                transition.state, move=Move("replicate", (name, checkpoint, node))
            )
    return transition


def _restore_at_move(
    rules: Rulebook, transitions: frozenset[Transition], name: Folded, entry: Checkpoint
) -> Iterator[Transition]:
    """Restore a checkpoint on the new owner. A blocked one may be logged and skipped (A30)."""
    for transition in transitions:
        state, node = transition.state, transition.state.owner_of(name)
        if (name, entry.name) not in state.copies:
            yield transition
            continue
        yield write_stored_copy(transition, node, name, entry, rules.replacing(state, name, entry))
        if restore_blocker(rules, state, name, node, entry) is not None:
            yield transition.log(failure_log_entry(name, entry))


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
