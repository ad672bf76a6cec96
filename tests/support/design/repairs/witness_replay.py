"""Replay the witness of a conflict on the repaired design, and check that it loses no data.

The events and their order are the same, but each resource writes to its new checkpoint. Each group
starts on a node that can still host it, and a move to a removed owner is refused, as it would be on
a cluster.
"""

from collections.abc import Iterable
from dataclasses import replace

import msgspec

from clusckpt.design.collisions import CheckpointedRoot, Conflict, ModelBug, hosts_of_resources
from clusckpt.design.collisions.roots import checkpointed_root, entries_of
from clusckpt.design.collisions.witness_schedule import schedule, snapshot
from clusckpt.design.collisions.witness_setup import Roles, assign_roles, initial_header, marker_of
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.rules import MSCS_PAGE_RULES, Part, Rulebook
from clusckpt_model.state import CheckpointKind, ClusterState
from clusckpt_model.steps import step
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent, RegSetValueEx

_ONLINE = state_label(ResourceState.ONLINE)


def replay_witness(
    cluster: Cluster, conflict: Conflict, repaired: Cluster, rules: Rulebook = MSCS_PAGE_RULES
) -> None:
    """Run the witness schedule of a conflict on the repaired design.

    Args:
        cluster: the design in which the conflict was found.
        conflict: the conflict.
        repaired: the design with the repair.
        rules: the rules of the selected reading.

    Raises:
        ModelBug: a resource ends up online with data that is not its own.
    """
    roles = _in_repaired(assign_roles(cluster, conflict), cluster, repaired)
    states = {initial_state(initial_header(repaired, roles))}
    for event in schedule(roles):
        states = set(_after(states, _at_own_key(event, roles), rules))
    if any(_is_lost(state, roles) for state in states):
        message = (
            f"{roles.replacing.resource} still overwrites the data of {roles.replaced.resource} "
            f"in {roles.replaced.text} on {roles.node} after the repair"
        )
        raise ModelBug(message)


def _in_repaired(roles: Roles, cluster: Cluster, repaired: Cluster) -> Roles:
    """Adapt the roles to the names and nodes of the repaired design."""
    replaced = _repaired_root(roles.replaced, cluster, repaired)
    replacing = _repaired_root(roles.replacing, cluster, repaired)
    node = _allowed_node(roles.node, replaced, repaired)
    elsewhere = roles.elsewhere and _allowed_node(roles.elsewhere, replacing, repaired)
    return replace(
        roles, replaced=replaced, replacing=replacing, key=replaced, node=node, elsewhere=elsewhere
    )


def _repaired_root(
    entry: CheckpointedRoot, cluster: Cluster, repaired: Cluster
) -> CheckpointedRoot:
    """Return the checkpoint at the same list position in the repaired design."""
    place = next(
        index for index, written in enumerate(cluster.resources) if written.name == entry.resource
    )
    names = [
        checkpointed_root(cluster.resources[place], resource, cluster.platform).checkpoint
        for resource in entries_of(cluster.resources[place])
    ]
    resource = repaired.resources[place]
    now = entries_of(resource)[names.index(entry.checkpoint)]
    return checkpointed_root(resource, now, repaired.platform)


def _allowed_node(node: str, entry: CheckpointedRoot, repaired: Cluster) -> str:
    """Return the node if it can still host the resource, otherwise the first node that can."""
    hosts = hosts_of_resources(repaired)[fold(entry.resource)].at_least
    nodes = [name for name in repaired.nodes if fold(name) in hosts]
    return node if fold(node) in hosts else nodes[0]


def _at_own_key(event: AnyEvent, roles: Roles) -> AnyEvent:
    """Redirect a write to the writing resource's own checkpoint."""
    if not isinstance(event, RegSetValueEx):
        return event
    writer = next(
        entry for entry in (roles.replaced, roles.replacing) if marker_of(entry) == event.value
    )
    return msgspec.structs.replace(event, key=writer.text)


def _after(
    states: Iterable[ClusterState], event: AnyEvent, rules: Rulebook
) -> Iterable[ClusterState]:
    """Yield the states in which an event has succeeded, or else those in which it has failed."""
    for state in states:
        outcomes = step(state, event, rules)
        done = [outcome.state for outcome in outcomes if outcome.status is Status.ERROR_SUCCESS]
        yield from done or [outcome.state for outcome in outcomes] or [state]


def _is_lost(state: ClusterState, roles: Roles) -> bool:
    """Return whether the overwritten resource is online without its own data at its root."""
    now = snapshot(state, roles)
    registry = roles.key.root.kind is CheckpointKind.REGISTRY
    actual = now[Part.REGISTRY if registry else Part.CONTAINER, roles.node]
    online = now[Part.STATE, roles.replaced.resource] == _ONLINE
    return online and actual != marker_of(roles.replaced)
