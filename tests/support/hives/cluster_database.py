"""Build a synthetic cluster database from a design, to test `clusckpt.importers.hives.database`.

The unpublished encodings of `Contains`, `PossibleOwners` and `CryptoSync` follow exports that
people have posted. None of this data comes from a running cluster.
"""

from collections.abc import Iterable
from uuid import NAMESPACE_DNS, uuid5

from clusckpt_model.buffers import encode_list
from clusckpt_model.names import fold
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, put_key, value_of
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.values import RegistryType


def cluster_database(design: Cluster) -> RegistryKey:
    r"""Return the tree under HKLM\Cluster for a design."""
    tree = EMPTY_KEY
    numbers = {fold(node): str(number) for number, node in enumerate(design.nodes, 1)}
    for node in design.nodes:
        tree = put_key(tree, ("Nodes", numbers[fold(node)]), _key(NodeName=node))
    for group in design.groups:
        inside = [identifier(one) for one in design.resources if one.group == group.name]
        key = _key(Name=group.name, Contains=inside)
        tree = put_key(tree, ("Groups", guid("group", group.name)), key)
    for resource in design.resources:
        key = _key(Name=resource.name, Type=resource.type)
        if resource.possible_owners is not None:
            owners = [numbers[fold(owner)] for owner in resource.possible_owners]
            key = key.with_value(_value("PossibleOwners", owners))
        roots = [checkpoint.key for checkpoint in resource.registry_checkpoints]
        key = put_key(key, ("RegSync",), _numbered(roots))
        key = put_key(key, ("CryptoSync",), _numbered(resource.crypto_checkpoints))
        tree = put_key(tree, ("Resources", identifier(resource)), key)
    return tree


def identifier(resource: Resource) -> str:
    """Return the ID of a resource, or one derived from its name if it has none."""
    return resource.id or guid("resource", resource.name)


def guid(kind: str, name: str) -> str:
    """Return a GUID that depends only on the kind and the name."""
    return str(uuid5(NAMESPACE_DNS, f"{name}.{kind}.clusckpt.example"))


def _key(**values: str | list[str]) -> RegistryKey:
    key = EMPTY_KEY
    for name, written in values.items():
        key = key.with_value(_value(name, written))
    return key


def _value(name: str, written: str | list[str]) -> Value:
    if isinstance(written, str):
        return value_of(name, written)
    return Value(name, RegistryType.REG_MULTI_SZ, encode_list(written))


def _numbered(entries: Iterable[str]) -> RegistryKey:
    return _key(**{f"{number:08d}": entry for number, entry in enumerate(entries, 1)})
