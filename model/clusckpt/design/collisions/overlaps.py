"""Roots that meet, looked up and never tried in pairs, also where very many resources share one.

Every root is looked up by its text, and so is everything above it. No root is compared with one
that it does not meet, so a million checkpoints cost what reading them costs.

A machine-wide key on 5,000 instances makes 12 million pairs. What matters is which resources are in
conflict, and where. For that it suffices, on each node, to pair every resource that may run there
with one other: a resource that is in any conflict is then in a conflict that is found.
"""

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from itertools import chain, combinations, islice, product
from typing import cast

from clusckpt.core.containers import container_id
from clusckpt.core.names import SEPARATOR, Folded, fold, fold_path, join_path, parse_path
from clusckpt.core.registry import canonical
from clusckpt.design.collisions.graph import Relation, checkpoint_graph
from clusckpt.design.collisions.roots import (
    CheckpointedRoot,
    Entry,
    Root,
    checkpointed_root,
    entries_of,
)
from clusckpt_spec.formats.cluster import Cluster, Platform

Overlap = tuple[CheckpointedRoot, CheckpointedRoot]
"""Two roots of two resources, of which the first is the second or lies above it."""

_ROOT_WITH_NAMES = fold("System\\ControlSet")
"""Beside the 32-bit view, only keys below this one have a second name (registry.canonical)."""


@dataclass(frozen=True, slots=True)
class Meeting:
    """A root with all who have it, and itself or one root above it with all who have that."""

    uppers: tuple[CheckpointedRoot, ...]
    lowers: tuple[CheckpointedRoot, ...]

    @property
    def one_root(self) -> bool:
        """Whether all have the same root."""
        return self.uppers is self.lowers

    @property
    def size(self) -> int:
        """How many pairs there are, at most."""
        many = len(self.lowers)
        return many * (many - 1) // 2 if self.one_root else many * len(self.uppers)

    def overlaps(self) -> Iterator[Overlap]:
        """Every pair of overlapping roots of two resources, the upper one first."""
        pairs = combinations(self.lowers, 2) if self.one_root else product(self.uppers, self.lowers)
        return ((upper, lower) for upper, lower in pairs if upper.resource != lower.resource)


def meetings(cluster: Cluster) -> Iterator[Meeting]:
    """Every two roots of a design that meet, each root with all who have it."""
    crowded = _crowded(cluster)
    if not crowded:
        return
    import networkx as nx  # noqa: PLC0415 - slow to import, and many designs share no key

    graph = checkpoint_graph(
        checkpointed_root(cluster.resources[place], entry, cluster.platform)
        for place in sorted(set().union(*crowded.values()))
        for entry in entries_of(cluster.resources[place])
        if compared_root(entry, cluster.platform) in crowded
    )
    holders = {
        root: tuple(
            edge["entry"] for edge in edges.values() if edge["relation"] is Relation.CHECKPOINTS
        )
        for root, edges in graph.pred.items()
        if isinstance(root, Root)
    }
    for root, lowers in holders.items():
        if len(lowers) > 1:
            yield Meeting(lowers, lowers)
        # The only edges that leave a root are those to the root above it.
        for _, above in nx.dfs_edges(graph, root):
            yield Meeting(holders[cast("Root", above)], lowers)


def compared_root(entry: Entry, platform: Platform = "x64") -> str:
    r"""A text that two checkpoints share if and only if they have the same canonical root.

    Raises:
        InvalidPath: the key is no path.

    >>> from clusckpt_spec.formats.cluster import RegistryCheckpoint
    >>> compared_root(RegistryCheckpoint(r"software\x", view="32"))
    'SOFTWARE\\WOW6432NODE\\X'
    """
    if isinstance(entry, str):
        return f"{SEPARATOR}{container_id(entry)}"
    folded = fold(entry.key)
    plain = SEPARATOR + folded + SEPARATOR
    ordinary = SEPARATOR * 2 not in plain and "\0" not in folded
    if entry.view != "32" and ordinary and not folded.startswith(_ROOT_WITH_NAMES):
        return folded
    return join_path(fold_path(canonical(parse_path(entry.key), entry.view, platform=platform)))


