"""One short program for each of Microsoft's seven rules, for key containers and for deleted values.

A run begins with them. Each exposes the plain way to break its rule, also on a system that does
not show its stored copies.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.generators.clusters import walk_cluster
from clusckpt.testkit.conformance.generators.configuration_programs import keys_arrive
from clusckpt.testkit.conformance.generators.program_builder import ProgramBuilder, built_programs
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import LARGE_BUFFER
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.values import RawValue, WrittenTree, WrittenValue
from clusckpt_spec.register import RuleID

_RETYPED: Final[tuple[tuple[WrittenValue, WrittenValue], ...]] = (
    ("x", RawValue("REG_EXPAND_SZ", "78000000")),
    (7, RawValue("REG_BINARY", "07000000")),
    (8, RawValue("REG_QWORD", "0800000000000000")),
)
"""Pairs of values that differ only in their type: in their bytes, or as numbers."""


def rule_programs(
    start: ResetParams, operations: Collection[str], selected: Collection[RuleID]
) -> Iterator[Program]:
    """Yield the programs of the selected rules, or of all, that a system has the operations for.

    `start` has the one resource R1, in group G1 on the first node, where its root has the value v.
    """
    wanted = dict(entry for rule, entry in _PROGRAMS.items() if rule in selected or not selected)
    if _capture in wanted:
        wanted[_deleted_value] = ("delete_value",)
    return built_programs(wanted, start, operations)


def unread_programs(
    start: ResetParams,
    operations: Collection[str],
    selected: Collection[RuleID] = (),
    own_value: WrittenValue | None = None,
) -> Iterator[Program]:
    """Yield the programs for rules 1 to 3 that read only at their end.

    Each comes first with its reads, because a failure is easier to understand and to keep then.
    """
    wanted = dict(entry for rule, entry in _UNREAD if rule in selected or not selected)
    programs = [*built_programs(wanted, start, operations, own_value)]
    yield from programs
    yield from (replace(program, reads_at_end=True) for program in programs)


def _capture(program: ProgramBuilder) -> None:
    """A smoke test may run only this program, so it moves a subkey to a node with old data."""
    registry: dict[str, WrittenTree] = {
        program.other_node: {program.root: {"old": 1}},
        program.owner: {program.root: {"v": 1}, f"{program.root}\\Sub": {"v": 1}},
    }
    program.start = replace(program.start, registry=registry)
    program.change_online()
    if program.can_call("move"):
        program.move()
    program.probe_captures()
    if program.can_call("crash"):
        program.call("join", program.owner)


def _deleted_value(program: ProgramBuilder) -> None:
    """Many tools capture writes, but not deletions. A later write or a save would hide that."""
    program.mark_other_nodes()
    program.change_online()
    program.delete_initial_value()
    program.call("wait")
    if program.can_call("fail"):
        program.call("fail", program.name)
    elif program.can_call("crash") and program.other_node != program.owner:
        program.call("crash", program.owner)
        program.call("join", program.owner)
    else:
        program.move()
    program.call("online", program.name)


def _deletion_arrives(program: ProgramBuilder) -> None:
    """On the same node, the last read could still carry out a deletion that was buffered."""
    _deleted_value(program)
    program.move()


def _offline_change(program: ProgramBuilder) -> None:
    program.overwrites = False  # A report names rule 2 for a wrong copy only right after its write.
    program.change_online()
    program.call("offline", program.name)
    program.edit()
    program.call("wait")  # A wrong capture may be as late as a right one.
    program.call("online", program.name)


def _restore(program: ProgramBuilder) -> None:
    """The first move goes to a node without the key, and the second to one with old data."""
    program.change_online()
    program.move()
    program.mark_other_nodes()
    program.change_online()
    program.move()


def _move_at_once(program: ProgramBuilder) -> None:
    """Without a wait, the save at the stop may be all that stores the change."""
    program.mark_other_nodes()
    program.call("online", program.name)
    program.edit()
    program.move()


def _type_changes(program: ProgramBuilder) -> None:
    """A restore that skips a value with equal bytes leaves the old type on the first node."""
    program.call("online", program.name)
    for values in zip(*_RETYPED, strict=True):
        for number, value in enumerate(values):
            program.write(program.owner, program.root, f"typed{number}", value)
        program.call("wait")
        program.move()


def _deletion(program: ProgramBuilder) -> None:
    program.change_online()
    program.delete()
    if program.can_call("create_resource"):
        program.create()
        program.probe()


def _backup(program: ProgramBuilder) -> None:
    """Without a restore, only the files of the backup show its stored copies."""
    program.overwrites = False  # A longer failure is too long to try every open choice.
    program.change_online()
    program.call("offline", program.name)
    program.call("back_up")
    if program.can_call("restore_backup"):
        program.change_online()
        program.call("offline", program.name)
        program.restore()
        program.probe()


def _instances(program: ProgramBuilder) -> None:
    """Microsoft's example: two instances have their own data under one key, and then meet."""
    other = program.other_node
    layout = (("R1", "G1", (program.root,)), ("R2", "G2", (program.root,)))
    cluster = program.start.cluster
    program.start = ResetParams(
        walk_cluster(layout, cluster.nodes, other, cluster.platform),
        {node: {program.root: {"v": 1}} for node in (program.owner, other)},
    )
    program.change_online()
    program.call("online", "R2")
    program.write(other, program.root)
    program.call("wait")
    program.move()
    program.call("wait")


