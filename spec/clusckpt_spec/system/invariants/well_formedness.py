"""Well-formedness invariants of a cluster state. The other invariants depend on them."""

from z3 import And, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import saves_while_pending
from clusckpt_spec.system.capture import (
    captures_immediately,
    delays_capture,
    may_leave_pending,
    may_stop_monitoring,
    never_diverges,
)
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.state import State, exists, online, pending, running, stopping
from clusckpt_spec.system.terms import Term


def add_requires_existing_key(reading: Reading) -> bool:
    """Whether adding a checkpoint fails if the root does not exist (A6)."""
    return reading.add_requires_existing_key


@invariant(RuleID.TREE_REPLACED, n="node", j="key", k="key")
def registry_is_a_tree(s: State, n: Term, j: Term, k: Term) -> Claim:
    """Every ancestor of an existing key exists."""
    return Claim({"exists": exists(s, n, k), "above": s.under(j, k)}, exists(s, n, j))


@invariant(RuleID.TREE_REPLACED, r="resource", p="key", j="key", k="key")
def copy_is_a_tree(s: State, r: Term, p: Term, j: Term, k: Term) -> Claim:
    """A stored copy is a tree: it contains every key between its root and any of its keys."""
    return Claim(
        {
            "stored": s.stored(r, p),
            "between": And(s.under(p, j), s.under(j, k)),
            "held": s.copy(r, p, k) != s.absent(),
        },
        s.copy(r, p, j) != s.absent(),
    )


@invariant(RuleID.ROOT_DELETED, when=add_requires_existing_key, r="resource", p="key")
def copy_has_its_root(s: State, r: Term, p: Term) -> Claim:
    """Every stored copy contains its root: an absent tree is never copied."""
    return Claim({"stored": s.stored(r, p)}, s.copy(r, p, p) != s.absent())


@invariant(RuleID.IN_BACKUP, r="resource", p="key", j="key", k="key")
def backup_copy_is_a_tree(s: State, r: Term, p: Term, j: Term, k: Term) -> Claim:
    """A copy in the backup is a tree."""
    return Claim(
        {
            "stored": s.backup_stored(r, p),
            "between": And(s.under(p, j), s.under(j, k)),
            "held": s.backup_copy(r, p, k) != s.absent(),
        },
        s.backup_copy(r, p, j) != s.absent(),
    )


@invariant(RuleID.IN_BACKUP, when=add_requires_existing_key, r="resource", p="key")
def backup_copy_has_its_root(s: State, r: Term, p: Term) -> Claim:
    """Every copy in the backup contains its root."""
    return Claim({"stored": s.backup_stored(r, p)}, s.backup_copy(r, p, p) != s.absent())


@invariant(RuleID.FAILOVER, RuleID.MOVE_GROUP, r="resource")
def hosted_by_active_possible_owner(s: State, r: Term) -> Claim:
    """The owner of a running resource is an active node and a possible owner."""
    n = s.owner(r)
    return Claim({"running": running(s, r)}, And(s.up(n), s.possible(r, n)))


@invariant(RuleID.DELETE_REGISTRY, r="resource", p="key")
def stored_means_listed(s: State, r: Term, p: Term) -> Claim:
    """Every root with a stored copy is in the checkpoint list."""
    return Claim({"stored": s.stored(r, p)}, s.checkpoint(r, p))


@invariant(RuleID.INSTANCES, r="resource", p="key")
def listed_means_claimed(s: State, r: Term, p: Term) -> Claim:
    """Every root in a checkpoint list is one that the design allows for the resource."""
    return Claim({"listed": s.checkpoint(r, p)}, s.claims(r, p))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, r="resource", p="key")
def restored_only_while_running(s: State, r: Term, p: Term) -> Claim:
    """A restored root has a stored copy, and its resource is online or online pending."""
    return Claim(
        {"restored": s.restored(r, p)},
        And(s.stored(r, p), Or(online(s, r), pending(s, r))),
    )


@invariant(RuleID.CAPTURE_ONLINE, when=may_leave_pending, r="resource", p="key")
def dirty_only_while_running(s: State, r: Term, p: Term) -> Claim:
    """A dirty root is in the checkpoint list, and its resource is running."""
    return Claim({"dirty": s.dirty(r, p)}, And(s.checkpoint(r, p), running(s, r)))


@invariant(RuleID.CAPTURE_ONLINE, when=delays_capture, r="resource", p="key", k="key")
def snapshot_only_while_dirty(s: State, r: Term, p: Term, k: Term) -> Claim:
    """Only a dirty root has a snapshot, so none outlives a newer copy, a stop or a removal."""
    return Claim({"held": s.snapshot(r, p, k) != s.absent()}, And(s.dirty(r, p), s.under(p, k)))


