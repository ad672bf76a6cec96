"""State variables of the `containers` system: containers, list entries and stored copies.

In this system a key is a key container, identified by provider type, provider and name, and its
data is the cryptographic keys in it. The `lists` system models equality of container names.
It has no possible owners, backups or lost copies, so nothing is proved about those for containers.
"""

from dataclasses import dataclass

from z3 import And, If, Or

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
class ContainerState(Symbols):
    """The key containers of each node, and the crypto checkpoints of each resource."""

    exportable: Symbol = symbol(
        Role.RIGID, "data -> bool", "exportable(d): the keys d were created as exportable"
    )

    active: Symbol = symbol(
        Role.PROPER, "node -> bool", "active(n): node n is an active member of the cluster"
    )
    has_container: Symbol = symbol(
        Role.PROPER, "node key -> bool", "has_container(n, k): node n has the key container k"
    )
    keys: Symbol = symbol(
        Role.PROPER,
        "node key -> data",
        "keys(n, k): the keys in container k on node n, if it exists",
    )
    phase: Symbol = symbol(Role.PROPER, "resource -> status", "phase(r): the state of r")
    host: Symbol = symbol(Role.PROPER, "resource -> node", "host(r): the node that hosts r")
    crypto_checkpoint: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "crypto_checkpoint(r, p): container p is in r's checkpoint list",
    )
    crypto_stored: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "crypto_stored(r, p): the quorum has a copy of container p of r",
    )
    crypto_copy: Symbol = symbol(
        Role.PROPER,
        "resource key -> data",
        "crypto_copy(r, p): the keys in the stored copy of container p of r, if there is one",
    )
    crypto_restored: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "crypto_restored(r, p): since r began to come online, the copy of p has reached the host, "
        "or its restore failed and r went on (A25), or p was added while r was online",
    )
    crypto_saved: Symbol = symbol(
        Role.PROPER,
        "resource key -> bool",
        "crypto_saved(r, p): the save step for container p has run since r began to go offline",
    )


def online(s: ContainerState, r: Term) -> Term:
    """Resource `r` is online."""
    return s.phase(r) == ONLINE


def pending(s: ContainerState, r: Term) -> Term:
    """Resource `r` is online pending: the request is accepted but not complete."""
    return s.phase(r) == ONLINE_PENDING


def stopping(s: ContainerState, r: Term) -> Term:
    """Resource `r` is offline pending: the request is accepted but not complete."""
    return s.phase(r) == OFFLINE_PENDING


def running(s: ContainerState, r: Term) -> Term:
    """Resource `r` is online, online pending or offline pending."""
    return Or(online(s, r), pending(s, r), stopping(s, r))


def resting(s: ContainerState, r: Term) -> Term:
    """Resource `r` is offline or failed."""
    return Or(s.phase(r) == OFFLINE, s.phase(r) == FAILED)


def can_be_stored(s: ContainerState, n: Term, k: Term) -> Term:
    """Container `k` exists on node `n` and has exportable keys."""
    return And(s.has_container(n, k), s.exportable(s.keys(n, k)))


def has_keys(s: ContainerState, n: Term, k: Term, d: Term) -> Term:
    """Container `k` exists on node `n` and has the keys `d`."""
    return And(s.has_container(n, k), s.keys(n, k) == d)


def in_phase(s: ContainerState, resource: Term, phase: Term) -> ContainerState:
    """Return the state with a new phase for a resource and its in-progress work cleared."""
    return s.updated(
        phase=lambda r: If(r == resource, phase, s.phase(r)),
        crypto_restored=lambda r, p: And(s.crypto_restored(r, p), r != resource),
        crypto_saved=lambda r, p: And(s.crypto_saved(r, p), r != resource),
    )
