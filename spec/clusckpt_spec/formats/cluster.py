"""`clusckpt-cluster/1`: the design of one cluster, as JSON or YAML.

The structures below are the format: the published JSON Schema is generated from them.
"""

from itertools import chain
from typing import Final, Literal

import msgspec

CLUSTER_FORMAT: Final = "clusckpt-cluster/1"

UNKNOWN_GROUP: Final = "unknown group of "
"""The prefix of the placeholder group of a resource whose group no input names."""

View = Literal["native", "32", "64"]
"""The registry view of a key path: native, 32-bit or 64-bit."""

Platform = Literal["x64", "x86"]
"""Whether Windows has a second registry view for 32-bit programs (x64) or just one view (x86)."""


class RegistryCheckpoint(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """A registry key that follows the resource; `key` is relative to HKEY_LOCAL_MACHINE."""

    key: str
    view: View = "native"


UnknownOfResource = Literal[
    "possible_owners", "registry_checkpoints", "crypto_checkpoints", "view", "dependencies"
]
"""A list of a resource that may be incomplete, or the view if native paths may be in another."""

UnknownOfCluster = Literal["nodes", "resources"]
"""A list of the cluster that may be incomplete. Missing resources may have checkpoints."""

DependencySets = tuple[tuple[str, ...], ...]
"""A dependency expression: "and" between the sets, and "or" between the names of each."""


class Resource(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    r"""A cluster resource. Omit `possible_owners` if they are unknown.

    `crypto_checkpoints` contains strings of the form `Type\Name\Key`, as returned by the control
    code. Each list is treated as complete, and an omitted checkpoint list as empty, unless
    `not_known` names it. `required_keys` lists the registry keys that must follow the resource to
    another node.

    The resource needs one name of each of its `dependency_sets`, so `[[Disk], [IP 1, IP 2]]` means
    `[Disk] and ([IP 1] or [IP 2])`. These names are added to `dependencies`. An adapter never
    receives the sets.
    """

    name: str
    group: str
    id: str = ""
    type: str = ""
    possible_owners: tuple[str, ...] | None = None
    dependencies: tuple[str, ...] = ()
    registry_checkpoints: tuple[RegistryCheckpoint, ...] = ()
    crypto_checkpoints: tuple[str, ...] = ()
    not_known: tuple[UnknownOfResource, ...] = ()
    required_keys: tuple[RegistryCheckpoint, ...] = ()
    dependency_sets: DependencySets | None = None

    def __post_init__(self) -> None:
        """Add the names that only the sets have to `dependencies`."""
        if not self.dependency_sets:
            return
        names = [*self.dependencies]
        listed = set(map(str.lower, names))
        for name in chain.from_iterable(self.dependency_sets):
            if name.lower() not in listed:
                listed.add(name.lower())
                names.append(name)
        msgspec.structs.force_setattr(self, "dependencies", tuple(names))


class Group(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A group of resources that move together. `owner` is the current owner node.

    `preferred_owners` lists the failback nodes, most preferred first.
    """

    name: str
    owner: str | None = None
    preferred_owners: tuple[str, ...] = ()


class Cluster(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A cluster: its nodes, groups, resources and checkpoints.

    `platform` applies to every node. The lists of nodes and resources are treated as complete
    unless `not_known` names them.
    """

    format: Literal["clusckpt-cluster/1"]
    nodes: tuple[str, ...]
    groups: tuple[Group, ...]
    resources: tuple[Resource, ...]
    name: str = ""
    platform: Platform = "x64"
    not_known: tuple[UnknownOfCluster, ...] = ()
