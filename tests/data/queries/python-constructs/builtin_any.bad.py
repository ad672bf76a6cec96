"""Meant: while either of two resources has failed, the first has no stored copy."""

from z3 import Implies, Not, Or

from clusckpt_proofs.queries import DELETED, FAILED, invariant


@invariant(r="resource", other="resource", p="key")
def failure_clears_the_copy(s, r, other, p):
    trouble = any(s.status(x) == FAILED for x in (r, other))
    return Implies(Or(trouble, s.status(r) == DELETED), Not(s.stored(r, p)))
