"""The state of a cluster and its checkpoints, and the words that clauses are written in.

Start here. A checkpoint has two halves: an entry in the list of its resource (`checkpoint`, kept
in the cluster database) and the data (`stored` and `copy`, kept on the quorum resource).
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
    """A state of the cluster; each field is a symbol with its signature and meaning."""

    under: Symbol = symbol(
        Role.RIGID, "key key -> bool", "under(p, k): key k is p itself or lies somewhere below p"
    )
    possible: Symbol = symbol(
        Role.RIGID, "resource node -> bool", "possible(r, n): node n is a possible owner of r"
    )
    claims: Symbol = symbol(
        Role.RIGID,
        "resource key -> bool",
        "claims(r, p): the design may ever give root p to r; the collision theorem speaks of it",
    )
    covers: Symbol = symbol(
        Role.RIGID, "resource key -> bool", "covers(r, k): key k is at or below a root r may get"
    )
    alone: Symbol = symbol(
        Role.RIGID, "resource -> bool", "alone(r): no conflict of the design involves r"
    )
    absent: Symbol = symbol(Role.RIGID, "-> data", "the key does not exist")
    empty: Symbol = symbol(Role.RIGID, "-> data", "the key exists and has no values")

    up: Symbol = symbol(Role.PROPER, "node -> bool", "up(n): node n takes part in the cluster")
    registry: Symbol = symbol(
        Role.PROPER, "node key -> data", "registry(n, k): what key k holds on node n"
    )
    blocked: Symbol = symbol(
        Role.PROPER,
        "node key -> bool",
        "blocked(n, k): on node n, a handle or the rights of key k keep it from being replaced",
    )
    status: Symbol = symbol(Role.PROPER, "resource -> status", "status(r): the state of r")
    owner: Symbol = symbol(Role.PROPER, "resource -> node", "owner(r): the node that hosts r")
    checkpoint: Symbol = symbol(
        Role.PROPER, "resource key -> bool", "checkpoint(r, p): root p is in the list of r"
    )
    stored: Symbol = symbol(
        Role.PROPER, "resource key -> bool", "stored(r, p): the quorum has a copy of root p of r"
    )
    copy: Symbol = symbol(
        Role.PROPER,
        "resource key key -> data",
        "copy(r, p, k): what key k holds in the stored copy of root p of r",
    )
    restored: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "restored(r, p): the owner has had the copy of root p since r began to come online",
    )
    saved: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "saved(r, p): the copy of root p has been saved since r began to go offline",
    )
    dirty: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "dirty(r, p): the tree under root p changed and may still be captured, later",
    )
    snapshot: Symbol = symbol(
        Role.PROPER,
        "resource key key -> data",
        "snapshot(r, p, k): key k as a capture of root p has read it, until that is stored",
    )
    severed: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "severed(r, p): root p was deleted while r was online, so a key made there is another one",
    )

    backed_up: Symbol = symbol(Role.BACKUP, "-> bool", "there is a backup of the database")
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
        "inconsistent(r): two copies of r have once disagreed about a key that both cover (A22)",
    )
    seen: Symbol = symbol(
        Role.HISTORY,
        "resource key key -> data",
        "seen(r, p, k): key k under root p as it last was while r was online, or at the add",
    )
    mine: Symbol = symbol(
        Role.HISTORY,
        "resource key key -> data",
        "mine(r, p, k): key k under root p as last left there other than by another's restore",
    )
    diverged: Symbol = symbol(
        Role.HISTORY,
        "resource key -> bool",
        "diverged(r, p): the tree under root p may differ from its copy, and no capture waits",
    )
    origin: Symbol = symbol(
        Role.HISTORY,
        "node key resource -> bool",
        "origin(n, k, x): what key k holds on node n was put there by a restore for x",
    )
    copy_origin: Symbol = symbol(
        Role.HISTORY,
        "resource key key resource -> bool",
        "copy_origin(r, p, k, x): copy(r, p, k) was taken of what a restore for x had put there",
    )
    snapshot_origin: Symbol = symbol(
        Role.HISTORY,
        "resource key key resource -> bool",
        "snapshot_origin(r, p, k, x): snapshot(r, p, k) was read from what a restore for x wrote",
    )
    unchanged: Symbol = symbol(
        Role.HISTORY,
        "resource key key -> bool",
        "unchanged(r, p, k): copy(r, p, k) has been what it is since the backup",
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
"""What is so of nothing."""


def online(s: State, r: Term) -> Term:
    """Resource `r` is online."""
    return s.status(r) == ONLINE


def pending(s: State, r: Term) -> Term:
    """Resource `r` is coming online: accepted, and not yet online."""
    return s.status(r) == ONLINE_PENDING


def stopping(s: State, r: Term) -> Term:
    """Resource `r` is going offline: accepted, and not yet offline."""
    return s.status(r) == OFFLINE_PENDING


def running(s: State, r: Term) -> Term:
    """Resource `r` is online, on its way there, or on its way from there."""
    return Or(online(s, r), pending(s, r), stopping(s, r))


def resting(s: State, r: Term) -> Term:
    """Resource `r` is offline or failed."""
    return Or(s.status(r) == OFFLINE, s.status(r) == FAILED)


def exists(s: State, n: Term, k: Term) -> Term:
    """Key `k` exists on node `n`."""
    return s.registry(n, k) != s.absent()


def in_flight(s: State, r: Term, p: Term) -> Term:
    """A snapshot of root `p` of `r` has been read and is not yet stored."""
    return s.snapshot(r, p, p) != s.absent()


def above(s: State, j: Term, k: Term) -> Term:
    """Key `j` lies strictly above key `k`."""
    return And(s.under(j, k), j != k)


def overlap(s: State, p: Term, q: Term) -> Term:
    """The trees under `p` and `q` share a key; in a forest, one root then lies under the other."""
    return Or(s.under(p, q), s.under(q, p))
