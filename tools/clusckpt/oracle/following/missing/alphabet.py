"""The events that each `missing` kind stands for in a given trace."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from clusckpt.oracle.following.missing.run import Events
from clusckpt_model.names import Folded, fold, overlap, parse_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, Observation, ObservedTree, TraceLine


def control_events(header: Header, lines: Sequence[TraceLine]) -> list[AnyEvent]:
    """Return every event that may be missing, except registry writes, which are unbounded."""
    created = [
        Resource(line.event.resource, line.event.group)
        for line in lines
        if isinstance(line.event, events.CreateClusterResource)
    ]
    groups = [group.name for group in header.cluster.groups]
    resources = [*header.cluster.resources, *created]
    return list(dict.fromkeys(_control_events(header, groups, resources, lines)))


def likely_events(header: Header, unexplained: Sequence[TraceLine]) -> list[Events]:
    """Return the missing events, or short sequences of them, that concern some lines."""
    names = {name for line in unexplained for name in _groups_of(header, line)}
    groups = [group.name for group in header.cluster.groups if fold(group.name) in names]
    groups = groups or [group.name for group in header.cluster.groups]
    resources = [item for item in header.cluster.resources if fold(item.group) in map(fold, groups)]
    found: list[Events] = []
    if "registry" in header.missing:
        for line in unexplained:
            for node in header.cluster.nodes:
                found += _writes(node, line)
    found += zip(_control_events(header, groups, resources, unexplained), strict=True)
    return [sequence for sequence in dict.fromkeys(found) if sequence]


def _control_events(
    header: Header, groups: Sequence[str], resources: Sequence[Resource], lines: Sequence[TraceLine]
) -> Iterator[AnyEvent]:
    nodes = header.cluster.nodes
    if "ownership" in header.missing:
        yield from (events.MoveClusterGroup(group, node) for group in groups for node in nodes)
    if "lifecycle" in header.missing:
        for resource in resources:
            yield events.OnlineClusterResource(resource.name)
            yield events.OfflineClusterResource(resource.name)
            yield events.FailClusterResource(resource.name)
    if "hindrances" in header.missing:
        for node in nodes:
            for resource in resources:
                yield from _hindrances(node, resource)
        yield from _unblocking_events(lines)
    if "ownership" in header.missing:
        yield from map(events.NodeJoin, nodes)
        yield from map(events.NodeCrash, nodes)


def _unblocking_events(lines: Sequence[TraceLine]) -> Iterator[AnyEvent]:
    """Yield the events that undo the logged hindrances, which may concern any key."""
    for line in lines:
        if isinstance(event := line.event, events.RegOpenKeyEx):
            yield events.RegCloseKey(event.node, event.key, event.view)
        elif isinstance(event, events.RegSetKeySecurity | events.CryptSetProvParam):
            yield replace(event, writable=True)


def _hindrances(node: str, resource: Resource) -> Iterator[AnyEvent]:
    """Yield the events that block and unblock each root. Blocking a subkey has the same effect."""
    for root in resource.registry_checkpoints:
        yield events.RegOpenKeyEx(node, root.key, root.view)
        yield events.RegCloseKey(node, root.key, root.view)
        for writable in (False, True):
            yield events.RegSetKeySecurity(node, root.key, writable, root.view)
    for container in resource.crypto_checkpoints:
        for writable in (False, True):
            yield events.CryptSetProvParam(node, container, writable)


def _observed_trees(line: TraceLine) -> Iterator[ObservedTree]:
    seen = line.observed or Observation()
    yield from seen.registry.values()
    yield from (tree for roots in seen.stored.values() for tree in roots.values() if tree)


def _groups_of(header: Header, line: TraceLine) -> Iterator[Folded]:
    """Yield the groups that a line names, directly or through a resource or a key."""
    seen = line.observed or Observation()
    event = line.event
    yield from map(fold, [*seen.owners, *seen.groups])
    if hasattr(event, "group"):
        yield fold(event.group)
    names = {*seen.states, *seen.stored, getattr(event, "resource", "")}
    names = {fold(name) for name in names | {entry.resource or "" for entry in seen.logged or ()}}
    keys = [key for tree in _observed_trees(line) for key in tree]
    paths = [tuple(map(fold, parse_path(key))) for key in keys]
    for resource in header.cluster.resources:
        roots = [tuple(map(fold, parse_path(root.key))) for root in resource.registry_checkpoints]
        if fold(resource.name) in names or any(overlap(a, b) for a in roots for b in paths):
            yield fold(resource.group)


def _writes(node: str, line: TraceLine) -> Iterator[Events]:
    """Yield the writes on a node that could cause a line's observation or its status."""
    for tree in _observed_trees(line):
        by_key: list[Events] = []
        for key, values in tree.items():
            if not values:
                kind = events.RegDeleteTree if values is None else events.RegCreateKeyEx
                by_key.append((kind(node, key),))
                continue
            by_key.append(
                tuple(
                    events.RegDeleteValue(node, key, name)
                    if value is None
                    else events.RegSetValueEx(node, key, name, value)
                    for name, value in values.items()
                )
            )
        yield from by_key
        yield tuple(write for writes in by_key for write in writes)
    event = line.event
    if isinstance(event, events.RegDeleteValue):
        yield (events.RegSetValueEx(node, event.key, event.name, "unknown", event.view),)
        yield (events.RegDeleteValue(node, event.key, event.name, event.view),)
    if isinstance(event, events.RegDeleteTree | events.RegOpenKeyEx | events.RegSetKeySecurity):
        yield (events.RegCreateKeyEx(node, event.key, event.view),)
        yield (events.RegDeleteTree(node, event.key, event.view),)
