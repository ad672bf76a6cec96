"""Find the doubtful keys of a design that would collide if they were corrected."""

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import accumulate

from clusckpt.design.collisions.hosts import Reach, reach_of_resources, with_current_owners
from clusckpt.design.collisions.overlaps import comparison_key
from clusckpt.files.doubtful_keys import ANY, Doubt, doubt_about
from clusckpt.files.registry_links import follow_links
from clusckpt.files.written_keys import are_plain
from clusckpt_model.names import SEPARATOR, InvalidPath, fold, join_path, parse_path
from clusckpt_spec.formats.cluster import Cluster, Platform, RegistryCheckpoint, Resource


@dataclass(frozen=True, slots=True)
class PossibleCollision:
    """Resources whose doubtful `key` would collide with `others` if it meant `correction`.

    `replicated` is true if this is the result for readings that replicate copies.
    """

    resources: tuple[str, ...]
    key: str
    correction: str
    others: tuple[str, ...]
    replicated: bool = False


def doubtful_entries(
    entries: tuple[RegistryCheckpoint, ...],
) -> Iterator[tuple[RegistryCheckpoint, Doubt]]:
    """Yield each doubtful key of a list, with the doubt."""
    if not are_plain(entries):
        yield from ((entry, doubt) for entry in entries if (doubt := doubt_about(entry.key)))


def possible_collisions(
    cluster: Cluster, *, replicates: bool = False
) -> tuple[PossibleCollision, ...]:
    """Return each correction of a doubtful key that would add a collision."""
    doubtful = [
        (resource, entry, doubt)
        for resource in cluster.resources
        for entry, doubt in doubtful_entries(resource.registry_checkpoints)
    ]
    if not doubtful:
        return ()
    reach = reach_of_resources(with_current_owners(cluster), replicates=replicates)
    index = _KeyIndex(cluster, doubtful)
    # Thousands of instances can have the same key, so those with the same hosts share one search.
    alike: dict[tuple[RegistryCheckpoint, Doubt, Reach], list[str]] = {}
    for resource, entry, doubt in doubtful:
        alike.setdefault((entry, doubt, reach[fold(resource.name)]), []).append(resource.name)
    collisions = []
    for (entry, doubt, own), names in alike.items():
        reported = set(names) if len(names) == 1 else set()
        for correction in doubt.corrections:
            others = [
                name
                for name in dict.fromkeys(index.new_overlaps(entry, correction))
                if name not in reported and not own.shared_with(reach[fold(name)]).nowhere
            ]
            reported.update(others)
            if others:
                collisions.append(
                    PossibleCollision((*names,), entry.key, correction, (*others,), replicates)
                )
    return tuple(collisions)


class _KeyIndex:
    """The keys of a design and the corrections of its doubtful keys, sorted for prefix search."""

    def __init__(
        self, cluster: Cluster, doubtful: list[tuple[Resource, RegistryCheckpoint, Doubt]]
    ) -> None:
        self._platform = cluster.platform
        self._holders: dict[str, dict[str, list[str]]] = {}
        for resource in cluster.resources:
            for entry in resource.registry_checkpoints:
                self._add(resource, entry, _physical(entry, self._platform) + SEPARATOR)
        for resource, entry, doubt in doubtful:
            for correction in doubt.corrections:
                for prefix in self._prefixes(entry, correction):
                    self._add(resource, entry, prefix)
        self._sorted = sorted(self._holders)

    def new_overlaps(self, entry: RegistryCheckpoint, correction: str) -> Iterator[str]:
        """Yield the resources with a key that overlaps the correction but not the written key."""
        written = comparison_key(entry, self._platform) + SEPARATOR
        for prefix in self._prefixes(entry, correction):
            above = accumulate(part + SEPARATOR for part in prefix.split(SEPARATOR)[:-1])
            below = (bisect_left(self._sorted, prefix + last) for last in ("", "\U0010ffff"))
            for key in (*above, *self._sorted[slice(*below)]):
                for other, names in self._holders.get(key, {}).items():
                    if not other.startswith(written) and not written.startswith(other):
                        yield from names

    def _add(self, resource: Resource, entry: RegistryCheckpoint, key: str) -> None:
        written = comparison_key(entry, self._platform) + SEPARATOR
        self._holders.setdefault(key, {}).setdefault(written, []).append(resource.name)

    def _prefixes(self, entry: RegistryCheckpoint, correction: str) -> Iterator[str]:
        """Yield the text with which every key at or below a correction starts."""
        try:
            key = _physical(RegistryCheckpoint(correction, entry.view), self._platform)
        except InvalidPath:
            return
        if key.endswith(ANY):
            # The unknown part decides whether the key is redirected, so both views are possible.
            yield from dict.fromkeys((key[:-1], fold(correction)[:-1]))
        else:
            yield key + SEPARATOR


def _physical(entry: RegistryCheckpoint, platform: Platform) -> str:
    key = comparison_key(entry, platform)
    if platform == "x64" and "\\CLASSES" in key:
        return fold(join_path(follow_links(parse_path(key))))
    return key
