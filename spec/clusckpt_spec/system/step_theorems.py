"""Step theorems: two-state properties that hold for every action.

A clause states what one action changes. These theorems state the converse: the only ways in which a
stored copy, a tree, a status or the backup can change.
"""

from z3 import And, Exists, ForAll, If, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.checkpoints import (
    add_checkpoint,
    capture,
    lose_copy,
    recreate,
    remove_checkpoint,
    store_snapshot,
)
from clusckpt_spec.system.actions.database import backup, restore_database
from clusckpt_spec.system.actions.lifecycle import begin_offline, delete, save, saves_while_pending
from clusckpt_spec.system.actions.registry import delete_tree, write
from clusckpt_spec.system.actions.restore import fail_restore, restore, restores
from clusckpt_spec.system.capture import delays_capture
from clusckpt_spec.system.clause import Claim, step_theorem
from clusckpt_spec.system.events import event
from clusckpt_spec.system.state import (
    State,
    above,
    exists,
    in_flight,
    online,
    overlap,
    pending,
    resting,
    running,
    stopping,
)
from clusckpt_spec.system.symbols import (
    DELETED,
    FAILED,
    OFFLINE,
    OFFLINE_PENDING,
    ONLINE,
    ONLINE_PENDING,
    bound,
)
from clusckpt_spec.system.terms import Term


@step_theorem(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE, r="resource", p="key")
def copy_is_some_past_tree(s: State, t: State, r: Term, p: Term) -> Claim:
    """A copy changes atomically, to its owner's tree, its snapshot or its backup.

    Every copy is therefore the tree at a single past moment, never a mixture of several.
    """
    (k,) = bound(s, "key", "k")

    def throughout(same: Term) -> Term:
        return ForAll([k], Implies(s.under(p, k), same))

    return Claim(
        {"stored": t.stored(r, p)},
        Or(
            throughout(t.copy(r, p, k) == s.copy(r, p, k)),
            throughout(t.copy(r, p, k) == t.registry(s.owner(r), k)),
            throughout(t.copy(r, p, k) == s.backup_copy(r, p, k)),
            And(in_flight(s, r, p), throughout(t.copy(r, p, k) == s.snapshot(r, p, k))),
        ),
    )


@step_theorem(RuleID.CAPTURE_ONLINE, when=delays_capture, r="resource", p="key")
def snapshot_is_newer_than_the_copy(s: State, t: State, r: Term, p: Term) -> Claim:
    """A snapshot is the owner's tree at one moment; no copy is stored while it is in flight.

    A late store therefore never overwrites a newer copy.
    """
    (k,) = bound(s, "key", "k")
    source = If(in_flight(s, r, p), s.snapshot(r, p, k), s.registry(s.owner(r), k))
    same_copy = Implies(t.stored(r, p), t.copy(r, p, k) == s.copy(r, p, k))
    return Claim(
        {"in flight": in_flight(t, r, p)},
        ForAll([k], Implies(s.under(p, k), And(t.snapshot(r, p, k) == source, same_copy))),
    )


@step_theorem(
    RuleID.OFFLINE_OVERWRITTEN,
    except_for=(add_checkpoint, remove_checkpoint, lose_copy, recreate, delete, restore_database),
    r="resource",
    p="key",
    k="key",
)
def copies_rest_with_their_resource(s: State, t: State, r: Term, p: Term, k: Term) -> Claim:
    """While a resource is not running, registry changes do not affect its stored copies."""
    same = And(t.stored(r, p) == s.stored(r, p), t.copy(r, p, k) == s.copy(r, p, k))
    return Claim({"at rest": Not(running(s, r))}, same)


def ignores_recreated_root(reading: Reading) -> bool:
    """Whether a root recreated while its resource is online is never captured (A45)."""
    return reading.ignores_recreated_root


@step_theorem(
    RuleID.ROOT_DELETED,
    except_for=(remove_checkpoint, lose_copy, recreate, restore_database),
    when=ignores_recreated_root,
    r="resource",
    p="key",
    k="key",
)
def good_copy_outlives_its_root(s: State, t: State, r: Term, p: Term, k: Term) -> Claim:
    """After the root of an online resource is deleted, data written there is never copied.

    Neither a later capture nor an orderly offline stores it, so the next online restores the last
    captured copy (A45). Only a snapshot read before the deletion can still be stored.
    """
    stored_late = And(in_flight(s, r, p), t.copy(r, p, k) == s.snapshot(r, p, k))
    nothing_read = Implies(in_flight(t, r, p), in_flight(s, r, p))
    return Claim(
        {"severed": s.severed(r, p)},
        And(nothing_read, Or(t.copy(r, p, k) == s.copy(r, p, k), stored_late)),
    )


