"""Meant: the owner of a resource that is offline or online is up."""

from z3 import Implies

from clusckpt_proofs.queries import OFFLINE, ONLINE, invariant


@invariant(r="resource")
def settled_resource_has_a_live_owner(s, r):
    settled = s.status(r) == OFFLINE or s.status(r) == ONLINE
    return Implies(settled, s.up(s.owner(r)))
