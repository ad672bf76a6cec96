"""State variables of the `checkpoints` system, and the helper predicates that clauses use.

A checkpoint has two parts: an entry in the resource's checkpoint list (`checkpoint`, kept in the
cluster database) and the data (`stored` and `copy`, kept on the quorum resource).
"""

from dataclasses import dataclass

from z3 import And, BoolVal, Or

from clusckpt_spec.system.symbols import (
    FAILED,
    OFFLINE,
    OFFLINE_PENDING,
    ONLINE,
    ONLINE_PENDING,
    Role,
    Symbol,
    Symbols,
    symbol,
)
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class State(Symbols):
    """A cluster state. Each field is a symbol with a signature and a description."""

    under: Symbol = symbol(
        Role.RIGID, "key key -> bool", "under(p, k): key k is p or a descendant of p"
    )
    possible: Symbol = symbol(
        Role.RIGID, "resource node -> bool", "possible(r, n): node n is a possible owner of r"
    )
    claims: Symbol = symbol(
        Role.RIGID,
        "resource key -> bool",
        "claims(r, p): the design allows p as a root of r, such as any root that r ever has",
    )
    covers: Symbol = symbol(
        Role.RIGID,
        "resource key -> bool",
        "covers(r, k): key k is at or below a root that the design allows for r",
    )
    alone: Symbol = symbol(
        Role.RIGID, "resource -> bool", "alone(r): r is not involved in any conflict in the design"
    )
    absent: Symbol = symbol(Role.RIGID, "-> data", "the key does not exist")
    empty: Symbol = symbol(Role.RIGID, "-> data", "the key exists and has no values")

    up: Symbol = symbol(
        Role.PROPER, "node -> bool", "up(n): node n is an active member of the cluster"
    )
    registry: Symbol = symbol(
        Role.PROPER, "node key -> data", "registry(n, k): the data of key k on node n"
    )
    blocked: Symbol = symbol(
        Role.PROPER,
        "node key -> bool",
        "blocked(n, k): an open handle or permissions can prevent replacing key k on node n",
    )
    status: Symbol = symbol(Role.PROPER, "resource -> status", "status(r): the state of r")
    owner: Symbol = symbol(Role.PROPER, "resource -> node", "owner(r): the node that hosts r")
    checkpoint: Symbol = symbol(
        Role.PROPER, "resource key -> bool", "checkpoint(r, p): root p is in r's checkpoint list"
    )
    stored: Symbol = symbol(
        Role.PROPER, "resource key -> bool", "stored(r, p): the quorum has a copy of root p of r"
    )
    copy: Symbol = symbol(
        Role.PROPER,
        "resource key key -> data",
        "copy(r, p, k): the data of key k in the stored copy of root p of r",
    )
    restored: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "restored(r, p): the restore of root p is over for this online, or failed and was survived",
    )
    saved: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "saved(r, p): root p has been saved since r began to go offline",
    )
    dirty: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "dirty(r, p): the tree under root p has a pending change that may still be captured",
    )
    snapshot: Symbol = symbol(
        Role.PROPER,
        "resource key key -> data",
        "snapshot(r, p, k): the data of key k that a capture of root p has read but not stored",
    )
    severed: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "severed(r, p): root p was deleted while r was online; a recreated root is a new key",
    )

    backed_up: Symbol = symbol(Role.BACKUP, "-> bool", "a backup of the cluster database exists")
    backup_exists: Symbol = symbol(
        Role.BACKUP, "resource -> bool", "backup_exists(r): r is in the backup"
    )
    backup_checkpoint: Symbol = symbol(
        Role.BACKUP, "resource key -> bool", "checkpoint(r, p) in the backup"
    )
    backup_stored: Symbol = symbol(
        Role.BACKUP, "resource key -> bool", "stored(r, p) in the backup"
    )
    backup_copy: Symbol = symbol(
        Role.BACKUP, "resource key key -> data", "copy(r, p, k) in the backup"
    )

    inconsistent: Symbol = symbol(
        Role.HISTORY,
        "resource -> bool",
        "inconsistent(r): two copies of r once differed on a key, even if since deleted (A22)",
    )
    seen: Symbol = symbol(
        Role.HISTORY,
        "resource key key -> data",
        "seen(r, p, k): the last data of key k while r was online, or when root p was added",
    )
    mine: Symbol = symbol(
        Role.HISTORY,
        "resource key key -> data",
        "mine(r, p, k): the last data of key k under root p, ignoring other resources' restores",
    )
    diverged: Symbol = symbol(
        Role.HISTORY,
        "resource key -> bool",
        "diverged(r, p): the tree under root p may differ from its copy with no capture pending",
    )
    origin: Symbol = symbol(
        Role.HISTORY,
        "node key resource -> bool",
        "origin(n, k, x): the data of key k on node n was written by a restore for x",
    )
    copy_origin: Symbol = symbol(
        Role.HISTORY,
        "resource key key resource -> bool",
        "copy_origin(r, p, k, x): copy(r, p, k) was captured from data restored for x",
    )
    snapshot_origin: Symbol = symbol(
        Role.HISTORY,
        "resource key key resource -> bool",
        "snapshot_origin(r, p, k, x): snapshot(r, p, k) was read from data restored for x",
    )
    unchanged: Symbol = symbol(
        Role.HISTORY,
        "resource key key -> bool",
        "unchanged(r, p, k): copy(r, p, k) has not changed since the backup",
    )
    backup_inconsistent: Symbol = symbol(
        Role.HISTORY, "resource -> bool", "inconsistent(r) at the time of the backup"
    )
    backup_seen: Symbol = symbol(
        Role.HISTORY, "resource key key -> data", "seen(r, p, k) at the time of the backup"
    )
    backup_mine: Symbol = symbol(
        Role.HISTORY, "resource key key -> data", "mine(r, p, k) at the time of the backup"
    )
    backup_copy_origin: Symbol = symbol(
        Role.HISTORY,
        "resource key key resource -> bool",
        "copy_origin(r, p, k, x) at the time of the backup",
    )


NEVER: Term = BoolVal(val=False)
"""The constant false."""


def online(s: State, r: Term) -> Term:
    """Resource `r` is online."""
    return s.status(r) == ONLINE


def pending(s: State, r: Term) -> Term:
    """Resource `r` is online pending: the request is accepted but not complete."""
    return s.status(r) == ONLINE_PENDING


def stopping(s: State, r: Term) -> Term:
    """Resource `r` is offline pending: the request is accepted but not complete."""
    return s.status(r) == OFFLINE_PENDING


def running(s: State, r: Term) -> Term:
    """Resource `r` is online, online pending or offline pending."""
    return Or(online(s, r), pending(s, r), stopping(s, r))


def resting(s: State, r: Term) -> Term:
    """Resource `r` is offline or failed."""
    return Or(s.status(r) == OFFLINE, s.status(r) == FAILED)


def exists(s: State, n: Term, k: Term) -> Term:
    """Key `k` exists on node `n`."""
    return s.registry(n, k) != s.absent()


def in_flight(s: State, r: Term, p: Term) -> Term:
    """A snapshot of root `p` of `r` has been read but not yet stored."""
    return s.snapshot(r, p, p) != s.absent()


def above(s: State, j: Term, k: Term) -> Term:
    """Key `j` is a proper ancestor of key `k`."""
    return And(s.under(j, k), j != k)


def overlap(s: State, p: Term, q: Term) -> Term:
    """The trees under `p` and `q` share a key: one root is at or below the other."""
    return Or(s.under(p, q), s.under(q, p))
