"""Generic shrinking: delta debugging of a sequence, and simplification of an initial cluster.

A node, group or resource is never removed if an event names it or the rest of the cluster needs it.
"""

from collections.abc import Callable, Iterator, Sequence

import msgspec

from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.events import AnyEvent


def minimal_subsequence[T](
    items: Sequence[T], predicate: Callable[[tuple[T, ...]], bool]
) -> tuple[T, ...]:
    """Return a subsequence that satisfies a predicate and from which no one item can be removed.

    Args:
        items: a sequence that satisfies the predicate.
        predicate: tests a subsequence.

    >>> minimal_subsequence(range(1000), lambda fewer: 7 in fewer and 900 in fewer)
    (7, 900)
    """
    remaining = tuple(items)
    size = len(remaining)
    while size:
        before = len(remaining)
        remaining = _remove_chunks(remaining, size, predicate)
        if size > 1:
            size = (size + 1) // 2
        elif len(remaining) == before:
            break
    return remaining


def _remove_chunks[T](
    items: tuple[T, ...], size: int, predicate: Callable[[tuple[T, ...]], bool]
) -> tuple[T, ...]:
    start = 0
    while start < len(items):
        fewer = items[:start] + items[start + size :]
        if predicate(fewer):
            items = fewer
        else:
            start += size
    return items


def simpler_starts(start: ResetParams, events: Sequence[AnyEvent]) -> Iterator[ResetParams]:
    """Yield initial configurations that each lack one element, such as a resource, root or key.

    Args:
        start: the cluster, with the registry and the containers of its nodes.
        events: the events that will run on it.

    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT
    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> start = ResetParams(Cluster(CLUSTER_FORMAT, ("N1", "N2", "N3"), (), ()))
    >>> [simpler.cluster.nodes for simpler in simpler_starts(start, [NodeCrash("N3")])]
    [('N1', 'N3')]
    """
    for node in start.registry:
        rest = {name: tree for name, tree in start.registry.items() if name != node}
        yield msgspec.structs.replace(start, registry=rest)
    for node, tree in start.registry.items():
        if len(tree) > 1:
            for key in tree:
                fewer = {path: values for path, values in tree.items() if path != key}
                yield msgspec.structs.replace(start, registry={**start.registry, node: fewer})
    if start.containers:
        yield msgspec.structs.replace(start, containers={})
    used = _names_used(events) | start.registry.keys() | start.containers.keys()
    for cluster in _smaller_clusters(start.cluster, frozenset(used)):
        yield msgspec.structs.replace(start, cluster=cluster)


def _names_used(events: Sequence[AnyEvent]) -> frozenset[str]:
    """Return every node, group and resource that an event names."""
    fields = ("node", "group", "resource", "host_node")
    return frozenset(str(getattr(event, field, "")) for event in events for field in fields)


def _smaller_clusters(cluster: Cluster, named: frozenset[str]) -> Iterator[Cluster]:
    """Yield the cluster without one resource, root, group or node that nothing else needs."""
    for index, resource in enumerate(cluster.resources):
        if resource.name not in named | _dependency_names(cluster):
            others = (*cluster.resources[:index], *cluster.resources[index + 1 :])
            yield msgspec.structs.replace(cluster, resources=others)
        for simpler in _simpler_resources(resource):
            changed = (*cluster.resources[:index], simpler, *cluster.resources[index + 1 :])
            yield msgspec.structs.replace(cluster, resources=changed)
    occupied = {resource.group for resource in cluster.resources}
    for group in cluster.groups:
        if group.name not in occupied | named:
            rest = tuple(other for other in cluster.groups if other is not group)
            yield msgspec.structs.replace(cluster, groups=rest)
    hosts = {group.owner for group in cluster.groups} | _possible_owners(cluster)
    for node in cluster.nodes[1:]:
        if node not in hosts | named:
            nodes = tuple(other for other in cluster.nodes if other != node)
            yield msgspec.structs.replace(cluster, nodes=nodes)


def _simpler_resources(resource: Resource) -> Iterator[Resource]:
    """Yield the resource with one root fewer, without dependencies, or allowed on every node."""
    roots = resource.registry_checkpoints
    for index in range(len(roots)):
        fewer = (*roots[:index], *roots[index + 1 :])
        yield msgspec.structs.replace(resource, registry_checkpoints=fewer)
    if resource.dependencies:
        yield msgspec.structs.replace(resource, dependencies=())
    if resource.possible_owners is not None:
        yield msgspec.structs.replace(resource, possible_owners=None)


def _dependency_names(cluster: Cluster) -> frozenset[str]:
    """Return the resources that other resources depend on."""
    return frozenset(name for resource in cluster.resources for name in resource.dependencies)


def _possible_owners(cluster: Cluster) -> frozenset[str]:
    """Return the nodes that resources list as possible owners."""
    return frozenset(
        node for resource in cluster.resources for node in resource.possible_owners or ()
    )
