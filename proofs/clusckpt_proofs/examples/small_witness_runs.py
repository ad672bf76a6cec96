"""The witness runs of the `lists` and `containers` systems.

Each run executes every action of its system and meets the premises of every claim.
"""

from collections.abc import Mapping

from clusckpt_proofs.examples.witness_run import N1, N2, R1, R2, SCOPE, Schedule
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.compiler import Concrete, Program, Table
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.symbols import Scope
from clusckpt_spec.system.system import Specification

PATH, OTHER_CASE, ALIAS = range(3)
r"""Three names, such as Software\X, SOFTWARE\x and Software\Wow6432Node\X."""

CONTAINER, OTHER_CONTAINER = range(2)
"""Two key containers."""

NOT_EXPORTABLE, OLD, NEW = range(3)
"""The keys of a container: one value that is not exportable and two that are."""

_ROOTS: Schedule = (
    ("list_root", (R1, PATH)),
    ("refuse_listed_root", (R1, OTHER_CASE)),
    ("list_root", (R1, ALIAS)),
    ("list_roots", (R1,)),
    ("list_roots_of_type", ()),
    ("unlist_root", (R1, OTHER_CASE)),
    ("refuse_unlisted_root", (R1, PATH)),
    ("unlist_root", (R1, ALIAS)),
    ("list_root_32bit", (R1, PATH)),
    ("refuse_listed_root", (R1, OTHER_CASE)),
    ("list_root_64bit", (R1, ALIAS)),
    ("list_root", (R2, PATH)),
    ("unlist_root", (R2, OTHER_CASE)),
    ("list_root_64bit", (R2, PATH)),
    ("refuse_listed_root", (R2, OTHER_CASE)),
    ("list_root_32bit", (R2, ALIAS)),
)
_DELETE_IN_EVERY_VIEW: Schedule = (
    ("unlist_root", (R1, OTHER_CASE)),
    ("unlist_root", (R2, OTHER_CASE)),
)
_CONTAINERS: Schedule = (
    ("list_container", (R1, PATH)),
    ("refuse_listed_container", (R1, OTHER_CASE)),
    ("send_extended_crypto_code", (R1, PATH)),
    ("list_container", (R1, ALIAS)),
    ("list_containers", (R1,)),
    ("list_container", (R2, PATH)),
    ("refuse_listed_container", (R2, PATH)),
    ("unlist_container", (R2, PATH)),
    ("list_containers_of_type", ()),
    ("unlist_container", (R1, OTHER_CASE)),
    ("refuse_unlisted_container", (R1, PATH)),
    ("delete_with_lists", (R1,)),
    ("create_without_entries", (R1,)),
)

_FIRST_COPY: Schedule = (
    ("refuse_crypto_checkpoint", (R1, CONTAINER)),
    ("generate_keys", (N1, CONTAINER, NOT_EXPORTABLE)),
    ("refuse_crypto_checkpoint", (R1, CONTAINER)),
    ("generate_keys", (N1, CONTAINER, OLD)),
    ("add_crypto_checkpoint", (R1, CONTAINER)),
    ("remove_crypto_checkpoint", (R1, CONTAINER)),
    ("add_crypto_checkpoint", (R1, CONTAINER)),
)
_SECOND_RESOURCE: Schedule = (
    ("generate_keys", (N1, OTHER_CONTAINER, OLD)),
    ("accept_online", (R2,)),
    ("run_online", (R2,)),
    ("add_crypto_checkpoint", (R2, OTHER_CONTAINER)),
)
_TO_ONLINE: Schedule = (
    ("accept_online", (R1,)),
    ("restore_container", (R1, CONTAINER)),
    ("run_online", (R1,)),
)
_TO_OFFLINE: Schedule = (
    ("generate_keys", (N1, CONTAINER, NEW)),
    ("accept_offline", (R1,)),
    ("save_container", (R1, CONTAINER)),
    ("generate_keys", (N1, OTHER_CONTAINER, NEW)),
    ("run_offline", (R1,)),
)
_ONLINE_WITHOUT_KEYS: Schedule = (
    ("move_resource", (R1, N2)),
    ("accept_online", (R1,)),
    ("fail_container_restore", (R1, CONTAINER)),
    ("run_online", (R1,)),
    ("accept_offline", (R1,)),
    ("run_offline", (R1,)),
    ("move_resource", (R1, N1)),
)
_TO_ANOTHER_NODE: Schedule = (
    ("move_resource", (R1, N2)),
    ("replicate_container", (R1, CONTAINER, N1)),
    *_TO_ONLINE,
    ("stop_node", (N2,)),
    ("fail_over", (R1, N1)),
)
_FAILED_ONLINE: Schedule = (
    ("accept_online", (R1,)),
    ("fail_container_restore", (R1, CONTAINER)),
)
_REMOVE_AND_ADD: Schedule = (
    ("remove_crypto_checkpoint", (R1, CONTAINER)),
    ("add_crypto_checkpoint", (R1, CONTAINER)),
)
_FAILURES: Schedule = (
    *_TO_ONLINE,
    *_REMOVE_AND_ADD,
    ("accept_offline", (R1,)),
    *_REMOVE_AND_ADD,
    ("run_terminate", (R1,)),
    ("accept_online", (R1,)),
    *_REMOVE_AND_ADD,
    ("fail_resource", (R1,)),
    ("start_node", (N2,)),
    ("move_resource", (R1, N2)),
    *_TO_ONLINE,
    ("fail_resource", (R1,)),
    ("stop_node", (N2,)),
    ("fail_over", (R1, N1)),
    *_TO_ONLINE,
    ("accept_offline", (R1,)),
    ("fail_resource", (R1,)),
)
_DELETE_AND_CREATE: Schedule = (
    ("remove_crypto_checkpoint", (R1, CONTAINER)),
    ("delete_resource", (R1,)),
    ("create_resource", (R1,)),
    ("start_node", (N2,)),
    ("move_resource", (R1, N2)),
    ("stop_node", (N2,)),
    ("delete_resource", (R1,)),
)
_SHARED_CONTAINER: Schedule = (
    ("start_node", (N2,)),
    ("create_resource", (R1,)),
    ("generate_keys", (N2, OTHER_CONTAINER, NEW)),
    ("add_crypto_checkpoint", (R1, OTHER_CONTAINER)),
    ("generate_keys", (N1, OTHER_CONTAINER, OLD)),
    ("replicate_container", (R1, OTHER_CONTAINER, N1)),
    ("move_resource", (R1, N1)),
    ("accept_online", (R1,)),
    ("restore_container", (R1, OTHER_CONTAINER)),
    ("run_online", (R1,)),
)


