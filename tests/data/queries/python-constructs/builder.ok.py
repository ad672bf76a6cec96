"""A stored root is listed, and its resource is not deleted."""

from contextlib import contextmanager

from z3 import And, Implies

from clusckpt_proofs.queries import DELETED, invariant


@invariant(r="resource", p="key")
def built_step_by_step(s, r, p):
    guards, claims = [], []

    @contextmanager
    def assuming(guard):
        guards.append(guard)
        yield lambda claim: claims.append(Implies(And(True, *guards), claim))
        guards.pop()

    with assuming(s.stored(r, p)) as require:
        for claim in [s.checkpoint(r, p), s.status(r) != DELETED, s.stored(r, p)]:
            if not any(claim.eq(guard) for guard in guards):
                require(claim)
    return claims[0] if len(claims) == 1 else And(claims)
