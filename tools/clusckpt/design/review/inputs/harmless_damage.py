"""Two kinds of damage that healthy clusters often show, and that cannot change a review.

- At 120 columns, PowerShell cuts the GUID that names the key container of a network name.
- An export in an ANSI code page has a bad byte in a value that no application is known to read.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from clusckpt.design.coverage.checkpoints import Checkpoints, KeyIndex
from clusckpt.importers.facts import Facts, ResourceFacts, Unread
from clusckpt.importers.powershell.checkpoints import CUT_MARK, SHORTEST_CUT
from clusckpt.importers.powershell.columns import PRINT_IN_FULL
from clusckpt.messages.text import quoted
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_model.registry import canonical
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint

_ALWAYS_READ: Final = ("Cluster",), ("Software", "Microsoft", "Microsoft SQL Server")
"""A review reads these keys although no design names them."""


def with_cut_containers(files: Mapping[str, Facts]) -> Mapping[str, Facts]:
    """Keep a container with a cut name only if no container of another resource begins so."""
    by_start: dict[str, set[tuple[Folded, str]]] = defaultdict(set)
    for facts in files.values():
        for resource, container in _containers(facts):
            by_start[_visible(container)[:SHORTEST_CUT]].add((fold(resource), container))
    if not any(name.endswith(CUT_MARK) for found in by_start.values() for _, name in found):
        return files
    return {path: _resolved(facts, by_start) for path, facts in files.items()}


def _containers(facts: Facts) -> Iterator[tuple[str, str]]:
    for resource in facts.resources:
        yield from ((resource.name, container) for container in resource.crypto_checkpoints)
    for change in facts.changes:
        if isinstance(change.checkpoint, str):
            yield change.resource, change.checkpoint


def _visible(container: str) -> Folded:
    """Leave out the provider, because several providers can share one container."""
    return fold(container.rpartition(SEPARATOR)[2].removesuffix(CUT_MARK))


def _resolved(facts: Facts, by_start: Mapping[str, set[tuple[Folded, str]]]) -> Facts:
    resources: list[ResourceFacts] = []
    unread: list[Unread] = []
    for resource in facts.resources:
        kept = []
        for container in resource.crypto_checkpoints:
            if not container.endswith(CUT_MARK):
                kept.append(container)
                continue
            start = _visible(container)
            fitting = [
                (holder, other)
                for holder, other in by_start[start[:SHORTEST_CUT]]
                if _visible(other).startswith(start)
                or (other.endswith(CUT_MARK) and start.startswith(_visible(other)))
            ]
            own = [other for holder, other in fitting if holder == fold(resource.name)]
            longest = max(own, key=lambda name: (len(_visible(name)), name))
            if len(own) == len(fitting) or not longest.endswith(CUT_MARK):
                kept.append(longest)
            else:
                unread.append(_ambiguous(resource.name, container))
        resources.append(replace(resource, crypto_checkpoints=tuple(kept)))
    if not unread:
        return replace(facts, resources=tuple(resources))
    crypto = {CheckpointKind.CRYPTO}
    return replace(
        facts,
        resources=tuple(replace(r, whole=r.whole - crypto) for r in resources),
        whole=facts.whole - crypto,
        unread=(*facts.unread, *unread),
    )


def _ambiguous(resource: str, container: str) -> Unread:
    reason = (
        f"the Key is truncated: {quoted(container.rpartition(SEPARATOR)[2])}, and that of another "
        f"resource begins in the same way; print it with {PRINT_IN_FULL}"
    )
    kinds = frozenset({CheckpointKind.CRYPTO})
    return Unread(None, resource, reason, resource=resource, kinds=kinds)


def without_unrelated_data(files: Mapping[str, Facts], cluster: Cluster) -> Mapping[str, Facts]:
    """Take a `.reg` file as whole if its only damage is in values of keys that nobody reads."""
    damaged = [
        path
        for path, facts in files.items()
        if facts.unread and all(part.garbled_data_of for part in facts.unread)
    ]
    if not damaged:
        return files
    checkpoints = Checkpoints(cluster)
    read = KeyIndex[object]()
    for resource in cluster.resources:
        for entry in (*resource.registry_checkpoints, *resource.required_keys):
            # Not every file shows the view of a key.
            views = entry, RegistryCheckpoint(entry.key, "32")
            for key in checkpoints.keys(resource, views):
                read.add(key.path, key)
    for always in _ALWAYS_READ:
        read.add(always, always)
        read.add(canonical(always, "32"), always)
    repaired = dict(files)
    for path in damaged:
        facts = files[path]
        keys = (canonical((part.garbled_data_of or ())[1:]) for part in facts.unread)
        if not any(map(read.covering, keys)):
            whole = tuple(replace(key, whole=True) for key in facts.keys)
            repaired[path] = replace(facts, keys=whole, unread=())
    return repaired
