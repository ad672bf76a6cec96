"""The witness runs of the `checkpoints` and `calls` systems.

A claim whose premises never hold is vacuous. A witness run executes every action and meets the
premises of every claim, which shows that they are reachable. Readings have different actions, so
each reading's run is assembled from the segments below.
"""

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import missing_is_fatal, restores
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.compiler import Concrete, Instance, Program
from clusckpt_spec.system.symbols import Scope

SCOPE = Scope(node=2, resource=2, key=3, data=4)
"""Two nodes, two resources, three keys and four data values.

The keys are a root, its subkey and an unrelated key. The data are absent, empty, OLD and NEW.
"""

N1, N2 = range(2)
R1, R2 = range(2)
TREE, SUBKEY, UNRELATED = range(3)
OLD = 2
NEW = 3

Schedule = tuple[Instance, ...]
"""A sequence of actions with their arguments."""

_SET_UP: Schedule = (
    ("write", (N1, TREE, OLD)),
    ("write", (N1, SUBKEY, OLD)),
    ("add_checkpoint", (R1, TREE)),
    ("add_checkpoint", (R1, SUBKEY)),
    ("write", (N1, UNRELATED, OLD)),
    ("add_checkpoint", (R2, UNRELATED)),
    ("begin_online", (R2,)),
    ("restore", (R2, UNRELATED)),
    ("complete_online", (R2,)),
)
_ONLINE: Schedule = (
    ("begin_online", (R1,)),
    ("restore", (R1, TREE)),
    ("restore", (R1, SUBKEY)),
    ("complete_online", (R1,)),
)
_OFFLINE: Schedule = (
    ("write", (N1, TREE, NEW)),
    ("take_snapshot", (R1, TREE)),
    ("capture", (R1, TREE)),
    ("backup", ()),
    ("replicate", (R1, TREE, N2)),
    ("begin_offline", (R1,)),
    ("save", (R1, TREE)),
    ("save", (R1, SUBKEY)),
    ("complete_offline", (R1,)),
)
_TO_THE_OTHER_NODE: Schedule = (
    ("write", (N1, SUBKEY, NEW)),
    ("move", (R1, N2)),
    *_ONLINE,
    ("write", (N2, TREE, OLD)),
    ("take_snapshot", (R1, TREE)),
    ("store_snapshot", (R1, TREE)),
    ("crash", (N2,)),
    ("failover", (R1, N1)),
)
_FAILED_RESTORE: Schedule = (
    ("begin_online", (R1,)),
    ("block", (N1, TREE)),
    ("fail_restore", (R1, TREE, TREE)),
)
_ONLINE_DESPITE_FAILURE: Schedule = (
    ("restore", (R1, SUBKEY)),
    ("complete_online", (R1,)),
    ("fail", (R1,)),
)
_LOST_COPY: Schedule = (
    ("unblock", (N1, TREE)),
    ("lose_copy", (R1, SUBKEY)),
    ("begin_online", (R1,)),
)
_MISSING_COPY_FAILS: Schedule = (("miss_copy", (R1, SUBKEY)),)
_MISSING_COPY_IGNORED: Schedule = (
    ("restore", (R1, TREE)),
    ("complete_online", (R1,)),
    ("fail", (R1,)),
)
_REMAINING_ACTIONS: Schedule = (
    ("recreate", (R1,)),
    *_ONLINE,
    ("begin_offline", (R1,)),
    ("terminate", (R1,)),
    ("begin_online", (R1,)),
    ("fail", (R1,)),
    ("join", (N2,)),
    ("remove_checkpoint", (R1, SUBKEY)),
    ("delete", (R1,)),
    ("create", (R1,)),
    ("crash", (N2,)),
    ("restore_database", (N1,)),
    ("delete_tree", (N1, TREE)),
)
_REMOVE_AND_ADD: Schedule = (
    ("remove_checkpoint", (R2, UNRELATED)),
    ("add_checkpoint", (R2, UNRELATED)),
)
_IN_EVERY_STATE: Schedule = (
    ("backup", ()),
    ("join", (N2,)),
    ("write", (N1, TREE, OLD)),
    ("write", (N1, SUBKEY, OLD)),
    ("block", (N1, SUBKEY)),
    *_REMOVE_AND_ADD,
    ("begin_online", (R2,)),
    *_REMOVE_AND_ADD,
    ("restore", (R2, UNRELATED)),
    ("complete_online", (R2,)),
    *_REMOVE_AND_ADD,
    ("lose_copy", (R2, UNRELATED)),
    *_REMOVE_AND_ADD,
    ("begin_offline", (R2,)),
    *_REMOVE_AND_ADD,
    ("fail", (R2,)),
    ("begin_online", (R1,)),
    ("fail_restore", (R1, TREE, SUBKEY)),
)
"""Changes a checkpoint list in every resource state, and blocks keys in and outside a tree."""

_FAILED_AND_DELETED: Schedule = (
    ("move", (R2, N2)),
    ("crash", (N2,)),
    ("failover", (R2, N1)),
    ("delete", (R2,)),
    ("join", (N2,)),
    ("move", (R2, N2)),
    ("crash", (N2,)),
    ("failover", (R2, N1)),
    ("join", (N2,)),
    ("move", (R1, N2)),
    ("crash", (N2,)),
    ("delete", (R1,)),
    ("join", (N2,)),
    ("create", (R1,)),
    ("delete", (R1,)),
)
"""Moves failed and deleted resources, to exercise the remaining branches of the guards."""


