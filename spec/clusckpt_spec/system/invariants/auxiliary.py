"""Auxiliary invariants that make the main ones inductive: copy agreement and backups."""

from collections.abc import Mapping

from z3 import And, Not

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.lifecycle import saves_while_pending
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.capture import keeps_copies_current
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.state import State, exists, online
from clusckpt_spec.system.terms import Term


def not_replicated_over(s: State, r: Term, p: Term) -> Mapping[str, Term]:
    """For readings with live replication, the premise that this tree has not diverged."""
    return {} if restores(s.reading) else {"not diverged": Not(s.diverged(r, p))}


@invariant(RuleID.CAPTURE_ONLINE, RuleID.KB_SAVE_AT_OFFLINE, r="resource", p="key", k="key")
def seen_while_online(s: State, r: Term, p: Term, k: Term) -> Claim:
    """While a resource is online and its root exists, `seen` equals the tree on the owner."""
    n = s.owner(r)
    return Claim(
        {
            "online": online(s, r),
            "checkpointed": s.checkpoint(r, p),
            "root exists": exists(s, n, p),
        },
        s.seen(r, p, k) == s.registry(n, k),
    )


@invariant(RuleID.KB_SAVE_AT_OFFLINE, when=saves_while_pending, r="resource", p="key", k="key")
def saved_is_the_tree(s: State, r: Term, p: Term, k: Term) -> Claim:
    """While offline pending, a saved copy equals the tree unless the tree changed afterwards."""
    return Claim(
        {
            "saved": s.saved(r, p),
            "covered": s.under(p, k),
            "nothing waits": Not(s.dirty(r, p)),
            **not_replicated_over(s, r, p),
        },
        s.copy(r, p, k) == s.registry(s.owner(r), k),
    )


@invariant(RuleID.RESTORE_BEFORE_ONLINE, r="resource", p="key", q="key", k="key")
def consistent_copies_agree(s: State, r: Term, p: Term, q: Term, k: Term) -> Claim:
    """Two copies of a consistent resource agree on every key that both cover."""
    return Claim(
        {
            "stored": And(s.stored(r, p), s.stored(r, q)),
            "covered": And(s.under(p, k), s.under(q, k)),
            "consistent": Not(s.inconsistent(r)),
        },
        s.copy(r, p, k) == s.copy(r, q, k),
    )


@invariant(RuleID.RESTORE_DATABASE, r="resource", p="key", q="key", k="key")
def backup_copies_agree(s: State, r: Term, p: Term, q: Term, k: Term) -> Claim:
    """Two copies in the backup agree if the resource was consistent at backup time."""
    return Claim(
        {
            "stored": And(s.backup_stored(r, p), s.backup_stored(r, q)),
            "covered": And(s.under(p, k), s.under(q, k)),
            "consistent": Not(s.backup_inconsistent(r)),
        },
        s.backup_copy(r, p, k) == s.backup_copy(r, q, k),
    )


@invariant(RuleID.RESTORE_DATABASE, when=keeps_copies_current, r="resource", p="key", k="key")
def backup_is_as_seen_then(s: State, r: Term, p: Term, k: Term) -> Claim:
    """A copy in the backup equals the tree recorded in `seen` at backup time."""
    return Claim(
        {
            "stored": s.backup_stored(r, p),
            "covered": s.under(p, k),
            "consistent": Not(s.backup_inconsistent(r)),
        },
        s.backup_copy(r, p, k) == s.backup_seen(r, p, k),
    )


@invariant(
    RuleID.RESTORE_DATABASE,
    RuleID.INSTANCES,
    when=keeps_copies_current,
    r="resource",
    p="key",
    k="key",
)
def backup_holds_own_data(s: State, r: Term, p: Term, k: Term) -> Claim:
    """Without a conflict, a copy in the backup equals the resource's own data at backup time."""
    return Claim(
        {
            "stored": s.backup_stored(r, p),
            "covered": s.under(p, k),
            "consistent": Not(s.backup_inconsistent(r)),
            "no conflict": s.alone(r),
        },
        s.backup_copy(r, p, k) == s.backup_mine(r, p, k),
    )


AUXILIARY = (
    seen_while_online,
    saved_is_the_tree,
    consistent_copies_agree,
    backup_copies_agree,
    backup_is_as_seen_then,
    backup_holds_own_data,
)
