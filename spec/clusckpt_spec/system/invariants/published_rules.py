"""Invariants that support the rules of Microsoft's "Checkpointing" page, in the order of that page.

They use history variables, and do not state the rules by themselves; `seven_rules` does.

The "copy" of a root is the stored copy on the quorum resource. The "tree" is the owner's registry
at and below the root. The premise `consistent` states that no two copies of the resource have ever
differed on a key that both cover. It is needed because the sources do not specify which copy is
restored last (A22).
"""

from collections.abc import Mapping

from z3 import And, Not

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.capture import keeps_copies_current, may_leave_pending, never_diverges
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.state import State, exists, online, pending
from clusckpt_spec.system.symbols import DELETED
from clusckpt_spec.system.terms import Term


def not_dirty(s: State, r: Term, p: Term) -> Mapping[str, Term]:
    """For readings with pending changes, the premise that this tree has none (A1, A3, A24)."""
    return {"nothing waits": Not(s.dirty(r, p))} if may_leave_pending(s.reading) else {}


def not_diverged(s: State, r: Term, p: Term) -> Mapping[str, Term]:
    """For readings that are not `never_diverges`, the premise that this tree has not diverged.

    A tree can diverge through a restore for another resource (A24), a non-fatal restore failure
    (A25), or coming online under a reading that restores nothing at that point.
    """
    return {} if never_diverges(s.reading) else {"not diverged": Not(s.diverged(r, p))}


def consistent(s: State, r: Term) -> Mapping[str, Term]:
    """For readings that restore before online, the premise that nested copies agree (A22)."""
    return {"consistent": Not(s.inconsistent(r))} if restores(s.reading) else {}


def unless_pending(s: State, name: str, premise: Term) -> Mapping[str, Term]:
    """A premise that is needed only under readings with no pending changes."""
    return {} if may_leave_pending(s.reading) else {name: premise}


@invariant(RuleID.CAPTURE_ONLINE, RuleID.KB_CAPTURE_ONLINE, r="resource", p="key", k="key")
def captured_while_online(s: State, r: Term, p: Term, k: Term) -> Claim:
    """While a resource is online, the stored copy of each root equals the tree on its owner.

    If the reading allows pending changes, this holds for roots that have none; deleting the root
    counts as a pending change. If a restore can fail without failing the resource, this holds for
    roots that have not diverged.
    """
    n = s.owner(r)
    return Claim(
        {
            "online": online(s, r),
            "stored": s.stored(r, p),
            **unless_pending(s, "root exists", exists(s, n, p)),
            "covered": s.under(p, k),
            **consistent(s, r),
            **not_dirty(s, r, p),
            **not_diverged(s, r, p),
        },
        s.copy(r, p, k) == s.registry(n, k),
    )


@invariant(
    RuleID.CAPTURE_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    when=keeps_copies_current,
    r="resource",
    p="key",
    k="key",
)
def copy_is_as_last_seen(s: State, r: Term, p: Term, k: Term) -> Claim:
    """A copy equals the tree as it last was while online, or when the checkpoint was added."""
    return Claim(
        {
            "stored": s.stored(r, p),
            "covered": s.under(p, k),
            "consistent": Not(s.inconsistent(r)),
        },
        s.copy(r, p, k) == s.seen(r, p, k),
    )


@invariant(RuleID.OFFLINE_OVERWRITTEN, when=keeps_copies_current, r="resource", p="key", k="key")
def offline_change_overwritten(s: State, r: Term, p: Term, k: Term) -> Claim:
    """A restored tree equals the tree as it last was while online: offline changes are lost."""
    return Claim(
        {
            "coming online": pending(s, r),
            "restored": s.restored(r, p),
            "covered": s.under(p, k),
            "consistent": Not(s.inconsistent(r)),
        },
        s.registry(s.owner(r), k) == s.seen(r, p, k),
    )


@invariant(
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.KB_RESTORE_AT_ONLINE,
    when=restores,
    r="resource",
    p="key",
)
def restored_before_online(s: State, r: Term, p: Term) -> Claim:
    """While a resource is online, each restore is over. It may have failed, if that is survived."""
    return Claim({"online": online(s, r), "stored": s.stored(r, p)}, s.restored(r, p))


@invariant(
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.KB_RESTORE_AT_ONLINE,
    RuleID.TREE_REPLACED,
    when=restores,
    r="resource",
    p="key",
    k="key",
)
def restored_is_the_copy(s: State, r: Term, p: Term, k: Term) -> Claim:
    """While a resource is online pending, each restored tree equals its copy, key by key.

    If the reading allows pending changes, this also holds online, while the root has none.
    """
    return Claim(
        {
            **unless_pending(s, "coming online", pending(s, r)),
            "restored": s.restored(r, p),
            "covered": s.under(p, k),
            "consistent": Not(s.inconsistent(r)),
            **not_dirty(s, r, p),
            **not_diverged(s, r, p),
        },
        s.registry(s.owner(r), k) == s.copy(r, p, k),
    )


@invariant(RuleID.DELETED_WITH_RESOURCE, r="resource", p="key")
def deleted_leaves_no_checkpoint(s: State, r: Term, p: Term) -> Claim:
    """A deleted resource has no listed checkpoint, and therefore no stored copy."""
    return Claim({"deleted": s.status(r) == DELETED}, Not(s.checkpoint(r, p)))


@invariant(RuleID.IN_BACKUP, r="resource", p="key", k="key")
def backup_holds_the_checkpoint(s: State, r: Term, p: Term, k: Term) -> Claim:
    """A checkpoint that is unchanged since the backup is in the backup with the same data."""
    return Claim(
        {"unchanged": s.unchanged(r, p, k)},
        And(
            s.backed_up(),
            s.backup_checkpoint(r, p),
            s.backup_copy(r, p, k) == s.copy(r, p, k),
        ),
    )


@invariant(RuleID.INSTANCES, when=keeps_copies_current, r="resource", p="key", k="key")
def own_data_while_online(s: State, r: Term, p: Term, k: Term) -> Claim:
    """Without a conflict, the trees of an online resource contain its own latest data."""
    n = s.owner(r)
    return Claim(
        {
            "online": online(s, r),
            "checkpointed": s.checkpoint(r, p),
            "root exists": exists(s, n, p),
            "covered": s.under(p, k),
            "consistent": Not(s.inconsistent(r)),
            "no conflict": s.alone(r),
        },
        s.registry(n, k) == s.mine(r, p, k),
    )


@invariant(RuleID.INSTANCES, when=keeps_copies_current, r="resource", p="key", k="key")
def own_data_in_copy(s: State, r: Term, p: Term, k: Term) -> Claim:
    """Without a conflict, the stored copies of a resource contain its own latest data."""
    return Claim(
        {
            "stored": s.stored(r, p),
            "covered": s.under(p, k),
            "consistent": Not(s.inconsistent(r)),
            "no conflict": s.alone(r),
        },
        s.copy(r, p, k) == s.mine(r, p, k),
    )


PUBLISHED_RULES = (
    captured_while_online,
    copy_is_as_last_seen,
    offline_change_overwritten,
    restored_before_online,
    restored_is_the_copy,
    deleted_leaves_no_checkpoint,
    backup_holds_the_checkpoint,
    own_data_while_online,
    own_data_in_copy,
)
