"""`Copier`: a cluster around a tool that only exports and imports a registry tree."""

import sys
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Mapping
from contextlib import redirect_stdout
from typing import Any

from clusckpt.files.traces.line_notations import PythonValue, plain_value
from clusckpt.testkit.exclusions import (
    Exclusion,
    as_list,
)
from clusckpt.testkit.systems.mistakes import SET_BY_INIT, reject_wrong_method, require_synchronous
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt.testkit.systems.rpc import serve
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_model.placement import without_dependency_sets
from clusckpt_model.registry import Value
from clusckpt_model.registry.serialization import value_of, written_value
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.values import WrittenTree, WrittenValue


class Copier(ABC):
    """Subclass this to test a tool that copies trees. The base class decides when it must copy.

    Implement `set_value`, `read_key`, `capture` and `restore`. To test deletions too, add
    `delete_value(node, key, name)` and `delete_key(node, key)`. A `close()` is called at the end.
    With `list_subkeys(node, key)`, which returns names, the tests also see extra subkeys.
    If you define `__init__`, create your empty registries first, and then call this one.

    Args:
        cluster: the nodes, groups and resources. The test passes both arguments.
        registry: the first data of each node, as `{node: {key: {name: value}}}`.

    Arguments of the methods:
        node, group, resource: a name in the cluster.
        key, root: a registry path below HKEY_LOCAL_MACHINE.
        name: the name of a value.
        value: its data: text, a number or a `RawValue`.
        copy: what `capture` returned for that root.
        kind, data: the type number and the bytes of a value.

    Attributes:
        excluded_inputs: what the tests must leave out: kinds of input such as "nuls", and
            functions of `(key, name, value)`.

    Examples:
        This tool forgets subkeys, and its restore removes no value:

        >>> from clusckpt import Copier, conform
        >>> class Merges(Copier):
        ...     def __init__(self, cluster, registry):
        ...         self.keys = {}
        ...         super().__init__(cluster, registry)
        ...
        ...     def set_value(self, node, key, name, value):
        ...         self.keys.setdefault((node, key.upper()), {})[name] = value
        ...
        ...     def read_key(self, node, key):
        ...         return self.keys.get((node, key.upper()))
        ...
        ...     def capture(self, node, root):
        ...         return dict(self.read_key(node, root))
        ...
        ...     def restore(self, node, root, copy):
        ...         self.keys.setdefault((node, root.upper()), {}).update(copy)
        >>> conform(Merges).verdict
        'violates'
    """

    excluded_inputs: Collection[Exclusion] = ()

    __resources: dict[str, Resource] = SET_BY_INIT
    __nodes: tuple[str, ...] = SET_BY_INIT
    __up: list[str] = SET_BY_INIT
    __owners: dict[str, str] = SET_BY_INIT
    __roots: dict[str, dict[Folded, str]] = SET_BY_INIT
    __running: list[str] = SET_BY_INIT

    def __init__(self, cluster: Cluster, registry: dict[str, WrittenTree]) -> None:
        """Write the initial registries, and capture each root on the owner of its group."""
        cluster = without_dependency_sets(cluster)
        # These names are mangled, so that a subclass can use any name of its own.
        self.__resources = {resource.name: resource for resource in cluster.resources}
        self.__nodes = cluster.nodes
        self.__up = [*cluster.nodes]
        self.__owners = {g.name: g.owner or self.__hosts(g.name)[0] for g in cluster.groups}
        self.__roots = {name: {} for name in self.__resources}
        self.__copies: dict[tuple[str, Folded], Any] = {}
        self.__running = []  # providers first
        self.__stranded: list[str] = []
        if type(self).create_key is Copier.create_key and not hasattr(self, "delete_value"):
            self.excluded_inputs = (*as_list(self.excluded_inputs), "empty-keys")
        try:
            for node, tree in registry.items():
                self.__load(node, tree)
            for resource in cluster.resources:
                for root in resource.registry_checkpoints:
                    self.add_checkpoint(resource.name, root.key)
        except TypeError:
            reject_wrong_method(self, "set_value", "node", "key", "name", "value")
            reject_wrong_method(self, "read_key", "node", "key")
            reject_wrong_method(self, "capture", "node", "root")
            raise
        except AttributeError as error:
            if error.obj is self:
                error.add_note(
                    "The base class calls set_value() and capture() in its __init__. "
                    f"Set self.{error.name} before you call super().__init__()."
                )
            raise

    @abstractmethod
    def set_value(self, node: str, key: str, name: str, value: WrittenValue, /) -> object:
        """Set a value as an application would, creating the key and its parents if needed."""

    @abstractmethod
    def read_key(self, node: str, key: str, /) -> Mapping[str, WrittenValue] | None:
        """Return the values of a key, or None if it does not exist. Names ignore case."""

    @abstractmethod
    def capture(self, node: str, root: str, /) -> Any:  # noqa: ANN401 - the tool's own format
        """Return a copy of an existing key and everything below it, in any form."""

    @abstractmethod
    def restore(self, node: str, root: str, copy: Any, /) -> object:  # noqa: ANN401 - as above
        """Replace a key and everything below it with a copy. The key's parents may not exist."""

    def create_key(self, node: str, key: str, /) -> Any:  # noqa: ANN401 - ignored
        """Create an empty key. Without this method or `delete_value`, no key starts empty."""
        self.set_value(node, key, "Temporary", 0)
        self.delete_value(node, key, "Temporary")  # type: ignore[attr-defined]

    @staticmethod
    def to_bytes(value: PythonValue) -> tuple[int, bytes]:
        """Return the type number and the data of a value, as `RegSetValueEx` takes them."""
        converted = value_of("", plain_value(value, "to_bytes"))
        return int(converted.type), converted.content

    @staticmethod
    def from_bytes(kind: int, data: bytes) -> WrittenValue:
        """Return a value for `read_key`. This is the inverse of `to_bytes`."""
        return written_value(Value("", kind, data))

    @classmethod
    def serve(cls) -> None:
        """Act as an adapter for `clusckpt conform`. `print` writes to standard error."""
        responses = sys.stdout.buffer
        with redirect_stdout(sys.stderr):
            serve(ObjectSystem(cls, plain_clusters=True), sys.stdin.buffer, responses)

    def online(self, resource: str) -> None:
        """Start the providers of a resource, restore its roots, and start it."""
        node = self.__node(resource)
        if resource in self.__running or node not in self.__up:
            return
        for provider in self.__resources[resource].dependencies:
            self.online(provider)
        for name, root in self.__roots[resource].items():
            if (resource, name) in self.__copies:
                try:
                    result = self.restore(node, root, self.__copies[resource, name])
                except TypeError:
                    reject_wrong_method(self, "restore", "node", "root", "copy")
                    raise
                require_synchronous("restore", result)
        self.__running.append(resource)

    def offline(self, resource: str) -> None:
        """Stop the dependents of a resource, stop it, and capture its roots."""
        for other in [*self.__running]:
            if resource in self.__resources[other].dependencies:
                self.offline(other)
        if resource in self.__running:
            self.__running.remove(resource)
            self.__save(resource, self.__roots[resource].values())

    def move(self, group: str, node: str) -> None:
        """Stop a group, and start it on another node."""
        if node != self.__owners[group] and node in self.__hosts(group):
            moving = [name for name in self.__running if self.__resources[name].group == group]
            for resource in reversed(moving):
                self.offline(resource)
            self.__owners[group] = node
            for resource in moving:
                self.online(resource)

    def wait(self) -> None:
        """Capture the roots of every online resource."""
        for resource in self.__running:
            self.__save(resource, self.__roots[resource].values())

    def fail(self, resource: str) -> None:
        """Restart a resource without a capture."""
        if resource in self.__running:
            self.__running.remove(resource)
            self.online(resource)

    def crash(self, node: str) -> None:
        """Stop a node after a prompt capture, and fail its groups over."""
        # The rules allow losing a recent write here. But that would hide a `capture` that is wrong.
        for resource in self.__running:
            if self.__node(resource) == node:
                self.__save(resource, self.__roots[resource].values())
        self.__up.remove(node)
        self.__stranded += [name for name in self.__running if self.__node(name) == node]
        self.__running = [name for name in self.__running if name not in self.__stranded]
        self.__recover()

    def join(self, node: str) -> None:
        """Start a crashed node again."""
        if node in self.__nodes and node not in self.__up:
            self.__up.append(node)
            self.__recover()

    def add_checkpoint(self, resource: str, root: str) -> None:
        """Add a root, and capture it."""
        self.__roots[resource][fold(root)] = root
        self.__save(resource, [root])

    def remove_checkpoint(self, resource: str, root: str) -> None:
        """Remove a root and its copy."""
        del self.__roots[resource][fold(root)]
        self.__copies.pop((resource, fold(root)), None)

    def state(self, resource: str) -> str:
        """Return "Online" or "Offline"."""
        return "Online" if resource in self.__running else "Offline"

    def owner(self, group: str) -> str:
        """Return the node that owns a group."""
        return self.__owners[group]

    def __load(self, node: str, tree: WrittenTree) -> None:
        parents = {fold(key.rpartition(SEPARATOR)[0]) for key in tree}
        for key, values in tree.items():
            if key and not values and fold(key) not in parents:
                require_synchronous("create_key", self.create_key(node, key))
            for name, value in values.items():
                require_synchronous("set_value", self.set_value(node, key, name, value))

    def __node(self, resource: str) -> str:
        return self.__owners[self.__resources[resource].group]

    def __hosts(self, group: str) -> list[str]:
        limits = [r.possible_owners for r in self.__resources.values() if r.group == group]
        return [node for node in self.__up if all(only is None or node in only for only in limits)]

    def __save(self, resource: str, roots: Iterable[str]) -> None:
        node = self.__node(resource)
        for root in roots:
            if self.read_key(node, root) is not None:  # A deleted root keeps its last copy.
                copy = self.capture(node, root)
                require_synchronous("capture", copy)
                self.__copies[resource, fold(root)] = copy

    def __recover(self) -> None:
        for group, node in self.__owners.items():
            if node not in self.__up:
                self.__owners[group] = next(iter(self.__hosts(group)), node)
        for resource in self.__stranded:
            self.online(resource)
        self.__stranded = [name for name in self.__stranded if name not in self.__running]
