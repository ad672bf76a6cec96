"""Verify the plan of a repair by replay on the reference model, one conflict at a time.

Each replay has the two resources of a conflict, their two roots, their dependents, and the plan
steps that act on these. A replay of new possible owners also has the limits that the other members
of each group impose. The resources start online. After the plan, the replay tries to make the
two collide again. Conflicts that differ only in names are replayed once.

Manual steps are assumed to be done correctly: a check of the data writes the correct data.
A plan is rejected if a group would have to move to the node of another group in the finding.
"""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import chain, count, starmap
from typing import Final

from msgspec import Struct, structs

from clusckpt.design.collisions import Conflict
from clusckpt.design.collisions.witness_setup import MARKER_VALUE, marker_of
from clusckpt.design.plans import (
    Goal,
    OwnerOf,
    Plan,
    PlanStep,
    Property,
    key_path,
    successors,
    verify,
)
from clusckpt.design.plans.required import required_by
from clusckpt.design.repairs.changes import RenamedRoot
from clusckpt.design.repairs.planning import (
    DesignIndex,
    Renames,
    ResourceData,
    ScopedStep,
    placement,
    scopes,
)
from clusckpt_model.initial import initial_state
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_model.registry import key_from_written
from clusckpt_model.state import ClusterState, Container
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import WrittenTree

_NODES: Final = ("N1", "N2")
"""The nodes on which renames are verified. A rename must work wherever the groups can go."""

_ADDED: Final = "\0"
"""The prefix of a node or resource that a replay adds, so that it has no name from the design."""

MAX_DEPENDENTS: Final = 8
"""Limit on the dependents of a resource that are replayed, nearest first.

The plan starts the others in the same way, and replay time is cubic in their number.
"""

_NOT_NAMES: Final = frozenset({"code", "view", "platform"})

