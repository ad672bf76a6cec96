"""Queries for `clusckpt prove --invariant`: inner quantifiers, and an import of a neighbour."""

from host_conditions import has_host
from z3 import Implies, Not

from clusckpt_proofs.queries import ONLINE, for_all, invariant


@invariant(r="resource")
def an_online_resource_has_a_host(s, r):
    """Proved."""
    return Implies(s.status(r) == ONLINE, has_host(s, r))


@invariant(r="resource")
def nothing_is_stored(s, r):
    """Violated."""
    return for_all(lambda p: Not(s.stored(r, p)), p="key")
