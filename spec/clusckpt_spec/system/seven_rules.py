"""The specification: Microsoft's seven rules, what else may change, and the main theorem.

A run starts in a state that satisfies `initial`. Each step, from a state `s` to its successor `t`,
satisfies all the step properties. They mention only what a user can observe: registries, statuses,
owners, checkpoint lists, stored copies, the backup, and the `event` of the step. The detailed
system is proved to satisfy them under the reading `mscs-page`, for any cluster size.

Throughout, `r` and `q` are resources, `p` is a checkpointed key (a root), and `k` is any key.
"""

from z3 import And, Exists, ForAll, If, Implies, Not, Or

from clusckpt_spec.system.call_state import CallState
from clusckpt_spec.system.events import event
from clusckpt_spec.system.state import (
    State,
    above,
    exists,
    online,
    overlap,
    pending,
    resting,
    running,
    stopping,
)
from clusckpt_spec.system.step_property import Guarantee, step_property
from clusckpt_spec.system.symbols import DELETED, OFFLINE, bound
from clusckpt_spec.system.terms import Term


def initial(s: State) -> Term:
    """Every resource is offline, there is no checkpoint or backup, and registries hold anything."""
    (r,) = bound(s, "resource", "r")
    (p, k) = bound(s, "key", "p k")
    nothing = Not(Or(s.checkpoint(r, p), s.stored(r, p), s.backed_up()))
    return ForAll([r, p, k], And(s.status(r) == OFFLINE, nothing, s.copy(r, p, k) == s.absent()))


def comes_online(s: State, t: State, r: Term) -> Term:
    """Resource `r` comes online in this step."""
    return And(Not(online(s, r)), online(t, r))


