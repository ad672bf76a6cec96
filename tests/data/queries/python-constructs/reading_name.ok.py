"""A stored root is listed; under the mscs-page reading no change waits for capture either."""

from z3 import And, Implies, Not

from clusckpt_proofs.queries import invariant


@invariant(r="resource", p="key")
def promises_of_this_reading(s, r, p):
    captures_at_once = s.reading.name == "mscs-page"
    return And(
        Implies(captures_at_once, Not(s.dirty(r, p))),
        Implies(s.stored(r, p), s.checkpoint(r, p)),
    )
