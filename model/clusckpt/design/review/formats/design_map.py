"""The map of a design: its nodes, the resources that share keys, and what they share.

Only what findings are about is on it, since a design can have thousands of resources. Pictures draw
a part of it; the page draws what its reader asks for.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import islice, zip_longest
from typing import Final

from clusckpt.core.names import Folded, fold
from clusckpt.design.review.descriptions import natural
from clusckpt.files.messages import shortened
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Failure, Finding, ReviewDocument, Severity

MOST_RESOURCES: Final = 12
"""No more resources of one finding are on the map; `more` counts the others."""


@dataclass(frozen=True, slots=True)
class MappedResource:
    """A resource, its group, and the place of the node that owns it; None if nobody says it."""

    name: str
    group: str
    node: int | None


@dataclass(frozen=True, slots=True)
class Shared:
    """What the resources of a finding share, with the places of these resources and of the nodes.

    `key` is the uppermost of `roots` keys or containers; `more` resources share it as well. `live`
    are the resources that can lose data with all groups where they are.
    """

    id: str
    key: str
    roots: int
    severity: Severity
    accepted: bool
    resources: tuple[int, ...]
    nodes: tuple[int, ...]
    live: tuple[int, ...]
    more: int


@dataclass(frozen=True, slots=True)
class MappedFailure:
    """A failure of nodes: to which others resources may go, and who can lose data there.

    `live` has the resources by finding.
    """

    failed: tuple[int, ...]
    moves: Mapping[int, tuple[int, ...]]
    live: Mapping[str, tuple[int, ...]]


@dataclass(frozen=True, slots=True)
class DesignMap:
    """The map; everything on it refers to nodes and resources by their places in these lists."""

    nodes: tuple[str, ...]
    resources: tuple[MappedResource, ...]
    shared: tuple[Shared, ...]
    failures: tuple[MappedFailure, ...]


def design_map(review: ReviewDocument, cluster: Cluster, findings: Iterable[Finding]) -> DesignMap:
    """The map of some findings.

    Args:
        review: the review.
        cluster: its design, which says where groups are.
        findings: those that are on the map, in their order.
    """
    return _Mapping(review, cluster).map(tuple(findings))


def _by_turns(finding: Finding) -> Iterator[str]:
    """The resources of a finding, one of each node in turn, those first that are near a loss."""
    near = (root.resource for pair in finding.conflicts for root in pair.roots)
    order = {name: at for at, name in enumerate(dict.fromkeys((*near, *finding.resources)))}
    by_node = (sorted(one.resources, key=order.__getitem__) for one in finding.hosted)
    yield from (name for turn in zip_longest(*by_node) for name in turn if name is not None)


class _Mapping:
    """The places of nodes and resources, by their names in any case."""

    def __init__(self, review: ReviewDocument, cluster: Cluster) -> None:
        """Begin without a resource."""
        self.review = review
        self.nodes = {fold(node): place for place, node in enumerate(cluster.nodes)}
        self.groups = {fold(one.name): one for one in cluster.groups}
        self.designed = {fold(one.name): one for one in cluster.resources}
        self.resources: dict[Folded, int] = {}

    def map(self, findings: tuple[Finding, ...]) -> DesignMap:
        """The map of some findings."""
        shared = tuple(map(self._shared, findings))
        return DesignMap(
            nodes=tuple(map(shortened, self.review.nodes)),
            resources=tuple(self._resources()),
            shared=shared,
            failures=tuple(map(self._failure, self.review.failures)),
        )

    def _shared(self, finding: Finding) -> Shared:
        shown = sorted(islice(_by_turns(finding), MOST_RESOURCES), key=natural)
        places = tuple(self.resources.setdefault(fold(name), len(self.resources)) for name in shown)
        return Shared(
            id=finding.fingerprint,
            key=shortened(min(finding.roots, key=len)),
            roots=len(finding.roots),
            severity=finding.severity,
            accepted=finding.accepted is not None,
            resources=places,
            nodes=self._places(finding.nodes),
            live=self._live(
                root.resource
                for pair in finding.conflicts
                if pair.failures == 0
                for root in pair.roots
            ),
            more=len(finding.resources) - len(shown),
        )

    def _resources(self) -> Iterator[MappedResource]:
        for name in self.resources:
            resource = self.designed[name]
            owner = self.groups[fold(resource.group)].owner
            node = None if owner is None else self.nodes[fold(owner)]
            yield MappedResource(shortened(resource.name), shortened(resource.group), node)

    def _failure(self, failure: Failure) -> MappedFailure:
        live: dict[str, tuple[int, ...]] = {}
        for one in failure.live:
            live[one.fingerprint] = live.get(one.fingerprint, ()) + self._live(one.resources)
        gone = {fold(one.group): self._places(one.nodes) for one in failure.moves}
        moves = {
            place: gone[fold(self.designed[name].group)]
            for name, place in self.resources.items()
            if fold(self.designed[name].group) in gone
        }
        return MappedFailure(self._places(failure.failed), moves, live)

    def _live(self, names: Iterable[str]) -> tuple[int, ...]:
        """The places of resources, without those that are not on the map."""
        folded = dict.fromkeys(map(fold, names))
        return tuple(self.resources[name] for name in folded if name in self.resources)

    def _places(self, nodes: Iterable[str]) -> tuple[int, ...]:
        return tuple(self.nodes[fold(node)] for node in nodes)
