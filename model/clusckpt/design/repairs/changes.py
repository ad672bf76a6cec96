"""The two changes that a repair makes, and the fewest of them that end every conflict.

This is a weighted minimum hitting set, which z3 solves to the optimum. Its effort is bounded by a
count of steps and not by a clock, so that the same design gets the same repair on every machine.

A group moves as one, so a node that one of its resources cannot use is lost to the whole group. As
few nodes as possible are taken from groups. Every group keeps two, for without a second node it
would not survive the failure of the first.
"""

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TypeVar

import msgspec

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.design.collisions import Conflict
from clusckpt.design.collisions.hosts import hosts_of_groups, owners_of_groups
from clusckpt_spec.formats.cluster import Cluster, Resource, View


@dataclass(frozen=True, slots=True)
class RenamedRoot:
    """A checkpoint of a resource under the name that it has now, and under a new one."""

    resource: str
    before: str
    after: str
    view: View = "native"
    kind: CheckpointKind = CheckpointKind.REGISTRY


@dataclass(frozen=True, slots=True)
class NarrowedOwners:
    """The possible owners of a resource now, and those that are left to it."""

    resource: str
    group: str
    before: tuple[str, ...]
    after: tuple[str, ...]


def changed_cluster(
    cluster: Cluster,
    renamed: Iterable[RenamedRoot] = (),
    narrowed: Iterable[NarrowedOwners] = (),
) -> Cluster:
    """The design with its changes."""
    names: dict[Folded, dict[str, str]] = {}
    for one in renamed:
        names.setdefault(fold(one.resource), {})[one.before] = one.after
    owners = {fold(one.resource): one.after for one in narrowed}
    resources = tuple(
        _with_owners(_with_names(one, names.get(fold(one.name))), owners.get(fold(one.name)))
        for one in cluster.resources
    )
    return msgspec.structs.replace(cluster, resources=resources)


def _with_names(resource: Resource, names: dict[str, str] | None) -> Resource:
    if names is None:
        return resource
    return msgspec.structs.replace(
        resource,
        registry_checkpoints=tuple(
            msgspec.structs.replace(entry, key=names.get(entry.key, entry.key))
            for entry in resource.registry_checkpoints
        ),
        crypto_checkpoints=tuple(names.get(given, given) for given in resource.crypto_checkpoints),
    )


def _with_owners(resource: Resource, owners: tuple[str, ...] | None) -> Resource:
    return resource if owners is None else msgspec.structs.replace(resource, possible_owners=owners)


Change = TypeVar("Change", bound=Hashable)

MOST_STEPS = 20_000_000
"""The effort that is spent, in the solver's own count: a few seconds."""

FEWER_FIRST = 1_000_000
"""How much more one change weighs than any order of preference among changes."""


def fewest(
    demands: Collection[Sequence[Collection[Change]]],
    costs: Mapping[Change, int],
    limits: Sequence[tuple[Collection[Change], int]] = (),
    most_steps: int = MOST_STEPS,
) -> frozenset[Change] | None:
    """The cheapest set of changes; of equally cheap ones, that of the changes named last.

    Args:
        demands: what has to be met: of each, all changes of at least one alternative.
        costs: what each change costs, in the order in which it is best left out.
        limits: of so many of some changes at most that many can be made.
        most_steps: the effort after which the solver gives up.

    Returns:
        The changes; None if there is no such set, or none was proved to be the cheapest.

    >>> sorted(fewest([[{"a"}, {"b"}], [{"b"}, {"c"}]], {"a": 1, "b": 1, "c": 1}))
    ['b']
    """
    weights = {
        change: cost * FEWER_FIRST + len(costs) - place
        for place, (change, cost) in enumerate(costs.items())
    }
    if len(demands) == 1 and not limits:
        (alternatives,) = demands
        return frozenset(min(alternatives, key=lambda one: sum(weights[it] for it in one)))

    import z3

    from clusckpt_spec.system.solver import solved

    # What was solved before leaves traces in a context, and other choices among the cheapest.
    context = z3.Context()
    solver = z3.Optimize(ctx=context)
    solver.set("rlimit", most_steps)
    made = {change: z3.Bool(f"change {place}", context) for place, change in enumerate(costs)}
    for alternatives in demands:
        solver.add(z3.Or([z3.And([made[one] for one in changes]) for changes in alternatives]))
    for changes, most in limits:
        solver.add(z3.AtMost(*(made[one] for one in changes), most))
    for change, weight in weights.items():
        solver.add_soft(z3.Not(made[change]), weight)
    if solved(solver) != z3.sat:
        return None
    model = solver.model()
    return frozenset(change for change, term in made.items() if z3.is_true(model[term]))


Withdrawal = tuple[Folded, Folded]
"""A group, and a node that it cannot use any more."""

NODES_LEFT = 2
"""The fewest nodes that a group keeps."""

OWNER_COST = 3
"""What it costs to take away the node where the group is now, so that it has to move first."""


def narrower_owners(
    cluster: Cluster, conflicts: Iterable[Conflict]
) -> tuple[NarrowedOwners, ...] | None:
    """The lists that keep the resources of every conflict apart; None if none do or are found.

    Where a group can go that is not known, a shorter list may not keep another one away from it.
    """
    conflicts, hosts = list(conflicts), hosts_of_groups(cluster)
    groups = {fold(entry.group) for one in conflicts for entry in (one.first, one.second)}
    if not all(one.cross_node for one in conflicts) or not all(hosts[one].known for one in groups):
        return None
    demands = [
        [{(fold(entry.group), fold(node))} for entry in (one.first, one.second)]
        for one in conflicts
        for node in one.nodes
    ]
    owners = owners_of_groups(cluster)
    every = sorted({one for alternatives in demands for (one,) in alternatives})
    costs = {one: OWNER_COST if owners.get(one[0]) == one[1] else 1 for one in every}
    withdrawn = fewest(demands, costs, list(_limits(cluster, conflicts, every)))
    return None if withdrawn is None else tuple(_narrowed(cluster, conflicts, withdrawn))


def _limits(
    cluster: Cluster, conflicts: Iterable[Conflict], every: Iterable[Withdrawal]
) -> Iterator[tuple[list[Withdrawal], int]]:
    """How many nodes a group can lose, by where it can move and by the lists of its resources."""
    touched = {name for conflict in conflicts for name in conflict.resources}
    lists = [(group, hosts.at_least) for group, hosts in hosts_of_groups(cluster).items()]
    lists += [
        (fold(one.group), frozenset(map(fold, one.possible_owners or ())))
        for one in cluster.resources
        if one.name in touched
    ]
    for group, nodes in lists:
        concerned = [one for one in every if one[0] == group and one[1] in nodes]
        if concerned:
            yield concerned, max(len(nodes) - NODES_LEFT, 0)


def _narrowed(
    cluster: Cluster, conflicts: Iterable[Conflict], withdrawn: frozenset[Withdrawal]
) -> Iterable[NarrowedOwners]:
    """The shorter list of each resource in conflict whose group lost a node."""
    touched = {name for conflict in conflicts for name in conflict.resources}
    for resource in cluster.resources:
        owners, group = resource.possible_owners or (), fold(resource.group)
        left = tuple(node for node in owners if (group, fold(node)) not in withdrawn)
        if resource.name in touched and left != owners:
            yield NarrowedOwners(resource.name, resource.group, owners, left)
