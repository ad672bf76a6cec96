"""Theorems about every action: what no step of a cluster ever does, whoever makes it.

An action says in its clause what it does. These say it from the other side: what must have happened
for a copy, a tree, a status or a backup to have changed at all.
"""

from z3 import And, Exists, ForAll, If, Implies, Not, Or

from clusckpt_spec.ambiguities.record import AmbiguityID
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
from clusckpt_spec.system.actions.lifecycle import begin_offline, delete, save, saves_in_between
from clusckpt_spec.system.actions.registry import delete_tree, write
from clusckpt_spec.system.actions.restore import fail_restore, restore, restores
from clusckpt_spec.system.capture import delayed
from clusckpt_spec.system.clause import Claim, step_theorem
from clusckpt_spec.system.state import (
    State,
    above,
    exists,
    in_flight,
    online,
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
    """A copy changes as a whole: it becomes its owner's tree, its snapshot, or its backup.

    So every copy is the tree at one past moment, and never a mixture of several.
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


@step_theorem(RuleID.CAPTURE_ONLINE, when=delayed, r="resource", p="key")
def snapshot_is_newer_than_the_copy(s: State, t: State, r: Term, p: Term) -> Claim:
    """A snapshot is the owner's tree at one moment, and no copy is stored while it is in flight.

    So a late store never overwrites a newer copy.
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
    """While a resource is at rest, nothing that anybody does to a registry reaches its copies."""
    same = And(t.stored(r, p) == s.stored(r, p), t.copy(r, p, k) == s.copy(r, p, k))
    return Claim({"at rest": Not(running(s, r))}, same)


def never_follows(reading: Reading) -> bool:
    """Whether nothing is captured of a root that was made anew while its resource is online."""
    return reading[AmbiguityID.A45] == "not-followed"


@step_theorem(
    RuleID.ROOT_DELETED,
    except_for=(remove_checkpoint, lose_copy, recreate, restore_database),
    when=never_follows,
    r="resource",
    p="key",
    k="key",
)
def good_copy_outlives_its_root(s: State, t: State, r: Term, p: Term, k: Term) -> Claim:
    """Once the root of an online resource was deleted, nothing that is written there is copied.

    Neither by a later capture nor by an orderly offline: the next online restores what was
    captured last (A45). Only a snapshot from before the deletion can still be stored.
    """
    stored_late = And(in_flight(s, r, p), t.copy(r, p, k) == s.snapshot(r, p, k))
    nothing_read = Implies(in_flight(t, r, p), in_flight(s, r, p))
    return Claim(
        {"severed": s.severed(r, p)},
        And(nothing_read, Or(t.copy(r, p, k) == s.copy(r, p, k), stored_late)),
    )


@step_theorem(RuleID.TREE_REPLACED, except_for=(write, delete_tree), n="node", k="key")
def registry_changes_under_roots_only(s: State, t: State, n: Term, k: Term) -> Claim:
    """Only people change keys that lie under no stored root; missing keys above one are created."""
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
    """No step makes a resource online while a stored copy has not reached its node."""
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
    """What was restored counts as restored until its resource goes offline or its copy is gone."""
    awake = Or(pending(t, r), online(t, r))
    return Claim({}, t.restored(r, p) == And(s.restored(r, p), awake, t.stored(r, p)))


@step_theorem(
    RuleID.KB_SAVE_AT_OFFLINE, except_for=(save,), when=saves_in_between, r="resource", p="key"
)
def saved_until_offline(s: State, t: State, r: Term, p: Term) -> Claim:
    """What was saved counts as saved as long as its resource goes offline and its copy is there."""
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
    """A resource changes its state along the documented ways only; a crash makes it offline."""
    was, then = s.status(r), t.status(r)
    ways = Or(
        And(resting(s, r), Or(then == ONLINE_PENDING, then == DELETED)),
        And(pending(s, r), Or(then == ONLINE, then == FAILED)),
        And(online(s, r), Or(then == OFFLINE_PENDING, then == FAILED)),
        And(stopping(s, r), Or(then == OFFLINE, then == FAILED)),
        And(running(s, r), then == OFFLINE, Not(t.up(s.owner(r)))),
        And(was == DELETED, then == OFFLINE),
    )
    return Claim({"changed": then != was}, ways)


@step_theorem(RuleID.IN_BACKUP, except_for=(backup,), r="resource", p="key", k="key")
def backup_stays_as_made(s: State, t: State, r: Term, p: Term, k: Term) -> Claim:
    """Nothing that happens after a backup changes what it holds."""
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
"""All of them."""
