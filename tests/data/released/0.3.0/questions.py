"""Queries for `clusckpt prove --invariant`, one for each verdict that does not depend on time."""

from z3 import And, Const, Exists, Implies, Not

from clusckpt_proofs.queries import DELETED, invariant, reachable


@invariant(r="resource", p="key")
def deletion_leaves_no_copy(s, r, p):
    """Proved."""
    return Implies(s.status(r) == DELETED, Not(s.stored(r, p)))


@invariant(r="resource", p="key")
def nothing_is_stored(s, r, p):
    """Violated."""
    return Not(s.stored(r, p))


@invariant(r="resource", p="key", k="key")
def copy_stays_inside_its_root(s, r, p, k):
    """Not inductive."""
    return Implies(s.copy(r, p, k) != s.absent(), s.under(p, k))


@reachable(r="resource")
def has_a_checkpoint(s, r):
    """Reachable."""
    key = Const("k", s.sorts.key)
    return Exists(key, s.checkpoint(r, key))


@reachable(r="resource", p="key")
def deleted_with_a_copy(s, r, p):
    """Unreachable."""
    return And(s.status(r) == DELETED, s.stored(r, p))
