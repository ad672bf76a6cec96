"""Meant: a stored root is listed, is in the backup and has no waiting change."""

from z3 import And, Implies, Not

from clusckpt_proofs.queries import invariant


@invariant(r="resource", p="key")
def stored_root_is_safe(s, r, p):
    extras = (fact for fact in [s.backup_stored(r, p), Not(s.dirty(r, p))])
    print("extra conditions:", ", ".join(str(fact) for fact in extras))
    return Implies(s.stored(r, p), And(s.checkpoint(r, p), *extras))
