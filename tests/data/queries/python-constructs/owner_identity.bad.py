"""Meant: two different resources never have the same owner."""

from z3 import Implies

from clusckpt_proofs.queries import invariant


@invariant(r="resource", other="resource")
def owners_differ(s, r, other):
    return Implies(r != other, s.owner(r) is not s.owner(other))