def list_witness_run(reading: Reading) -> Schedule:
    """Return a run that executes every action of the `lists` system under a reading."""
    every_view = reading.deletes_in_every_view
    steps = (*_ROOTS, *(_DELETE_IN_EVERY_VIEW if every_view else ()), *_CONTAINERS)
    return without_missing_actions(LISTS, steps, reading)


def container_witness_run(reading: Reading) -> Schedule:
    """Return a run that executes every action of the `containers` system under a reading."""
    fatal = restores(reading) and reading.failed_restore_is_fatal
    steps = (
        *_FIRST_COPY,
        *_SECOND_RESOURCE,
        *_TO_ONLINE,
        *_TO_OFFLINE,
        *(() if fatal else _ONLINE_WITHOUT_KEYS),
        *_TO_ANOTHER_NODE,
        *(_FAILED_ONLINE if fatal else ()),
        *_FAILURES,
        *_DELETE_AND_CREATE,
        *_SHARED_CONTAINER,
    )
    return without_missing_actions(CONTAINERS, steps, reading)


def list_program(reading: Reading) -> tuple[Program, Concrete]:
    """Return the compiled `lists` system and its start state: two resources with empty lists.

    Two of the three names compare equal, and the third is their 32-bit alias. The host of the first
    resource has two registry views; the host of the second has one.
    """
    equal = ((True, True, False), (True, True, False), (False, False, True))
    rigid = {
        "caseless": equal,
        "alias": ((False, False, True), (False, False, True), (False, False, False)),
        "one_container": equal,
        "second_view": (True, False),
    }
    return _start(Program(LISTS, reading, SCOPE, rigid, history=True), {"present": (True, True)})


def container_program(reading: Reading, scope: Scope = SCOPE) -> tuple[Program, Concrete]:
    """Return the compiled `containers` system and its start state, which has no containers."""
    rigid = {"exportable": (False, True, True, True)}
    program = Program(CONTAINERS, reading, scope, rigid, history=True)
    return _start(program, {"active": (True, True), "keys": program.uniform("keys", OLD)})


def without_missing_actions(
    specification: Specification, schedule: Schedule, reading: Reading
) -> Schedule:
    """Return a schedule without the steps of actions that the reading does not have."""
    existing = {action.name for action in specification.actions_under(reading)}
    return tuple(instance for instance in schedule if instance[0] in existing)


def _start(program: Program, tables: Mapping[str, Table]) -> tuple[Program, Concrete]:
    """Return the program and a state with the given tables. All other entries are false or 0."""
    uniform = {
        entry.name: program.uniform(entry.name, False if entry.range == "bool" else 0)
        for entry in program.symbols
    }
    return program, program.concrete(**{**uniform, **tables})