def keeps_copy(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """The stored copy of root `p` of `r` neither appears, disappears nor changes at key `k`."""
    return And(t.stored(r, p) == s.stored(r, p), t.copy(r, p, k) == s.copy(r, p, k))


def copies_tree(s: State, t: State, r: Term, p: Term) -> Term:
    """The whole tree under `p` on the owner of `r`, and no other key, goes into the stored copy."""
    (i,) = bound(s, "key", "i")
    source = If(s.under(p, i), t.registry(s.owner(r), i), s.copy(r, p, i))
    return And(t.stored(r, p), ForAll([i], t.copy(r, p, i) == source))


def contested(s: State, r: Term, p: Term, k: Term) -> Term:
    """Another stored copy of `r` differs from that of `p` at key `k`, or needs `k` as a parent."""
    (i,) = bound(s, "key", "i")
    differs = And(s.under(i, k), s.copy(r, i, k) != s.copy(r, p, k))
    creates = And(above(s, k, i), s.copy(r, p, k) == s.absent())
    return Exists([i], And(s.stored(r, i), Or(differs, creates)))


def has_copy(s: State, r: Term, p: Term, k: Term) -> Term:
    """The stored copy of root `p` decides what a restore of `r` puts in key `k`."""
    return And(s.stored(r, p), s.under(p, k), Not(contested(s, r, p, k)))


def restorable(s: State, r: Term, k: Term, d: Term) -> Term:
    """A stored copy of `r` has data `d` at key `k`, or needs `k` as a parent and `d` is empty."""
    (i,) = bound(s, "key", "i")
    covers = And(s.under(i, k), s.copy(r, i, k) == d)
    creates = And(above(s, k, i), d == s.empty())
    return Exists([i], And(s.stored(r, i), Or(covers, creates)))


def in_use(s: State, n: Term, k: Term) -> Term:
    """A resource that is online or offline pending on node `n` has a checkpoint on key `k`."""
    (x,) = bound(s, "resource", "x")
    (i,) = bound(s, "key", "i")
    is_up = And(Or(online(s, x), stopping(s, x)), s.owner(x) == n)
    return Exists([x, i], And(is_up, s.checkpoint(x, i), s.under(i, k)))


def collides(s: State, r: Term, k: Term) -> Term:
    """Another resource is coming online on the node of `r`, with a root at, above or below `k`."""
    (x,) = bound(s, "resource", "x")
    (i,) = bound(s, "key", "i")
    arrives = And(x != r, pending(s, x), s.owner(x) == s.owner(r))
    return Exists([x, i], And(arrives, s.stored(x, i), overlap(s, i, k)))


def restores_key(s: State, t: State, r: Term, p: Term, n: Term, k: Term) -> Term:
    """A restore of root `p` of `r` writes key `k` on node `n`, or creates it as a parent."""
    new = t.registry(n, k)
    replaced = And(s.under(p, k), new == s.copy(r, p, k))
    created = And(above(s, k, p), Not(exists(s, n, k)), new == s.empty())
    arrives = And(pending(s, r), s.owner(r) == n)
    return And(Or(arrives, _is_unused_on_owner(s, t, r, n, k)), Or(replaced, created))


def clears_key(s: State, t: State, r: Term, p: Term, n: Term, k: Term) -> Term:
    """A restore of root `p` of `r` deletes the old key `k` on node `n`, before it writes."""
    is_unused = _is_unused_on_owner(s, t, r, n, k)
    return And(is_unused, pending(t, r), s.under(p, k), t.registry(n, k) == s.absent())


def _is_unused_on_owner(s: State, t: State, r: Term, n: Term, k: Term) -> Term:
    return And(t.owner(r) == n, Not(in_use(s, n, k)))


def drops_copy(s: State, r: Term, p: Term) -> Term:
    """An administrator removes root `p` of `r`, or a fault destroys its copy."""
    return Or(event(s).removes(r, p), event(s).loses(r, p))


def captures_tree(s: State, t: State, r: Term, p: Term) -> Term:
    """The tree under `p` is captured while `r` is online or offline pending."""
    return And(Or(online(s, r), stopping(s, r)), copies_tree(s, t, r, p))


def captures_edit(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """One edit of key `k` is captured while `r` is online pending."""
    # Not the whole tree: before its restore, that is whatever the node happened to have.
    e = event(s)
    n = s.owner(r)
    edited = And(pending(s, r), e.edits(n, k), s.under(p, k), s.stored(r, p), t.stored(r, p))
    return And(edited, t.copy(r, p, k) == e.written())


def _is_backup_of(backup: State, live: State, r: Term, p: Term, k: Term) -> Term:
    return And(
        backup.backed_up(),
        backup.backup_checkpoint(r, p) == live.checkpoint(r, p),
        backup.backup_stored(r, p) == live.stored(r, p),
        backup.backup_copy(r, p, k) == live.copy(r, p, k),
    )


# Microsoft's rules: what must change.


@step_property(r="resource", p="key", j="key", k="key")
def online_change_is_stored(s: State, t: State, r: Term, p: Term, j: Term, k: Term) -> Term:
    """In a step that changes the tree of an online resource, the new copy is the new tree.

    A tree whose root was deleted cannot be copied.
    """
    n = s.owner(r)
    changes = And(s.under(p, j), t.registry(n, j) != s.registry(n, j), exists(t, n, p))
    return Implies(
        And(online(s, r), s.checkpoint(r, p), changes, s.under(p, k)),
        And(t.stored(r, p), t.copy(r, p, k) == t.registry(n, k)),
    )


@step_property(r="resource", p="key", n="node", j="key", k="key")
def offline_change_is_overwritten(
    s: State, t: State, r: Term, p: Term, n: Term, j: Term, k: Term
) -> Term:
    """An offline change does not reach the copy, and the resource comes online with the copy."""
    is_offline_change = And(resting(s, r), t.registry(n, j) != s.registry(n, j))
    starts = And(comes_online(s, t, r), has_copy(s, r, p, k))
    return And(
        Implies(is_offline_change, keeps_copy(s, t, r, p, k)),
        Implies(starts, t.registry(t.owner(r), k) == s.copy(r, p, k)),
    )


@step_property(r="resource", p="key", k="key")
def tree_is_restored_before_online(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """A resource moves while stopped and keeps its copy. Before it is online, the tree is there.

    If nested copies differ at a key, the key comes from one of them.
    """
    starts = And(comes_online(s, t, r), s.stored(r, p), s.under(p, k))
    there = s.registry(t.owner(r), k)
    from_another = And(contested(s, r, p, k), restorable(s, r, k, there))
    return And(
        Implies(t.owner(r) != s.owner(r), And(Not(running(t, r)), keeps_copy(s, t, r, p, k))),
        Implies(starts, Or(there == s.copy(r, p, k), from_another)),
    )


@step_property(r="resource", p="key")
def checkpoint_is_deleted_with_resource(_s: State, t: State, r: Term, p: Term) -> Term:
    """No step leaves a deleted resource with a checkpoint or a stored copy."""
    return Implies(t.status(r) == DELETED, Not(Or(t.checkpoint(r, p), t.stored(r, p))))


@step_property(r="resource", p="key", k="key")
def backup_includes_checkpoints(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """After a backup, the backup has every checkpoint and every stored copy."""
    return Implies(event(s).backs_up(), _is_backup_of(t, s, r, p, k))


@step_property(r="resource", q="resource", p="key", k="key")
def instances_overwrite_each_other(s: State, t: State, r: Term, q: Term, p: Term, k: Term) -> Term:
    """If `q` comes online where `r` runs with the same root, the data of `q` replaces that of `r`.

    It does so in the registry and in the stored copy of `r`.
    """
    n = s.owner(r)
    shares = And(online(s, r), has_copy(s, r, p, k), exists(s, n, p), t.owner(q) == n)
    return Implies(
        And(comes_online(s, t, q), has_copy(s, q, p, k), shares),
        And(t.registry(n, k) == s.copy(q, p, k), t.copy(r, p, k) == s.copy(q, p, k)),
    )


@step_property(r="resource", x="resource")
def checkpoint_code_is_not_passed(_s: CallState, t: CallState, r: Term, x: Term) -> Term:
    """If `r` sends a checkpoint code to `x`, the DLL of `x` never gets it.

    This rule alone is about a separate system, whose state is the calls in progress.
    """
    is_issued = And(t.request(r, x), t.checkpoint_code(r))
    return Implies(is_issued, Not(t.passed(r, x)))


# Our formulas: two more effects, and what else may happen to each symbol.


@step_property(r="resource", p="key")
def add_stores_the_first_copy(s: State, t: State, r: Term, p: Term) -> Term:
    """Only a root that is not listed can be added. Its first copy is the tree on the owner."""
    is_new = Or(Not(s.checkpoint(r, p)), event(s).removes(r, p))
    return Implies(event(s).adds(r, p), And(is_new, copies_tree(s, t, r, p)))


@step_property(r="resource", p="key", k="key")
def database_restore_brings_the_backup(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """A database restore stops every resource, and brings back the lists and the copies."""
    restored = And(Not(running(t, r)), _is_backup_of(s, t, r, p, k))
    return Implies(event(s).restores_database(), restored)


@step_property(n="node", k="key")
def registry_otherwise_stays(s: State, t: State, n: Term, k: Term) -> Term:
    """A key changes only by an edit, or by a restore for a resource that is coming online there.

    A restore writes the stored copy, and creates the missing parents of its root. Where no running
    resource uses the key, it may begin as soon as the node is the owner, and may delete the old
    tree while online pending.
    """
    e = event(s)
    (r,) = bound(s, "resource", "r")
    (p,) = bound(s, "key", "p")
    new = t.registry(n, k)
    by_restore = Or(restores_key(s, t, r, p, n, k), clears_key(s, t, r, p, n, k))
    restored = Exists([r, p], And(s.stored(r, p), by_restore))
    return And(
        Implies(e.edits(n, k), new == e.written()),
        Implies(And(Not(e.edits(n, k)), new != s.registry(n, k)), restored),
    )


@step_property(r="resource", p="key")
def list_otherwise_stays(s: State, t: State, r: Term, p: Term) -> Term:
    """A checkpoint list changes only by an addition, a removal or a database restore."""
    e = event(s)
    listed = Or(e.adds(r, p), And(s.checkpoint(r, p), Not(e.removes(r, p))))
    return Implies(Not(e.restores_database()), t.checkpoint(r, p) == listed)


@step_property(r="resource", p="key", k="key")
def copy_otherwise_stays(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """A removal or a loss deletes a copy. Otherwise only a capture changes it.

    An edit while online pending may be captured in its own step. So may the tree while offline
    pending.
    """
    e = event(s)
    n = s.owner(r)
    drops = drops_copy(s, r, p)
    deleted = And(Not(t.stored(r, p)), t.copy(r, p, k) == s.absent())
    by_capture = Or(captures_tree(s, t, r, p), captures_edit(s, t, r, p, k))
    captured = And(s.checkpoint(r, p), exists(t, n, p), by_capture)
    kept = Or(keeps_copy(s, t, r, p, k), captured)
    return Implies(
        Not(Or(e.adds(r, p), e.restores_database())),
        And(Implies(drops, deleted), Implies(Not(drops), kept)),
    )


@step_property(r="resource", p="key", k="key")
def backup_otherwise_stays(s: State, t: State, r: Term, p: Term, k: Term) -> Term:
    """Only the next backup changes the backup."""
    same = And(
        t.backup_checkpoint(r, p) == s.backup_checkpoint(r, p),
        t.backup_stored(r, p) == s.backup_stored(r, p),
        t.backup_copy(r, p, k) == s.backup_copy(r, p, k),
    )
    return Implies(Not(event(s).backs_up()), And(t.backed_up() == s.backed_up(), same))


@step_property(r="resource", p="key")
def status_and_owner(s: State, t: State, r: Term, p: Term) -> Term:
    """A resource runs only on a possible owner, and comes online through online pending.

    It is offline pending only after it was online. After its deletion, only a database restore
    brings back its checkpoints.
    """
    was_deleted = And(s.status(r) == DELETED, Not(event(s).restores_database()))
    return And(
        Implies(running(t, r), s.possible(r, t.owner(r))),
        Implies(comes_online(s, t, r), pending(s, r)),
        Implies(stopping(t, r), Or(online(s, r), stopping(s, r))),
        Implies(was_deleted, Not(Or(running(t, r), t.checkpoint(r, p), t.stored(r, p)))),
    )


# The main theorem. `survival` proves it from the formulas above, and from nothing else.


def setting_survives(s: State, t: State, r: Term, p: Term, k: Term, d: Term) -> Guarantee:
    """A setting under a root is there whenever its resource is online.

    A setting is what a key has when the root is added, or what a write changes it to while the
    resource is online. Writing the data that the key already has makes no new setting. A setting
    survives any number of moves, crashes and failures, until the key is edited on the owner while
    the resource is running. The data may be `absent`: deletions survive too.

    **What is written while online pending or offline pending may be kept or lost.** It is not
    a setting, and it ends the guarantee for the earlier one.
    """
    e = event(s)
    n = s.owner(r)
    changed = And(online(s, r), e.edits(n, k), s.registry(n, k) != d)
    written = And(changed, s.checkpoint(r, p), exists(t, n, p))
    return Guarantee(
        start=And(s.under(p, k), t.registry(n, k) == d, Or(e.adds(r, p), written)),
        conclusion=Implies(online(t, r), t.registry(t.owner(r), k) == d),
        superseded=And(running(s, r), e.edits(n, k), t.registry(n, k) != d),
        exceptions={
            "collision": And(
                Or(online(s, r), stopping(s, r)), collides(s, r, k), t.registry(n, k) != d
            ),
            "nested root": And(comes_online(s, t, r), contested(s, r, p, k)),
            "removal": e.removes(r, p),
            "database restore": e.restores_database(),
            "lost copy": e.loses(r, p),
        },
    )
