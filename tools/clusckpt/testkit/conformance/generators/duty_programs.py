"""Fixed programs that check each *duty* of an implementation in each simple *shape*.

The duties come from the formulas of the rules. A shape is a situation in which an implementation
may forget one, as a class does that captures only its first root. `PROGRAMS`, at the end, pairs the
two lists.

Each duty is a function. It begins and ends with the resource online, and shows its result by
itself. For example, a save shows only without a wait, and a capture only without a stop.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from clusckpt.testkit.conformance.generators.histories import hosts_of
from clusckpt.testkit.conformance.generators.shapes import Shape, ShapedBuilder, Shapes
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.sandbox import PLAIN_CONTAINERS
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.register import RuleID

Duty = Callable[[ShapedBuilder], None]


def capture(program: ShapedBuilder) -> None:
    """Capture an online change, and none on another node or after a failure."""
    program.begin_duty()
    program.change()
    if (other := program.away()) != program.owner:
        program.spoil(other)
    if program.waits:
        program.call("wait")
    program.end_without_save(edits=True)


def ignore_earlier_owner(program: ShapedBuilder) -> None:
    """Capture no change on the node that the group has left."""
    home = program.owner
    program.move_to(program.away())
    program.spoil(home)
    program.call("wait")
    program.end_without_save()
    program.move_to(home)


def save_at_a_move(program: ShapedBuilder) -> None:
    """Save at the stop of a move, and restore on the new owner."""
    program.begin_duty()
    home = program.owner
    for node in (program.away(), home):
        program.spoil(node)
        program.change()
        program.move_to(node)


def save_at_a_stop(program: ShapedBuilder) -> None:
    """Save at a stop, capture no offline change, and keep the copy during an offline move."""
    program.begin_duty()
    home = program.owner
    program.change()
    program.call("offline", program.name)
    program.edit()
    program.call("wait")
    program.move_to(program.away())
    program.spoil()
    program.move_to(home)
    program.call("online", program.name)


def keep_while_deleted(program: ShapedBuilder) -> None:
    """Keep the copy while its root is deleted, through a capture and a save."""
    is_nested = Shape.NESTED_ROOTS in program.shapes  # The outer copy would hide the inner one.
    program.call("delete_key", program.owner, program.companion if is_nested else program.root)
    program.call("wait")
    program.call("offline", program.name)
    program.call("online", program.name)


def stay_without_copy(program: ShapedBuilder) -> None:
    """Take no first copy of an offline change, even at a move."""
    program.call("offline", program.name)
    program.spoil()
    program.call("wait")
    program.move_to(program.away())
    program.call("online", program.name)


def store_nested(program: ShapedBuilder) -> None:
    """Capture and save both of two nested roots. The restore of one would hide a stale other."""
    for hidden in (program.root, program.companion):
        program.change()
        program.call("wait")
        program.call("remove_checkpoint", program.name, hidden)
        program.end_without_save()
        program.call("add_checkpoint", program.name, hidden)
    program.change()
    program.call("offline", program.name)
    program.call("remove_checkpoint", program.name, program.companion)
    program.probe()
    program.call("add_checkpoint", program.name, program.companion)


def overwrite(program: ShapedBuilder) -> None:
    """Overwrite the key of a running instance, and its stored copy if the reading requires that."""
    home = program.owner
    for other in program.sharing:
        program.call("move", other.group, home)
        program.move_to(program.away())
        program.change()
        program.spoil(home)
        program.call("wait")
        program.begin_duty()
        program.move_to(home)
        program.call("wait")
        program.call("fail", other.name)
        program.call("online", other.name)


def containers(program: ShapedBuilder) -> None:
    """Store, restore and drop the keys of a container. The later duties also check those left."""
    *added, last = PLAIN_CONTAINERS[: 2 if program.companion else 1]
    program.call("offline", program.name)
    for container in (*added, last):
        program.add_container(container)
    for other in program.sharing:
        program.call("add_crypto_checkpoint", other.name, last)
    program.probe()
    program.begin_duty()
    home = program.owner
    program.spoil_containers()
    program.move_to(program.away())
    program.call("offline", program.name)
    program.move_to(home)
    program.call("remove_crypto_checkpoint", program.name, last)
    program.list_containers()
    program.probe()
    program.call("add_crypto_checkpoint", program.name, last)


def back_up(program: ShapedBuilder) -> None:
    """Put the lists and the copies in a backup, not the owner's data, and bring them back."""
    if Shape.NO_COPY not in program.shapes:  # A second backup may be merged into the first.
        program.edit(is_complete=True)
    program.call("offline", program.name)
    program.spoil()
    program.call("back_up")
    program.call("online", program.name)
    if program.can_call("restore_backup"):  # Otherwise only the backup's files show its copies.
        program.edit()
        program.call("wait")
        program.restore_database()


