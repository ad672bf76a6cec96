"""The data behind the map in SVG and HTML reports: nodes, colliding resources and shared keys.

A design can have thousands of resources, so the map includes only those in findings. The SVG draws
part of it, and the HTML report draws what the reader selects.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import islice, zip_longest
from typing import Final

from clusckpt.design.review.report.descriptions import natural_key
from clusckpt.design.review.report.difference_text import (
    standing,
)
from clusckpt.design.review.report.text import failure_row
from clusckpt.messages.text import counted, escaped, shortened
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Failure, Finding, ReviewDocument, Severity

MAX_RESOURCES: Final = 12
"""Limit on the resources of one finding on the map."""

MAX_KEYS: Final = 3
"""Limit on the lines for the roots of one finding, including the line that counts the others."""


@dataclass(frozen=True, slots=True)
class MappedResource:
    """A resource, its group, and the index of its owner node (None if unknown)."""

    name: str
    group: str
    node: int | None


@dataclass(frozen=True, slots=True)
class MappedFinding:
    """A finding on the map, with the indexes of its resources and nodes.

    `label` names its roots, shortest first, and counts what is left off the map.
    `live` holds the resources that can lose data without any group moving.
    """

    id: str
    label: tuple[str, ...]
    severity: Severity
    accepted: bool
    resources: tuple[int, ...]
    nodes: tuple[int, ...]
    live: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class MappedFailure:
    """A node failure on the map.

    `moves` maps each resource to its possible targets, and `live` maps each finding to the
    resources that can then lose data. `text` is its row of the failure table.
    """

    failed: tuple[int, ...]
    moves: Mapping[int, tuple[int, ...]]
    live: Mapping[str, tuple[int, ...]]
    text: str


@dataclass(frozen=True, slots=True)
class DesignMap:
    """The map. Its entries refer to nodes and resources by their indexes in these lists."""

    nodes: tuple[str, ...]
    resources: tuple[MappedResource, ...]
    shared: tuple[MappedFinding, ...]
    failures: tuple[MappedFailure, ...]


def design_map(review: ReviewDocument, cluster: Cluster, findings: Iterable[Finding]) -> DesignMap:
    """Return the map for the given findings.

    Args:
        review: the review.
        cluster: its design, which gives the owners of groups.
        findings: the findings to include, in order.
    """
    return _MapBuilder(review, cluster).map(tuple(findings))


def _round_robin(finding: Finding) -> Iterator[str]:
    """Yield a finding's resources, one from each node in turn, those most at risk first."""
    near = (root.resource for pair in finding.conflicts for root in pair.roots)
    order = {name: index for index, name in enumerate(dict.fromkeys((*near, *finding.resources)))}
    by_node = (sorted(host.resources, key=order.__getitem__) for host in finding.hosted)
    yield from (name for turn in zip_longest(*by_node) for name in turn if name is not None)


def _label(finding: Finding, resources_drawn: int) -> Iterator[str]:
    first, *others = sorted(map(shortened, finding.roots), key=len)
    if len(others) >= MAX_KEYS:
        others[MAX_KEYS - 2 :] = [f"{len(others) - MAX_KEYS + 2} more keys"]
    yield first
    yield from (f"and {text}" for text in others)
    if label := standing(finding).label:
        yield f"({label})"
    if more := len(finding.resources) - resources_drawn:
        yield f"({counted(more, 'more resource')})"


class _MapBuilder:
    """Builds a map, and assigns indexes to nodes and resources by case-folded name."""

    def __init__(self, review: ReviewDocument, cluster: Cluster) -> None:
        """Index the design. Resources get their indexes as findings are added."""
        self.review = review
        self.nodes = {fold(node): index for index, node in enumerate(cluster.nodes)}
        self.groups = {fold(group.name): group for group in cluster.groups}
        self.designed = {fold(resource.name): resource for resource in cluster.resources}
        self.resources: dict[Folded, int] = {}

    def map(self, findings: tuple[Finding, ...]) -> DesignMap:
        """Return the map for the given findings."""
        shared = tuple(map(self._shared, findings))
        return DesignMap(
            nodes=tuple(map(shortened, self.review.nodes)),
            resources=tuple(self._resources()),
            shared=shared,
            failures=tuple(map(self._failure, self.review.failures)),
        )

    def _shared(self, finding: Finding) -> MappedFinding:
        shown = sorted(islice(_round_robin(finding), MAX_RESOURCES), key=natural_key)
        indexes = tuple(
            self.resources.setdefault(fold(name), len(self.resources)) for name in shown
        )
        return MappedFinding(
            id=finding.fingerprint,
            label=tuple(_label(finding, len(shown))),
            severity=finding.severity,
            accepted=finding.accepted is not None,
            resources=indexes,
            nodes=self._node_indexes(finding.nodes),
            live=self._resource_indexes(
                root.resource
                for pair in finding.conflicts
                if pair.failures == 0 and not pair.proposed and standing(finding).is_current
                if all(self._has_owner(root.resource) for root in pair.roots)
                for root in pair.roots
            ),
        )

    def _has_owner(self, resource: str) -> bool:
        return self.groups[fold(self.designed[fold(resource)].group)].owner is not None

    def _resources(self) -> Iterator[MappedResource]:
        for name in self.resources:
            resource = self.designed[name]
            owner = self.groups[fold(resource.group)].owner
            node = None if owner is None else self.nodes[fold(owner)]
            yield MappedResource(shortened(resource.name), shortened(resource.group), node)

    def _failure(self, failure: Failure) -> MappedFailure:
        live: dict[str, tuple[int, ...]] = {}
        for item in failure.live:
            live[item.fingerprint] = live.get(item.fingerprint, ()) + self._resource_indexes(
                item.resources
            )
        targets = {fold(move.group): self._node_indexes(move.nodes) for move in failure.moves}
        moves = {
            index: targets[fold(self.designed[name].group)]
            for name, index in self.resources.items()
            if fold(self.designed[name].group) in targets
        }
        _, moved, collisions = map(escaped, failure_row(failure, MAX_RESOURCES))
        text = f"Group moves: {moved}. Collisions: {collisions}."
        return MappedFailure(self._node_indexes(failure.failed), moves, live, text)

    def _resource_indexes(self, names: Iterable[str]) -> tuple[int, ...]:
        """Return the indexes of the named resources that are on the map."""
        folded = dict.fromkeys(map(fold, names))
        return tuple(self.resources[name] for name in folded if name in self.resources)

    def _node_indexes(self, nodes: Iterable[str]) -> tuple[int, ...]:
        return tuple(self.nodes[fold(node)] for node in nodes)
