"""Meant: for every resource, some online resource has the same owner, if any is online at all."""

from z3 import And, Const, Exists, ForAll, Implies

from clusckpt_proofs.queries import ONLINE, invariant


def has_online_neighbour(s, resource):
    r = Const("r", s.sorts.named("resource"))
    return Exists([r], And(s.status(r) == ONLINE, s.owner(r) == s.owner(resource)))


@invariant(running="resource")
def nobody_is_left_behind(s, running):
    r = Const("r", s.sorts.named("resource"))
    return Implies(s.status(running) == ONLINE, ForAll([r], has_online_neighbour(s, r)))
