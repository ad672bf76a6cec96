"""Demonstrate a conflict by running a schedule that loses data on the reference model.

After the last event, the overwritten resource is online and its key holds the other resource's
data. This is checked on the states of the model.
"""

from collections.abc import Iterator
from dataclasses import dataclass

import msgspec

from clusckpt.design.collisions.hosts import hosts_of_resources
from clusckpt.design.collisions.pairs import Conflict
from clusckpt.design.collisions.witness_schedule import (
    Effect,
    Snapshot,
    effects,
    observation,
    schedule,
    snapshot,
)
from clusckpt.design.collisions.witness_setup import (
    MARKER_VALUE,
    Roles,
    assign_roles,
    initial_header,
    marker_of,
)
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, Part, Rulebook
from clusckpt_model.state import CheckpointKind, ClusterState
from clusckpt_model.steps import step
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent, CaptureDelayPasses
from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine


class ModelBug(Exception):
    """Internal error: the model contradicts the collision theorem."""


_ONLINE = state_label(ResourceState.ONLINE)


@dataclass(frozen=True, slots=True)
class WitnessStep:
    """One event of a witness, with its status, its effects and the observation after it."""

    number: int
    event: AnyEvent
    status: Status
    changed: tuple[Effect, ...]
    observed: Observation


@dataclass(frozen=True, slots=True)
class Witness:
    """An executed schedule that ends in data loss.

    In step `replaced_at`, a restore for `replacing` overwrites `key` on `node` while `replaced` is
    online there. `story` describes this, and explains why a group does not start on its owner.
    """

    header: Header
    steps: tuple[WitnessStep, ...]
    replaced_at: int
    replaced: str
    replacing: str
    node: str
    key: str
    story: str

    def trace(self) -> Trace:
        """Return the witness as a `clusckpt-trace/1` trace, with statuses and observations."""
        lines = (
            TraceLine(step.number + 1, step.event, step.status.name, step.observed)
            for step in self.steps
        )
        return Trace(self.header, tuple(lines))


def find_witness(
    cluster: Cluster, conflict: Conflict, rules: Rulebook = MSCS_PAGE_RULES
) -> Witness:
    """Run the schedule for a conflict on the reference model.

    Args:
        cluster: the design in which the conflict was found.
        conflict: the conflict to demonstrate.
        rules: the rules of the selected reading.

    Raises:
        ModelBug: the schedule cannot run, or does not end in data loss.
    """
    cluster = _involved_groups_only(cluster, conflict)
    roles = assign_roles(cluster, conflict)
    header = initial_header(cluster, roles)
    state = initial_state(header)
    replaced_at = 0
    history = [snapshot(state, roles)]
    steps: list[WitnessStep] = []
    for planned in schedule(roles):
        replaced_at = len(history)
        for event, after in _run(state, planned, rules):
            state = after
            history.append(snapshot(state, roles))
            changed = effects(*history[-2:])
            watched = observation(state, roles)
            steps.append(WitnessStep(len(steps) + 1, event, Status.ERROR_SUCCESS, changed, watched))
    recaptured = _restore_is_recaptured(roles, rules)
    _check_loss(history, replaced_at, roles, recaptured=recaptured)
    loss = _describe_loss(roles, replaced_at, stored_at=len(steps) if recaptured else None)
    return Witness(
        header=header,
        steps=tuple(steps),
        replaced_at=replaced_at,
        replaced=roles.replaced.resource,
        replacing=roles.replacing.resource,
        node=roles.node,
        key=roles.key.text,
        story=". ".join((loss, *_describe_setup(cluster, roles))),
    )


def _involved_groups_only(cluster: Cluster, conflict: Conflict) -> Cluster:
    """Return the design with only the groups of the conflict, to keep the witness short and fast.

    Groups affect each other only through shared roots.
    """
    groups = {fold(entry.group) for entry in (conflict.first, conflict.second)}
    return msgspec.structs.replace(
        cluster,
        groups=tuple(group for group in cluster.groups if fold(group.name) in groups),
        resources=tuple(
            resource for resource in cluster.resources if fold(resource.group) in groups
        ),
    )


def _run(
    state: ClusterState, event: AnyEvent, rules: Rulebook
) -> Iterator[tuple[AnyEvent, ClusterState]]:
    """Yield an event and the state after it, then a wait if a delayed capture is pending (A1)."""
    after = _successful_state(state, event, rules)
    yield event, after
    wait = CaptureDelayPasses()
    if (captured := _successful_state(after, wait, rules)) != after:
        yield wait, captured


