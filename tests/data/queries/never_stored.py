"""A claim that one step refutes."""

from z3 import Not

from clusckpt_proofs.queries import invariant


@invariant(r="resource", p="key")
def nothing_is_stored(s, r, p):
    return Not(s.stored(r, p))
