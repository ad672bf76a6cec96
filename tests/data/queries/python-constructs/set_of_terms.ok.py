"""A stored root is listed, and its resource is not deleted."""

from z3 import And, Implies

from clusckpt_proofs.queries import DELETED, invariant


@invariant(r="resource", p="key")
def stored_root_is_in_use(s, r, p):
    from_design = {s.checkpoint(r, p), s.status(r) != DELETED}
    from_review = {s.checkpoint(r, p)}
    return Implies(s.stored(r, p), And(sorted(from_design | from_review, key=str)))
