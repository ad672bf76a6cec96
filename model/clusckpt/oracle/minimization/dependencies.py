"""Dependency analysis: find the parts of a trace that can affect its last line.

Resources, groups, keys and key containers are the vertices (entities) of a graph. An edge joins two
entities if one can affect the other. Whatever is not connected to the last line can be removed.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any

import msgspec

from clusckpt.core.buffers import read_string
from clusckpt.core.components import connected as connected_sets
from clusckpt.core.containers import container_id
from clusckpt.core.names import (
    Folded,
    FoldedPath,
    InvalidPath,
    fold,
    fold_path,
    lies_under,
    parse_path,
)
from clusckpt.core.registry import canonical
from clusckpt.oracle.minimization.trials import Lines, Part, only, parts
from clusckpt_spec.formats.cluster import Cluster, Platform, Resource, View
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.formats.trace import Header, TraceLine

Place = tuple[str, Any]
"""A resource, group, key or container, as its kind and its normalized name."""

_SUBJECTS = {
    "states": "resource",
    "checkpoints": "resource",
    "stored": "resource",
    "owners": "group",
    "groups": "group",
}
_VIEWS: tuple[View, ...] = ("native", "32", "64")


def key_places(text: str, view: View, platform: Platform) -> Iterator[Place]:
    r"""Yield the entity for a key, or nothing if its path is invalid.

    >>> list(key_places("Software\\Acme", "32", "x64"))
    [('key', ('SOFTWARE', 'WOW6432NODE', 'ACME'))]
    """
    try:
        yield "key", fold_path(canonical(parse_path(text), view, platform=platform))
    except InvalidPath:
        return


def places_of(event: AnyEvent, platform: Platform) -> frozenset[Place]:
    """Return the entities that an event names; none if it concerns a whole node or the cluster."""
    found: set[Place] = set()
    for word in ("resource", "group"):
        name = getattr(event, word, None)
        if name is not None:
            found.add((word, fold(name)))
    key = getattr(event, "key", None)
    if key is not None:
        found.update(key_places(key, getattr(event, "view", "native"), platform))
    container = getattr(event, "container", None)
    if container is not None:
        found.add(("container", container_id(container)))
    if isinstance(event, ClusterResourceControl):
        found.update(_places_of_input(event, platform))
    return frozenset(found)


def _places_of_input(event: ClusterResourceControl, platform: Platform) -> Iterator[Place]:
    """Yield the entities that a control code's input may name: a container, or a key per view."""
    text = event.input
    if event.input_bytes is not None:
        text = read_string(bytes.fromhex(event.input_bytes)).text
    if text:
        yield "container", container_id(text)
        for view in _VIEWS:
            yield from key_places(text.strip("\\"), view, platform)  # as A7 and A8 allow


def place_seen(part: Part, platform: Platform) -> frozenset[Place]:
    """Return the entities that one result is about; none if it is about the event itself."""
    field, *names = part
    if field in _SUBJECTS:
        return frozenset({(_SUBJECTS[field], fold(names[0]))})
    if field == "registry" and len(names) > 1:
        return frozenset(key_places(names[1], "native", platform))
    if field == "containers" and len(names) > 1:
        return frozenset({("container", container_id(names[1]))})
    return frozenset()


def ties(cluster: Cluster, together: Iterable[frozenset[Place]]) -> Iterator[tuple[Place, Place]]:
    """Yield the pairs of entities that can affect each other. An isolated entity gets a loop.

    Args:
        cluster: each resource is joined to its group, dependencies, roots and containers.
        together: sets of entities that one event names. Keys are also joined to their ancestors.
    """
    found = [tie for one in cluster.resources for tie in _of_resource(one, cluster.platform)]
    for places in together:
        first, *others = sorted(places, reverse=True)  # the resource first, if there is one
        found += [(first, other) for other in (first, *others)]
    yield from found
    yield from _nested({name for tie in found for word, name in tie if word == "key"})


def _of_resource(resource: Resource, platform: Platform) -> Iterator[tuple[Place, Place]]:
    own: Place = ("resource", fold(resource.name))
    yield own, ("group", fold(resource.group))
    yield from ((own, ("resource", fold(name))) for name in resource.dependencies)
    yield from ((own, ("container", container_id(one))) for one in resource.crypto_checkpoints)
    for root in resource.registry_checkpoints:
        yield from ((own, place) for place in key_places(root.key, root.view, platform))


def _nested(keys: Iterable[FoldedPath]) -> Iterator[tuple[Place, Place]]:
    """Yield an edge from each key's nearest ancestor among the keys to that key."""
    above: list[FoldedPath] = []
    for key in sorted(keys):
        while above and not lies_under(above[-1], key):
            above.pop()
        if above:
            yield ("key", above[-1]), ("key", key)
        above.append(key)


Cut = tuple[Header, Lines]


