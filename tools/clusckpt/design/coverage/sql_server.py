r"""The registry keys of SQL Server failover cluster instances.

An instance keeps its settings in `MSSQL<version>.<instance ID>\MSSQLServer`, which is checkpointed
(KB912397) by any resource of its group (KB958734). No full list of default checkpoints is
published, so the other keys are inferred from sibling instances; neither article describes that
comparison. Availability groups have another resource type and need no checkpoint.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from clusckpt.design.coverage.checkpoints import Checkpoints, ResourceKey, has_known_group
from clusckpt.files.pseudonyms import SQL_AGENT_TYPE, SQL_RESOURCE_NAME
from clusckpt.importers.facts import NodeRegistry
from clusckpt_model.names import Folded, FoldedPath, Path, fold, fold_path, join_path, parse_path
from clusckpt_model.registry import EMPTY_KEY, canonical, find, put_key
from clusckpt_spec.formats.cluster import Resource

PRODUCT_KEY: Final = ("SOFTWARE", "Microsoft", "Microsoft SQL Server")
SETTINGS: Final = "MSSQLServer"

_DEFAULT_INSTANCE: Final = "MSSQLSERVER"
_AGENT: Final = fold("SQLServerAgent")
_IN_EVERY_VERSION: Final = frozenset(map(fold, ("Cluster", "Replication", _AGENT)))
"""Default lists may differ between versions, so only these keys are compared across versions."""

_INSTANCE_KEY: Final = re.compile(
    r"""SOFTWARE\\(?:WOW6432NODE\\)?MICROSOFT\\(?:
        MICROSOFT\ SQL\ SERVER\\MSSQL(?P<version>[0-9]{1,4}(?:_[0-9]{1,4})?)?\.(?P<id>[^\\]+)
        | MICROSOFT\ SQL\ SERVER\\(?P<name>[^\\]+)(?=\\MSSQLSERVER(?:\\|\Z))
        | MSSQLSERVER(?=\\MSSQLSERVER(?:\\|\Z))
    )""",
    re.VERBOSE,
)
_VERSION_2000: Final = (8,)
_VERSION_2005: Final = (9,)


@dataclass(frozen=True, slots=True)
class InstanceKey:
    """The key above all settings of one version of an instance."""

    path: Path
    id: str
    version: tuple[int, ...]


def instance_key(path: Path) -> InstanceKey | None:
    """Return the instance key at or above a key, if there is one.

    >>> instance_key((*PRODUCT_KEY, "MSSQL10_50.Pay", "CPE")).version
    (10, 50)
    """
    found = _INSTANCE_KEY.match(fold(join_path(path)))
    if found is None:
        return None
    top = path[: len(parse_path(found[0]))]
    if not found["id"]:
        return InstanceKey(top, found["name"] or _DEFAULT_INSTANCE, _VERSION_2000)
    version = tuple(map(int, found["version"].split("_"))) if found["version"] else _VERSION_2005
    return InstanceKey(top, found["id"], version)


def may_be_instance(resource: Resource) -> bool:
    """Return whether a resource has the type of an instance, or no type and such a name."""
    if resource.type:
        return fold(resource.type) == "SQL SERVER"
    return SQL_RESOURCE_NAME.fullmatch(resource.name) is not None


@dataclass(frozen=True, slots=True)
class Instance:
    """An instance with the checkpoints of its keys, in whichever group they are.

    `has_agent` is false if the design has SQL Server Agent resources, but none in this group.
    """

    resource: Resource
    id: str
    roots: tuple[tuple[InstanceKey, ResourceKey], ...]
    has_agent: bool

    @property
    def key(self) -> InstanceKey:
        """The newest instance key. Without a checkpoint, the version is a placeholder."""
        unknown = InstanceKey(
            (*PRODUCT_KEY, f"MSSQL<version>.{self.id or '<instance>'}"), self.id, ()
        )
        return max((key for key, _ in self.roots), key=lambda key: key.version, default=unknown)


class SqlServer:
    """The instances of a cluster."""

    def __init__(self, checkpoints: Checkpoints) -> None:
        """Find the instances and assign the checkpointed instance keys to them."""
        resources = checkpoints.cluster.resources
        self._by_id: dict[str, list[tuple[InstanceKey, ResourceKey]]] = defaultdict(list)
        for root in checkpoints.roots:
            if key := instance_key(root.path):
                self._by_id[key.id].append((key, root))
        # A name alone identifies an instance only in a design that has SQL Server keys.
        found = [r for r in resources if may_be_instance(r) and (r.type or self._by_id)]
        self._unclaimed = self._unclaimed_ids({_instance_name(resource) for resource in found})
        agents = {
            fold(r.group)
            for r in resources
            if fold(r.type or r.name).startswith(fold(SQL_AGENT_TYPE))
        }
        self.instances = [
            instance
            for resource in found
            if (
                instance := self._instance(
                    resource, has_agent=not agents or fold(resource.group) in agents
                )
            )
        ]
        self._subkeys: dict[tuple[int, ...], dict[FoldedPath, Path]] = defaultdict(dict)
        for instance in self.instances:
            current = instance.key
            for key, root in instance.roots:
                subkey = root.path[len(key.path) :]
                if subkey and key.version == current.version:
                    self._subkeys[key.version].setdefault(fold_path(subkey), subkey)

    def sibling_subkeys(self, instance: Instance, version: tuple[int, ...]) -> Iterator[Path]:
        """Yield the subkeys, other than the settings, that comparable instances checkpoint."""
        found = {
            folded: subkey
            for other, subkeys in self._subkeys.items()
            for folded, subkey in subkeys.items()
            if other == version or folded[0] in _IN_EVERY_VERSION
        }
        for folded, subkey in found.items():
            if folded[0] != fold(SETTINGS) and (instance.has_agent or folded[0] != _AGENT):
                yield subkey

    def needed_keys(self, registries: Iterable[NodeRegistry]) -> Iterator[ResourceKey]:
        """Yield the keys of each instance. Registry exports can show a newer version."""
        exported = sorted(_exported_keys(registries), key=lambda key: key.version)
        newest = {key.id: key for key in exported}
        for instance in self.instances:
            key = instance.key
            if instance.id in newest and newest[instance.id].version > key.version:
                key = newest[instance.id]
            for subkey in ((SETTINGS,), *self.sibling_subkeys(instance, key.version)):
                yield ResourceKey(instance.resource, (*key.path, *subkey))

    def _unclaimed_ids(self, names: set[str]) -> dict[Folded, list[str]]:
        """Assign each ID that no resource is named after to the group with most of its keys.

        Resources can be renamed, setup accepts any instance ID, and SQL Server 2005 uses numbers.
        """
        ids: dict[Folded, list[str]] = defaultdict(list)
        for name, roots in sorted(self._by_id.items(), key=lambda item: -len(item[1])):
            if name not in names:
                ids[Counter(root.group for _, root in roots).most_common(1)[0][0]].append(name)
        return ids

    def _instance(self, resource: Resource, *, has_agent: bool) -> Instance | None:
        """Return an instance with its keys, or None if unknown groups hide which they are."""
        name = _instance_name(resource)
        own = self._unclaimed.get(fold(resource.group), [])
        if name not in self._by_id and own:
            name = own[0]
        if name not in self._by_id and any(
            not (has_known_group(resource) and has_known_group(root.resource))
            for ids in self._unclaimed.values()
            for other in ids
            for _, root in self._by_id[other]
        ):
            return None
        # SQL Server 2005 numbers its instances, so an upgraded one has two IDs.
        numbered = (
            other for other in own for key, _ in self._by_id[other] if key.version == _VERSION_2005
        )
        ids = dict.fromkeys((name, *numbered))
        roots = tuple(root for each in ids for root in self._by_id.get(each, ()))
        return Instance(resource, name, roots, has_agent)


def _instance_name(resource: Resource) -> str:
    """Return the instance name in the resource name that setup gives; empty if it was renamed."""
    found = SQL_RESOURCE_NAME.fullmatch(resource.name)
    return fold(found["name"] or _DEFAULT_INSTANCE) if found else ""


def _exported_keys(registries: Iterable[NodeRegistry]) -> Iterator[InstanceKey]:
    """Yield the instance keys that registry exports contain."""
    for exported, tree in (*registry.keys for registry in registries):
        if tree is not None:
            registry = put_key(EMPTY_KEY, exported, tree)
            below = (
                (*product, name)
                for product in (PRODUCT_KEY, canonical(PRODUCT_KEY, "32"))
                for name, _ in (find(registry, product) or EMPTY_KEY).subkeys.values()
            )
            yield from filter(None, map(instance_key, (exported, *below)))