_Form = tuple[Hashable, tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class _Case:
    """One replay. Cases are equal if they differ only in names."""

    shape: Hashable
    plan: Plan = field(compare=False)
    cluster: Cluster = field(compare=False)
    pair: tuple[ResourceData, ResourceData] = field(compare=False)


def violation(
    layout: DesignIndex,
    steps: Sequence[ScopedStep],
    conflicts: Sequence[Conflict],
    renamed: Sequence[RenamedRoot],
) -> Property | None:
    """Return a property that a plan violates, or None if it safely ends every conflict.

    Args:
        layout: the lookup tables of the design.
        steps: the plan.
        conflicts: the conflicts of one finding.
        renamed: the new names; none if the plan shortens lists of possible owners.
    """
    positions: dict[Hashable, list[int]] = {}
    for position, (scope, _) in enumerate(steps):
        positions.setdefault(scope, []).append(position)
    renames = Renames(layout, renamed)
    places = {} if renamed else placement(layout, conflicts)
    for conflict in conflicts:
        own = sorted(
            step_index for scope in scopes(conflict) for step_index in positions.get(scope, ())
        )
        plan = tuple(steps[step_index][1] for step_index in own)
        pair = renames.data(conflict)
        keys = [(data.entry.text, data.before, data.after) for data in pair]
        if renamed:
            clusters = _on_two_nodes(layout, conflict, pair)
        else:
            clusters = [_on_own_nodes(layout, conflict, pair, plan, places)]
        for cluster in clusters:
            replayed = _without_omitted_dependents(cluster, plan)
            actions = [(step.action, step.permanent) for step in replayed]
            required = [
                bool(required_by(key_path(data.before))) for data in pair if not data.is_container
            ]
            shape = _shape((cluster, keys, actions, required))
            if violated := _replay(_Case(shape, replayed, cluster, pair)):
                return violated
    return None


def _without_omitted_dependents(cluster: Cluster, plan: Plan) -> Plan:
    """Return the plan without the steps that start dependents omitted from the replay."""
    names = {resource.name for resource in cluster.resources}
    return tuple(
        step
        for step in plan
        if not isinstance(step.action, events.OnlineClusterResource)
        or step.action.resource in names
    )


def _on_two_nodes(
    index: DesignIndex, conflict: Conflict, pair: Sequence[ResourceData]
) -> list[Cluster]:
    """Return clusters with the two resources apart, and together if they may share a node now."""
    groups = {fold(data.entry.group): data.entry.group for data in pair}.values()
    resources = tuple(_resources(index, pair))
    placements = [_NODES] if conflict.cross_node else []
    if index.may_share_node(conflict):
        placements.append((_NODES[0], _NODES[0]))
    empty = Cluster(CLUSTER_FORMAT, _NODES, (), resources, platform=index.cluster.platform)
    return [
        structs.replace(empty, groups=tuple(map(Group, groups, on, strict=False)))
        for on in placements
    ]


def _on_own_nodes(
    index: DesignIndex,
    conflict: Conflict,
    pair: Sequence[ResourceData],
    plan: Plan,
    places: Mapping[Folded, Folded],
) -> Cluster:
    """Return a cluster with the current owners, the move targets and up to two shared nodes."""
    owners = {}
    for data in pair:
        group = data.entry.group
        place = places[fold(data.entry.group)]
        # A resource that cannot run on its group's node writes nothing there. It starts on a node
        # of its own, because the replay needs its data.
        can_run = place in index.groups[fold(group)].hosts(fold(data.entry.resource)).at_least
        owners[group] = place if can_run else _ADDED + group
    moves = (step.action for step in plan if isinstance(step.action, events.MoveClusterGroup))
    targets = (fold(move.node) for move in moves if move.node)
    nodes = tuple(dict.fromkeys((*owners.values(), *targets, *map(fold, conflict.nodes[:2]))))
    resources = [
        structs.replace(resource, possible_owners=nodes) for resource in _resources(index, pair)
    ]
    for group in owners:
        # One member carries the present limits of the group, such as those of its disks. They must
        # still apply after the plan replaces the list of the other member.
        hosts = tuple(node for node in nodes if node in index.groups[fold(group)].targets.at_least)
        if hosts != nodes:
            resources.append(Resource(_ADDED + group, group, possible_owners=hosts))
    groups = tuple(starmap(Group, owners.items()))
    return Cluster(CLUSTER_FORMAT, nodes, groups, (*resources,), platform=index.cluster.platform)


def _resources(index: DesignIndex, pair: Sequence[ResourceData]) -> Iterator[Resource]:
    """Yield the two resources, each with only the contested root, and their dependents.

    A repair is replayed on this small cluster, because the whole design has too many states.
    For example, if A's root is renamed and Web depends on A, the cluster has A, B and Web, since
    taking A offline stops Web too. Web gets no checkpoints, and resources that stay online are
    left out.
    """
    own = {data.entry.resource: data for data in pair}
    offline = {name: index.dependents(name) for name, data in own.items() if data.renamed}
    names = [
        *own,
        *(*dependents[:MAX_DEPENDENTS] for dependents in offline.values()),
    ]
    included = {fold(name): index.resources[fold(name)] for name in names}
    for resource in included.values():
        direct = (name for name in resource.dependencies if fold(name) in included)
        # One of the two may depend on the other through a resource that is left out.
        indirect = (
            name
            for name, dependents in offline.items()
            if resource.name in dependents[MAX_DEPENDENTS:]
        )
        needs = (*direct, *indirect)
        bare = Resource(resource.name, resource.group, dependencies=needs)
        data = own.get(resource.name)
        if data is None:
            yield bare
            continue
        listed = [(change.before, change.view) for change in data.renamed]
        listed = listed or [(data.entry.given, data.entry.view)]
        if data.is_container:
            yield structs.replace(bare, crypto_checkpoints=tuple(given for given, _ in listed))
        else:
            checkpoints = tuple(starmap(RegistryCheckpoint, listed))
            yield structs.replace(bare, registry_checkpoints=checkpoints)


def _shape(value: Sequence[object]) -> Hashable:
    """Return a value with every name and path component replaced by a number."""
    form, names = _without_names(value)
    numbers = dict(zip(dict.fromkeys(names), count()))
    return form, tuple(map(numbers.__getitem__, names))


def _without_names(items: Sequence[object]) -> _Form:
    """Return the form of some values, and their names and path components in order."""
    parts = [_without_names(item) if type(item) is list else _form_of(item) for item in items]
    names = chain.from_iterable(names for _, names in parts)
    return tuple(form for form, _ in parts), tuple(names)


# The conflicts of a finding share nearly all of their steps and resources.
@lru_cache(maxsize=4096, typed=True)
def _form_of(value: object) -> _Form:
    if isinstance(value, str):
        names = tuple(fold(value).split(SEPARATOR))
        return (type(value), len(names)), names
    if isinstance(value, tuple):
        return _without_names(value)
    if not isinstance(value, Struct):
        return repr(value), ()
    fields = structs.asdict(value)
    fixed = tuple(fields.pop(name) for name in sorted(_NOT_NAMES & fields.keys()))
    form, names = _without_names([*fields.values()])
    return (type(value), fixed, form), names


@lru_cache(maxsize=1024)
def _replay(case: _Case) -> Property | None:
    first, second = case.pair
    starts = _start_states(case.cluster, first, second) | _start_states(case.cluster, second, first)
    goals = [_goal(first), _goal(second)]
    # Two replays, because a move would start what the plan left offline.
    failure = verify(case.plan, starts, goals)
    stay_together = len({group.owner for group in case.cluster.groups}) == 1 and any(
        data.renamed for data in case.pair
    )
    if not failure and not stay_together:
        goals = [replace(goal, survives_move=False) for goal in goals]
        failure = verify((*case.plan, *_collision_steps(case.pair)), starts, goals)
    return failure.violated if failure else None


def _goal(data: ResourceData) -> Goal:
    own = marker_of(data.entry)
    resource = data.entry.resource
    if data.is_container:
        return Goal(resource, data.after, Container(own), old_key=data.before)
    return Goal(
        resource, data.after, key_from_written({MARKER_VALUE: own}), MARKER_VALUE, data.before
    )


def _start_states(cluster: Cluster, first: ResourceData, last: ResourceData) -> set[ClusterState]:
    """Return the states after two resources have come online, each with its own stored copy.

    If they share a node, `last` overwrites the data of `first` there. The other nodes hold data of
    either resource from an earlier run, so the last good copy is on one of them or is the stored
    copy.
    """
    state, other = (_initial_state(cluster, data) for data in (first, last))
    copies = state.copies
    for key, copy in other.copies.items():
        if key[0] == fold(last.entry.resource):
            copies = copies.insert(key, copy)
    states = {replace(start, copies=copies) for start in (state, other)}
    members = (r.name for r in cluster.resources if not r.name.startswith(_ADDED))
    for name in dict.fromkeys((first.entry.resource, last.entry.resource, *members)):
        states = successors(states, events.OnlineClusterResource(name))
    return successors(states, events.CaptureDelayPasses())


def _initial_state(cluster: Cluster, data: ResourceData) -> ClusterState:
    """Return the initial state with one resource's data on every node."""
    own = marker_of(data.entry)
    if data.is_container:
        names = [*resource.crypto_checkpoints for resource in cluster.resources]
        containers = dict.fromkeys(cluster.nodes, dict.fromkeys(names, own))
        return initial_state(Header(TRACE_FORMAT, cluster, containers=containers))
    tree: WrittenTree = {data.before: {MARKER_VALUE: own}}
    registry = dict.fromkeys(cluster.nodes, tree)
    return initial_state(Header(TRACE_FORMAT, cluster, registry=registry))


def _collision_steps(pair: tuple[ResourceData, ResourceData]) -> Iterator[PlanStep]:
    """Yield moves of each group to the other's node, which lose data if they still collide.

    A renamed resource moves first, because it no longer reads the old key but may still restore it.
    The moves are optional, because restricted possible owners are meant to refuse them.
    """
    first, second = (data.entry for data in sorted(pair, key=lambda data: not data.renamed))
    for mover, host in ((first, second), (second, first)):
        yield PlanStep(
            events.MoveClusterGroup(mover.group, OwnerOf(host.resource)), "", optional=True
        )
