r"""Keys as people write them: with the hive in front, which every key of a checkpoint is below.

PowerShell writes `HKLM:\`, `reg` writes `HKLM\`, and the registry editor `HKEY_LOCAL_MACHINE\`. The
hive is left out as soon as a structure is read, so that nothing else knows of it. What a control
code was sent, and the list that it answered, stay as they were: there the hive makes a difference.
"""

import re
from collections.abc import Mapping
from typing import Final, TypeVar

from msgspec.structs import replace

from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, Observation

HIVE: Final = re.compile(r"(?:HKLM:?|HKEY_LOCAL_MACHINE)(?:\\|\Z)", re.IGNORECASE)
"""The hive in front of a key, or alone."""

Value = TypeVar("Value")


def without_hive(key: str) -> str:
    r"""The key below the hive; the hive alone is no key, and stays.

    >>> print(without_hive("HKLM:\\SOFTWARE\\Acme"), without_hive("Software\\HKLM\\x"))
    SOFTWARE\Acme Software\HKLM\x
    """
    prefix = HIVE.match(key)
    return key[prefix.end() :] or key if prefix else key


def cluster_without_hives(cluster: Cluster) -> Cluster:
    """The cluster with the keys of its checkpoints below the hive."""
    if not any(map(_has_hive_prefix, cluster.resources)):
        return cluster
    return replace(cluster, resources=tuple(map(_resource_without_hives, cluster.resources)))


def _has_hive_prefix(resource: Resource) -> bool:
    entries = (*resource.registry_checkpoints, *resource.required_keys)
    return any(HIVE.match(entry.key) for entry in entries)


def _resource_without_hives(resource: Resource) -> Resource:
    checkpoints, required = (
        tuple(replace(entry, key=without_hive(entry.key)) for entry in entries)
        for entries in (resource.registry_checkpoints, resource.required_keys)
    )
    return replace(resource, registry_checkpoints=checkpoints, required_keys=required)


def header_without_hives(header: Header) -> Header:
    """The header with the keys of its cluster and of each node below the hive."""
    registry = {node: _keys_without_hives(tree) for node, tree in header.registry.items()}
    return replace(header, cluster=cluster_without_hives(header.cluster), registry=registry)


def event_without_hive(event: AnyEvent) -> AnyEvent:
    """The event with the key or the checkpoint that it names below the hive."""
    for field in ("key", "checkpoint"):
        named = getattr(event, field, None)
        if named is not None and HIVE.match(named):
            return replace(event, **{field: without_hive(named)})
    return event


def observation_without_hives(observed: Observation) -> Observation:
    """The observation with every key that somebody looked at below the hive."""
    if not observed.registry and not observed.stored and not observed.logged:
        return observed
    logged = observed.logged and tuple(
        entry if entry.about is None else replace(entry, about=without_hive(entry.about))
        for entry in observed.logged
    )
    stored = {
        resource: _keys_without_hives(
            {root: copy and _keys_without_hives(copy) for root, copy in roots.items()}
        )
        for resource, roots in observed.stored.items()
    }
    registry = {node: _keys_without_hives(tree) for node, tree in observed.registry.items()}
    return replace(observed, registry=registry, stored=stored, logged=logged)


def _keys_without_hives(tree: Mapping[str, Value]) -> dict[str, Value]:
    """The keys below the hive; one that is there already without it stays, and is refused later."""
    return {
        key if (named := without_hive(key)) in tree else named: value for key, value in tree.items()
    }