@invariant(RuleID.CAPTURE_ONLINE, when=delays_capture, r="resource", p="key", j="key", k="key")
def snapshot_is_a_tree(s: State, r: Term, p: Term, j: Term, k: Term) -> Claim:
    """A snapshot is a tree."""
    return Claim(
        {"between": And(s.under(p, j), s.under(j, k)), "held": s.snapshot(r, p, k) != s.absent()},
        s.snapshot(r, p, j) != s.absent(),
    )


@invariant(RuleID.CAPTURE_ONLINE, when=captures_immediately, r="resource", p="key", k="key")
def nothing_is_in_flight(s: State, r: Term, p: Term, k: Term) -> Claim:
    """With immediate capture there are no snapshots."""
    return Claim({}, s.snapshot(r, p, k) == s.absent())


@invariant(RuleID.ROOT_DELETED, when=may_stop_monitoring, r="resource", p="key")
def severed_only_while_running(s: State, r: Term, p: Term) -> Claim:
    """A severed root is in the list, and its resource is online or offline pending."""
    awake = Or(online(s, r), stopping(s, r))
    return Claim({"severed": s.severed(r, p)}, And(s.checkpoint(r, p), awake))


@invariant(RuleID.KB_SAVE_AT_OFFLINE, when=saves_while_pending, r="resource", p="key")
def saved_only_while_stopping(s: State, r: Term, p: Term) -> Claim:
    """A root marked saved has a stored copy, and its resource is offline pending."""
    return Claim({"saved": s.saved(r, p)}, And(s.stored(r, p), stopping(s, r)))


def never_leaves_pending(reading: Reading) -> bool:
    """Whether the reading never leaves a change pending."""
    return not may_leave_pending(reading)


def never_saves_while_pending(reading: Reading) -> bool:
    """Whether the reading has no separate save step while offline pending."""
    return not saves_while_pending(reading)


@invariant(RuleID.CAPTURE_ONLINE, when=never_leaves_pending, r="resource", p="key")
def nothing_waits_to_be_captured(s: State, r: Term, p: Term) -> Claim:
    """If every capture happens in the same step as the change, no root is dirty."""
    return Claim({}, Not(s.dirty(r, p)))


def never_stops_monitoring(reading: Reading) -> bool:
    """Whether a root that is deleted and recreated is always monitored again (A45)."""
    return not may_stop_monitoring(reading)


@invariant(RuleID.ROOT_DELETED, when=never_stops_monitoring, r="resource", p="key")
def nothing_is_severed(s: State, r: Term, p: Term) -> Claim:
    """If a recreated root is always monitored, no root is severed."""
    return Claim({}, Not(s.severed(r, p)))


@invariant(RuleID.KB_SAVE_AT_OFFLINE, when=never_saves_while_pending, r="resource", p="key")
def nothing_is_saved_in_between(s: State, r: Term, p: Term) -> Claim:
    """If the reading has no separate save step, no root is marked saved."""
    return Claim({}, Not(s.saved(r, p)))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, when=never_diverges, r="resource", p="key")
def nothing_diverges(s: State, r: Term, p: Term) -> Claim:
    """If restore failures are fatal and every change is monitored, no tree diverges."""
    return Claim({}, Not(s.diverged(r, p)))


@invariant(RuleID.IN_BACKUP, r="resource", p="key", k="key")
def unchanged_means_listed(s: State, r: Term, p: Term, k: Term) -> Claim:
    """A checkpoint that is unchanged since the backup is still in the checkpoint list."""
    return Claim({"unchanged": s.unchanged(r, p, k)}, s.checkpoint(r, p))


@invariant(RuleID.IN_BACKUP, r="resource", p="key")
def backup_lists_what_it_stores(s: State, r: Term, p: Term) -> Claim:
    """Every root with a copy in the backup is in the backup's checkpoint list."""
    return Claim({"stored": s.backup_stored(r, p)}, s.backup_checkpoint(r, p))


@invariant(RuleID.IN_BACKUP, RuleID.DELETED_WITH_RESOURCE, r="resource", p="key")
def backup_lists_are_sound(s: State, r: Term, p: Term) -> Claim:
    """The backup lists checkpoints only for its own resources, with roots the design allows."""
    return Claim(
        {"listed": s.backup_checkpoint(r, p)},
        And(s.backup_exists(r), s.claims(r, p)),
    )


WELL_FORMEDNESS = (
    registry_is_a_tree,
    copy_is_a_tree,
    copy_has_its_root,
    backup_copy_is_a_tree,
    backup_copy_has_its_root,
    hosted_by_active_possible_owner,
    stored_means_listed,
    listed_means_claimed,
    restored_only_while_running,
    dirty_only_while_running,
    snapshot_only_while_dirty,
    snapshot_is_a_tree,
    nothing_is_in_flight,
    severed_only_while_running,
    saved_only_while_stopping,
    nothing_waits_to_be_captured,
    nothing_is_severed,
    nothing_is_saved_in_between,
    nothing_diverges,
    unchanged_means_listed,
    backup_lists_what_it_stores,
    backup_lists_are_sound,
)
