"""Look up what one version of the cluster has of a finding in another."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import lru_cache

from clusckpt.design.collisions import Analysis, Cause, CheckpointedRoot
from clusckpt.design.collisions.conflicts import has_complete_lists
from clusckpt.design.collisions.failures import failures_until_live
from clusckpt.design.collisions.hosts import owners_of_groups
from clusckpt.design.collisions.overlaps import MAX_PAIRS
from clusckpt.design.collisions.pairs import Pair
from clusckpt.design.collisions.roots import Root
from clusckpt.files.keys.registry_links import follow_links
from clusckpt_model.names import Folded, FoldedPath, fold, fold_path
from clusckpt_spec.formats.cluster import Cluster

CheckpointId = tuple[Folded, FoldedPath]
"""A resource and a physical key. Versions can differ in the links that they have resolved."""

PairId = tuple[CheckpointId, CheckpointId]


@lru_cache(maxsize=4096)
def _physical(root: Root) -> FoldedPath:
    return fold_path((root.kind, *follow_links(root.folded)))


def checkpoint_id(entry: CheckpointedRoot) -> CheckpointId:
    """Return what identifies a checkpoint in every version."""
    return fold(entry.resource), _physical(entry.root)


def pair_id(pair: Pair) -> PairId:
    """Return what identifies a pair in every version."""
    return checkpoint_id(pair.first), checkpoint_id(pair.second)


def checkpoints_of(pairs: Iterable[Pair]) -> set[CheckpointId]:
    """Return the checkpoints of some pairs."""
    return {*pair_id(pair) for pair in pairs}


class VersionCollisions:
    """The conflicts of one version, each with the node failures that make it live."""

    def __init__(self, cluster: Cluster, analysis: Analysis) -> None:
        """Index the analysis of a version."""
        owners = owners_of_groups(cluster)
        self._failures: dict[CheckpointId, dict[CheckpointId, int]] = defaultdict(dict)
        self._crowded: set[CheckpointId] = set()
        for cause in analysis.causes:
            for conflict in cause.conflicts:
                first, second = pair_id(conflict)
                self._failures[first][second] = failures_until_live(conflict, owners)
            if len(cause.resources) ** 2 > MAX_PAIRS:
                self._crowded |= checkpoints_of(cause.conflicts)
        self._undecided = set(map(pair_id, analysis.undecided))
        self._is_complete = {fold(r.name): has_complete_lists(r) for r in cluster.resources}
        self._has_every_resource = "resources" not in cluster.not_known

    def failures(self, pair: PairId) -> int | None:
        """Return the failures that make a pair live, or None if it is no listed conflict."""
        first, second = pair
        return self._failures[first].get(second)

    def has(self, pair: PairId) -> bool:
        """Return whether a pair collides. A very large cause does not list all pairs that do."""
        return self.failures(pair) is not None or self._crowded.issuperset(pair)

    def has_all(self, cause: Cause) -> bool:
        """Return whether every pair of a cause collides."""
        return all(self.has(pair_id(conflict)) for conflict in cause.conflicts)

    def leaves_open(self, pairs: Iterable[PairId]) -> bool:
        """Return whether it is undecided if one of some pairs collides."""
        return not self._undecided.isdisjoint(pairs)

    def lacks_lists(self, pairs: Iterable[PairId]) -> bool:
        """Return whether a resource of some pairs may have checkpoints that are not listed."""
        names = (name for pair in pairs for name, _ in pair)
        return not all(self._is_complete.get(name, self._has_every_resource) for name in names)

    def fewest_failures(self, checkpoints: set[CheckpointId]) -> int | None:
        """Return the failures until two of some checkpoints collide, or None if none do."""
        return min(self._failures_among(checkpoints), default=None)

    def _failures_among(self, checkpoints: set[CheckpointId]) -> Iterator[int]:
        for first in checkpoints:
            yield from (n for second, n in self._failures[first].items() if second in checkpoints)
