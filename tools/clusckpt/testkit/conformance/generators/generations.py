"""Fixed programs in which a system holds two generations of data, and must use the right one."""

from collections.abc import Collection, Iterator
from itertools import product

from clusckpt.testkit.conformance.generators.program_builder import ProgramBuilder, operations_with
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.sandbox import SIBLING_BACKUPS
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent


def generation_programs(
    start: ResetParams,
    calls: Collection[type[AnyEvent]],
    *,
    is_class: bool,
    shows_copies: bool = False,
) -> Iterator[Program]:
    """Yield the programs that a system has the calls for.

    A class keeps one backup, its last node never stops, and it needs no tolerance. With
    `shows_copies`, the system's stored copies can be observed.
    """
    operations = operations_with(calls)
    if not {"set_value", "online", "offline"} <= operations:
        return
    restores = {"the later of two backups in one path": ((BACKUP, BACKUP), BACKUP)}
    if not is_class:
        restores["the earlier of two backups in two paths"] = SIBLING_BACKUPS, SIBLING_BACKUPS[0]
        restores["the later of two backups in two paths"] = SIBLING_BACKUPS, SIBLING_BACKUPS[1]
    changes = ["change", "deletion"] if "delete_resource" in operations else ["change"]
    if {"back_up", "restore_backup"} <= operations:
        for name, change in product(restores, changes):
            program = ProgramBuilder(start, operations, None)
            _two_backups(program, *restores[name], deletes=change == "deletion")
            program.show_capture(shows_copies=shows_copies)
            case = "" if is_class else f"restore {name} after a {change}"
            yield Program(start, tuple(program.calls), case)
    if {"crash", "join"} <= operations and not is_class:
        nodes = start.cluster.nodes
        for name, order in (("first", nodes[::-1]), ("last", nodes)):
            program = ProgramBuilder(start, operations, None)
            _every_node_stops(program, order)
            program.show_capture(shows_copies=shows_copies)
            case = f"the node that stopped {name} forms the cluster"
            yield Program(start, tuple(program.calls), case)


def _two_backups(
    program: ProgramBuilder, paths: tuple[str, str], restored: str, *, deletes: bool
) -> None:
    for index, path in enumerate(paths):
        program.change_online(deletes=index == 1)
        program.call("offline", program.name)
        program.back_up(path)
    program.change_online()
    program.call("offline", program.name)
    if deletes:
        program.call("delete_resource", program.name)
    program.restore(path=restored)
    program.call("online", program.name)


def _every_node_stops(program: ProgramBuilder, joining: tuple[str, ...]) -> None:
    """The owner stops last, so only it has seen the second change."""
    program.change_online()
    for node in reversed(program.start.cluster.nodes[1:]):
        program.call("crash", node)
    program.delete_initial_value()
    program.edit()
    program.call("wait")
    program.call("crash", program.owner)
    program.join_all(joining)
    program.call("online", program.name)
    # Either node may own the group now. Each must get the latest data.
    program.move()
    program.move()
