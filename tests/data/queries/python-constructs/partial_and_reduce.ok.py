"""A resource that is online or deleted has a live owner or no stored copy."""

from functools import partial, reduce

from z3 import And, Implies, Not, Or

from clusckpt_proofs.queries import DELETED, ONLINE, invariant

all_of = lambda parts: reduce(And, parts, True)
any_of = lambda parts: reduce(Or, parts, False)


def has_status(s, r, status):
    return s.status(r) == status


@invariant(r="resource", p="key")
def live_or_cleared(s, r, p):
    either = any_of(map(partial(has_status, s, r), [ONLINE, DELETED]))
    trouble = all_of([Not(s.up(s.owner(r))), s.stored(r, p)])
    return Implies(either, Not(trouble))
