"""Meant: two different resources never have the same placement (owner and status)."""

from dataclasses import dataclass

from z3 import Implies

from clusckpt_proofs.queries import invariant


@dataclass
class Placement:
    owner: object
    status: object


@invariant(r="resource", other="resource")
def placements_differ(s, r, other):
    mine = Placement(s.owner(r), s.status(r))
    theirs = Placement(s.owner(other), s.status(other))
    return Implies(r != other, mine != theirs)
