"""The analysis of a design: what is in conflict, what cannot be, what the design does not say.

It is exact: every conflict has a witness that the reference model executes, and a resource
without one keeps its data in every state that the cluster can reach (the collision theorem), if
the design says enough of it and of all that it may meet.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import reduce
from itertools import islice
from operator import attrgetter

from clusckpt.core.names import Folded, fold
from clusckpt.design.collisions.containers import perhaps_one_container
from clusckpt.design.collisions.hosts import NO_NODES, Hosts, both, hosts_of_resources
from clusckpt.design.collisions.overlaps import Overlap, meetings, pairs_to_judge
from clusckpt.design.collisions.pairs import (
    PROVIDER_LEFT_OUT,
    Apart,
    Conflict,
    Judge,
    Pair,
    Undecided,
)
from clusckpt.design.collisions.roots import entries_of
from clusckpt_spec.formats.cluster import Cluster, Resource

_LISTS = {"registry_checkpoints", "crypto_checkpoints"}


def not_known(cluster: Cluster) -> frozenset[str]:
    r"""The resources that may share a key of which the design does not tell.

    A resource without checkpoints has nothing to lose. Of any other one its own list has to be
    whole, and that of every resource that some node may host beside it.

    >>> from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint
    >>> keys = (RegistryCheckpoint("Software\\X"),)
    >>> known = Resource("A", "G", possible_owners=("N1",), registry_checkpoints=keys)
    >>> other = Resource("B", "G", possible_owners=("N1",), not_known=("registry_checkpoints",))
    >>> design = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), (known, other))
    >>> sorted(not_known(design))
    ['A', 'B']
    """
    unlisted = [one for one in cluster.resources if not has_whole_lists(one)]
    anywhere = "resources" in cluster.not_known
    if not unlisted and not anywhere:
        return frozenset()
    hosts = hosts_of_resources(cluster)
    there = None if anywhere else _together(hosts, unlisted)
    names = {one.name for one in unlisted}
    return frozenset(names) | {
        one.name
        for one in cluster.resources
        if entries_of(one) and not both(hosts[fold(one.name)], Hosts(NO_NODES, there)).nowhere
    }


def has_whole_lists(resource: Resource) -> bool:
    """Whether a resource has no other checkpoints than those that the design lists."""
    return _LISTS.isdisjoint(resource.not_known)


def _together(hosts: Mapping[Folded, Hosts], some: Iterable[Resource]) -> frozenset[Folded] | None:
    """The nodes on which any of some resources may be; None if that may be any node."""
    bounds = [hosts[fold(one.name)].at_most for one in some]
    known = [one for one in bounds if one is not None]
    return reduce(frozenset.union, known, NO_NODES) if len(known) == len(bounds) else None


MOST_OVERLAPS = 2_000_000
"""The most pairs of overlapping roots that are judged; each may be a conflict of its own."""


class TooManyOverlaps(Exception):
    """A design has more pairs of overlapping roots than are judged."""


@dataclass(frozen=True, slots=True)
class Cause:
    """Roots that overlap, with the resources that meet over them: one thing to repair.

    `apart` are pairs over the same roots that only their possible owners keep from a conflict. If
    there is no conflict at all, these are all there is.
    """

    resources: tuple[str, ...]
    conflicts: tuple[Conflict, ...]
    apart: tuple[Apart, ...] = ()


@dataclass(frozen=True, slots=True)
class Analysis:
    """Every conflict of a design by its cause, what is not decided, and who has neither.

    `latent` are causes without a conflict as long as possible owners stay as they are. Resources
    are `not_known` if the design does not say enough to call them free. Of a root that more than a
    hundred resources share, not all pairs are listed, but every resource in conflict is in one of
    them.
    """

    causes: tuple[Cause, ...]
    undecided: tuple[Undecided, ...]
    free: tuple[str, ...]
    latent: tuple[Cause, ...] = ()
    not_known: tuple[str, ...] = ()

    @property
    def conflicts(self) -> tuple[Conflict, ...]:
        """Every conflict, cause by cause."""
        return tuple(conflict for cause in self.causes for conflict in cause.conflicts)


def find_conflicts(cluster: Cluster) -> Analysis:
    r"""Find every conflict of a design (CKPT-INSTANCES).

    Raises:
        TooManyOverlaps: there are more pairs of overlapping roots than MOST_OVERLAPS.
        InvalidPath: a checkpoint of a cluster that no reader has checked is no path.

    >>> from clusckpt_spec.formats.cluster import Group, RegistryCheckpoint, Resource
    >>> root = (RegistryCheckpoint("Software\\X"),)
    >>> pair = tuple(Resource(name, "G", "", "", ("N1",), (), root) for name in "AB")
    >>> design = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), pair)
    >>> find_conflicts(design).causes[0].resources
    ('A', 'B')
    """
    judge = Judge(cluster)
    unclear = _bounded(perhaps_one_container(cluster))
    judged = [
        *map(judge.overlapping, _bounded(_overlaps(cluster, judge))),
        *judge.perhaps_one(unclear, PROVIDER_LEFT_OUT),
    ]
    judged.sort(key=attrgetter("place"))
    undecided = tuple(one for one in judged if isinstance(one, Undecided))
    causes = _causes(judged)
    touched = {name for cause in causes if cause.conflicts for name in cause.resources}
    touched |= {name for pair in undecided for name in pair.resources}
    unsure = not_known(cluster)
    left = [one.name for one in cluster.resources if one.name not in touched]
    return Analysis(
        causes=tuple(cause for cause in causes if cause.conflicts),
        undecided=undecided,
        free=tuple(name for name in left if name not in unsure),
        latent=tuple(cause for cause in causes if not cause.conflicts),
        not_known=tuple(name for name in left if name in unsure),
    )


def _overlaps(cluster: Cluster, judge: Judge) -> Iterator[Overlap]:
    """The pairs of overlapping roots that suffice to judge every resource."""
    nodes = [fold(node) for node in cluster.nodes]
    for meeting in meetings(cluster):
        yield from pairs_to_judge(meeting, nodes, judge.rank, judge.owner)


def _bounded(pairs: Iterator[Overlap]) -> Iterator[Overlap]:
    yield from islice(pairs, MOST_OVERLAPS)
    if next(pairs, None) is not None:
        message = f"more than {MOST_OVERLAPS} pairs of overlapping roots"
        raise TooManyOverlaps(message)


def _causes(judged: Iterable[Pair]) -> list[Cause]:
    """The pairs by roots that conflicts link, in the order of the first of each.

    A pair that is kept apart links nothing that is in conflict: it joins what its roots belong to.
    """
    conflicts = [one for one in judged if isinstance(one, Conflict)]
    apart = [one for one in judged if isinstance(one, Apart)]
    ties = [(one.first.root, one.second.root) for one in conflicts]
    met = {root for tie in ties for root in tie}
    ties += [
        (one.first.root, one.second.root)
        for one in apart
        if one.first.root not in met and one.second.root not in met
    ]
    if not ties:
        return []
    import networkx as nx  # noqa: PLC0415 - slow to import, and many designs share no key

    components = nx.connected_components(nx.from_edgelist(dict.fromkeys(ties)))
    linked = {root: at for at, roots in enumerate(components) for root in roots}
    found: dict[int, tuple[list[Conflict], list[Apart]]] = {}
    for one in conflicts:
        found.setdefault(linked[one.first.root], ([], []))[0].append(one)
    for other in apart:
        root = other.first.root if other.first.root in linked else other.second.root
        found.setdefault(linked[root], ([], []))[1].append(other)
    return [_cause(*pairs) for pairs in found.values()]


def _cause(conflicts: list[Conflict], apart: list[Apart]) -> Cause:
    names = {name for pair in conflicts or apart for name in pair.resources}
    return Cause(tuple(sorted(names, key=fold)), tuple(conflicts), tuple(apart))
