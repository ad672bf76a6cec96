"""Fixed programs that change the configuration: checkpoints, containers, resources and backups.

A system need not show its stored copies or its lists. So each change is followed by a *probe*: the
resource stops, every key and container gets new data, and the resource starts. The start must undo
the new data exactly where the resource has a checkpoint, and so shows each stored copy.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from itertools import count
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.generators.histories import hosts_of
from clusckpt.testkit.conformance.generators.walk import DEFAULT_ROOT
from clusckpt.testkit.conformance.programs.program import SPARE_RESOURCE, Program
from clusckpt.testkit.conformance.programs.sandbox import PLAIN_CONTAINERS
from clusckpt.testkit.systems.methods import FEATURES, event_of
from clusckpt_model.initial import initial_state
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import WrittenValue


def configuration_programs(
    start: ResetParams, operations: Collection[str], own_value: WrittenValue | None = None
) -> Iterator[Program]:
    """Yield the programs that a system has the operations for. Each has the cluster of `start`.

    Args:
        start: the cluster and its registries. Some programs start with empty registries instead.
        operations: the supported calls, by the name of the method.
        own_value: the only data to write, if any.
    """
    for build, needs in _PROGRAMS.items():
        if start.cluster.resources and {"set_value", "online", *needs} <= set(operations):
            builder = _Builder(start, operations, own_value)
            build(builder)
            yield Program(builder.start, tuple(builder.calls))


class _Builder:
    """Collects the calls of one program, and leaves out those that the system lacks."""

    def __init__(
        self, start: ResetParams, operations: Collection[str], own_value: WrittenValue | None
    ) -> None:
        self.start = start
        self.calls: list[AnyEvent] = []
        self._operations = operations
        self._own_value = own_value
        self._numbers = count(1)
        resources = start.cluster.resources
        providers = {name for resource in resources for name in resource.dependencies}
        # A resource on which another one depends cannot be deleted.
        resource = min(resources, key=lambda r: (not r.registry_checkpoints, r.name in providers))
        self.name = resource.name
        self.group = resource.group
        self.owner = initial_state(Program(start, ()).header).owner(self.name)
        self._hosts = hosts_of(start, self.group)
        self.root = next((root.key for root in resource.registry_checkpoints), DEFAULT_ROOT)
        self.second_root = f"{self.root}2"
        self.third_root = f"{self.root} later"
        self._keys = [self.root]
        self._containers: list[str] = []
        if not resource.registry_checkpoints:
            self.add_root(self.root)

    def call(self, method: str, *arguments: object) -> None:
        if method in self._operations:
            self.calls.append(event_of(method, *arguments))

    @property
    def other_node(self) -> str:
        return next((node for node in self._hosts if node != self.owner), self.owner)

    def _write(self, node: str, key: str) -> None:
        number = next(self._numbers)
        value = number if self._own_value is None else self._own_value
        self.call("set_value", node, key, f"v{number}", value)

    def _generate_keys(self, node: str, container: str) -> None:
        self.call("generate_keys", node, container, f"k{next(self._numbers)}")

    def add_root(self, key: str, resource: str = "") -> None:
        # A class that does not report the owner gets only a key that every node has.
        for node in self.start.cluster.nodes:
            self._write(node, key)
        if key not in self._keys:
            self._keys.append(key)
        self.call("add_checkpoint", resource or self.name, key)

    def add_container(self, container: str, resource: str = "") -> None:
        for node in self.start.cluster.nodes:
            self._generate_keys(node, container)
        if container not in self._containers:
            self._containers.append(container)
        self.call("add_crypto_checkpoint", resource or self.name, container)

    def edit(self) -> None:
        """Put new data into every key and container on the owner."""
        for key in self._keys:
            self._write(self.owner, key)
        for container in self._containers:
            self._generate_keys(self.owner, container)

    def change_online(self) -> None:
        self.call("online", self.name)
        self.edit()
        self.call("wait")

    def probe(self, resource: str = "") -> None:
        resource = resource or self.name
        self.call("offline", resource)
        self.edit()
        self.call("online", resource)
        if self._containers:
            self.call("checkpoints", resource)

    def probe_captures(self) -> None:
        """End a program without an orderly stop, which would save a change that was missed."""
        self.change_online()
        if "crash" in self._operations and self.other_node != self.owner:
            self.call("crash", self.owner)
        else:
            self.call("fail", self.name)
        self.call("online", self.name)

    def move(self) -> None:
        self.owner = self.other_node
        self.call("move", self.group, self.owner)

    def restore(self, *, elsewhere: bool = False) -> None:
        # No request is sent while the owner may be down, so the old one has to join again.
        if elsewhere and "join" in self._operations:
            self.owner = self.other_node
        self.call("restore_backup", self.owner)
        for other in self.start.cluster.nodes:
            if other != self.owner:
                self.call("join", other)

    def delete(self) -> None:
        self.call("offline", self.name)
        self.call("delete_resource", self.name)

    def create(self, resource: str = "") -> None:
        self.call("create_resource", resource or self.name, self.group)


_FIRST, _SECOND, _THIRD = PLAIN_CONTAINERS


def _one_of_several_roots(program: _Builder) -> None:
    """An addition or a removal must leave the other stored copies as they are."""
    program.add_root(program.second_root)
    program.edit()
    program.add_root(program.third_root)
    program.call("remove_checkpoint", program.name, program.second_root)
    program.probe()
    program.call("remove_checkpoint", program.name, program.root)
    program.add_root(program.second_root)
    program.probe_captures()


def _root_without_a_copy_is_removed(program: _Builder) -> None:
    program.start = replace(program.start, registry={})
    program.add_root(program.second_root)
    program.call("remove_checkpoint", program.name, program.root)
    program.probe()


def _root_without_a_copy_stays(program: _Builder) -> None:
    program.start = replace(program.start, registry={})
    program.add_root(program.second_root)
    program.add_root(program.third_root)
    program.call("remove_checkpoint", program.name, program.second_root)
    program.probe()
    program.probe_captures()


def _one_of_several_containers(program: _Builder) -> None:
    program.add_container(_FIRST)
    program.add_container(_SECOND)
    program.probe()
    program.move()
    program.call("offline", program.name)
    program.call("remove_crypto_checkpoint", program.name, _FIRST)
    program.probe()
    program.add_container(_FIRST)
    program.call("remove_checkpoint", program.name, program.root)
    program.probe_captures()


def _deleted_name_is_recreated(program: _Builder) -> None:
    """The new resource inherits nothing, and one with the same checkpoints keeps its own."""
    program.add_root(program.second_root)
    program.add_container(_FIRST)
    program.create(SPARE_RESOURCE)
    program.add_root(program.root, SPARE_RESOURCE)
    program.add_container(_FIRST, SPARE_RESOURCE)
    program.change_online()
    program.delete()
    program.create()
    program.probe()
    program.probe(SPARE_RESOURCE)
    program.call("offline", SPARE_RESOURCE)
    program.probe()
    program.call("offline", program.name)
    program.add_root(program.root)
    program.add_container(_FIRST)
    program.probe()
    program.probe_captures()


def _data_after_a_backup(program: _Builder) -> None:
    """The second restore shows whether the first one has left the backup in use as the copy."""
    program.change_online()
    program.call("back_up")
    for _ in range(2):
        program.change_online()
        program.call("offline", program.name)
        program.restore()
        program.probe()
    program.probe_captures()


def _second_backup(program: _Builder) -> None:
    """A backup replaces the earlier one, and has the stored copies and not the owner's data."""
    program.add_root(program.second_root)
    program.call("back_up")
    program.change_online()
    program.call("offline", program.name)
    program.call("remove_checkpoint", program.name, program.second_root)
    program.edit()
    program.call("back_up")
    program.change_online()
    program.restore(elsewhere=True)
    program.probe()


