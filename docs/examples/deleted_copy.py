from z3 import Implies, Not

from clusckpt_proofs.queries import DELETED, invariant


@invariant(r="resource", p="key")
def deleted_has_no_copy(s, r, p):
    return Implies(s.status(r) == DELETED, Not(s.stored(r, p)))
