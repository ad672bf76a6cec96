"""Dependency analysis: find the parts of a trace that can affect its last line.

Resources, groups, keys and key containers are the vertices (entities) of a graph. An edge joins two
entities if one can affect the other. Whatever is not connected to the last line can be removed.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any

import msgspec

from clusckpt.oracle.minimization.trials import (
    Lines,
    ResultPath,
    keep_results,
    result_paths,
)
from clusckpt_model.buffers import read_string
from clusckpt_model.components import connected_components as connected_sets
from clusckpt_model.containers import container_id
from clusckpt_model.names import (
    Folded,
    FoldedPath,
    InvalidPath,
    fold,
    fold_path,
    lies_under,
    parse_path,
)
from clusckpt_model.registry import canonical
from clusckpt_spec.formats.cluster import Cluster, Platform, Resource, View
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.formats.trace import Header, TraceLine

Entity = tuple[str, Any]
"""A resource, group, key or container, as its kind and its normalized name."""

_ENTITY_KIND_BY_FIELD = {
    "states": "resource",
    "checkpoints": "resource",
    "stored": "resource",
    "owners": "group",
    "groups": "group",
}
_VIEWS: tuple[View, ...] = ("native", "32", "64")


def key_entities(text: str, view: View, platform: Platform) -> Iterator[Entity]:
    r"""Yield the entity for a key, or nothing if its path is invalid.

    >>> list(key_entities("Software\\Acme", "32", "x64"))
    [('key', ('SOFTWARE', 'WOW6432NODE', 'ACME'))]
    """
    try:
        yield "key", fold_path(canonical(parse_path(text), view, platform=platform))
    except InvalidPath:
        return


def event_entities(event: AnyEvent, platform: Platform) -> frozenset[Entity]:
    """Return the entities that an event names; none if it concerns a whole node or the cluster."""
    entities: set[Entity] = set()
    for kind in ("resource", "group"):
        name = getattr(event, kind, None)
        if name is not None:
            entities.add((kind, fold(name)))
    key = getattr(event, "key", None)
    if key is not None:
        entities.update(key_entities(key, getattr(event, "view", "native"), platform))
    container = getattr(event, "container", None)
    if container is not None:
        entities.add(("container", container_id(container)))
    if isinstance(event, ClusterResourceControl):
        entities.update(_input_entities(event, platform))
    return frozenset(entities)


def _input_entities(event: ClusterResourceControl, platform: Platform) -> Iterator[Entity]:
    """Yield the entities that a control code's input may name: a container, or a key per view."""
    text = event.input
    if event.input_bytes is not None:
        text = read_string(bytes.fromhex(event.input_bytes)).text
    if text:
        yield "container", container_id(text)
        for view in _VIEWS:
            yield from key_entities(text.strip("\\"), view, platform)  # as A7 and A8 allow


def observed_entities(part: ResultPath, platform: Platform) -> frozenset[Entity]:
    """Return the entities that one result is about; none if it is about the event itself."""
    field, *names = part
    if field in _ENTITY_KIND_BY_FIELD:
        return frozenset({(_ENTITY_KIND_BY_FIELD[field], fold(names[0]))})
    if field == "registry" and len(names) > 1:
        return frozenset(key_entities(names[1], "native", platform))
    if field == "containers" and len(names) > 1:
        return frozenset({("container", container_id(names[1]))})
    return frozenset()


def dependency_edges(
    cluster: Cluster, together: Iterable[frozenset[Entity]]
) -> Iterator[tuple[Entity, Entity]]:
    """Yield the pairs of entities that can affect each other. An isolated entity gets a loop.

    Args:
        cluster: each resource is joined to its group, dependencies, roots and containers.
        together: sets of entities that one event names. Keys are also joined to their ancestors.
    """
    edges = [*_resource_edges(resource, cluster.platform) for resource in cluster.resources]
    for entities in together:
        first, *others = sorted(entities, reverse=True)  # the resource first, if there is one
        edges += [(first, other) for other in (first, *others)]
    yield from edges
    yield from _ancestor_edges({name for edge in edges for kind, name in edge if kind == "key"})


def _resource_edges(resource: Resource, platform: Platform) -> Iterator[tuple[Entity, Entity]]:
    subject: Entity = ("resource", fold(resource.name))
    yield subject, ("group", fold(resource.group))
    yield from ((subject, ("resource", fold(name))) for name in resource.dependencies)
    yield from (
        (subject, ("container", container_id(container)))
        for container in resource.crypto_checkpoints
    )
    for root in resource.registry_checkpoints:
        yield from ((subject, entity) for entity in key_entities(root.key, root.view, platform))


def _ancestor_edges(keys: Iterable[FoldedPath]) -> Iterator[tuple[Entity, Entity]]:
    """Yield an edge from each key's nearest ancestor among the keys to that key."""
    ancestors: list[FoldedPath] = []
    for key in sorted(keys):
        while ancestors and not lies_under(ancestors[-1], key):
            ancestors.pop()
        if ancestors:
            yield ("key", ancestors[-1]), ("key", key)
        ancestors.append(key)


Subtrace = tuple[Header, Lines]


