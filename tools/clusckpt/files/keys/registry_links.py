r"""Resolve the four symbolic links that WOW64 creates under Software.

They are listed in win32 WinProg64/shared-registry-keys ("Registry Keys Affected by WOW64"). The
reference model has no links, so the keys of a design are rewritten before it is analysed. Only keys
that meet another spelling of themselves are rewritten, because fingerprints depend on the roots.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from clusckpt_model.names import FoldedPath, Path, fold_path, join_path, lies_under, parse_path
from clusckpt_model.registry import ALTERNATE, canonical
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint, Resource

_CLASSES: Final = ("Software", "Classes")
LINKS: Final = (
    (("Software", ALTERNATE, "Classes"), (*_CLASSES, ALTERNATE)),
    *(
        ((*_CLASSES, ALTERNATE, name), (*_CLASSES, name))
        for name in ("AppId", "PROTOCOLS", "Typelib")
    ),
)
"""Each link with its target. The target of the first contains the other three."""


def follow_links(path: Path) -> Path:
    """Return the physical path of a key on 64-bit Windows.

    >>> follow_links(("Software", "Wow6432Node", "Classes", "Typelib", "X"))
    ('Software', 'Classes', 'Typelib', 'X')
    """
    for link, target in LINKS:
        if lies_under(fold_path(link), fold_path(path)):
            path = (*target, *path[len(link) :])
    return path


def with_links_resolved(cluster: Cluster) -> Cluster:
    """Return a design in which keys that overlap through a link have their physical paths."""
    if cluster.platform != "x64":
        return cluster
    entries = [*class_keys(resource) for resource in cluster.resources]
    physical: dict[RegistryCheckpoint, Path] = {}
    routes: dict[FoldedPath, set[FoldedPath]] = {}
    for entry in entries:
        written = canonical(parse_path(entry.key), entry.view)
        path = follow_links(written)
        if may_be_linked(written):
            physical[entry] = path
            routes.setdefault(fold_path(path), set()).add(_route(written, path))
    for root, own in list(routes.items()):
        routes[_topmost(root, routes)] |= own
    resolved = {
        entry: RegistryCheckpoint(join_path(path))
        for entry, path in physical.items()
        if len(routes[_topmost(fold_path(path), routes)]) > 1
        and path != canonical(parse_path(entry.key), entry.view)
    }
    if not resolved:
        return cluster
    return replace(cluster, resources=tuple(_rewritten(r, resolved) for r in cluster.resources))


def spelled_as(key: str, roots: Iterable[Path]) -> str:
    """Return a key in the spelling of the first root that covers it once links are followed."""
    physical = follow_links(parse_path(key))
    for root in roots:
        target = follow_links(root)
        if lies_under(fold_path(target), fold_path(physical)):
            listed = (*root, *physical[len(target) :])
            return key if fold_path(listed) == fold_path(parse_path(key)) else join_path(listed)
    return key


def may_be_linked(path: Path) -> bool:
    """Return whether a key is in the only tree in which a key can have two paths."""
    return lies_under(fold_path(_CLASSES), fold_path(follow_links(path)))


def class_keys(resource: Resource) -> Iterator[RegistryCheckpoint]:
    """Yield the keys that may be under Classes. One search rules out most resources."""
    entries = (*resource.registry_checkpoints, *resource.required_keys)
    if "\\CLASSES" in "\n".join([entry.key for entry in entries]).upper():
        yield from entries


def _route(written: Path, physical: Path) -> FoldedPath:
    """Return a value that is equal for two nested keys if they pass through the same links."""
    if written == physical:
        return ()
    return fold_path(written[: 3 + (len(written) - len(physical))])


def _topmost(root: FoldedPath, roots: dict[FoldedPath, set[FoldedPath]]) -> FoldedPath:
    return next(root[:depth] for depth in range(1, len(root) + 1) if root[:depth] in roots)


def _rewritten(
    resource: Resource, resolved: dict[RegistryCheckpoint, RegistryCheckpoint]
) -> Resource:
    def rewrite(entries: tuple[RegistryCheckpoint, ...]) -> tuple[RegistryCheckpoint, ...]:
        distinct: dict[FoldedPath, RegistryCheckpoint] = {}
        for entry in (resolved.get(written, written) for written in entries):
            distinct.setdefault(fold_path(parse_path(entry.key)), entry)
        return tuple(distinct.values())

    if resolved.keys().isdisjoint((*resource.registry_checkpoints, *resource.required_keys)):
        return resource
    return replace(
        resource,
        registry_checkpoints=rewrite(resource.registry_checkpoints),
        required_keys=rewrite(resource.required_keys),
    )
