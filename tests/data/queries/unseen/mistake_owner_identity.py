"""Meant: two different resources never have the same owner."""

from clusckpt_proofs.queries import invariant
from z3 import Implies


@invariant(r="resource", other="resource")
def owners_differ(s, r, other):
    return Implies(r != other, s.owner(r) is not s.owner(other))
