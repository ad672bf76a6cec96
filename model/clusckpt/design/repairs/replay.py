"""The witness of a conflict once more, on the repaired design: now nothing is lost.

The same things happen in the same order, and each resource writes where its own checkpoint is now.
A group starts where it still can be, and a move to a node that is no possible owner any more is
refused, as it would be on a cluster.
"""

from collections.abc import Iterable
from dataclasses import replace

import msgspec

from clusckpt.core.initial import initial_state
from clusckpt.core.names import fold
from clusckpt.core.rules import MSCS_PAGE_RULES, Part, Rulebook
from clusckpt.core.state import CheckpointKind, ClusterState
from clusckpt.core.steps import step
from clusckpt.design.collisions import CheckpointedRoot, Conflict, ModelBug, hosts_of_resources
from clusckpt.design.collisions.roots import checkpointed_root, entries_of
from clusckpt.design.collisions.witness_schedule import schedule, seen
from clusckpt.design.collisions.witness_setup import Roles, cast, left_by, opening
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent, RegSetValueEx

_ONLINE = state_label(ResourceState.ONLINE)


def replay_witness(
    cluster: Cluster, conflict: Conflict, repaired: Cluster, rules: Rulebook = MSCS_PAGE_RULES
) -> None:
    """Execute what happened in the witness of a conflict on the repaired design.

    Args:
        cluster: the design in which the conflict was found.
        conflict: the conflict.
        repaired: the design with the repair.
        rules: the rulebook, which carries the reading.

    Raises:
        ModelBug: a resource is online with data that are not its own.
    """
    roles = _in_repaired(cast(cluster, conflict), cluster, repaired)
    states = {initial_state(opening(repaired, roles))}
    for event in schedule(roles):
        states = set(_after(states, _at_own_key(event, roles), rules))
    if any(_is_lost(state, roles) for state in states):
        message = (
            f"{roles.replacing.resource} still overwrites the data of {roles.replaced.resource} "
            f"in {roles.replaced.text} on {roles.node} after the repair"
        )
        raise ModelBug(message)


def _in_repaired(roles: Roles, cluster: Cluster, repaired: Cluster) -> Roles:
    """The same parts, with the names and on the nodes that the repaired design allows."""
    replaced = _now(roles.replaced, cluster, repaired)
    replacing = _now(roles.replacing, cluster, repaired)
    node = _still(roles.node, replaced, repaired)
    elsewhere = roles.elsewhere and _still(roles.elsewhere, replacing, repaired)
    return replace(
        roles, replaced=replaced, replacing=replacing, key=replaced, node=node, elsewhere=elsewhere
    )


def _now(entry: CheckpointedRoot, cluster: Cluster, repaired: Cluster) -> CheckpointedRoot:
    """The same checkpoint in the repaired design, which lists it at the same place."""
    place = next(at for at, one in enumerate(cluster.resources) if one.name == entry.resource)
    names = [
        checkpointed_root(cluster.resources[place], one, cluster.platform).checkpoint
        for one in entries_of(cluster.resources[place])
    ]
    resource = repaired.resources[place]
    now = entries_of(resource)[names.index(entry.checkpoint)]
    return checkpointed_root(resource, now, repaired.platform)


def _still(node: str, entry: CheckpointedRoot, repaired: Cluster) -> str:
    """A node, or the first that can host the resource if this one no longer can."""
    hosts = hosts_of_resources(repaired)[fold(entry.resource)].at_least
    every = [name for name in repaired.nodes if fold(name) in hosts]
    return node if fold(node) in hosts else every[0]


def _at_own_key(event: AnyEvent, roles: Roles) -> AnyEvent:
    """A write of one of the two, where its own checkpoint is."""
    if not isinstance(event, RegSetValueEx):
        return event
    by = next(one for one in (roles.replaced, roles.replacing) if left_by(one) == event.value)
    return msgspec.structs.replace(event, key=by.text)


def _after(
    states: Iterable[ClusterState], event: AnyEvent, rules: Rulebook
) -> Iterable[ClusterState]:
    """What can be there after an event that succeeds, or is refused."""
    for state in states:
        outcomes = step(state, event, rules)
        done = [one.state for one in outcomes if one.status is Status.ERROR_SUCCESS]
        yield from done or [one.state for one in outcomes] or [state]


def _is_lost(state: ClusterState, roles: Roles) -> bool:
    """Whether the replaced resource is online, and what is at its root is not what it left."""
    now = seen(state, roles)
    registry = roles.key.root.kind is CheckpointKind.REGISTRY
    there = now[Part.REGISTRY if registry else Part.CONTAINER, roles.node]
    online = now[Part.STATE, roles.replaced.resource] == _ONLINE
    return online and there != left_by(roles.replaced)
