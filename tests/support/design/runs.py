"""Small random designs, and what happens in their runs on the reference model."""

import random
from dataclasses import dataclass, field
from itertools import permutations, product

import clusckpt
from clusckpt.design.collisions import roots_of
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold, join_path, overlap
from clusckpt_model.registry import find
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header

KEYS = (
    RegistryCheckpoint("Software\\A"),
    RegistryCheckpoint("SOFTWARE\\a"),
    RegistryCheckpoint("Software\\A\\B"),
    RegistryCheckpoint("Software\\A", "32"),
    RegistryCheckpoint("Software\\Wow6432Node\\A"),
)


def random_design(rng: random.Random) -> Cluster:
    """Return two or three applications, some with a disk, on two to five nodes."""
    nodes = tuple(f"N{number + 1}" for number in range(rng.choice((2, 3, 3, 5))))

    def some(most):
        return tuple(sorted(rng.sample(nodes, rng.randint(1, most))))

    resources = []
    for number, name in enumerate("ABC"[: rng.randint(2, 3)]):
        group, keys = f"G{rng.choice((number, number, number, 0))}", (rng.choice(KEYS),)
        disks = [Resource(f"Disk{name}", group, possible_owners=some(2))] * rng.randint(0, 1)
        needs = tuple(disk.name for disk in disks if rng.random() < 0.5)
        resources += [Resource(name, group, "", "", some(len(nodes)), needs, keys), *disks]
    # The first owner is a possible owner of some resource of the group, but not always of all.
    owners = {resource.group: rng.choice(resource.possible_owners) for resource in resources}
    groups = tuple(Group(*entry) for entry in owners.items())
    return Cluster(CLUSTER_FORMAT, nodes, groups, tuple(resources))


@dataclass
class Seen:
    """The results of the runs. A pair is an online resource and one whose root overlaps."""

    online: set[tuple[str, str]] = field(default_factory=set)
    """Each resource with each node on which it was online."""
    together: set[tuple[str, str]] = field(default_factory=set)
    """The pairs that were online on one node."""
    overwritten: set[tuple[str, str]] = field(default_factory=set)
    """The pairs in which a copy of the second was written where the first was online."""
    changed: set[str] = field(default_factory=set)
    """The online resources whose tree changed, although the runs write to no key."""

    @property
    def colliding(self) -> set[str]:
        """The resources that share a key with another on some node."""
        return {name for pair in self.together | self.overwritten for name in pair}


def observe(cluster: Cluster, rules) -> Seen:
    """Bring each application online on each node, and let every other one try to overwrite it."""
    applications = [resource for resource in cluster.resources if resource.registry_checkpoints]
    roots = {resource.name: roots_of(resource)[0] for resource in applications}
    registry = {
        node: {join_path(root.path): {"Node": node} for root in roots.values()}
        for node in cluster.nodes
    }
    start, seen = initial_state(Header(TRACE_FORMAT, cluster, registry=registry)), Seen()
    for (victim, other), node, far in product(
        permutations(applications, 2), cluster.nodes, cluster.nodes
    ):
        for traveller in (victim, other) if node in victim.possible_owners else ():
            state = start
            for event in _schedule(victim, other, traveller, node, far):
                outcomes = clusckpt.step(state, event, rules)
                done = [end for end in outcomes if end.status is Status.ERROR_SUCCESS]
                for end in done:
                    _record(seen, roots, state, end)
                state = min(done, key=lambda end: repr(end.moves)).state if done else state
    return seen


def _new_copy(resource):
    (key,) = resource.registry_checkpoints
    add = ControlCode["ADD_REGISTRY_CHECKPOINT" + "_32BIT" * (key.view == "32")]
    for code in (ControlCode.DELETE_REGISTRY_CHECKPOINT, add):
        yield events.ClusterResourceControl(resource.name, code.value, key.key)


def _schedule(victim, other, traveller, node, far):
    """Give one of the two the data of the node `far`, and then bring both online on `node`."""
    yield events.MoveClusterGroup(traveller.group, far)
    # A new copy may be replicated at once, so it is taken as late as possible.
    is_late = traveller is other and victim.group != other.group
    yield from () if is_late else _new_copy(traveller)
    yield events.MoveClusterGroup(victim.group, node)
    yield events.OnlineClusterResource(victim.name)
    yield from _new_copy(other) if is_late else ()
    yield events.MoveClusterGroup(other.group, node)
    yield events.OnlineClusterResource(other.name)


def _record(seen, roots, before, end):
    def nodes_of_online(state):
        online = (n for n in roots if state.resources[fold(n)].state is ResourceState.ONLINE)
        return {name: state.owner_of(fold(name)) for name in online}

    was, now = nodes_of_online(before), nodes_of_online(end.state)
    seen.online |= now.items()
    written = {
        (name, rest[-1] if move.action == "replicate" else end.state.owner_of(name))
        for move in end.moves
        if move.action in {"restore", "replicate"}
        for name, *rest in (move.arguments,)
    }
    for (name, node), other in product(now.items(), roots):
        path = roots[name].root.folded
        if name != other and overlap(path, roots[other].root.folded):
            if now.get(other) == node:
                seen.together.add((name, other))
            if was.get(name) == node and (other, node) in written:
                seen.overwritten.add((name, other))
                old, new = (find(state.nodes[node].registry, path) for state in (before, end.state))
                seen.changed |= {name} if old != new else set()
