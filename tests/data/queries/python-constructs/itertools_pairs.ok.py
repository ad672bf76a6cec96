"""Stored roots are listed, and the owner shared with an online resource is up."""

from itertools import chain, permutations, product

from z3 import And, Implies

from clusckpt_proofs.queries import ONLINE, invariant


def shared_owners(s, resources):
    for a, b in permutations(resources, 2):
        yield Implies(And(s.status(a) == ONLINE, s.owner(a) == s.owner(b)), s.up(s.owner(b)))


@invariant(r="resource", other="resource", p="key", q="key")
def pairs_behave(s, r, other, p, q):
    pairs = product((r, other), (p, q))
    listed = (Implies(s.stored(x, k), s.checkpoint(x, k)) for x, k in pairs)
    return And(*chain(listed, shared_owners(s, (r, other))))
