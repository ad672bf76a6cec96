"""Six questions from a design review: `clusckpt prove --invariant questions.py`."""

from z3 import And, Implies, Not

from clusckpt_proofs.queries import (
    DELETED,
    ONLINE,
    invariant,
    reachable,
    step_property,
    there_exists,
)


@invariant(r="resource", p="key")
def deletion_leaves_no_copy(s, r, p):
    """Does deleting a resource remove its data from the quorum? Proved."""
    return Implies(s.status(r) == DELETED, Not(s.stored(r, p)))


@invariant(r="resource", p="key")
def backup_is_current(s, r, p):
    """Does the last backup have the current settings? Violated."""
    both = And(s.stored(r, p), s.backup_stored(r, p))
    return Implies(both, s.backup_copy(r, p, p) == s.copy(r, p, p))


@invariant(r="resource", p="key")
def no_change_waits_for_capture(s, r, p):
    """Is it always safe to cut the power? Proved for mscs-page, violated for windows-observed."""
    return Not(s.dirty(r, p))


@invariant(r="resource", other="resource", p="key", k="key")
def copy_origin_shares_node(s, r, other, p, k):
    """Can data reach a copy from a resource with no common node? Not inductive without a lemma."""
    meet = there_exists(lambda n: And(s.possible(r, n), s.possible(other, n)), n="node")
    return Implies(And(s.copy_origin(r, p, k, other), other != r), meet)


@reachable(r="resource", other="resource", p="key")
def runs_with_foreign_data(s, r, other, p):
    """Can a resource run with data that was restored for another one? Reachable."""
    return And(
        r != other, s.status(r) == ONLINE, s.checkpoint(r, p), s.origin(s.owner(r), p, other)
    )


@step_property(r="resource")
def only_a_stopped_resource_moves(s, t, r):
    """Can the owner change under an online resource? Proved: it cannot."""
    return Implies(t.owner(r) != s.owner(r), s.status(r) != ONLINE)