_RECREATED_RESOURCE: Schedule = (
    ("create", (R1,)),
    ("delete_tree", (N2, TREE)),
    ("write", (N2, TREE, OLD)),
    ("write", (N2, SUBKEY, OLD)),
    ("add_checkpoint", (R1, TREE)),
    ("replicate", (R1, TREE, N1)),
    ("begin_online", (R1,)),
    ("replicate", (R1, TREE, N1)),
    ("restore", (R1, TREE)),
)
_CHANGED_WHILE_PENDING: Schedule = (
    ("write", (N2, SUBKEY, NEW)),
    ("restore", (R1, TREE)),
    ("write", (N2, SUBKEY, NEW)),
    ("block", (N2, TREE)),
    ("fail_restore", (R1, TREE, TREE)),
    ("unblock", (N2, TREE)),
)
_FROM_FAILED: Schedule = (
    ("begin_online", (R1,)),
    ("restore", (R1, TREE)),
)
_OFFLINE_WITHOUT_A_COPY: Schedule = (
    ("complete_online", (R1,)),
    ("lose_copy", (R1, TREE)),
    ("begin_offline", (R1,)),
    ("save", (R1, TREE)),
    ("complete_offline", (R1,)),
    ("recreate", (R1,)),
)
_OFFLINE_WITHOUT_ITS_TREE: Schedule = (
    ("begin_online", (R1,)),
    ("restore", (R1, TREE)),
    ("complete_online", (R1,)),
    ("delete_tree", (N2, TREE)),
    ("begin_offline", (R1,)),
    ("replicate", (R1, TREE, N1)),
    ("complete_offline", (R1,)),
    ("begin_online", (R1,)),
    ("restore", (R1, TREE)),
    ("complete_online", (R1,)),
    ("fail", (R1,)),
    ("replicate", (R1, TREE, N1)),
)


def _final_segments(reading: Reading, *, fatal: bool) -> Schedule:
    """Return the steps for repeated restores (A3), and for offlines without a copy or a tree."""
    restores_again = reading.may_capture_pending_changes and restores(reading)
    return (
        *_RECREATED_RESOURCE,
        *(_CHANGED_WHILE_PENDING if restores_again else ()),
        *(_FROM_FAILED if restores_again and fatal else ()),
        *_OFFLINE_WITHOUT_A_COPY,
        *_OFFLINE_WITHOUT_ITS_TREE,
    )


def checkpoint_witness_run(reading: Reading) -> Schedule:
    """Return a run that executes every action of the `checkpoints` system under a reading."""
    fatal = restores(reading) and reading.failed_restore_is_fatal
    steps = (
        *_SET_UP,
        *_ONLINE,
        *_OFFLINE,
        *_TO_THE_OTHER_NODE,
        *_FAILED_RESTORE,
        *(() if fatal else _ONLINE_DESPITE_FAILURE),
        *_LOST_COPY,
        *(_MISSING_COPY_FAILS if missing_is_fatal(reading) else _MISSING_COPY_IGNORED),
        *_REMAINING_ACTIONS,
        *_IN_EVERY_STATE,
        *(() if fatal else (("fail", (R1,)),)),
        *_FAILED_AND_DELETED,
        *_final_segments(reading, fatal=fatal),
    )
    existing = {action.name for action in CHECKPOINTS.actions_under(reading)}
    return tuple(instance for instance in steps if instance[0] in existing)


CALL_WITNESS_RUN: Schedule = (
    ("call_entry_point", (R1,)),
    ("issue_checkpoint_code", (R1, R1)),
    ("answer", (R1, R1)),
    ("issue_other_code", (R1, R2)),
    ("pass_on", (R1, R2)),
    ("answer", (R1, R2)),
    ("return_from_entry_point", (R1,)),
)

DEADLOCK: Schedule = (
    ("call_entry_point", (R1,)),
    ("issue_other_code", (R1, R1)),
    ("pass_on", (R1, R1)),
)
"""A resource DLL issues an ordinary control code for its own resource, and waits forever."""


def checkpoint_program(reading: Reading) -> tuple[Program, Concrete]:
    """Return the compiled `checkpoints` system and its start state, with empty registries."""
    everywhere = ((True, True), (True, True))
    rigid = {
        "under": ((True, True, False), (False, True, False), (False, False, True)),
        "possible": everywhere,
        "claims": ((True, True, False), (False, False, True)),
        "covers": ((True, True, False), (False, False, True)),
        "alone": (True, True),
        "absent": 0,
        "empty": 1,
    }
    program = Program(CHECKPOINTS, reading, SCOPE, rigid, history=True)
    symbols = program.symbols
    tables = {entry.name: program.uniform(entry.name, _zero(entry.range)) for entry in symbols}
    tables["up"] = (True, True)
    return program, program.concrete(**tables)


def call_program(reading: Reading) -> tuple[Program, Concrete]:
    """Return the compiled `calls` system and its start state, with no call in progress."""
    program = Program(CALLS, reading, SCOPE, {}, history=True)
    tables = {
        entry.name: program.uniform(entry.name, _zero(entry.range)) for entry in program.symbols
    }
    return program, program.concrete(**tables)


def run(program: Program, start: Concrete, schedule: Schedule) -> list[Concrete]:
    """Execute a schedule and return all its states. Raise ValueError if a step is not enabled."""
    states = [start]
    for number, instance in enumerate(schedule, start=1):
        state = program.step(states[-1], instance)
        if state is None:
            message = f"step {number} of the run, {instance}, is not enabled"
            raise ValueError(message)
        states.append(state)
    return states


def _zero(sort: str) -> int | bool:
    return False if sort == "bool" else 0