def _crowded(cluster: Cluster) -> dict[str, set[int]]:
    """The roots that meet one of another resource, and perhaps a few more, with who has them."""
    first: dict[str, int] = {}
    crowded: dict[str, set[int]] = {}
    for place, resource in enumerate(cluster.resources):
        for entry in entries_of(resource):
            compared = compared_root(entry, cluster.platform)
            before = first.setdefault(compared, place)
            if before != place:
                crowded.setdefault(compared, {before}).add(place)
    for root, above in _nested(first):
        if first[root] != first[above] or root in crowded or above in crowded:
            crowded.setdefault(root, {first[root]})
            crowded.setdefault(above, {first[above]})
    return crowded


def _nested(roots: Collection[str]) -> Iterator[tuple[str, str]]:
    """Each root with every root above it; containers, which are flat, have none.

    A key is cut only at depths at which there are roots, and all of one depth in one go: this is
    done for every checkpoint of a design.
    """
    by_depth: dict[int, list[str]] = {}
    for root in roots:
        if not root.startswith(SEPARATOR):
            by_depth.setdefault(root.count(SEPARATOR), []).append(root)
    for depth, below in by_depth.items():
        for level in (level for level in by_depth if level < depth):
            cut = depth - level
            for root in below:
                above = root.rsplit(SEPARATOR, cut)[0]
                if above in roots:
                    yield root, above


MOST_PAIRS = 5_000
"""The most pairs of one meeting that are all judged: those of 100 resources with one root."""

SOMEWHERE_ELSE = Folded("")
"""A node that the design does not name: there may be such a one for resources of unknown owners."""

Rank = Callable[[CheckpointedRoot, Folded], int | None]
"""How far a resource is from being online on a node; None if it never can be."""

Owner = Callable[[CheckpointedRoot], Folded | None]
"""The node on which a resource is now, if that is known."""


def pairs_to_judge(
    meeting: Meeting, nodes: Iterable[Folded], rank: Rank, owner: Owner
) -> Iterator[Overlap]:
    """All pairs of a meeting; of a crowd, for each node those that suffice."""
    if meeting.size <= MOST_PAIRS:
        yield from meeting.overlaps()
        return
    given: set[tuple[str, str]] = set()
    by_owner = list(_by_owner(meeting, owner))
    for node in (*nodes, SOMEWHERE_ELSE):
        # One failure brings two that have the same owner, where others need two failures.
        together = (islice(_each_with_one(part, node, rank), 1) for part in by_owner)
        for upper, lower in chain(_each_with_one(meeting, node, rank), *together):
            pair = upper.resource, lower.resource
            if pair not in given and not (meeting.one_root and pair[::-1] in given):
                given.add(pair)
                yield upper, lower


def _by_owner(meeting: Meeting, owner: Owner) -> Iterator[Meeting]:
    """For each node, the part of a meeting that is known to be there now."""
    for node in dict.fromkeys(filter(None, map(owner, meeting.lowers))):
        uppers, lowers = (
            tuple(one for one in side if owner(one) == node)
            for side in (meeting.uppers, meeting.lowers)
        )
        yield Meeting(lowers if meeting.one_root else uppers, lowers)


def _each_with_one(meeting: Meeting, node: Folded, rank: Rank) -> Iterator[Overlap]:
    """Each resource that may run on a node with the nearest other one."""
    uppers, lowers = (_by_rank(side, node, rank) for side in (meeting.uppers, meeting.lowers))
    for lower in lowers:
        yield from ((upper, lower) for upper in _another(uppers, lower))
    for upper in () if meeting.one_root else uppers:
        yield from ((upper, lower) for lower in _another(lowers, upper))


def _by_rank(
    entries: Iterable[CheckpointedRoot], node: Folded, rank: Rank
) -> list[CheckpointedRoot]:
    ranked = [(place, entry) for entry in entries if (place := rank(entry, node)) is not None]
    return [entry for _, entry in sorted(ranked, key=lambda pair: pair[0])]


def _another(entries: list[CheckpointedRoot], one: CheckpointedRoot) -> list[CheckpointedRoot]:
    """The first entry of another resource, if there is one; each resource is there once."""
    return [entry for entry in entries[:2] if entry.resource != one.resource][:1]