def _checkpoints_after_a_backup(program: _Builder) -> None:
    program.add_root(program.second_root)
    program.call("back_up")
    program.call("remove_checkpoint", program.name, program.root)
    program.add_root(program.third_root)
    program.change_online()
    program.restore()
    program.probe()
    program.add_root(program.third_root)
    program.probe_captures()


def _containers_after_a_backup(program: _Builder) -> None:
    """Under every reading, a container gets a new stored copy when it is added again."""
    program.add_container(_FIRST)
    program.add_container(_SECOND)
    program.call("back_up")
    program.call("remove_crypto_checkpoint", program.name, _FIRST)
    program.call("remove_crypto_checkpoint", program.name, _SECOND)
    program.add_container(_FIRST)
    program.add_container(_THIRD)
    program.restore()
    program.probe()


def _resources_after_a_backup(program: _Builder) -> None:
    """A restore brings a deleted resource back, and removes one that was created later."""
    program.add_container(_FIRST)
    program.call("back_up")
    program.delete()
    program.create(SPARE_RESOURCE)
    program.add_root(program.second_root, SPARE_RESOURCE)
    program.restore()
    program.probe()
    program.create(SPARE_RESOURCE)
    program.probe(SPARE_RESOURCE)
    program.probe_captures()


def _recreated_around_a_backup(program: _Builder) -> None:
    """A restore must not confuse two resources that had the same name."""
    program.call("back_up")
    program.delete()
    program.create()
    program.add_root(program.second_root)
    program.restore()
    program.probe()
    program.delete()
    program.call("back_up")
    program.restore()
    program.create()
    program.probe()


_BACKUPS: Final = FEATURES["backups"]
_DELETION: Final = FEATURES["deletion"]
_PROGRAMS: Final[Mapping[Callable[[_Builder], None], tuple[str, ...]]] = {
    _one_of_several_roots: ("add_checkpoint",),
    _root_without_a_copy_is_removed: ("remove_checkpoint",),
    _root_without_a_copy_stays: ("add_checkpoint",),
    _one_of_several_containers: ("generate_keys", "add_crypto_checkpoint"),
    _deleted_name_is_recreated: _DELETION,
    _data_after_a_backup: _BACKUPS,
    _second_backup: _BACKUPS,
    _checkpoints_after_a_backup: _BACKUPS,
    _containers_after_a_backup: (*_BACKUPS, "generate_keys", "add_crypto_checkpoint"),
    _recreated_around_a_backup: (*_BACKUPS, *_DELETION),
    _resources_after_a_backup: (*_BACKUPS, "delete_resource"),
}
"""Each program, with the operations without which it would test nothing new."""
