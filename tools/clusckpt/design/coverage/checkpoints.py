"""An index of the registry checkpoints of a design, and how complete their lists are."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusckpt_model.key_filters import effective_excludes, fold_paths, ignores_subkeys
from clusckpt_model.names import Folded, FoldedPath, Path, fold, fold_path, lies_under, parse_path
from clusckpt_model.registry import canonical
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster, RegistryCheckpoint, Resource
from clusckpt_spec.readings import MSCS, Product


@dataclass(frozen=True, slots=True)
class ResourceKey:
    """A canonical registry key that a resource checkpoints or needs."""

    resource: Resource
    path: Path

    @property
    def group(self) -> Folded:
        """The folded name of the resource's group."""
        return fold(self.resource.group)


class KeyIndex[T]:
    """Items by registry key. A lookup costs the depth of the key plus the size of the result."""

    def __init__(self) -> None:
        """Create an empty index."""
        self._at: dict[FoldedPath, list[T]] = {}
        self._below: dict[FoldedPath, list[T]] = {}

    def add(self, path: Path, item: T) -> None:
        """Store an item under a key."""
        folded = fold_path(path)
        self._at.setdefault(folded, []).append(item)
        for length in range(len(folded)):
            self._below.setdefault(folded[:length], []).append(item)

    def covering(self, path: Path) -> list[T]:
        """Return the items at or above a key, topmost first."""
        folded = fold_path(path)
        return [*self._at.get(folded[:end], ()) for end in range(len(folded) + 1)]

    def below(self, path: Path) -> list[T]:
        """Return the items strictly below a key."""
        return self._below.get(fold_path(path), [])

    def overlapping(self, path: Path) -> list[T]:
        """Return the items at, above or below a key."""
        return self.covering(path) + self.below(path)


def has_known_group(resource: Resource) -> bool:
    """Return whether some input names the group of a resource."""
    return not resource.group.startswith(UNKNOWN_GROUP)


class Checkpoints:
    """The registry checkpoints of a cluster."""

    def __init__(self, cluster: Cluster, product: Product = MSCS) -> None:
        """Index the checkpoints. The product may leave keys out of them."""
        self._product = product
        self.cluster = cluster
        self.roots = [
            *self.keys(resource, resource.registry_checkpoints) for resource in cluster.resources
        ]
        self.index = KeyIndex[ResourceKey]()
        for root in self.roots:
            self.index.add(root.path, root)
        partial = [r for r in cluster.resources if "registry_checkpoints" in r.not_known]
        self._partial_groups = {fold(resource.group) for resource in partial}
        self._any_may_be_partial = "resources" in cluster.not_known or not all(
            map(has_known_group, partial)
        )

    def keys(
        self, resource: Resource, entries: tuple[RegistryCheckpoint, ...]
    ) -> Iterator[ResourceKey]:
        """Convert keys as a design writes them to canonical keys."""
        for entry in entries:
            path = canonical(parse_path(entry.key), entry.view, platform=self.cluster.platform)
            yield ResourceKey(resource, path)

    def is_covered(self, key: ResourceKey) -> bool:
        """Return whether a checkpoint in the resource's own group covers a key."""
        roots = (root for root in self.index.covering(key.path) if root.group == key.group)
        return not all(self._leaves_out(root, fold_path(key.path)) for root in roots)

    def _leaves_out(self, root: ResourceKey, key: FoldedPath) -> bool:
        path = fold_path(root.path)
        if ignores_subkeys(path, self._product):
            return key != path
        own = self.keys(root.resource, root.resource.registry_checkpoints)
        excluded = fold_paths(self._product.exclude_keys)
        tops = effective_excludes((fold_path(k.path) for k in own), excluded) if excluded else ()
        return any(lies_under(path, top) and lies_under(top, key) for top in tops)

    def is_complete(self, key: ResourceKey) -> bool:
        """Return whether the input shows every checkpoint of a key in the resource's group."""
        known = has_known_group(key.resource)
        if self._any_may_be_partial or key.group in self._partial_groups:
            return False
        if self._partial_groups and not known:
            return False
        others = (root for root in self.index.overlapping(key.path) if root.group != key.group)
        return all(known and has_known_group(root.resource) for root in others)
