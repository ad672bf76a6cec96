"""Theorems about single actions, such as adding a checkpoint, restore, offline and backup.

The clause of an action defines its effect, and is compared with the reference model. These theorems
state consequences in reachable states. Each rule without an invariant also has one.
"""

from collections.abc import Mapping

from z3 import And, Not

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.checkpoints import add_checkpoint
from clusckpt_spec.system.actions.database import backup, restore_database
from clusckpt_spec.system.actions.lifecycle import (
    begin_offline,
    complete_offline,
    delete,
    saves_at_request,
    saves_while_pending,
)
from clusckpt_spec.system.actions.ownership import crash
from clusckpt_spec.system.actions.restore import (
    complete_online,
    fail_restore,
    missing_is_fatal,
    restore,
)
from clusckpt_spec.system.capture import keeps_copies_current, may_stop_monitoring
from clusckpt_spec.system.clause import Claim, theorem
from clusckpt_spec.system.invariants.auxiliary import not_replicated_over
from clusckpt_spec.system.invariants.published_rules import (
    consistent,
    not_dirty,
    not_diverged,
    unless_pending,
)
from clusckpt_spec.system.state import State, exists, online, running
from clusckpt_spec.system.symbols import DELETED
from clusckpt_spec.system.terms import Term


def not_severed(s: State, r: Term, p: Term) -> Mapping[str, Term]:
    """For readings that may not monitor a recreated root, the premise that it is original (A45)."""
    return {"not made anew": Not(s.severed(r, p))} if may_stop_monitoring(s.reading) else {}


@theorem(RuleID.KB_CAPTURE_AT_ADD, RuleID.ADD_REGISTRY, about=add_checkpoint, k="key")
def add_takes_the_first_copy(s: State, t: State, resource: Term, root: Term, k: Term) -> Claim:
    """The first copy is the owner's tree when the checkpoint is added, in any resource state."""
    tree = s.registry(s.owner(resource), k)
    return Claim(
        {"covered": s.under(root, k)},
        And(t.stored(resource, root), t.copy(resource, root, k) == tree),
    )


@theorem(
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.KB_RESTORE_AT_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    RuleID.TREE_REPLACED,
    about=restore,
    k="key",
)
def restore_brings_the_copy(s: State, t: State, resource: Term, root: Term, k: Term) -> Claim:
    """After a restore, the owner's tree equals the stored copy, whatever it held before."""
    tree = t.registry(s.owner(resource), k)
    return Claim({"covered": s.under(root, k)}, tree == s.copy(resource, root, k))


@theorem(RuleID.RESTORE_BEFORE_ONLINE, about=fail_restore, n="node", p="key", k="key")
def failed_restore_changes_no_data(
    s: State, t: State, resource: Term, root: Term, key: Term, n: Term, p: Term, k: Term
) -> Claim:
    """A failed restore changes no registry and none of the resource's stored copies."""
    same_copy = t.copy(resource, p, k) == s.copy(resource, p, k)
    return Claim({}, And(t.registry(n, k) == s.registry(n, k), same_copy))


@theorem(RuleID.RESTORE_BEFORE_ONLINE, about=complete_online, when=missing_is_fatal, p="key")
def online_needs_every_copy(s: State, t: State, resource: Term, p: Term) -> Claim:
    """If a missing copy is fatal, coming online requires a restored copy of every root (A27)."""
    available = And(s.stored(resource, p), s.restored(resource, p))
    return Claim({"listed": s.checkpoint(resource, p)}, available)


@theorem(RuleID.INSTANCES, about=restore, r="resource", p="key", k="key")
def restore_spares_other_instances(
    s: State, t: State, resource: Term, root: Term, r: Term, p: Term, k: Term
) -> Claim:
    """A restore changes no tree of another running resource that has no conflict."""
    n = s.owner(r)
    return Claim(
        {
            "another": r != resource,
            "running": running(s, r),
            "checkpointed": s.checkpoint(r, p),
            "covered": s.under(p, k),
            "no conflict": s.alone(r),
        },
        t.registry(n, k) == s.registry(n, k),
    )


@theorem(RuleID.CAPTURE_ONLINE, RuleID.FAILOVER, about=crash, r="resource", p="key", k="key")
def crash_loses_only_what_waits(s: State, t: State, node: Term, r: Term, p: Term, k: Term) -> Claim:
    """A crash loses only the changes that have not been captured.

    If a tree has no pending change, its copy still equals that tree after the crash. Any other copy
    keeps its last captured contents (`copy_is_some_past_tree`).
    """
    return Claim(
        {
            "hosted there": And(online(s, r), s.owner(r) == node),
            "stored": s.stored(r, p),
            **unless_pending(s, "root exists", exists(s, node, p)),
            "covered": s.under(p, k),
            **consistent(s, r),
            **not_dirty(s, r, p),
            **not_diverged(s, r, p),
        },
        t.copy(r, p, k) == s.registry(node, k),
    )


@theorem(
    RuleID.KB_SAVE_AT_OFFLINE, about=begin_offline, when=keeps_copies_current, p="key", k="key"
)
def offline_finds_all_captured(s: State, t: State, resource: Term, p: Term, k: Term) -> Claim:
    """If every change is captured immediately, going offline loses nothing, even with no save."""
    n = s.owner(resource)
    return Claim(
        {
            "stored": s.stored(resource, p),
            "root exists": exists(s, n, p),
            "covered": s.under(p, k),
            "consistent": Not(s.inconsistent(resource)),
        },
        t.copy(resource, p, k) == s.registry(n, k),
    )


