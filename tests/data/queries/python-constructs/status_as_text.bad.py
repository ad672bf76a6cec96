"""Meant: a resource whose status is a pending one lists no root."""

from z3 import Implies, Not

from clusckpt_proofs.queries import invariant


@invariant(r="resource", p="key")
def pending_resource_lists_nothing(s, r, p):
    pending = str(s.status(r)).endswith("pending")
    return Implies(pending, Not(s.checkpoint(r, p)))
