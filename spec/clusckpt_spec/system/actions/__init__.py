"""The actions of the transition system, one module per subject.

Read `registry` first: it has the central rule, that a change while online is captured.
"""

from clusckpt_spec.system.actions.checkpoints import (
    add_checkpoint,
    capture,
    lose_copy,
    recreate,
    remove_checkpoint,
    store_snapshot,
    take_snapshot,
)
from clusckpt_spec.system.actions.database import backup, restore_database
from clusckpt_spec.system.actions.lifecycle import (
    begin_offline,
    begin_online,
    complete_offline,
    create,
    delete,
    fail,
    save,
    terminate,
)
from clusckpt_spec.system.actions.ownership import crash, failover, join, move
from clusckpt_spec.system.actions.registry import block, delete_tree, unblock, write
from clusckpt_spec.system.actions.restore import (
    complete_online,
    fail_restore,
    miss_copy,
    replicate,
    restore,
)
from clusckpt_spec.system.clause import Action

ACTIONS: tuple[Action, ...] = (
    write,
    delete_tree,
    capture,
    take_snapshot,
    store_snapshot,
    block,
    unblock,
    add_checkpoint,
    remove_checkpoint,
    begin_online,
    restore,
    fail_restore,
    miss_copy,
    replicate,
    complete_online,
    begin_offline,
    save,
    complete_offline,
    terminate,
    fail,
    move,
    crash,
    failover,
    join,
    delete,
    create,
    backup,
    restore_database,
    lose_copy,
    recreate,
)
"""All actions of the `checkpoints` system."""

__all__ = ["ACTIONS"]