def remove_and_add(program: ShapedBuilder) -> None:
    """Drop one entry and its copy, and take a first copy from the owner, online and offline."""
    program.call("offline", program.name)
    program.call("remove_checkpoint", program.name, program.root)
    program.probe()
    # A restore of the database has put all groups on one node. Additions need other placements.
    _move_away(program, [other for other in program.others if other not in program.sharing])
    program.call("add_checkpoint", program.name, program.root)
    if program.companion:
        program.call("remove_checkpoint", program.name, program.companion)
    program.end_without_save()
    program.call("offline", program.name)
    program.call("remove_checkpoint", program.name, program.root)
    program.spoil()
    _move_away(program, program.sharing)
    for root in filter(None, (program.root, program.companion)):
        program.call("add_checkpoint", program.name, root)
    program.probe()


def add_shared(program: ShapedBuilder) -> None:
    """Remove and add a key that another instance has, and leave that instance as it was.

    A restart of the other would repair its watch of the key, and a capture would repair its copy.
    So each removal and each addition checks only one of the two.
    """
    for other in program.sharing:
        is_tied = other.group == program.group
        hosts = [program.owner] if is_tied else hosts_of(program.start, other.group)
        apart = next((node for node in hosts if node != program.owner), program.owner)
        together = program.owner if program.owner in hosts else apart
        for node in dict.fromkeys((together, apart)):
            _keep_copy_then_watch(program, other, node)
            _watch_beside_other(program)
        if apart != program.owner:
            _ignore_other_node(program, other, apart)
        _keep_watch_at_removal(program, other, together)
        _keep_copy_at_addition(program, other, apart, is_running=True)
        _keep_copy_at_addition(program, other, apart, is_running=False)


def _keep_copy_then_watch(program: ShapedBuilder, other: Resource, node: str) -> None:
    """The other keeps its copy at a removal. After an addition, it still watches only `node`."""
    program.call("move", other.group, node)
    program.call("remove_checkpoint", program.name, program.root)
    _restart_other(program, other, node)
    program.call("add_checkpoint", program.name, program.root)
    for written in dict.fromkeys((node, program.owner)):
        program.write(written, program.root)
        program.call("wait")
    _restart_other(program, other, node)


def _watch_beside_other(program: ShapedBuilder) -> None:
    """The subject watches the key that it has added, although the other has started since."""
    program.write(program.owner, program.root)
    program.call("wait")
    program.end_without_save()


def _ignore_other_node(program: ShapedBuilder, other: Resource, node: str) -> None:
    """Neither an addition nor the other's start makes the subject watch the other's node."""
    program.call("remove_checkpoint", program.name, program.root)
    program.call("add_checkpoint", program.name, program.root)
    _restart_other(program, other, node)
    program.write(node, program.root)
    program.call("wait")
    _show_own_copy(program, other, node)


def _show_own_copy(program: ShapedBuilder, other: Resource, node: str) -> None:
    """Restart the subject. If the other on `node` kept its copy, A31 could explain that data."""
    if node == program.owner:
        program.end_without_save()
        return
    program.call("remove_checkpoint", other.name, program.root)
    program.end_without_save()
    program.call("add_checkpoint", other.name, program.root)


def _keep_watch_at_removal(program: ShapedBuilder, other: Resource, node: str) -> None:
    """The other still captures a change on `node` after a removal, and the subject does not."""
    program.call("move", other.group, node)
    program.call("remove_checkpoint", program.name, program.root)
    program.write(node, program.root)
    program.call("wait")
    _restart_other(program, other, node)
    program.end_without_save()
    program.write(program.owner, program.root, "v")
    program.call("add_checkpoint", program.name, program.root)
    program.end_without_save()