def connected_subtraces(header: Header, lines: Lines, violating: TraceLine) -> Iterator[Subtrace]:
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
    if any(part[0] == "backup_files" for part in result_paths(violating)):
        return  # a backup holds files of every resource
    named = [event_entities(line.event, platform) for line in lines]
    seen = [_line_observed_entities(line, header.cluster) for line in lines]
    alone = {frozenset({entity}) for entities in seen for entity in entities}
    edges = list(dependency_edges(header.cluster, {*filter(None, named), *alone}))
    targets = named[-1] | _line_observed_entities(violating, header.cluster)
    yield _restrict_trace(header, lines, _direct_dependencies(edges, targets))
    components = connected_sets(edges)
    relevant = _connected_to(components, targets)
    yield _restrict_trace(header, lines, relevant)
    observers = [
        entities for entities, observed in zip(named, seen, strict=True) if observed & relevant
    ]
    yield _restrict_trace(header, lines, _connected_to(components, relevant.union(*observers)))


def _line_observed_entities(line: TraceLine, cluster: Cluster) -> frozenset[Entity]:
    return frozenset().union(
        *(observed_entities(part, cluster.platform) for part in result_paths(line))
    )


def _direct_dependencies(
    edges: Sequence[tuple[Entity, Entity]], targets: frozenset[Entity]
) -> frozenset[Entity]:
    """Return the targets, the resources that checkpoint them, their dependents and groups."""
    data_edges = [edge for edge in edges if all(kind in ("key", "container") for kind, _ in edge)]
    covered = _connected_to(connected_sets(data_edges), targets)
    relevant = {
        subject for subject, entity in edges if subject[0] == "resource" and entity in covered
    }
    relevant |= {entity for entity in targets if entity[0] == "resource"}
    while (
        more := {
            dependent
            for dependent, needed in edges
            if dependent[0] == "resource" and needed in relevant
        }
        - relevant
    ):
        relevant |= more
    groups = {entity for subject, entity in edges if subject in relevant and entity[0] == "group"}
    return covered | relevant | groups | targets


def _connected_to(
    components: Iterable[set[Entity]], entities: frozenset[Entity]
) -> frozenset[Entity]:
    return frozenset().union(
        *(component for component in components if not entities.isdisjoint(component))
    )


def _restrict_trace(header: Header, lines: Lines, relevant: frozenset[Entity]) -> Subtrace:
    """Return the trace without the events and results that concern only irrelevant entities."""
    cluster = header.cluster
    kept = [
        keep_results(
            line,
            [
                part
                for part in result_paths(line)
                if _is_relevant_result(part, line, cluster, relevant)
            ],
        )
        for line in lines
        if line is lines[-1]
        or _is_relevant_event(event_entities(line.event, cluster.platform), relevant)
    ]
    return _restrict_header(header, relevant), tuple(kept)


def _is_relevant_event(entities: frozenset[Entity], relevant: frozenset[Entity]) -> bool:
    """Return whether to keep an event. For an event about one checkpoint, its key decides."""
    data = {entity for entity in entities if entity[0] in {"key", "container"}}
    return not entities or not relevant.isdisjoint(data or entities)


def _is_relevant_result(
    part: ResultPath, line: TraceLine, cluster: Cluster, relevant: Collection[Entity]
) -> bool:
    if part[0] == "logged":
        logged = (line.observed.logged if line.observed else None) or ()
        return all(
            entry.resource and ("resource", fold(entry.resource)) in relevant for entry in logged
        )
    entities = observed_entities(part, cluster.platform)
    return not entities or any(entity in relevant for entity in entities)


def _restrict_header(header: Header, relevant: frozenset[Entity]) -> Header:
    """Return the header with only the relevant resources, groups, keys and containers."""
    cluster = header.cluster
    keys = [name for kind, name in relevant if kind == "key"]
    key_index = _KeyIndex(keys)
    resources = tuple(
        _restrict_resource(resource, cluster, relevant, key_index)
        for resource in cluster.resources
        if ("resource", fold(resource.name)) in relevant
    )
    groups = tuple(group for group in cluster.groups if ("group", fold(group.name)) in relevant)
    registry = {
        node: {key: contents for key, contents in tree.items() if key_index.overlaps(key, cluster)}
        for node, tree in header.registry.items()
    }
    containers = {
        node: {
            name: keys
            for name, keys in contents.items()
            if ("container", container_id(name)) in relevant
        }
        for node, contents in header.containers.items()
    }
    return msgspec.structs.replace(
        header,
        cluster=msgspec.structs.replace(cluster, resources=resources, groups=groups),
        registry={node: tree for node, tree in registry.items() if tree},
        containers={node: contents for node, contents in containers.items() if contents},
    )


def _restrict_resource(
    resource: Resource, cluster: Cluster, relevant: frozenset[Entity], key_index: _KeyIndex
) -> Resource:
    """Return a resource with only its relevant roots, containers and dependencies."""
    roots = resource.registry_checkpoints
    return msgspec.structs.replace(
        resource,
        registry_checkpoints=tuple(
            root for root in roots if key_index.overlaps(root.key, cluster, root.view)
        ),
        crypto_checkpoints=tuple(
            name
            for name in resource.crypto_checkpoints
            if ("container", container_id(name)) in relevant
        ),
        dependencies=tuple(
            name for name in resource.dependencies if ("resource", fold(name)) in relevant
        ),
    )


class _KeyIndex:
    """Keys indexed by their first path component, for fast overlap tests."""

    def __init__(self, keys: Iterable[FoldedPath]) -> None:
        self._keys: dict[Folded, list[FoldedPath]] = {}
        for key in keys:
            self._keys.setdefault(key[0], []).append(key)

    def overlaps(self, text: str, cluster: Cluster, view: View = "native") -> bool:
        """Return whether a key of the header overlaps any indexed key."""
        return any(
            lies_under(indexed, key) or lies_under(key, indexed)
            for _, key in key_entities(text, view, cluster.platform)
            for indexed in self._keys.get(key[0], ())
        )