def _successful_state(state: ClusterState, event: AnyEvent, rules: Rulebook) -> ClusterState:
    """Return the single state in which the event has succeeded.

    A request changes the persistent state of no resource but the one that it names.
    """
    others = set(state.resources) - {fold(getattr(event, "resource", ""))}
    states = {
        outcome.state
        for outcome in step(state, event, rules)
        if outcome.is_completed
        and all(
            outcome.state.resources[name].persistent_online
            == state.resources[name].persistent_online
            for name in others
        )
    }
    if len(states) != 1:
        message = f"{event} can succeed in {len(states)} ways; a witness needs exactly one"
        raise ModelBug(message)
    return states.pop()


def _restore_is_recaptured(roles: Roles, rules: Rulebook) -> bool:
    """Return whether the overwritten resource captures the restored data as its own (A24)."""
    registry = roles.key.root.kind is CheckpointKind.REGISTRY
    return registry and rules.reading.restore_triggers_capture


def _check_loss(history: list[Snapshot], loss_step: int, roles: Roles, *, recaptured: bool) -> None:
    """Raise `ModelBug` unless the given step loses data as the collision theorem predicts."""
    registry = roles.key.root.kind is CheckpointKind.REGISTRY
    location = (Part.REGISTRY if registry else Part.CONTAINER), roles.node
    state = Part.STATE, roles.replaced.resource
    copy = Part.COPY, roles.replaced.resource
    own = marker_of(roles.replaced)
    foreign = marker_of(roles.replacing)
    before = history[loss_step - 1]
    end = history[loss_step]
    expectations = {
        "the resource does not stay online": before[state] == end[state] == _ONLINE,
        "the key did not hold the resource's own data before the restore": before[location]
        == before[copy]
        == own,
        "the key does not hold the other resource's data": end[location] == foreign,
        "the stored copy has unexpected contents": history[-1][copy]
        == (foreign if recaptured else own),
    }
    for fault, holds in expectations.items():
        if not holds:
            message = (
                f"the witness for {roles.replaced.resource} and {roles.replacing.resource} at "
                f"{roles.key.text} on {roles.node} does not end in data loss: {fault}"
            )
            raise ModelBug(message)


def _describe_setup(cluster: Cluster, roles: Roles) -> Iterator[str]:
    """Yield a sentence for each part of the run that does not come from the design."""
    owners = {fold(group.name): group.owner for group in cluster.groups}
    starts = {fold(entry.group): (entry, node) for entry, node in roles.starts}
    hosts = hosts_of_resources(cluster)
    if assumed := [
        f"{entry.group} on {node}" for group, (entry, node) in starts.items() if not owners[group]
    ]:
        yield f"The run starts with {' and '.join(assumed)}, because the input gives no owner"
    for group, (entry, node) in starts.items():
        if (owner := owners[group]) and fold(owner) != fold(node):
            # `assign_roles` leaves a group on its owner if that node can host both resources.
            reasons = (
                f"{name} {'is not known to' if own.may_include(fold(owner)) else 'cannot'} run on "
                f"{owner}"
                for name in (entry.resource, roles.replaced.resource, roles.replacing.resource)
                if fold(owner) not in (own := hosts[fold(name)]).at_least
            )
            yield (
                f"The run starts with {entry.group} on {node}, not on its owner {owner}, because "
                f"{next(reasons, 'replication from there would overwrite the data first')}"
            )
    if roles.key.root.kind is CheckpointKind.REGISTRY:
        yield f"{MARKER_VALUE} is an example value to which each resource writes its own name"


def _describe_loss(roles: Roles, loss_step: int, stored_at: int | None) -> str:
    replaced = roles.replaced.resource
    replacing = roles.replacing.resource
    sentence = (
        f"at step {loss_step}, restoring {roles.replacing.text} for {replacing} on {roles.node} "
        f"overwrote the data of {replaced}, which was online there"
    )
    if stored_at is not None:
        return (
            f"{sentence}; step {stored_at} also captured the wrong data into the stored copy of "
            f"{replaced}"
        )
    own = "data" if roles.key.root.kind is CheckpointKind.REGISTRY else "keys"
    return f"{sentence}; the stored copy of {replaced} still holds its own {own}"