def _keep_copy_at_addition(
    program: ShapedBuilder, other: Resource, node: str, *, is_running: bool
) -> None:
    """With the other on `node`, an addition copies the subject's data, and only for the subject."""
    if is_running:
        program.call("move", other.group, node)
    else:
        program.call("offline", other.name)
    program.call("remove_checkpoint", program.name, program.root)
    program.write(node, program.root)
    program.call("wait")
    program.write(program.owner, program.root, "v")
    program.call("add_checkpoint", program.name, program.root)
    _restart_other(program, other, node, is_running=is_running)
    _show_own_copy(program, other, node)


def _restart_other(
    program: ShapedBuilder, other: Resource, node: str, *, is_running: bool = True
) -> None:
    """Start another instance over new data, so that its copy shows. It is on `node`."""
    if is_running:
        program.call("fail", other.name)
        program.write(node, program.root, "v")
    program.call("online", other.name)
    program.call("online", program.name)  # It may depend on the other.


def _move_away(program: ShapedBuilder, others: Iterable[Resource]) -> None:
    for other in others:
        if other.group != program.group:
            program.call("move", other.group, program.away())


def delete(program: ShapedBuilder) -> None:
    """Drop the lists and the copies of a deleted resource."""
    program.delete()
    program.create()
    program.list_containers()
    program.probe()
    program.call("add_checkpoint", program.name, program.root)
    program.end_without_save()  # The first copy must be new, and not the deleted resource's.


def drop_nothing_else(program: ShapedBuilder) -> None:
    """Leave the copies of the other resources alone. They have not run since the reset."""
    for other in program.others:
        program.call("move", other.group, program.owner)
        program.write(program.owner, other.registry_checkpoints[0].key)
        program.spoil_containers()
        program.call("online", other.name)


def restore_again(program: ShapedBuilder) -> None:
    """Keep a backup as it was, through a restore, a removal and a deletion."""
    program.restore_database()
    program.write(program.owner, program.third_root)
    program.call("add_checkpoint", program.name, program.third_root)
    program.restore_database()
    program.delete()
    program.restore_database()


class _Scope(NamedTuple):
    """The operations without which a duty shows nothing, and the rules that select it."""

    needs: tuple[str, ...]
    rules: set[RuleID]


_CAPTURE: Final = {RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE}
_SAVE: Final = {RuleID.KB_SAVE_AT_OFFLINE}
_OFFLINE: Final = {RuleID.OFFLINE_OVERWRITTEN}
_RESTORE: Final = {RuleID.RESTORE_BEFORE_ONLINE, RuleID.KB_RESTORE_AT_ONLINE, RuleID.TREE_REPLACED}
_REMOVAL: Final = {RuleID.KB_CAPTURE_AT_ADD, RuleID.ADD_REGISTRY, RuleID.DELETE_REGISTRY}
_DELETION: Final = {RuleID.DELETED_WITH_RESOURCE}
_BACKUP: Final = {RuleID.IN_BACKUP, RuleID.RESTORE_DATABASE}
_KEYS: Final = {RuleID.CRYPTO_CONTAINERS, RuleID.ADD_CRYPTO, RuleID.DELETE_CRYPTO}
_LISTS: Final = ("add_checkpoint", "remove_checkpoint")

DUTIES: Final[Mapping[Duty, _Scope]] = {
    capture: _Scope((), _CAPTURE | _OFFLINE),
    ignore_earlier_owner: _Scope(("move",), _CAPTURE),
    save_at_a_move: _Scope(("move",), _SAVE | _RESTORE),
    save_at_a_stop: _Scope(("offline",), _SAVE | _OFFLINE | _RESTORE),
    keep_while_deleted: _Scope(("delete_key", "offline"), {RuleID.ROOT_DELETED}),
    stay_without_copy: _Scope(("move", "offline"), _OFFLINE),
    store_nested: _Scope(_LISTS, _CAPTURE | _SAVE),
    overwrite: _Scope(("move",), {RuleID.INSTANCES}),
    containers: _Scope(("generate_keys", "add_crypto_checkpoint"), _KEYS | _DELETION | _BACKUP),
    back_up: _Scope(("back_up",), _BACKUP),
    remove_and_add: _Scope(_LISTS, _REMOVAL),
    add_shared: _Scope((*_LISTS, "move", "offline"), _REMOVAL),
    delete: _Scope(("delete_resource", "create_resource"), _DELETION | _BACKUP),
    restore_again: _Scope(("back_up", "restore_backup"), _BACKUP),
    drop_nothing_else: _Scope((), _REMOVAL | _DELETION | _BACKUP),
}


