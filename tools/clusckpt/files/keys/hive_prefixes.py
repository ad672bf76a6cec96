r"""Remove the HKEY_LOCAL_MACHINE prefix from the keys in traces. For designs, see `written_keys`.

PowerShell writes `HKLM:\`, `reg` writes `HKLM\` and the registry editor `HKEY_LOCAL_MACHINE\`. The
prefix is removed right after parsing, so that other code sees only relative keys. The input of a
control code and the checkpoint list that it returns are not changed, because there the prefix
affects the result.
"""

import re
from collections.abc import Mapping
from typing import Final

from msgspec.structs import replace

from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, Observation

HIVE: Final = re.compile(
    r"""(?: (?:My\ )? Computer\\                                # the address bar of regedit
          | (?:Microsoft\.PowerShell\.Core\\)? Registry:: \\?  # a PowerShell provider path
        )?
        (?:HKLM:?|HKEY_LOCAL_MACHINE) (?:\\|\Z)""",
    re.IGNORECASE | re.VERBOSE,
)
"""Matches the hive at the start of a key, or the hive alone."""


def without_hive(key: str) -> str:
    r"""Return a key relative to the hive. The hive alone is not a key and is returned unchanged.

    >>> print(without_hive("HKLM:\\SOFTWARE\\Acme"), without_hive("Software\\HKLM\\x"))
    SOFTWARE\Acme Software\HKLM\x
    """
    prefix = HIVE.match(key)
    return key[prefix.end() :] or key if prefix else key


def _cluster_without_hives(cluster: Cluster) -> Cluster:
    """Remove the prefix from the checkpointed and required keys of a cluster."""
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
    """Remove the prefix from the keys in a trace header's cluster and registries."""
    registry = {node: _keys_without_hives(tree) for node, tree in header.registry.items()}
    return replace(header, cluster=_cluster_without_hives(header.cluster), registry=registry)


def event_without_hive(event: AnyEvent) -> AnyEvent:
    """Remove the prefix from the key or checkpoint that an event names."""
    for field in ("key", "checkpoint"):
        named = getattr(event, field, None)
        if named is not None and HIVE.match(named):
            return replace(event, **{field: without_hive(named)})
    return event


def observation_without_hives(observed: Observation) -> Observation:
    """Remove the prefix from every key in an observation."""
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


def _keys_without_hives[Value](tree: Mapping[str, Value]) -> dict[str, Value]:
    """Remove the prefix from each key. If that makes a duplicate, keep it for validation."""
    return {
        key if (named := without_hive(key)) in tree else named: value for key, value in tree.items()
    }
