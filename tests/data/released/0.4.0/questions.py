"""Queries for `clusckpt prove --invariant`: step properties, and queries that a loop makes."""

from z3 import Implies, Not

from clusckpt_proofs.queries import DELETED, OFFLINE, ONLINE, invariant, step_property


@step_property(r="resource")
def only_a_stopped_resource_moves(s, t, r):
    """Proved."""
    return Implies(t.owner(r) != s.owner(r), s.status(r) != ONLINE)


@step_property(r="resource", p="key")
def no_checkpoint_is_added(s, t, r, p):
    """Violated."""
    return Implies(t.checkpoint(r, p), s.checkpoint(r, p))


for status in (DELETED, OFFLINE):

    @invariant(r="resource", p="key")
    def has_no_copy(s, r, p, status=status):
        """Proved for the first status, and violated for the second."""
        return Implies(s.status(r) == status, Not(s.stored(r, p)))