def connected(header: Header, lines: Lines, violating: TraceLine) -> Iterator[Cut]:
    """Yield subtraces that may contain everything that affects the last line, smallest first.

    The first has only the resources whose roots or containers the last line mentions, and their
    dependents. The second has the events connected to the last line through resources, groups,
    dependencies, keys and containers. The third adds the events after which a connected entity was
    observed, and everything connected to those events.

    Args:
        header: the cluster at the start.
        lines: the trace.
        violating: the last line, reduced to the results that violate the rules.
    """
    platform = header.cluster.platform
    if any(part[0] == "backup_files" for part in parts(violating)):
        return  # a backup holds files of every resource
    named = [places_of(line.event, platform) for line in lines]
    seen = [_seen(line, header.cluster) for line in lines]
    alone = {frozenset({place}) for places in seen for place in places}
    tied = list(ties(header.cluster, {*filter(None, named), *alone}))
    told = named[-1] | _seen(violating, header.cluster)
    yield _cut(header, lines, _closest(tied, told))
    sets = connected_sets(tied)
    near = _reached(sets, told)
    yield _cut(header, lines, near)
    beside = [there for there, looked in zip(named, seen, strict=True) if looked & near]
    yield _cut(header, lines, _reached(sets, near.union(*beside)))


def _seen(line: TraceLine, cluster: Cluster) -> frozenset[Place]:
    return frozenset().union(*(place_seen(part, cluster.platform) for part in parts(line)))


def _closest(tied: Sequence[tuple[Place, Place]], told: frozenset[Place]) -> frozenset[Place]:
    """Return the targets, the resources that checkpoint them, their dependents and groups."""
    things = [tie for tie in tied if all(word in ("key", "container") for word, _ in tie)]
    covered = _reached(connected_sets(things), told)
    near = {own for own, thing in tied if own[0] == "resource" and thing in covered}
    near |= {place for place in told if place[0] == "resource"}
    while more := {one for one, needed in tied if one[0] == "resource" and needed in near} - near:
        near |= more
    groups = {thing for own, thing in tied if own in near and thing[0] == "group"}
    return covered | near | groups | told


def _reached(sets: Iterable[set[Place]], places: frozenset[Place]) -> frozenset[Place]:
    return frozenset().union(*(one for one in sets if not places.isdisjoint(one)))


def _cut(header: Header, lines: Lines, near: frozenset[Place]) -> Cut:
    """Return the trace without the events and results that concern only irrelevant entities."""
    cluster = header.cluster
    kept = [
        only(line, [part for part in parts(line) if _is_near(part, line, cluster, near)])
        for line in lines
        if line is lines[-1] or _concerns(places_of(line.event, cluster.platform), near)
    ]
    return _smaller(header, near), tuple(kept)


def _concerns(places: frozenset[Place], near: frozenset[Place]) -> bool:
    """Return whether to keep an event. For an event about one checkpoint, its key decides."""
    data = {place for place in places if place[0] in {"key", "container"}}
    return not places or not near.isdisjoint(data or places)


def _is_near(part: Part, line: TraceLine, cluster: Cluster, near: Collection[Place]) -> bool:
    if part[0] == "logged":
        logged = (line.observed.logged if line.observed else None) or ()
        return all(one.resource and ("resource", fold(one.resource)) in near for one in logged)
    places = place_seen(part, cluster.platform)
    return not places or any(place in near for place in places)


def _smaller(header: Header, near: frozenset[Place]) -> Header:
    """Return the header with only the relevant resources, groups, keys and containers."""
    cluster = header.cluster
    keys = [name for word, name in near if word == "key"]
    shelves = _Shelves(keys)
    resources = tuple(
        _bare(one, cluster, near, shelves)
        for one in cluster.resources
        if ("resource", fold(one.name)) in near
    )
    groups = tuple(one for one in cluster.groups if ("group", fold(one.name)) in near)
    registry = {
        node: {key: held for key, held in tree.items() if shelves.meets(key, cluster)}
        for node, tree in header.registry.items()
    }
    containers = {
        node: {one: keys for one, keys in held.items() if ("container", container_id(one)) in near}
        for node, held in header.containers.items()
    }
    return msgspec.structs.replace(
        header,
        cluster=msgspec.structs.replace(cluster, resources=resources, groups=groups),
        registry={node: tree for node, tree in registry.items() if tree},
        containers={node: held for node, held in containers.items() if held},
    )


def _bare(
    resource: Resource, cluster: Cluster, near: frozenset[Place], shelves: "_Shelves"
) -> Resource:
    """Return a resource with only its relevant roots, containers and dependencies."""
    roots = resource.registry_checkpoints
    return msgspec.structs.replace(
        resource,
        registry_checkpoints=tuple(
            one for one in roots if shelves.meets(one.key, cluster, one.view)
        ),
        crypto_checkpoints=tuple(
            one for one in resource.crypto_checkpoints if ("container", container_id(one)) in near
        ),
        dependencies=tuple(one for one in resource.dependencies if ("resource", fold(one)) in near),
    )


class _Shelves:
    """Keys indexed by their first path component, for fast overlap tests."""

    def __init__(self, keys: Iterable[FoldedPath]) -> None:
        self._keys: dict[Folded, list[FoldedPath]] = {}
        for key in keys:
            self._keys.setdefault(key[0], []).append(key)

    def meets(self, text: str, cluster: Cluster, view: View = "native") -> bool:
        """Return whether a key of the header overlaps any indexed key."""
        return any(
            lies_under(one, key) or lies_under(key, one)
            for _, key in key_places(text, view, cluster.platform)
            for one in self._keys.get(key[0], ())
        )
