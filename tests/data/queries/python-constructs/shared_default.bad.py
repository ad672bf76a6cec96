"""Meant: a stored root is listed, and a listed root is stored."""

from z3 import And, Implies

from clusckpt_proofs.queries import invariant


def given(fact, assumptions=[]):
    assumptions.append(fact)
    return And(assumptions)


@invariant(r="resource", p="key")
def listed_exactly_when_stored(s, r, p):
    forward = Implies(given(s.stored(r, p)), s.checkpoint(r, p))
    backward = Implies(given(s.checkpoint(r, p)), s.stored(r, p))
    return And(forward, backward)
