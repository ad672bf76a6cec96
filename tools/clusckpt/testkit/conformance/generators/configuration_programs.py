"""Fixed programs that change the configuration: checkpoints, containers, resources and backups."""

from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.generators.program_builder import ProgramBuilder, built_programs
from clusckpt.testkit.conformance.programs.program import SPARE_RESOURCE, Program
from clusckpt.testkit.conformance.programs.sandbox import PLAIN_CONTAINERS
from clusckpt.testkit.systems.methods import FEATURES
from clusckpt_spec.formats.adapter import ResetParams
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
    return built_programs(_PROGRAMS, start, operations, own_value)


_FIRST, _SECOND, _THIRD = PLAIN_CONTAINERS


def _one_of_several_roots(program: ProgramBuilder) -> None:
    """An addition or a removal must leave the other stored copies as they are."""
    program.add_root(program.second_root)
    program.edit()
    program.add_root(program.third_root)
    program.call("remove_checkpoint", program.name, program.second_root)
    program.probe()
    program.call("remove_checkpoint", program.name, program.root)
    program.add_root(program.second_root)
    program.probe_captures()


def _first_of_three_roots_is_replaced(program: ProgramBuilder) -> None:
    """A store that numbers a new copy by the length of the list overwrites the third one."""
    program.add_root(f"{program.second_root}\\a")
    program.add_root(f"{program.second_root}\\b")
    program.call("remove_checkpoint", program.name, program.root)
    program.add_root(program.third_root)
    # The first move shows the copies of the additions, and the second those of the captures.
    program.move()
    program.change_online()
    program.move()


def keys_arrive(program: ProgramBuilder) -> None:
    """Move to a node that lacks the container. The other programs create it on every node."""
    program.call("generate_keys", program.owner, _FIRST, "k1")
    program.call("online", program.name)
    program.call("add_crypto_checkpoint", program.name, _FIRST)
    program.move()


def _root_without_a_copy_is_removed(program: ProgramBuilder) -> None:
    program.start = replace(program.start, registry={})
    program.add_root(program.second_root)
    program.call("remove_checkpoint", program.name, program.root)
    program.probe()


def _root_without_a_copy_stays(program: ProgramBuilder) -> None:
    program.start = replace(program.start, registry={})
    program.add_root(program.second_root)
    program.add_root(program.third_root)
    program.call("remove_checkpoint", program.name, program.second_root)
    program.probe()
    program.probe_captures()


def _one_of_several_containers(program: ProgramBuilder) -> None:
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


def _deleted_name_is_recreated(program: ProgramBuilder) -> None:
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


def _data_after_a_backup(program: ProgramBuilder) -> None:
    """The second restore shows whether the first one has left the backup in use as the copy."""
    program.change_online()
    program.call("back_up")
    for _ in range(2):
        program.change_online()
        program.call("offline", program.name)
        program.restore()
        program.probe()
    program.probe_captures()


def _second_backup(program: ProgramBuilder) -> None:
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


def _checkpoints_after_a_backup(program: ProgramBuilder) -> None:
    program.add_root(program.second_root)
    program.call("back_up")
    program.call("remove_checkpoint", program.name, program.root)
    program.add_root(program.third_root)
    program.change_online()
    program.restore()
    program.probe()
    program.add_root(program.third_root)
    program.probe_captures()


def _containers_after_a_backup(program: ProgramBuilder) -> None:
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


def _resources_after_a_backup(program: ProgramBuilder) -> None:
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


def _recreated_around_a_backup(program: ProgramBuilder) -> None:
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
_PROGRAMS: Final[Mapping[Callable[[ProgramBuilder], None], tuple[str, ...]]] = {
    _one_of_several_roots: ("add_checkpoint",),
    _root_without_a_copy_is_removed: ("remove_checkpoint",),
    _root_without_a_copy_stays: ("add_checkpoint",),
    _first_of_three_roots_is_replaced: ("add_checkpoint", "remove_checkpoint", "move"),
    keys_arrive: ("generate_keys", "add_crypto_checkpoint", "move"),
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
