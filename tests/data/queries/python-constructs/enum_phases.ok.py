"""A running resource's owner is up, and a removed resource has no stored copy."""

from enum import Enum, auto

from z3 import And, Implies, Not

from clusckpt_proofs.queries import DELETED, ONLINE, invariant


class Phase(Enum):
    RUNNING = auto()
    REMOVED = auto()


def promise(s, r, p, phase):
    match phase:
        case Phase.RUNNING:
            return Implies(s.status(r) == ONLINE, s.up(s.owner(r)))
        case Phase.REMOVED:
            return Implies(s.status(r) == DELETED, Not(s.stored(r, p)))


@invariant(r="resource", p="key")
def phases_keep_their_promises(s, r, p):
    return And([promise(s, r, p, phase) for phase in Phase])