def _control_codes(program: ProgramBuilder) -> None:
    """A resource whose DLL got one of these codes would not stay online."""
    _start_without_checkpoints(program)
    program.call("online", program.name)
    program.add_root(program.root)
    code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
    program.calls.append(ClusterResourceControl(program.name, code, output_size=LARGE_BUFFER))
    program.call("remove_checkpoint", program.name, program.root)


def _containers(program: ProgramBuilder) -> None:
    _start_without_checkpoints(program)
    keys_arrive(program)


def _start_without_checkpoints(program: ProgramBuilder) -> None:
    """A failure is then about the added checkpoint, and not about the copy of another one."""
    cluster = replace(program.start.cluster, resources=(Resource(program.name, program.group),))
    program.start = replace(program.start, cluster=cluster)


_PROGRAMS: Final[Mapping[RuleID, tuple[Callable[[ProgramBuilder], None], tuple[str, ...]]]] = {
    RuleID.CAPTURE_ONLINE: (_capture, ()),
    RuleID.OFFLINE_OVERWRITTEN: (_offline_change, ("offline",)),
    RuleID.RESTORE_BEFORE_ONLINE: (_restore, ("move",)),
    RuleID.DELETED_WITH_RESOURCE: (_deletion, ("offline", "delete_resource")),
    RuleID.IN_BACKUP: (_backup, ("back_up",)),
    RuleID.INSTANCES: (_instances, ("move",)),
    RuleID.NOT_PASSED_TO_DLL: (_control_codes, ("add_checkpoint",)),
    RuleID.CRYPTO_CONTAINERS: (_containers, ("generate_keys", "add_crypto_checkpoint", "move")),
}
"""Each rule's program, with the operations that it needs."""

_UNREAD: Final = (
    (RuleID.CAPTURE_ONLINE, (ProgramBuilder.show_capture, ())),
    (RuleID.CAPTURE_ONLINE, (_deletion_arrives, ("delete_value",))),
    (RuleID.OFFLINE_OVERWRITTEN, _PROGRAMS[RuleID.OFFLINE_OVERWRITTEN]),
    (RuleID.RESTORE_BEFORE_ONLINE, (_move_at_once, ("move",))),
    (RuleID.RESTORE_BEFORE_ONLINE, _PROGRAMS[RuleID.RESTORE_BEFORE_ONLINE]),
    (RuleID.RESTORE_BEFORE_ONLINE, (_type_changes, ("move",))),
)
