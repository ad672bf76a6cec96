"""Meant: three different resources always have three different owners."""

from z3 import Distinct, Implies

from clusckpt_proofs.queries import invariant


@invariant(a="resource", b="resource", c="resource")
def resources_are_spread_out(s, a, b, c):
    owners = {s.owner(r) for r in (a, b, c)}
    return Implies(Distinct(a, b, c), len(owners) == 3)
