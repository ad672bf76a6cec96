"""An online resource does not move."""

from functools import lru_cache

from z3 import And, Implies

from clusckpt_proofs.queries import ONLINE, step_property


@lru_cache(maxsize=None)
def apply(symbol, argument):
    return symbol(argument)


@step_property(r="resource")
def online_resource_stays(s, t, r):
    moved = apply(s.owner, r) != apply(t.owner, r)
    stayed = apply(s.owner, r) == apply(t.owner, r)
    return And(Implies(moved, s.status(r) != ONLINE), Implies(s.status(r) == ONLINE, stayed))
