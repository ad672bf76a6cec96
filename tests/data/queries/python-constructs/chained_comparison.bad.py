"""Meant: if a resource is online before a step, it is online both before and after it."""

from z3 import Implies

from clusckpt_proofs.queries import ONLINE, step_property


@step_property(r="resource")
def online_is_forever(s, t, r):
    stays_online = ONLINE == s.status(r) == t.status(r)
    return Implies(s.status(r) == ONLINE, stays_online)
