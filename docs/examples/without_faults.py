"""Two claims that are false in general, and true with `--without faults`."""

from z3 import And, Implies, Not

from clusckpt_proofs.queries import ONLINE, ONLINE_PENDING, for_all, invariant, step_property


@invariant(r="resource", p="key")
def every_checkpoint_has_a_copy(s, r, p):
    """Only a lost copy violates this."""
    return Implies(s.checkpoint(r, p), s.stored(r, p))


@step_property(r="resource", p="key", k="key")
def comes_online_with_its_copy(s, t, r, p, k):
    """Rule 3, unless the resource has nested roots or its tree changed after the restore."""
    flat = for_all(
        lambda i, j: Implies(And(s.claims(r, i), s.claims(r, j), s.under(i, j)), i == j),
        i="key",
        j="key",
    )
    comes_online = And(s.status(r) == ONLINE_PENDING, t.status(r) == ONLINE)
    return Implies(
        And(comes_online, s.checkpoint(r, p), s.under(p, k), flat, Not(s.dirty(r, p))),
        t.registry(t.owner(r), k) == t.copy(r, p, k),
    )
