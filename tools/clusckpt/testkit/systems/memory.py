"""`MemoryCopier`: a `Copier` with the registries built in."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from msgspec import convert

from clusckpt.testkit.systems.copier import Copier
from clusckpt.testkit.systems.mistakes import SET_BY_INIT
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import RawValue, WrittenKey, WrittenTree, WrittenValue


@dataclass
class _Key:
    name: str = ""
    values: dict[Folded, tuple[str, WrittenValue]] = field(default_factory=dict)
    subkeys: dict[Folded, _Key] = field(default_factory=dict)


class MemoryCopier(Copier):
    """Keeps each node's registry in memory. Implement only `capture` and `restore`.

    Those can use `read_tree`, `delete_key` and `write_tree`. Names keep their case, and ignore it.

    Args:
        cluster: the nodes, groups and resources. The test passes both arguments.
        registry: the first data of each node, as `{node: {key: {name: value}}}`.

    Arguments of the methods:
        node, group, resource: a name in the cluster.
        key, root: a registry path below HKEY_LOCAL_MACHINE.
        name: the name of a value.
        value: its data: text, a number or a `RawValue`.
        tree: keys with their values, as `{full path: {name: value}}`.

    Examples:
        This restore lacks `self.delete_key(node, root)`, so old values survive it:

        >>> from clusckpt import MemoryCopier, conform
        >>> class Merges(MemoryCopier):
        ...     def capture(self, node, root):
        ...         return self.read_tree(node, root)
        ...
        ...     def restore(self, node, root, copy):
        ...         self.write_tree(node, copy)
        >>> conform(Merges).verdict
        'violates'
    """

    __hives: dict[str, _Key] = SET_BY_INIT

    def __init__(self, cluster: Cluster, registry: dict[str, WrittenTree]) -> None:
        """Write the initial registries, and capture each root."""
        self.__hives = {node: _Key() for node in cluster.nodes}
        super().__init__(cluster, registry)

    def __find(self, node: str, key: str) -> _Key | None:
        found: _Key | None = self.__hives[node]
        for name in filter(None, key.split(SEPARATOR)):
            found = found and found.subkeys.get(fold(name))
        return found

    def __create(self, node: str, key: str) -> _Key:
        found = self.__hives[node]
        for name in filter(None, key.split(SEPARATOR)):
            found = found.subkeys.setdefault(fold(name), _Key(name))
        return found

    def create_key(self, node: str, key: str) -> None:
        """Create a key and its parents."""
        self.__create(node, key)

    def set_value(self, node: str, key: str, name: str, value: WrittenValue | Any) -> None:  # noqa: ANN401
        """Set a value, creating the key and its parents.

        `Any` lets a test pass bytes or a list, and a subclass take only a `WrittenValue`.
        """
        self.__create(node, key).values[fold(name)] = name, value

    def delete_value(self, node: str, key: str, name: str) -> None:
        """Delete a value, if it exists."""
        if found := self.__find(node, key):
            found.values.pop(fold(name), None)

    def delete_key(self, node: str, key: str) -> None:
        """Delete a key with its subkeys, if it exists."""
        parent, _, name = key.rpartition(SEPARATOR)
        if found := self.__find(node, parent):
            found.subkeys.pop(fold(name), None)

    def read_key(self, node: str, key: str) -> WrittenKey | None:
        """Return the values of a key, or None if it does not exist."""
        found = self.__find(node, key)
        return dict(found.values.values()) if found else None

    def list_subkeys(self, node: str, key: str) -> list[str]:
        """Return the names of the direct subkeys."""
        return [below.name for below in (self.__find(node, key) or _Key()).subkeys.values()]

    def read_tree(self, node: str, root: str) -> WrittenTree:
        """Return a key and all below it as `{full path: {name: value}}`, parents first."""
        keys = [(root, found)] if (found := self.__find(node, root)) else []
        for path, key in keys:
            keys += ((f"{path}{SEPARATOR}{below.name}", below) for below in key.subkeys.values())
        return {path: dict(key.values.values()) for path, key in keys}

    def write_tree(self, node: str, tree: Mapping[str, Mapping[str, WrittenValue]]) -> None:
        """Create the keys of a tree and set their values. Nothing is deleted.

        A dict with `type` and `hex`, as from a JSON document, becomes a `RawValue`.
        """
        for key, values in tree.items():
            self.create_key(node, key)
            for name, value in values.items():
                is_raw = isinstance(value, dict)
                self.set_value(node, key, name, convert(value, RawValue) if is_raw else value)