@step_theorem(RuleID.TREE_REPLACED, except_for=(write, delete_tree), n="node", k="key")
def registry_changes_under_roots_only(s: State, t: State, n: Term, k: Term) -> Claim:
    """The cluster changes keys only under stored roots, and creates their missing ancestors."""
    (r,) = bound(s, "resource", "r")
    (p,) = bound(s, "key", "p")
    created = And(above(s, k, p), Not(exists(s, n, k)), t.registry(n, k) == s.empty())
    concerned = And(s.stored(r, p), s.possible(r, n), Or(s.under(p, k), created))
    return Claim({}, Or(t.registry(n, k) == s.registry(n, k), Exists([r, p], concerned)))


@step_theorem(
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.KB_RESTORE_AT_ONLINE,
    when=restores,
    r="resource",
    p="key",
)
def comes_online_restored(s: State, t: State, r: Term, p: Term) -> Claim:
    """No step brings a resource online before all its stored copies have been restored."""
    came = And(Not(online(s, r)), online(t, r))
    return Claim({"comes online": came, "stored": s.stored(r, p)}, s.restored(r, p))


@step_theorem(
    RuleID.RESTORE_BEFORE_ONLINE,
    except_for=(
        write,
        delete_tree,
        add_checkpoint,
        restore,
        fail_restore,
        begin_offline,
        capture,
        store_snapshot,
        save,
        recreate,
    ),
    r="resource",
    p="key",
)
def restored_until_offline(s: State, t: State, r: Term, p: Term) -> Claim:
    """A root stays marked restored until its resource stops or its stored copy is removed.

    While the resource is online pending, the copy of a nested root can count too (A3).
    """
    stays = And(s.restored(r, p), Or(pending(t, r), online(t, r)), t.stored(r, p))
    if not s.reading.may_capture_pending_changes:
        e = event(s)
        (i,) = bound(s, "key", "i")
        dropped = Exists([i], And(Or(e.removes(r, i), e.loses(r, i)), overlap(s, p, i)))
        stays = And(stays, Not(And(pending(s, r), dropped)))
    return Claim({}, t.restored(r, p) == stays)


@step_theorem(
    RuleID.KB_SAVE_AT_OFFLINE, except_for=(save,), when=saves_while_pending, r="resource", p="key"
)
def saved_until_offline(s: State, t: State, r: Term, p: Term) -> Claim:
    """A root stays marked saved while its resource is offline pending and its copy exists."""
    return Claim({}, t.saved(r, p) == And(s.saved(r, p), stopping(t, r), t.stored(r, p)))


@step_theorem(
    RuleID.ONLINE_STATES,
    RuleID.OFFLINE_STATES,
    RuleID.DELETE_STATES,
    RuleID.FAILOVER,
    except_for=(restore_database,),
    r="resource",
)
def states_follow_one_another(s: State, t: State, r: Term) -> Claim:
    """A resource changes state only by a documented transition; a crash takes it offline."""
    old = s.status(r)
    new = t.status(r)
    transitions = Or(
        And(resting(s, r), Or(new == ONLINE_PENDING, new == DELETED)),
        And(pending(s, r), Or(new == ONLINE, new == FAILED)),
        And(online(s, r), Or(new == OFFLINE_PENDING, new == FAILED)),
        And(stopping(s, r), Or(new == OFFLINE, new == FAILED)),
        And(running(s, r), new == OFFLINE, Not(t.up(s.owner(r)))),
        And(Or(old == DELETED, old == FAILED), new == OFFLINE),
    )
    return Claim({"changed": new != old}, transitions)


@step_theorem(RuleID.IN_BACKUP, except_for=(backup,), r="resource", p="key", k="key")
def backup_stays_as_made(s: State, t: State, r: Term, p: Term, k: Term) -> Claim:
    """The contents of the backup change only when a new backup is made."""
    return Claim(
        {},
        And(
            t.backed_up() == s.backed_up(),
            t.backup_exists(r) == s.backup_exists(r),
            t.backup_checkpoint(r, p) == s.backup_checkpoint(r, p),
            t.backup_stored(r, p) == s.backup_stored(r, p),
            t.backup_copy(r, p, k) == s.backup_copy(r, p, k),
            t.backup_seen(r, p, k) == s.backup_seen(r, p, k),
            t.backup_mine(r, p, k) == s.backup_mine(r, p, k),
        ),
    )


STEP_THEOREMS = (
    copy_is_some_past_tree,
    snapshot_is_newer_than_the_copy,
    copies_rest_with_their_resource,
    good_copy_outlives_its_root,
    registry_changes_under_roots_only,
    comes_online_restored,
    restored_until_offline,
    saved_until_offline,
    states_follow_one_another,
    backup_stays_as_made,
)
"""The step theorems of the `checkpoints` system."""