@theorem(RuleID.KB_SAVE_AT_OFFLINE, about=begin_offline, when=saves_at_request, p="key", k="key")
def offline_saves_every_tree(s: State, t: State, resource: Term, p: Term, k: Term) -> Claim:
    """An orderly offline stores the current tree of each root, even if copies had differed."""
    n = s.owner(resource)
    return Claim(
        {
            "checkpointed": s.checkpoint(resource, p),
            "root exists": exists(s, n, p),
            **not_severed(s, resource, p),
            "covered": s.under(p, k),
        },
        t.copy(resource, p, k) == s.registry(n, k),
    )


@theorem(RuleID.KB_SAVE_AT_OFFLINE, about=complete_offline, when=saves_while_pending, p="key")
def every_tree_was_saved(s: State, t: State, resource: Term, p: Term) -> Claim:
    """An orderly offline completes only after every existing, monitored tree has been saved."""
    return Claim(
        {
            "checkpointed": s.checkpoint(resource, p),
            "root exists": exists(s, s.owner(resource), p),
            **not_severed(s, resource, p),
        },
        And(s.saved(resource, p), s.stored(resource, p)),
    )


@theorem(
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.ROOT_DELETED,
    about=complete_offline,
    when=saves_while_pending,
    p="key",
    k="key",
)
def tree_that_is_gone_is_not_saved(s: State, t: State, resource: Term, p: Term, k: Term) -> Claim:
    """An orderly offline completes without saving a deleted tree, and keeps its last copy."""
    return Claim(
        {
            "checkpointed": s.checkpoint(resource, p),
            "root gone": Not(exists(s, s.owner(resource), p)),
            "not saved": Not(s.saved(resource, p)),
        },
        t.copy(resource, p, k) == s.copy(resource, p, k),
    )


@theorem(
    RuleID.KB_SAVE_AT_OFFLINE, about=complete_offline, when=saves_while_pending, p="key", k="key"
)
def offline_loses_nothing(s: State, t: State, resource: Term, p: Term, k: Term) -> Claim:
    """After an orderly offline, each copy equals its tree unless that changed after the save.

    If the reading does not monitor a recreated root, this holds for the other roots (A45).
    """
    n = s.owner(resource)
    return Claim(
        {
            "checkpointed": s.checkpoint(resource, p),
            "root exists": exists(s, n, p),
            **not_severed(s, resource, p),
            "covered": s.under(p, k),
            "nothing waits": Not(s.dirty(resource, p)),
            **not_replicated_over(s, resource, p),
        },
        t.copy(resource, p, k) == s.registry(n, k),
    )


@theorem(RuleID.DELETED_WITH_RESOURCE, about=delete, n="node", k="key")
def delete_touches_no_registry(s: State, t: State, resource: Term, n: Term, k: Term) -> Claim:
    """Deleting a resource and its checkpoints leaves every registry unchanged (A32)."""
    return Claim({}, t.registry(n, k) == s.registry(n, k))


@theorem(RuleID.IN_BACKUP, about=backup, r="resource", p="key", k="key", x="resource")
def backup_takes_everything(s: State, t: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """A backup records every resource, checkpoint list and copy, and their history variables."""
    lists = And(
        t.backup_checkpoint(r, p) == s.checkpoint(r, p),
        t.backup_stored(r, p) == s.stored(r, p),
        t.backup_copy(r, p, k) == s.copy(r, p, k),
    )
    history = And(
        t.backup_inconsistent(r) == t.inconsistent(r),
        t.backup_seen(r, p, k) == s.seen(r, p, k),
        t.backup_mine(r, p, k) == s.mine(r, p, k),
        t.backup_copy_origin(r, p, k, x) == s.copy_origin(r, p, k, x),
        t.unchanged(r, p, k) == s.checkpoint(r, p),
    )
    exist = t.backup_exists(r) == (s.status(r) != DELETED)
    return Claim({}, And(t.backed_up(), exist, lists, history))


@theorem(
    RuleID.RESTORE_DATABASE,
    RuleID.IN_BACKUP,
    about=restore_database,
    r="resource",
    p="key",
    k="key",
)
def database_comes_back_as_backed_up(
    s: State, t: State, node: Term, r: Term, p: Term, k: Term
) -> Claim:
    """A restored database has exactly the checkpoints of the backup, with their copies."""
    same_list = t.checkpoint(r, p) == s.backup_checkpoint(r, p)
    return Claim({}, And(same_list, t.copy(r, p, k) == s.backup_copy(r, p, k)))


THEOREMS = (
    add_takes_the_first_copy,
    restore_brings_the_copy,
    failed_restore_changes_no_data,
    online_needs_every_copy,
    restore_spares_other_instances,
    crash_loses_only_what_waits,
    offline_finds_all_captured,
    offline_saves_every_tree,
    every_tree_was_saved,
    tree_that_is_gone_is_not_saved,
    offline_loses_nothing,
    delete_touches_no_registry,
    backup_takes_everything,
    database_comes_back_as_backed_up,
)
"""The single-action theorems of the `checkpoints` system."""