class Pairing(NamedTuple):
    """The shapes of one program, and the duties that it checks in them."""

    shapes: Shapes
    duties: tuple[Duty, ...]


def _pairings(shapes: set[Shape], *programs: tuple[Duty, ...]) -> Iterator[Pairing]:
    return (Pairing(frozenset(shapes), duties) for duties in programs)


_CHANGES: Final = capture, save_at_a_move, save_at_a_stop, keep_while_deleted
_DATABASE: Final = containers, back_up, remove_and_add, delete
_SECOND_KEY: Final = {Shape.SECOND_ROOT, Shape.DEEP_SUBKEY, Shape.THIRD_NODE, Shape.SECOND_RESOURCE}
_EVENTFUL: Final = {Shape.RECREATED, Shape.ADDED_ROOT, Shape.CRASH, Shape.SECOND_GROUP}
_REPEATED: Final = {Shape.DELETED_VALUE, Shape.DELETED_KEY, Shape.SECOND_TIME}

PROGRAMS: Final = (
    *_pairings(
        {*_SECOND_KEY, Shape.SECOND_GROUP},
        (*_CHANGES, ignore_earlier_owner),
        (*_DATABASE, drop_nothing_else, restore_again),
    ),
    *_pairings({*_EVENTFUL, *_REPEATED, Shape.SIBLING}, _CHANGES),
    *_pairings({*_REPEATED, Shape.DEEP_SUBKEY, Shape.ADDED_ROOT}, _CHANGES[:3]),
    *_pairings(_EVENTFUL, _DATABASE),
    *_pairings({*_REPEATED, Shape.SIBLING}, (containers, back_up, delete)),
    *_pairings(
        {Shape.NESTED_ROOTS}, (*_CHANGES, ignore_earlier_owner, store_nested), _DATABASE[1:]
    ),
    *_pairings({Shape.SHARED_KEY}, (*_CHANGES, add_shared), (*_DATABASE, drop_nothing_else)),
    *_pairings({Shape.SHARED_KEY, *_SECOND_KEY}, (overwrite,)),
    *_pairings({Shape.SHARED_KEY, *_EVENTFUL, *_REPEATED}, (overwrite,)),
    # Most duties give the root a copy, so they need programs of their own.
    *_pairings(
        {Shape.NO_COPY},
        (stay_without_copy, capture),
        (save_at_a_move,),
        (back_up,),
        (remove_and_add,),
        (delete,),
    ),
)


def selected_pairings(
    operations: Collection[str], selected: Collection[RuleID] = ()
) -> Iterator[Pairing]:
    """Yield the programs, with the selected rules' duties that a system has the calls for."""

    def is_wanted(duty: Duty) -> bool:
        needs, rules = DUTIES[duty]
        is_selected = not selected or not rules.isdisjoint(selected)
        return is_selected and {"set_value", "online", *needs}.issubset(operations)

    for shapes, duties in PROGRAMS:
        wanted = tuple(filter(is_wanted, duties))
        if wanted not in {(), (drop_nothing_else,)}:
            yield Pairing(shapes, wanted)


def duty_program(
    pairing: Pairing,
    start: ResetParams,
    operations: Collection[str],
    own_value: WrittenValue | None = None,
    *,
    waits: bool = True,
) -> Program:
    """Build one program. The arguments are as for `ShapedBuilder`."""
    # A save would repair the copies of the others, and hide that they were dropped.
    starts_others = drop_nothing_else not in pairing.duties
    program = ShapedBuilder(
        start, operations, own_value, pairing.shapes, waits=waits, starts_others=starts_others
    )
    for duty in pairing.duties:
        duty(program)
    if Shape.SECOND_TIME in pairing.shapes:
        program.is_second_time = True
        for duty in pairing.duties:
            duty(program)
    program.away()
    return Program(program.start, tuple(program.calls), is_optional=True)
